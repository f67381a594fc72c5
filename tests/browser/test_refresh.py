"""Tests that the page catches up with the board after a lost connection or a lost publication."""

from contextlib import contextmanager

from selenium.webdriver.common.keys import Keys

from tests.browser.base import BrowserCase
from tests.browser.driver import Person
from tests.browser.gestures import DROP_FILE
from tests.browser.relay import Relay

HOLD_WRITES = """
    const [send, held] = [fetch, new Promise((resolve) => (window.releaseWrites = resolve))];
    window.fetch = (url, request) => (request?.method === 'POST' ? held.then(() => send(url, request)) : send(url, request));
"""

RENAME_STORED_BOARD = """
    for (const storage of [localStorage, sessionStorage]) {
      for (const [key, value] of Object.entries(storage)) storage[key] = value.replace(arguments[0], 'earlier');
    }
"""


class RefreshTests(BrowserCase):
    def setUp(self):
        super().setUp()
        self.tokens = {
            user: self.page.write("login", user=user, password="segredos")["token"] for user in ("ana", "bia")
        }
        self.relay = Relay(self.page)
        self.addCleanup(self.relay.stop)
        self.ana = Person(self.relay, "ana")
        self.addCleanup(self.ana.quit)

    def test_page_catches_up_after_a_lost_connection_or_missed_live_updates(self):
        """All scenarios share one board and one browser, because starting those takes longer than any scenario."""
        self.write("channel", channel="geral")
        for number in range(1, 201):
            self.write("publish", channel="geral", message=f"post {number}")
        self.write("set", user="ana", setting="lido", which="geral", value=200)
        self.ana.open("/#geral")
        self.ana.find("#login-name").send_keys("ana", Keys.ENTER)
        self.ana.find("#login-password").send_keys("segredos", Keys.ENTER)
        self.ana.find("#text")
        self.check_older_pages()
        self.check_late_actions_keep_their_channel()
        self.check_unsent_texts()
        for name, outage in (("offline", self.lost_connection), ("silent", self.lost_publications)):
            self.check_posts_quotes_and_reactions(name, outage)
            self.check_search_results_and_channels(name, outage)
            self.check_private_messages(name, outage)
        expected = ("/api/", "net::ERR_")
        self.assertEqual(
            [each for each in self.ana.console_errors() if not any(map(each.count, expected))], []
        )

    def write(self, operation, user="bia", **fields):
        return self.page.write(operation, user=user, token=self.tokens[user], **fields)

    @contextmanager
    def lost_connection(self):
        self.relay.cut()
        yield
        self.relay.restore()

    @contextmanager
    def lost_publications(self):
        """Drop all publications while the browser stays connected."""
        if self.board.proxy.alive:
            self.board.proxy.kill()
        yield

    def wait_for_texts(self, selector, expected):
        script = "return [...document.querySelectorAll(arguments[0])].map((each) => each.textContent)"
        self.ana.wait_until(
            lambda: self.ana.run(script, selector) == expected, f"{selector} shows {expected}"
        )

    def open_channel(self, channel):
        self.ana.find(f"#channels [href='#{channel}']").click()
        self.wait_for_texts("#title", [f"#{channel}"])

    def check_older_pages(self):
        ana = self.ana
        ana.wait_for_posts(["post 200"])
        scroll_up = "document.getElementById('scroller').scrollTop = 0"
        ana.wait_until(lambda: ana.run(scroll_up) or 1 in ana.post_numbers(), "the first post")
        with self.lost_connection():
            for seq in (1, 100, 200):
                self.write("edit", channel="geral", seq=seq, message=f"edited {seq}")
        ana.wait_for_posts(["edited 1", "edited 100", "edited 200"])
        with self.lost_connection():
            self.write("set", channel="geral", setting="guardar_posts", value=100)
            ana.wait_until(
                lambda: self.write("history", channel="geral").get("apagado_ate") == 100, "expired posts"
            )
        ana.wait_until(
            lambda: ana.post_numbers() == list(range(101, 201)), "only the posts that the channel keeps"
        )

    def check_late_actions_keep_their_channel(self):
        ana = self.ana
        for channel in ("grades", "party"):
            self.write("channel", user="ana", channel=channel, private=True)
        self.write("publish", user="ana", channel="party", message="Cake")  # so that making it public asks
        self.open_channel("party")
        ana.find("#text").send_keys("erased", Keys.CONTROL, "a", Keys.NULL, Keys.BACKSPACE)
        self.open_channel("grades")
        ana.find("#text").send_keys(Keys.CONTROL, "z")
        ana.expect_value("#text").to_remain("")

        self.open_channel("party")
        ana.find("#settings-open").click()
        ana.find("#settings-topic").send_keys("For all")
        ana.find("#settings-private").click()
        ana.run(HOLD_WRITES)
        ana.find("#settings-form footer button").click()
        ana.confirm(waits=False)
        ana.run("location.hash = 'grades'")  # as a notification does; Back would only close the dialog
        self.wait_for_texts("#title", ["#grades"])
        ana.run("releaseWrites()")
        ana.wait_until(lambda: self.write("settings")["settings"]["privados"] == ["grades"], "a public party")

        self.open_channel("party")
        ana.find("#settings-open").click()
        ana.find("#settings-delete").click()
        ana.run("location.hash = 'grades'")
        self.wait_for_texts("#title", ["#grades"])
        ana.find("#question footer button:last-child").click()
        ana.wait_until_gone("#question")
        self.assertEqual(self.write("channels", user="ana")["channels"], ["geral", "grades"])

    def check_unsent_texts(self):
        """What was meant for an earlier board, or for a channel that is gone, stays on the screen."""
        ana = self.ana
        ana.send_posts("one", "two")
        ana.wait_for_posts(["one", "two"])
        ana.run(HOLD_WRITES)
        ana.press_action(ana.find("[data-key='post 1']"), "delete")
        ana.find("#question footer button:last-child").click()
        ana.send_posts("queued")
        ana.press_action(ana.find("[data-key='post 2']"), "edit")
        ana.find("#text").send_keys(" edited")
        ana.run(DROP_FILE)
        ana.expect_all("#attached li").to_be_absent()
        ana.run(RENAME_STORED_BOARD, self.write("changes")["cursor"].partition(":")[0])
        ana.driver.refresh()
        ana.wait_until(lambda: ana.run("return document.querySelector('#channels a')"), "the channels")
        self.wait_for_texts("#unsent blockquote", ["", "queued", "two edited"])
        ana.wait_for_posts(["one", "two"])

        ana.run(HOLD_WRITES)
        ana.send_posts("too late")
        self.assertEqual(len(self.write("history", user="ana", channel="grades")["messages"]), 2)
        self.write("set", user="ana", channel="grades", setting="removido", value=True)
        ana.run("releaseWrites()")
        ana.wait_until(
            lambda: "too late" in ana.page_text() and not ana.find_all(".post"), "the refused text"
        )
        for _ in range(4):
            ana.find("#unsent button:last-child").click()
        ana.wait_until_gone("#unsent")

    def check_posts_quotes_and_reactions(self, channel, outage):
        ana = self.ana
        self.write("channel", channel=channel)
        for number in range(1, 161):
            self.write("publish", channel=channel, message=f"post {number}")
        self.write("publish", channel=channel, message="reply", reply=1)
        count = f"#channels [href='#{channel}'] .count:not([hidden])"
        ana.find(count)
        self.write("set", user="ana", setting="lido", which=channel, value=161)
        self.wait_for_texts(count, [])  # or else the channel would open at its first post
        self.open_channel(channel)
        self.wait_for_texts(".quote span", ["post 1"])
        ana.expect(ana.post_numbers).not_to_contain(1)
        ana.press_action(ana.find("[data-key='post 159']"), "reply")
        ana.find("#settings-open").click()
        ana.find("#settings")
        with outage():
            self.write("edit", channel=channel, seq=1, message="quoted anew")
            self.write("delete", channel=channel, seq=158)
            self.write("edit", channel=channel, seq=159, message="corrected")
            self.write("react", channel=channel, seq=160, emoji="🎉")
            self.write("set", channel=channel, setting="topico", value="A new topic")
        ana.wait_for_posts(["corrected", "Esta mensagem foi apagada."])
        ana.expect(ana.post_texts).not_to_contain("post 158")
        self.wait_for_texts(".quote span", ["quoted anew"])
        self.wait_for_texts("#answering span", ["corrected"])
        self.wait_for_texts(".reactions button", ["🎉1"])
        self.wait_for_texts("#topic", ["A new topic"])
        ana.expect_text("#settings .whole-topic").to_equal("A new topic")
        ana.find("#settings header button").click()

    def check_search_results_and_channels(self, word, outage):
        ana = self.ana
        private, doomed, renamed = (f"{word}-{kind}" for kind in ("private", "doomed", "renamed"))
        for channel in (private, doomed, renamed):
            self.write("channel", channel=channel)
            self.write("publish", channel=channel, message=f"{word} in {channel}")
        self.write("publish", channel=renamed, message=f"{word} typo")
        self.write("set", channel=private, setting="privado", value=True)
        self.write("set", channel=private, setting="papel", which="ana", value="membro")
        ana.find(f"#channels [href='#{private}'] [data-kind=private]")  # before her role, the row vanishes
        self.open_channel(private)
        ana.wait_for_posts([f"{word} in {private}"])
        ana.find("#search-open").click()
        ana.find("#search-text").send_keys(word, Keys.ENTER)
        ana.wait_until(lambda: len(ana.find_all("#found .exact")) == 4, "four results")
        with outage():
            self.write("set", channel=private, setting="papel", which="ana", value=None)
            self.write("set", channel=doomed, setting="removido", value=True)
            self.write("set", channel=renamed, setting="titulo", value=f"Title {word}")
            self.write("delete", channel=renamed, seq=1)
            self.write("edit", channel=renamed, seq=2, message=f"{word} fixed")
        self.wait_for_texts("#found .excerpt", [f"{word} fixed"])
        self.wait_for_texts(f"#channels [href^='#{word}-'] bdi", [f"Title {word}"])
        self.wait_for_texts(f"#channels [href='#{renamed}'] .count:not([hidden])", ["1"])
        self.wait_for_texts(".post", [])
        ana.find("#search header button").click()

    def check_private_messages(self, word, outage):
        ana = self.ana
        ana.write_to("bia")
        self.wait_for_texts("#title", ["bia"])
        with outage():
            received = self.write("message", dst="ana", message=f"{word} question")["seq"]
            sent = self.write("message", user="ana", dst="bia", message=f"{word} from another device")["seq"]
        ana.wait_for_posts([f"{word} question", f"{word} from another device"])
        with outage():
            self.write("edit", dst="ana", seq=received, message=f"{word} better question")
            self.write("edit", user="ana", dst="bia", seq=sent, message=f"{word} answer")
        ana.wait_for_posts([f"{word} better question", f"{word} answer"])
