"""``policy``, ``users``, ``log``, ``page``, ``limits`` and ``webhooks`` as commands, on a whole board in memory."""

import io
import json

from twisted.internet.task import Clock
from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli.admin import Options, control_client
from bulletin.cli.admin.program import Admin
from bulletin.cli.admin.users import in_words
from bulletin.cli.moderation import FOR_EVER
from bulletin.cli.output import Console, Show, moment
from bulletin.core.board.settings import ACT_FIELDS as FIELDS, MUTED, OWNER, ROLE
from bulletin.language import Complaint, Language
from bulletin.runtime.options import WrongUsage
from tests.runtime.test_process import NO_SOCKETS
from tests.support.memory_cluster import WALL, Cluster


class PeopleTests(SynchronousTestCase):
    def setUp(self):
        self.cluster = Cluster(7)
        self.cluster.form()
        self.done("login", user="ana")
        self.done("login", user="bia")
        self.done("channel", channel="geral")
        self.patch(control_client, "_answers", self.answers)

    async def answers(self, _admin, _request, body):
        """What the server's control socket does."""
        replies = []
        server = self.cluster.leader
        server.input(server.core.ask, body, replies.append)
        self.cluster.until(lambda: replies)
        self.cluster.settle()
        yield replies[0].decode()

    def ask(self, service, **data):
        return self.cluster.ask(service, **data)

    def done(self, service, **data):
        answer = self.ask(service, **data)
        self.assertIn(answer["status"], ("OK", "sucesso"), answer)
        return answer

    def refused(self, code, service, **data):
        self.assertEqual(self.ask(service, **data).get("erro"), code)

    def admin(self, *words):
        """The exit status of a command, and the objects that it prints."""
        options = Options({})
        options.parseOptions(["--json", *words])
        self.out, self.err, ended = io.BytesIO(), io.BytesIO(), []
        show = Show(Console(self.out, self.err), Language(), options["json"])
        admin = Admin(options, show, sockets=NO_SOCKETS, reactor=Clock())
        admin.done.addCallback(ended.append)
        admin.now = lambda: self.cluster.now
        admin.startService()
        return ended[0], [json.loads(line) for line in self.out.getvalue().splitlines()]

    def test_webhooks_of_channels_and_legacy_ones_are_listed_revoked_and_logged(self):
        key = "bib_" + "k" * 32
        self.done("create_webhook", user="ana", channel="geral", name="alertas", key=key)
        legacy = self.done("login", user="antigo", password="segredo", device="webhook")["token"]
        _, listed = self.admin("webhooks")
        found = [(webhook["name"], webhook["channel"]) for webhook in listed]
        self.assertEqual(found, [("alertas", "geral"), ("antigo", None)])
        self.assertEqual(self.admin("webhooks", "--channel", "geral"), (0, listed[:1]))
        self.assertEqual(self.admin("webhooks", "revoke", "0" * 32)[0], 1)
        self.assertEqual(self.admin("webhooks", "revoke")[0], 2)
        for webhook, token in zip(listed, (key, legacy), strict=True):
            self.assertEqual(self.admin("webhooks", "revoke", webhook["id"])[0], 0)
            self.refused(
                "nao_autorizado", "hook", user=webhook["name"], channel="geral", message="x", token=token
            )
        self.assertEqual(self.admin("webhooks"), (0, []))
        acts = [(act["act"], act["which"]) for act in self.admin("log")[1]]
        self.assertEqual(acts, [("gancho", "alertas"), ("gancho", "antigo")])

    def test_the_name_of_a_webhook_is_muted_and_freed_like_that_of_a_user(self):
        legacy = self.done("login", user="antigo", password="segredo", device="webhook")["token"]
        tokens = {"alertas": "bib_" + "k" * 32, "bia": "bib_" + "b" * 32}
        for name, key in tokens.items():
            self.done("create_webhook", channel="geral", name=name, key=key)
        self.done("login", user="Alertas")  # a similar name is not taken for the intended one
        for name, token in (tokens | {"antigo": legacy}).items():
            post = {"user": name, "channel": "geral", "message": "x", "token": token}
            self.assertEqual(self.admin("users", name, "mute", "1h")[0], 0)
            self.refused("silenciado", "hook", **post)
            self.assertEqual(self.admin("users", name, "mute", "no")[0], 0)
            self.done("hook", **post)
            freed = {"user": name, "password": False, "administrator": False, "muted_until": None}
            self.assertEqual(self.admin("users", name, "free", "--yes"), (0, [freed]))
            self.refused("nao_autorizado", "hook", **post)
            self.done("login", user=name)

    def test_policy(self):
        self.assertEqual(self.admin("policy"), (0, [{"policy": "open"}]))
        self.assertEqual(self.admin("policy", "accounts"), (0, [{"policy": "accounts"}]))
        self.refused("nao_autorizado", "publish", user="ana", channel="geral", message="oi")
        _, (first,) = self.admin("policy", "invite")
        _, (second,) = self.admin("policy", "invite")
        self.refused("convite_errado", "login", user="ana", password="segredo", invite=first["code"])
        self.done("login", user="ana", password="segredo", invite=second["code"])
        self.assertEqual(self.admin("policy", "invite", "o clube")[1][0]["code"], "o clube")
        self.done("login", user="bia", password="segredo", invite="o clube")
        self.assertEqual(self.admin("policy"), (0, [{"policy": "invite"}]))

    def test_passwords(self):
        self.assertEqual(self.admin("users"), (0, []))
        token = self.done("login", user="ana", password="esquecida")["token"]
        self.cluster.settle()
        status, (shown,) = self.admin("users", "ana", "password")
        self.assertEqual((status, shown["user"]), (0, "ana"))
        self.refused("nao_autorizado", "login", user="ana", token=token)
        self.done("login", user="ana", password=shown["new_password"])
        self.assertEqual([user["user"] for user in self.admin("users")[1]], ["ana"])

    def test_a_name_is_freed_if_somebody_agrees(self):
        self.done("login", user="ana", password="segredo")
        self.cluster.settle()
        for agrees, status in ((False, 1), (True, 0)):

            async def confirm(_admin, _question, agrees=agrees, **_values):
                if not agrees:
                    raise Complaint("no")

            self.patch(Admin, "confirm", confirm)
            self.assertEqual(self.admin("users", "ana", "free")[0], status)
            self.assertEqual(self.admin("users", "ana")[1][0]["password"], not agrees)
        self.done("login", user="ana")

    def test_a_bot_needs_only_its_token(self):
        """Its name may be new.  A second token is the end of the first."""
        _, (first,) = self.admin("users", "bot", "token")
        self.refused("nao_autorizado", "publish", user="bot", channel="geral", message="oi")
        self.done("publish", user="bot", channel="geral", message="oi", token=first["token"])
        _, (second,) = self.admin("users", "bot", "token", "--yes")
        self.refused("nao_autorizado", "login", user="bot", token=first["token"])
        self.done("login", user="bot", token=second["token"])

    def test_administrators(self):
        """Whoever takes a name that has no password would be one."""
        self.assertEqual(self.admin("users", "ana", "admin"), (1, []))
        self.done("login", user="ana", password="segredo")
        self.cluster.settle()
        for words, administers in ((("admin",), True), ((), True), (("admin", "no"), False)):
            status, (user,) = self.admin("users", "ana", *words)
            self.assertEqual((status, user["administrator"]), (0, administers))

    def test_muting(self):
        _, (user,) = self.admin("users", "bia", "mute", "2h")
        self.assertEqual(round((user["muted_until"] - self.cluster.now.wall) / 60), 120)
        self.refused("silenciado", "publish", user="bia", channel="geral", message="oi")
        self.assertEqual(self.admin("users")[1], [user])
        self.assertIsNone(self.admin("users", "bia", "mute", "no")[1][0]["muted_until"])
        self.done("publish", user="bia", channel="geral", message="oi")
        self.assertEqual(self.admin("users"), (0, []))

    def test_nobody_of_that_name(self):
        for action in ((), ("password",), ("free", "--yes"), ("admin",), ("mute", "2h")):
            self.assertEqual(self.admin("users", "caio", *action), (1, []), action)
        self.admin("users", "anna")
        self.assertIn(b" ana?", self.err.getvalue())

    def test_wrong_words(self):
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
            except WrongUsage:
                status = 2
            self.assertEqual(status, 2, words)

    def test_the_address_of_the_page(self):
        self.assertEqual(self.admin("page"), (0, [{"page": None}]))
        address = "https://board.example.org"
        self.assertEqual(self.admin("page", f"{address}/"), (0, [{"page": address}]))
        self.assertEqual(self.admin("page"), (0, [{"page": address}]))

    def test_limits_of_files(self):
        _, (before,) = self.admin("limits")
        _, (after,) = self.admin("limits", "--file-max", "500M", "--open-space=2gib")
        self.assertEqual(after, before | {"file_max": 500 << 20, "open_space": 2 << 30})

    def test_log(self):
        self.assertEqual(self.admin("log"), (0, []))
        token = self.done("login", user="ana", password="segredo")["token"]
        self.cluster.settle()
        self.admin("users", "ana", "admin")
        self.done("publish", user="bia", channel="geral", message="oi")
        self.done("delete", user="ana", channel="geral", seq=1, token=token)
        _, acts = self.admin("log")
        self.assertEqual(
            [(act["by"], act["act"], act["channel"], act["which"], act["value"]) for act in acts],
            [(None, "administrador", None, "ana", True), ("ana", "apagar", "geral", "bia", 1)],
        )

    def test_a_ban_has_no_end(self):
        """The board keeps one as a time that nobody lives to see."""
        ban, mute = (
            in_words(
                dict(zip(FIELDS, (WALL, "ana", MUTED, "geral", "eva", WALL + time), strict=True)), Language()
            )
            for time in (FOR_EVER, 7200)
        )
        self.assertIn(moment(WALL + 7200), mute)
        self.assertNotIn(moment(WALL + FOR_EVER), ban)

    def test_text_of_others_does_nothing_to_the_terminal(self):
        act = dict(zip(FIELDS, (0.0, "a\x1b[2J", ROLE, "c\x1b[2J", "b\x1b[2J", OWNER), strict=True))
        self.assertNotIn("\x1b", in_words(act, Language()))
