"""Tests of the ``sso`` command against an in-memory cluster."""

import json
from pathlib import Path
from types import SimpleNamespace
from unittest import mock

import urllib3
from twisted.internet.defer import CancelledError, execute, succeed
from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli import foreground_job
from bulletin.cli.admin import control_client, personal_data, sso
from bulletin.cli.admin.control_connection import ControlConnection
from bulletin.cli.admin.health_check import check_roles
from bulletin.cli.admin.sso_secret_probe import probe_login
from bulletin.client import Board
from bulletin.core.errors import Reason
from bulletin.monitoring import http_client
from bulletin.monitoring.metrics import render_metrics
from bulletin.runtime.errors import CommandLineError
from bulletin.runtime.option_types import HostPort
from tests.cli.admin.leader_case import LeaderCommandCase
from tests.support import fake_browser
from tests.support.id_tokens import CLIENT, ISSUER, TokenIssuer
from tests.support.memory_cluster import MemoryCluster


class SsoCommandTests(LeaderCommandCase):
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

    def test_new_rule_of_a_team_says_whom_it_admits(self):
        self.admin("policy", "invite")
        self.admin("purpose", "team", "--yes")
        self.assertEqual((self.admit("hd=b"), self.shown("join_rule", "join_as")), (1, ["hd=a", "members"]))
        self.admin("sso", "setup", "--admit", "hd=b", "--admit-as", "guests")
        self.admin("sso", "setup", "--label", "Uni")
        self.assertEqual(self.shown("join_rule", "join_as", "label"), ["hd=b", "guests", "Uni"])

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

    def test_new_password_says_that_it_unlinks_the_identity(self):
        self.provider.now = lambda: self.cluster.now.wall
        proof = self.provider.proof("1", hd="a")
        self.assertIn("token", self.cluster.ask("sso_login", **proof, user="ana", create=True))
        self.admin("sso", "require")
        self.assertEqual(self.admin("users", "ana", "password")[0], 0)
        self.assertIn(b"removes any link", self.err.getvalue())
        self.assertEqual(self.admin("sso", "unlinked")[1], [{"unlinked": "ana"}])
        self.admin("sso", "off", "--yes")
        self.assertEqual(self.admin("users", "ana", "password")[0], 0)
        self.assertNotIn(b"single sign-on", self.err.getvalue())

    def test_administrator_without_a_password_is_reported(self):
        self.provider.now = lambda: self.cluster.now.wall
        self.cluster.ask("sso_login", **self.provider.proof("1", hd="a"), user="ana", create=True)
        self.assertTrue(self.admin("users", "ana", "admin")[1][0]["sso_only"])
        self.assertEqual([each.code for each in self.diagnose()], ["sso_fallback"])
        self.assertEqual(self.admin("sso", "require")[0], 0)
        self.assertIn(b"ana password", self.err.getvalue())
        self.admin("users", "ana", "password")
        self.assertEqual(self.diagnose(), [])

    def test_warning_needs_no_terminal_and_is_repeated_with_yes(self):
        self.assertEqual(self.admin("sso", "off"), (1, []))
        warning, _advice = self.err.getvalue().splitlines()
        self.assertEqual(self.admin("sso", "off", "--yes")[0], 0)
        self.assertEqual(self.err.getvalue().splitlines(), [warning])

    def test_file_of_claims_refuses_ambiguity_and_finishes_an_interrupted_erasure(self):
        self.provider.now = lambda: self.cluster.now.wall
        for user in "ana", "a2", "bia":
            self.cluster.ask("login", user=user, password="segredo")
        self.admin("sso", "setup", "--name-claim", "uid")
        for user, uid in ("ana", "a1"), ("bia", "a2"):
            self.cluster.ask(
                "sso_login", **self.provider.proof(uid, hd="a", uid=uid), user=user, password="segredo"
            )

        def erase(text):
            (file := Path(self.mktemp())).write_text(text, encoding="utf-16")
            return self.admin("users", "--names-from", str(file), "erase", "--yes")

        self.assertEqual(erase("a1\na2"), (1, []))
        self.assertEqual(erase("user,status\na1,graduated\nbia,active"), (1, []))
        with mock.patch.object(personal_data, "ListUserPosts", side_effect=CancelledError):
            self.assertEqual(erase("Name;Login\nAna;a1")[0], 130)
        self.assertEqual(erase("a1")[1][-1], {"type": "erased", "users": ["ana"], "deleted": 0})
        self.assertEqual([each["user"] for each in self.admin("users", "--latest-space")[1]], ["a2", "bia"])

    def test_another_issuer_keeps_the_namespace_only_on_request(self):
        self.admin("sso", "setup", f"{ISSUER}/moved", CLIENT, "--namespace", ISSUER, "--yes")
        self.admin("sso", "require")
        self.assertEqual(self.shown("namespace", "required"), [ISSUER, True])
        self.admin("sso", "setup", f"{ISSUER}/other", CLIENT, "--yes")
        self.assertEqual(self.shown("namespace"), [""])

    def test_broken_provider_can_be_made_optional_but_not_required(self):
        self.assertEqual(self.admin("sso", "require")[0], 0)
        self.assertEqual(self.diagnose(), [])
        for probed, is_down, code in (
            (Reason.SSO_CLIENT_REJECTED, False, "sso_secret"),
            (Reason.SSO_UNAVAILABLE, False, "sso_provider"),
            (Reason.SSO_EXPIRED, True, "sso_provider"),
        ):
            self.probed, self.provider.is_down = probed, is_down
            self.cluster.run(2)
            self.assertEqual([self.admin("sso", word)[0] for word in ("optional", "require")], [0, 1])
            self.assertEqual([each.code for each in self.diagnose()], [code])

    def test_doctor_checks_the_local_web_role_although_another_serves_the_boards_address(self):
        web = fake_browser.WebTestCase()
        web.setUp()
        self.addCleanup(web.web.stopService)
        page = http_client.Response(200, (), render_metrics(web.web.samples()).decode())
        self.patch(http_client, "send_request", lambda *_, **__: succeed(page))
        admin = SimpleNamespace(reactor=None, options={"data": Path(self.mktemp()), "timeout": 1})
        reports = self.successResultOf(check_roles(admin, [HostPort("127.0.0.1", 9104)]))
        self.assertEqual(self.diagnose(reports), [])
        local = "http://127.0.0.1:5559/"
        self.patch(
            sso, "probe_login", lambda url: Reason.SSO_CLIENT_REJECTED if url == local else self.probed
        )
        (finding,) = self.diagnose(reports)
        self.assertEqual((finding.code, finding.values), ("sso_secret", {"address": local}))

    def diagnose(self, reports=()):
        admin = SimpleNamespace(now=lambda: self.cluster.now)
        admin.board = Board(ControlConnection(admin), careful=False)
        return self.successResultOf(sso.diagnose_provider(admin, reports))


class ProbeTests(SynchronousTestCase):
    def probe(self, url, *replies):
        request = mock.Mock(side_effect=replies)
        self.patch(urllib3.PoolManager, "request", request)
        return probe_login(url), request.call_args_list

    def reply(self, status, **fields):
        cookies = [("Set-Cookie", "a=1; Path=/; HttpOnly"), ("Set-Cookie", "b=2")]
        return urllib3.HTTPResponse(json.dumps(fields).encode(), urllib3.HTTPHeaderDict(cookies), status)

    def test_login_is_begun_and_then_finished_with_its_state_and_cookies(self):
        for url, host in ("https://board.invalid/a/", {}), ("http://web.invalid/", {"Host": "localhost"}):
            replies = self.reply(200, state="s"), self.reply(403, motivo=Reason.SSO_EXPIRED.word)
            start = mock.call("POST", f"{url}api/sso_start", json={}, headers=host)
            fields, headers = {"state": "s", "code": "probe"}, host | {"Cookie": "a=1; b=2"}
            finish = mock.call("POST", f"{url}api/sso_exchange", json=fields, headers=headers)
            self.assertEqual(self.probe(url, *replies), (Reason.SSO_EXPIRED, [start, finish]))

    def test_only_the_boards_own_refusal_gives_a_reason(self):
        for reply, reason in (
            (self.reply(503, motivo=Reason.SSO_UNAVAILABLE.word), Reason.SSO_UNAVAILABLE),
            (self.reply(404), None),
            (urllib3.HTTPResponse(b"<html>", status=200), None),
            (urllib3.HTTPResponse(b"[]", status=502), None),
            (urllib3.exceptions.TimeoutError(), None),
        ):
            self.assertIs(self.probe("https://board.invalid/", reply)[0], reason)
