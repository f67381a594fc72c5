"""Tests of chatting in the page: a walkthrough of its main features, and chatting during failures."""

import re
from concurrent.futures import ThreadPoolExecutor

from selenium.webdriver.common.keys import Keys

from tests.browser.base import BrowserCase
from tests.equipment.torture.cluster import parse_metrics
from tests.equipment.torture.forked import run
from tests.equipment.torture.waiting import until
from tests.support.board_size import on_three_servers
from tests.support.optional import AXE_CORE


@on_three_servers
class FaultTests(BrowserCase):
    def test_users_see_every_post_once_and_in_order_while_roles_are_killed(self):
        ana, bia = self.person("ana"), self.person("bia", language="en")
        ana.log_in()
        ana.find("#nothing button").click()  # an empty board offers to create the first channel
        ana.find("#text")
        bia.log_in("/#geral")
        expected = []
        for role in (until(self.board.leader, "a leader"), self.board.broker, self.page.role):
            role.kill()
            for person in (ana, bia):
                texts = [f"{person.name}, {role.name}, {number}" for number in (1, 2)]
                person.send_posts(*texts)
                expected += texts
            if role is self.page.role:
                ana.find("#notice")  # the page reports the lost connection
            role.start()
            role.wait_ready()
            for person in (ana, bia):
                person.wait_for_posts(expected)
        ana.expect(lambda: sorted(ana.post_texts())).to_equal(sorted(expected))
        ana.expect(ana.post_texts).to_equal(bia.post_texts())
        for person in (ana, bia):
            own = [text for text in expected if text.startswith(person.name)]
            self.assertEqual([text for text in ana.post_texts() if text.startswith(person.name)], own)
            person.wait_until_gone("#notice")


class TabTests(BrowserCase):
    def test_tabs_share_one_event_stream(self):
        """All tabs share one event stream, because a browser opens at most six connections to a site."""
        for channel in ("geral", "longo"):
            self.page.write("channel", channel=channel)
        bia = self.person("bia", full_browser=True)
        bia.log_in("/#geral")
        texts = ["segunda aba", "terceira aba"]
        for text in texts:
            bia.open_tab()
            bia.open("/#longo")
            bia.send_posts(text)
            bia.wait_for_posts([text])

        def connections():
            return parse_metrics(self.page.role.get("/metrics")[1])["bulletin_web_listeners"]

        bia.wait_until(lambda: connections() == 1, "one connection for three tabs")
        bia.driver.close()  # the tab that holds the event stream
        bia.driver.switch_to.window(bia.driver.window_handles[0])
        bia.find("#channels [href='#longo']").click()
        bia.wait_for_posts(texts)
        self.page.write("publish", user="Ana", channel="longo", message="Quantas abas!")
        bia.wait_for_posts(["Quantas abas!"])


@on_three_servers
class WalkthroughTests(BrowserCase):
    def test_main_features_work_in_one_session(self):
        """The steps share one board and one browser, because starting them takes longer than any step."""
        bia = self.person("bia")
        for step in (
            self.check_login_and_empty_board,
            self.check_user_input_is_not_rendered_as_html,
            self.check_shortcuts_and_drawer,
            self.check_scrolling_through_history,
            self.check_private_messages,
            self.check_refused_and_pending_posts,
            self.check_password_login,
            self.check_edit_and_delete,
            self.check_search_and_topic,
            self.check_private_channels,
            self.check_channel_administration,
            self.check_second_device,
            self.check_existing_name_needs_confirmation,
            self.check_long_user_list,
            self.check_muted_user,
            self.check_accounts_policy,
        ):
            step(bia)

    def assert_accessible(self, person, screen):
        """Assert that axe-core finds no violation, in a wide light window and in a narrow dark one."""
        for size, dark in (((1200, 800), False), ((360, 740), True)):
            person.set_viewport(*size, dark)
            self.check_screen(person, screen)
        person.set_viewport(1200, 800)

    def check_login_and_empty_board(self, bia):
        bia.open()
        bia.find("#login-name")
        self.assert_accessible(bia, "login")
        bia.find("#login-name").send_keys("bia", Keys.ENTER)
        bia.find("#nothing button")
        self.assert_accessible(bia, "an empty board")

    def check_user_input_is_not_rendered_as_html(self, bia):
        channel, user = "<b>música</b>", "مريم"
        text = "<img src=x onerror=alert(1)> https://example.org/a_(b). Oi, @bia!\n\tjavascript:alert(2)"
        self.page.write("channel", channel=channel)
        self.page.write("publish", user=user, channel=channel, message=text)
        bia.find("#channels a").click()
        bia.wait_for_posts([text])
        link = bia.find("#list .text a")
        self.assertEqual(link.get_attribute("href"), "https://example.org/a_(b)")
        self.assertEqual(link.get_attribute("rel"), "noopener noreferrer nofollow")
        bia.expect_text("#list mark").to_equal("@bia")
        bia.expect_all("#list img, #list b, #side b").to_be_absent()
        program = "  <b>um</b>\n\n\tdois\n  três  "
        self.page.write(
            "publish", user=user, channel=channel, message=f"> *Oi*\n- a\n```html\n{program}\n```"
        )
        bia.find("#list figure button").click()
        field = bia.find("#text")
        field.send_keys(Keys.CONTROL, "v")
        bia.expect(lambda: field.get_property("value")).to_equal(program)
        self.assert_accessible(bia, "a channel")
        bia.find("#paste-block").click()
        bia.expect(lambda: field.get_property("value")).to_equal(f"```\n{program}\n```\n")
        field.clear()

    def check_shortcuts_and_drawer(self, bia):
        bia.set_viewport(1200, 400)
        bia.menu_entry("#keys-open").click()
        self.assertEqual(bia.find("#keys").get_property("scrollTop"), 0)
        self.assert_accessible(bia, "shortcuts")
        bia.find("#keys button").click()
        bia.set_viewport(360, 740)
        bia.find("#menu").click()
        if self.can_use(AXE_CORE):
            self.assertEqual(bia.accessibility_violations(), {})
        bia.driver.switch_to.active_element.send_keys(Keys.ESCAPE)
        bia.expect(lambda: bia.driver.switch_to.active_element).to_equal(bia.find("#menu"))
        bia.set_viewport(1200, 800)
        self.assertEqual(bia.console_errors(), [])

    def check_scrolling_through_history(self, bia):
        """Paging back to the first post leaves no gaps, and keeps few enough posts to scroll smoothly."""
        write = self.page.write
        write("login", user="Ana")
        write("channel", channel="longo")
        with ThreadPoolExecutor(32) as pool:
            posts = [
                pool.submit(write, "publish", user="Ana", channel="longo", message="Oi") for _ in range(340)
            ]
        self.assertEqual({post.result()["seq"] for post in posts}, set(range(1, 341)))
        longo = "#channels [href='#longo']"
        bia.wait_until(lambda: bia.find(f"{longo} .count").text == "340", "exact number of unread posts")

        bia.find(longo).click()
        bia.wait_until(lambda: bia.find_all(".beginning + * + .new"), "the first unread post")
        bia.find("#text").send_keys(Keys.ESCAPE)
        bia.wait_until(lambda: bia.post_numbers()[-1] == 340, "the last post")
        seen = set()

        def at_the_beginning():
            numbers = bia.post_numbers()
            self.assertEqual(numbers, list(range(numbers[0], numbers[-1] + 1)))
            self.assertLess(len(numbers), 330)
            seen.update(numbers)
            bia.find("#text").send_keys(Keys.PAGE_UP)
            return bia.find_all(".beginning")

        bia.wait_until(at_the_beginning, "the first post")
        self.assertEqual(seen | set(bia.post_numbers()), set(range(1, 341)))
        bia.find("#text").send_keys(Keys.ESCAPE)
        bia.wait_until(lambda: bia.post_numbers()[-1] == 340, "the last post")
        bia.wait_until_gone(f"{longo} .count")
        bia.find("#scroller").send_keys(Keys.HOME)
        bia.wait_until(lambda: bia.post_numbers()[0] == 1, "the first post")
        bia.find("#text").send_keys(Keys.ESCAPE)

    def check_private_messages(self, bia):
        self.page.write("message", user="Ana", dst="bia", message="Oi, bia")
        bia.wait_until(lambda: bia.driver.title.startswith("(1)"), "a number in the title")
        bia.find("#people .calls").click()
        bia.wait_for_posts(["Oi, bia"])
        field = bia.find("#text")
        field.send_keys("Oi, @An", Keys.SHIFT, Keys.ENTER)
        bia.expect(lambda: field.get_property("value")).to_equal("Oi, @An\n")
        field.send_keys(Keys.BACKSPACE, Keys.TAB)
        bia.expect(lambda: field.get_property("value")).to_equal("Oi, @Ana ")
        field.send_keys(Keys.CONTROL, "z")
        field.send_keys(Keys.END, "a")
        bia.find("#names li")
        bia.send_posts("")  # nothing is left to complete, so Enter sends
        bia.wait_for_posts(["Oi, bia", "Oi, @Ana"])

    def check_refused_and_pending_posts(self, bia):
        """A refused post returns to the input field. An unanswered one survives a reload and is sent once."""
        text = "á" * 40_000
        bia.run("arguments[0].value = arguments[1]", bia.find("#text"), text)
        bia.find("#send").click()
        bia.find("#notice.problem")
        bia.expect_value("#text").to_equal(text)
        bia.run("arguments[0].value = ''", bia.find("#text"))
        self.board.broker.kill()
        bia.send_posts("Até já", "Volto logo")
        bia.find("#notice")  # the page reports that posts are pending
        bia.driver.refresh()
        bia.wait_until(lambda: len(bia.find_all(".waiting")) == 2, "two waiting posts")
        self.board.broker.start()
        bia.wait_for_posts(["Até já", "Volto logo"])
        bia.expect(bia.post_texts).to_equal(["Oi, bia", "Oi, @Ana", "Até já", "Volto logo"])

    def check_password_login(self, bia):
        """Once a user has a password, logging in requires it. The page's scripts never see the token."""
        before = bia.menu_entry("#leave").text
        bia.menu_entry("#password").click()
        self.assert_accessible(bia, "a dialog")
        password_field, confirmation_field = bia.find_all("#question input[type=password]")
        password_field.send_keys("segredos")
        confirmation_field.send_keys("segredoz", Keys.ENTER)
        bia.wait_until(lambda: bia.find("#question .error").text, "told that the passwords differ")
        confirmation_field.send_keys(Keys.BACKSPACE, "s", Keys.ENTER)
        bia.wait_until_gone("#question")
        bia.wait_until(lambda: bia.menu_entry("#leave").text != before, "a way to log out")
        bia.send_posts("Sou eu")
        bia.wait_for_posts(["Sou eu"])
        bia.expect(
            lambda: bia.run("return document.cookie + JSON.stringify({...localStorage, ...sessionStorage})")
        ).not_to_contain("bib_")
        bia.menu_entry("#leave").click()
        bia.find("#login-name").send_keys("BIA", Keys.ENTER)
        bia.find("#login-yes").click()
        bia.find("#login-password").send_keys("errada", Keys.ENTER)
        bia.wait_until(
            lambda: bia.find("#login-button").is_enabled() and bia.find_all("#login-problem:not(:empty)"),
            "a refusal",
        )
        self.assert_accessible(bia, "login with a password")
        bia.find("#login-password").send_keys("segredos", Keys.ENTER)
        bia.find("#side")

    def check_edit_and_delete(self, bia):
        """Other users see edits and deletions immediately."""
        self.ana = self.person("Ana")
        for person in (self.ana, bia):
            if person is self.ana:
                person.log_in("/#longo")
            person.run("location.hash = '#longo'")
        bia.send_posts("Até amanhã")
        for person in (self.ana, bia):
            person.wait_for_posts(["Até amanhã"])
        bia.find("#text").send_keys(Keys.ARROW_UP)
        bia.find("#text").send_keys(" cedo", Keys.ENTER)
        self.ana.wait_for_posts(["Até amanhã cedo"])
        self.ana.expect(lambda: self.ana.post_actions(self.ana.find_all(".post")[-1])).not_to_contain("edit")
        bia.expect(lambda: bia.post_actions(bia.find_all(".post")[-1])).to_contain("delete")
        self.assert_accessible(bia, "buttons of a post")
        bia.press_action(bia.find_all(".post")[-1], "delete")
        bia.find("#question footer button:last-child").click()
        self.ana.wait_until(
            lambda: not any("Até amanhã" in text for text in self.ana.post_texts()), "it is gone"
        )
        bia.send_posts("Até logo")  # the field has the focus again
        self.ana.wait_for_posts(["Até logo"])

    def check_search_and_topic(self, bia):
        self.page.write("publish", user="Ana", channel="longo", message="terceira aula")
        bia.wait_for_posts(["terceira aula"])
        bia.find("#search-open").click()
        bia.find("#search-text").send_keys("terceira")
        bia.find("#found .exact button")
        self.assert_accessible(bia, "search")
        everywhere = len(bia.find_all("#found .exact button"))
        self.page.write("channel", channel="outro")
        self.page.write("publish", user="Ana", channel="outro", message="terceira vez")
        bia.find("#search-text").send_keys(Keys.ENTER)
        bia.wait_until(lambda: len(bia.find_all("#found .exact button")) == everywhere + 1, "one more")
        bia.find("#search-here").click()
        bia.wait_until(
            lambda: len(bia.find_all("#found .exact button")) == everywhere, "those of this channel"
        )
        bia.find("#found .exact button").click()
        bia.expect_text(".found .text").to_equal("terceira aula")
        bia.find("#topic").click()
        bia.find("#settings")
        bia.driver.switch_to.active_element.send_keys("Conversa longa", Keys.ENTER)
        bia.wait_until_gone("#settings")
        bia.wait_until(lambda: bia.find("#topic").text == "Conversa longa", "the topic")

    def check_private_channels(self, bia):
        """Members see a private channel's posts live, and other users do not see the channel at all."""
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
        bia.wait_for_posts(["Só para nós"])
        dora("publish", channel="equipe", message="Ao vivo")
        dora("message", dst="bia", message="Psiu")
        deleted = dora("message", dst="bia", message="Ops")
        bia.wait_for_posts(["Ao vivo"])
        bia.wait_until(lambda: bia.find("#people .calls").text == "2", "two private messages")
        dora("delete", dst="bia", seq=deleted["seq"])
        bia.wait_until(lambda: bia.find("#people .calls").text == "1", "one less")
        bia.driver.refresh()
        bia.expect_text("#people .calls").to_equal("1")
        self.ana.find("#channels [href='#longo']")
        self.ana.expect_all("#channels [href='#equipe']").to_be_absent()

    def check_channel_administration(self, bia):
        """Members see the owner's changes immediately, even with the page's timers turned off."""
        ana, clube = self.ana, "#channels [href='#clube']"
        ana.menu_entry("#password").click()
        for field in ana.find_all("#question input[type=password]"):
            field.send_keys("segredos")
        ana.find("#question footer button:last-child").click()
        ana.wait_until_gone("#question")
        ana.install_fake_clock()
        ana.driver.refresh()
        ana.find("#channels a")

        bia.find("#new-channel").click()
        bia.find("#channel-private").click()
        self.assert_accessible(bia, "a new channel")
        bia.find("#channel-name").send_keys("clube", Keys.ENTER)
        bia.find(f"{clube}[aria-current]")  # the channel that was open is private too
        bia.find("#private")
        bia.send_posts("Bem-vindas")
        bia.find("#settings-open").click()
        bia.find("#settings")
        bia.run("""
            const send = fetch, later = new Promise((resolve) => (window.answer = resolve));
            fetch = (...request) => later.then(() => send(...request));
        """)  # holds the board's reply until the user is already typing in the next form
        bia.find("#members .add input").send_keys("Ana", Keys.ENTER, Keys.ENTER)
        bia.find("#muted .add input").send_keys("A")
        bia.run("answer()")
        bia.wait_until_gone("#members[inert]")
        bia.driver.switch_to.active_element.send_keys("na", Keys.ENTER, Keys.ENTER)
        bia.find("#muted li")
        self.assert_accessible(bia, "settings of a channel")

        ana.find(f"{clube} svg")
        ana.find(clube).click()
        ana.wait_for_posts(["Bem-vindas"])
        ana.find("#private")
        ana.send_posts("Posso?")
        ana.find("#notice.problem")
        ana.find("#settings-open").click()
        ana.find("#settings")
        ana.expect(lambda: ana.find_all("#settings-form")[0].is_displayed()).to_be_absent()
        ana.expect(lambda: len(ana.find_all("#members li"))).to_equal(2)
        ana.expect(
            lambda: [each for each in ana.find_all("#settings .add") if each.is_displayed()]
        ).to_be_absent()
        ana.find("#settings header button").click()

        bia.find("#muted li button:not(.person)").click()
        bia.wait_until_gone("#muted li")
        ana.find("#text").send_keys(Keys.ENTER)  # the refused text is back in the field
        bia.wait_for_posts(["Posso?"])
        bia.run("arguments[0].focus()", bia.find("#members select"))
        bia.press(Keys.ARROW_DOWN, Keys.ARROW_DOWN, Keys.ENTER)
        bia.wait_until_idle()
        bia.expect_value("#members select").to_equal("membro")
        bia.find("#members select [value=moderador]").click()
        self.check_screen(bia, "change-role")
        bia.confirm()
        ana.wait_until(
            lambda: all("delete" in ana.post_actions(post) for post in ana.find_all(".post")),
            "buttons for the posts of both",
        )
        bia.find("#settings-topic").send_keys("Livros")
        bia.find("#settings-days").send_keys("30", Keys.ENTER)  # No post is that old, so nothing is asked.
        bia.wait_until_gone("#settings")
        ana.wait_until(lambda: ana.find("#topic").text == "Livros", "the topic")

        bia.send_posts("Qual lemos?")
        bia.wait_for_posts(["Qual lemos?"])
        bia.find("#settings-open").click()
        bia.find("#settings-topic").send_keys(" novos", Keys.ENTER)
        bia.wait_until_gone("#settings")
        ana.wait_for_posts(["Qual lemos?"])

        bia.find("#settings-open").click()
        bia.expect_value("#settings-days").to_equal("30")
        bia.find("#members li select + button").click()
        bia.confirm()
        ana.wait_until_gone(clube)
        ana.find("#nothing h2")
        bia.find("#settings-private").click()
        bia.find("#settings-form button:not([type])").click()
        bia.expect_text("#question").to_contain("3")
        bia.confirm()
        ana.wait_for_posts(["Bem-vindas", "Posso?", "Qual lemos?"])
        ana.wait_until_gone(f"{clube} svg")

    def check_second_device(self, bia):
        """Read positions are shared between devices, and a user with the page open is shown as present."""
        bia.find("#people .calls").click()
        bia.wait_for_posts(["Psiu"])
        self.ana.find("#people .here[href='#@bia']")

        def read_position():
            return phone.run(
                "const key = Object.keys(localStorage).find((key) => key.endsWith(' positions/bia'));"
                "return new Map(JSON.parse(localStorage[key] ?? '[]')).get('@dora')?.[1]"
            )

        self.page.write("channel", channel="novidades")
        self.page.write("publish", user="zoe", channel="novidades", message="Ninguém leu")
        phone = self.person("bia", size=(360, 740))
        phone.open()
        phone.find("#login-name").send_keys("bia", Keys.ENTER)
        phone.find("#login-password").send_keys("segredos", Keys.ENTER)
        phone.find("#text")
        phone.wait_until(
            lambda: phone.driver.refresh() or (phone.find("#text") and read_position()),
            "what was read",
            every=3,  # the other device saves every 30 s, and a reload is expensive
        )
        phone.find("#menu").click()
        phone.find("#people .here[href='#@Ana']")
        phone.expect_all("#people .unread").to_be_absent()
        phone.expect_text("#channels [href='#novidades'] .count").to_equal("1")
        phone.driver.switch_to.active_element.send_keys(Keys.ESCAPE)

        bia.menu_entry("#devices-open").click()  # revoke the phone's login
        bia.find("#devices li button")
        self.assert_accessible(bia, "devices")
        before = len(bia.find_all("#devices li"))
        bia.find("#devices li button").click()
        bia.wait_until(lambda: len(bia.find_all("#devices li")) == before - 1, "one device less")
        bia.find("#devices header button").click()
        phone.find("#login-password")  # its event stream is closed
        bia.menu_entry("#leave").click()
        bia.find("#login-name").send_keys("caio", Keys.ENTER)
        bia.find("#text")

    def check_existing_name_needs_confirmation(self, bia):
        """The page asks for confirmation if a name is in use, or differs from one only in case."""
        self.page.write("login", user="Zeca")
        for typed, name in (("zeca", "Zeca"), ("مريم", "مريم")):
            bia.menu_entry("#leave").click()
            bia.find("#login-name").send_keys(typed, Keys.ENTER)
            bia.find("#login-yes").click()
            bia.wait_until(lambda name=name: bia.find("#me bdi").text == name, "the existing name")
            bia.find("#text")

    def check_long_user_list(self, bia):
        """A long user list scrolls by itself, without making the page scroll."""
        for number in range(30):
            self.page.write("login", user=f"aluna {number}")
        bia.driver.refresh()
        bia.find("#filter").send_keys("aluna")
        bia.wait_until(lambda: len(bia.find_all("#people li")) == 30, "all of them")
        self.assertEqual(*bia.run("return [document.scrollingElement.scrollHeight, innerHeight]"))
        bia.find("#filter").send_keys(Keys.ESCAPE)

    def run_admin(self, *arguments):
        run("bulletin-admin", "--data", self.board.folder, *arguments).check_returncode()

    def check_muted_user(self, bia):
        """A user who is muted on the whole board is told when the mute ends."""
        self.run_admin("users", bia.find("#me bdi").text, "mute", "2h")
        bia.find("#channels a").click()
        bia.wait_until(lambda: re.search(r"\d:\d\d", bia.find("#mute-notice").text), "a time")

    def check_accounts_policy(self, bia):
        """A new user is asked to choose a password, and an existing user to enter theirs."""
        bia.menu_entry("#leave").click()
        bia.find("#login-name")
        self.run_admin("policy", "accounts")  # after logout: an open conversation would reload the page
        prompts = []
        for name in ("dora", "novata"):
            bia.find("#login-name").clear()
            bia.find("#login-name").send_keys(name, Keys.ENTER)
            bia.find("#login-password")
            prompts.append(bia.find("#login-problem").text)
        self.assertNotEqual(*prompts)
        bia.find("#login-password").send_keys("segredos", Keys.ENTER)
        bia.find("#side")
