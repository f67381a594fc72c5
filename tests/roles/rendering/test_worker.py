"""Tests the worker's results, and its limits in a real process."""

import json
import os
import re
import subprocess
import sys
from pathlib import Path
from random import Random
from unicodedata import normalize

from twisted.internet import reactor
from twisted.trial.unittest import SynchronousTestCase, TestCase

from bulletin.roles.rendering import process, worker
from bulletin.roles.rendering.process import WorkerFailed, WorkerProcess
from bulletin.roles.rendering.worker import render
from bulletin.roles.web.renderings import sources_of

SUPPORT = Path(__file__).parents[2] / "support"
COURSE = (SUPPORT / "course_formulas.txt").read_text().splitlines()

ELEMENTS = re.compile(
    "math|mi|mn|mo|mtext|mrow|mstyle|msqrt|mroot|mfrac|mphantom|mspace|mtable|mtr|mtd"
    "|msub|msup|msubsup|munder|mover|munderover|mpadded"
)
ATTRIBUTES = re.compile(
    "(accent|accentunder|displaystyle|largeop|movablelimits|stretchy|symmetric)=(true|false)"
    r"|(width|[lr]space|minsize|maxsize)=[0-3](\.\d+)?(em|ex|cm)|class=(tex-[a-z-]+ ?)+|scriptlevel=[012]"
    r"|\w+=0|style=(color:color-mix\([^;]*|margin-left:-0\.\d+em)|display=block|form=(pre|in|post)fix|linethickness=0|mathvariant=normal"
)
ARGUMENTS = (
    "x",
    "<b>x</b>",
    "javascript:a()",
    "position:fixed",
    "9999em",
    "-9em",
    '" onclick="',
    "post",
    "&#x3C;",
)
COMMANDS = [
    r"\href",
    r"\style",
    r"\class",
    r"\hspace",
    r"\color{red}",
    r"\textcolor",
    r"\!",
    r"\text",
    r"\textbf",
    r"\operatorname",
    r"\mathrm",
    r"\mathbb",
    r"\phantom",
    r"\frac",
    r"\sqrt",
    r"\binom",
    r"\overline",
    r"\boxed",
    r"\cancel",
    r"\overset",
    r"\hat",
    r"\sum_",
    r"\int^",
    r"\sin",
    r"\big(",
    r"x^",
    r"x_",
    r"\label",
    r"\tag",
]


def rendered(source, language=""):
    result = json.loads(render(language, source))
    return None if isinstance(result, dict) else result


def elements(tree):
    yield tree
    for child in tree[2:]:
        if not isinstance(child, str):
            yield from elements(child)


def text_of(tree):
    return (
        re.sub("[\u2061\u2063\ufe00]", "", tree) if isinstance(tree, str) else "".join(map(text_of, tree[2:]))
    )


def rows_of(tree):
    return [
        [text_of(cell) for cell in row[2:] if cell[2:] or "class" not in cell[1]]
        for row in elements(tree)
        if row[0] == "mtr"
    ]


def random_tex(random, depth=2):
    if not depth or random.random() < 0.3:
        return random.choice(ARGUMENTS)
    command = random.choice(COMMANDS)
    return command + "".join(f"{{{random_tex(random, depth - 1)}}}" for _ in range(random.randint(1, 3)))


class FormulaTests(SynchronousTestCase):
    def test_only_commas_that_separate_items_are_spaced(self):
        for tex, separators in {
            r"3,14 \cdot 2,5": 0,
            r"\frac{0,5}{1.000,25} \in \{a\}": 0,
            r"f(x) = 2,5(x + 1) \text{ ou 3,5}": 0,
            r"(1,05)^n (1 + 0,005)": 0,
            r"(1,0) (1,0.5) \{00,01\}": 3,
            r"x = 1, 2": 1,
            r"x_1,2": 1,
            r"1,2,3": 2,
            r"10,20,\dots": 2,
            r"(1,2) + (x-1,2y)": 2,
            r"[0,1) \cup ]2,3[ \cup \left\{4,5\right\} \cup \langle 6,7 \rangle": 4,
        }.items():
            tree = rendered(f"${tex}$")
            spaced = [
                each
                for each in elements(tree)
                if each[0] == "mo" and text_of(each) == "," and each[1].get("rspace") != "0"
            ]
            self.assertEqual((len(spaced), text_of(tree).count(",")), (separators, tex.count(",")), tex)

    def test_formulas_of_a_course_keep_their_symbols(self):
        expected = (SUPPORT / "course_formula_texts.txt").read_text().splitlines()
        self.assertEqual(["".join(text_of(rendered(formula)).split()) for formula in COURSE], expected)

    def test_text_is_kept_and_styled_with_unicode(self):
        for source, text in {
            r"$\text{<b>x</b>}$": "<b>x</b>",
            r"$\big\langle x\Big\| \not= \R$": "⟨x‖≠ℝ",
            r"$$\begin{pmatrix}A&B\\C&\C\end{pmatrix}$$": "(ABCℂ)",
            r"$$P\\Q\\sen\\[2pt]\R\\\R\\[0,1]$$": "PQsenℝℝ[0,1]",
            r"$$1\text{($x^{2}$,$y$)}\text{$z$}$$": "1(x2,y)z",
            r"$\text{20\% de R$ 5}\hspace{1cm}\left<a\right>$": "20%\xa0de\xa0R$\xa05⟨a⟩",
            "$$\n% a\n+ 1\n$$": "%a+1",
            "\\begin{equation}% old\n5%\n\\end{equation}": "5%",
            "$5% + 1$": "5%+1",
            r"$\mathbf{v1}\mathbb{RA}$": "𝐯𝟏ℝ𝔸",
            r"$\begin{aligned}a&=b\end{aligned}$": "a=b",
        }.items():
            self.assertEqual(text_of(rendered(source)), text)

    def test_what_the_converter_lacks_is_drawn_like_its_equivalent(self):
        for tex, equivalent in {
            r"\upbeta \Mars \percent": r"\mathrm{β} ♂ \%",
            r"∴ \hourglass": r"\text{∴} \text{⧖}",
            r"\pmatrix{1 & 2 \cr 3 & 4}": r"\begin{pmatrix} 1 & 2 \\ 3 & 4 \end{pmatrix}",
            r"\DeclareMathOperator{\tr}{tr} \tr A": r"\operatorname{tr} A",
            r"\newcommand{\R}{r} \renewcommand\dd{d} \R \dd": "r d",
            r"\big{(} x_\rm{a} \Big{\}}": r"\big( x_{\rm a} \Big\}",
            r"\text{a_b & $c_d$}": r"\text{a\_b \& $c_d$}",
            r"\verb|a_%|": r"\texttt{a\_\%}",
            r"\color{#ff0000} a": r"\color[HTML]{ff0000} a",
            r"{\scr L} \smash[b]{y} \unicode{x3B1} \mathsfit{x}": r"{\cal L} y α 𝘹",
            r"{a \above 1pt b} {a \above 0pt b}": r"{a \over b} {a \atop b}",
            "a \\\nb": r"a \ b",
        }.items():
            self.assertIsNotNone(rendered(f"${tex}$"), tex)
            self.assertEqual(rendered(f"${tex}$"), rendered(f"${equivalent}$"), tex)

    def test_text_keeps_its_font(self):
        for command, name in ("textsf", "tex-sans"), ("textsc", "tex-small-caps"):
            self.assertIn(["mtext", {"class": name}, "a"], list(elements(rendered(rf"$\{command}{{a}}$"))))

    def test_strokes_tags_and_stacks_are_kept(self):
        self.assertIn("↛", normalize("NFC", text_of(rendered(r"$a_n \not\to 0$"))))
        self.assertEqual(rows_of(rendered(r"$$y = 3 \tag{4}$$")), [["y=3", "(4)"]])
        self.assertEqual(
            rows_of(rendered(r"\begin{eqnarray}a&=&b\label{x}\end{eqnarray}")), [["a", "=", "b"]]
        )
        self.assertEqual(text_of(rendered(r"\begin{equation}a\end{equation}")), "a")
        self.assertEqual(rows_of(rendered(r"$\sum_{\substack{i\\j}}$")), [["i"], ["j"]])

    def test_refusal_says_why(self):
        for tex, problem, excerpt in (
            (r"\frac{1}{x+1 = 2", "unclosed", ""),
            (r"\alfa", "unknown", r"\alfa"),
            ("é x^2^3", "syntax", "^3"),
            ("{" * 30_000, "large", ""),
            (r"a\hspace{9999em}b", "layout", ""),
            (r"a\hspace{-9em}b", "layout", ""),
        ):
            self.assertEqual(json.loads(render("", f"${tex}$")), {"problem": problem, "excerpt": excerpt})

    def test_rows_stay_apart(self):
        for tex in (
            r"\displaystyle x & 1 \\ 2y & c",
            r"\color{red} x & 1 \\ 2y & c",
            r"\begin {dcases} x & 1 \\ 2y & c \end {dcases}",
            r"\begin{pmatrix} \color{red}{x} & 1 \\ 2y & c \end{pmatrix}",
            r"\begin{aligned}[t] x & \color[rgb]{0,0,1} 1 \\ 2y & c \end{aligned}",
            r"\begin{alignat}{2} x & 1 \\ 2y & c \end{alignat}",
        ):
            self.assertEqual(rows_of(rendered(f"$${tex}$$")), [["x", "1"], ["2y", "c"]], tex)

    def test_first_and_last_cells_are_kept(self):
        for tex, rows in {
            r"\begin{pmatrix} 1 & 2 \\ 3 & \end{pmatrix}": [["1", "2"], ["3", ""]],
            r"1 & 2 \\ 3 &": [["1", "2"], ["3", ""]],
            r"\begin{pmatrix} {c} & d \end{pmatrix}": [["c", "d"]],
            r"\begin{equation}x=2\\3y\end{equation}": [["x=2"], ["3y"]],
            "\\begin{aligned}\n[c] &= 1\\end{aligned}": [["[c]", "=1"]],
            r"[r] \\ 1": [["[r]"], ["1"]],
        }.items():
            self.assertEqual(rows_of(rendered(f"$${tex}$$")), rows, tex)

    def test_layout_that_would_be_lost_has_no_result(self):
        for tex in (
            r"\fbox{$x=1$}",
            r"x \tag{$*$}",
            r"\boxed{x = 1 \\ 2y = 3}",
            r"\left\{ x = 1 \\ 2y = 3 \right.",
            r"a \\ \sum_{i = 1 \\ 2j = 3} i",
            r"\begin{array}{*{2}{c}} 1 & 2 \end{array}",
        ):
            self.assertIsNone(rendered(f"$${tex}$$"), tex)

    def test_starred_matrices_keep_their_brackets(self):
        for kind, text in {"p": "(1)", "b": "[1]", "B": "{1}", "v": "|1|", "V": "‖1‖"}.items():
            for option in ("", "[r]"):
                source = rf"$\begin{{{kind}matrix*}}{option} 1 \end{{{kind}matrix*}}$"
                self.assertEqual(text_of(rendered(source)), text)

    def test_function_names_of_latex_are_known(self):
        names = (
            "arccos arcsin arctan arg cos cosh cot coth csc deg det dim exp gcd hom inf "
            "ker lg lim ln log max min Pr sec sin sinh sup tan tanh"
        )
        for name in names.split():
            self.assertEqual(text_of(rendered(rf"$\{name} z$")), f"{name}z")

    def test_invalid_formulas_have_no_result(self):
        for tex in (r"\frac{a}", r"\unknown", "x^", r"\,", "{" * 1500 + "x" + "}" * 1500, "x" * 3500):
            self.assertIsNone(rendered(f"${tex}$"), tex)

    def test_macros_cannot_multiply_the_size(self):
        macro = r"\newcommand{\a}[1]{#1#1#1#1#1#1}"
        self.assertEqual(text_of(rendered(rf"${macro}\a{{x}}$")), "xxxxxx")
        self.assertIsNone(rendered("$" + macro + r"\a{\a{\a{\a{x}}}}$"))

    def test_formulas_in_lists_quotes_and_tables_are_found(self):
        for text in ("- $|x|$", "> $|x|$", "| a | b |\n|---|---|\n| $|x|$ | c |"):
            self.assertEqual(list(sources_of(text)), [("", "$|x|$")])

    def test_random_formulas_have_only_allowed_elements_and_attributes(self):
        """``FORMULAS=100000`` runs a longer campaign."""
        random, count = Random(1), int(os.environ.get("FORMULAS", "600"))
        accepted = 0
        for _ in range(count):
            source = f"$${random_tex(random)} x$$"
            if tree := rendered(source):
                accepted += 1
                for name, attributes, *_ in elements(tree):
                    self.assertTrue(ELEMENTS.fullmatch(name), source)
                    for key, value in attributes.items():
                        self.assertTrue(ATTRIBUTES.fullmatch(f"{key}={value}"), source)
        self.assertGreater(accepted, count / 2)


class CodeTests(SynchronousTestCase):
    def test_broken_formula_library_ends_the_worker_but_only_for_a_formula(self):
        self.patch(worker, "_check_formulas", lambda: 1 / 0)
        self.assertIsNotNone(json.loads(render("py", "a = 1")))
        self.assertRaises(ZeroDivisionError, render, "", "$x$")

    def test_tokens_are_measured_as_in_javascript(self):
        self.assertEqual(
            rendered("\n'👍' if", "Py"), [[1, ""], [4, "string"], [1, ""], [2, "keyword"], [1, ""]]
        )

    def test_a_language_is_a_name_or_a_file_extension(self):
        self.assertIn([1, "keyword"], rendered("a: b", "yml"))
        self.assertIsNone(rendered("a", "nothing"))


FAULTY_WORKER = """
import os, signal
from bulletin.roles.rendering import worker
worker.CPU_SECONDS_MAX = 0.1
worker.highlight = lambda language, code: eval(code)
worker.main()
"""


class ProcessTests(TestCase):
    def test_web_role_does_not_import_the_libraries(self):
        program = "import sys, bulletin.roles.web.service, bulletin.runtime.process; print(*sys.modules)"
        output = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, check=True)
        modules = set(output.stdout.split())
        self.assertIn("bulletin.roles.rendering.renderer", modules)
        self.assertEqual(modules & {"pygments", "math_core", "PIL"}, set())

    async def test_limits_end_one_job_and_the_next_one_works(self):
        self.patch(process, "COMMAND", (sys.executable, "-c", FAULTY_WORKER))
        self.patch(os, "environ", os.environ | {"BULLETIN_SSO_SECRET": "secret"})
        worker = WorkerProcess(lambda: reactor)
        self.addCleanup(worker.stop)
        self.assertEqual(await worker.render("py", "'BULLETIN_SSO_SECRET' in os.environ"), b"false")
        self.assertEqual(await worker.render("py", "len(bytes(300_000_000))"), b"null")
        self.assertEqual(await worker.render("py", "'a' * 300_000"), b"null")
        self.assertEqual(await worker.render("py", "sum(range(10**12))"), b"null")
        self.assertIn(b"msup", await worker.render("", "$x^2$"))
        self.patch(process, "REPLY_TIMEOUT_SECONDS", 0.01)
        with self.assertRaises(WorkerFailed):
            await worker.render("py", "signal.pause()")
