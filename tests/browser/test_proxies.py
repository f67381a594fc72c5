"""The page behind each of the misbehaving proxies."""

import html

from tests.browser.base import BrowserCase
from tests.support.proxies import CASES, SUSPECT, Outcome, Proxy, Request, firewall

TAKE_DRAFT = """
    const field = document.getElementById('text');
    const { value } = field;
    field.value = '';
    field.dispatchEvent(new Event('input', { bubbles: true }));
    return value;
"""
SEND_AT_ONCE = """
    for (const text of arguments) {
        document.getElementById('text').value = text;
        document.getElementById('composer').requestSubmit();
    }
"""


class ProxyTests(BrowserCase):
    def setUp(self):
        super().setUp()
        self.page.write("login", user="bia")
        self.page.write("channel", user="bia", channel="geral")
        self.proxy = Proxy(self.page.address)
        self.addCleanup(self.proxy.stop)
        self.ana = self.person("ana", language="en")
        self.ana.page = self.proxy
        self.ana.log_in("/#geral")
        self.ana.set_viewport(390, 700)
        self.expected = []

    def send(self, *texts):
        self.ana.wait_for_channels()
        self.ana.find("#text")
        self.ana.run(SEND_AT_ONCE, *texts)

    def assert_posted(self, *texts):
        self.expected += texts
        self.ana.wait_for_posts(list(texts))
        posts = self.page.write("history", channel="geral", limit=100)["messages"]
        self.assertEqual([post["message"] for post in posts], self.expected)

    def test_waiting_posts_and_threads_can_be_cancelled(self):
        """After a 502 the post may have arrived, and a 429 keeps it waiting."""
        ana = self.ana
        self.proxy.use(firewall(lambda request: request.answer(502 if request.is_first_suspect else 429)))
        self.send(SUSPECT, "never tried", "the last")
        ana.driver.refresh()
        ana.find(".waiting .cancel")
        self.check_screen(ana, "waiting-posts")
        ana.find(".waiting + .waiting .cancel").click()
        self.assertEqual(ana.run(TAKE_DRAFT), "never tried")
        ana.wait_until(lambda: len(ana.find_all(".waiting")) == 2, "two waiting posts")
        ana.expect_all("#notice.problem").to_be_absent()
        ana.find(".waiting .cancel").click()
        ana.find("#notice.problem")
        self.assertEqual(ana.run(TAKE_DRAFT), SUSPECT)
        self.assert_posted("the last")

        ana.run("return document.getElementById('files')").send_keys(html.__file__)  # any small file
        ana.find("#attached li")
        ana.wait_until_gone("#attached progress")
        self.send(SUSPECT)
        ana.wait_until_gone("#notice.problem")  # which moves the button
        ana.find(".waiting .cancel").click()
        ana.find("#attached li")
        self.send("with the file")
        ana.wait_until(lambda: len(ana.post_numbers()) == 2, "the post with the returned file")
        self.assertEqual(len(self.page.write("history", channel="geral")["messages"][-1]["arquivos"]), 1)

        token = self.page.write("login", user="caio", password="segredos")["token"]
        self.page.write("channel", token=token, channel="forum")
        self.page.write("set", token=token, channel="forum", setting="fios", value=True)
        ana.open("/#forum")
        ana.find("#threads")
        ana.find("#ask-title").send_keys("Why?")
        ana.find("#text").send_keys(SUSPECT)
        ana.find("#ask-send").click()
        button = ana.find("#threads .cancel")
        self.check_screen(ana, "waiting-thread")
        button.click()
        self.assertEqual(ana.run(TAKE_DRAFT), SUSPECT)
        ana.wait_until_gone("#threads .waiting")

    def test_table(self):
        for case in CASES:
            self.check(case)

    def check(self, case):
        ana, texts = self.ana, [f"{SUSPECT} {case.name}", f"after {case.name}"]
        self.proxy.use(case.behave)
        if case.outcome is Outcome.POLLED:
            ana.driver.refresh()
        self.send(*texts)
        if case.outcome is Outcome.RETURNED:
            self.assertEqual(ana.wait_until(lambda: ana.run(TAKE_DRAFT), case.name), texts.pop(0))
            ana.wait_until(lambda: case.cause in ana.find("#notice.problem").text, case.name)
        elif case.outcome is Outcome.HELD:
            ana.find("#proxy-login")
            self.assertEqual(len(ana.find_all(".waiting")), 2, case.name)
            if case.name == "login 401":
                self.check_screen(ana, "proxy-login")
            ana.run("window.reload = document.querySelector('#proxy-login button')")
            self.proxy.use(Request.forward)
            ana.run("window.reload.click()")  # a retry may have removed the banner by now
            ana.wait_until(lambda: ana.run("return !window.reload"), "the reload")
        self.assert_posted(*texts)
        if case.pause:
            first, second = self.proxy.suspect_times
            self.assertGreaterEqual(second - first, case.pause, case.name)
