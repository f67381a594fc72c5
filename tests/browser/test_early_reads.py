"""What a user sees before the page has loaded the board."""

from tests.browser.base import SAVE_NOW, STORED, BrowserCase
from tests.browser.page_contents import IN_VIEW
from tests.browser.relay import Relay
from tests.browser.stand_ins import HOLD_OPERATION

WATCH_FOR_INSULT = """
    new MutationObserver(() => {
        window.sawInsult ||= document.body?.innerText.includes('ofensa');
    }).observe(document, { childList: true, subtree: true });
"""
"""Notes whether the text was ever shown."""
REPLACE_SETTINGS = """{
    const send = fetch;
    const isOwnSettings = (url) => String(url).includes('api/settings') && String(url).includes('mine');
    let requests = 0;
    window.fetch = async (url, options) => (isOwnSettings(url) && ++requests && %s) || send(url, options);
}"""
"""Replaces the reply to a request for the user's settings with an expression's value, unless that is false."""
WITHOUT_BATCH = """{
    const send = fetch;
    window.fetch = (url, options) => send(String(url).replace('api/batch', 'api/unknown'), options);
}"""
"""Makes the web role look like an older one, so that each read is a request that a test can delay."""
REQUESTS = r"return performance.getEntries().flatMap(({ name }) => name.match(/api\/(\w+)/)?.[1] ?? [])"
PLAIN_HTTP = "Object.defineProperty(window, 'isSecureContext', { value: false });"
"""Turns off the offline copy, as on a board without HTTPS."""


class EarlyReadTests(BrowserCase):
    def setUp(self):
        super().setUp()
        self.tokens = {
            user: self.page.write("login", user=user, password="segredos")["token"]
            for user in ("ana", "bia", "caio")
        }
        self.write("ana", "channel", channel="geral")
        self.write("bia", "publish", channel="geral", message="ofensa")
        self.write("caio", "publish", channel="geral", message="bom dia")
        self.ana = self.person("ana")

    def write(self, user, operation, **fields):
        return self.page.write(operation, user=user, token=self.tokens[user], **fields)

    def block(self):
        self.write("ana", "set", setting="bloqueado", which="bia", value=True)

    def visit(self):
        ana = self.ana
        ana.log_in_with_password("segredos", "/#geral")
        ana.wait_until(lambda: "bom dia" in ana.page_text(), "the posts")
        for text in "bom dia", f'"{ana.page.address}/"':
            ana.expect(lambda: ana.run(SAVE_NOW + STORED)).to_contain(text)
        ana.driver.get("about:blank")

    def come_back(self, script="", path="/#geral", *, has_batch=False):
        self.ana.inject(script if has_batch else WITHOUT_BATCH + script)
        self.ana.open(path)

    def release_after(self, operation):
        has_reply = "return performance.getEntries().some(({ name }) => name.includes(arguments[0]))"
        self.ana.wait_until(lambda: self.ana.run(has_reply, f"api/{operation}"), operation)
        self.ana.wait_until_idle()
        self.ana.run("release()")

    def test_repeated_visit_reads_in_one_batch_and_follows_what_another_device_did(self):
        ana = self.ana
        self.visit()
        self.block()
        for seq in range(3, 70):
            self.write("caio", "publish", channel="geral", message=f"post {seq}")
        self.write("ana", "set", setting="lido", which="geral", value=65)
        self.come_back(PLAIN_HTTP + WATCH_FOR_INSULT, has_batch=True)
        ana.expect(lambda: ana.run(IN_VIEW)).to_contain("post 66")
        ana.wait_until_idle()
        requests = set(ana.run(REQUESTS))
        self.assertEqual(requests & {"batch", "settings", "channels", "find_people", "unread"}, {"batch"})
        self.assertIs(ana.run("return window.sawInsult"), False)
        self.write("caio", "publish", channel="geral", message="ao vivo")
        ana.expect(ana.page_text).to_contain("ao vivo")

    def test_position_from_another_device_wins_although_it_overtakes_the_history(self):
        self.visit()
        for seq in range(3, 120):
            self.write("bia", "publish", channel="geral", message=f"post {seq}")
        self.write("ana", "set", setting="lido", which="geral", value=115)
        self.come_back(PLAIN_HTTP + HOLD_OPERATION % "history")
        self.release_after("unread")
        self.ana.wait_until_idle()
        self.ana.expect(lambda: self.ana.run(IN_VIEW)).to_contain("post 116")

    def test_position_from_another_device_wins_although_the_offline_copy_came_first(self):
        self.visit()
        for seq in range(3, 70):
            self.write("bia", "publish", channel="geral", message=f"post {seq}")
        self.write("ana", "set", setting="lido", which="geral", value=65)
        self.come_back(HOLD_OPERATION % "unread")
        self.ana.find("#channels a")  # from the copy
        self.release_after("history")
        self.ana.wait_until_idle()
        self.ana.expect(lambda: self.ana.run(IN_VIEW)).to_contain("post 66")

    def test_block_from_another_device_folds_posts_at_once(self):
        self.visit()
        self.block()
        # Posts don't need the counts, so those never come.
        self.come_back(
            PLAIN_HTTP + WATCH_FOR_INSULT + HOLD_OPERATION % "unread" + HOLD_OPERATION % "settings"
        )
        self.release_after("history")
        self.ana.find(".folded-post")
        self.assertIs(self.ana.run("return window.sawInsult"), False)

    def test_stalled_settings_do_not_withhold_posts(self):
        self.visit()
        self.block()
        stall = "requests <= 2 && new Promise(() => {})"
        self.come_back(PLAIN_HTTP + WATCH_FOR_INSULT + REPLACE_SETTINGS % stall)
        self.ana.find(".folded-post")
        self.assertIs(self.ana.run("return window.sawInsult"), False)

    def test_refused_settings_do_not_unfold_posts(self):
        self.visit()
        self.block()
        self.ana.inject(PLAIN_HTTP + WATCH_FOR_INSULT)
        refusal = "!window.works && Response.json({ status: 'erro', erro: 'sem_permissao' }, { status: 403 })"
        self.come_back("window.release = () => (window.works = true);" + REPLACE_SETTINGS % refusal)
        self.release_after("history")
        self.write("caio", "publish", channel="geral", message="de novo")
        self.ana.find(".folded-post")
        self.assertIs(self.ana.run("return window.sawInsult"), False)

    def test_report_is_folded_although_the_offline_copy_predates_the_block(self):
        self.visit()
        self.block()
        self.write("bia", "report", channel="geral", seq=2, reason="ofensa")
        self.come_back(HOLD_OPERATION % "settings", "/#/reports")
        self.release_after("reports")
        self.ana.find("#reports summary")

    def test_offline_start_folds_posts_at_once(self):
        self.ana.page = relay = Relay(self.page)
        self.addCleanup(relay.stop)
        self.block()
        self.visit()
        relay.cut()
        self.come_back(WATCH_FOR_INSULT)
        self.ana.find(".folded-post")
        self.assertIs(self.ana.run("return window.sawInsult"), False)

    def test_slow_first_load_leaves_the_focus_in_the_search(self):
        ana = self.ana
        self.come_back(HOLD_OPERATION % "unread")
        ana.log_in_with_password("segredos", "/#geral")
        ana.find("#search-open").click()
        ana.press("bom")
        ana.run("release()")
        ana.find("#text")
        ana.press(" dia")
        typed = [ana.find(field).get_property("value") for field in ("#search-text", "#text")]
        self.assertEqual(typed, ["bom dia", ""])
