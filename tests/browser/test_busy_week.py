"""Catching up on a team's busy week."""

from selenium.webdriver.common.keys import Keys

from tests.browser.base import STORED, BrowserCase
from tests.browser.relay import Relay
from tests.support import busy_week
from tests.support.busy_week import CHANNEL, JOINED, LONG, OWN, PASSWORD, READER, BusyWeek

LAPTOP, PHONE = (1280, 720), (360, 640)
FOLLOWED_REPLIES = sum(subject.replies for subject in busy_week.OLD_SUBJECTS)
BELOW = "const { scrollHeight, scrollTop, clientHeight } = scroller; return scrollHeight - scrollTop - clientHeight"
SPOKEN = "return document.getElementById('spoken').textContent"
TOP = "return Math.round(document.querySelector(arguments[0]).getBoundingClientRect().top)"


class BusyWeekTests(BrowserCase):
    def setUp(self):
        super().setUp()
        self.week = BusyWeek(self.board, self.page)

    def ana(self, path=f"/#{CHANNEL}", size=LAPTOP, page=None):
        ana = self.person(READER, language="en", size=size)
        ana.page = page or self.page
        ana.install_fake_clock()
        ana.log_in_with_password(PASSWORD, path)
        ana.wait_for_channels()
        return ana

    def line(self, subject):
        return f"[data-key='thread {self.week.roots[subject]}']"

    def expect_lines(self, ana, count):
        ana.expect(lambda: len(ana.find_all(".thread-line"))).to_equal(count)
        ana.wait_until_idle()

    def expect_saved_count(self, ana, count):
        def counted():
            ana.tick()
            states = self.week.act(READER, "unread", final=True)["conversations"]
            return sum(state.get("count", 0) for state in states if state["name"] == CHANNEL)

        ana.expect(counted).to_equal(count)

    def scroll_to_end(self, ana):
        ana.wait_until_idle()
        while ana.run(BELOW) > 1:
            ana.run("scroller.scrollBy(0, 0.85 * scroller.clientHeight)")
            ana.run("return new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))")
            ana.wait_until_idle()

    def test_ordinary_reading_on_a_phone_reaches_zero(self):
        ana = self.ana("/", PHONE)
        ana.expect(lambda: [row.text for row in ana.find_all("#home-mentions .excerpt")][:3]).to_equal(
            [busy_week.NAMING_POST, busy_week.NAMING_REPLY, busy_week.TO_EVERYBODY]
        )
        ana.find(f"#home-channels [href='#{CHANNEL}']").click()
        self.expect_lines(ana, 9)
        ana.expect_text(f"{self.line(LONG)} .tally").to_contain("230")
        self.assertEqual(len(ana.find_all(".post .quote")), 1)
        for subject, count in ((OWN, "14 new replies for you"), (LONG, "230 new replies")):
            self.assertIn(f"{subject.text} {count}", ana.find(self.line(subject)).accessible_name)
        self.check_screen(ana, "week-channel")
        self.scroll_to_end(ana)
        self.expect_saved_count(ana, FOLLOWED_REPLIES)
        ana.driver.refresh()
        self.expect_lines(ana, 3)
        self.check_screen(ana, "week-second-visit")

        titles = set()
        for _ in busy_week.OLD_SUBJECTS:
            ana.find("#newest.next").click()
            ana.expect(lambda: ana.find("#thread-title").text in titles).to_equal(False)
            ana.find(".new")
            titles.add(ana.find("#thread-title").text)
            self.scroll_to_end(ana)
        self.assertEqual(titles, {subject.text for subject in busy_week.OLD_SUBJECTS})
        self.check_screen(ana, "week-thread")
        ana.driver.back()
        self.expect_lines(ana, 3)
        ana.expect_all(".thread-line.unread").to_be_absent()
        self.expect_saved_count(ana, 0)
        ana.driver.refresh()
        ana.find(".post")
        self.expect_lines(ana, 0)

    def test_next_unread_leads_from_home_to_a_thread(self):
        ana = self.ana("/", PHONE)
        ana.expect_text("#home-next").to_equal("Next unread thread")
        ana.wait_until_idle()
        self.check_screen(ana, "week-home-next")
        ana.find("#home-next").click()
        ana.expect(
            lambda: ana.find("#thread-title").text in {each.text for each in busy_week.OLD_SUBJECTS}
        ).to_be_true()
        self.check_buttons_of_a_tapped_post_leave_its_text_free(ana)

    def check_buttons_of_a_tapped_post_leave_its_text_free(self, ana):
        ana.open(f"/#{busy_week.OTHER_CHANNEL}")
        ana.wait_until_idle()
        for number in range(2):
            last = self.week.say(
                "gil",
                f"Line {number} goes all the way to the right edge of a phone.",
                busy_week.OTHER_CHANNEL,
            )
        ana.driver.execute_cdp_cmd("Emulation.setTouchEmulationEnabled", {"enabled": True})
        for seq in (last, last - 1):
            post = f"[data-key='post {seq}']"
            ana.run("arguments[0].focus()", ana.find(post))
            buttons, text = (ana.find(f"{post} {part}").rect for part in (".actions", ".text"))
            self.assertLessEqual(buttons["y"] + buttons["height"], text["y"] + 1)
        self.check_screen(ana, "week-tapped")

    def test_every_way_back_restores_the_place(self):
        ana = self.ana()
        self.expect_lines(ana, 9)
        ana.run("scroller.scrollBy(0, 130)")
        line = self.line(LONG)
        top = ana.run(TOP, line)
        for go_back in (
            ana.driver.back,
            lambda: ana.find("#chain-back").click(),
            lambda: ana.press(Keys.ESCAPE),
        ):
            ana.find(f"{line} a").click()
            ana.expect_text("#thread-title").to_equal(LONG.text)
            ana.expect(lambda: ana.run(SPOKEN)).to_contain("231 replies")
            go_back()
            self.expect_lines(ana, 9)
            self.assertAlmostEqual(ana.run(TOP, line), top, delta=1)
            ana.find(f"{line} .thread-line:not(.unread)")

    def test_home_leads_to_a_reply_that_is_marked_as_unread_and_to_a_draft(self):
        reply = self.week.reply(JOINED, "gil", "Version 17, I hope")
        self.week.act(READER, "set", setting="lido", which=CHANNEL, value=reply)
        ana = self.ana(f"/#{CHANNEL}/{reply}/replies")
        ana.press_action(ana.find(".found"), "markUnread")
        self.expect_saved_count(ana, 1)
        ana.open(f"/#{CHANNEL}/{self.week.roots[OWN]}/replies")
        ana.expect_text("#thread-title").to_equal(OWN.text)
        ana.find("#text").send_keys("On second thought")
        ana.find(f"#channels [href='#{CHANNEL}']").click()
        ana.find(f"{self.line(JOINED)} .unread")
        self.check_screen(ana, "week-marked")
        ana.find("#home-open").click()
        ana.expect_text("#home-drafts .excerpt").to_equal(OWN.text)
        self.check_screen(ana, "week-home")
        self.expect_saved_count(ana, 1)

        phone = self.ana("/", PHONE)
        phone.find(f"#home-mentions a[href^='#{CHANNEL}/']").click()
        phone.wait_for_posts(["Version 17, I hope"])
        self.expect_saved_count(phone, 0)
        ana.find("#home-drafts a").click()
        ana.expect_value("#text").to_equal("On second thought")
        ana.find("[data-key='post 1']")
        ana.open(f"/#{CHANNEL}/1")
        ana.find("[data-key='post 1'] .replies .draft")
        self.check_screen(ana, "week-draft")

    def test_a_reply_whose_first_post_is_deleted_becomes_unread_with_the_later_posts(self):
        reply = self.week.reply(OWN, "gil", "Still worth a look")
        self.week.act(READER, "set", setting="lido", which=CHANNEL, value=self.week.reply(JOINED))
        self.week.act(READER, "delete", channel=CHANNEL, seq=self.week.roots[OWN])
        ana = self.ana(f"/#{CHANNEL}/{reply}/replies")
        ana.press_action(ana.find(".found"), "markUnread")
        self.expect_saved_count(ana, 2)

    def test_threads_are_read_offline(self):
        relay = Relay(self.page)
        self.addCleanup(relay.stop)
        ana = self.ana(page=relay)
        self.expect_lines(ana, 9)
        for part in (OWN.text, f'"{relay.address}/"'):
            ana.expect(lambda: ana.run(STORED)).to_contain(part)
        relay.cut()
        ana.driver.refresh()
        ana.find("#conversation.offline")
        ana.expect_text(f"{self.line(OWN)} .subject").to_equal(OWN.text)
        lines = len(ana.find_all(".thread-line"))
        ana.find(f"{self.line(OWN)} a").click()
        ana.expect_text("#thread-title").to_equal(OWN.text)
        ana.expect(lambda: len(ana.post_texts())).to_equal(OWN.replies)
        self.check_screen(ana, "week-offline")
        ana.driver.back()
        ana.expect(lambda: len(ana.find_all(".thread-line"))).to_equal(lines)
        relay.restore()
        ana.wait_until_gone("#conversation.offline")
        self.scroll_to_end(ana)
        ana.find("#newest.next")
