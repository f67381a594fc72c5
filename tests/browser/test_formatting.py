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

    def test_markup_links_mentions_and_emoji_are_rendered(self):
        """The steps share one browser."""
        self.check_examples_that_exports_and_pushes_share()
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
