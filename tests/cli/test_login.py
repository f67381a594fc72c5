"""Tests the commands ``login``, ``logout`` and ``devices``."""

import json
import os
import pty
import sys
import unicodedata

from bulletin.core.board.settings import (
    TOKEN,
)
from bulletin.core.errors import Code, Refusal
from bulletin.core.wire import requests, setting_requests
from tests.support.canned_accounts import AccountTestCase, CannedAccountBoard
from tests.support.command_process import CommandProcessTestCase, read_available
from tests.support.fake_board import WALL_TIME

THIS_LOGIN, LOST_LOGIN, OTHER_LOGIN = "aa11" * 8, "bb22" * 8, "bb33" * 8


class PasswordTests(AccountTestCase):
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

    def test_new_password_option_changes_the_password_and_prints_a_notice(self):
        self.board.passwords["ana"] = "velha"
        self.set_stdin("velha\n")
        self.run_command("login", "ana", "--password")
        notice_count = len(self.screen.stderr_lines)
        self.set_stdin("velha\nnova\n")
        self.run_command("login", "ana", "--new-password")
        self.assertEqual(self.board.passwords, {"ana": "nova"})
        self.assertEqual(len(self.screen.stderr_lines), notice_count + 1)

    def test_invitation_code_is_sent_with_the_login(self):
        self.set_stdin("segredo\n")
        self.run_command("login", "ana", "--invite", "turma 7")
        self.assertEqual(self.last_request(requests.PasswordLogin).invite, "turma 7")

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
        self.assertIn("--password", self.screen.stderr_lines[-1])

    def test_commands_ignore_an_expired_token_if_the_user_name_no_longer_requires_authentication(self):
        """This happens after an administrator has freed the name."""
        self.board.channels = ["geral"]
        self.environment = {"BULLETIN_TOKEN": "bib_old"}
        self.board.expired_token = "bib_old"
        self.run_command("publish", "geral", "oi")
        self.run_command("login", "ana")
        self.run_command("tail", "geral", "--count", "1")
        self.board.refusal = Refusal(Code.NOT_AUTHORIZED)
        self.run_command("publish", "geral", "oi", status=1)


class DeviceTests(AccountTestCase):
    def setUp(self):
        super().setUp()
        self.board.settings[TOKEN] = {
            id_: {"aparelho": name, "desde": WALL_TIME, "ate": WALL_TIME + 1e6, "este": id_ == THIS_LOGIN}
            for id_, name in ((THIS_LOGIN, "casa"), (LOST_LOGIN, "celular"), (OTHER_LOGIN, "celular"))
        }

    def test_devices_command_lists_every_login(self):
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
            self.assertEqual(
                self.last_request(setting_requests.SetSetting),
                setting_requests.SetSetting("ana", TOKEN, "", id_, None),
            )
        before = len(self.board.seen)
        for words in (["celular"], ["bb"], ["nada"]):
            self.run_command("logout", *words, status=1)
        self.assertFalse(
            [one for one in self.board.seen[before:] if isinstance(one.request, setting_requests.SetSetting)]
        )

    def test_user_without_a_password_has_no_devices_and_cannot_log_out(self):
        self.board.settings[TOKEN] = {}
        self.assertEqual(self.run_command("devices"), [])
        self.assertTrue(any("ana" in line for line in self.screen.stderr_lines))
        self.run_command("logout", status=1)

    def test_devices_command_fails_without_authentication(self):
        del self.board.settings[TOKEN]
        self.run_command("devices", status=1)


class TerminalPromptTests(CommandProcessTestCase):
    async def test_new_password_prompt_hides_input_asks_twice_and_requires_eight_characters(self):
        self.board = CannedAccountBoard()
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
