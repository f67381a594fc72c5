"""Tests that a small change in the page costs the browser little, however many posts the page shows."""

from tests.browser.base import BrowserCase
from tests.browser.driver import INJECTED

POSTS = 100
CHANNELS = 20


class RestylingTests(BrowserCase):
    def test_new_post_does_not_restyle_the_earlier_ones(self):
        """A ``:has()`` rule that looks inside a large element, such as the body, would restyle them all."""
        self.page.write("channel", channel="geral")
        for number in range(POSTS):
            self.page.write("publish", user="rui", channel="geral", message=f"post {number}")
        ana = self.person("ana")
        ana.log_in("/#geral")

        def receive(text):
            self.page.write("publish", user="rui", channel="geral", message=text)
            ana.wait_for_posts([text])
            ana.wait_until_idle()

        receive("the page has finished loading")
        restyled = sum(ana.driver.restyles(lambda: receive("one more")))
        self.assertIn(restyled, range(1, POSTS))  # 0 would mean that the trace has missed the post

    def test_home_writes_each_row_once_and_does_not_restyle_it_when_another_column_fills(self):
        token = self.page.write("login", user="rui", password="segredos")["token"]
        rui = {"user": "rui", "token": token}
        for channel in ("geral", "avisos", *(f"topic-{number}" for number in range(CHANNELS))):
            self.page.write("channel", **rui, channel=channel)
        self.page.write("set", **rui, channel="avisos", setting="anuncios", value=True)
        ana = self.person("ana")
        ana.inject((INJECTED / "counters.js").read_text())
        ana.log_in("/#geral")

        def open_home():
            ana.wait_until_idle()
            ana.run("peaks.writes = 0; location.hash = '@'")
            ana.find("#home[aria-busy=false]:not([hidden])")
            ana.wait_until_idle()
            return ana.run("return peaks.writes")

        without_rows = open_home()
        ana.run("location.hash = 'geral'")
        for channel in ("avisos", *(f"topic-{number}" for number in range(CHANNELS))):
            self.page.write("publish", **rui, channel=channel, message="news")
        ana.find(f"#lists [href='#topic-{CHANNELS - 1}'] .count:not([hidden])")
        self.assertLess(open_home() - without_rows, 2 * CHANNELS)
        ana.expect(lambda: len(ana.find_all("#home-channels li"))).to_equal(CHANNELS)

        def receive():
            self.page.write("message", **rui, dst="ana", message="oi")
            ana.find("#home-private li")
            ana.wait_until_idle()

        self.assertIn(max(ana.driver.restyles(receive)), range(1, 4 * CHANNELS))
