"""A team's board: threads in channels, catching up, and muted channels."""

import re
from collections import Counter

from selenium.webdriver import ActionChains
from selenium.webdriver.common.keys import Keys

from tests.browser.base import SAVE_NOW, STORED, BrowserCase
from tests.browser.page_contents import REQUESTS, SPOKEN, wait_for_texts
from tests.browser.relay import Relay
from tests.equipment.torture.forked import run

PASSWORD = "segredo1"
PHONE = (360, 700)
LINES, UNREAD_CHANNELS = ".thread-line .tally", "#home-channels .excerpt"


class TeamTests(BrowserCase):
    def setUp(self):
        super().setUp()
        self.tokens = {
            user: self.page.write("login", user=user, password=PASSWORD)["token"]
            for user in ("ana", "bia", "caio")
        }
        run("bulletin-admin", "--data", self.board.folder, "users", "bia", "admin").check_returncode()
        self.act("bia", "channel", channel="geral")
        self.administer(setting="finalidade", value="equipe")

    def administer(self, **fields):
        self.act("bia", "set", **fields)

    def act(self, user, operation, **fields):
        return self.page.write(operation, user=user, token=self.tokens[user], **fields)

    def say(self, user, text, channel="geral", **fields):
        return self.act(user, "publish", channel=channel, message=text, **fields)["seq"]

    def ana(self, path="/", **options):
        ana = self.person("ana", language="en", **options)
        ana.log_in_with_password(PASSWORD, path)
        ana.wait_for_channels()
        return ana

    def expect_place(self, person, place):
        person.expect(lambda: person.run("return location.hash")).to_equal(place)

    def expect_lines(self, person, *counts):
        person.expect(
            lambda: [int(re.search(r"\d+", line.text)[0]) for line in person.find_all(LINES)]
        ).to_equal(list(counts))

    def test_replies_stay_in_their_threads(self):
        roots = [self.say("bia", "Release on Friday?"), self.say("caio", "Where do we have lunch?")]
        for number in range(6):
            self.say(("bia", "caio", "caio")[number % 3], f"reply {number}", reply=roots[number % 2])
        self.say("caio", "@ana can you?", reply=roots[0])
        ana = self.ana("/#geral")
        self.expect_lines(ana, 3, 3)
        self.assertEqual(ana.post_texts(), ["Release on Friday?", "Where do we have lunch?", "@ana can you?"])
        ana.expect_all(".replies").to_be_absent()  # each post has its count once
        requests = Counter(ana.run(REQUESTS))
        self.say("bia", "a nested reply", reply=4)
        self.expect_lines(ana, 3, 4)
        ana.expect(lambda: ana.run(SPOKEN)).to_match("bia.* replied in a thread$")
        ana.wait_until_gone("#channels .count")
        self.assertEqual(Counter(ana.run(REQUESTS)) - requests - Counter(set=9, mark_thread=9), {})
        self.check_screen(ana, "team-channel")

        ana.find(".post.line").send_keys(Keys.ENTER)
        ana.wait_for_posts(["reply 0", "reply 2", "reply 4"])
        ana.expect(lambda: ana.run(SPOKEN)).to_contain("4 replies")
        ana.press(Keys.ESCAPE)
        self.expect_lines(ana, 4, 4)
        self.expect_place(ana, "#geral")
        ana.find("[data-key='thread 1']:focus .thread-line:not(.unread)")

        ana.find(".thread-line.unread").click()
        ana.expect_text(".found .text").to_equal("reply 1")
        ana.find("#text:focus")
        ana.press(Keys.ESCAPE)
        ana.wait_until_gone("#chain")

        ana.press_action(ana.find("[data-key='post 2']"), "reply")
        ana.wait_for_posts(["reply 1"])
        ana.press("At noon", Keys.ENTER)
        ana.wait_for_posts(["At noon"])
        self.assertEqual(self.act("caio", "mentions")["messages"][0]["mencoes"], ["caio"])
        ana.press("@caio you choose", Keys.ENTER)
        ana.wait_for_posts(["@caio\N{NO-BREAK SPACE}you choose"])
        (state,) = self.act("caio", "unread", final=True, named=True)["conversations"]
        self.assertEqual(state["named"], state["mentions"][-1:])

        ana.set_viewport(*PHONE)
        ana.open("/#geral/5")
        self.expect_place(ana, "#geral/5/replies")
        ana.expect_text(".found .text").to_equal("reply 2")
        ana.find("#chain-back").click()
        self.expect_place(ana, "#geral")
        ana.driver.refresh()
        ana.find(".replies")
        self.expect_lines(ana)

    def test_home_and_a_key_lead_through_the_unread_channels(self):
        for channel in ("design", "noise", "quiet", "sales"):
            self.act("bia", "channel", channel=channel)
        self.act("ana", "set", setting="avisos", which="noise", value="nada")
        for channel in ("design", "geral", "noise", "sales"):
            self.say("bia", f"@all in {channel}" if channel == "noise" else f"news in {channel}", channel)
        self.say("bia", "a reply", "design", reply=1)
        self.say("bia", "@ana before", "noise")
        ana = self.ana()
        wait_for_texts(ana, UNREAD_CHANNELS, ["#design", "#geral", "#sales"])
        ana.expect_text("#muted-channels .calls").to_equal("1")
        self.say("bia", "@all again", "noise")
        self.say("bia", "@ana live", "noise")
        ana.expect_text("#muted-channels .calls").to_equal("2")
        self.check_screen(ana, "team-home")
        for place in ("#noise", "#design", "#geral", "#sales", "#@"):
            if place == "#geral":
                ana.find(".thread-line").click()
                ana.expect_text(".found .text").to_equal("a reply")
                ana.driver.back()
                ana.wait_until_gone(".found")
                ana.find("#newest.next").click()
                for channel in (place, "#quiet", place):
                    ana.find(f"#side [href='{channel}']").click()
                    self.expect_place(ana, channel)
                    ana.wait_until_idle()
                ana.wait_for_posts(["news in geral"])
                ana.wait_until_gone("#newest.next")  # nothing is new here any more
            else:
                keys = ActionChains(ana.driver).key_down(Keys.ALT).key_down(Keys.SHIFT)
                keys.send_keys(Keys.ARROW_DOWN).key_up(Keys.SHIFT).key_up(Keys.ALT).perform()
            self.expect_place(ana, place)
            ana.find(f"#side [aria-current][href='{place}']")  # the page follows the address in a later task
            ana.wait_until_gone("#side [aria-current] .count" if place != "#@" else "#side .count")
        ana.expect_all(UNREAD_CHANNELS).to_be_absent()
        ana.find("#notes a").click()
        ana.send_posts("buy milk")
        ana.wait_for_posts(["buy milk"])

    def test_a_mark_that_was_made_offline_survives_a_reload(self):
        self.say("caio", "Friday", reply=self.say("bia", "When do we release?"))
        relay = Relay(self.page)
        self.addCleanup(relay.stop)
        ana = self.person("ana", language="en")
        ana.page = relay
        ana.log_in_with_password(PASSWORD, "/#geral/1/replies")
        ana.wait_for_posts(["Friday"])
        for part in ("Friday", f'"{relay.address}/"'):
            ana.expect(lambda: ana.run(SAVE_NOW + STORED)).to_contain(part)
        relay.cut()
        ana.driver.refresh()
        ana.find("#conversation.offline")
        ana.press_action(ana.find("[data-key='post 2']"), "markUnread")
        ana.find("#home-open").click()
        ana.expect_text(UNREAD_CHANNELS).to_equal("#geral")
        ana.driver.refresh()
        ana.find("#conversation.offline")
        relay.restore()
        ana.expect_text(UNREAD_CHANNELS).to_equal("#geral")

    def test_marking_a_reply_without_a_first_post_leaves_earlier_posts_read(self):
        def unread():
            states = self.act("ana", "unread", final=True)["conversations"]
            return [seq for state in states for seq in state.get("ranges", ())]

        waiting = self.say("bia", "Yes", reply=self.say("ana", "Lunch?"))
        root = self.say("bia", "Wrong channel")
        *_, reply, last = (self.say("caio", text, reply=root) for text in ("Read", "For later", "After it"))
        self.act("bia", "delete", channel="geral", seq=root)
        for thread in (0, root):
            self.act("ana", "mark_thread", channel="geral", thread=thread, seq=last)
        ana = self.ana(f"/#geral/{reply}/replies")
        ana.press_action(ana.find(".found"), "markUnread")
        ana.expect(unread).to_equal([waiting, waiting, reply, last])

    def test_threads_have_no_queue_and_members_get_what_the_board_allows(self):
        self.act("bia", "channel", channel="incidents", threads=True)
        self.act("bia", "set", channel="incidents", setting="papel", which="bia", value="dono")
        self.say("caio", "Restarted it", "incidents", reply=self.say("ana", "Disk full", "incidents"))
        ana = self.ana("/#incidents/1/replies")
        ana.wait_for_posts(["Restarted it"])
        ana.expect_text("#thread-state").to_equal("Open")
        ana.expect_all("#prompt:not([hidden]), #threads-unanswered:not([hidden])").to_be_absent()
        self.assertNotIn("pin", ana.post_actions(ana.find(".post")))
        self.administer(setting="fixar_e_chamar", value=True)
        ana.expect(lambda: ana.post_actions(ana.find(".post"))).to_contain("pin")
        self.check_screen(ana, "team-threads")

    def test_on_any_board_a_thread_is_read_once_and_home_lists_unread_channels(self):
        self.administer(setting="finalidade", value=None)
        root = self.say("bia", "root")
        for number in range(5):
            self.say("caio", f"reply {number}", reply=root)
        self.say("bia", "unrelated")
        ana = self.ana("/#geral/1/replies")
        ana.expect_text("#channels .count").to_equal("1")
        ana.find("#home-open").click()
        wait_for_texts(ana, UNREAD_CHANNELS, ["#geral"])
        self.check_screen(ana, "home-with-unread-channels")
        ana.driver.refresh()
        ana.expect_text("#channels .count").to_equal("1")
        ana.find("#channels a").click()
        ana.wait_for_posts(["reply 4", "unrelated"])
        ana.find("#home-open").click()
        ana.find("#home .empty h2")
