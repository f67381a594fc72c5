"""Tests that the formatting of exports and pushes agrees with the page's."""

import json
import subprocess
from pathlib import Path
from random import Random
from time import thread_time
from timeit import timeit

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.formatting.blocks import blocks
from bulletin.core.formatting.spans import spans
from bulletin.core.limits import MESSAGE_BYTES_MAX
from bulletin.roles import web
from tests.support.optional import NODE

TOKENS = [
    *("*", "**", "***", "_", "__", "~", "~~", "`", "```", "```py\n", "```Py\n", "\n```", "> ", ">", "- ", "1. "),
    *("[", "]", "(", ")", "](", "{", "}", " ", " ", " ", " ", "\n", "\n", "\r\n", "\t", "  ", "\u2028", "\xa0"),
    *(".", ",", ":", "!", "<b>", '"', "“", "a", "word", "ação", "日本", "مريم", "42", "👍🏽", "\u202e", "\u200b"),
    *("*bold*", "_italic_", "~~struck~~", "`code`", "#geral", "https:// ", "www.a.example/", "https://a.example/b_c"),
    *("[label](https://b.example/c)", "](https://c.example/)", "[b.example", "[*x*"),
    *("\n- a", "\n  ", "\n\t", "* ", "• ", "▪\ufe0e ", "2) ", "：", "（", "،", "https://a.example/b_"),
    *("$", "$", "$$", "\\(", "\\)", "\\[", "\\]", "\\", "^", "$a *b* c$", "$$\n  a\n- b^2\n$$", "R$ 5", "$5 "),
    *("|", "a|b\n-|-:\n", "\n|c|d|", "a\tb\n", "\nc\t7", '\t"a\nb"', "~a~", "~a/"),
    *("### A", "\n# B\nC d", "\n---\n", "````", "**b**", "\\begin{align}", "\\end{align}", "\\item", "\\to", "th a"),
    *("\nx = 1", ";\n", "+\n", "\nk: 1", "  a) "),
    *("forms.gle/a", "t.ms/", ".pdf", "/", "°", "—", "@"),
    *("www.", "http://", "256", "0x", ":80", "99999", "%41", "::", "٣", "年", "'", ".."),
    *("$ ", " $", "$ x $", "s", "=", " e ", "x_1", "<p>"),
]  # fmt: skip

FORMULAS = [
    *(Path(__file__).parents[1] / "support/course_formulas.txt").read_text(encoding="utf-8").splitlines(),
    *("$ x^2 $", "$$\n  a\n- b^2\n$$", "$2 + 2$", r"\( -x \)", "$a *b* c$", "$2+2=$", "$0^-$", "$ x + 1 $"),
    *("$$\n2x - 3\n$$", "$$ f(x) $$", r"\[ 2x \]", "$$\nx=1;\ny=2\n$$", r"$$f=1 \text{ se $x>0$}$$"),
    *(r"\[x\]", r"$3 \times 5 $", "$a +\nb$", "\\begin{align*}\n  a &= b \\label{x}\n\\end{align*}"),
    *(r"$ 3 \times 5$", "$ u_1 = u_2 $", "$ n $", "$ T=1$", "$h = 1.65 $", "$x_n r_n $", "$ [0, 1) $"),
    *("$ σ $", "$ 2 + 2 $", "$ f(x) = |x| $", "$ area = b h $", "$ sin(x) dx $", "$x + y $", "$ d = 2R$"),
]
NO_FORMULAS = [
    *("4 x $ 2 = 8$", "em $ e R$", "100 $ = 500 R$", "$ 50 (US$)", "$ 20 USD = $ ?", "в $ или 5 $"),
    *("$ grep -v ^$ f", "$ cat a_1.txt | grep x$"),
    *("$ 5 x $ 6", "$ 5 + $ 6 = $ 11", "de $ 5 a $ 10", "$ 5 each = $ 20", "5 $ x 2 = 10 $", "$ x or $ y"),
    *("$ ou $", "$ x + $ y", "$ ls $ pwd", "$code = $?;", "my $a = lc $_;", "my ($a,$s,$d)", "$5 $ 6"),
    *("$1-$.50", r"US$ 5 \times 3 = US$ 15", "$ printf 'a\\nb'\n$ ls", r"grep '\(\bfoo\)' f"),
    *("R$ 5 e R$ 10", "R$5,00 ou R$6", "$5-$10", "$5 ou R$ 25", "5 $ + 3 $", "$5 or 5$", "$$ ou $$$"),
    *("$HOME/$USER", "$A:${B}", 'cp "$a" "$@"', "$dir/$*", "=$A$1", "$ ls\n$ pwd", r"\$x\$", "`$x$`"),
    *(r"sed 's/\(a\)/b/'", r"sed 's/a \(.*\) b//'", r"find . \( -name a \)", r"\[INFO\] ok"),
    *("https://a.example/$x$/", "AS $$\nSELECT a+1;\n$$", "```\n$x$\n```", "if a:\n  $x$"),
    *("$a=$_GET[x]", "$x->$_", "echo $1-$?", "echo $$; kill -9 $$", "$$ = 0;\n$$ = 1;", "$$\nSELECT 1\n$$"),
    *(r"s/\(a\)-\(b\)-\(c\)/", r"sed 's,\(a\),b,'", r'grep "\(a\)"', r"\[ \] a", "$$ (caro) ou $$"),
    *('def f():\n  title("$x$")', "a:\n  b = 1 # $x$", "$x$\n  @rui"),
    *(r"- \[x\] feito", "\\[a\\] um\n\\[b\\] dois", r"ok? \[y\]es", r"veja \[1\]"),
]
TABLES = [
    *("Nome\tObs\nRui\tfaltou;\nAna\t{a}", "a|b\n-|-\nx|$$\ny = 1|$$"),
    *("Nome\t# faltas\t# aulas\nRui\t\t3", "Nome\tNota\tObs\nRui\t\tok;"),
    *("Turma\tNome\nA\tLima, Rui\n\tAna", "Item\tValor\nGiz\t   5,00"),
    *("\tP1\tP2\nRui\t\t8\nMédia:\t7\t8", "\tSeg\tTer\nTarde:\taula\tprova", "\tP1\tP2\ntotal:\t\t8"),
    "Turma\tNota\nA\t7\n\t8\nMédia:\t7,5",
]
NO_TABLES = [
    *("SELECT\ta,\n\tb\nFROM\tt", "CFLAGS =\t-O2 \\\n\t-Wall", "loop\tadd\tr1,r2\n\tsub\tr2,r3"),
    *("1\tif x:\n2\t    y = 1", "static\tint\ta;\nint\t\tb;", "a\t1\t# b\nc\t2"),
    *(
        "\tpush\tax\nloop:\tdec\tbx",
        "\tCLR\tA\nL1:\tINC\tA",
        "Loop:\tinc\tax\n\tjmp\tLoop",
        "clean:\t\n\trm a",
    ),
]

PAGE_SCRIPT = """
    import { readFileSync } from 'node:fs';
    const { blocks, parts } = await import(process.argv[1]);
    const span = (part) => [part.text, part.href ?? '', ['bold', 'code', 'formula', 'italic', 'struck'].filter((style) => part[style])];
    const block = (each) => [each.kind, each.mark ?? '', each.depth ?? 0, each.language ?? '', parts(each, 'ana').map(span)];
    console.log(JSON.stringify(JSON.parse(readFileSync(0)).map((text) => blocks(text).map(block))));
"""


def parsed(text):
    def parts(block):
        return [[span.text, span.href, sorted(span.styles)] for span in spans(block)]

    return [[block.kind, block.mark, block.depth, block.language, parts(block)] for block in blocks(text)]


class FormattingTests(SynchronousTestCase):
    def assert_page_agrees(self, texts):
        module = (Path(web.__file__).parent / "page" / "model/formatting/markup.js").as_uri()
        command = [NODE.path, "--input-type=module", "--eval", PAGE_SCRIPT, module]
        output = subprocess.run(command, input=json.dumps(texts).encode(), capture_output=True, check=True)
        for text, expected in zip(texts, json.loads(output.stdout), strict=True):
            self.assertEqual(parsed(text), expected, repr(text))

    def test_formulas_are_told_from_prices_and_commands(self):
        cases = {f"Por R$ 5, *veja* {formula}? ok": [formula] for formula in FORMULAS}
        cases |= {text: [] for text in NO_FORMULAS}
        cases[r"\(a\),\(b\)-\(c\)"] = [r"\(a\)", r"\(b\)", r"\(c\)"]
        cases["Resolva $x^2=4$\n  dica: fatore"] = ["$x^2=4$"]
        cases["Exercício 2:\n  a) $\\frac{1}{2}$;\n\tb) $f(x)$ (em R$)"] = [r"$\frac{1}{2}$", "$f(x)$"]
        cases["\\[x\\]\nseja \\[A\\] real\n\\[y\\]"] = [r"\[x\]", r"\[A\]", r"\[y\]"]
        cases["Resolva $x^2=4$:\n  a) ache f(2) se $f(x)=3x$"] = ["$x^2=4$", "$f(x)=3x$"]
        cases["\\begin{enumerate}\n  \\item $x$"] = ["$x$"]
        cases[r"the $n$th has 5 cm\(^3\)"] = ["$n$", r"\(^3\)"]
        cases[r"the $x$s are $\pm$1"] = ["$x$", r"$\pm$"]
        cases["<center>\n  $\\pi$\n</center>"] = [r"$\pi$"]
        cases["<p>\n  $a$\n</p>"] = []
        cases["$$ ou $x^2$ e $$"] = ["$x^2$"]
        cases["a|b\n-|-\n\\(|x|\\)|c"] = [r"\(|x|\)"]
        cases["a|b\n-|-\n$\\|v\\|$|c"] = [r"$\|v\|$"]
        for text, expected in cases.items():
            found = [span.text for block in blocks(text) for span in spans(block) if "formula" in span.styles]
            self.assertEqual(found, expected, text)
        self.assert_page_agrees(list(cases))

    def test_markdown_is_told_from_programs(self):
        cases = {
            "### Passo 1\nSome.\n---\n***Fim***": "heading text rule text",
            "# Prova\n\nTragam lápis": "heading text",
            "Material:\n  - lápis\n    - preto\n  - borracha": "text item item item",
            "````md\n```\na\n```\n````": "code",
            "1. Rode:\n   ```\n   ls\n   ```\n   Isso lista tudo.": "item code text",
            "Compras:\n  - arroz;\n  - feijão.": "text item item",
            "Resolva $x^2=4$:\n  (a) ache as raízes;\n  (b) envie para prof@escola.br": "text",
            "### a) Passo\n2x = 6\nx = 3": "heading text",
            "# Lista 3\n1. Leia": "heading item",
            "📌 Tarefas:\n  - ler": "text item",
            "# Authentication\nPort 22\n# PermitRootLogin yes": "text",
            "## Dados\nx <- c(1,2)\n# x <- x*2": "text",
            "# Servidor\nHost lab\n  User ana": "typed",
            "SELECT\n  * FROM alunos": "typed",
            "int total = a\n    - b": "typed",
            '```\n1/0\n```\nTraceback:\n  File "a.py", line 1': "code typed",
            "**Saída**\n**\n***\n****": "text",
            "#geral é aqui": "text",
            "# Install it\npip install x": "text",
            "## Setup\nexport A=1\ncd $A": "text",
            "---\nsteps:\n  - run: ls": "typed",
            "# Soma\ndef f(a):\n    return a": "typed",
        }
        self.assertEqual({text: " ".join(block.kind for block in blocks(text)) for text in cases}, cases)
        self.assertEqual(parsed("***x***")[0][-1], [["x", "", ["bold", "italic"]]])
        self.assert_page_agrees(list(cases))

    def test_pasted_cells_are_told_from_code(self):
        for text in TABLES + NO_TABLES:
            self.assertEqual(any(block.table for block in blocks(text)), text in TABLES, text)
        self.assert_page_agrees(TABLES + NO_TABLES)

    def test_link_leads_where_its_text_says(self):
        paths = "1°_bimestre.pdf", "turma/3°", "§2/R€5×3", "第2次世界大戦", "2024年度/a", "iPhone用.pdf"
        paths += "Aula—1.pdf", "📚_livros.pdf", "2024تقرير", "5ª-aula", "Aula—1.PDF", "1月1日", "¡Hola"
        whole = [f"https://example.org/{path}" for path in paths]
        whole += "forms.gle/abc", "meet.google.com/abc-defg-hij", "Youtu.be/x1", "wa.me/5511987654321"
        whole += "escola.edu.br/2027", "example.ac.uk/a", "youtube.com/@ana", "http.com/a"
        cases = {f"Veja {url}, _({url})_": [url, url] for url in whole}
        cases |= {
            f"https://example.org/a{prose}": ["https://example.org/a"]
            for prose in ("を見て", "这个网站", "에서", "—and so.", "👍", "を10/3まで", "）见b.pdf")
        }
        cases["https://example.org/日本.pdfを見て"] = ["https://example.org/日本.pdf"]
        for after in ",veja", ";veja", "'s", "’s", "...e", "(novo)", "–o", "=مريم", "|b":
            cases[f"www.example.org{after}"] = ["www.example.org"]
        cases["www.a.org,www.b.org"] = ["www.a.org", "www.b.org"]
        cases |= {
            url: [url]
            for url in (
                "http://10.0.0.255:65535/a",
                "http://[::1]:80",
                "www.ação.com.br",
                "www.xn--bcher-kva.de",
                "www.xn--a.org",
                "www.مثال.إختبار",
            )
        }
        cases["www.example.org® 👉bit.ly/a _t.co/b_"] = ["www.example.org", "bit.ly/a", "t.co/b"]
        cases["[forms.gle/abc](https://forms.gle/abc) [b](forms.gle/b)"] = ["forms.gle/abc", "b"]
        for text in (
            *("main.py", "km/h", "np.pi/2", "t.ms/1000", "Node.js/Express", "ASP.NET/C#", "sr./sra."),
            *("src/a.com/b", "git@github.com/a", "ftp://a.org/b", "my_site.com/a", "ação.com/a"),
            *("www.2", "www.a.0x1f", "www.a.org:65536", "www.a%41.org", "http://192.168.0.256/a"),
            *("www.مريمword.org", "www.٣", "www.a\u200db.org", "http://[42]/a", "www.é.xn--a.org", "www.a.²"),
            "http://192.168.0.010/",  # A browser would read the last number as octal.
            *("`self.net/total`", "```\nimport a.com/b\n```"),
        ):
            cases[text] = []
        for text, expected in cases.items():
            found = [span for block in blocks(text) for span in spans(block) if span.href]
            self.assertEqual([span.text for span in found], expected, text)
            for span in found:
                self.assertTrue(span.ends_label or span.href in (span.text, f"https://{span.text}"), span)
        self.assert_page_agrees(list(cases))

    def test_random_texts_are_formatted_as_in_the_page(self):
        random = Random(1)
        texts = ["".join(random.choices(TOKENS, k=random.randint(1, 16))) for _ in range(20_000)]
        texts += ["[a](www.aあ[b](www.b))", "[a](www.a/b[0](c))"]
        texts += [f"http://u@{'a.' * 254}{end}:80/b" for end in ("a", "aa")]  # around the longest host
        self.assert_page_agrees(texts)


class CostTests(SynchronousTestCase):
    def test_time_grows_linearly_with_the_text(self):
        def seconds(piece, length):
            # timeit disables the garbage collector, whose pauses depend on the worker's earlier tests.
            return timeit(lambda: parsed(piece * (length // len(piece))), timer=thread_time, number=1)

        for piece in (
            "*a* ",
            "_a ",
            *("$a ", "\\$", " \\(", " \\\\[", "$$a^\n$$ ", "$$a $b$ ", "\\\\$$a$ \\$"),
            *(
                "\\begin{align}",
                "\\begin{cases}$",
                "\\ab{",
                " **a",
                "# A\n\n",
                "\n",
                "$a\n",
                "````a```",
                "$x$ a:",
            ),
            *("$ 1 ", "$ a= $", "<a$\\pi$"),
            "`a ",
            "```a",
            "[",
            "](www.a)",
            "[a](www.a",
            "[a](www.aあ",
            "[a](HTTP://aあ",
            "http://@",
            *("a.com/ ", "[a](a.com/", "a./", "a/", "_/", "www.a/aあ", "www.a/—", " a.com/["),
            *("www.a,", "www.1."),
            "- a\n",
            "- a\n\n  b\n",
            "_",
            "> a\n",
            *("|", "-|-\n", '"\t', "~a/ "),
            " ",
        ):
            short = seconds(piece, MESSAGE_BYTES_MAX // 16)
            self.assertLess(seconds(piece, MESSAGE_BYTES_MAX), 64 * short + 0.1, piece)
