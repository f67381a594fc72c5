import re
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from selenium.webdriver.common.keys import Keys
from twisted.trial.unittest import SynchronousTestCase

from bulletin.torture.cluster import Board, values_of
from bulletin.torture.forked import run
from tests.browser.people import AXE, MISSING, Page, Person


class BrowserCase(SynchronousTestCase):
    skip = MISSING
    timeout = 300

    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="bulletin-browser-")
        self.addCleanup(folder.cleanup)
        self.board = Board(Path(folder.name))
        self.addCleanup(self.board.destroy)
        self.page = Page(self.board)
        self.board.start()

    def person(self, name, **options):
        person = Person(self.page, name, **options)
        self.addCleanup(person.quit)
        return person


class FaultTests(BrowserCase):
    def test_two_people_talk_while_roles_are_killed(self):
        """Each sees every post once, in the same order, whatever was dead when it was written."""
        ana, bia = self.person("ana"), self.person("bia", language="en")
        ana.log_in()
        ana.find("#nothing button").click()  # an empty board offers to create the first channel
        ana.find("#text")
        bia.log_in("/#geral")
        expected = []
        for role in (self.board.leader(), self.board.broker, self.page.role):
            role.kill()
            for person in (ana, bia):
                texts = [f"{person.name}, {role.name}, {number}" for number in (1, 2)]
                person.say(*texts)
                expected += texts
            if role is self.page.role:
                ana.find("#notice")  # says that the connection is away
            role.start()
            role.wait_ready()
            for person in (ana, bia):
                person.sees(expected)
        self.assertEqual(sorted(ana.texts()), sorted(expected))
        self.assertEqual(ana.texts(), bia.texts())
        for person in (ana, bia):
            own = [text for text in expected if text.startswith(person.name)]
            self.assertEqual([text for text in ana.texts() if text.startswith(person.name)], own)
            person.until_gone("#notice")


class DayTests(BrowserCase):
    def test_a_day_on_the_board(self):
        """One board and one browser for all of it: to start them takes longer than each part."""
        bia = self.person("bia")
        for part in (
            self.first_screens,
            self.what_people_write_stays_text,
            self.shortcuts_and_drawer,
            self.the_whole_history,
            self.private_messages,
            self.refused_and_waiting_posts,
            self.several_tabs,
            self.passwords,
            self.change_and_delete,
            self.search_and_topic,
            self.private_channels,
            self.look_after_a_channel,
            self.another_device,
            self.another_name,
            self.many_people,
            self.muted,
            self.everybody_needs_a_password,
        ):
            part(bia)

    def accessible(self, person, screen):
        """No rule of axe-core is broken, wide in light colours, and narrow in dark ones."""
        if AXE.exists():  # a test of the cluster's page says so where it is missing
            for size, dark in (((1200, 800), False), ((360, 740), True)):
                person.look(*size, dark)
                self.assertEqual(person.barriers(), {}, (screen, size, dark))
        person.look(1200, 800)

    def first_screens(self, bia):
        bia.open()
        bia.find("#login-name")
        self.accessible(bia, "login")
        bia.find("#login-name").send_keys("bia", Keys.ENTER)
        bia.find("#nothing button")
        self.accessible(bia, "an empty board")

    def what_people_write_stays_text(self, bia):
        channel, user = "<b>música</b>", "مريم"
        text = "<img src=x onerror=alert(1)> https://example.org/a_(b). Oi, @bia!\n\tjavascript:alert(2)"
        self.page.write("channel", channel=channel)
        self.page.write("publish", user=user, channel=channel, message=text)
        bia.find("#channels a").click()
        bia.sees([text])
        link = bia.find("#list .text a")
        self.assertEqual(link.get_attribute("href"), "https://example.org/a_(b)")
        self.assertEqual(link.get_attribute("rel"), "noopener noreferrer nofollow")
        self.assertEqual(bia.find("#list mark").text, "@bia")
        self.assertEqual(bia.all("#list img, #list b, #side b"), [])
        program = "  <b>um</b>\n\n\tdois\n  três  "
        self.page.write(
            "publish", user=user, channel=channel, message=f"> *Oi*\n- a\n```html\n{program}\n```"
        )
        bia.find("#list figure button").click()
        field = bia.find("#text")
        field.send_keys(Keys.CONTROL, "v")
        self.assertEqual(field.get_property("value"), program)
        self.accessible(bia, "a channel")
        bia.find("#block").click()
        self.assertEqual(field.get_property("value"), f"```\n{program}\n```\n")
        field.clear()

    def shortcuts_and_drawer(self, bia):
        bia.find("#keys-open").click()
        self.accessible(bia, "shortcuts")
        bia.find("#keys button").click()
        bia.look(360, 740)
        bia.find("#menu").click()
        if AXE.exists():
            self.assertEqual(bia.barriers(), {})
        bia.driver.switch_to.active_element.send_keys(Keys.ESCAPE)
        self.assertEqual(bia.driver.switch_to.active_element, bia.find("#menu"))
        bia.look(1200, 800)
        bia.until(lambda: bia.all("link[rel=manifest]"), "a manifest")
        found = bia.driver.execute_cdp_cmd("Page.getInstallabilityErrors", {})
        self.assertEqual(found, {"installabilityErrors": []})
        self.assertEqual(bia.complaints(), [])

    def the_whole_history(self, bia):
        """All the way back, a screen at a time: posts stay complete, and few enough to scroll smoothly."""
        write = self.page.write
        write("login", user="Ana")
        write("channel", channel="longo")
        with ThreadPoolExecutor(32) as pool:
            posts = [
                pool.submit(write, "publish", user="Ana", channel="longo", message="Oi") for _ in range(340)
            ]
        self.assertEqual({post.result()["seq"] for post in posts}, set(range(1, 341)))
        longo = "#channels [href='#longo']"
        bia.until(lambda: bia.find(f"{longo} .count").text == "340", "exact number of unread posts")

        bia.find(longo).click()
        bia.find(".post")
        seen = set()

        def at_the_beginning():
            numbers = bia.numbers()
            self.assertEqual(numbers, list(range(numbers[0], numbers[-1] + 1)))
            self.assertLess(len(numbers), 330)
            seen.update(numbers)
            bia.find("#text").send_keys(Keys.PAGE_UP)
            return bia.all(".beginning")

        bia.until(at_the_beginning, "the first post")
        self.assertEqual(seen | set(bia.numbers()), set(range(1, 341)))
        bia.find("#text").send_keys(Keys.ESCAPE)
        bia.until(lambda: bia.numbers()[-1] == 340, "the last post")
        bia.until_gone(f"{longo} .count")
        bia.find("#scroller").send_keys(Keys.HOME)
        bia.until(lambda: bia.numbers()[0] == 1, "the first post")
        bia.find("#text").send_keys(Keys.ESCAPE)

    def private_messages(self, bia):
        self.page.write("message", user="Ana", dst="bia", message="Oi, bia")
        bia.until(lambda: bia.driver.title.startswith("(1)"), "a number in the title")
        bia.find("#people .calls").click()
        bia.sees(["Oi, bia"])
        bia.find("#text").send_keys("Oi, @Ana")
        bia.find("#names li")
        bia.say("")  # nothing is left to complete, so Enter sends
        bia.sees(["Oi, bia", "Oi, @Ana"])

    def refused_and_waiting_posts(self, bia):
        """What the board refuses comes back. What it did not answer survives a reload, and is sent once."""
        text = "á" * 40_000
        bia.run("arguments[0].value = arguments[1]", bia.find("#text"), text)
        bia.find("#send").click()
        bia.find("#notice.problem")
        self.assertEqual(bia.find("#text").get_property("value"), text)
        bia.run("arguments[0].value = ''", bia.find("#text"))
        self.board.broker.kill()
        bia.say("Até já", "Volto logo")
        bia.find("#notice")  # says that the posts wait
        bia.driver.refresh()
        bia.until(lambda: len(bia.all(".waiting")) == 2, "two waiting posts")
        self.board.broker.start()
        bia.sees(["Até já", "Volto logo"])
        self.assertEqual(bia.texts(), ["Oi, bia", "Oi, @Ana", "Até já", "Volto logo"])

    def several_tabs(self, bia):
        """A browser opens six connections to a site: all tabs share the one that waits for events."""
        texts = ["segunda aba", "terceira aba"]
        for text in texts:
            bia.driver.switch_to.new_window("tab")
            bia.open("/#longo")
            bia.say(text)
            bia.sees([text])

        def connections():
            return values_of(self.page.role.get("/metrics")[1])["bulletin_web_listeners"]

        bia.until(lambda: connections() == 1, "one connection for three tabs")
        bia.driver.close()  # the tab that has it
        bia.driver.switch_to.window(bia.driver.window_handles[0])
        bia.find("#channels [href='#longo']").click()
        bia.sees(texts)
        self.page.write("publish", user="Ana", channel="longo", message="Quantas abas!")
        bia.sees(["Quantas abas!"])

    def passwords(self, bia):
        """A name gets one, and from then on nobody enters without it; the page itself never has the token."""
        before = bia.find("#leave").text
        bia.find("#password").click()
        self.accessible(bia, "a dialog")
        chosen, again = bia.all("#question input[type=password]")
        chosen.send_keys("segredos")
        again.send_keys("segredoz", Keys.ENTER)
        bia.until(lambda: bia.find("#question .error").text, "told that the passwords differ")
        again.send_keys(Keys.BACKSPACE, "s", Keys.ENTER)
        bia.until_gone("#question")
        bia.until(lambda: bia.find("#leave").text != before, "a way to log out")
        bia.say("Sou eu")
        bia.sees(["Sou eu"])
        self.assertNotIn(
            "bib_", bia.run("return document.cookie + JSON.stringify({...localStorage, ...sessionStorage})")
        )
        bia.find("#leave").click()
        bia.find("#login-name").send_keys("BIA", Keys.ENTER)
        bia.find("#login-yes").click()
        bia.find("#login-password").send_keys("errada", Keys.ENTER)
        bia.until(
            lambda: bia.find("#login-button").is_enabled() and bia.all("#login-problem:not(:empty)"),
            "a refusal",
        )
        self.accessible(bia, "login with a password")
        bia.find("#login-password").send_keys("segredos", Keys.ENTER)
        bia.find("#side")

    def change_and_delete(self, bia):
        """Somebody who is looking at the page sees it at once."""
        self.ana = self.person("Ana")
        for person in (self.ana, bia):
            if person is self.ana:
                person.log_in("/#longo")
            person.run("location.hash = '#longo'")
        bia.say("Até amanhã")
        self.ana.sees(["Até amanhã"])
        bia.find("#text").send_keys(Keys.ARROW_UP)
        bia.find("#text").send_keys(" cedo", Keys.ENTER)
        self.ana.sees(["Até amanhã cedo"])
        self.assertNotIn("edit", self.ana.offers(self.ana.all(".post")[-1]))
        self.assertIn("delete", bia.offers(bia.all(".post")[-1]))
        self.accessible(bia, "buttons of a post")
        bia.act(bia.all(".post")[-1], "delete")
        bia.find("#question footer button:last-child").click()
        self.ana.until(lambda: not any("Até amanhã" in text for text in self.ana.texts()), "it is gone")
        bia.say("Até logo")  # the field has the focus again
        self.ana.sees(["Até logo"])

    def search_and_topic(self, bia):
        bia.find("#search-open").click()
        bia.find("#search-text").send_keys("terceira")
        bia.find("#found button")
        self.accessible(bia, "search")
        everywhere = len(bia.all("#found button"))
        self.page.write("channel", channel="outro")
        self.page.write("publish", user="Ana", channel="outro", message="terceira vez")
        bia.find("#search-text").send_keys(Keys.ENTER)
        bia.until(lambda: len(bia.all("#found button")) == everywhere + 1, "one more")
        bia.find("#search-here").click()
        bia.until(lambda: len(bia.all("#found button")) == everywhere, "those of this channel")
        bia.find("#found button").click()
        self.assertEqual(bia.find(".found .text").text, "terceira aba")
        bia.find("#topic").click()
        bia.driver.switch_to.active_element.send_keys("Conversa longa", Keys.ENTER)
        bia.until_gone("#settings")
        bia.until(lambda: bia.find("#topic").text == "Conversa longa", "the topic")

    def private_channels(self, bia):
        """Members read them live, and others don't know them."""
        token = self.page.write("login", user="dora", password="segredo")["token"]

        def dora(operation, **fields):
            return self.page.write(operation, user="dora", token=token, **fields)

        dora("channel", channel="equipe")
        dora("set", channel="equipe", setting="privado", value=True)
        dora("set", channel="equipe", setting="papel", which="bia", value="membro")
        dora("publish", channel="equipe", message="Só para nós")
        for person in (bia, self.ana):
            person.driver.refresh()
        bia.find("#channels [href='#equipe']").click()
        bia.sees(["Só para nós"])
        dora("publish", channel="equipe", message="Ao vivo")
        dora("message", dst="bia", message="Psiu")
        deleted = dora("message", dst="bia", message="Ops")
        bia.sees(["Ao vivo"])
        bia.until(lambda: bia.find("#people .calls").text == "2", "two private messages")
        dora("delete", dst="bia", seq=deleted["seq"])
        bia.until(lambda: bia.find("#people .calls").text == "1", "one less")
        bia.driver.refresh()
        self.assertEqual(bia.find("#people .calls").text, "1")
        self.ana.find("#channels [href='#longo']")
        self.assertEqual(self.ana.all("#channels [href='#equipe']"), [])

    def look_after_a_channel(self, bia):
        """Whatever its owner changes, the other one sees at once: her page asks for nothing by itself."""
        ana, clube = self.ana, "#channels [href='#clube']"
        ana.find("#password").click()
        for field in ana.all("#question input[type=password]"):
            field.send_keys("segredos")
        ana.find("#question footer button:last-child").click()
        ana.until_gone("#question")
        late = """
            setInterval = () => 0;
            const listen = EventSource.prototype.addEventListener;
            EventSource.prototype.addEventListener = function (kind, then) {
                listen.call(this, kind, kind === 'fetch' ? (event) => setTimeout(then, 1000, event) : then);
            };
        """  # that there is a new post is heard after what was settled later
        ana.driver.execute_cdp_cmd("Page.addScriptToEvaluateOnNewDocument", {"source": late})
        ana.driver.refresh()
        ana.find("#channels a")

        bia.find("#new-channel").click()
        bia.find("#channel-private").click()
        self.accessible(bia, "a new channel")
        bia.find("#channel-name").send_keys("clube", Keys.ENTER)
        bia.find("#private")
        bia.say("Bem-vindas")
        bia.find("#settings-open").click()
        bia.run("""
            const send = fetch, later = new Promise((resolve) => (window.answer = resolve));
            fetch = (...request) => later.then(() => send(...request));
        """)  # the board answers when she is typing in the next form already
        bia.find("#members .add input").send_keys("Ana", Keys.ENTER)
        bia.find("#muted .add input").send_keys("A")
        bia.run("answer()")
        bia.until_gone("#members[inert]")
        bia.driver.switch_to.active_element.send_keys("na", Keys.ENTER)
        bia.find("#muted li")
        self.accessible(bia, "settings of a channel")

        ana.find(f"{clube} svg")
        ana.find(clube).click()
        ana.sees(["Bem-vindas"])
        ana.find("#private")
        ana.say("Posso?")
        ana.find("#notice.problem")
        ana.find("#settings-open").click()
        self.assertFalse(ana.find("#settings-private").is_enabled())
        self.assertEqual(len(ana.all("#members li")), 2)
        self.assertEqual([each for each in ana.all("#settings .add") if each.is_displayed()], [])
        ana.find("#settings header button").click()

        bia.find("#muted li button").click()
        bia.until_gone("#muted li")
        ana.find("#text").send_keys(Keys.ENTER)  # it was given back
        bia.sees(["Posso?"])
        bia.find("#members select [value=moderador]").click()
        ana.until(
            lambda: all("delete" in ana.offers(post) for post in ana.all(".post")),
            "buttons for the posts of both",
        )
        bia.find("#settings-topic").send_keys("Livros")
        bia.find("#settings-days").send_keys("30", Keys.ENTER)
        bia.until_gone("#settings")
        ana.until(lambda: ana.find("#topic").text == "Livros", "the topic")

        bia.say("Qual lemos?")
        bia.sees(["Qual lemos?"])
        bia.find("#settings-open").click()
        bia.find("#settings-topic").send_keys(" novos", Keys.ENTER)
        bia.until_gone("#settings")
        ana.sees(["Qual lemos?"])

        bia.find("#settings-open").click()
        self.assertEqual(bia.find("#settings-days").get_property("value"), "30")
        bia.find("#members li select + button").click()
        ana.until_gone(clube)
        ana.find("#nothing h2")
        bia.find("#settings-private").click()
        bia.find("#settings-form button:not([type])").click()
        ana.sees(["Bem-vindas", "Posso?", "Qual lemos?"])
        ana.until_gone(f"{clube} svg")

    def another_device(self, bia):
        """What was read on one is read on the other; who looks at the page is shown as present."""
        bia.find("#people .calls").click()
        bia.sees(["Psiu"])
        self.ana.find("#people .here[href='#@bia']")

        def read():
            return phone.run(
                "const key = Object.keys(localStorage).find((key) => key.endsWith('read/bia'));"
                "return JSON.parse(localStorage[key] ?? 'null')?.['@dora']"
            )

        self.page.write("channel", channel="novidades")
        self.page.write("publish", user="zoe", channel="novidades", message="Ninguém leu")
        phone = self.person("bia", size=(360, 740))
        phone.open()
        phone.find("#login-name").send_keys("bia", Keys.ENTER)
        phone.find("#login-password").send_keys("segredos", Keys.ENTER)
        phone.find("#text")
        phone.until(lambda: phone.driver.refresh() or (phone.find("#text") and read()), "what was read")
        phone.find("#menu").click()
        phone.find("#people .here[href='#@Ana']")
        self.assertEqual(phone.all("#people .unread"), [])
        self.assertEqual(phone.find("#channels [href='#novidades'] .count").text, "1")
        phone.driver.switch_to.active_element.send_keys(Keys.ESCAPE)

        bia.find("#password").click()  # the phone gets lost
        bia.find("#question li button")
        self.accessible(bia, "devices")
        before = len(bia.all("#question li"))
        bia.find("#question li button").click()
        bia.until(lambda: len(bia.all("#question li")) == before - 1, "one device less")
        bia.find("#question footer button").click()
        phone.say("Achei um telefone")
        phone.find("#login-password")
        bia.find("#leave").click()
        bia.find("#login-name").send_keys("caio", Keys.ENTER)
        bia.find("#side")

    def another_name(self, bia):
        """A name that somebody has, or that differs from theirs in capitals only, is asked about."""
        self.page.write("login", user="Zeca")
        for typed, name in (("zeca", "Zeca"), ("مريم", "مريم")):
            bia.find("#leave").click()
            bia.find("#login-name").send_keys(typed, Keys.ENTER)
            bia.find("#login-yes").click()
            bia.until(lambda name=name: bia.find("#me bdi").text == name, "the existing name")

    def many_people(self, bia):
        """Their list scrolls, and not the page."""
        for number in range(30):
            self.page.write("login", user=f"aluna {number}")
        bia.driver.refresh()
        bia.until(lambda: len(bia.all("#people li")) > 30, "all of them")
        self.assertEqual(*bia.run("return [document.scrollingElement.scrollHeight, innerHeight]"))

    def administer(self, *words):
        run("bulletin-admin", "--data", self.board.folder, *words).check_returncode()

    def muted(self, bia):
        """On the whole board: the page says until when."""
        self.administer("users", bia.find("#me bdi").text, "mute", "2h")
        bia.find("#channels a").click()
        bia.say("Posso?")
        bia.until(lambda: re.search(r"\d:\d\d", bia.find("#notice.problem").text), "a time")

    def everybody_needs_a_password(self, bia):
        """A newcomer is told to choose one; whoever has a password, to type it."""
        bia.find("#leave").click()
        bia.find("#login-name")
        self.administer("policy", "accounts")  # an open conversation would notice, and load the page anew
        told = []
        for name in ("dora", "novata"):
            bia.find("#login-name").clear()
            bia.find("#login-name").send_keys(name, Keys.ENTER)
            bia.find("#login-password")
            told.append(bia.find("#login-problem").text)
        self.assertNotEqual(*told)
        bia.find("#login-password").send_keys("segredos", Keys.ENTER)
        bia.find("#side")
