"""Using the board renews a login."""

from bulletin.core.board.commands import token_id
from bulletin.core.board.handlers import accounts
from tests.core.server.auth.sso_case import TERMINAL, SsoTestCase
from tests.core.server.push.push_case import KEYS, SERVICE
from tests.support.old_boards import converted

DAY = 86_400


class RenewalTests(SsoTestCase):
    def wait(self, days):
        self.cluster.ahead += days * DAY
        expected = self.provider.now()
        self.cluster.until(lambda: self.cluster.leader.core.time.read(self.cluster.now) >= expected)

    def renew(self, token):
        return self.done("extend_login", token=token).get("renewable", False)

    def days(self, token):
        """Return the days from a login to its next renewal, or None, and to its expiry."""
        login = self.done("settings", token=token)["settings"]["ficha"][token_id(token)]
        times = login.get("renew_at"), login["ate"]
        return tuple(time and round((time - login["desde"]) / DAY) for time in times)

    def test_a_used_login_lasts_400_days_and_an_unused_one_90(self):
        unused = self.token("ana", device="drawer")
        self.done("terminal_token", token=self.ana, key=TERMINAL)
        self.assertEqual(self.days(self.ana), (7, 90))
        for expected in ((87, 170), (167, 250), (247, 330), (None, 400)):
            self.wait(80)
            self.assertTrue(self.renew(self.ana))
            self.assertEqual((self.days(self.ana), self.days(TERMINAL)[1]), (expected, expected[1]))
        self.refused("nao_autorizado", "extend_login", token=unused)
        self.wait(81)
        self.refused("nao_autorizado", "extend_login", token=self.ana)

    def test_only_a_renewed_login_gets_a_push_on_day_120(self):
        for device, token in ("phone", self.ana), ("drawer", self.token("ana")):
            subscription = {"endpoint": f"{SERVICE}/{device}", "keys": KEYS}
            self.done("subscribe_push", token=token, subscription=subscription)
        self.wait(60)
        self.renew(self.ana)
        self.wait(60)
        self.done("message", token=self.token("bia"), dst="ana", message="still there?")
        self.cluster.run(15)
        sent = self.cluster.push_gateway.sent
        self.assertEqual([device for device in sent if "still there?" in str(sent[device])], ["phone"])

    def test_other_lifetimes_are_not_renewed(self):
        self.assertFalse(self.renew(self.token("ana", shared=True)))
        tokens = {days: self.token("ana", days=days) for days in (30, 90, 365)} | {7: self.join("2", "bia")}
        self.wait(6)
        for days, token in tokens.items():
            self.assertFalse(self.renew(token))
            self.assertEqual(self.days(token), (None, days))

    def test_required_single_sign_on_still_ends_a_renewed_login(self):
        bia = self.token("bia")
        self.sso("1", user="ana", password="segredo")
        self.configure(required=True)
        self.wait(6)
        self.renew(bia)
        self.assertEqual(self.days(bia), (None, 7))
        self.operate("set", setting="administrador", which="bia", value=True)
        self.renew(bia)
        self.assertEqual(self.days(bia), (None, 7))

    def test_the_login_that_was_renewed_longest_ago_is_evicted(self):
        self.patch(accounts, "TOKENS_MAX", 2)
        unused = self.token("ana", device="drawer")
        self.wait(8)
        self.renew(self.ana)
        self.token("ana", device="new")
        self.done("grants", token=self.ana)
        self.refused("nao_autorizado", "grants", token=unused)

    def test_a_command_of_an_old_level_renews_nothing(self):
        self.wait(10)
        self.renew(self.ana)
        self.cluster = converted(self.cluster, 22)
        self.assertEqual(self.days(self.ana), (7, 90))
        self.renew(self.ana)
        self.assertEqual(self.days(self.ana), (17, 100))
