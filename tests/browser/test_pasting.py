"""Pasting from documents, through the browser's clipboard."""

import random

from selenium.webdriver.common.keys import Keys

from tests.browser.base import BrowserCase

ON_NEXT_COPY = """
    addEventListener('copy', (event) => {
      event.clipboardData.setData('text/plain', arguments[0]);
      event.clipboardData.setData('text/html', arguments[1]);
      event.preventDefault();
    }, { once: true });
"""
PASTE_EACH = """
    const field = document.getElementById('text');
    return arguments[0].map(([html, plain]) => {
      const clipboardData = new DataTransfer();
      clipboardData.setData('text/plain', plain);
      clipboardData.setData('text/html', html);
      field.value = '';
      const event = new ClipboardEvent('paste', { clipboardData, bubbles: true, cancelable: true });
      field.dispatchEvent(new Event('input'));
      const draft = field.dispatchEvent(event) ? null : field.value;
      const isWarned = Boolean(document.querySelector('#paste-note p').textContent);
      document.getElementById('paste-converted')?.click();
      return isWarned ? [draft, field.value] : draft;
    });
"""
URL = "https://example.org/a"
TEX = '<math><semantics><mi>x</mi><annotation encoding="application/x-tex">\\vec x</annotation></math>'
DRAWN = '<span class="katex"><span class="katex-html"><span>4</span><span>3</span>\u200b</span></span>'
EQUATION = "<!--[if gte msEquation 12]><m:oMath>x/2</m:oMath><![endif]--><![if !msEquation]><img><![endif]>"
COMMENT = "<a class=msocomanchor>[M1]</a><div style='mso-element:comment-list'><p>Gabarito: 42</div>"
AREA = "m<sup>2</sup>"
FOOTNOTE = "<a href='#_ftn1'>[1]</a><div style='mso-element:footnote'><a href='#_ftnref1'>[1]</a> nota</div>"
CONVERSIONS = (
    *((AREA + FOOTNOTE, plain, "m²[1]\n[1] nota") for plain in ("m2", "m21", "m2[1]\n[1] nota")),
    (AREA + FOOTNOTE, "m2 x", ["m2 x", "m²[1]\n[1] nota"]),
    (f"<del>1</del><ins>10</ins> {AREA}", "10 m2", "10 m²"),
    ("<del>sexta</del> segunda", "sexta segunda", "~~sexta~~ segunda"),
    ("<del>sexta</del> segunda", "sexta segunda x", ["sexta segunda x", "~~sexta~~ segunda"]),
    (AREA + COMMENT, "m2", "m²"),
    (f"Calcule {EQUATION} em {AREA}{COMMENT}", "Calcule x/2 em m2", ["Calcule x/2 em m2", "Calcule � em m²"]),
    (f"Calcule {EQUATION}", "Calcule x/2", None),
    (f"Calcule {EQUATION}", "Calcule ", ["Calcule "] * 2),
    (f"{AREA} = 3", "m2 = -3", ["m2 = -3", "m² = 3"]),
    (f"<ul><li>3 {AREA}</ul>", "-3 m2", ["-3 m2", "- 3 m²"]),
    (f'Área <img alt="🙂"> {AREA}', "ÁREA m2", "Área 🙂 m²"),
    *(
        (f'<img alt="{emoji}"> <a href="{URL}">log</a>', f"{emoji} log", f"{emoji} [log]({URL})")
        for emoji in (":x:", ":+1::skin-tone-2:", ":coração:", "\u2139\ufe0f")
    ),
    (f'<img alt="Ana: avatar"> {AREA}', "m2", "m²"),
    (f"<p><span style='mso-list:Ignore'>o </span>{AREA}", "◦\tm2", "o m²"),
    (f"<ol><li>um<li>{AREA}</ol>", "    1. um\n    2. m2", "1. um\n2. m²"),
    (f'<b>{AREA}</b> <a href="{URL}">b</a>', f"**m2** b <{URL}>", f"m² [b]({URL})"),
    (f'É <span data-math-source="\\frac34">{DRAWN}</span>.', "É \n4\n3\n\u200b\n .", "É $\\frac34$."),
    (f'a<i data-math="\\frac34"><b class="katex-display">{DRAWN}</b></i>b', "a43b", "a\n$$\\frac34$$\nb"),
    ('É <i class="MathJax" data-mathml="&lt;math&gt;&lt;msqrt&gt;&lt;mn&gt;2">2</i>', "É 2", "É √(2)"),
    (f'<div data-math="on">É {DRAWN}</div>', "É 4\n3", ["É 4\n3"] * 2),
    ("É <mjx-container><svg></svg></mjx-container>", "É", ["É �"] * 2),
    (
        '<b id="docs-internal-guid-1"><ol><li>um</li><ol type=a><li>x</li><ul><li>y</ul></ol><li>dois</ol>',
        "um\nx\ny\ndois",
        "1. um\n   a. x\n      - y\n2. dois",
    ),
    ("<ul><li aria-level=2>um</ul><ul><li aria-level=3>x</ul>", "um\nx", "- um\n  - x"),
    ("H<sub>2</sub>O, 10<sup>-3 </sup>m", "H2O, 10-3 m", "H₂O, 10⁻³ m"),
    ("e<sup>iω</sup> 2<sup>n<sup>2</sup></sup>", "eiω 2n2", "e^(iω) 2^(n²)"),
    ('<style>p {}</style>x<span style="color:red;vertical-align:super">2</span>', "x2", "x²"),
    ("<p>x<sup>2</sup></p>\n<p>a &lt;b&gt;<br>c</p>", "x2\n\na <b>\nc\n", "x²\n\na <b>\nc\n"),
    (f'<a href="{URL}">as\nnotas </a>hoje', "as notas hoje", f"[as notas]({URL}) hoje"),
    (f'<a href="{URL}">lista.pdf</a>', "lista.pdf", f"lista.pdf ({URL})"),
    ('<a href="mailto:a@example.org">Ana</a>', "Ana", "Ana (a@example.org)"),
    ("<s>sexta</s> segunda", "sexta segunda", "~~sexta~~ segunda"),
    ('5 <font face="Symbol">m</font>g', "5 mg", "5 μg"),
    ("<ol start=3><li>um<ol type=a><li>x</ol><li>dois</ol>", "um\nx\ndois", "3. um\n   a. x\n4. dois"),
    ("<table><tr><td rowspan=2>a<td>b<tr><td>c|d", "a\nb\nc|d", "| a | b |\n| --- | --- |\n| | c\\|d |"),
    ("n<sup>2</sup><pre>if a:\n\n  b\n</pre>", "n2\nif a:\n\n  b", "n²\n```\nif a:\n\n  b\n```"),
    (f'<span class="katex-mathml">{TEX}</span><span class="katex-html">x</span>', "x\nx", "$\\vec x$"),
    ("<math><mfrac><mn>1</mn><msup><mi>x</mi><mn>2</mn></msup></mfrac></math>", "1x2", "(1/(x²))"),
    ('Seja <img class="texrender" alt="x^2" src="/probe">', "Seja", "Seja $x^2$"),
    ("x<sup>2</sup><header>10</header><b>20</b>", "x2\n10\n20", "x²\n10\n20"),
    ("<table><tr><td>Ana<td><td>m<sup>2</sup></table>", "Ana\t\tm2", "Ana\t\tm²"),
    ("Faça<ol><li>um<li>dois</ol>", "Faça\num\ndois", "Faça\n1. um\n2. dois"),
    ("1<sup>st</sup> e<sup>st</sup>", "1st est", "1st eˢᵗ"),
    ("<ol><li>três<li>quatro</ol>", "três\nquatro", None),
    (f'<a href="{URL}%C3%A7">{URL}ç</a> <a href="{URL}#b">¶</a>', f"{URL}ç ¶", None),
    ('a.py<table><tr><td><td style="font-family:Monaco">if a:<tr><td><td> b', "a.py\nif a:\n b", None),
    ("<b>sem</b> perda<sup>®</sup>", "sem perda®", None),
    (f'<a href="{URL}">A title</a>', URL, None),
    (f'<b>a</b> <a href="{URL}">b</a>', f"**a** [b]({URL})", None),
    ('<a href="javascript:void 0">a</a>', "a", None),
    ("<table><tr><td>a<td>b<tr><td>1<td>2</table>", "a\tb\n1\t2", None),
    ('<div style="font-family: Consolas"><s>old</s>("n˜ao")</div>', 'old("n˜ao")', None),
    (f'<pre><a href="{URL}">print</a>(1)</pre>', "print(1)", None),
    ('a<img src="/probe" onerror="ran = 1"><script>ran = 1</script><video src="/probe">', "a", None),
)
"""The clipboard's HTML and plain text, and the draft. None leaves the paste to the browser.

A list means a warning, and has the draft before and after accepting the conversion, if one is offered.
"""

FRAGMENTS = (
    ("<p>A área</p>", "A área\n"),
    (f'<a href="{URL}">notas</a> ', "notas "),
    (f'<span data-math-source="\\frac34">{DRAWN}</span> ', "4\n3\n"),
    ("<ol><li>um<li>dois</ol>", "\n1.\tum\n2.\tdois\n"),
    ("<table><tr><td>a<td>b<tr><td>1<td>2</table>", "\na\tb\n1\t2\n"),
    (COMMENT, ""),
)
SHOWING = ("<x-note>{}</x-note>", "<w:sdt>{}</w:sdt>", "<aside>{}</aside>", "<ins><o:p>{}</o:p></ins>")
HIDING = ('<x-field value="{}"></x-field>', "<!--{}-->", "<svg><text>{}</text></svg>", '<input value="{}">')


def document_with_unknown_element(rng):
    """Return HTML and plain text, the element's text, and whether the two versions agree about it."""
    word = rng.choice(("y=7", "não", "9", "±", "π", "grama"))
    is_in_html, is_in_plain = rng.choice(((True, True), (True, False), (False, True)))
    unknown = rng.choice(SHOWING if is_in_html else HIDING).format(word), word if is_in_plain else ""
    fragments = [(AREA, "m2"), unknown, *rng.choices(FRAGMENTS, k=rng.randrange(5))]
    rng.shuffle(fragments)
    html, plain = map("".join, zip(*fragments, strict=True))
    return html, plain, word, is_in_html == is_in_plain


class PastingTests(BrowserCase):
    def paste(self, selector, plain, html=""):
        self.ana.run(ON_NEXT_COPY, plain, html)
        self.ana.find(selector).send_keys(Keys.CONTROL, "cv")

    def test_pasted_text_keeps_its_meaning(self):
        token = self.page.write("login", user="marta", password="segredo1")["token"]
        for channel in "geral", "duvidas":
            self.page.write("channel", user="marta", token=token, channel=channel)
        self.page.write("set", user="marta", token=token, channel="duvidas", setting="fios", value=True)
        self.ana = self.person("ana")
        self.ana.log_in("/#geral")
        self.check_field_outside_composer_and_dialogs(self.ana)
        self.ana.set_viewport(390, 664)
        self.check_conversions(self.ana)
        self.check_unknown_elements(self.ana)
        self.check_undo_and_code_blocks(self.ana)
        self.check_marks(self.ana)
        self.check_questions_and_polls(self.ana)

    def check_field_outside_composer_and_dialogs(self, ana):
        ana.find("#text").send_keys(Keys.CONTROL, "k")
        self.paste("#filter", "x m2", AREA)
        self.check_screen(ana, "paste-differs-in-filter")
        ana.find("#paste-converted").click()
        ana.expect_value("#filter").to_equal("m²")
        ana.expect_all("#paste-converted").to_be_absent()
        ana.find("#filter").send_keys(Keys.BACKSPACE * 2)

    def check_conversions(self, ana):
        ana.find("#text").click()
        ana.driver.get_log("browser")
        self.assertEqual(ana.run(PASTE_EACH, CONVERSIONS), [draft for _, _, draft in CONVERSIONS])
        effects = "return window.ran || performance.getEntries().some(({ name }) => name.endsWith('/probe'))"
        ana.expect(lambda: ana.run(effects)).to_remain(False)
        self.assertEqual(ana.driver.get_log("browser"), [])

    def check_unknown_elements(self, ana):
        documents = [document_with_unknown_element(random.Random(seed)) for seed in range(150)]
        for (html, plain, word, agree), result in zip(documents, ana.run(PASTE_EACH, documents), strict=True):
            if agree:
                self.assertIn(word, result, html)
            else:
                self.assertEqual(result[0], plain, html)
            conversion = result if agree else result[1]
            self.assertIn("m²", conversion, html)
            self.assertNotIn("Gabarito", conversion, html)

    def check_undo_and_code_blocks(self, ana):
        field, draft = ana.find("#text"), ana.expect_value("#text")
        for undo in lambda: ana.find("#paste-plain").click(), lambda: field.send_keys(Keys.CONTROL, "z"):
            field.send_keys(Keys.CONTROL, "a", Keys.NULL, "c = ")
            self.paste("#text", "3×108\n  m/s\n", "3×10<sup>8</sup><br>m/s")
            draft.to_equal("c = 3×10⁸\nm/s\n")
            undo()
            draft.to_equal("c = 3×108\n  m/s\n")
        field.send_keys(Keys.CONTROL, Keys.SHIFT, "z")
        draft.to_equal("c = 3×10⁸\nm/s\n")
        field.send_keys(Keys.CONTROL, "a", Keys.NULL, "```", Keys.ENTER)
        self.paste("#text", "n˜ao x2", "n˜ao x<sup>2</sup>")
        draft.to_equal("```\nn˜ao x2")
        field.send_keys(Keys.CONTROL, "a", Keys.NULL, "`")
        self.paste("#text", "len", f'<a href="{URL}">len</a>')
        draft.to_equal("`len")
        field.send_keys(Keys.CONTROL, "a")

    def check_marks(self, ana):
        self.paste("#text", "A equa¸c˜ao f(x\x01 \x14 1")
        self.check_screen(ana, "marks")
        for character in ")<":
            ana.find("#next-mark").click()
            ana.find("#text").send_keys(character)
        ana.expect_all("#next-mark:not([hidden])").to_be_absent()
        ana.find("#send").click()
        ana.wait_for_posts(["A equação f(x) < 1"])

    def check_questions_and_polls(self, ana):
        ana.open("/#duvidas")
        self.paste("#ask-title", "Por que 108?\nVeja", f'Por que 10<sup>8</sup>?<p><a href="{URL}">Veja</a>')
        ana.driver.refresh()
        ana.expect_value("#ask-title").to_equal("Por que 10⁸?")
        ana.expect_value("#text").to_equal(f"[Veja]({URL})")
        for field in "#text", "#ask-title":
            ana.find(field).send_keys(Keys.CONTROL, "a")
        self.paste("#ask-title", "Em m2?\nVeja x", f"Em {AREA}?<p>Veja")
        ana.expect_value("#text").to_equal("Veja x")
        self.check_screen(ana, "paste-differs")
        ana.find("#paste-converted").click()
        ana.expect_value("#ask-title").to_equal("Em m²?")
        ana.expect_value("#text").to_equal("Veja")
        ana.open("/#geral")
        ana.find("#new-poll").click()
        self.paste(".poll-options input", "n˜ao\n108", "n˜ao<br>10<sup>8</sup>")
        ana.expect_value(".poll-options input").to_equal("não 10⁸")
        self.paste(".poll-options input", " x m2", AREA)
        self.check_screen(ana, "paste-differs-in-poll")
        ana.find("dialog #paste-converted").click()
        ana.expect_value(".poll-options input").to_equal("não 10⁸ m²")
