"""Home, for a teacher of several classes and for a pupil on a phone."""

from collections import Counter

from selenium.webdriver.common.keys import Keys

from tests.browser.base import SAVE_NOW, STORED, BrowserCase
from tests.browser.gestures import DROP_NAMED_FILE
from tests.browser.page_contents import REQUESTS, wait_for_texts
from tests.browser.relay import Relay
from tests.browser.stand_ins import HOLD_OPERATION

PHONE, PASSWORD = (360, 700), "segredo1"
NAMES = {"marta": "Marta Lima", "bia": "Beatriz Souza", "jp": "João Pedro Araújo"}
WAITING, ANNOUNCED, MINE = (f"#home-{name} .excerpt" for name in ("waiting", "announcements", "mine"))
IS_IN_VIEW = "return arguments[0].getBoundingClientRect().bottom <= innerHeight"
# Within one task, a bar goes and a higher one comes. After each change, the page decides what is read.
RESIZE_LIST_AND_READ = """
    for (const margin of ['-40px', '80px', '']) {
        document.getElementById('scroller').style.marginTop = margin;
        dispatchEvent(new Event('focus'));
    }
"""

# On a slow phone, Home's copies of the posts come before the board's answer, and a bar before the next frame.
HOLD_HISTORY_AND_FRAMES = """
    const [send, request] = [fetch, requestAnimationFrame];
    const [answers, frames] = [Promise.withResolvers(), Promise.withResolvers()];
    window.fetch = async (url, options) => {
        if (String(url).includes('history')) await answers.promise;
        return send(url, options);
    };
    window.requestAnimationFrame = (callback) => void frames.promise.then(() => request(callback));
    window.release = async () => {
        frames.resolve();
        for (let count = 0; count < 3; count += 1) await new Promise(request);
        answers.resolve();
    };
"""

SEND_COPIES_AND_UNTICK = """
    document.getElementById('copies-send').click();
    document.querySelector(`#copies [value=${arguments[0]}]`).click();
"""


class HomeTests(BrowserCase):
    def setUp(self):
        super().setUp()
        self.tokens = {
            user: self.page.write("login", user=user, password=PASSWORD)["token"] for user in NAMES
        }
        for user, name in NAMES.items():
            self.act(user, "set", setting="apelido", value=name)
        self.questions = {}

    def act(self, user, operation, **fields):
        return self.page.write(operation, user=user, token=self.tokens[user], **fields)

    def create_class(self, name):
        self.act("marta", "create_space", space=name, members=["bia", "jp"])
        threaded = self.act("marta", "settings")["settings"]["fios"]
        (self.questions[name],) = set(threaded) - set(self.questions.values())

    def ask(self, user, space, text, operation="publish", **fields):
        return self.act(user, operation, channel=self.questions[space], message=text, **fields)["seq"]

    def requests(self, person):
        person.find("#home[aria-busy=false]")
        person.wait_until_idle()
        # A visit catches up once if the log has grown between its batch's cursor and its stream's.
        return Counter(person.run(REQUESTS)) - Counter(changes=1)

    def test_a_teacher_works_through_all_classes_at_the_cost_of_one(self):
        self.create_class("Cálculo")
        self.ask("bia", "Cálculo", "Quando sai a nota?")
        self.ask("marta", "Cálculo", "Sexta.", reply=1)
        self.ask("jp", "Cálculo", "Pode usar calculadora?")
        teacher = self.person("marta")
        teacher.install_fake_clock()
        teacher.log_in_with_password(PASSWORD)
        teacher.find(WAITING)
        teacher.open()
        with_one = self.requests(teacher)
        teacher.driver.get("about:blank")
        for number in range(19):
            self.create_class(f"Turma {number}")
        teacher.open()
        self.assertEqual(self.requests(teacher), with_one)

        self.ask("jp", "Turma 7", "Vai ter aula?")
        self.ask("bia", "Cálculo", "Qual sexta?", reply=1)
        self.act("bia", "message", dst="marta", message="Meu atestado")
        titles = ["Pode usar calculadora?", "Vai ter aula?", "Quando sai a nota?"]
        wait_for_texts(teacher, WAITING, titles)
        teacher.expect_text("#home-private").to_contain("Beatriz")
        self.assertNotIn("atestado", teacher.find("#home").text)
        self.assertEqual(self.requests(teacher), with_one)
        self.check_screen(teacher, "home-teacher")

        teacher.press(Keys.ARROW_DOWN, Keys.ENTER)
        teacher.wait_for_posts(titles[:1])
        teacher.send_posts("Pode.")
        for title in titles[1:]:
            teacher.find("#thread-next").click()
            teacher.wait_for_posts([title])
            teacher.wait_until_idle()
        teacher.find("#home-open").click()
        wait_for_texts(teacher, WAITING, titles[1:])
        for count in (1, 2):  # resolves, then undoes that
            teacher.find("#home-waiting li button").send_keys(Keys.ENTER)
            teacher.expect_text("#home-waiting .total").to_equal(str(count))
            teacher.expect(lambda: len(self.act("marta", "home")["waiting"])).to_equal(count)
        self.assertEqual([each for each in teacher.console_errors() if "api/login" not in each], [])

    def test_a_teacher_has_one_way_to_the_next_question_and_room_above_the_keyboard(self):
        self.create_class("fis")
        self.ask("bia", "fis", "Cai na prova?")
        self.ask("jp", "fis", "@marta Vale nota?")
        teacher = self.person("marta", size=(360, 340))
        teacher.log_in_with_password(PASSWORD)
        teacher.find(WAITING).click()
        teacher.wait_for_posts(["Cai na prova?"])
        teacher.find("#thread-next")
        teacher.wait_until_idle()
        teacher.expect(lambda: teacher.first_visible("#newest")).to_be_absent()
        teacher.find("#text").send_keys("Sim.")
        teacher.wait_until_idle()
        self.assertGreaterEqual(teacher.run("return chain.getBoundingClientRect().top"), 0)
        self.check_an_owner_sees_unread_threads_outside_spaces(teacher)

    def check_an_owner_sees_unread_threads_outside_spaces(self, teacher):
        self.act("marta", "channel", channel="incidentes", threads=True)
        self.act("bia", "publish", channel="incidentes", message="Disco cheio")
        teacher.open("/#@")
        wait_for_texts(teacher, "#home-channels [href='#incidentes'] .count", ["1"])

    def test_answers_to_an_anonymous_question_stay_folded_when_it_is_not_listed(self):
        self.create_class("Física")
        self.act("marta", "channel", channel="plantao", threads=True)
        self.act("marta", "set", channel="plantao", setting="anonimas", value=True)
        self.act("bia", "ask_anonymously", channel="plantao", message="Meu segredo")
        self.act("marta", "publish", channel="plantao", message="Seu segredo está guardado.", reply=1)
        pupil = self.person("bia", size=PHONE)
        pupil.log_in_with_password(PASSWORD)
        pupil.find("#home[aria-busy=false] #home-mentions li")
        self.assertNotIn("segredo", pupil.find("#home").text)
        pupil.find("#home-anonymous").click()
        pupil.expect_text("#home-mentions").to_contain("guardado")

    def test_offline_the_staff_learn_of_a_missing_reply_and_can_keep_its_question_waiting(self):
        self.create_class("Cálculo")
        self.ask("bia", "Cálculo", "Quando sai a nota?")
        self.ask("bia", "Cálculo", "A da P2.", reply=1)
        relay = Relay(self.page)
        self.addCleanup(relay.stop)
        teacher = self.person("marta")
        teacher.page = relay
        teacher.log_in_with_password(PASSWORD)
        teacher.find(WAITING)
        relay.cut()
        teacher.find(WAITING).click()
        teacher.find("#prompt[data-prompt=lacksReplies]")
        teacher.find("#thread-state .unanswered")
        teacher.find("#keep-waiting")

    def test_a_pupil_sees_every_class_at_once_and_offline(self):
        for name in ("Química", "Física", "História", "Biologia", "Cálculo"):
            self.create_class(name)
            self.act("marta", "publish", channel=name, message=f"Aula de {name} cancelada!")
        for number in range(4):
            self.act("marta", "publish", channel="Cálculo", message=f"Lista {number}" + " x" * 300 + " fim")
        self.act("marta", "set", channel=self.questions["Física"], setting="anonimas", value=True)
        self.ask("bia", "Cálculo", "Quando sai a nota?")
        relay = Relay(self.page)
        self.addCleanup(relay.stop)
        pupil = self.person("bia", size=PHONE)
        pupil.page = relay
        pupil.log_in_with_password(PASSWORD)
        oldest = "#home-announcements li:last-child"
        pupil.expect_text(oldest).to_contain("Aula de Química")
        self.assertTrue(pupil.run(IS_IN_VIEW, pupil.find(oldest)))
        pupil.expect_text("#home-announcements .total").to_equal("9")
        self.assertRegex(pupil.find("#home-announcements").accessible_name, r"\w 9$")
        pupil.expect_text("#" + pupil.find(f"{oldest} a").get_attribute("aria-describedby")).to_contain("9")

        self.ask("bia", "Física", "Meu segredo", "ask_anonymously")
        self.ask("marta", "Física", "Seu segredo está guardado.", reply=1)
        self.ask("marta", "Cálculo", "Sexta.", reply=1)
        pupil.find("#home-mine .answered")
        pupil.find("#home-anonymous")
        pupil.expect_text("#home").not_to_contain("segredo")
        self.check_screen(pupil, "home-pupil")
        pupil.find("#home-anonymous").click()
        wait_for_texts(pupil, MINE, ["Meu segredo", "Quando sai a nota?"])

        pupil.wait_until(
            lambda: pupil.run("return Boolean(navigator.serviceWorker.controller)"), "the worker"
        )
        pupil.expect(lambda: pupil.run(SAVE_NOW + STORED)).to_contain("guardado")
        relay.cut()
        pupil.open()
        wait_for_texts(pupil, MINE, ["Quando sai a nota?"])
        pupil.find(f"{oldest} a").click()
        pupil.wait_for_posts(["Aula de Química cancelada!"])
        pupil.driver.back()
        pupil.find("#home-notice")
        pupil.expect_text("#home-announcements").not_to_contain("Química")
        pupil.find(MINE).click()
        pupil.wait_for_posts(["Quando sai a nota?", "Sexta."])
        pupil.driver.back()
        pupil.find(ANNOUNCED).click()
        pupil.expect_text("[data-key='post 5']").to_contain("…")
        relay.restore()
        pupil.expect_text("[data-key='post 5']").to_contain("fim")

    def test_each_thing_has_one_row_until_it_is_read_and_back_leads_home(self):
        self.create_class("fis")
        for text in "Antigo" + "\nlinha" * 40, "@todos Novo":
            self.act("marta", "publish", channel="fis", message=text)
        self.ask("bia", "fis", "Cai na prova?")
        self.ask("jp", "fis", "Acho que não.", reply=1)
        pupil = self.person("bia", size=PHONE)
        pupil.log_in_with_password(PASSWORD)
        pupil.find("#home[aria-busy=false]")
        pupil.expect(lambda: (len(pupil.find_all("#home li")), pupil.driver.title[:3])).to_equal((3, "(3)"))
        pupil.find(MINE).click()
        pupil.wait_for_posts(["Acho que não."])
        pupil.find("#chain-back").click()
        pupil.find(ANNOUNCED).click()
        pupil.expect(lambda: len(pupil.post_texts())).to_equal(2)
        pupil.wait_until_idle()
        pupil.run(RESIZE_LIST_AND_READ)
        pupil.wait_until_idle()
        pupil.expect(lambda: pupil.driver.title[:3]).to_equal("(1)")

        def use_a_menu():
            pupil.find("#level-open").click()
            pupil.press(Keys.ESCAPE)

        use_a_menu()
        pupil.find("#space-tabs li:nth-child(2) a").click()
        for detour in pupil.wait_until_idle, use_a_menu, pupil.driver.refresh:
            pupil.find("#threads .card").click()
            pupil.wait_for_posts(["Acho que não."])
            detour()
            pupil.find("#chain-back").click()
        pupil.find("#threads .card")
        pupil.driver.back()
        pupil.find("#home[aria-busy=false]")
        pupil.expect_text(ANNOUNCED).to_contain("Antigo")
        pupil.expect_text("#home").not_to_contain("Novo\n")

    def test_a_first_visit_shows_no_count_that_an_announcement_would_replace_under_a_finger(self):
        self.create_class("fis")
        self.act("marta", "publish", channel="fis", message="Para sexta")
        pupil = self.person("bia", size=PHONE)
        pupil.inject(HOLD_OPERATION % "find_people")
        pupil.log_in_with_password(PASSWORD)
        pupil.find("#home")
        pupil.expect_all("#home-open .count:not([hidden])").to_be_true()
        self.assertEqual(pupil.find_all("#home li"), [])
        pupil.run("release()")
        wait_for_texts(pupil, ANNOUNCED, ["Para sexta"])

    def test_a_bar_does_not_push_a_linked_announcement_off_a_slow_phone(self):
        self.create_class("fis")
        for text in "Antigo" + "\nlinha" * 40, "@todos Novo":
            self.act("marta", "publish", channel="fis", message=text)
        pupil = self.person("bia", size=PHONE)
        pupil.log_in_with_password(PASSWORD)
        pupil.find(ANNOUNCED)
        pupil.wait_until_idle()
        pupil.run(HOLD_HISTORY_AND_FRAMES + "arguments[0].click()", pupil.find(ANNOUNCED))
        pupil.find("#newest.up:not([hidden])")
        pupil.run("await release()")
        pupil.wait_until_idle()
        pupil.expect(lambda: pupil.driver.title[:3]).to_equal("(1)")

    def test_a_teacher_sees_a_report_and_sends_an_announcement_to_her_other_classes(self):
        for name in "abcd":
            self.create_class(name)
        self.act("jp", "create_space", space="clube", members=["marta"])
        self.act("bia", "report", channel=self.questions["a"], seq=self.ask("jp", "a", "Ofensa"))
        teacher = self.person("marta", size=PHONE)
        teacher.log_in_with_password(PASSWORD)
        teacher.find("#home-reports a").click()
        teacher.expect_text("dialog[open]").to_contain("Ofensa")
        teacher.press(Keys.ESCAPE)
        teacher.open("/#a")
        teacher.find("#text")
        teacher.run(DROP_NAMED_FILE, "lista.txt", "1 + 1")
        teacher.send_posts("Para sexta")
        teacher.press_action(teacher.find(".post:not(.waiting)"), "toSpaces")
        wait_for_texts(teacher, "#copies label bdi", [*"bcd"])
        self.act("marta", "set", channel="c", setting="arquivado", value=True, whole_space=True)
        teacher.find("#copies footer .plain").click()
        teacher.find("#copies-send").click()
        for name, state in ("b", "sent"), ("c", "refused"), ("d", "sent"):
            teacher.find(f"#copies [value={name}] + * .{state}")
        self.check_screen(teacher, "copies")
        self.act("marta", "set", channel="c", setting="arquivado", value=None, whole_space=True)
        self.act("marta", "delete", channel="d", seq=1)
        teacher.driver.refresh()
        teacher.press_action(teacher.find(".post"), "toSpaces")
        wait_for_texts(teacher, "#copies label:has(.sent) bdi", ["b"])
        teacher.expect_all("#unsent li").to_equal([])
        teacher.find("#copies footer .plain").click()
        teacher.run(SEND_COPIES_AND_UNTICK, "d")
        teacher.find("#copies [value=c] + * .sent")
        teacher.expect_text("#copies label:has([value=d])").to_equal("d")
        for name in "bc":
            (post,) = self.act("bia", "history", channel=name)["messages"]
            (file,), (text, link) = post["arquivos"], post["message"].splitlines()
            self.assertEqual((text, file["nome"], file["tamanho"]), ("Para sexta", "lista.txt", 5))
            self.assertIn(file["id"], link)
