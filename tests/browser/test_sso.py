"""Browsers log in through npm's oidc-provider. It is on 127.0.0.1 and the board on localhost: two sites."""

import json
import os
import subprocess
import tempfile
from pathlib import Path
from urllib.error import HTTPError

from selenium.webdriver.common.keys import Keys

from bulletin.cli.admin.sso_secret_probe import probe_login
from bulletin.core.errors import Reason
from tests.browser.base import BrowserCase
from tests.browser.driver import WebRole
from tests.browser.other_browsers import FirefoxPerson
from tests.browser.relay import Relay
from tests.browser.started_board import BULLETIN, ROOT
from tests.equipment.torture.cluster import ProcessCluster, RoleProcess
from tests.equipment.torture.waiting import until
from tests.support.optional import FIREFOX, GECKODRIVER, NODE, OIDC_PROVIDER, require

SECRET = "s3cret with +/%:"
JOIN_KEY, RESET_KEY = "j" * 22, "r" * 22


class SsoCase(BrowserCase):
    """Starts an invite-only board with a provider, and two web roles behind one address."""

    def setUp(self):
        require(NODE, OIDC_PROVIDER)
        folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="bulletin-browser-")))
        self.board = ProcessCluster(folder)
        self.addCleanup(self.board.destroy)
        self.webs = WebRole(self.board), WebRole(self.board, 15)
        self.board.roles[-1] = RoleProcess("web2", self.webs[1].role.arguments, self.board.base + 16, folder)
        for role in self.board.roles[-2:]:
            role.environment["BULLETIN_SSO_SECRET"] = SECRET
        self.api, self.page = self.webs[0], Relay(self.webs[0])
        self.addCleanup(self.page.stop)
        self.page.address = self.page.address.replace("127.0.0.1", "localhost")
        command = [NODE.path, ROOT / "tests/browser/oidc_provider.js", f"{self.page.address}/", SECRET]
        self.provider = self.enterContext(
            subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        )
        self.addCleanup(self.provider.kill)
        self.board.start()
        self.issuer = next(line.split()[1] for line in self.provider.stdout if line.startswith("issuer "))
        self.root, self.ana = (
            self.api.write("login", user=user, password="segredo")["token"] for user in ("root", "ana")
        )
        self.admin("user", "root", "admin")
        self.api.write("set", token=self.root, setting="pagina", value=self.page.address)
        self.api.write("set", token=self.root, setting="politica", value="convite")
        self.api.write("channel", token=self.root, channel="geral")
        (shown,) = self.admin("sso", "setup", self.issuer, "board", "--label", "Escola")
        self.assertEqual(shown["redirect_uri"], f"{self.page.address}/")

    def admin(self, *words, status=0):
        server = next(each for each in self.board.servers if each.alive)
        command = [*BULLETIN, *words, "--json", "--data", self.board.data(server)]
        environment = os.environ | {"PYTHONPATH": str(ROOT)}
        done = subprocess.run(
            command, env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False
        )
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return [json.loads(line) for line in done.stdout.splitlines()]

    def at_provider(self, person, login):
        person.find("[name=login]").send_keys(login)
        person.find("[name=password]").send_keys("any", Keys.ENTER)

    def assert_logged_in(self, person, name):
        person.wait_for_channels()
        person.expect(lambda: person.find_all("#me bdi")[0].get_property("textContent")).to_equal(name)
        person.expect(lambda: person.run("return location.search")).to_equal("")


class SsoTests(SsoCase):
    def test_joining_linking_and_renewing(self):
        self.assertEqual(self.admin("sso", "require", "--yes")[0], {"unlinked": "ana"})
        self.assertIs(probe_login(f"{self.page.address}/"), Reason.SSO_EXPIRED)
        # This resolves to the loopback address, but is an unknown host name, like that of a container.
        self.assertIs(
            probe_login(f"http://127.1:{self.page.address.rpartition(':')[2]}/"), Reason.SSO_EXPIRED
        )
        space = self.api.write("create_space", token=self.root, space="7A")["space"]
        self.api.write("create_link", token=self.root, kind="join", space=space, key=JOIN_KEY)
        joao = self.person("joão")
        visit = {"kind": "invite", "guest": True, "channels": ["geral"], "key": "v" * 22}
        self.api.write("create_link", token=self.root, **visit)
        joao.open(f"/#invite={visit['key']}")
        joao.find("#sso-login")
        joao.expect_text("#login").to_contain("#geral")
        joao.driver.get("about:blank")
        joao.open(f"/#join={JOIN_KEY}")
        joao.find("#sso-login")
        self.check_screen(joao, "sso-login")
        self.log_in_during_failover(joao, "joao")
        self.check_screen(joao, "sso-first")
        joao.find("#sso-name").send_keys("\n")
        self.assert_logged_in(joao, "João Lima")
        joao.expect_text("#space-open").to_contain("7A")
        self.check_renewal(joao)
        self.check_reset(joao)

        require(FIREFOX, GECKODRIVER)
        for server in self.board.servers:
            if not server.alive:
                server.start()
        ana = FirefoxPerson(self.page, "ana")
        self.addCleanup(ana.quit)
        self.board.wait_ready()
        ana.open("/#@root")
        self.log_in_during_failover(ana, "a1")
        ana.find("#sso-toggle").click()
        ana.find("#sso-user").send_keys("ana")
        ana.find("#sso-secret").send_keys("segredo", Keys.ENTER)
        self.assert_logged_in(ana, "ana")
        ana.expect(lambda: ana.run("return location.hash")).to_equal("#@root")
        self.provider.kill()
        ana.send_posts("o provedor caiu")
        ana.wait_for_posts(["o provedor caiu"])

    def log_in_during_failover(self, person, login):
        """Reach the first login's screen, with another web role for each step."""
        person.find("#sso-login").click()
        person.find("[name=login]")  # After a form, the redirect back lacks SameSite=Strict cookies.
        self.page.switch_to(self.webs[1])
        until(self.board.leader, "a leader").kill()
        self.at_provider(person, login)
        person.find("#sso-first")
        self.page.switch_to(self.webs[0])

    def check_reset(self, person):
        """A reset link waits for a confirmation of the identity, and an expired attempt starts again."""
        self.api.write("create_link", token=self.root, kind="reset", which="João Lima", key=RESET_KEY)
        person.open(f"/?reload#reset={RESET_KEY}")
        person.find("#reset .shared input").click()
        person.expect_text("#sso-session").to_contain("Escola")
        self.check_screen(person, "sso-shared")
        person.find("#sso-login").click()
        self.at_provider(person, "joao")
        person.expect_text("#sso-first .muted").to_contain("joao")
        self.check_screen(person, "sso-reset")
        person.driver.execute_cdp_cmd("Network.clearBrowserCookies", {})
        person.find("#sso-first button").click()
        self.at_provider(person, "joao2")
        person.find("#sso-first button").click()
        self.assert_logged_in(person, "João Lima")

    def check_renewal(self, person):
        """End the login while a post waits. The terminal's token ends too, but post and draft stay."""
        person.menu_entry("#sso-terminal-open").click()
        person.find("#sso-terminal section button").click()
        token = person.find("#sso-terminal code").text
        self.check_screen(person, "sso-terminal")
        person.find("#sso-terminal header button").click()
        person.find("#channels [data-key='#geral'] a").click()
        person.wait_until(lambda: person.find("#title").text == "#geral", "the channel")
        self.page.cut()
        person.find("#text").send_keys("na fila\nrascunho")
        self.api.write("end_logins", token=token)
        self.assertEqual(self.assertRaises(HTTPError, self.api.write, "updates", token=token).code, 401)
        self.page.restore()
        person.find("#sso-login").click()
        person.wait_for_posts(["na fila"])
        person.expect_value("#text").to_equal("rascunho")
