"""One user's day with Home, notification levels, badges, ``@all`` and the sound."""

from urllib.parse import unquote

from selenium.webdriver.common.keys import Keys

from tests.browser.base import BrowserCase
from tests.browser.overload import REFUSE
from tests.browser.stand_ins import OBSERVERS
from tests.support.optional import AXE_CORE

FAIL_NEXT_SET = """
    const original = fetch;
    window.fetch = async (url, options) => {
        if (url !== 'api/set') return original(url, options);
        window.fetch = original;
        throw new TypeError('Failed to fetch');
    };
"""

BUSY = "#channels [href='#busy']"


class InboxTests(BrowserCase):
    def test_nothing_for_me_is_missed_and_nothing_else_disturbs(self):
        self.tokens = {"dora": self.page.write("login", user="dora", password="uma senha")["token"]}
        for channel in ("busy", "home", "news"):
            self.write("dora", "channel", channel=channel)
        self.before_joining = self.publish("@all, welcome", channel="home")
        for name in ("ana", "bia"):
            self.page.write("login", user=name)
        self.write("dora", "set", channel="news", setting="anuncios", value=True)
        self.question = self.publish("Who has the notes?", user="ana")
        self.ana = self.person("ana", language="en")
        self.ana.install_fake_clock()
        self.ana.inject(OBSERVERS)
        self.ana.log_in("/#home")
        for step in (
            self.check_badges_count_mentions_and_replies,
            self.check_badges_follow_edits_deletions_and_a_reconnection,
            self.check_home_is_live_paged_and_links_to_posts,
            self.check_muted_channel_never_counts,
            self.check_hidden_tab_follows_the_levels,
            self.check_mentions_that_reach_nobody_are_pointed_out,
            self.check_hidden_tab_follows_other_devices,
            self.check_read_position_is_sent_again_after_a_failure,
        ):
            step()
        self.assertEqual([each for each in self.ana.console_errors() if "net::" not in each], [])

    def write(self, user, operation, **fields):
        token = {"token": self.tokens[user]} if user in self.tokens else {}
        return self.page.write(operation, user=user, **token, **fields)

    def publish(self, text, channel="busy", user="dora", **fields):
        return self.write(user, "publish", channel=channel, message=text, **fields)["seq"]

    def wait_for(self, script, expected):
        self.ana.wait_until(lambda: self.ana.run(f"return {script}") == expected, f"{script} == {expected}")

    def wait_for_texts(self, selector, expected):
        self.wait_for(
            f'[...document.querySelectorAll("{selector}")].map((each) => each.textContent)', expected
        )

    def wait_for_badges(self, unread, for_me):
        """Wait for the two counts of #busy, and for the second one in every other place that shows it."""
        self.wait_for_texts(f"{BUSY} .count", [str(unread), str(for_me)])
        self.wait_for_total(for_me)

    def wait_for_total(self, for_me):
        self.wait_for_texts("#home-open .count, #elsewhere", [str(for_me)] * 2)
        self.wait_for("[document.title.match(/^\\((\\d+)\\)/)?.[1] ?? '0', appBadge]", [str(for_me), for_me])
        label = "9+" if for_me > 9 else for_me
        self.ana.wait_until(lambda: (f">{label}<" in self.favicon()) == (for_me > 0), "the favicon's badge")

    def favicon(self):
        return unquote(self.ana.run("return document.querySelector('link[rel=icon]').href"))

    def requests(self):
        return self.ana.run(
            "return performance.getEntries().filter((each) => /api\\/(unread|mentions)/.test(each.name)).length"
        )

    def read_positions(self):
        return self.write("ana", "settings")["settings"]["lido"]

    def check_accessibility(self):
        if self.can_use(AXE_CORE):
            self.assertEqual(self.ana.accessibility_violations(), {})

    def choose_level(self, channel, level):
        self.ana.run("location.hash = arguments[0]", channel)
        self.wait_for_texts("#title", [f"#{channel}"])
        self.ana.find("#level-open").click()
        self.ana.find(f"#levels [data-level={level}]").click()
        self.ana.find(f"#level-open[data-level={level}]")

    def go_to_quiet_channel(self):
        self.ana.find("#channels [href='#home']").click()
        self.wait_for_texts("#title", ["#home"])

    def check_badges_count_mentions_and_replies(self):
        self.ana.find("#home-open").click()
        self.ana.find("#home .empty")
        self.go_to_quiet_channel()
        self.publish("I do", reply=self.question)  # the page has never seen the question
        self.wait_for_badges(0, 1)
        before = self.requests()
        for number in range(8):
            self.publish(f"Chatter {number}")
        self.mention = self.publish("@ana, look")
        self.publish("@all without permission", user="bia")
        self.everyone = self.publish("@todos: exam tomorrow")
        self.wait_for_badges(12, 3)
        self.assertEqual(self.requests(), before)
        self.ana.driver.refresh()
        self.wait_for_badges(12, 3)

    def check_badges_follow_edits_deletions_and_a_reconnection(self):
        self.write("dora", "edit", channel="busy", seq=self.mention, message="@bia, look")
        self.wait_for_badges(12, 2)
        self.write("dora", "delete", channel="busy", seq=self.question + 1)
        self.wait_for_badges(11, 1)
        self.ana.run("setHidden(true); dispatchEvent(new Event('pagehide'))")  # closes the event stream
        self.write("dora", "edit", channel="busy", seq=self.mention, message="@ana, look again")
        self.publish("@ana, are you there?")
        self.ana.run("dispatchEvent(new PageTransitionEvent('pageshow', {persisted: true}))")
        self.wait_for_badges(12, 3)
        self.ana.run("setHidden(false)")

    def check_home_is_live_paged_and_links_to_posts(self):
        texts = ["@ana, are you there?", "@ana, look again", "@todos: exam tomorrow"]
        self.ana.find("#home-open").send_keys(Keys.ENTER)
        self.wait_for_texts("#home-mentions .excerpt", texts)
        self.check_accessibility()
        self.ana.run(REFUSE, "mentions")  # the events are enough
        for number in range(19):
            texts.insert(0, f"@ana {number}")
            last = self.publish(texts[0])
        self.wait_for_texts("#home-mentions .excerpt", texts[:20])
        self.ana.find("#home-mentions .more").click()
        self.wait_for_texts("#home-mentions .excerpt", texts)
        self.ana.run("stopRefusing()")
        self.write("dora", "edit", channel="home", seq=self.before_joining, message="@all, but not ana")
        self.write("dora", "edit", channel="busy", seq=last, message="@ana, edited")
        self.wait_for_texts("#home-mentions .excerpt", ["@ana, edited", *texts[1:]])
        self.write("dora", "delete", channel="busy", seq=last)
        self.wait_for_texts("#home-mentions .excerpt", texts[1:])
        self.wait_for_total(21)
        self.ana.find(f"#home-mentions a[href='#busy/{self.everyone}']").send_keys(Keys.ENTER)
        self.ana.expect_text(".post.found mark").to_equal("@todos")
        self.ana.expect(lambda: [each.text for each in self.ana.find_all(".post mark")]).not_to_contain(
            "@all"
        )
        self.ana.find("#text").send_keys(Keys.ESCAPE)
        self.ana.run("document.getElementById('scroller').scrollTop = 0")
        self.ana.wait_until_gone("#newest.up")
        self.ana.wait_until(
            lambda: self.ana.press(Keys.PAGE_DOWN) or not self.ana.first_visible(f"{BUSY} .count"), "all read"
        )
        self.wait_for_total(0)
        texts[-2:] = reversed(texts[-2:])  # once they are read, mentions by name no longer come first
        self.ana.driver.refresh()
        self.ana.wait_for_channels()
        self.ana.wait_until_idle()  # the filter appears, and moves the link
        self.ana.find("#home-open").click()
        self.ana.find("#home-mentions .more").click()
        self.wait_for_texts("#home-mentions .excerpt", texts[1:21])
        self.ana.run(REFUSE, "mentions")
        self.ana.find("#home-mentions .more").click()
        self.ana.find("#home-notice")
        self.ana.run("stopRefusing()")
        self.wait_for_texts("#home-mentions .excerpt", texts[1:])

    def check_muted_channel_never_counts(self):
        self.choose_level("busy", "nada")
        self.ana.find("#level-open").click()
        self.check_accessibility()
        self.ana.driver.switch_to.active_element.send_keys(Keys.ESCAPE)
        self.go_to_quiet_channel()
        self.ana.wait_until_gone("#side [href='#busy']")
        self.publish("@ana, muted")
        self.ana.driver.refresh()
        self.ana.find("#muted-toggle").click()
        self.wait_for_texts("#muted-channels .count", ["0", "0"])
        self.wait_for_total(0)
        self.ana.expect(lambda: self.favicon().endswith("icon.svg")).to_be_true()
        self.write("ana", "set", setting="avisos", which="busy")  # on another device
        self.wait_for_badges(0, 1)

    def check_hidden_tab_follows_the_levels(self):
        self.choose_level("home", "nada")
        self.ana.run("setHidden(true)")
        self.publish("@ana in a muted channel", "home")
        self.publish("Chatter")
        self.publish("An announcement", "news")
        self.wait_for("[told, notes > 0]", [["An announcement"], True])
        self.ana.menu_entry("#sound-switch").click()
        self.ana.run("notes = 0; told.length = 0; localStorage.removeItem('bulletin / chimed')")
        self.write("dora", "message", dst="ana", message="In private")
        self.wait_for("[told, notes]", [["In private"], 0])
        self.ana.run("setHidden(false)")

    def check_mentions_that_reach_nobody_are_pointed_out(self):
        self.ana.find("#me").click()
        self.ana.find(BUSY).click()
        self.ana.wait_for_posts(["Chatter"])
        self.ana.find("#text").send_keys("@")
        self.wait_for_texts("#names li bdi", ["dora", "bia"])
        self.ana.find("#text").send_keys(Keys.ENTER, "@bai @all!")
        self.ana.expect_text("#mention-hint p").to_contain("moderators")
        self.ana.find("#text").send_keys(Keys.ENTER)
        self.ana.wait_until(
            lambda: len(self.ana.find_all("#mention-hint p")) == 2, "told whom the post missed"
        )
        self.ana.wait_for_posts(["@dora @bai @all!"])
        self.ana.expect_text("#mention-hint").to_contain("@bai")
        self.check_accessibility()
        self.ana.send_posts("@bia, sorry")
        self.ana.wait_until_gone("#mention-hint p")

    def check_hidden_tab_follows_other_devices(self):
        self.wait_for_texts("#home-open .count", ["2"])  # the announcement and the private message
        self.ana.run("location.hash = 'news'")
        self.wait_for_total(1)
        for address, text in (("@dora", "In private"), ("home", "@ana in a muted channel")):
            self.ana.run("location.hash = arguments[0]", address)
            self.ana.wait_for_posts([text])
            self.wait_for_total(0)
        self.ana.menu_entry("#password").click()
        self.ana.find("dialog[open] [type=password]").send_keys("uma senha")
        self.ana.find_all("dialog[open] [type=password]")[1].send_keys("uma senha", Keys.ENTER)
        self.ana.wait_until_gone("dialog[open]")
        self.tokens["ana"] = self.page.write("login", user="ana", password="uma senha")["token"]
        self.ana.run("setHidden(true)")
        self.ana.wait_until(lambda: {"busy", "home"} <= set(self.read_positions()), "the read positions")
        last = self.publish("@ana, on your phone")
        last_news = self.publish("@ana, the last one here", "news")
        self.wait_for_total(2)
        self.write("ana", "set", setting="lido", which="busy", value=last)
        self.wait_for_total(1)
        self.write("dora", "set", channel="news", setting="arquivado", value=True)
        self.ana.wait_until(lambda: self.ana.find_all("#archive:not([hidden])"), "the archive")
        self.wait_for_total(1)
        self.write("ana", "set", setting="lido", which="news", value=last_news)
        self.wait_for_total(0)
        self.ana.run("setHidden(false)")

    def check_read_position_is_sent_again_after_a_failure(self):
        self.ana.run(FAIL_NEXT_SET)
        last = self.publish("Read during an outage", "home")
        self.ana.wait_until(
            lambda: self.ana.tick() or self.read_positions()["home"] == last,
            "the read position",
        )
