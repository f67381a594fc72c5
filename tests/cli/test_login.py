"""Tests the commands ``login``, ``logout`` and ``devices``."""

import io
import json
import os
import pty
import sys
import unicodedata

from bulletin.core.board.settings import PASSWORD
from bulletin.core.errors import Code, Refusal
from bulletin.core.operations import basics as requests
from tests.support.command_process import CommandProcessTestCase, read_available
from tests.support.command_test_case import CoreCommandTestCase
from tests.support.core_backed_board import CoreBoard


class PasswordTests(CoreCommandTestCase):
    def assert_is_only_a_token(self, lines):
        [token] = lines
        self.board.do("channel", user="ana", token=token, channel="geral")

    def test_login_reads_a_piped_password_and_prints_only_the_token(self):
        self.set_stdin("segredo\n")
        self.assert_is_only_a_token(self.run_command("login", "ana", "--password"))
        self.assertTrue(self.board.has_password("ana", "segredo"))
        self.set_stdin("segredo\n")
        (line,) = self.run_command("login", "ana", "--password", "--json")
        reply = json.loads(line)
        self.assert_is_only_a_token([reply.pop("token")])
        self.assertEqual(reply, {"user": "ana", "existente": True})
        self.set_stdin("errado")
        self.assertEqual(self.run_command("login", "ana", "--password", status=1), [])

    def test_password_from_the_environment_leaves_stdin_unread(self):
        """The standard input of a service may never reach its end."""
        self.patch(sys, "stdin", None)
        self.environment["BULLETIN_PASSWORD"] = "yes or no"
        self.assert_is_only_a_token(self.run_command("login", "ana"))
        self.assertTrue(self.board.has_password("ana", "yes or no"))

    def test_password_from_the_environment_may_be_in_an_older_encoding(self):
        self.environment["BULLETIN_PASSWORD"] = os.fsdecode("coração".encode("latin-1"))
        self.run_command("login", "ana", "--password")
        self.assertTrue(self.board.has_password("ana", "coração"))

    def test_password_on_standard_input_is_never_read_in_another_code_page(self):
        password = "Çàâòðàøíÿÿ ëåêöèÿ ïåðåíîñèòñÿ"  # Russian, if it were Windows-1251
        self.patch(sys, "stdin", io.TextIOWrapper(io.BytesIO(password.encode("cp1252"))))
        self.run_command("login", "ana", "--password")
        self.assertTrue(self.board.has_password("ana", password))

    def test_password_that_looks_like_cut_utf_8_is_not_mended(self):
        password = "£ Ã© é"  # As UTF-8, this is "é" between two halves of letters.
        self.patch(sys, "stdin", io.TextIOWrapper(io.BytesIO(password.encode("cp1252"))))
        self.run_command("login", "ana", "--password")
        self.assertTrue(self.board.has_password("ana", password))

    def test_new_password_option_changes_the_password_and_prints_a_notice(self):
        self.board.account("ana", "velha")
        self.set_stdin("velha\n")
        self.run_command("login", "ana", "--password")
        notice_count = len(self.screen.stderr_lines)
        self.set_stdin("velha\nnova\n")
        self.run_command("login", "ana", "--new-password")
        self.assertTrue(self.board.has_password("ana", "nova"))
        self.assertEqual(len(self.screen.stderr_lines), notice_count + 1)

    def test_invitation_code_is_sent_with_the_login(self):
        self.set_stdin("segredo\n")
        self.run_command("login", "ana", "--invite", "turma 7")
        self.assertEqual(self.last_request(requests.PasswordLogin).invite, "turma 7")

    def test_login_retries_while_the_board_is_overloaded(self):
        self.set_stdin("segredo\n")
        self.board.refuses = lambda request: (
            isinstance(request, requests.PasswordLogin) and Refusal(Code.OVERLOADED)
        )
        self.begin("login", "ana", "--password")
        self.pass_time(12)
        self.assertEqual(self.statuses, [])
        self.board.refuses = lambda _: None
        self.pass_time(6)
        self.assertEqual(self.statuses, [0])
        self.assert_is_only_a_token(self.screen.lines)

    def test_login_fails_without_a_password_or_a_terminal(self):
        self.assertEqual(self.run_command("login", "ana", "--password", status=1), [])
        self.assertFalse(self.board.settings.get(PASSWORD, "ana", ""))
        self.board.account("ana", "segredo")
        self.run_command("login", "ana", status=1)
        self.assertIn("--password", self.screen.stderr_lines[-1])

    def test_commands_ignore_an_expired_token_if_the_user_name_no_longer_requires_authentication(self):
        """This happens after an administrator has freed the name."""
        self.board.write("geral")
        self.environment = {"BULLETIN_TOKEN": "bib_old"}
        self.run_command("publish", "geral", "oi")
        self.run_command("login", "ana")
        self.run_command("tail", "geral", "--count", "1")
        self.board.refuses = lambda _: Refusal(Code.NOT_AUTHORIZED)
        self.run_command("publish", "geral", "oi", status=1)


class DeviceTests(CoreCommandTestCase):
    def devices(self):
        return [json.loads(line) for line in self.run_command("devices", "--json")]

    def test_devices_command_lists_every_login(self):
        for device in ("celular", "celular", "casa"):
            self.log_in(device=device)
        self.assertEqual(len(self.run_command("devices")), 3)
        self.assertCountEqual(
            [one["id"] for one in self.devices()], list(self.board.settings.logins.tokens("ana"))
        )
        self.assertEqual([one["aparelho"] for one in self.devices() if one["este"]], ["casa"])

    def test_logout_selects_one_login_by_name_or_id_prefix(self):
        """Without an argument it revokes this login. An ambiguous or unknown device revokes nothing."""
        for device in ("celular", "celular", "escola", "tablet", "casa"):
            self.log_in(device=device)
        devices = sorted(self.devices(), key=lambda one: one["aparelho"])
        this, lost, other, school, _ = remaining = [one["id"] for one in devices]
        for word in ("celular", "nada"):
            self.run_command("logout", word, status=1)
        for words, id_ in (["escola"], school), ([lost[:6].upper()], lost), ([other], other), ([], this):
            self.run_command("logout", *words)
            remaining.remove(id_)
            self.assertCountEqual(list(self.board.settings.logins.tokens("ana")), remaining)

    def test_ambiguous_id_prefix_revokes_nothing(self):
        initials = []
        while len(set(initials)) == len(initials):
            self.log_in()
            initials = [id_[0] for id_ in self.board.settings.logins.tokens("ana")]
        self.run_command("logout", max(initials, key=initials.count), status=1)
        self.assertEqual(len(self.devices()), len(initials))

    def test_user_without_a_password_has_no_devices_and_cannot_log_out(self):
        self.board.do("login", user="ana")
        self.assertEqual(self.run_command("devices"), [])
        self.assertTrue(any("ana" in line for line in self.screen.stderr_lines))
        self.run_command("logout", status=1)

    def test_devices_command_fails_without_authentication(self):
        self.board.account("ana")
        self.run_command("devices", status=1)


class TerminalPromptTests(CommandProcessTestCase):
    async def test_new_password_prompt_hides_input_asks_twice_and_requires_eight_characters(self):
        self.board = CoreBoard()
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
        await self.until(lambda: shown.extend(read_available(master)) or b"bib_" in shown)
        self.assertEqual((await self.end(run))[0], 0)
        self.assertTrue(self.board.has_password("ana", "segredos"))
        self.assertNotIn(b"seg", shown.partition(b"bib_")[0])
