"""The log lines about logins, lockouts and administrators, and the list of lockouts."""

import attrs

from bulletin.core.server.reporting import security_log
from tests.core.server.set_up_case import OTHER_KEY, SetUpBoardTestCase
from tests.support.board_size import on_three_servers


@on_three_servers
class SecurityLogTests(SetUpBoardTestCase):
    def setUp(self):
        super().setUp()
        self.drain()

    def drain(self):
        lines = []
        for server in self.cluster.alive:
            lines += [line[len("Security: ") :] for line in server.events if line.startswith("Security: ")]
            server.events.clear()
        return lines

    def tick_after(self, seconds):
        now = self.cluster.leader.core.now
        self.cluster.leader.core.security_log.tick(attrs.evolve(now, monotonic=now.monotonic + seconds))
        self.cluster.run(0.2)

    def test_ordinary_login_is_no_warning(self):
        self.token("bia")
        self.assertEqual([line for line in self.cluster.leader.warnings if "bia" in line], [])

    def test_logins_name_the_account_and_no_secret(self):
        self.done("login", **self.bia)  # Every page load checks its token like this.
        self.token("bia", device='x" account="ana')
        self.token("bia", new_password="outro segredo")
        self.ask("login", user="bia", password="errado")
        self.administer("set", setting="politica", value="convite")
        self.ask("login", user="a misplaced password", password="bia")
        self.assertEqual(
            self.drain(),
            [
                'login account="bia" operation="login"',
                'password_changed account="bia" operation="login"',
                'login_refused account="bia" operation="login" reason="wrong_password"',
                'administration account=null action="policy" value="invite"',
                'login_refused account=null operation="login" reason="wrong_password"',
            ],
        )

    def test_each_action_of_an_administrator_is_logged_once_without_free_text(self):
        self.done("channel", **self.bia, channel="dela", private=True)
        for _ in range(2):
            self.change(self.ana, "papel", "membro", channel="dela", which="ana", id="retried")
        self.change(self.ana, "titulo", "Demissões", channel="dela")
        self.change(self.ana, "convite", "código secreto")
        self.done("create_link", **self.ana, kind="reset", which="bia", key=OTHER_KEY)
        self.assertEqual(
            [line.removeprefix('administration account="ana" ') for line in self.drain()],
            [
                'action="role" channel="dela" target="ana" value="member"',
                'action="title" channel="dela"',
                'action="invite" value=true',
                'action="link" target="bia" value="reset"',
            ],
        )

    def test_lockout_is_logged_once_and_listed_for_an_hour(self):
        for number in range(8):
            self.ask("login", user="bia", password=f"guess {number}")
        self.assertEqual(
            [line for line in self.drain() if "lockout" in line], ['lockout account="bia" count=1']
        )
        self.tick_after(3000)
        [listed] = self.done("lockouts", **self.ana)["accounts"]
        self.assertEqual((listed["name"], listed["count"]), ("bia", 1))
        self.tick_after(3700)
        self.assertEqual(self.done("lockouts", **self.ana)["accounts"], [])

    def test_flood_is_bounded_and_counted_and_hides_no_other_account(self):
        self.patch(security_log, "LINES_PER_SOURCE_MAX", 2)
        self.patch(security_log, "LINES_PER_EVENT_MAX", 3)
        for user in ["bia"] * 4 + ["ana"] * 2:
            self.ask("login", user=user, password="errado")
        self.assertEqual([line.split('"')[1] for line in self.drain()], ["bia", "bia", "ana"])
        self.tick_after(60)
        self.assertEqual(self.drain(), ['suppressed event="login_refused" lines=3'])
