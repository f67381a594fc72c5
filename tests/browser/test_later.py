"""Saved posts, reminders, sending later and closing a poll, on a phone."""

import tempfile
import time
from datetime import datetime, timedelta
from pathlib import Path
from zoneinfo import ZoneInfo

from selenium.webdriver.common.keys import Keys

from tests.browser.base import BrowserCase
from tests.browser.relay import Relay
from tests.equipment.torture.forked import run

PASSWORD = "segredo1"
PHONE = (360, 700)
ZONE = "Europe/Berlin"
FIRST, PROBLEM, WAITING = "[data-key='post 1']", "#question .error", "#scheduled-posts li"
TIME = "#question [type=datetime-local]"
SET_VALUE = """const [field, value] = arguments;
    field.value = value; field.dispatchEvent(new Event('input', {bubbles: true}))"""
FETCH_TEXT = "return fetch(arguments[0].href).then((response) => response.text())"
HOLD_FIRST_SAVED_REPLY = """
    const original = window.fetch;
    window.fetch = async (url, ...rest) => {
      const response = await original(url, ...rest);
      if (!/api\\/saved/.test(url) || window.releaseReply) return response;
      await new Promise((resolve) => { window.releaseReply = resolve; });
      return response;
    };
"""


def skipped_time():
    """Return a time in next year's gap of summer time, which is on the last Sunday of March."""
    days = (datetime(datetime.now().year + 1, 3, day, 2, 30) for day in range(25, 32))
    return next(day for day in days if day.weekday() == 6).isoformat(timespec="minutes")


class LaterTests(BrowserCase):
    def setUp(self):
        super().setUp()
        self.tokens = {
            user: self.page.write("login", user=user, password=PASSWORD)["token"] for user in ("ana", "bia")
        }
        run("bulletin-admin", "--data", self.board.folder, "users", "bia", "admin").check_returncode()
        self.act("bia", "channel", channel="geral")
        self.act("bia", "publish", channel="geral", message="The report is due on Friday")

    def act(self, user, operation, **fields):
        return self.page.write(operation, user=user, token=self.tokens[user], **fields)

    def scheduled(self):
        return self.act("ana", "later")["scheduled"]

    def unread(self):
        states = self.act("ana", "unread", final=True)["conversations"]
        return {state["name"] for state in states if state.get("ranges") or state.get("marked")}

    def ana(self, path="/#geral", page=None):
        ana = self.person("ana", language="en", size=PHONE)
        ana.page = page or self.page
        ana.driver.execute_cdp_cmd("Emulation.setTimezoneOverride", {"timezoneId": ZONE})
        ana.log_in_with_password(PASSWORD, path)
        return ana

    def go(self, person, place):
        person.run("location.hash = arguments[0]", place)

    def confirm(self, person):
        person.confirm()
        person.wait_until_gone("#question")

    def test_posts_are_saved_and_a_reminder_arrives_unread(self):
        self.act("bia", "message", dst="ana", message="The key is under the mat")
        ana = self.ana("/#@bia")
        ana.press_action(ana.find(".post"), "savePost")
        ana.find(".post .saved")
        self.go(ana, "#geral")
        ana.wait_for_posts(["The report is due on Friday"])
        ana.press_action(ana.find(FIRST), "remind")
        ana.find("#question [name=tomorrow]").click()
        self.check_screen(ana, "remind")
        self.confirm(ana)
        ana.find(f"{FIRST} .saved")
        [reminder] = self.scheduled()
        self.assertEqual(datetime.fromtimestamp(reminder["at"], ZoneInfo(ZONE)).hour, 8)
        ana.driver.refresh()
        ana.find(f"{FIRST} .saved")
        self.check_screen(ana, "bookmark")

        self.go(ana, "#@")
        self.act("bia", "delete", dst="ana", seq=1)
        ana.find("#home button.saved").click()
        ana.find("#saved-posts .due")
        self.check_screen(ana, "saved-posts")
        ana.find("#saved-posts .gone + [name=unsave]").click()
        ana.wait_until_gone("#saved-posts .gone + [name=unsave]")
        ana.find("#saved-posts .preview").click()
        ana.find(f"{FIRST}.found")

        self.go(ana, "#@")
        self.act("ana", "reschedule", number=reminder["number"], at=time.time() + 2)
        ana.expect_text("#home-private .count").to_contain("1")
        ana.driver.refresh()
        ana.find("#home button.saved")
        self.check_screen(ana, "home-with-reminder")
        ana.find("#home-private a").click()
        ana.expect_text(".linked .excerpt").to_equal("The report is due on Friday")
        self.act("bia", "edit", channel="geral", seq=1, message="The report is due on Monday")
        ana.expect_text(".linked .excerpt").to_equal("The report is due on Monday")
        self.check_screen(ana, "reminder")
        ana.find(".linked .preview").click()
        ana.find(f"{FIRST}.found")
        seq = self.act("bia", "message", dst="ana", message="Call me")["seq"]
        self.act("ana", "remind", dst="ana", seq=seq, at=time.time() + 2)
        self.go(ana, "#@ana")
        ana.expect_text(".post:has(a[href*='@bia']) .excerpt").to_equal("Call me")
        ana.find(".post .text a[href*='@bia']").click()
        ana.expect_text(".found .text").to_equal("Call me")
        ana.press_action(ana.find(".found"), "unsave")
        self.go(ana, "#geral")
        ana.expect(lambda: ana.run("return document.title")).not_to_contain("(1)")
        ana.press_action(ana.find(FIRST), "unsave")
        ana.expect(lambda: self.act("ana", "later")["saved"]).to_equal([])
        ana.expect_all(".post .saved").to_be_absent()

    def test_a_post_is_scheduled_edited_stopped_sent_and_cancelled(self):
        ana = self.ana()
        ana.find("#text").send_keys("Good morning")
        self.check_screen(ana, "composer-with-text")
        ana.find("#send-later").click()
        ana.find("#question .tick input").click()
        problems = set()
        for value in ("2020-01-06T08:00", skipped_time()):
            ana.run(SET_VALUE, ana.find(TIME), value)
            ana.confirm()
            problems.add(ana.find(PROBLEM).text)
        self.assertEqual((len(problems), self.scheduled()), (2, []))
        self.assertIn("summer time", ana.find(PROBLEM).text)
        ana.find("#question [name=monday]").click()
        self.check_screen(ana, "send-later")
        self.confirm(ana)
        ana.expect_value("#text").to_equal("")
        [weekly] = self.scheduled()
        due = datetime.fromtimestamp(weekly["at"], ZoneInfo(ZONE))
        self.assertEqual((due.weekday(), due.hour, weekly["time_zone"]), (0, 8, ZONE))

        self.go(ana, "#geral/1/replies")
        ana.find("#chain")
        file = Path(self.enterContext(tempfile.TemporaryDirectory()), "plan.txt")
        file.write_text("A plan")
        ana.find_all("#files")[0].send_keys(str(file))
        ana.find("#text").send_keys("Here it is")
        ana.find("#send-later").click()
        self.confirm(ana)
        ana.expect_all("#attached li").to_be_absent()
        [reply] = (entry for entry in self.scheduled() if entry.get("reply") == 1)
        self.act("ana", "reschedule", number=reply["number"], at=time.time() + 3)
        self.act("bia", "set", channel="geral", setting="arquivado", value=True)
        ana.find("#composer .scheduled .error")
        self.act("bia", "set", channel="geral", setting="arquivado", value=None)
        ana.find("#text")
        self.check_screen(ana, "composer-with-scheduled")
        ana.find("#composer .scheduled").click()
        ana.expect_text(f"{WAITING} .error").to_contain("archived")
        self.check_screen(ana, "scheduled-posts")
        ana.find(f"{WAITING} [name=edit]").click()
        ana.find("#question textarea").send_keys(", late")
        self.check_screen(ana, "edit-scheduled")
        ana.confirm()
        ana.expect_text(PROBLEM).to_contain("past")  # With its old time, it would not resume.
        ana.find("#question [name=inAnHour]").click()
        self.confirm(ana)
        ana.wait_until_gone(f"{WAITING} .error")
        ana.expect_text(f"{WAITING} .waiting-text").to_equal("Here it is, late")
        for action, left in (("send", 1), ("cancel", 0)):
            ana.find(f"{WAITING} [name={action}]").click()
            self.check_screen(ana, f"{action}-scheduled")
            self.confirm(ana)
            ana.expect(lambda: len(ana.find_all(WAITING))).to_equal(left)
        ana.press(Keys.ESCAPE)
        ana.wait_for_posts(["Here it is, late"])
        ana.expect_text(".post .files").to_contain("plan.txt")
        self.assertEqual(self.scheduled(), [])

    def test_a_typed_remind_is_not_posted_unasked_and_an_anonymous_question_cannot_wait(self):
        ana = self.ana()
        ana.send_posts("/remind me to call Bia")
        ana.expect_value("#question textarea").to_equal("call Bia")
        ana.find("#question [name=inAnHour]").click()
        self.check_screen(ana, "typed-remind")
        self.confirm(ana)
        self.assertEqual([(each["dst"], each["message"]) for each in self.scheduled()], [("ana", "call Bia")])
        ana.send_posts("/remind is a command")
        ana.find("#post-as-text").click()
        ana.expect(ana.post_texts).to_equal(["The report is due on Friday", "/remind is a command"])
        ana.send_posts("/later 8:00 pm Dinner")
        ana.expect_text("#question").to_contain("at once")
        ana.press(Keys.ENTER)  # A second Enter must not post it.
        ana.wait_until_gone("#question")
        ana.expect_value("#text").to_equal("/later 8:00 pm Dinner")
        ana.find("#text").clear()

        self.act("bia", "channel", channel="ajuda", threads=True)
        self.act("bia", "set", channel="ajuda", setting="anonimas", value=True)
        self.go(ana, "#ajuda")
        ana.find("#ask-title").send_keys("Why?")
        ana.find("#text").send_keys("I wonder")
        ana.find("#send-later")
        self.check_screen(ana, "question-with-text")
        ana.find("#ask-audience [value=anonymous]").click()
        ana.wait_until_gone("#send-later")
        ana.find("#ask-send").click()
        ana.find("#chain")
        ana.find("#text").send_keys("Anybody?")
        ana.expect(lambda: ana.first_visible("#send-later")).to_be_absent()

        caio = self.person("caio", language="en")
        caio.log_in("/#geral")
        self.assertFalse({"savePost", "remind"} & set(caio.post_actions(caio.find(FIRST))))
        caio.send_posts("/remind me")
        caio.expect_text("#question p").to_contain("password")

    def test_open_lists_follow_edits_deletions_and_lost_channels(self):
        ana = self.ana("/#@")
        lists = {"saved-posts": "button.saved", "scheduled-posts": "button.scheduled"}
        for dialog, link in lists.items():
            self.act("bia", "channel", channel=dialog, private=True)
            self.act("bia", "set", channel=dialog, setting="papel", which="ana", value="membro")
            for seq in 1, 2, 3:
                self.act("bia", "publish", channel=dialog, message=f"draft {seq}")
                self.act("ana", "remind", channel=dialog, seq=seq, at=time.time() + 9000)
            script = f"return [...document.querySelectorAll('#{dialog} .excerpt')].map((e) => e.textContent)"
            texts = ana.expect(lambda script=script: sorted(ana.run(script)))
            ana.driver.refresh()
            ana.find(f"#home {link}").click()
            texts.to_equal(["draft 1", "draft 2", "draft 3"])
            self.act("bia", "edit", channel=dialog, seq=1, message="final")
            texts.to_equal(["draft 2", "draft 3", "final"])
            self.act("bia", "delete", channel=dialog, seq=2)
            texts.to_equal(["draft 3", "final"])
            self.act("bia", "set", channel=dialog, setting="papel", which="ana", value=None)
            texts.to_equal([])
            self.act("bia", "delete", channel=dialog, seq=3)
            self.act("bia", "set", channel=dialog, setting="papel", which="ana", value="membro")
            texts.to_equal(["final"])
            self.act("bia", "delete", channel=dialog, seq=1)
            texts.to_equal([])

    def test_a_removed_row_keeps_no_text_and_is_current_when_saved_again(self):
        self.act("ana", "save", channel="geral", seq=1)
        ana = self.ana("/#@")
        ana.find("#home button.saved").click()
        ana.expect_text("#saved-posts .excerpt").to_contain("Friday")
        self.act("ana", "save", channel="geral", seq=1, remove=True)  # on another device
        ana.wait_until_gone("#saved-posts .excerpt")
        self.check_screen(ana, "saved-removed")
        self.act("bia", "edit", channel="geral", seq=1, message="The report is due on Monday")
        ana.find("#saved-posts [name=savePost]").click()
        ana.expect_text("#saved-posts .excerpt").to_contain("Monday")
        height = "return document.querySelector('#saved-posts li').offsetHeight"
        before = ana.run(height)
        ana.find("#saved-posts [name=unsave]").click()
        ana.wait_until_gone("#saved-posts .excerpt")
        self.assertEqual(ana.run(height), before)  # so a second tap hits the same row

    def test_a_slow_page_of_saved_posts_is_read_again_after_a_deletion(self):
        self.act("ana", "save", channel="geral", seq=1)
        ana = self.ana("/#geral")
        ana.find(f"{FIRST} .saved")
        self.go(ana, "#@")
        ana.run(HOLD_FIRST_SAVED_REPLY)
        ana.find("#home button.saved").click()
        ana.expect(lambda: ana.run("return Boolean(window.releaseReply)")).to_equal(True)
        self.act("bia", "delete", channel="geral", seq=1)
        self.act("bia", "message", dst="ana", message="This arrives after the deletion")
        ana.expect_text("#home-private .count").to_contain("1")
        ana.run("releaseReply()")
        ana.find("#saved-posts .gone")

    def test_slips_in_the_lists_and_in_a_title_can_be_undone(self):
        self.act("bia", "message", dst="ana", message="The key is under the mat")
        self.act("ana", "remind", dst="ana", seq=1, at=time.time() + 9000)
        self.act("ana", "save", channel="geral", seq=1)
        self.act("bia", "channel", channel="ajuda", threads=True)
        due = time.time() + 3
        self.act("ana", "schedule", channel="ajuda", message="Hello", at=due, weekly=True, time_zone=ZONE)
        self.act("bia", "set", channel="ajuda", setting="arquivado", value=True)
        ana = self.ana("/#@")
        ana.find("#home button.saved").click()
        for action, count in (("unsave", 1), ("savePost", 2)):
            ana.find(f"#saved-posts li:first-child [name={action}]").click()
            ana.expect(lambda: len(self.act("ana", "later")["saved"])).to_equal(count)
        ana.press(Keys.ESCAPE)

        ana.find("#home .scheduled .error").click()
        ana.expect_text(f"{WAITING} .preview").to_contain("The key is under the mat")
        self.check_screen(ana, "scheduled-reminder")
        self.act("bia", "set", channel="ajuda", setting="arquivado", value=None)
        ana.find(f"{WAITING}:not(:has(.preview)) [name=edit]").click()  # It returns with the channel.
        self.confirm(ana)
        [weekly] = (entry for entry in self.scheduled() if entry.get("weekly"))
        self.assertFalse(weekly.get("stopped"))
        self.assertLess(abs(weekly["at"] - due - 7 * 86_400), 3700)  # Summer time may change.
        ana.press(Keys.ESCAPE)

        self.go(ana, "#ajuda")
        ana.find("#ask-title").send_keys("/remind me to call Bia")
        ana.find("#ask-send").click()
        ana.expect_value("#question textarea").to_equal("call Bia")
        ana.find("#question [name=inAnHour]").click()
        self.confirm(ana)
        ana.expect_value("#ask-title").to_equal("")

    def test_series_on_workdays_stays_in_its_zone_when_it_is_edited_across_the_date_line(self):
        def tap_days(days):
            for day in days:
                box = ana.find(f"#question .weekdays [value='{day}']")
                ana.run("arguments[0].scrollIntoView({block: 'center'})", box)  # from under the buttons
                box.click()

        def series():
            [entry] = self.scheduled()
            return datetime.fromtimestamp(entry["at"], ZoneInfo(entry["time_zone"])), entry["weekdays"]

        today = datetime.now(ZoneInfo(ZONE))
        monday = (today + timedelta(days=14 - today.weekday())).replace(
            hour=9, minute=30, second=0, microsecond=0
        )
        ana = self.ana()
        ana.find("#text").send_keys("Stand-up")
        ana.find("#send-later").click()
        ana.run(SET_VALUE, ana.find(TIME), f"{monday - timedelta(days=1):%Y-%m-%dT%H:%M}")
        ana.find("#question .tick input").click()
        tap_days("71234")  # The date has ticked Sunday.
        self.confirm(ana)
        self.assertEqual(series(), (monday, [1, 2, 3, 4]))

        ana.driver.execute_cdp_cmd("Emulation.setTimezoneOverride", {"timezoneId": "Pacific/Pago_Pago"})
        ana.find("#composer .scheduled").click()
        ana.find(f"{WAITING} [name=edit]").click()
        ana.expect_value("#question [name=zone]").to_equal(ZONE)
        ana.expect_value(TIME).to_equal(f"{monday:%Y-%m-%dT%H:%M}")
        tap_days("5")
        self.check_screen(ana, "series-in-another-zone")
        self.confirm(ana)
        due, days = series()
        self.assertEqual((due, due.tzinfo.key, days), (monday, ZONE, [1, 2, 3, 4, 5]))

    def reminders(self):
        return [(entry["at"], entry["message"]) for entry in self.scheduled()]

    def test_a_reminder_keeps_its_note_and_link_through_edits_unsaving_and_an_outage(self):
        relay = Relay(self.page)
        self.addCleanup(relay.stop)
        ana = self.ana(page=relay)
        ana.press_action(ana.find(FIRST), "remind")
        ana.find("#question textarea").send_keys("Write it")
        self.check_screen(ana, "remind-with-note")
        self.confirm(ana)
        ana.find(f"{FIRST} .saved")
        [(at, message)] = self.reminders()
        for action, left in ("unsave", []), ("savePost", [(at, message)]):
            ana.press_action(ana.find(FIRST), action)
            ana.expect(self.reminders).to_equal(left)

        self.go(ana, "#@")
        ana.find("#home button.scheduled").click()
        ana.find(f"#scheduled-{self.scheduled()[0]['number']}")  # The restored one has a new number.
        ana.find(f"{WAITING} [name=edit]").click()
        ana.expect_value("#question textarea").to_equal("Write it")
        ana.find("#question textarea").send_keys(" today")
        self.confirm(ana)
        edited = [(at, message.replace("Write it", "Write it today"))]
        self.assertEqual(self.reminders(), edited)
        ana.expect_text(f"{WAITING} .waiting-text").to_equal("Write it today")
        ana.press(Keys.ESCAPE)

        ana.find("#home button.saved").click()  # loads the list's script
        ana.find("#saved-posts .due")
        ana.press(Keys.ESCAPE)
        relay.cut()
        ana.find("#home button.saved").click()
        ana.find("#saved-posts [name=retry]")
        self.check_screen(ana, "saved-offline")
        relay.restore()
        ana.find("#saved-posts [name=unsave]").click()
        ana.expect_text("#saved-posts .gone").to_contain("reminder")
        self.check_screen(ana, "saved-removed-with-reminder")
        ana.find("#saved-posts [name=savePost]").click()
        ana.find("#saved-posts .due")
        self.assertEqual(self.reminders(), edited)

    def test_a_waiting_reply_keeps_its_choices_and_is_corrected_once_it_has_gone_out(self):
        self.act("ana", "channel", channel="ajuda", threads=True)
        self.page.write("publish", user="caio", channel="ajuda", message="Why?")
        ana = self.ana("/#ajuda/1/replies")
        ana.find("#keep-waiting").click()
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in "plan.txt", "wrong.txt":
            (folder / name).write_text(f"This is {name}")
            ana.find_all("#files")[0].send_keys(str(folder / name))
        ana.find("#text").send_keys("I will ask")
        ana.find("#send-later").click()
        self.confirm(ana)
        ana.find("#composer .scheduled").click()
        link = ana.find(f"{WAITING} .waiting-files a")
        self.assertEqual(ana.run(FETCH_TEXT, link), "This is plan.txt")
        self.check_screen(ana, "scheduled-with-files")
        ana.find(f"{WAITING} [name=edit]").click()
        ana.find("#question label:nth-of-type(3) [name=file]").click()
        self.check_screen(ana, "edit-with-files")
        self.confirm(ana)
        ana.expect_text(f"{WAITING} .waiting-files").to_equal("plan.txt")

        ana.find(f"{WAITING} [name=edit]").click()
        ana.find("#question textarea").send_keys(" Caio")
        self.act("ana", "send_scheduled", number=self.scheduled()[0]["number"])
        ana.confirm()
        ana.expect_text("#question h2").to_equal("Already sent")
        self.check_screen(ana, "already-sent")
        self.confirm(ana)
        reply = self.act("ana", "history", channel="ajuda")["messages"][-1]
        self.assertRegex(reply["message"], r"^I will ask Caio\nplan.txt \S+$")
        self.assertEqual(
            [post["seq"] for post in self.act("ana", "unanswered", channel="ajuda")["messages"]], [1]
        )

    def edit_new_entry(self, person, **entry):
        """Schedule a post or a reminder, press its Edit in the open list, and return its number."""
        operation = "remind" if "seq" in entry else "schedule"
        fields = {"channel": "geral", "at": time.time() + 9000} | entry
        number = self.act("ana", operation, **fields)["number"]
        person.find(f"[name=edit][aria-describedby=scheduled-{number}]").click()
        return number

    def test_a_change_in_the_list_holds_although_the_post_has_changed_or_gone_out(self):
        ana = self.ana()
        file = Path(self.enterContext(tempfile.TemporaryDirectory()), "salaries.txt")
        file.write_text("The wrong file")
        ana.find("#text").send_keys("The agenda")  # Unlike the hidden file input, this waits for the channel.
        ana.find_all("#files")[0].send_keys(str(file))
        ana.find("#send-later").click()
        self.confirm(ana)
        self.go(ana, "#@")
        ana.find("#home button.scheduled").click()

        def delete_sent_post():
            ana.confirm()
            ana.expect_text("#question h2").to_equal("Already sent")
            self.confirm(ana)
            self.assertTrue(self.act("ana", "history", channel="geral")["messages"][-1].get("deleted"))

        ana.find(f"{WAITING} [name=edit]").click()
        ana.find("#question [name=file]").click()
        self.act("ana", "send_scheduled", number=self.scheduled()[0]["number"])
        delete_sent_post()

        number = self.edit_new_entry(ana, message="Not before Monday")
        ana.find("#question [name=monday]").click()
        self.act("ana", "send_scheduled", number=number)
        delete_sent_post()

        number = self.edit_new_entry(ana, seq=1, message="Write it")
        [(_, text)] = self.reminders()
        ana.find("#question [name=monday]").click()
        self.act("ana", "send_scheduled", number=number)
        self.confirm(ana)
        [(monday, again)] = self.reminders()
        self.assertEqual((datetime.fromtimestamp(monday, ZoneInfo(ZONE)).weekday(), again), (0, text))

        number = self.edit_new_entry(ana, message="At three", reply=1)
        ana.find("#question [name=monday]").click()
        self.act("ana", "reschedule", number=number, message="At four")  # on another device
        self.confirm(ana)
        self.assertIn((monday, "At four"), self.reminders())

        self.act("bia", "set", channel="geral", setting="arquivado", value=True)
        ana.expect_text(f"{WAITING} .delay:not(:empty)").to_contain("archived")
        ana.find(f"{WAITING} [name=thread]").click()
        ana.find("#chain")

    def test_leaving_a_group_warns_of_its_waiting_posts(self):
        self.page.write("login", user="caio", password=PASSWORD)
        group = self.act("ana", "group", members=["bia", "caio"])["channel"]
        for channel in group, "geral":
            self.act("ana", "schedule", channel=channel, message="Hello", at=time.time() + 9000)
        ana = self.ana(f"/#{group}")
        ana.find("#composer .scheduled")
        ana.find("#group-open").click()
        ana.find("#group-leave").click()
        ana.expect_text("#unsent-posts").to_contain("1 scheduled post ")
        self.check_screen(ana, "leave-with-scheduled")
        self.confirm(ana)
        ana.open("/#@")
        ana.find("#home button.scheduled").click()
        ana.expect_text(f"{WAITING}:has([name=copy]) .delay").to_contain("will not be sent")

    def test_only_its_author_closes_and_reopens_a_poll(self):
        for user in ("bia", "ana"):
            self.act(user, "poll", channel="geral", question="Lunch?", options=["Pizza", "Sushi"])
        self.act("bia", "vote", channel="geral", seq=3, options=[2])
        ana, own = self.ana(), "[data-key='post 3']"
        ana.find(f"{own} .switch").click()
        ana.find(f"{own} .option:disabled")
        self.assertIsNone(ana.first_visible("[data-key='post 2'] .switch"))
        self.act("bia", "close_poll", channel="geral", seq=2)
        ana.find("[data-key='post 2'] .option:disabled")
        self.check_screen(ana, "closed-poll")
        ana.find(f"{own} .switch").click()
        ana.find(f"{own} .option:enabled").click()
        ana.wait_until_idle()
        ana.driver.refresh()
        ana.expect_text(f"{own} .option .count").to_equal("1")

    def test_a_marked_reply_is_new_in_its_channel_until_its_thread_is_opened(self):
        self.act("bia", "set", setting="finalidade", value="equipe")
        self.act("bia", "publish", channel="geral", message="Or on Monday", reply=1)
        ana, reply = self.ana(), "[data-key='post 2']"
        ana.find(".thread-line.unread").click()
        ana.press_action(ana.find(reply), "markUnread")
        ana.find("#newest.held")
        ana.find(".thread-line.unread").click()
        ana.find(reply)
        ana.expect(lambda: ana.run("return document.title")).not_to_contain("•")
        ana.driver.back()
        ana.wait_until_gone("#chain")
        ana.expect(lambda: ana.first_visible("#newest.held, .thread-line.unread")).to_be_absent()

    def test_a_mark_as_unread_outlasts_a_reload_and_ends_with_an_opening_from_home(self):
        ana = self.ana()
        ana.install_fake_clock()
        for purpose in (None, "equipe"):
            self.act("bia", "set", setting="finalidade", value=purpose)
            ana.driver.refresh()
            ana.press_action(ana.find(FIRST), "markUnread")
            ana.expect(self.unread).to_equal({"geral"})
            ana.driver.refresh()
            ana.find("#newest.held")
            ana.tick()
            ana.expect(self.unread).to_remain({"geral"})
            self.go(ana, "#@")
            ana.find("#home")
            self.go(ana, "#geral")
            ana.find(FIRST)
            ana.wait_until_idle()
            ana.tick()
            ana.expect(self.unread).to_equal(set())

        self.act("bia", "channel", channel="ajuda", threads=True)
        self.act("bia", "publish", channel="ajuda", message="Why?")
        self.go(ana, "#ajuda/1/replies")
        ana.find("#chain")
        ana.wait_until_idle()
        for channel in ("ajuda", "geral"):  # The second is a mark from before the upgrade.
            self.act("ana", "mark_thread_unread", channel=channel, seq=1)
        ana.driver.refresh()
        ana.find(FIRST)
        ana.expect(self.unread).to_remain({"ajuda", "geral"})
        for place, left in (("#geral", {"ajuda"}), ("#ajuda/1/replies", set())):
            self.go(ana, place)
            ana.expect(self.unread).to_equal(left)
