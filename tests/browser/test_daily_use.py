"""A day's work with the keyboard, with a mouse, and on a phone."""

import base64
import urllib.request

from selenium.webdriver.common.action_chains import ActionChains
from selenium.webdriver.common.keys import Keys

from tests.browser.base import BrowserCase
from tests.browser.gestures import PICTURE
from tests.browser.stand_ins import HOLD_SHORT_TIMEOUTS, LATE_CLOSE_EVENTS, UNDECIDED_PERMISSION
from tests.equipment.torture.forked import run

PASSWORD = "segredos"
FITS = """
    const { top, right, bottom, left } = arguments[0].getBoundingClientRect();
    const isWhole = arguments[0].scrollWidth <= arguments[0].clientWidth;
    return isWhole && top >= 0 && left >= 0 && bottom <= innerHeight + 1 && right <= innerWidth + 1;
"""
IS_BESIDE_THE_CONVERSATION = """
    const edges = (selector) => document.querySelector(selector).getBoundingClientRect();
    return edges('#conversation').right <= edges('.beside[open]').left;
"""
IPHONE_SAFARI = """
    Object.defineProperty(navigator, 'userAgent', { value: 'iPhone' });
    delete window.Notification;
    delete window.PushManager;
"""


class DailyUseTests(BrowserCase):
    def setUp(self):
        super().setUp()
        self.tokens = {"marta": self.page.write("login", user="marta", password=PASSWORD)["token"]}
        self.write("marta", "channel", channel="geral")

    def write(self, user, operation, **fields):
        return self.page.write(operation, user=user, token=self.tokens[user], **fields)

    def settings(self, channel="geral"):
        return self.write("marta", "settings", channel=channel)["settings"]

    def post(self, seq, channel="geral"):
        return self.write("marta", "history", channel=channel)["messages"][seq - 1]

    def fill(self):
        for user, name in (("hp", "Helena Prado"), ("sam", "Sam Ortiz")):
            self.tokens[user] = self.page.write("login", user=user, password=PASSWORD)["token"]
            self.write(user, "set", setting="apelido", value=name)
        self.write("hp", "channel", channel="avisos", announcements=True)
        self.write("marta", "channel", channel="duvidas", threads=True)
        for user, channel, text, reply in (
            ("hp", "avisos", "The exam is on Monday.", None),
            ("sam", "duvidas", "Is chapter 4 in the exam?", None),
            ("hp", "duvidas", "@marta knows", 1),
            ("sam", "geral", "@Helena Prado, send the notes to office@example.org.", None),
        ):
            self.write(user, "publish", channel=channel, message=text, reply=reply)
        options = ["Friday", "Online, at https://example.org/room"]
        self.write("hp", "poll", channel="geral", question="Where do we meet?", options=options)
        for user in ("hp", "sam"):
            self.write(user, "message", dst="marta", message="Can I hand in the report a day later?")

    def upload_pictures(self, *names):
        picture = base64.b64decode(self.marta.run(PICTURE, 300, 200, "image/png"))
        for name in names:
            address = f"{self.page.address}/api/files/{name}?user=eva&channel=geral"
            urllib.request.urlopen(urllib.request.Request(address, picture, method="PUT")).close()

    def open(self, script="", **options):
        self.marta = marta = self.person("marta", **options)
        marta.inject(script)
        marta.log_in_with_password(PASSWORD, "/#geral")
        marta.find("#settings-open")
        return marta

    def reach(self, selector, *keys):
        """Repeat a key until the focus is on an element."""
        for _ in range(40):
            if self.marta.run("return document.activeElement.matches(arguments[0])", selector):
                return
            self.marta.driver.switch_to.active_element.send_keys(*keys or (Keys.SHIFT, Keys.TAB))
        self.fail(f"the keyboard doesn't reach {selector}")

    def jump(self, text, selector):
        self.reach("#filter", Keys.CONTROL, "k")
        self.marta.press(text)
        self.reach(selector, Keys.ARROW_DOWN)
        self.marta.press(Keys.ENTER)
        self.marta.find(f"{selector}[aria-current]")

    def test_keyboard_alone(self):
        self.fill()
        marta = self.open(language="en")
        marta.find(".poll")
        self.reach(".post")
        self.reach(".option:first-of-type", Keys.TAB)
        marta.press(Keys.ARROW_DOWN, " ")
        marta.wait_until(lambda: self.post(2)["enquete"]["contagens"] == [0, 1], "the vote")
        self.reach("[data-action=react]", Keys.TAB)
        marta.press(Keys.ENTER)
        marta.find(".emojis")
        marta.press(Keys.ESCAPE)
        marta.find(".post:focus .poll")
        self.reach("[data-action=react]", Keys.TAB)
        marta.press(Keys.ENTER)
        marta.wait_until(lambda: len(marta.find_all(".emojis .grid button")) > 100, "the emoji")
        marta.press("abacaxi", Keys.ENTER)
        marta.wait_until(lambda: self.post(2).get("reacoes") == {"🍍": ["marta"]}, "the reaction")
        marta.press("```", Keys.ENTER, "x = 1", Keys.ENTER, "```", Keys.ENTER, "@Helena look", Keys.ENTER)
        marta.find("#mention-hint .offer")
        self.check_screen(marta, "offer")
        self.reach(".offer")
        marta.press(Keys.ENTER)
        marta.wait_until(lambda: self.post(4)["mencoes"] == ["hp"], "the corrected mention")
        self.assertEqual(self.post(3)["message"], "```\nx = 1\n```")

        self.jump("a", "[href='#@sam']")
        marta.press("Yes", Keys.ENTER, "And")
        self.reach("#home-open")
        marta.press(Keys.ENTER)
        marta.expect_text("#home-mentions .context").to_contain("chapter 4")
        self.check_screen(marta, "home")
        self.reach("#home-mentions a", Keys.ARROW_DOWN)
        marta.press(Keys.ENTER)
        marta.find(".post.found")
        marta.expect_text("#home-open .count").to_equal("2")  # an announcement and a private message
        marta.find("[href='#@sam'] .draft")
        marta.expect_text("[href='#@sam'] .last-line").to_contain("Yes")
        marta.press("It is.", Keys.ENTER)
        marta.wait_for_posts(["It is."])

        self.reach("#search-open")
        marta.press(Keys.ENTER)
        self.check_screen(marta, "search")
        marta.expect(lambda: marta.run(IS_BESIDE_THE_CONVERSATION)).to_be_true()
        marta.press("from:me in:@Sam", Keys.ENTER)
        marta.find("#found .preview")
        marta.press(Keys.ARROW_DOWN, Keys.ENTER)
        marta.wait_for_posts(["Yes"])
        marta.press(Keys.ESCAPE)
        self.reach("#new-channel")
        marta.press(Keys.ENTER, "provas")
        marta.press(Keys.ENTER)
        marta.find("[href='#provas'][aria-current]")
        marta.press("Here", Keys.ENTER)
        marta.wait_for_posts(["Here"])

    def test_first_day_on_an_iphone_with_a_question_kept_for_later(self):
        self.fill()
        marta = self.open(IPHONE_SAFARI, size=(390, 780))
        marta.find("#notification-offer")
        self.check_screen(marta, "home-screen")
        (dismiss,) = marta.find_all("#notification-offer button")
        dismiss.click()

        def unread():
            states = self.write("marta", "unread", final=True)["conversations"]
            return next(each.get("marked") for each in states if each["name"] == "duvidas")

        for root in (0, 1):
            self.write("marta", "mark_thread", channel="duvidas", thread=root, seq=2)
        self.assertIsNone(unread())
        marta.run("location.hash = '#duvidas'")
        link = marta.find("[data-key='thread 1'] a")
        marta.wait_until_idle()
        marta.run(HOLD_SHORT_TIMEOUTS)  # the mark is set before the redraw that removes an older one
        link.click()
        marta.expect(lambda: marta.post_actions(marta.find("[data-key='post 1']"))).to_contain("markUnread")
        marta.run("document.querySelector('[data-action=markUnread]').click(); releaseTimeouts()")
        marta.wait_until_idle()
        marta.wait_until(lambda: unread() == [1], "the saved mark")
        marta.find("[data-key='thread 1'] .dot")
        marta.driver.refresh()
        marta.find("[data-key='thread 1'] .dot")
        self.check_screen(marta, "unread-question")
        marta.driver.refresh()  # saves whatever the list has read
        marta.find("[data-key='thread 1'] .dot")
        self.assertEqual(unread(), [1])
        marta.expect(lambda: marta.first_visible("#notification-offer")).to_be_absent()

    def test_first_day_with_a_mouse(self):
        run("bulletin-admin", "--data", self.board.folder, "users", "marta", "admin").check_returncode()
        marta = self.open(UNDECIDED_PERMISSION)
        marta.find("#step-invite")
        self.check_screen(marta, "first-steps")
        self.fill()
        marta.find("#notification-offer")
        for link in ("mailto:office@example.org", "https://example.org/room"):
            marta.find(f".post a[href='{link}']")
        marta.expect_text(".text b").to_equal("@Helena Prado")
        self.check_screen(marta, "notifications")
        marta.find("#notification-offer .plain").click()
        marta.driver.refresh()
        marta.wait_for_channels()
        marta.find(".option").click()
        marta.press(" Friday works", Keys.ENTER)
        marta.wait_for_posts(["Friday works"])
        self.assertEqual(self.post(2)["enquete"]["contagens"], [1, 0])
        marta.expect(lambda: marta.first_visible("#notification-offer")).to_be_absent()
        marta.find("#search-open").click()
        marta.find("#search header button").click()
        marta.wait_until_gone("#search")
        marta.press(" See you ")
        marta.find("#emoji-open").click()
        ActionChains(marta.driver).click(marta.find("#title")).perform()
        marta.wait_until_gone(".emojis")
        marta.find("#emoji-open").click()
        marta.press("coração", Keys.ENTER)
        marta.wait_until_gone(".emojis")
        marta.press("!", Keys.ENTER)
        marta.wait_for_posts(["See you ❤️!"])

        for number in range(10):
            self.page.write("login", user=f"aluno {number}")
        marta.find("#settings-open").click()
        marta.wait_until(lambda: "13" in marta.find("#all-members").text, "everybody")
        marta.find("#all-members").click()
        marta.find("#members [data-user=sam]").click()
        marta.find("#card-manage")
        self.check_screen(marta, "card")
        marta.find("#card-mute").click()
        marta.confirm()
        marta.wait_until(lambda: "sam" in self.settings()["silenciado"], "the mute")
        marta.find("#settings header button").click()
        for is_private in (True, False):
            marta.find("#settings-open").click()
            marta.expect(lambda: len(marta.find_all("#members .rows li"))).to_equal(9 if is_private else 1)
            self.check_screen(marta, f"details-{is_private}")
            marta.find("#settings-private").click()
            marta.find("#settings-form footer button").click()
            marta.find("#question")
            self.assertNotEqual(bool(self.settings()["privado"]), is_private)
            marta.confirm()
            marta.wait_until_gone("#settings, #question")
            self.assertEqual(bool(self.settings()["privado"]), is_private)
        self.write("sam", "publish", channel="duvidas", message="Which room?")
        self.write("hp", "publish", channel="duvidas", message="Room 12", reply=3)
        marta.find("[href='#duvidas']").click()
        marta.find("#threads .card .dot")
        marta.find("#search-open").click()
        marta.find("#search-here").click()
        marta.press("grades")
        marta.expect_value("#search-text").to_equal("grades")
        self.check_opening_the_list_leaves_only_the_mention_unread()

    def check_opening_the_list_leaves_only_the_mention_unread(self):
        marta, badge = self.marta, "[href='#duvidas'] .count:not(.calls)"
        marta.find("[href='#geral']").click()
        marta.find(".poll")
        for number in range(15):
            self.write("sam", "publish", channel="duvidas", message=f"Question {number}")
        marta.wait_until(lambda: marta.find(badge).text == "16", "15 questions and a mention")
        marta.find(badge).click()
        marta.wait_until(lambda: len(marta.find_all("#threads .card")) == 17, "the list")
        marta.find("[href='#duvidas'] .calls")
        marta.wait_until_gone(badge)

    def test_typing_right_after_a_dialog_closes_reaches_the_composer(self):
        marta = self.open(LATE_CLOSE_EVENTS)

        def check_typing(first_keys="one"):
            marta.press(first_keys)
            marta.run("sendCloseEvents()")
            marta.press(" two")
            self.assertEqual(marta.find("#text").get_property("value"), "one two")
            marta.press(Keys.ENTER)

        marta.find("#search-open").click()
        marta.find("#search header button").click()
        check_typing(" one")  # the space must not press the button that has the focus again

        for closes_by_key in (False, True):
            # A click by script leaves the focus in the composer, so the dialog returns it there.
            marta.run("arguments[0].click()", marta.find("#new-poll"))
            marta.find("#question h2").click()
            if closes_by_key:
                marta.press(Keys.ESCAPE)
            else:
                marta.find("#question footer .plain").click()
            check_typing()

        self.upload_pictures("a.png")
        marta.find(".picture").click()
        marta.find(".large .close").click()
        check_typing()

    def test_phone(self):
        self.fill()
        marta = self.open(size=(360, 740))
        marta.driver.execute_cdp_cmd("Emulation.setTouchEmulationEnabled", {"enabled": True})
        marta.find("#menu").click()
        self.check_screen(marta, "drawer")
        marta.find("[href='#avisos']").click()
        marta.find("#only-reads")
        for move, shown in (("back", ".poll"), ("forward", "#only-reads"), ("back", ".poll")):
            marta.run(f"history.{move}()")
            marta.find(shown)
        marta.set_viewport(360, 360)
        self.check_back_keeps_the_place()
        for *buttons, overlay in (
            ("#level-open", "#levels"),
            ("#settings-open", "#settings"),
            ("#search-open", "#search"),
            ("#new-poll", "#question"),
            (".who", "#person-card"),
            (".post", "[data-action=moreActions]", ".sheet"),
            (".post", "[data-action=react]", ".emojis"),
            ("#menu", "#new-message-open", "#new-message"),
            ("#new-channel", "#question"),
            ("#all-read", "#question"),
            ("#me", "#my-menu"),
            ("#me", "[aria-controls=menu-profile]", "#devices-open", "#devices"),
            ("#side",),
        ):
            for button in buttons:
                marta.run("arguments[0].focus(); arguments[0].click()", marta.find(button))
            marta.expect(lambda: marta.run(FITS, marta.find(overlay))).to_be_true()
            self.check_screen(marta, "".join(filter(str.isalpha, "".join(buttons))))
            marta.driver.back()
            marta.wait_until_gone(overlay)
            marta.expect(lambda: marta.run("return location.hash")).to_remain("#geral")
        marta.find("#text").send_keys("one\ntwo\nthree\n:sm")
        marta.expect(lambda: marta.run(FITS, marta.find("#names"))).to_be_true()
        self.check_viewer_swipes()

    def check_back_keeps_the_place(self):
        """The post in the address is dropped once the reader has moved on. Back must not return to it."""
        marta = self.marta
        marta.run("location.hash = 'geral/1'")
        marta.find(".post.found")
        marta.run("arguments[0].click()", marta.find("#menu"))
        marta.run("arguments[0].click()", marta.find("#curtain"))
        marta.run("arguments[0].scrollTop = 1e6", marta.find("#scroller"))
        marta.wait_until(lambda: marta.run("return location.hash") == "#geral", "the channel's address")
        marta.find("#menu").click()
        marta.driver.back()
        marta.wait_until_gone("#side")
        marta.expect(lambda: marta.run("return location.hash")).to_remain("#geral")

    def check_viewer_swipes(self):
        marta = self.marta
        self.upload_pictures("a.png", "b.png")
        marta.run("arguments[0].click()", marta.find(".picture[title='b.png']"))
        for kind, points in (("touchStart", [100]), ("touchMove", [250]), ("touchEnd", [])):
            touch = {"type": kind, "touchPoints": [{"x": x, "y": 180} for x in points]}
            marta.driver.execute_cdp_cmd("Input.dispatchTouchEvent", touch)
            if kind == "touchStart":  # as when the original arrives and replaces the preview
                marta.run(
                    "const shown = document.querySelector('.large img'); shown.replaceWith(shown.cloneNode())"
                )
        marta.find(".large img[alt='a.png']")
