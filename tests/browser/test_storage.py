"""Tests of drafts, pending posts and logins in the browser's storage."""

import json
import subprocess
import tempfile
from pathlib import Path

from selenium.webdriver.common.keys import Keys
from twisted.trial.unittest import SynchronousTestCase

from tests.browser.base import BrowserCase
from tests.browser.driver import Person, WebRole
from tests.equipment.torture.cluster import ProcessCluster
from tests.equipment.torture.waiting import until
from tests.support.optional import CHROMEDRIVER, CHROMIUM, NGINX, skip_reason

NGINX_CONFIG = """
daemon off;
pid pid;
error_log error.log;
events {{}}
http {{
  access_log off;
  client_body_temp_path .; proxy_temp_path .; fastcgi_temp_path .; uwsgi_temp_path .; scgi_temp_path .;
  proxy_buffering off;
  server {{
    listen {address};
    location /a/ {{ proxy_pass {a}/; proxy_set_header Host $http_host; }}
    location /b/ {{ proxy_pass {b}/; proxy_set_header Host $http_host; }}
    location /strict/ {{ proxy_pass {a}/; proxy_set_header Host $http_host; client_max_body_size 1k; }}
    location /locked/ {{
      proxy_pass {a}/; proxy_set_header Host $http_host; auth_basic board; auth_basic_user_file passwords;
    }}
    location /forgetful/ {{ proxy_pass {a}/; }}
  }}
}}
"""

PRESS_ENTER = """
const [target, properties] = arguments;
target.dispatchEvent(new KeyboardEvent('keydown', {key: 'Enter', bubbles: true, ...properties}));
"""

DUMP_STORAGE = (
    "return JSON.stringify([{...localStorage}, {...sessionStorage}, document.cookie, location.href])"
)
READ_BY_ANA = "return Object.entries(localStorage).find(([key]) => key.endsWith(' positions/ana'))?.[1] ?? ''"

FILL_STORAGE = """
let size = 2 ** 20;
for (let number = 0; size; number += 1) {
  try {
    localStorage['other ' + number] = 'x'.repeat(size);
  } catch {
    size = size >> 1;
  }
}
"""
"""Fills localStorage, as another page on the same host might."""


class CookieBlockingPerson(Person):
    """A user who blocks cookies, which makes Chromium block all storage."""

    def start_browser(self, language):
        preferences = Path(self.profile) / "Default/Preferences"
        preferences.parent.mkdir()
        preferences.write_text(json.dumps({"profile": {"default_content_setting_values": {"cookies": 2}}}))
        return super().start_browser(language)


class WritingCase(BrowserCase):
    full_browser = False

    def setUp(self):
        super().setUp()
        for channel in ("geral", "jogos"):
            self.page.write("channel", channel=channel)
        self.ana = self.person("ana", language="en", full_browser=self.full_browser)
        self.ana.log_in("/#geral")
        self.ana.find("#text")

    def paste(self, text):
        script = "arguments[0].value = arguments[1]; arguments[0].dispatchEvent(new Event('input'))"
        self.ana.run(script, self.ana.find("#text"), text)

    def draft(self):
        return self.ana.find("#text").get_property("value")

    def open_channel(self, channel):
        self.ana.run("location.hash = arguments[0]", channel)
        self.ana.wait_until(lambda: self.ana.find("#title").text == f"#{channel}", channel)


class DraftTests(WritingCase):
    full_browser = True

    def test_each_tab_has_its_own_draft(self):
        ana, long = self.ana, "Uma carta comprida"
        ana.find("#text").send_keys(long)
        first = ana.driver.current_window_handle
        ana.open_tab()
        ana.open("/#geral")
        ana.find("#text")
        self.ana.expect(self.draft).to_remain("")
        ana.send_posts("Rápido")
        ana.wait_for_posts(["Rápido"])
        second = ana.driver.current_window_handle

        ana.driver.switch_to.window(first)
        self.ana.expect(self.draft).to_equal(long)
        self.open_channel("jogos")
        self.ana.expect(self.draft).to_remain("")
        self.open_channel("geral")
        self.ana.expect(self.draft).to_equal(long)
        ana.driver.refresh()
        self.ana.expect(self.draft).to_equal(long)

        ana.driver.close()  # the other tab inherits it
        ana.driver.switch_to.window(second)
        self.open_channel("jogos")
        self.open_channel("geral")
        ana.wait_until(lambda: self.draft() == long, "the draft of the closed tab")
        ana.find("#text").send_keys(Keys.ENTER)
        ana.wait_for_posts([long])
        ana.driver.refresh()
        self.ana.expect(self.draft).to_remain("")


class WritingTests(WritingCase):
    def test_text_is_posted_verbatim_and_ime_enter_does_not_send(self):
        """Indentation is preserved. In an input method, Enter only confirms the chosen characters."""
        ana, code = self.ana, "    if ready:\n        go()\n"
        self.paste(code)
        field = ana.find("#text")
        field.send_keys(Keys.ENTER)
        shown = code.removesuffix("\n")
        ana.wait_for_posts([shown])
        (post,) = self.page.write("history", channel="geral")["messages"]
        self.assertEqual(post["message"], code)
        field.send_keys("   ", Keys.ENTER)  # nothing to post
        field.clear()
        field.send_keys("こんにちは")
        for confirmed in ({"keyCode": 229}, {"isComposing": True}):  # in Safari, and in other browsers
            ana.run(PRESS_ENTER, field, confirmed)
            self.ana.expect(self.draft).to_remain("こんにちは")
        ana.run(PRESS_ENTER, field, {"keyCode": 13})
        ana.wait_for_posts(["こんにちは"])
        ana.expect(ana.post_texts).to_equal([shown, "こんにちは"])
        self.check_posting_works_when_storage_is_full()

    def check_posting_works_when_storage_is_full(self):
        """Posts are also queued while the board is down."""
        ana = self.ana
        ana.run(FILL_STORAGE)
        ana.send_posts("Cabe?")
        ana.wait_for_posts(["Cabe?"])
        self.assertEqual(ana.console_errors(), [])
        self.board.broker.kill()
        ana.send_posts("Espera")
        ana.find(".waiting")
        blocks_unload = "return !dispatchEvent(new Event('beforeunload', {cancelable: true}))"
        self.assertTrue(ana.run(blocks_unload), "the browser asks before it forgets a post")
        self.board.broker.start()
        ana.wait_for_posts(["Cabe?", "Espera"])
        ana.wait_until(lambda: not ana.run(blocks_unload), "the reply, which may follow the post's event")


class BlockedStorageTests(BrowserCase):
    def test_page_works_when_storage_is_blocked(self):
        """Only passwords need cookies. The page explains that instead of locking the user out."""
        self.page.write("channel", channel="geral")
        bia = CookieBlockingPerson(self.page, "bia", full_browser=True)
        self.addCleanup(bia.quit)
        bia.log_in("/#geral")
        bia.send_posts("Sem memória")
        bia.wait_for_posts(["Sem memória"])
        bia.menu_entry("#password").click()
        for field in bia.find_all("#question input[type=password]"):
            field.send_keys("um segredo")
        bia.find("#question footer button:last-child").click()
        bia.wait_until(lambda: bia.find("#question .error").text, "the reason")
        self.assertEqual(self.page.write("login", user="bia")["status"], "sucesso")  # she has no password
        self.assertEqual(bia.console_errors(), [])


class LogoutTests(BrowserCase):
    def submit_login(self, person, name, password=None):
        person.find("#login-name").send_keys(name, Keys.ENTER)
        if password:
            person.find("#login-password").send_keys(password, Keys.ENTER)
        person.find("#text")

    def test_logout_applies_to_all_tabs_and_leaves_no_data(self):
        """Logout is immediate even while the board is down. The page first warns about unsent text."""
        self.page.write("channel", channel="geral")
        self.page.write("login", user="bia")
        token = self.page.write("login", user="ana", password="segredo")["token"]
        self.page.write("channel", channel="surpresa", user="ana", token=token)
        private = {"setting": "privado", "value": True}
        self.page.write("set", channel="surpresa", user="ana", token=token, **private)
        ana = self.person("ana", language="en", full_browser=True)
        ana.open()
        self.submit_login(ana, "ana", "segredo")
        first = ana.driver.current_window_handle
        ana.open_tab()
        ana.open("/#surpresa")
        ana.find("#private")
        ana.find("#text").send_keys("Não conte a ninguém")
        second = ana.driver.current_window_handle
        ana.driver.switch_to.window(first)
        ana.run("location.hash = '#@bia'")
        ana.wait_until(lambda: ana.find("#title").text == "bia", "a private conversation")
        ana.send_posts("Está na escuta?")
        ana.wait_for_posts(["Está na escuta?"])

        self.board.broker.kill()
        ana.send_posts("Adivinha")
        ana.find("#text").send_keys("Um segredo pela met")
        ana.menu_entry("#leave").click()
        ana.find("#question")
        ana.find("#question .plain").click()  # stay
        ana.wait_until_gone("#question")
        ana.expect_value("#text").to_equal("Um segredo pela met")
        ana.menu_entry("#leave").click()
        ana.find("#question footer button:last-child").click()
        for tab in (first, second):
            ana.driver.switch_to.window(tab)
            ana.find("#login-name")
            stored = ana.run(DUMP_STORAGE)
            for word in ("bia", "surpresa", "segredo", "Adivinha", "conte", "%40"):
                self.assertNotIn(word, stored)
        self.board.broker.start()
        ana.wait_until(lambda: "ana" not in ana.run(DUMP_STORAGE), "the login has ended")
        logins = self.page.write("settings", user="ana", token=token)["settings"]["ficha"]
        self.assertEqual(len(logins), 1)  # only the test's own login remains
        ana.find("#login-name").send_keys("ana", Keys.ENTER)
        ana.find("#login-password")

    def test_login_with_a_password_survives_cleared_storage(self):
        """Safari clears storage after seven days without a visit, but keeps the cookies that a server set."""
        self.page.write("login", user="ana", password="um segredo")
        self.page.write("channel", channel="geral")
        ana = self.person("ana")
        ana.log_in_with_password("um segredo", "/#geral")
        ana.wait_until(lambda: "user=ana" in ana.run("return document.cookie"), "a cookie")
        ana.open("/icon.svg")
        ana.run("localStorage.clear(); sessionStorage.clear()")
        ana.open("/#geral")
        ana.send_posts("Voltei")
        ana.wait_for_posts(["Voltei"])

    def test_read_positions_survive_cleared_storage(self):
        """Safari clears storage after seven days without a visit. Posts that came since still count as unread."""
        self.page.write("login", user="ana")
        for text in ("um", "dois"):
            self.page.write("channel", channel="avisos")
            self.page.write("publish", user="bia", channel="avisos", message=text)
        self.page.write("message", user="bia", dst="ana", message="Oi")
        ana = self.person("ana", full_browser=True)
        ana.log_in("/#@bia")
        ana.wait_for_posts(["Oi"])
        ana.wait_until(lambda: "@bia" in ana.run(READ_BY_ANA), "it counts as read")
        ana.run("location.hash = '#avisos'")
        ana.wait_for_posts(["um", "dois"])
        ana.open_tab()  # hiding the page makes it save its read positions
        ana.open("/icon.svg")
        ana.wait_until(lambda: "avisos=2" in ana.run("return document.cookie"), "a cookie")
        ana.driver.switch_to.window(ana.driver.window_handles[0])
        ana.open("/icon.svg")
        ana.run("localStorage.clear(); sessionStorage.clear()")
        for _ in range(3):
            self.page.write("publish", user="bia", channel="avisos", message="novo")
        self.page.write("channel", channel="outro")
        ana.open("/#outro")
        ana.wait_until(lambda: ana.find("#channels [href='#avisos'] .count").text == "3", "three new posts")
        ana.wait_until(lambda: not ana.find_all("#people .unread"), "the private message counts as read")
        ana.expect_text("#me bdi").to_equal("ana")


class TwoBoardsTests(SynchronousTestCase):
    skip = skip_reason(CHROMIUM, CHROMEDRIVER, NGINX)
    timeout = 300

    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="bulletin-browser-")
        self.addCleanup(folder.cleanup)
        self.boards, self.pages = [], []
        for name in ("a", "b"):
            board = ProcessCluster(Path(folder.name) / name, servers=1)
            self.addCleanup(board.destroy)
            self.boards.append(board)
            self.pages.append(WebRole(board))
            board.start()
            self.pages[-1].write("channel", channel="geral")
        self.address = f"http://127.0.0.1:{self.boards[0].base + 39}"
        addresses = {"address": self.address.removeprefix("http://")}
        addresses |= {name: page.address for name, page in zip("ab", self.pages, strict=True)}
        (Path(folder.name) / "nginx.conf").write_text(NGINX_CONFIG.format(**addresses))
        (Path(folder.name) / "passwords").write_text("turma:{PLAIN}segredo\n")
        Path(folder.name).chmod(0o755)  # the workers of nginx give up root
        proxy = subprocess.Popen([NGINX.path, "-p", folder.name, "-c", "nginx.conf"])
        self.addCleanup(proxy.wait)
        self.addCleanup(proxy.terminate)
        self.ana = Person(self, "ana", full_browser=True)
        self.addCleanup(self.ana.quit)

    def test_page_behind_basic_authentication_can_be_installed(self):
        ana = self.ana
        until(lambda: self.is_reachable("/a/icon.svg"), "nginx answers")
        ana.driver.get(self.address.replace("//", "//turma:segredo@") + "/locked/icon.svg")
        ana.log_in("/locked/")
        ana.wait_until(lambda: ana.find_all("link[rel=manifest]"), "a manifest")
        found = ana.driver.execute_cdp_cmd("Page.getInstallabilityErrors", {})
        self.assertEqual(found, {"installabilityErrors": []})
        self.check_post_that_is_too_large_for_the_proxy_is_given_back_and_does_not_block_the_next()

    def check_post_that_is_too_large_for_the_proxy_is_given_back_and_does_not_block_the_next(self):
        ana, text = self.ana, "x" * 2000
        ana.log_in("/strict/")
        field = ana.find("#text")
        ana.run("arguments[0].value = arguments[1]", field, text)
        field.send_keys(Keys.ENTER)
        ana.expect_text("#notice.problem").to_contain("proxy")
        ana.expect(lambda: field.get_property("value")).to_equal(text)
        field.clear()
        ana.send_posts("Mais curta")
        ana.wait_for_posts(["Mais curta"])

    def test_boards_on_one_host_share_no_browser_state(self):
        """The two boards are served under different paths, and the user has the same name on both."""
        ana, (on_a, on_b) = self.ana, self.pages
        first = ana.driver.current_window_handle

        # Storage keys of the old format, without the path, are adopted by the first board that is opened.
        until(lambda: self.is_reachable("/a/icon.svg"), "nginx answers")
        old = {
            "name": "ana",
            "read/ana": json.dumps({"#geral": 0}),
            "draft/ana/#geral": "meio escrito",
            "waiting/ana/1:1": json.dumps({"id": "1:1", "to": "#geral", "text": "esperava", "time": 1}),
        }
        ana.run(
            "for (const [key, text] of Object.entries(arguments[0])) localStorage['bulletin/' + key] = text",
            old,
        )
        ana.open("/a/")
        ana.wait_until(
            lambda: ana.find("#title").text == "#geral", "the conversation of the post that waited"
        )
        ana.expect_value("#text").to_equal("esperava\nmeio escrito")
        ana.expect(ana.post_texts).to_be_absent()
        ana.find("#text").clear()
        ana.find("#text").send_keys(" ", Keys.BACKSPACE)

        ana.open_tab()
        ana.open("/b/")
        ana.find("#login-name").send_keys("ana", Keys.ENTER)
        ana.find("#text")
        on_b.write("publish", user="bia", channel="geral", message="só na B")
        ana.wait_for_posts(["só na B"])
        second = ana.driver.current_window_handle

        ana.driver.switch_to.window(first)
        on_a.role.kill()
        ana.send_posts("só na A")
        ana.find(".waiting")
        ana.driver.switch_to.window(second)
        ana.send_posts("também na B")
        ana.wait_for_posts(["só na B", "também na B"])
        ana.expect(lambda: len(ana.post_texts())).to_equal(2)
        on_a.role.start()
        ana.driver.switch_to.window(first)
        ana.wait_for_posts(["só na A"])
        ana.expect(ana.post_texts).to_equal(["só na A"])

        for tab, password in ((first, "segredo A"), (second, "segredo B")):
            ana.driver.switch_to.window(tab)
            ana.menu_entry("#password").click()
            for field in ana.find_all("#question input[type=password]"):
                field.send_keys(password)
            ana.find("#question footer button:last-child").click()
            ana.wait_until_gone("#question")
        for tab in (first, second):  # one login doesn't end the other
            ana.driver.switch_to.window(tab)
            ana.driver.refresh()
            ana.send_posts("Ainda aqui")
            ana.wait_for_posts(["Ainda aqui"])
        ana.menu_entry("#leave").click()
        ana.find("#login-name")
        ana.driver.switch_to.window(first)
        ana.driver.refresh()
        ana.find("#text")

        ana.open("/forgetful/")  # this proxy hides the address that the browser uses
        ana.find("#login-name").send_keys("bia", Keys.ENTER)
        ana.wait_until(lambda: "Host" in ana.find("#login-problem").text, "what the proxy must pass on")

    def is_reachable(self, path):
        self.ana.open(path)
        return self.ana.run("return document.contentType") == "image/svg+xml"
