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
from tests.cli.test_foreground import Commands, read_available
from tests.support.fake_board import WALL, FakeBoard

THIS_LOGIN, LOST_LOGIN, OTHER_LOGIN = "aa11" * 8, "bb22" * 8, "bb33" * 8


class AccountBoard(FakeBoard):
    """A `FakeBoard` with canned replies to password logins, settings, edits, reactions and searches.

    Unlike `BoardWithAccounts`, it doesn't apply changes of settings or posts: tests inspect the requests.

    :ivar passwords: the passwords by user name.
    :ivar settings: the settings that are returned for any channel and for the user.
    :ivar expired_token: a token with which every request is refused.
    :ivar overloaded: whether password logins are refused for overload.
    """

    def __init__(self):
        super().__init__()
        self.passwords = {}
        self.settings = {}
        self.overloaded = False
        self.expired_token = None

    def answer(self, body):
        incoming = requests.read(body)
        if self.expired_token is not None and incoming.token == self.expired_token:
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
        self.set_stdin("")

    def set_stdin(self, text):
        """Replace standard input with a pipe that contains this text."""
        self.patch(sys, "stdin", io.TextIOWrapper(io.BytesIO(text.encode())))

    def last_request(self, kind):
        """Return the last request of this type that the board received."""
        return [incoming.request for incoming in self.board.seen if isinstance(incoming.request, kind)][-1]


class PasswordTests(Accounts):
    def test_login_reads_a_piped_password_and_prints_only_the_token(self):
        self.set_stdin("segredo\n")
        self.assertEqual(self.run_command("login", "ana", "--password"), ["bib_ana"])
        self.assertEqual(self.board.passwords, {"ana": "segredo"})
        self.set_stdin("segredo\n")
        (line,) = self.run_command("login", "ana", "--password", "--json")
        self.assertEqual(json.loads(line), {"user": "ana", "existente": True, "token": "bib_ana"})
        self.set_stdin("errado")
        self.assertEqual(self.run_command("login", "ana", "--password", status=1), [])

    def test_password_from_the_environment_leaves_stdin_unread(self):
        """The standard input of a service may never reach its end."""
        self.patch(sys, "stdin", None)
        self.environment["BULLETIN_PASSWORD"] = "yes or no"
        self.assertEqual(self.run_command("login", "ana"), ["bib_ana"])
        self.assertEqual(self.board.passwords, {"ana": "yes or no"})

    def test_new_password_is_set_and_confirmed(self):
        self.board.passwords["ana"] = "velha"
        self.set_stdin("velha\n")
        self.run_command("login", "ana", "--password")
        notice_count = len(self.screen.complaints)
        self.set_stdin("velha\nnova\n")
        self.run_command("login", "ana", "--new-password")
        self.assertEqual(self.board.passwords, {"ana": "nova"})
        self.assertEqual(len(self.screen.complaints), notice_count + 1)

    def test_invitation_code_is_sent_with_the_login(self):
        self.set_stdin("segredo\n")
        self.run_command("login", "ana", "--invite", "turma 7")
        self.assertEqual(self.last_request(requests.Enter).invite, "turma 7")

    def test_login_retries_while_the_board_is_overloaded(self):
        self.set_stdin("segredo\n")
        self.board.overloaded = True
        self.begin("login", "ana", "--password")
        self.pass_time(12)
        self.assertEqual(self.statuses, [])
        self.board.overloaded = False
        self.pass_time(6)
        self.assertEqual((self.statuses, self.screen.lines), ([0], ["bib_ana"]))

    def test_login_fails_without_a_password_or_a_terminal(self):
        self.assertEqual(self.run_command("login", "ana", "--password", status=1), [])
        self.assertEqual(self.board.passwords, {})
        self.board.passwords["ana"] = "segredo"
        self.run_command("login", "ana", status=1)
        self.assertIn("--password", self.screen.complaints[-1])

    def test_expired_token_is_dropped_if_the_name_no_longer_needs_one(self):
        """This happens after an administrator has freed the name."""
        self.board.channels = ["geral"]
        self.environment = {"BULLETIN_TOKEN": "bib_old"}
        self.board.expired_token = "bib_old"
        self.run_command("publish", "geral", "oi")
        self.run_command("login", "ana")
        self.run_command("tail", "geral", "--count", "1")
        self.board.refusal = Refusal(Code.NOT_AUTHORIZED)
        self.run_command("publish", "geral", "oi", status=1)


class DeviceTests(Accounts):
    def setUp(self):
        super().setUp()
        self.board.settings[TOKEN] = {
            id_: {"aparelho": name, "desde": WALL, "ate": WALL + 1e6, "este": id_ == THIS_LOGIN}
            for id_, name in ((THIS_LOGIN, "casa"), (LOST_LOGIN, "celular"), (OTHER_LOGIN, "celular"))
        }

    def test_devices_lists_every_login(self):
        self.assertEqual(len(self.run_command("devices")), 3)
        first = json.loads(self.run_command("devices", "--json")[0])
        self.assertEqual((first["id"], first["aparelho"], first["este"]), (THIS_LOGIN, "casa", True))

    def test_logout_selects_one_login_by_name_or_id_prefix(self):
        """Without an argument it revokes this login. An ambiguous or unknown device revokes nothing."""
        for words, id_ in (
            ([], THIS_LOGIN),
            (["casa"], THIS_LOGIN),
            (["BB22"], LOST_LOGIN),
            ([OTHER_LOGIN], OTHER_LOGIN),
        ):
            self.run_command("logout", *words)
            self.assertEqual(self.last_request(requests.Set), requests.Set("ana", TOKEN, "", id_, None))
        before = len(self.board.seen)
        for words in (["celular"], ["bb"], ["nada"]):
            self.run_command("logout", *words, status=1)
        self.assertFalse([one for one in self.board.seen[before:] if isinstance(one.request, requests.Set)])

    def test_user_without_a_password_has_no_devices_and_cannot_log_out(self):
        self.board.settings[TOKEN] = {}
        self.assertEqual(self.run_command("devices"), [])
        self.assertTrue(any("ana" in line for line in self.screen.complaints))
        self.run_command("logout", status=1)

    def test_devices_fails_without_authentication(self):
        del self.board.settings[TOKEN]
        self.run_command("devices", status=1)


class ModerationTests(Accounts):
    def setUp(self):
        super().setUp()
        self.board.channels = ["geral"]

    def test_each_subcommand_sends_its_setting(self):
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
                self.assertEqual(
                    self.last_request(requests.Set), requests.Set("ana", what, "geral", which, value)
                )

    def test_channel_shows_topic_roles_and_active_mutes(self):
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
        del self.board.settings[ROLE]["ana"]  # the line about a missing owner replaces the list of owners
        self.assertEqual(len(self.run_command("channel", "geral")), len(lines))

    def test_muted_user_is_told_the_expiry_unless_banned(self):
        for until, lines in ((WALL + 7200, 2), (WALL + 1e10, 1)):
            self.board.settings = {MUTED: {"ana": until}}
            self.run_command("publish", "geral", "oi", status=1)
            self.assertEqual(len(self.screen.complaints), lines)

    def test_edit_and_delete_work_in_channels_and_inboxes(self):
        self.board.users = ["bia"]
        (line,) = self.run_command("--json", "edit", "geral", "#3", "Boa noite")
        self.assertEqual(json.loads(line), {"seq": 3})
        self.assertEqual(
            self.last_request(requests.Amend), requests.Amend("ana", False, "geral", 3, "Boa noite")
        )
        self.run_command("delete", "bia", "4")
        self.assertEqual(self.last_request(requests.Amend), requests.Amend("ana", True, "bia", 4, ""))
        self.run_command("delete", "BIA", "5")
        self.assertEqual(self.last_request(requests.Amend), requests.Amend("ana", True, "bia", 5, ""))
        self.run_command("delete", "GERAL", "6")
        self.assertEqual(self.last_request(requests.Amend), requests.Amend("ana", False, "geral", 6, ""))
        self.run_command("delete", "gerla", "4", status=1)
        self.assertIn("geral", " ".join(self.screen.complaints))


class Searching(Accounts):
    def test_search_prints_matches_with_the_newest_last(self):
        self.board.write("geral", "bom dia", "boa noite", "bom dia a todos")
        lines = self.run_command("search", "bom", "dia")
        self.assertEqual([line.rpartition(": ")[2] for line in lines], ["bom dia", "bom dia a todos"])
        self.run_command("search", "--limit", "1", "bom dia")
        self.assertIn("--before 103", self.screen.complaints[0])
        self.assertEqual(self.run_command("search", "nada"), [])
        self.assertEqual(len(self.screen.complaints), 1)


class TerminalPromptTests(Commands):
    async def test_new_password_is_hidden_confirmed_and_at_least_eight_characters(self):
        self.board = AccountBoard()
        master, terminal = pty.openpty()
        self.addCleanup(os.close, master)
        os.set_blocking(master, False)
        run = self.begin("login", "ana", "--password", terminal=terminal)
        os.close(terminal)
        shown = bytearray()
        decomposed = unicodedata.normalize("NFD", "coração")  # 9 code points, but only 7 characters
        for number, word in enumerate((decomposed, "segredos", "segrdos", "segredos", "segredos")):
            await self.until(lambda before=number: run.err.count(b": ") > before)
            os.write(master, word.encode() + b"\n")
        await self.until(lambda: shown.extend(read_available(master)) or b"bib_ana" in shown)
        self.assertEqual((await self.end(run))[0], 0)
        self.assertEqual(self.board.passwords, {"ana": "segredos"})
        self.assertNotIn(b"seg", shown)
