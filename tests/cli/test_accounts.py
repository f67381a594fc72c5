"""Passwords, devices, and what moderators do: the commands, against a board that knows a few settings."""

import io
import json
import os
import pty
import sys
import unicodedata

from bulletin.core.board.settings import KEEP_DAYS, KEEP_POSTS, MUTED, PRIVATE, ROLE, TOKEN, TOPIC
from bulletin.core.errors import Code, Refusal
from bulletin.core.wire import replies, requests
from bulletin.core.wire.replies import Amended, LoggedIn, Noted, PublishedPage, SettingsShown
from tests.cli.test_commands import Commanded
from tests.cli.test_foreground import Commands, has_line
from tests.support.fake_board import WALL, FakeBoard

HERE, LOST, OTHER = "aa11" * 8, "bb22" * 8, "bb33" * 8


class AccountBoard(FakeBoard):
    """Also answers logins with a password, settings, changes of posts, and searches.

    :ivar passwords: by user.
    :ivar settings: what is shown of any channel, or of the user.
    :ivar ended: a token that does not count any more.
    :ivar overloaded: whether it has no time for passwords.
    """

    def __init__(self):
        super().__init__()
        self.passwords = {}
        self.settings = {}
        self.overloaded = False
        self.ended = None

    def answer(self, body):
        incoming = requests.read(body)
        if self.ended is not None and incoming.token == self.ended:
            return replies.refuse(incoming.heading, Refusal(Code.NOT_AUTHORIZED), 9, WALL)
        return super().answer(body)

    def apply(self, request, id_):
        match request:
            case requests.Enter() if self.overloaded:
                return Refusal(Code.OVERLOADED)
            case requests.Login(user) if user in self.passwords:
                return Refusal(Code.NOT_AUTHORIZED)
            case requests.Enter(user, password, new):
                if self.passwords.setdefault(user, password) != password:
                    return Refusal(Code.WRONG_PASSWORD)
                self.passwords[user] = new or password
                return LoggedIn(self.register(self.users, user), f"bib_{user}")
            case requests.ShowSettings(_, user, ""):
                return SettingsShown({"senha": user in self.passwords, **self.settings})
            case requests.ShowSettings():
                return SettingsShown({TOPIC: "", PRIVATE: False, ROLE: {}, MUTED: {}, **self.settings})
            case requests.Set():
                return Noted()
            case requests.Publish(user) if user in self.settings.get(MUTED, ()):
                return Refusal(Code.MUTED)
            case requests.Amend(_, inbox, stream, seq):
                if inbox:
                    known = stream in self.users
                    near = stream.lower() if stream.lower() in self.users else None
                    return Amended(seq) if known else Refusal(Code.NO_SUCH_USER, "user", similar=near)
                known = stream in self.channels
                near = stream.lower() if stream.lower() in self.channels else None
                return Amended(seq) if known else Refusal(Code.NO_SUCH_CHANNEL, "canal", similar=near)
            case requests.Search(_, _, text, _, _, limit):
                found = [post for posts in self.posts.values() for post in posts if text in post.message]
                found.sort(key=lambda post: post.clock, reverse=True)
                return PublishedPage(tuple(found[:limit]), len(found) > limit)
        return super().apply(request, id_)


class Accounts(Commanded):
    def setUp(self):
        super().setUp()
        self.board = self.sockets.board = AccountBoard()
        self.typed("")

    def typed(self, text):
        """Have a pipe with this as standard input."""
        self.patch(sys, "stdin", io.TextIOWrapper(io.BytesIO(text.encode())))

    def asked(self, kind):
        """The last request of this type."""
        return [incoming.request for incoming in self.board.seen if isinstance(incoming.request, kind)][-1]


class Passwords(Accounts):
    def test_from_a_pipe(self):
        """The token is all that standard output has, for a shell's variable."""
        self.typed("segredo\n")
        self.assertEqual(self.run_command("login", "ana", "--password"), ["bib_ana"])
        self.assertEqual(self.board.passwords, {"ana": "segredo"})
        self.typed("segredo\n")
        (line,) = self.run_command("login", "ana", "--password", "--json")
        self.assertEqual(json.loads(line), {"user": "ana", "existente": True, "token": "bib_ana"})
        self.typed("errado")
        self.assertEqual(self.run_command("login", "ana", "--password", status=1), [])

    def test_from_its_variable(self):
        """Standard input is left alone then: a service's may never end."""
        self.patch(sys, "stdin", None)
        self.environment["BULLETIN_PASSWORD"] = "yes or no"
        self.assertEqual(self.run_command("login", "ana"), ["bib_ana"])
        self.assertEqual(self.board.passwords, {"ana": "yes or no"})

    def test_another_one(self):
        """The change is confirmed, beside what every login says."""
        self.board.passwords["ana"] = "velha"
        self.typed("velha\n")
        self.run_command("login", "ana", "--password")
        told = len(self.screen.complaints)
        self.typed("velha\nnova\n")
        self.run_command("login", "ana", "--new-password")
        self.assertEqual(self.board.passwords, {"ana": "nova"})
        self.assertEqual(len(self.screen.complaints), told + 1)

    def test_an_invitation(self):
        self.typed("segredo\n")
        self.run_command("login", "ana", "--invite", "turma 7")
        self.assertEqual(self.asked(requests.Enter).invite, "turma 7")

    def test_a_class_that_logs_in(self):
        """While the board is overloaded, the command waits."""
        self.typed("segredo\n")
        self.board.overloaded = True
        self.begin("login", "ana", "--password")
        self.pass_time(12)
        self.assertEqual(self.statuses, [])
        self.board.overloaded = False
        self.pass_time(6)
        self.assertEqual((self.statuses, self.screen.lines), ([0], ["bib_ana"]))

    def test_none(self):
        """Nobody there to be asked: said, and nothing is sent."""
        self.assertEqual(self.run_command("login", "ana", "--password", status=1), [])
        self.assertEqual(self.board.passwords, {})
        self.board.passwords["ana"] = "segredo"
        self.run_command("login", "ana", status=1)
        self.assertIn("--password", self.screen.complaints[-1])

    def test_a_name_that_was_freed(self):
        """The old token has everything refused, but the name needs none any more."""
        self.board.channels = ["geral"]
        self.environment = {"BULLETIN_TOKEN": "bib_old"}
        self.board.ended = "bib_old"
        self.run_command("publish", "geral", "oi")
        self.run_command("login", "ana")
        self.run_command("tail", "geral", "--count", "1")
        self.board.refusal = Refusal(Code.NOT_AUTHORIZED)
        self.run_command("publish", "geral", "oi", status=1)


class Devices(Accounts):
    def setUp(self):
        super().setUp()
        self.board.settings[TOKEN] = {
            id_: {"aparelho": name, "desde": WALL, "ate": WALL + 1e6, "este": id_ == HERE}
            for id_, name in ((HERE, "casa"), (LOST, "celular"), (OTHER, "celular"))
        }

    def test_list(self):
        self.assertEqual(len(self.run_command("devices")), 3)
        first = json.loads(self.run_command("devices", "--json")[0])
        self.assertEqual((first["id"], first["aparelho"], first["este"]), (HERE, "casa", True))

    def test_log_out(self):
        """Here, or on the device with this name or number."""
        for words, id_ in (([], HERE), (["casa"], HERE), (["BB22"], LOST), ([OTHER], OTHER)):
            self.run_command("logout", *words)
            self.assertEqual(self.asked(requests.Set), requests.Set("ana", TOKEN, "", id_, None))
        before = len(self.board.seen)
        for words in (["celular"], ["bb"], ["nada"]):
            self.run_command("logout", *words, status=1)
        self.assertFalse([one for one in self.board.seen[before:] if isinstance(one.request, requests.Set)])

    def test_without_a_password(self):
        """There are none: a person is told, and a program gets an empty list."""
        self.board.settings[TOKEN] = {}
        self.assertEqual(self.run_command("devices"), [])
        self.assertTrue(any("ana" in line for line in self.screen.complaints))
        self.run_command("logout", status=1)

    def test_of_others(self):
        """The board shows them to their user alone."""
        del self.board.settings[TOKEN]
        self.run_command("devices", status=1)


class Moderating(Accounts):
    def setUp(self):
        super().setUp()
        self.board.channels = ["geral"]

    def test_changes(self):
        for words, change in (
            ("topic Bom dia", (TOPIC, "", "Bom dia")),
            ("topic ''", (TOPIC, "", None)),
            ("private", (PRIVATE, "", True)),
            ("PUBLIC", (PRIVATE, "", None)),
            ("member bia", (ROLE, "bia", "membro")),
            ("moderator bia", (ROLE, "bia", "moderador")),
            ("owner bia", (ROLE, "bia", "dono")),
            ("remove bia", (ROLE, "bia", None)),
            ("mute bia 2h", (MUTED, "bia", 7200)),
            ("ban bia", (MUTED, "bia", 10**10)),
            ("unmute bia", (MUTED, "bia", None)),
            ("mute bia 30min", (MUTED, "bia", 1800)),
            ("unban bia", (MUTED, "bia", None)),
            ("keep-days 30", (KEEP_DAYS, "", 30)),
            ("keep-posts 0", (KEEP_POSTS, "", None)),
        ):
            with self.subTest(words=words):
                self.run_command("channel", "geral", *words.replace("''", " ").split(" "))
                what, which, value = change
                self.assertEqual(self.asked(requests.Set), requests.Set("ana", what, "geral", which, value))

    def test_show(self):
        self.board.settings = {
            TOPIC: "Avisos\x1b",
            PRIVATE: True,
            ROLE: {"ana": "dono", "bia": "membro", "caio": "membro"},
            MUTED: {"eva": WALL + 60, "ivo": WALL - 60, "leo": WALL + 1e10},
            KEEP_DAYS: 30,
        }
        lines = self.run_command("channel", "geral")
        self.assertIn("Avisos\\x1b", lines[0])
        self.assertIn("bia, caio", " ".join(lines))
        self.assertIn("30", " ".join(lines))
        self.assertEqual([name in " ".join(lines) for name in ("eva", "ivo", "leo")], [True, False, True])
        (line,) = self.run_command("channel", "geral", "--json")
        self.assertEqual(json.loads(line), {"channel": "geral", **self.board.settings})
        del self.board.settings[ROLE]["ana"]  # that there is no owner takes a line, too
        self.assertEqual(len(self.run_command("channel", "geral")), len(lines))

    def test_muted(self):
        """Told until when, if that has an end."""
        for until, lines in ((WALL + 7200, 2), (WALL + 1e10, 1)):
            self.board.settings = {MUTED: {"ana": until}}
            self.run_command("publish", "geral", "oi", status=1)
            self.assertEqual(len(self.screen.complaints), lines)

    def test_edit_and_delete(self):
        """In a channel, or in the inbox of a user."""
        self.board.users = ["bia"]
        (line,) = self.run_command("--json", "edit", "geral", "#3", "Boa noite")
        self.assertEqual(json.loads(line), {"seq": 3})
        self.assertEqual(self.asked(requests.Amend), requests.Amend("ana", False, "geral", 3, "Boa noite"))
        self.run_command("delete", "bia", "4")
        self.assertEqual(self.asked(requests.Amend), requests.Amend("ana", True, "bia", 4, ""))
        self.run_command("delete", "BIA", "5")
        self.assertEqual(self.asked(requests.Amend), requests.Amend("ana", True, "bia", 5, ""))
        self.run_command("delete", "GERAL", "6")
        self.assertEqual(self.asked(requests.Amend), requests.Amend("ana", False, "geral", 6, ""))
        self.run_command("delete", "gerla", "4", status=1)
        self.assertIn("geral", " ".join(self.screen.complaints))


class Searching(Accounts):
    def test_search(self):
        """The newest stands at the end, as in a history."""
        self.board.write("geral", "bom dia", "boa noite", "bom dia a todos")
        lines = self.run_command("search", "bom", "dia")
        self.assertEqual([line.rpartition(": ")[2] for line in lines], ["bom dia", "bom dia a todos"])
        self.run_command("search", "--limit", "1", "bom dia")
        self.assertIn("--before 103", self.screen.complaints[0])
        self.assertEqual(self.run_command("search", "nada"), [])
        self.assertEqual(len(self.screen.complaints), 1)


class Typed(Commands):
    async def test_a_new_password(self):
        """It is typed twice, has eight characters, and the terminal does not show it."""
        self.board = AccountBoard()
        master, terminal = pty.openpty()
        self.addCleanup(os.close, master)
        os.set_blocking(master, False)
        run = self.begin("login", "ana", "--password", terminal=terminal)
        os.close(terminal)
        shown = bytearray()
        decomposed = unicodedata.normalize("NFD", "coração")  # 7 characters, though it has 9 in this form
        for number, word in enumerate((decomposed, "segredos", "segrdos", "segredos", "segredos")):
            await self.until(lambda before=number: run.err.count(b": ") > before)
            os.write(master, word.encode() + b"\n")
        await self.until(lambda: shown.extend(has_line(master)) or b"bib_ana" in shown)
        self.assertEqual((await self.end(run))[0], 0)
        self.assertEqual(self.board.passwords, {"ana": "segredos"})
        self.assertNotIn(b"seg", shown)
