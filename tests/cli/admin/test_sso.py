"""Tests of the ``sso`` command against an in-memory cluster."""

from types import SimpleNamespace

from twisted.internet.defer import execute
from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli import foreground_job
from bulletin.cli.admin import control_client, sso
from bulletin.core.errors import Reason
from bulletin.runtime.errors import CommandLineError
from tests.cli.admin import test_users_and_settings as other
from tests.support.id_tokens import CLIENT, ISSUER, TokenIssuer
from tests.support.memory_cluster import MemoryCluster


class SsoCommandTests(SynchronousTestCase):
    admin, local_replies = other.AdminCommandTests.admin, other.AdminCommandTests.local_replies

    def setUp(self):
        self.cluster, self.provider = MemoryCluster(7, size=1), TokenIssuer(lambda: 0)
        self.cluster.fetch_keys, self.probed = self.provider.fetch_keys, Reason.SSO_EXPIRED
        self.cluster.form()
        self.patch(control_client, "_local_replies", self.local_replies)
        self.patch(foreground_job, "can_prompt", lambda: False)
        self.patch(sso, "deferToThread", execute)
        self.patch(sso, "probe_login", lambda _url: self.probed)
        self.admin("page", "https://board.invalid/class")
        self.admin("policy", "accounts")
        self.assertEqual(self.admin("sso", "setup", ISSUER, CLIENT, "--admit", "hd = a")[0], 0)

    def shown(self, *names):
        (record,) = self.admin("sso")[1]
        return [record[name] for name in names]

    def test_options_change_one_at_a_time(self):
        self.admin("sso", "setup", "--name-claim", "uid")
        self.assertEqual(self.shown("join_rule", "name_claim"), ["hd=a", "uid"])
        self.admin("sso", "setup", "--admit", "-")
        self.assertEqual(self.shown("join_rule", "redirect_uri"), ["", "https://board.invalid/class/"])
        self.assertRaises(CommandLineError, self.admin, "sso", "setup", "--name-claim", "nickname")

    def admit(self, *rules):
        return self.admin("sso", "setup", *(f"--admit={rule}" for rule in rules))[0]

    def test_several_values_of_one_claim_are_admitted(self):
        groups = [f"cn=class {number},ou=groups,dc=school,dc=invalid" for number in range(10)]
        self.assertEqual(self.admit(*(f"groups={group}" for group in groups)), 0)
        self.assertEqual(self.shown("join_rule", "claims"), ["groups=" + "\n".join(groups), ["groups"]])

    def test_unsupported_join_rules_are_refused(self):
        for rules, hint in (
            (["hd=b", "groups=c"], "one claim"),
            (["hd=b,c"], "Repeat"),
            (["hd=b,hd=c"], "Repeat"),
            (["hd=b", "-"], "hd=example.edu"),
            (["hd=b", "hd="], "hd=example.edu"),
        ):
            self.assertIn(hint, str(self.assertRaises(CommandLineError, self.admit, *rules)))
        self.assertEqual(self.shown("join_rule"), ["hd=a"])

    def test_changes_that_can_lock_people_out_need_a_confirmation(self):
        self.cluster.ask("login", user="ana", password="segredo")
        self.assertEqual(self.admin("sso", "require"), (1, [{"unlinked": "ana"}]))
        for words in (["setup", ISSUER, "new registration"], ["setup", "--namespace", "new"], ["off"]):
            self.assertEqual(self.admin("sso", *words)[0], 1)
        self.assertEqual(self.shown("client_id", "required"), [CLIENT, False])

    def test_another_issuer_keeps_the_namespace_only_on_request(self):
        self.admin("sso", "setup", f"{ISSUER}/moved", CLIENT, "--namespace", ISSUER, "--yes")
        self.admin("sso", "require")
        self.assertEqual(self.shown("namespace", "required"), [ISSUER, True])
        self.admin("sso", "setup", f"{ISSUER}/other", CLIENT, "--yes")
        self.assertEqual(self.shown("namespace"), [""])

    def test_broken_provider_can_be_made_optional_but_not_required(self):
        self.assertEqual(self.admin("sso", "require")[0], 0)
        self.assertEqual(self.successResultOf(sso.diagnose_provider(self.doctor())), [])
        for probed, is_down, code in (
            (Reason.SSO_CLIENT_REJECTED, False, "sso_secret"),
            (Reason.SSO_UNAVAILABLE, False, "sso_provider"),
            (Reason.SSO_EXPIRED, True, "sso_provider"),
        ):
            self.probed, self.provider.is_down = probed, is_down
            self.cluster.run(2)
            self.assertEqual([self.admin("sso", word)[0] for word in ("optional", "require")], [0, 1])
            self.assertEqual(
                [each.code for each in self.successResultOf(sso.diagnose_provider(self.doctor()))], [code]
            )

    def doctor(self):
        return SimpleNamespace(now=lambda: self.cluster.now)
