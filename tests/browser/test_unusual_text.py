"""Tests that unusual names and posts do not break the page."""

from urllib.request import Request, urlopen

from tests.browser.base import BrowserCase
from tests.browser.driver import WAIT_TIMEOUT_SECONDS

BREAK_ELEMENT = """
    const [broken] = arguments;
    const create = document.createElement.bind(document);
    document.createElement = (name) => {
      if (name === broken) throw new Error('planted fault');
      return create(name);
    };
"""


class UnusualTextTests(BrowserCase):
    def test_posts_are_shown_despite_render_errors_or_names_that_match_javascript_object_properties(self):
        """Every JavaScript object inherits properties with these names, so a careless lookup finds a value."""
        channels = ["__proto__", "constructor", "hasOwnProperty"]
        for channel in channels:
            self.page.write("channel", channel=channel)
        reader = self.person("toString")
        reader.log_in("/#constructor")

        def publish(text):
            return self.page.write("publish", user="valueOf", channel="constructor", message=text)["seq"]

        seq = publish("the constructor of my_class")
        publish("~~old~~ [plan](https://a.example/b)")
        reader.wait_for_posts(["the constructor of my_class", "old plan (a.example)"])
        reader.expect(lambda: [each.text for each in reader.find_all("#channels bdi")]).to_equal(channels)
        reader.expect_text("#title").to_equal("#constructor")
        reader.expect_text(".text s").to_equal("old")
        reader.expect(lambda: reader.find(".text a").get_property("href")).to_equal("https://a.example/b")

        for user, emoji in (("toString", "❤"), ("valueOf", "❤\ufe0f")):
            self.page.write("react", user=user, channel="constructor", seq=seq, emoji=emoji)
        reader.wait_until(
            lambda: reader.find(".reactions button span").text == "2", "one reaction of two people"
        )
        reader.find(".reactions [aria-pressed=true]").click()
        reader.wait_until(
            lambda: reader.find(".reactions [aria-pressed=false] span").text == "1", "the other's"
        )
        self.assertEqual(reader.console_errors(), [])

        key = "bib_" + "k" * 32
        self.page.write("create_webhook", channel="constructor", name="alerts", key=key)
        hook = Request(f"{self.page.address}/hooks/constructor/alerts/{key}", b'{"text": "disk full"}')
        urlopen(hook, timeout=WAIT_TIMEOUT_SECONDS).close()
        self.page.write("publish", user="newcomer", channel="constructor", message="hello")
        reader.find("#filter").send_keys("e")
        reader.find("#people [href='#@newcomer']")
        reader.expect_all(
            "#people [href='#@alerts']"
        ).to_be_absent()  # webhooks cannot receive private messages

        reader.send_posts("@valueOf שלום :thinking_face:")  # sent before the emoji table has loaded
        reader.wait_for_posts(["@valueOf שלום 🤔"])
        reader.expect(lambda: reader.find_all(".post .text")[-1].value_of_css_property("direction")).to_equal(
            "rtl"
        )

        reader.run(BREAK_ELEMENT, "s")
        seq = publish("~~fails to render~~")
        self.page.write("react", user="valueOf", channel="constructor", seq=seq, emoji="🎉")
        publish("*still here*")
        reader.wait_for_posts(["~~fails to render~~", "still here"])
        reader.find(f"[data-key='post {seq}'] .reactions")

        reader.run(BREAK_ELEMENT, "time")  # fail outside the post's text
        publish("*unformatted*")
        reader.wait_for_posts(["*unformatted*"])
