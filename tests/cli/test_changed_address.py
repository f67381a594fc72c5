"""After a change of domain, old posts link to their attachments at the new address."""

import re
from pathlib import Path

from bulletin.core.board.settings import PAGE_URL
from tests.support.command_test_case import CoreCommandTestCase
from tests.support.core_backed_board import CoreBoard
from tests.support.fake_terminal import SessionTestCase


class ChangedAddressTests(CoreCommandTestCase):
    def test_commands_show_the_new_link_and_the_stored_text_stays(self):
        self.log_in()
        file = Path(self.mktemp())
        file.write_text("plano")
        self.board.configure(PAGE_URL, "https://velho.test")
        self.run_command("create", "geral")
        self.run_command("publish", "--file", str(file), "geral", "aula")
        self.run_command("pin", "geral", "1")
        self.board.configure(PAGE_URL, "https://novo.test/board")
        for line in ("history geral", "tail --count 1 geral", "thread geral 1", "thread geral", "pin geral"):
            self.assertIn(" https://novo.test/board/api/file/", str(self.run_command(*line.split())), line)
        self.assertIn("https://velho.test/api/file/", str(self.run_command("--json", "history", "geral")))


class ChatTests(SessionTestCase):
    def test_old_post_gets_the_new_link_and_a_later_one_keeps_its_own(self):
        self.board = self.sockets.board = CoreBoard()
        file = self.folder / "plano.txt"
        file.write_text("plano")
        self.board.configure(PAGE_URL, "https://a.test")
        self.begin()
        self.type("/create geral", f"/file {file}")
        self.board.configure(PAGE_URL, "https://b.test")
        self.begin()
        self.board.configure(PAGE_URL, "https://c.test")
        self.type(f"/file {file}", "/history")
        self.assertEqual(re.findall(r"https://(.)\.test", str(self.lines))[-2:], ["b", "c"])
