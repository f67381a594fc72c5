"""Tests of ``policy``, ``users``, ``log``, ``page``, ``limits`` and ``webhooks`` against an in-memory cluster."""

from datetime import datetime

from bulletin.cli.admin import control_client
from bulletin.cli.admin.audit_log import describe_entry
from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.moderation import BAN_SECONDS
from bulletin.cli.output import format_time
from bulletin.core.board.settings import AUDIT_ENTRY_FIELDS as FIELDS, MUTED, OWNER, ROLE, USER_QUOTA
from bulletin.core.server.reading import webhook_queries
from bulletin.i18n import Language, UserError
from bulletin.runtime.errors import CommandLineError
from tests.cli.admin.leader_case import LeaderCommandCase
from tests.support.memory_cluster import WALL, MemoryCluster


class AdminCommandTests(LeaderCommandCase):
    def setUp(self):
        self.cluster = MemoryCluster(7)
        self.cluster.form()
        self.assert_succeeds("login", user="ana")
        self.assert_succeeds("login", user="bia")
        self.assert_succeeds("channel", channel="geral")
        self.patch(control_client, "_local_replies", self.local_replies)

    def ask(self, service, **data):
        return self.cluster.ask(service, **data)

    def assert_succeeds(self, service, **data):
        answer = self.ask(service, **data)
        self.assertIn(answer["status"], ("OK", "sucesso"), answer)
        return answer

    def assert_refused(self, code, service, **data):
        self.assertEqual(self.ask(service, **data).get("erro"), code)

    def link_key(self, *words):
        """Run a command that issues a link, and return the link's key."""
        status, (issued,) = self.admin(*words)
        self.assertEqual(status, 0)
        self.assertRegex(issued["link"], r"^https?://[^#]+/#(setup|invite|reset)=")
        return issued["link"].partition("=")[2]

    def assert_every_audit_entry_has_its_own_wording(self):
        for entry in self.admin("log")[1]:
            fields = dict(zip(FIELDS, (each or "" for each in entry.values()), strict=True))
            unknown = describe_entry(fields | {FIELDS[2]: "?"}, Language()).removesuffix("?")
            self.assertFalse(describe_entry(fields, Language()).startswith(unknown), entry)

    def test_name_in_another_case_is_not_corrected(self):
        for action in ("admin",), ("mute", "2h"), ("reset",):
            self.assertEqual(self.admin("users", "BIA", *action)[0], 1)
        _, (bia,) = self.admin("users", "bia")
        self.assertEqual((bia["administrator"], bia["muted_until"]), (False, None))

    def test_muting_or_removing_a_user_can_delete_their_recent_posts(self):
        for action in (("mute", "2h"), ("remove",)):
            self.admin("users", "bia", "mute", "no")
            for user in ("bia", "ana", "bia"):
                self.assert_succeeds("publish", user=user, channel="geral", message="oi")
            self.assertRaises(CommandLineError, self.admin, "users", "bia", "admin", "no", "--delete-recent")
            status, records = self.admin("users", "bia", *action, "--delete-recent")
            self.assertEqual((status, records[-1]["deleted"]), (0, 2))
        posts = self.assert_succeeds("history", channel="geral")["messages"]
        self.assertEqual([post["user"] for post in posts if not post.get("deleted")], ["ana", "ana"])

    def test_only_the_newest_setup_link_works_and_only_once(self):
        old, new = self.link_key("setup"), self.link_key("setup")
        form = {"user": "ana", "password": "segredo", "board_name": "Turma", "policy": "convite"}
        self.assert_refused("link_invalido", "setup", key=old, **form)
        ana = {"user": "ana", "token": self.assert_succeeds("setup", key=new, **form)["token"]}
        self.assert_refused("link_invalido", "setup", key=new, **form)
        self.assertTrue(self.admin("users", "ana")[1][0]["administrator"])
        self.assert_succeeds("publish", channel="geral", message="oi", **ana)
        self.assert_succeeds("pin", channel="geral", seq=1, **ana)
        self.assert_succeeds("pin", channel="geral", seq=1, remove=True, **ana)
        for value in (True, None):
            self.assert_succeeds("set", channel="geral", setting="anuncios", value=value, **ana)
        self.assert_every_audit_entry_has_its_own_wording()

    def test_invitation_link_admits_people_until_it_is_revoked(self):
        self.admin("policy", "invite")
        key = self.link_key("invite", "--days", "2")
        self.assert_succeeds("login", user="caio", password="segredo", invite=key)
        _, (listed,) = self.admin("invite", "--list")
        self.assertApproximates(listed["expires"], self.cluster.now.wall + 2 * 86_400, 60)
        self.assertEqual(self.admin("invite", "--revoke", listed["id"])[0], 0)
        self.assert_refused("convite_errado", "login", user="duda", password="segredo", invite=key)
        self.assertEqual(self.admin("invite", "--revoke", listed["id"])[0], 1)
        self.assert_every_audit_entry_has_its_own_wording()

    def test_reset_link_replaces_the_password(self):
        self.assert_succeeds("login", user="ana", password="forgotten")
        self.assert_succeeds(
            "reset_password", user="ana", key=self.link_key("users", "ana", "reset"), password="new one"
        )
        self.assert_refused("senha_errada", "login", user="ana", password="forgotten")
        self.assertEqual(self.admin("users", "anna", "reset"), (1, []))
        self.assert_every_audit_entry_has_its_own_wording()

    def test_removed_user_is_listed_and_cannot_post_until_restored(self):
        self.admin("users", "bia", "name", "Bia Lima")
        self.admin("users", "bia", "remove")
        _, (bia,) = self.admin("users")
        self.assertEqual((bia["removed"], bia["display_name"]), (True, "Bia Lima"))
        self.assert_refused("usuario_removido", "publish", user="bia", channel="geral", message="oi")
        self.admin("users", "bia", "restore")
        self.assertIsNone(self.admin("users", "bia", "name", "-")[1][0]["display_name"])
        self.assert_succeeds("publish", user="bia", channel="geral", message="oi")
        self.assert_every_audit_entry_has_its_own_wording()

    def test_channel_webhooks_and_legacy_webhooks_can_be_listed_and_revoked_with_an_audit_entry(self):
        key = "bib_" + "k" * 32
        self.assert_succeeds("create_webhook", user="ana", channel="geral", name="alertas", key=key)
        legacy = self.assert_succeeds("login", user="antigo", password="segredo", device="webhook")["token"]
        _, listed = self.admin("webhooks")
        found = [(webhook["name"], webhook["channel"]) for webhook in listed]
        self.assertEqual(found, [("alertas", "geral"), ("antigo", None)])
        self.assertEqual(self.admin("webhooks", "--channel", "geral"), (0, listed[:1]))
        self.assertEqual(self.admin("webhooks", "revoke", "0" * 32)[0], 1)
        self.assertRaises(CommandLineError, self.admin, "webhooks", "revoke")
        for webhook, token in zip(listed, (key, legacy), strict=True):
            self.assertEqual(self.admin("webhooks", "revoke", webhook["id"])[0], 0)
            self.assert_refused(
                "nao_autorizado", "hook", user=webhook["name"], channel="geral", message="x", token=token
            )
        self.assertEqual(self.admin("webhooks"), (0, []))
        acts = [(act["act"], act["which"]) for act in self.admin("log")[1]]
        self.assertEqual(acts, [("gancho", "alertas"), ("gancho", "antigo")])

    def test_users_command_can_mute_a_webhook_and_release_its_name_for_reuse(self):
        self.patch(webhook_queries, "WEBHOOKS_LISTED_MAX", 1)  # The board's list lacks all but the oldest.
        legacy = self.assert_succeeds("login", user="antigo", password="segredo", device="webhook")["token"]
        tokens = {"alertas": "bib_" + "k" * 32, "bia": "bib_" + "b" * 32}
        for name, key in tokens.items():
            self.assert_succeeds("create_webhook", channel="geral", name=name, key=key)
        self.assert_succeeds("login", user="Alertas")  # a similar user name must not be affected
        for name, token in (tokens | {"antigo": legacy}).items():
            post = {"user": name, "channel": "geral", "message": "x", "token": token}
            self.assertEqual(self.admin("users", name, "mute", "1h")[0], 0)
            self.assert_refused("silenciado", "hook", **post)
            self.assertEqual(self.admin("users", name, "mute", "no")[0], 0)
            self.assert_succeeds("hook", **post)
            freed = {"user": name, "password": False, "administrator": False, "muted_until": None}
            freed |= {"removed": False, "display_name": None}
            self.assertEqual(self.admin("users", name, "free", "--yes"), (0, [freed]))
            self.assert_refused("nao_autorizado", "hook", **post)
            self.assert_succeeds("login", user=name)

    def test_contact_rule_is_previewed_and_needs_a_confirmation(self):
        token = self.assert_succeeds("login", user="dona", password="segredos")["token"]
        self.assert_succeeds("channel", user="dona", token=token, channel="clube", private=True)
        self.assertEqual(self.admin("contact", "teachers", "--yes")[0], 1)  # The board is open.
        self.admin("policy", "accounts")
        self.assertEqual(self.admin("contact", "teachers")[0], 1)
        self.assertEqual(self.admin("contact"), (0, [{"contact": "everybody"}]))
        self.assertEqual(self.admin("approve", "clube"), (0, [{"approved": "clube"}]))
        _, [shown] = self.admin("contact", "teachers", "--yes")
        self.assertEqual(
            [(each["name"], each["approved"]) for each in shown["unsupervised"]], [("clube", True)]
        )
        self.assert_refused("sem_permissao", "channel", user="dona", token=token, channel="outro")

    def test_guests_are_invited_listed_and_made_members(self):
        self.admin("policy", "invite")
        end = datetime(2099, 3, 2).timestamp()
        _, [link] = self.admin("invite", "--guest", "--channel", "#geral", "--until", "2099-03-01")
        self.assertEqual((link["channels"], link["guest_until"]), (["geral"], end))
        self.assertEqual(self.admin("invite", "--list")[1][0]["channels"], ["geral"])
        self.assert_succeeds("login", user="eva", password="segredo", invite=link["link"].partition("=")[2])
        self.assertEqual(
            [(each["guest"], each["guest_until"]) for each in self.admin("users")[1]], [(True, end)]
        )
        self.assertEqual(self.admin("users", "eva", "guest")[1][0]["guest_until"], end)
        self.assertEqual(self.admin("users", "eva")[1][0]["guest_until"], end)
        warnings = []
        for last_day in "2099-03-01", "2001-03-01":
            self.admin("users", "eva", "guest", last_day)
            self.admin("users", "eva", "reset")
            warnings.append(self.err.getvalue().count(b"\n"))
        self.assertEqual(warnings[1], warnings[0] + 1, "the link of an ended guest would be refused")
        self.admin("users", "eva", "guest", "-")
        self.assertIsNone(self.admin("users", "eva")[1][0]["guest_until"])
        self.assertEqual(self.admin("users", "eva")[1][0]["channels"], ["geral"])
        self.admin("users", "eva", "member")
        self.assertNotIn("guest", self.admin("users", "eva")[1][0])

    def test_demotion_names_the_webhooks_that_it_revokes(self):
        token = self.assert_succeeds("login", user="ana", password="segredo")["token"]
        key = "bib_" + "k" * 32
        self.assert_succeeds(
            "create_webhook", user="ana", token=token, channel="geral", name="alertas", key=key
        )
        self.admin("policy", "invite")
        self.assertRaises(CommandLineError, self.admin, "users", "ana", "guest", "--keep-webhooks")
        self.admin("users", "ana", "guest")
        self.assertIn(b"alertas", self.err.getvalue())
        self.assertIn(b"policy invite", self.err.getvalue(), "the code still creates members")

    def test_dismissal_names_the_webhooks_that_it_revokes(self):
        ana, bia = (
            {"user": user, "token": self.assert_succeeds("login", user=user, password="segredo")["token"]}
            for user in ("ana", "bia")
        )
        self.assert_succeeds("channel", **bia, channel="clube")
        self.admin("users", "ana", "admin")
        self.assert_succeeds("create_webhook", **ana, channel="clube", name="alertas", key="bib_" + "k" * 32)
        for options, is_revoked in (["--keep-webhooks"], False), ([], True):
            self.admin("users", "ana", "admin")
            self.assertEqual(self.admin("users", "ana", "admin", "no", *options)[0], 0)
            self.assertEqual(b"alertas" in self.err.getvalue(), is_revoked)
            self.assertEqual(
                self.assert_succeeds("webhooks", **bia, channel="clube")["webhooks"] == [], is_revoked
            )

    def test_team_confirms_a_purpose_under_which_its_links_create_members(self):
        self.admin("policy", "invite")
        self.admin("purpose", "team")
        self.assertNotEqual(self.admin("purpose", "university")[0], 0)
        self.assertEqual(self.admin("purpose", "team"), (0, [{"purpose": "team"}]))
        self.assertEqual(self.admin("purpose", "university", "--yes"), (0, [{"purpose": "university"}]))

    def test_mistyped_invitation_for_guests_invites_no_members(self):
        self.admin("policy", "invite")
        for words in (
            ["--channel", "geral"],
            ["--guest", "--channel", "nada"],
            ["--guest", "--until", "2001-01-01"],
        ):
            self.assertNotEqual(self.admin("invite", *words)[0], 0)
        self.assertEqual(self.admin("invite", "--list"), (0, []))

    def test_purpose_shows_the_teachers_before_they_get_a_badge(self):
        self.assert_succeeds("login", user="ana", password="segredo")
        self.assertEqual(self.admin("users", "ana", "teacher"), (0, [{"user": "ana", "teacher": True}]))
        self.assertNotEqual(self.admin("purpose", "school")[0], 0)
        self.assertEqual(self.admin("purpose"), (0, [{"purpose": None}]))
        ana = {"user": "ana", "display_name": "ana", "teacher": True, "spaces": []}
        self.assertEqual(self.admin("purpose", "school", "--yes"), (0, [ana, {"purpose": "school"}]))
        self.admin("users", "ana", "teacher", "no")
        self.assertEqual(self.admin("teachers"), (0, []))

    def test_policy_controls_who_may_write_and_which_invitation_code_works(self):
        self.assertEqual(self.admin("channel-policy"), (0, [{"channel_policy": "any"}]))
        self.assertEqual(self.admin("channel-policy", "none"), (0, [{"channel_policy": "none"}]))
        self.assertEqual(self.admin("policy"), (0, [{"policy": "open"}]))
        self.assertEqual(self.admin("policy", "accounts"), (0, [{"policy": "accounts"}]))
        self.assert_refused("nao_autorizado", "publish", user="ana", channel="geral", message="oi")
        _, (first,) = self.admin("policy", "invite")
        _, (second,) = self.admin("policy", "invite")
        self.assert_refused("convite_errado", "login", user="ana", password="segredo", invite=first["code"])
        self.assert_succeeds("login", user="ana", password="segredo", invite=second["code"])
        self.assertEqual(self.admin("policy", "invite", "o clube")[1][0]["code"], "o clube")
        self.assert_succeeds("login", user="bia", password="segredo", invite="o clube")
        self.assertEqual(self.admin("policy"), (0, [{"policy": "invite"}]))

    def test_password_reset_logs_out_the_user_and_prints_the_new_password(self):
        self.assertEqual(self.admin("users"), (0, []))
        token = self.assert_succeeds("login", user="ana", password="esquecida")["token"]
        self.cluster.settle()
        status, (shown,) = self.admin("users", "ana", "password")
        self.assertEqual((status, shown["user"]), (0, "ana"))
        self.assert_refused("nao_autorizado", "login", user="ana", token=token)
        self.assert_succeeds("login", user="ana", password=shown["new_password"])
        self.assertEqual([user["user"] for user in self.admin("users")[1]], ["ana"])

    def test_users_free_command_releases_a_user_name_only_after_confirmation(self):
        self.assert_succeeds("login", user="ana", password="segredo")
        self.cluster.settle()
        for confirms, status in ((False, 1), (True, 0)):

            async def confirm(_admin, _question, confirms=confirms, **_values):
                if not confirms:
                    raise UserError("no")

            self.patch(Admin, "confirm", confirm)
            self.assertEqual(self.admin("users", "ana", "free")[0], status)
            self.assertEqual(self.admin("users", "ana")[1][0]["password"], not confirms)
        self.assert_succeeds("login", user="ana")

    def test_users_token_command_creates_a_bot_user_and_when_repeated_revokes_the_old_token(self):
        _, (first,) = self.admin("users", "bot", "token")
        self.assert_refused("nao_autorizado", "publish", user="bot", channel="geral", message="oi")
        self.assert_succeeds("publish", user="bot", channel="geral", message="oi", token=first["token"])
        _, (second,) = self.admin("users", "bot", "token", "--yes")
        self.assert_refused("nao_autorizado", "login", user="bot", token=first["token"])
        self.assert_succeeds("login", user="bot", token=second["token"])

    def test_only_a_user_with_a_password_can_become_an_administrator(self):
        """Otherwise anyone could take the name and its rights."""
        self.assertEqual(self.admin("users", "ana", "admin"), (1, []))
        self.assert_succeeds("login", user="ana", password="segredo")
        self.cluster.settle()
        for words, is_administrator in ((("admin",), True), ((), True), (("admin", "no"), False)):
            status, (user,) = self.admin("users", "ana", *words)
            self.assertEqual((status, user["administrator"]), (0, is_administrator))

    def test_muted_user_cannot_post_until_unmuted(self):
        _, (user,) = self.admin("users", "bia", "mute", "2h")
        self.assertEqual(round((user["muted_until"] - self.cluster.now.wall) / 60), 120)
        self.assert_refused("silenciado", "publish", user="bia", channel="geral", message="oi")
        self.assertEqual(self.admin("users")[1], [user])
        self.assertIsNone(self.admin("users", "bia", "mute", "no")[1][0]["muted_until"])
        self.assert_succeeds("publish", user="bia", channel="geral", message="oi")
        self.assertEqual(self.admin("users"), (0, []))

    def test_unknown_user_is_refused_with_a_suggestion(self):
        for action in ((), ("password",), ("free", "--yes"), ("admin",), ("mute", "2h")):
            self.assertEqual(self.admin("users", "caio", *action), (1, []), action)
        self.admin("users", "anna")
        self.assertIn(b" ana?", self.err.getvalue())

    def test_invalid_arguments_exit_with_a_usage_error(self):
        for words in (
            "policy closed",
            "policy open code",
            "policy invite code more",
            "users ana kick",
            "users ana mute",
            "users ana mute soon",
            "users ana mute 0h",
            "users ana free no",
            "users ana mute 2h more",
            "log ana",
            "page board.example.org",
            "limits --file-max much",
            "limits --file-max 0",
        ):
            try:
                status, _ = self.admin(*words.split())
            except CommandLineError:
                status = 2
            self.assertEqual(status, 2, words)

    def test_board_can_be_renamed(self):
        self.assertEqual(self.admin("rename", "Turma 6"), (0, [{"name": "Turma 6"}]))
        self.assertEqual(self.admin("rename", " "), (0, [{"name": None}]))

    def test_page_address_is_stored_without_its_trailing_slash(self):
        self.assertEqual(self.admin("page"), (0, [{"page": None}]))
        address = "https://board.example.org"
        self.assertEqual(self.admin("page", f"{address}/"), (0, [{"page": address}]))
        self.assertEqual(self.admin("page"), (0, [{"page": address}]))

    def test_limits_command_changes_only_the_given_limits(self):
        _, (before,) = self.admin("limits")
        _, (after,) = self.admin("limits", "--file-max", "500M", "--open-space=2gib", "--board-groups=200")
        self.assertEqual(after, before | {"file_max": 500 << 20, "open_space": 2 << 30, "board_groups": 200})

    def quotas(self, *words):
        _, (limits,) = self.admin("limits", *words)
        return limits["account_space"] >> 30, limits["teacher_space"] >> 30

    def test_account_quota_does_not_lower_the_teachers(self):
        self.admin("purpose", "school")
        self.assertEqual(self.quotas(), (1, 16))
        self.assertEqual(self.quotas("--account-space", "2G"), (2, 16))
        self.assertEqual(self.quotas("--account-space", "3G", "--teacher-space", "4G"), (3, 4))

    def test_keeping_a_stored_quota_is_not_logged_as_a_change(self):
        self.quotas("--teacher-space", "4G")
        _, before = self.admin("log")
        self.assertEqual(self.quotas("--account-space", "2G"), (2, 4))
        self.assertEqual(len(self.admin("log")[1]), len(before) + 1)

    def test_teachers_keep_their_quota_if_the_command_is_cut_off(self):
        self.admin("purpose", "school")

        async def cut_off(admin, request, body):
            async for reply in self.local_replies(admin, request, body):
                if self.ask("settings", user="ana")["settings"][USER_QUOTA] == 2 << 30:
                    raise UserError("The connection was lost.")
                yield reply

        self.patch(control_client, "_local_replies", cut_off)
        self.assertEqual(self.admin("limits", "--account-space", "2G"), (1, []))
        self.patch(control_client, "_local_replies", self.local_replies)
        self.assertEqual(self.quotas(), (2, 16))

    def test_teachers_without_a_larger_quota_follow_the_account_quota(self):
        self.admin("purpose", "school")
        self.assertEqual(self.quotas("--account-space", "20G"), (20, 20))
        self.assertEqual(self.quotas("--account-space", "2G"), (2, 2))

    def test_audit_log_lists_administrator_and_moderator_actions(self):
        self.assertEqual(self.admin("log"), (0, []))
        token = self.assert_succeeds("login", user="ana", password="segredo")["token"]
        self.cluster.settle()
        self.admin("users", "ana", "admin")
        self.assert_succeeds("publish", user="bia", channel="geral", message="oi")
        self.assert_succeeds("delete", user="ana", channel="geral", seq=1, token=token)
        _, acts = self.admin("log")
        self.assertEqual(
            [(act["by"], act["act"], act["channel"], act["which"], act["value"]) for act in acts],
            [(None, "administrador", None, "ana", True), ("ana", "apagar", "geral", "bia", 1)],
        )

    def test_audit_log_shows_no_end_time_for_a_ban(self):
        """The board stores a ban as a mute that ends in the distant future."""
        ban, mute = (
            describe_entry(
                dict(zip(FIELDS, (WALL, "ana", MUTED, "geral", "eva", WALL + time), strict=True)), Language()
            )
            for time in (BAN_SECONDS, 7200)
        )
        self.assertIn(format_time(WALL + 7200), mute)
        self.assertNotIn(format_time(WALL + BAN_SECONDS), ban)

    def test_audit_log_escapes_control_characters(self):
        act = dict(zip(FIELDS, (0.0, "a\x1b[2J", ROLE, "c\x1b[2J", "b\x1b[2J", OWNER), strict=True))
        self.assertNotIn("\x1b", describe_entry(act, Language()))
