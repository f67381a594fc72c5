"""An open page reloads once when the board's version changes."""

from selenium.webdriver.common.keys import Keys

from tests.browser.base import BrowserCase
from tests.browser.stand_ins import COUNT_LOADS
from tests.processes.mixed_versions import install_previous_release

ASKED = "return performance.getEntriesByType('resource').some(({ name }) => name.includes('api/reload'))"


class NewBuildTests(BrowserCase):
    def start_as(self, role, version):
        """Restart a role as if another version were installed, or with None, the real one."""
        role.environment = {}
        if version is not None:
            metadata = self.board.folder / version / f"bulletinboard-{version}.dist-info"
            metadata.mkdir(parents=True, exist_ok=True)
            (metadata / "METADATA").write_text(f"Name: bulletinboard\nVersion: {version}\n")
            role.environment = {"PYTHONPATH": str(metadata.parent)}
        role.stop()
        role.start()
        role.wait_ready()

    def test_page_follows_an_upgrade_and_a_rollback_but_not_an_outdated_machine(self):
        web, server = self.page.role, self.board.servers[0]
        self.page.write("channel", channel="geral")
        ana = self.person("ana")
        ana.inject(COUNT_LOADS)
        ana.log_in()
        ana.find("#text")

        def loads():
            return ana.run("return Number(sessionStorage.loads)")

        ana.driver.execute_cdp_cmd("Network.enable", {})
        ana.driver.execute_cdp_cmd("Network.setBlockedURLs", {"urls": ["*/api/publish*", "*/api/about"]})
        ana.find("#text").send_keys("na caixa de saída\num rascunho")
        self.start_as(server, "99")
        self.start_as(web, "99")
        ana.wait_until(lambda: loads() == 2, "a reload for the upgrade")
        ana.driver.execute_cdp_cmd("Network.setBlockedURLs", {"urls": []})
        ana.wait_until(lambda: ana.post_numbers() == [1], "the post from the outbox")

        self.start_as(web, None)
        ana.wait_until(lambda: ana.run(ASKED), "a request for advice")
        self.assertEqual(loads(), 2)

        ana.expect_value("#text").to_equal("um rascunho")
        ana.find("#text").send_keys(Keys.BACKSPACE * len("um rascunho"), Keys.ARROW_UP, "!")
        self.start_as(server, None)
        ana.wait_until(lambda: loads() == 3, "a reload for the rollback")
        ana.wait_for_posts(["na caixa de saída"])
        ana.expect_value("#text").to_equal("na caixa de saída!")  # an unfinished edit

    def test_page_of_the_previous_release_offers_a_reload_for_a_part_that_it_cannot_run(self):
        web = self.page.role
        web.environment = {"PYTHONPATH": str(install_previous_release(self.board.folder / "old"))}
        web.stop()
        web.start()
        web.wait_ready()
        ana = self.person("ana")
        ana.log_in()
        ana.menu_entry("#keys-open").click()  # an open dialog postpones the reload
        self.start_as(web, None)
        ana.run("document.getElementById('open-trash').click()")
        ana.expect_text("#question footer button:not(.plain)").to_equal("Recarregar")
