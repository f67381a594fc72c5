"""An unauthorized client cannot read private text or write under a protected name, with any token."""

import secrets
import time

from bulletin.core.operations.table import OPERATIONS_BY_NAME
from tests.equipment.torture.waiting import until
from tests.interop.base import BoardTestCase
from tests.interop.plain_client import JSON, REQ, SERVICE, WireFormat, unique_name

TEXT = "o cofre abre com 4711"
ACCESS_ERRORS = {"nao_autorizado", "sem_permissao", "senha_errada", "muitas_tentativas", "link_invalido"}
PUBLIC_OPERATIONS = {
    "search",
    "close_matches",
    "settings",
    "users",
    "channels",
    "public_channels",
    "about",
    "sso",
    "people",
    "find_people",
    "read_class_list",
    "push_key",
}


class AccessControlTests(BoardTestCase):
    def setUp(self):
        super().setUp()
        self.json_client = self.client(WireFormat(REQ, JSON, SERVICE))
        self.ana, self.bia, self.caio = unique_name("ana"), unique_name("bia"), unique_name("caio")
        self.tokens = {user: self.token(user) for user in (self.ana, self.bia, self.caio)}
        self.revoked = self.token(self.ana, device="perdido")
        shown = self.as_ana("settings")["settings"]
        (lost,) = (id_ for id_, about in shown["ficha"].items() if about["aparelho"] == "perdido")
        self.as_ana("set", setting="ficha", which=lost)
        self.public, self.private = unique_name("geral"), unique_name("chefia")
        for channel in (self.public, self.private):
            self.as_ana("channel", channel=channel)
        self.file = secrets.token_hex(16)
        self.as_ana("set", channel=self.private, setting="privado", value=True)
        self.as_ana("set", channel=self.private, setting="espaco", value=self.private)
        self.trashed = unique_name("antigo")
        for operation in "channel", "trash":
            self.as_ana(operation, channel=self.trashed)

    def call(self, service, **data):
        """Return the reply. Retry while the board is overloaded, as it is when a password hash is slow."""

        def attempt():
            reply = self.json_client.call(service, data).inner
            return reply.get("erro") != "sobrecarregado" and reply

        return until(attempt, f"the board to admit {service}", every=1)

    def call_ok(self, service, **data):
        reply = self.call(service, **data)
        self.assertNotEqual(reply["status"], "erro", reply)
        return reply

    def token(self, user, **data):
        return self.call_ok("login", user=user, password="segredo", **data)["token"]

    def as_ana(self, service, **data):
        return self.call_ok(service, user=self.ana, token=self.tokens[self.ana], **data)

    def attempts(self):
        """Return unauthorized requests, keyed by operation."""
        ana, bia, caio, public, private = self.ana, self.bia, self.caio, self.public, self.private
        key = "k" * 22
        return {
            "login": (
                {"user": ana},
                {"user": ana, "password": "errada"},
                {"user": ana, "new_password": "x"},
            ),
            "channel": ({"user": ana, "channel": unique_name("novo")},),
            "publish": (
                {"user": ana, "channel": public, "message": "falso"},
                {"user": caio, "channel": private, "message": "falso"},
            ),
            "message": ({"src": ana, "dst": bia, "message": "falso"},),
            "history": ({"channel": private}, {"user": bia}, {"user": bia, "with": ana}),
            "search": (
                {"text": "cofre", "channel": private},
                {"user": ana, "text": "cofre"},
                {"text": "cofre"},
            ),
            "delete": (
                {"user": ana, "channel": public, "seq": 1},
                {"user": caio, "channel": public, "seq": 1},
                {"src": ana, "dst": bia, "seq": 1},
            ),
            "edit": (
                {"user": ana, "channel": public, "seq": 1, "message": "falso"},
                {"user": caio, "channel": public, "seq": 1, "message": "falso"},
            ),
            "react": (
                {"user": ana, "channel": public, "seq": 1, "emoji": "👍"},
                {"user": caio, "channel": private, "seq": 1, "emoji": "👍"},
                {"user": caio, "dst": bia, "seq": 1, "emoji": "👍"},
            ),
            "upload": ({"user": ana, "file": "0" * 32, "size": 0, "part": 1},),
            "cancel_upload": ({"user": ana, "file": self.file},),
            "create_webhook": (
                {"user": caio, "channel": public, "name": unique_name("falso"), "key": "bib_" + "k" * 32},
                {"channel": private, "name": unique_name("falso"), "key": "bib_" + "k" * 32},
            ),
            "webhooks": ({"channel": public}, {"user": ana, "channel": private}, {}),
            "revoke_webhook": ({"channel": public, "webhook": "0" * 32}, {"webhook": "0" * 32}),
            "hook": (
                {"user": unique_name("falso"), "channel": public, "message": "falso"},
                {"user": caio, "channel": private, "message": "falso"},
            ),
            "download": ({"file": self.file}, {"user": ana, "file": self.file}),
            "set": (
                {"user": caio, "channel": public, "setting": "titulo", "value": "falso"},
                {"user": caio, "channel": public, "setting": "arquivado", "value": True},
                {"user": caio, "channel": public, "setting": "removido", "value": True},
                {"user": caio, "setting": "pagina", "value": "http://falso.example"},
                {"user": ana, "channel": public, "setting": "topico", "value": "falso"},
                {"user": caio, "channel": public, "setting": "privado", "value": True},
                {"user": caio, "channel": private, "setting": "papel", "which": caio, "value": "membro"},
                {"user": caio, "channel": public, "setting": "silenciado", "which": ana, "value": 60},
                {"user": caio, "setting": "silenciado", "which": ana, "value": 60},
                {"user": caio, "setting": "senha", "which": ana},
                {"user": caio, "setting": "administrador", "which": caio, "value": True},
                {"user": caio, "setting": "politica", "value": "convite"},
                {"user": caio, "setting": "nome", "value": "falso"},
                {"user": caio, "setting": "banido", "which": ana, "value": True},
                {"user": caio, "setting": "apelido", "which": ana},
                {"user": ana, "setting": "avisos", "which": public, "value": "nada"},
                {"user": ana, "setting": "canal_favorito", "which": public, "value": True},
                {"user": caio, "channel": public, "setting": "anuncios", "value": True},
                {"user": caio, "channel": public, "setting": "fios", "value": True},
                {"user": caio, "channel": public, "setting": "mencao_todos", "value": True},
            ),
            "settings": ({"channel": private}, {"user": ana}),
            "present": ({"user": ana},),
            **dict.fromkeys(
                ("pins", "files", "reply_counts", "threads", "unanswered"), ({"channel": private},)
            ),
            "close_matches": ({"channel": private, "text": "cofres"},),
            "thread": ({"channel": private, "seq": 1},),
            "check_mentions": ({"channel": private, "text": "@all"},),
            **dict.fromkeys(
                ("mentions", "unread", "home", "changes", "updates", "bots", "subscribe_push", "test_push"),
                ({"user": ana},),
            ),
            "pin": ({"user": ana, "channel": public, "seq": 1}, {"user": caio, "channel": public, "seq": 1}),
            "resolve": (
                {"user": ana, "channel": public, "seq": 1},
                {"user": caio, "channel": public, "seq": 1},
                {"user": caio, "channel": private, "seq": 1},
            ),
            **{
                operation: (
                    {"user": ana, "channel": public, **fields},
                    {"user": caio, "channel": private, **fields},
                )
                for operation, fields in {
                    **{
                        name: {"seq": 1}
                        for name in ("follow", "accept", "keep_waiting", "mark_thread_unread", "reveal_asker")
                    },
                    "ask_anonymously": {"message": "falso"},
                    "mark_thread": {"thread": 1, "seq": 1},
                    "poll": {"question": "falso", "options": ["sim", "não"]},
                    "vote": {"seq": 1, "options": [1]},
                    "close_poll": {"seq": 1},
                    "save": {"seq": 1},
                    "remind": {"seq": 1, "at": time.time() + 86_400},
                    "schedule": {"message": "falso", "at": time.time() + 86_400},
                }.items()
            },
            **dict.fromkeys(("reschedule", "unschedule", "send_scheduled"), ({"user": ana, "number": 1},)),
            **dict.fromkeys(("later", "saved"), ({"user": ana},)),
            "mark_read": ({"user": ana, "positions": f"- 0 1 {public}"},),
            "group": ({"user": ana, "members": [bia, caio]},),
            "create_space": ({"user": ana, "space": unique_name("turma")},),
            "add_space_channel": ({"user": caio, "space": private, "title": "Meu"},),
            "set_roles": ({"user": caio, "space": private, "members": [caio]},),
            "join_space": ({"user": caio, "key": key},),
            "spaces": ({"all": True},),
            "space_members": ({"space": private},),
            "trash": ({"user": caio, "channel": private},),
            "restore": ({"user": caio, "channel": self.trashed},),
            "delete_trashed": ({"user": caio, "channel": self.trashed},),
            "list_trash": ({"user": ana},),
            "preview_change": ({"channel": private, "private": False}, {"channel": public, "keep_posts": 1}),
            "check_move": ({"channel": private, "space": private},),
            "delete_recent": ({"user": caio, "which": ana}, {"user": ana, "which": ana}, {"which": ana}),
            "create_link": (
                {"user": caio, "kind": "reset", "which": ana, "key": key},
                {"kind": "setup", "key": key},
            ),
            "import_user": ({"user": "dora", "source": "s", "verifier": "01"},),
            "import_channel": ({"channel": "antiga", "source": "s", "total": 1},),
            "import_post": ({"user": ana, "channel": public, "source": "s", "number": 1, "message": "oi"},),
            "imports": ({"source": "s"},),
            **dict.fromkeys(
                ("user_posts", "user_data", "accounts", "audit_export", "erase_user"), ({"which": ana},)
            ),
            **dict.fromkeys(("set_period", "preview_period"), ({"kind": "private", "days": 30},)),
            "left_posts": ({"user": ana},),
            "add_bot": ({"user": ana, "name": "falso", "key": "bib_" + "k" * 32},),
            "report": ({"user": ana, "seq": 1},),
            "check_report": ({"channel": private, "author": ana},),
            "reports": ({"user": ana},),
            "kept_reports": ({"user": ana},),
            "keep_report": ({"user": ana, "report": 1, "days": 0},),
            "close_report": ({"user": ana, "report": 1},),
            "revoke_bot": ({"user": ana, "name": "falso"},),
            **dict.fromkeys(("sso", "sso_set", "sso_unlinked"), ({},)),
            "sso_check": ({"issuer": "no URL"},),
            "sso_release": ({"which": ana},),
            "sso_login": ({"user": ana, "id_token": "a.b.c", "secret": "s" * 32},),
            "terminal_token": ({"user": ana, "key": "bib_" + "t" * 32},),
            "check_contact": ({"user": ana, "channel": private}, {"user": ana, "with": ana}),
            "preview_contact": ({"contact": "colegas"},),
            **dict.fromkeys(
                ("email", "email_options", "mail_status", "mail_set", "mail_send"), ({"user": ana},)
            ),
            **dict.fromkeys(("set_email", "mail_test"), ({"user": ana, "email": "a@b.invalid"},)),
            "confirm_email": ({"user": ana, "code": "1"},),
            "request_reset": ({"which": ana},),
            "stop_summaries": ({"key": key},),
            "busiest": ({},),
            "warnings": ({},),
            **dict.fromkeys(("lockouts", "grants", "extend_login", "end_logins"), ({"user": ana},)),
            "preview_removal": ({"members": [ana]}, {"channel": private, "members": [ana]}),
            "check_webhook": ({"channel": public, "key": key},),
            "links": ({},),
            "teachers": ({},),
            "public_channels": ({},),
            "set_handle": ({"name": "plantao"},),
            "set_profile": ({"user": ana, "about": "falso"}, {"which": ana, "remove": ["about"]}),
            "handle": ({"name": "plantao"},),
            "accept_invitation": ({"user": caio, "key": key},),
            "revoke_link": ({"link": "0" * 32},),
            "check_link": ({"key": key},),
            "reset_password": ({"user": ana, "key": key, "password": "x"},),
            "setup": ({"user": ana, "key": key, "password": "x", "board_name": "falso", "policy": "aberto"},),
            "about": ({},),
            "push_key": ({},),
            "people": ({},),
            "find_people": ({"channel": private},),
            "read_class_list": ({"text": ana},),
            "seen_by": ({"channel": private, "seq": 1},),
            "partners": ({"user": ana},),
            "users": ({},),
            "channels": ({},),
        }

    def test_unauthorized_requests_reveal_and_change_nothing(self):
        subscriber = self.subscriber("")
        self.as_ana("publish", channel=self.public, message="para todos")
        self.as_ana("upload", file=self.file, size=3, part=1, data="YWJj")
        self.as_ana("publish", channel=self.private, message=TEXT, files=[{"id": self.file, "name": "a.txt"}])
        self.call_ok("message", src=self.ana, dst=self.bia, message=TEXT, token=self.tokens[self.ana])
        self.as_ana("set", channel=self.private, setting="fios", value=True)
        self.assertEqual([each["name"] for each in self.as_ana("home")["channels"]], [self.private])
        self.as_ana("schedule", channel=self.public, message=TEXT, at=time.time() + 86_400)
        self.as_ana("save", channel=self.private, seq=1)
        attempts = self.attempts()
        self.assertEqual(set(attempts), {operation.names[1] for operation in OPERATIONS_BY_NAME.values()})
        for token in (None, self.revoked, self.tokens[self.caio], "bib_adivinhada"):
            for operation, requests in attempts.items():
                for fields in requests:
                    with self.subTest(operation, fields=fields, token=token):
                        self.assert_refused_or_public(
                            operation, fields if token is None else {**fields, "token": token}
                        )
        self.assertEqual(self.texts(channel=self.public), ["para todos"])
        self.assertEqual(self.texts(channel=self.private), [TEXT])
        inbox = self.call_ok("history", user=self.bia, token=self.tokens[self.bia])["messages"]
        self.assertEqual([post["message"] for post in inbox], [TEXT])
        shown = self.as_ana("settings", channel=self.public)["settings"]
        self.assertEqual((shown["topico"], shown["papel"], shown["silenciado"]), ("", {self.ana: "dono"}, {}))
        self.assert_published_without_the_text(subscriber)

    def assert_refused_or_public(self, operation, fields):
        reply = self.call(operation, **fields)
        self.assertNotIn(TEXT, str(reply))
        if reply.get("motivo") == "coletiva_inexistente":  # on an open board, anybody may look up a handle
            self.assertEqual(operation, "handle")
        elif reply["status"] == "erro":
            self.assertIn(reply["erro"], ACCESS_ERRORS, (operation, reply))
        elif operation == "home":  # it ignores `user`, and answers for the token's owner
            self.assertEqual((fields["token"], reply["channels"]), (self.tokens[self.caio], []))
        elif operation in ("later", "saved"):  # so do these
            self.assertEqual((fields["token"], reply["saved"]), (self.tokens[self.caio], []))
        else:
            self.assertIn(operation, PUBLIC_OPERATIONS)
            self.assertNotIn("ficha", reply.get("settings", {}))

    def texts(self, **data):
        return [post["message"] for post in self.as_ana("history", **data)["messages"]]

    def assert_published_without_the_text(self, subscriber):
        """Assert that no publication contains the private text, reading up to a final public post."""
        end = unique_name("fim")
        self.as_ana("publish", channel=self.public, message=end)
        deadline = time.monotonic() + 10
        while time.monotonic() < deadline:
            _, value = subscriber.next()
            self.assertNotIn(TEXT, str(value))
            if value.get("message") == end:
                return
        self.fail("the last post was not published")
