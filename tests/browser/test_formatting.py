"""Tests of the page's text formatting, run in Chromium without a board."""

from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from threading import Thread

from twisted.trial.unittest import SynchronousTestCase

from bulletin.roles import web
from tests.browser.driver import Person
from tests.support.formatting_cases import FORMATTING_CASES, outline
from tests.support.mention_cases import MENTIONS, USERS
from tests.support.optional import CHROMEDRIVER, CHROMIUM, skip_reason


class QuietFileHandler(SimpleHTTPRequestHandler):
    """Serves the page's static files."""

    def log_message(self, *arguments):
        """Suppress the access log."""


class TextTests(SynchronousTestCase):
    skip = skip_reason(CHROMIUM, CHROMEDRIVER)

    def setUp(self):
        folder = Path(web.__file__).parent / "page"
        server = ThreadingHTTPServer(("127.0.0.1", 0), partial(QuietFileHandler, directory=folder))
        self.address = f"http://127.0.0.1:{server.server_port}"
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        Thread(target=server.serve_forever, daemon=True).start()
        self.reader = Person(self, "ana")
        self.addCleanup(self.reader.quit)
        self.reader.open("/icon.svg")

    def evaluate(self, function, *lists, module="model/formatting/markup"):
        """Call a JavaScript function, given as an expression, with each argument list; return the results."""
        script = f"return import('/{module}.js').then((text) => arguments[0].map(({function})))"
        return self.reader.driver.execute_script(script, lists)

    def render(self, *texts):
        """Render texts for the user ana, with tags for styles and a | between blocks."""
        script = """([each]) => text.blocks(each).map((block) => {
          const { kind, language, mark, depth = 0 } = block;
          const sign = { text: '', item: `${' '.repeat(depth)}[${mark}]`, code: `[code ${language}]` }[kind] ?? `[${kind}]`;
          return sign + text.parts(block, 'ana').map((part) => {
            const { text, ...styles } = part;
            return Object.keys(styles).filter((key) => styles[key]).sort().reduce((inside, key) => `<${key} ${inside}>`, text);
          }).join('');
        }).join('|')"""
        return self.evaluate(script, *([text] for text in texts))

    def test_markup_links_mentions_and_emoji_are_rendered(self):
        """The steps share one browser."""
        self.check_examples_that_exports_and_pushes_share()
        self.check_emphasis_and_code()
        self.check_markup_lookalikes_stay_plain()
        self.check_lists_quotes_and_code_blocks()
        self.check_links_exclude_trailing_punctuation()
        self.check_lines_break_as_in_the_terminal()
        self.check_longest_known_name_is_mentioned()
        self.check_emoji_are_not_split()
        self.check_notifications_are_offered_only_if_supported()

    def check_examples_that_exports_and_pushes_share(self):
        texts = [[case["text"]] for case in FORMATTING_CASES]
        plain = self.evaluate("([each]) => text.withoutMarks(each)", *texts, module="model/formatting/plain")
        self.assertEqual(plain, [case["plain"] for case in FORMATTING_CASES])
        self.reader.open("/formatting/")  # an HTML document, unlike the icon
        # Markup would lose the line break at the start of a <pre>, so it gets one more.
        script = """([each]) => text.renderText(each, { user: 'ana', people: [], labels: () => new Map() })
          .innerHTML.replace(/<pre.*?>/g, '$&\\n')"""
        outlines = map(outline, self.evaluate(script, *texts, module="features/conversation/log"))
        self.assertEqual(list(outlines), [case["outline"] for case in FORMATTING_CASES])

    def check_emphasis_and_code(self):
        cases = {
            "*a*, **b** e _c_!": "<bold a>, <bold b> e <italic c>!",
            "_*a* b_ (*c*) *“d”*": "<italic <bold a>><italic  b> (<bold c>) <bold “d”>",
            "*👍* *@ana*: *a*": "<bold 👍> <mention <bold @ana>>: <bold a>",
            "`a*b*` os `int`s ```x = 1```": "<code a*b*> os <code int>s <code x = 1>",
            "*veja https://a.example/b_c*": "<bold veja ><href <bold https://a.example/b_c>>",
            "*um\ndois* _três": "*um\ndois* _três",
        }
        self.assertEqual(dict(zip(cases, self.render(*cases), strict=True)), cases)

    def check_markup_lookalikes_stay_plain(self):
        texts = [
            *("2*3*4", "2 * 3 * 4", "__init__", "get_user_name", "x_1 + x_2", "rm *.py *.js"),
            *("C:\\temp\\*.log", "C:\\temp\\_x\\*.log", "f(*args, **kw)", "COUNT(*), SUM(*)"),
            *('origins=["*"], methods=["*"]', "/* a */ int b; /* c */", "int *p, *q;", "-*- coding -*-"),
            *(":)", "*-* oi *-*", "*_* oi *_*", "^_^ T_T -_-", "***", "p*rra", "**** ____", "*", "_"),
            *("a` noite e a` tarde", "`a escola e `a casa", "``a``", "`", "```", "``````"),
            *("# nota", ">>> f(1)", ">:(", "-5 graus", "1.5 litro", "<b>a</b> &amp;"),
        ]
        self.assertEqual(self.render(*texts), texts)
        pasted = [
            "def f(x):\n    return *x*, _y_, `z`",
            "12:00:01 *início*\n\tdetalhe: _x_\n- fim",
            "a:\n  - b",
            "  recuo",
        ]
        self.assertEqual(self.render(*pasted), [f"[typed]{text}" for text in pasted])

    def check_lists_quotes_and_code_blocks(self):
        cases = {
            "a:\n- b\n  - *c*\n10. d\ne": "a:|[- ]b|  [- ]<bold c>|[10. ]d|e",
            "a\n\n- b\n\nc": "a\n\n|[- ]b|\nc",
            "> a\n>\n> _b_\nc\n> d": "[quote]a\n\n<italic b>|c|[quote]d",
            "a\n```py\n  *b*\n\n```\nc": "a|[code py]  *b*\n|c",
            "```\na\n``` ```b c\nd```": "[code ]a| |[code ]b c\nd",
            "```a\n```": "[code ]a",
            "```\na": "```\na",
        }
        self.assertEqual(dict(zip(cases, self.render(*cases), strict=True)), cases)

    def check_links_exclude_trailing_punctuation(self):
        cases = {
            "（https://example.org/a）": "https://example.org/a",
            "“https://example.org/a”, «https://example.org/b»": "https://example.org/a https://example.org/b",
            "(https://en.wikipedia.org/wiki/Raft_(algorithm)).": "https://en.wikipedia.org/wiki/Raft_(algorithm)",
            "[https://a.example](https://b.example/c)": "https://a.example https://b.example/c",
            "**https://example.org/a** _https://example.org/b_ <https://example.org/c>.": "https://example.org/a https://example.org/b https://example.org/c",
            "`https://example.org/a`|https://example.org/b|": "https://example.org/a https://example.org/b",
            "https://example.org/a… https://example.org/b...": "https://example.org/a https://example.org/b",
            "見てhttps://example.org/a。https://example.org/bを見て": "https://example.org/a https://example.org/b",
            "https://example.org/a؟ https://example.org/b👍🏽": "https://example.org/a https://example.org/b",
            "https://例え.jp/日本 https://pt.wikipedia.org/wiki/São_Paulo": "https://例え.jp/日本 https://pt.wikipedia.org/wiki/São_Paulo",
            "http://[::1]:80/?a=[1]&b={c}": "http://[::1]:80/?a=[1]&b={c}",
            "https://example.org/1ª-aula?u=https://b.example/": "https://example.org/1ª-aula?u=https://b.example/",
            "www... https://... ahttp:/ www": "",
        }
        parts = "text.parts({ kind: 'typed', text: each }, 'ana')"
        links = f"([each]) => {parts}.filter((part) => part.href).map((part) => part.text).join(' ')"
        found = self.evaluate(links, *([text] for text in cases))
        self.assertEqual(dict(zip(cases, found, strict=True)), cases)
        whole = self.evaluate(
            f"([each]) => {parts}.map((part) => part.text).join('')", *([text] for text in cases)
        )
        self.assertEqual(whole, list(cases))

    def check_lines_break_as_in_the_terminal(self):
        self.assertEqual(self.render("a\rb\r\nc\u2028d\u2029e\nf"), ["\n".join("abcdef")])

    def check_longest_known_name_is_mentioned(self):
        mentioned = "([each, names]) => names.filter((name) => text.timesCalled(each, name, names))"
        found = self.evaluate(mentioned, *([text, USERS] for text in MENTIONS))
        self.assertEqual(dict(zip(MENTIONS, map(set, found), strict=True)), MENTIONS)

    def check_emoji_are_not_split(self):
        emoji = ["👩‍👩‍👧", "🇧🇷", "👍🏽", "❤️", "1️⃣"]
        for each in emoji:
            size = len(each.encode("utf-16-le")) // 2
            cut = self.evaluate(
                "([each, length]) => text.beginning(each, length)",
                *([f"a{each}b", 1 + part] for part in range(size + 1)),
                module="basics/text",
            )
            self.assertEqual(cut, ["a"] * size + [f"a{each}"])
        self.assertEqual(
            self.evaluate(
                "([each]) => text.initials(each)", *([each] for each in emoji), module="model/names/initials"
            ),
            emoji,
        )

    def check_notifications_are_offered_only_if_supported(self):
        """Chrome for Android has the Notification class, but its constructor throws."""
        script = """
            const [throws, done] = arguments;
            window.Notification = class {
              static permission = 'default';
              constructor() { if (throws) throw new TypeError('Illegal constructor'); }
            };
            const button = Object.assign(document.createElementNS('http://www.w3.org/1999/xhtml', 'button'), { id: 'notify' });
            document.documentElement.append(button);
            import(`/widgets/attention.js?${throws}`).then(({ offerNotifications }) => {
              offerNotifications();
              button.remove();
              done(!button.hidden);
            });
        """
        self.assertEqual(
            [self.reader.driver.execute_async_script(script, throws) for throws in (False, True)],
            [True, False],
        )
