"""An owner and a reader use an announcement channel, pins, links, reply chains and search."""

from base64 import b64encode
from urllib.error import HTTPError
from urllib.request import Request, urlopen

from selenium.webdriver.common.keys import Keys

from tests.browser.base import BrowserCase
from tests.browser.driver import WAIT_TIMEOUT_SECONDS
from tests.browser.gestures import DROP_FILE
from tests.browser.overload import REFUSE
from tests.browser.page_contents import post, texts, wait_for_texts

RECORD_CLIPBOARD = (
    "addEventListener('copy', (event) => (window.copied = event.clipboardData.getData('text/plain')))"
)


class ChannelTests(BrowserCase):
    language = "en"

    def test_announcements_stay_on_top_and_posts_can_be_found_again(self):
        self.token = self.page.write("login", user="marta", password="segredo1")["token"]
        for channel in ("avisos", "sala 3"):
            self.as_owner("channel", channel=channel)
        self.owner = self.person("marta", language=self.language)
        self.owner.open("/#avisos")
        self.owner.find("#login-name").send_keys("marta", Keys.ENTER)
        self.owner.find("#login-password").send_keys("segredo1", Keys.ENTER)
        self.reader = self.person("ana", language=self.language)

        self.check_link_opens_its_post_after_a_login()
        self.check_reply_chain()
        self.check_display_names_and_completion()
        self.check_announcements_and_pins()
        self.check_webhooks()
        self.check_about_for_readers()
        self.check_search()
        self.check_sheet_on_a_phone()
        self.assertEqual(self.reader.console_errors(), [])

    def as_owner(self, operation, **fields):
        return self.page.write(operation, user="marta", token=self.token, **fields)

    def publish(self, user, message, **fields):
        return self.page.write("publish", user=user, channel="sala 3", message=message, **fields)["seq"]

    def check_link_opens_its_post_after_a_login(self):
        self.publish("jp", "Is the *exam* on Friday?")
        self.publish("bia", "Who wants pizza?")
        self.publish("bia", "@jp Yes, see #avisos", reply=1)
        self.publish("jp", "@bia Me!", reply=2)
        self.publish("jp", "@bia Thanks", reply=3)
        owner, reader = self.owner, self.reader
        owner.find("#channels [href='#sala%203']").click()
        owner.run(RECORD_CLIPBOARD)
        owner.press_action(owner.find(post(2)), "copyLink")
        link = owner.run("return copied")
        self.assertEqual(link, f"{self.page.address}/#sala%203/2")
        reader.log_in(link.removeprefix(self.page.address))
        reader.expect_text(".found .text").to_equal("Who wants pizza?")

        reader.run("location.hash = '#sala%203/99'")
        reader.find("#toast:not(:empty)")
        reader.expect(reader.post_numbers).to_equal([1, 2, 3, 4, 5])

    def check_reply_chain(self):
        """A chain has indirect replies too, gets new ones live, and receives what is written in it."""
        reader = self.reader
        wait_for_texts(
            reader, f"{post(3)} :is(.quote span, .text)", ["Is the exam on Friday?", "Yes, see #avisos"]
        )
        reader.expect_text(f"{post(1)} .replies").to_contain("2")
        self.check_screen(reader, "replies")
        reader.find(f"{post(1)} .replies").click()
        reader.wait_until(lambda: reader.post_numbers() == [1, 3, 5], "only the chain")
        self.publish("bia", "@jp Cheese?", reply=4)
        self.publish("bia", "@jp Good luck", reply=5)
        reader.send_posts("Which room?")
        reader.wait_until(lambda: reader.post_numbers() == [1, 3, 5, 7, 8], "the chain's new replies")
        self.check_screen(reader, "chain")
        reader.find("#text").send_keys(Keys.ESCAPE)
        reader.wait_until(lambda: "4" in reader.find(f"{post(1)} .replies").text, "four replies")
        reader.expect(reader.post_numbers).to_equal(list(range(1, 9)))

    def check_display_names_and_completion(self):
        reader = self.reader
        self.page.write("set", user="jp", setting="apelido", value="João Pedro")
        wait_for_texts(reader, f"{post(1)} :is(.face, .who)", ["JP", "João Pedro"])
        reader.find("#filter").send_keys("joao")
        wait_for_texts(reader, "#people [href='#@jp'] bdi", ["João Pedro"])
        reader.find("#filter").send_keys(Keys.ESCAPE)
        reader.find("#text").send_keys("@joao", Keys.TAB, ":tada: :piz")
        reader.find("#names li")
        self.check_screen(reader, "completion")
        reader.find("#text").send_keys(Keys.ENTER, Keys.ENTER)
        reader.wait_for_posts(["@João Pedro 🎉 🍕 "])

    def check_announcements_and_pins(self):
        owner, reader = self.owner, self.reader
        for person in (owner, reader):
            person.find(f"{post(3)} .text a").click()
        owner.find("#settings-open").click()
        owner.find("#settings-announcements").click()
        owner.find("#settings-topic").send_keys("Dates and rules. Questions go to #sala 3", Keys.ENTER)
        owner.wait_until_gone("#settings")
        file = {"id": "ab" * 16, "name": "exam-topics.txt", "type": "text/plain"}
        self.as_owner("upload", file=file["id"], size=4, part=1, data=b64encode(b"Raft").decode())
        self.as_owner("publish", channel="avisos", message="The *exam* is on Friday", files=[file])
        self.as_owner("publish", channel="avisos", message="Bring a pencil")
        for seq in (2, 1):
            owner.press_action(owner.find(post(seq)), "pin")
            owner.find(f"{post(seq)} .pin-mark")

        reader.find("#only-reads")
        reader.wait_until_gone("#text")
        reader.run(DROP_FILE)
        reader.expect(lambda: texts(reader, "#attached li")).to_be_absent()
        wait_for_texts(reader, "#pinned .line", ["marta The exam is on Friday"])
        reader.expect(
            lambda: {"react", "reply", "unpin"} & set(reader.post_actions(reader.find(post(1))))
        ).to_equal({"react"})
        self.check_screen(reader, "announcements")
        self.as_owner("edit", channel="avisos", seq=2, message="Bring a pen")
        reader.find("#pinned").click()
        wait_for_texts(reader, "#pins .excerpt", ["The exam is on Friday", "Bring a pen"])
        reader.find("#pins li:last-child .preview").click()
        reader.expect_text(".found .text").to_equal("Bring a pen")

        owner.find("#pinned").click()
        self.check_screen(owner, "pins")
        owner.find("#pins li .icon").click()
        wait_for_texts(reader, "#pinned .line", ["marta Bring a pen"])
        owner.find("#pins header button").click()

    def check_webhooks(self):
        """A webhook made in the page posts in an announcement channel, as a bot, until it is revoked."""
        owner, reader = self.owner, self.reader
        owner.find("#settings-open").click()
        owner.find("#webhooks input").send_keys("Ana", Keys.ENTER)
        owner.find("#webhooks .error:not(:empty)")  # a webhook with her name would lock her out
        owner.find("#webhooks input").clear()
        owner.find("#webhooks input").send_keys("calendar", Keys.ENTER)
        request = Request(
            owner.find("#webhooks .secret input").get_property("value"), b'{"text": "Room 12 is booked"}'
        )
        urlopen(request, timeout=WAIT_TIMEOUT_SECONDS).close()
        reader.find(f"{post(3)} .bot")
        reader.expect_all("[href='#@calendar']").to_be_absent()
        owner.find("#webhooks li")
        self.check_screen(owner, "about-owner")
        owner.find("#webhooks li button").click()
        owner.find("#question footer button:last-child").click()
        owner.wait_until_gone("#webhooks li")
        with self.assertRaises(HTTPError):
            urlopen(request, timeout=WAIT_TIMEOUT_SECONDS)

    def check_about_for_readers(self):
        reader = self.reader
        reader.find("#topic").click()
        reader.expect_text(".whole-topic").to_equal("Dates and rules. Questions go to #sala 3")
        reader.find("#channel-files").click()
        reader.expect_text("#file-list li").to_contain("exam-topics.txt")
        reader.find("#file-list header button").click()
        reader.expect(lambda: texts(reader, "#settings .excerpt")).to_equal(["Bring a pen"])
        reader.expect(lambda: texts(reader, "#members bdi")).to_equal(["marta", "ana", "bia", "João Pedro"])
        reader.expect(
            lambda: [field for field in reader.find_all("#settings input") if field.is_displayed()]
        ).to_be_absent()
        self.check_screen(reader, "about")
        reader.find(".whole-topic a").click()
        reader.wait_for_posts(["Who wants pizza?"])
        reader.wait_until_gone("#pinned")

    def check_search(self):
        reader = self.reader
        reader.find("#search-open").click()
        self.check_screen(reader, "search-empty")
        field = reader.find("#search-text")
        reader.run(REFUSE, "search")
        field.send_keys("EXA", Keys.ENTER)
        reader.find("#search-state:not(:empty)")
        reader.run("stopRefusing()")
        wait_for_texts(
            reader, "#found .exact mark", ["exam", "exam", "exam"]
        )  # one is in an attachment's name
        self.check_screen(reader, "search")
        field.send_keys(" in:avisos", Keys.ENTER)
        wait_for_texts(reader, "#found .exact .excerpt", ["The exam is on Friday"])
        field.clear()
        field.send_keys('exam from:"joão pedro"', Keys.ENTER)
        wait_for_texts(reader, "#found .exact .excerpt", ["Is the exam on Friday?"])
        reader.find("#found .exact button").click()
        reader.find("#search header button").click()

    def check_sheet_on_a_phone(self):
        """Neither a long press nor a tap on a reaction adds one. Both show who reacted."""
        reader = self.reader
        command = reader.driver.execute_cdp_cmd
        for user in ("bia", "jp"):
            self.page.write("react", user=user, channel="sala 3", seq=2, emoji="👍")
        reader.wait_until(lambda: "2" in reader.find(f"{post(2)} .reactions button").text, "both reactions")
        reader.set_viewport(390, 780)
        command("Emulation.setTouchEmulationEnabled", {"enabled": True})

        def touch(selector):
            script = """arguments[0].scrollIntoView({block: 'center'});
                const {x, y} = arguments[0].getBoundingClientRect(); return {x: x + 10, y: y + 10}"""
            point = reader.run(script, reader.find(selector))
            command("Input.dispatchTouchEvent", {"type": "touchStart", "touchPoints": [point]})

        def lift():
            command("Input.dispatchTouchEvent", {"type": "touchEnd", "touchPoints": []})

        touch(f"{post(2)} .reactions button")
        lift()
        reader.expect_text(".sheet .reactors p").to_equal("bia, João Pedro")
        reader.find(".sheet .cancel").click()
        touch(f"{post(2)} .text")
        reader.find(".sheet")
        lift()
        reader.expect_text(".sheet .reactors p").to_equal("bia, João Pedro")
        self.check_screen(reader, "sheet")
        reader.find(".sheet .reactors button").click()
        wait_for_texts(reader, f"{post(2)} .reactions [aria-pressed=true] span", ["3"])
        for number in range(30):
            self.page.write("react", user=f"aluno{number}", channel="sala 3", seq=2, emoji="👍")
        reader.driver.refresh()  # now the post comes with a summary
        own = f"{post(2)} .reactions [aria-pressed=true]"
        wait_for_texts(reader, f"{own} span", ["33"])
        self.page.write("react", user="aluno9", channel="sala 3", seq=2, emoji="👍", remove=True)
        wait_for_texts(reader, f"{own} span", ["32"])
        reader.expect(lambda: reader.find(own).get_attribute("title")).not_to_contain("aluno29")
        reader.run("arguments[0].dispatchEvent(new PointerEvent('pointermove'))", reader.find(own))
        reader.wait_until(lambda: "aluno29" in reader.find(own).get_attribute("title"), "the whole tooltip")
        touch(own)
        lift()
        reader.wait_until(lambda: "aluno29" in reader.find(".sheet .reactors p").text, "all names")
        self.check_screen(reader, "sheet-many-reactions")
