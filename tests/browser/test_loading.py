"""The page starts although a request for one of its files has failed, and can be installed as an app."""

from selenium.webdriver.common.action_chains import ActionChains
from selenium.webdriver.common.keys import Keys

from tests.browser.base import BrowserCase
from tests.browser.stand_ins import COUNT_LOADS

WATCH_FILTER = """
    window.filterWasVisible = false;
    new MutationObserver(() => (filterWasVisible ||= document.getElementById('filter').checkVisibility()))
        .observe(document.body, { subtree: true, attributes: true });
"""
HOLD_UNREAD = """
    const [send, released] = [fetch, new Promise((resolve) => (window.release = resolve))];
    window.fetch = async (url, options) => {
        if (String(url).includes('api/unread')) await released;
        return send(url, options);
    };
"""
HAS_TABS_ON_ARRIVAL = """
    location.hash = arguments[0];
    await new Promise((resolve) => addEventListener('hashchange', resolve));
    return document.getElementById('space-tabs').checkVisibility();
"""


class LoadingTests(BrowserCase):
    def test_page_reloads_itself_after_a_failed_module_request(self):
        ana = self.person("ana")
        command = ana.driver.execute_cdp_cmd
        command("Network.enable", {})
        command("Page.addScriptToEvaluateOnNewDocument", {"source": COUNT_LOADS})
        command("Network.setBlockedURLs", {"urls": ["*.bundle.js"]})
        ana.open()
        ana.wait_until(lambda: ana.run("return sessionStorage.loads") == "2", "a reload")

        command("Network.setBlockedURLs", {"urls": []})
        ana.log_in()

        command("Network.setBlockedURLs", {"urls": ["*.admin.*.js"]})
        ana.run("document.getElementById('open-people').click()")
        ana.find("#question button:not(.plain)").click()
        ana.wait_until(lambda: ana.run("return sessionStorage.loads") == "4", "a reload on request")

    def test_filter_does_not_flash_before_there_is_anything_to_find(self):
        ana = self.person("ana")
        ana.open()
        field = ana.find("#login-name")
        ana.run(WATCH_FILTER)
        field.send_keys("ana\n")
        ana.find("#alone:not(:empty)")
        self.assertFalse(ana.run("return filterWasVisible"))

    def test_slow_load_leaves_the_menu_open(self):
        self.page.write("channel", channel="geral")
        ana = self.person("ana")
        ana.open()
        ana.run(HOLD_UNREAD)
        ana.find("#login-name").send_keys("ana\n")
        entry = ana.menu_entry("#leave")
        self.assertIsNone(ana.first_visible("#text"))
        ana.run("release()")
        ana.find("#text")
        ana.expect(entry.is_displayed).to_be_true()

    def test_tabs_of_a_space_come_and_go_with_its_channel(self):
        self.page.write("channel", channel="geral")
        token = self.page.write("login", user="dora", password="segredo")["token"]
        self.page.write("create_space", user="dora", token=token, space="7A")
        dora = self.person("dora")
        dora.log_in_with_password("segredo", "/#geral")
        dora.find("#spaces li")
        self.assertEqual([dora.run(HAS_TABS_ON_ARRIVAL, place) for place in ("#7A", "#geral")], [True, False])

    def test_topic_that_is_typed_while_its_dialog_loads_is_not_posted(self):
        self.page.write("channel", channel="geral")
        ana = self.person("ana")
        ana.log_in()
        command = ana.driver.execute_cdp_cmd
        command("Network.enable", {})
        command("Network.setBypassServiceWorker", {"bypass": True})
        command("Fetch.enable", {"patterns": [{"urlPattern": "*.channels.settings.*"}]})  # holds the download
        ana.find("#topic").click()
        ActionChains(ana.driver).send_keys("Provas", Keys.ENTER).perform()
        self.assertIsNone(ana.first_visible("#settings"))
        command("Fetch.disable", {})
        ana.find("#settings-topic").send_keys(Keys.ESCAPE)
        ana.wait_until_gone("#settings")
        ana.find("#text").send_keys("oi", Keys.ENTER)
        posts = ana.wait_until(lambda: self.page.write("history", channel="geral")["messages"], "a post")
        self.assertEqual([post["message"] for post in posts], ["oi"])


class InstallationTests(BrowserCase):
    def test_page_can_be_installed_as_an_app(self):
        bia = self.person("bia", full_browser=True)
        bia.log_in()
        bia.wait_until(lambda: bia.find_all("link[rel=manifest]"), "a manifest")
        found = bia.driver.execute_cdp_cmd("Page.getInstallabilityErrors", {})
        self.assertEqual(found, {"installabilityErrors": []})
        self.assertEqual(bia.console_errors(), [])
