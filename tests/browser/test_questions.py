"""A class's questions: pupils ask on their phones, and the teacher works through the queue."""

from selenium.webdriver.common.keys import Keys
from selenium.webdriver.support.select import Select

from tests.browser.class_case import NAMES, PASSWORD, PHONE, QUESTIONS, ClassCase
from tests.browser.gestures import DROP_FILE, DROP_NAMED_FILE
from tests.browser.page_contents import REQUESTS, card, post, texts, wait_for_texts, wait_for_threads
from tests.browser.screen_sizes import COMPUTER

SPOKEN = "return document.getElementById('spoken').textContent"
MARKING = {"mark_read", "mark_thread_unread"}
WHOLE_CARDS = """
    const { bottom } = document.querySelector('#threads .scroller').getBoundingClientRect();
    const cards = [...document.querySelectorAll('#threads li')];
    return cards.filter((each) => each.getBoundingClientRect().bottom <= bottom).length;
"""


class QuestionTests(ClassCase):
    def choose(self, person, audience):
        person.expect_all(f"#ask-audience [value={audience}]:disabled").to_be_absent()
        Select(person.find("#ask-audience")).select_by_value(audience)

    def expect_draft(self, person, title, details, audience):
        for field, value in ("#ask-title", title), ("#text", details), ("#ask-audience", audience):
            person.expect_value(field).to_equal(value)

    def test_an_anonymous_question_is_asked_answered_and_reopened(self):
        self.act("marta", "pin", seq=1)
        pupil = self.enter("bia", PHONE)
        pupil.find("#pinned")
        pupil.expect(lambda: pupil.run(WHOLE_CARDS) >= 6).to_be_true()
        self.check_screen(pupil, "cards")
        pupil.find("#ask-title").send_keys("posso usar calculadora na prova?", Keys.ENTER)
        pupil.press("A minha é gráfica.", Keys.ENTER, "Serve?")
        wait_for_texts(pupil, "#similar .excerpt", [QUESTIONS[0]])
        self.choose(pupil, "anonymous")
        pupil.find("#similar a").click()
        pupil.find("#chain-back").click()
        pupil.driver.refresh()
        pupil.find("#similar a")
        pupil.run(DROP_FILE)
        pupil.wait_until_gone("#record, #new-poll")
        self.check_screen(pupil, "ask")
        pupil.find("#ask-send").click()
        pupil.expect_text(f"{post(8)} .heading").to_equal("posso usar calculadora na prova?")
        pupil.find(f"{post(8)} .file")
        self.assertEqual({"edit", "react", "report"} & {*pupil.post_actions(pupil.find(post(8)))}, {"edit"})

        self.act("jp", "publish", message="A prova foi cancelada.", reply=8)
        self.act("marta", "publish", message="Só a científica.", reply=8)
        pupil.press_action(pupil.find(post(10)), "accept")
        pupil.find(f"{post(10)}.accepted .moderator-mark")
        wait_for_texts(pupil, ".accepted .text", ["Só a científica."])
        pupil.expect_all(f"{post(9)} .moderator-mark").to_be_absent()
        pupil.send_posts("Obrigada!")
        pupil.find(post(11))
        self.check_screen(pupil, "accepted")
        pupil.find("#text").send_keys("E o celular?")
        pupil.find("#send-waiting").click()
        pupil.expect(lambda: self.act("marta", "unanswered")["threads"][-1]["waiting_since"]).to_equal(11)
        authors = [each["user"] for each in self.act("jp", "thread", seq=8)["messages"]]
        self.assertEqual(authors, ["(anonymous)", "jp", "marta", "(anonymous)", "(anonymous)"])

    def test_marking_everything_as_read_takes_one_write(self):
        for seq in 1, 2, 3:
            self.act("bia", "mark_thread_unread", seq=seq)
        pupil = self.enter("bia", COMPUTER)
        pupil.find("#all-read:not([hidden])").click()
        pupil.confirm()
        pupil.wait_until_gone("#all-read:not([hidden])")

        def unread():
            return [
                each for each in self.act("bia", "unread", final=True)["conversations"] if "count" in each
            ]

        pupil.expect(unread).to_equal([])
        pupil.expect(lambda: [name for name in pupil.run(REQUESTS) if name in MARKING]).to_equal(
            ["mark_read"]
        )

    def test_the_teacher_works_through_the_queue(self):
        self.act("bia", "ask_anonymously", message="Não entendi nada")
        for seq in range(3, 8):
            self.act("marta", "publish", message="Veja o plano de ensino.", reply=seq)
        teacher = self.enter("marta", COMPUTER)
        counts = "#space-tabs [aria-current] .count:not([hidden])"
        wait_for_texts(teacher, counts, [])
        teacher.find("#threads-unanswered").click()
        wait_for_threads(teacher, [1, 2, 8])
        teacher.find(card(1)).click()
        teacher.find(post(1))
        teacher.send_posts("Pode.")
        teacher.expect(lambda: teacher.run(SPOKEN)).to_contain("(2)")
        for text in "Não achei.", "Em que página?":
            self.act("jp", "publish", message=text, reply=3)
        wait_for_threads(teacher, [2, 8, 3])
        teacher.expect_text("#threads-unanswered").to_contain("3")
        teacher.find("#thread-next").click()
        teacher.find(f"{card(2)} [aria-current=true]")
        self.check_screen(teacher, "queue")
        teacher.find("#text").send_keys(Keys.ALT, Keys.SHIFT, Keys.ARROW_DOWN)
        teacher.press_action(teacher.find(post(8)), "reveal")
        teacher.confirm()
        teacher.expect_text("#person-card h2").to_contain("Beatriz")
        teacher.find("#card-mute")
        self.check_screen(teacher, "asker")
        teacher.press(Keys.ESCAPE)

        teacher.find("#home-open").click()
        wait_for_texts(teacher, "#home li .count:not([hidden])", ["2"])
        teacher.driver.back()
        teacher.find("#threads-read").click()
        wait_for_texts(teacher, counts, [])
        teacher.find(card(2)).click()
        teacher.press_action(teacher.find(post(2)), "markUnread")
        teacher.expect(lambda: [each["unread"] for each in self.act("marta", "unread")["channels"]]).to_equal(
            [1]
        )
        teacher.driver.refresh()
        wait_for_texts(teacher, counts, ["1"])
        teacher.set_viewport(360, 640)
        teacher.driver.execute_cdp_cmd("Emulation.setTouchEmulationEnabled", {"enabled": True})
        self.check_screen(teacher, "staff-list")
        teacher.find(f"{card(2)} .dot")
        teacher.find("#threads-marked").click()
        teacher.expect(lambda: self.act("marta", "unread")["channels"]).to_be_absent()
        self.check_screen(teacher, "staff-thread")
        self.assertEqual(teacher.run("return document.documentElement.scrollWidth"), 360)

    def test_a_pupil_reads_the_announcements_searches_and_asks_only_the_staff(self):
        self.act("marta", "upload", file="f" * 32, size=0, part=1)
        files = [{"id": "f" * 32, "name": "lista3.pdf"}]
        self.act("marta", "publish", channel="Calculo", message="Para sexta", files=files)
        pupil = self.person("bia", size=COMPUTER)
        pupil.log_in_with_password(PASSWORD)
        pupil.find("#home-announcements a").click()
        pupil.wait_for_posts(["Para sexta"])
        pupil.find("#space-files").click()
        wait_for_texts(pupil, "#file-list .staff span > bdi", ["lista3.pdf"])
        self.check_screen(pupil, "files")
        pupil.find("#file-list li button").click()
        pupil.find(".post.found")
        pupil.find("#search-open").click()
        pupil.find("#search-text").send_keys("lista 3")
        wait_for_texts(pupil, "#found .close .attachments", ["lista3.pdf"])
        pupil.expect_all("#found .moderator-mark").to_be_absent()
        for name in "marta", "jp", "marta", "jp", "marta":
            self.act(name, "publish", message="A lista 3 vale nota", reply=1)
        pupil.find("#search-text").send_keys(Keys.ENTER)
        wait_for_texts(pupil, "#found .close ~ .exact .excerpt", ["A lista 3 vale nota"] * 5)
        wait_for_texts(pupil, "#found .close .attachments", ["lista3.pdf"])
        self.check_screen(pupil, "close-matches")
        pupil.find("#search-text").send_keys(Keys.BACKSPACE * 2)
        wait_for_texts(pupil, "#found .attachments", ["lista3.pdf"] * 2)

        pupil.open(f"/#{self.channel}")
        pupil.find("#ask-title").send_keys("Atestado médico", Keys.ENTER)
        pupil.press("@joao ara")
        pupil.find("#names li").click()
        pupil.expect_all("#similar li").to_be_absent()
        self.choose(pupil, "staff")
        pupil.expect_text("#ask-foot").to_contain("Marta Lima, Tiago")
        pupil.find("#ask-send").click()
        pupil.wait_for_posts(["Calculo: Atestado médico\n\n@João Pedro Araújo "])
        groups = self.act("bia", "settings", channel=None)["settings"]["grupos"]
        self.assertEqual(list(groups.values()), [["bia", "marta", "tiago"]])

    def test_a_question_waits_offline_and_is_never_sent_under_the_askers_name(self):
        self.act("marta", "pin", seq=1)
        pupil = self.enter("bia", PHONE)
        pupil.find("#pinned")
        pupil.find(card(7)).click()
        pupil.find(post(7))
        self.page.role.kill()
        pupil.find(".offline")
        pupil.send_posts("Também quero saber")
        pupil.find(".cancel").click()
        pupil.expect_value("#text").to_equal("Também quero saber")
        pupil.wait_until_gone("#answering")
        pupil.open("/#geral")
        pupil.open(f"/#{self.channel}")
        pupil.find("#pinned")
        pupil.find("#ask-title").send_keys("O que é **isto**?", Keys.ENTER)
        pupil.press("Detalhes")
        self.choose(pupil, "anonymous")
        pupil.find("#ask-send").click()
        wait_for_texts(pupil, "#threads .waiting .excerpt", ["O que é isto?"])
        self.assertNotIn("Beatriz", texts(pupil, "#threads .waiting")[0])
        self.check_screen(pupil, "offline")
        pupil.find("#threads .cancel").click()
        self.expect_draft(pupil, "O que é **isto**?", "Detalhes", "anonymous")
        pupil.find("#ask-send").click()
        self.page.role.start()
        pupil.find(post(8))
        self.assertTrue(self.act("jp", "history")["messages"][-1]["anonymous"])

    def test_a_draft_keeps_its_audience_despite_another_tab_and_the_end_of_threads(self):
        pupil = self.enter("bia", PHONE, full_browser=True)
        pupil.find("#ask-title").send_keys("Segredo", Keys.ENTER)
        pupil.press("Detalhes")
        self.choose(pupil, "anonymous")
        first = pupil.driver.current_window_handle
        pupil.open_tab()
        pupil.open(f"/#{self.channel}")
        pupil.find("#ask-title").click()
        self.choose(pupil, "named")
        pupil.driver.switch_to.window(first)
        self.act("marta", "set", setting="fios")
        for _ in range(2):
            pupil.find(post(7))
            pupil.expect_value("#text").to_equal("Detalhes")
            pupil.expect_value("#ask-audience").to_equal("anonymous")
            pupil.wait_until_gone("#send")
            pupil.driver.refresh()
        pupil.find(post(7))
        self.check_screen(pupil, "draft-without-threads")
        self.choose(pupil, "named")
        pupil.find("#ask-send").click()
        pupil.find(post(8))
        pupil.find("#send")

    def test_a_question_that_waits_for_consent_is_sent_as_it_was_last_shown(self):
        pupil = self.enter("bia", PHONE)
        pupil.find("#ask-title").send_keys("Segredo")
        pupil.run(DROP_NAMED_FILE, "foto.heic", "\0\0\0\x18ftypheic")
        pupil.run(DROP_NAMED_FILE, "lista.pdf", "%PDF-1.7")
        wait_for_texts(pupil, "#attached .asking bdi", ["foto.heic"])
        pupil.find("#ask-send").click()
        waiting = pupil.find("#attached-state").text
        self.choose(pupil, "anonymous")
        pupil.find("#ask-title").send_keys(" meu")
        wait_for_texts(pupil, "#attached .asking bdi", ["foto.heic", "lista.pdf"])
        self.assertNotEqual(pupil.find("#attached-state").text, waiting)
        self.check_screen(pupil, "hidden-properties")
        for _ in range(2):
            pupil.find("#attached .asking .consent").click()
        pupil.expect_all(f"{card(8)}, .waiting").to_be_absent()
        pupil.find("#ask-send").click()
        pupil.find(post(8))
        sent = self.act("jp", "history")["messages"][-1]
        self.assertEqual((sent["user"], sent["message"]), ("(anonymous)", "Segredo meu\n1.heic\n2.pdf"))

        # The correction of a mention is an edit, which lists the attachments again.
        pupil.run(DROP_NAMED_FILE, "Beatriz.txt", "x = 1")
        pupil.send_posts("@mar veja")
        pupil.find(post(9))
        pupil.find("#mention-hint .offer").click()
        pupil.expect(lambda: self.act("jp", "history")["messages"][-1]["message"]).to_contain("@Marta Lima")
        self.assertNotIn("Beatriz", repr(self.act("jp", "history")))

    def test_a_closed_tabs_draft_arrives_with_its_audience(self):
        self.act("tiago", "set", channel=None, setting="bloqueado", which="bia", value=True)
        pupil = self.enter("bia", COMPUTER, full_browser=True)
        pupil.find("#ask-title").send_keys("Para todos")
        first = pupil.driver.current_window_handle
        pupil.open_tab()
        pupil.open(f"/#{self.channel}")
        pupil.find("#ask-title").send_keys("Segredo", Keys.ENTER)
        pupil.press("Detalhes")
        self.choose(pupil, "staff")
        pupil.find("#ask-send").click()
        pupil.expect_text("#ask-foot .error").to_be_true()
        self.check_screen(pupil, "staff-unreachable")
        pupil.driver.get("about:blank")
        pupil.driver.switch_to.window(first)
        pupil.find(card(1)).click()
        pupil.find(post(1))
        pupil.open(f"/#{self.channel}")
        self.expect_draft(pupil, "Para todos", "", "named")
        pupil.find("#ask-send").click()
        pupil.find(card(8))
        self.expect_draft(pupil, "Segredo", "Detalhes", "staff")

    def test_a_cancelled_question_stays_anonymous_after_the_end_of_threads(self):
        pupil = self.enter("bia", COMPUTER)
        pupil.find("#ask-title").send_keys("Segredo")
        self.choose(pupil, "anonymous")
        self.act("marta", "set", setting="fios")
        pupil.find(post(7))
        self.page.role.kill()
        pupil.find(".offline")
        pupil.find("#ask-send").click()
        pupil.find("#send")
        pupil.find(".cancel").click()
        self.expect_draft(pupil, "Segredo", "", "anonymous")

    def test_a_similar_question_is_found_behind_a_hundred_newer_ones(self):
        for number in range(100):
            self.act(list(NAMES)[number % len(NAMES)], "publish", message=f"Não entendi o item {number}")
        pupil = self.person("bia", size=COMPUTER)
        pupil.log_in_with_password(PASSWORD, f"/#{self.channel}")
        pupil.find("#ask-title").send_keys("Pode usar calculadora?")
        wait_for_texts(pupil, "#similar .excerpt", [QUESTIONS[0]])

    def test_a_long_answered_thread_that_was_read_opens_at_its_question(self):
        for number in range(90):
            last = self.act("marta", "publish", message=f"Passo {number}", reply=1)["seq"]
        self.act("jp", "accept", seq=last)
        self.act("jp", "mark_thread", thread=1, seq=last)
        pupil = self.enter("jp", PHONE)
        pupil.open(f"/#{self.channel}/1/replies")
        pupil.find(post(1))
        pupil.expect(lambda: pupil.run("return document.getElementById('scroller').scrollTop")).to_equal(0)

    def test_the_replies_below_a_tall_question_stay_unread_in_a_long_thread(self):
        root = self.act("jp", "publish", message="\n".join(f"Linha {number}" for number in range(45)))["seq"]
        self.act("bia", "follow", seq=root)
        for number in range(60):
            self.act("marta", "publish", message=f"Passo {number}", reply=root)
        pupil = self.enter("bia", PHONE)
        pupil.open(f"/#{self.channel}/{root}/replies")
        pupil.find(post(root))
        pupil.expect(lambda: pupil.run("return document.getElementById('scroller').scrollTop")).to_equal(0)
        pupil.find(f"#list > .new + {post(root + 1)}")
        pupil.open("/#@")
        wait_for_texts(pupil, "#home li .count:not([hidden])", ["60"])

    def test_an_answer_is_found_behind_a_busy_thread_and_marked_as_unread(self):
        for root in [1] + [2] * 24:
            self.act("marta", "publish", message="Veja o livro.", reply=root)
        pupil = self.enter("jp", COMPUTER)
        pupil.find("#home-open").click()
        wait_for_texts(pupil, "#home li .count:not([hidden])", ["24", "1"])
        pupil.driver.back()
        pupil.find(card(1)).click()
        pupil.press_action(pupil.find(post(8)), "markUnread")
        pupil.expect(
            lambda: [
                seq
                for each in self.act("jp", "unread", final=True)["conversations"]
                for seq in each.get("marked", ())
            ]
        ).to_equal([1])
        self.check_a_new_space_can_allow_anonymous_questions(pupil)

    def check_a_new_space_can_allow_anonymous_questions(self, owner):
        owner.find("#new-channel").click()
        owner.find("#space-instead").click()
        owner.find("#space-anonymous").click()
        owner.find("#space-name").send_keys("Fisica", Keys.ENTER)
        owner.find("#tab-links")
        _, channel = self.act("jp", "settings", channel=None)["settings"]["fios"]
        self.assertTrue(self.act("jp", "settings", channel=channel)["settings"]["anonymous_questions"])
