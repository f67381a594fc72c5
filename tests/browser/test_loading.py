"""The page starts although a request for one of its files has failed."""

from tests.browser.base import BrowserCase

COUNT_LOADS = "sessionStorage.loads = Number(sessionStorage.loads ?? 0) + 1"


class LoadingTests(BrowserCase):
    def test_page_reloads_itself_after_a_failed_module_request(self):
        ana = self.person("ana")
        command = ana.driver.execute_cdp_cmd
        command("Network.enable", {})
        command("Page.addScriptToEvaluateOnNewDocument", {"source": COUNT_LOADS})
        command("Network.setBlockedURLs", {"urls": ["*/names/directory.js"]})
        ana.open()
        ana.wait_until(lambda: ana.run("return sessionStorage.loads") == "2", "a reload")

        command("Network.setBlockedURLs", {"urls": []})
        ana.open()
        ana.find("#login-name")
