"""Runs the client in processes that lack what macOS or Windows lacks. ``tests/windows`` uses the real Python."""

import os
import pty
from pathlib import Path

from tests.support.command_process import EAGER_IMPORTS, TWISTD, CommandProcessTestCase, read_available

BULLETIN = EAGER_IMPORTS + "from bulletin.cli.main import main; sys.argv[0] = 'bulletin'; main()"

BOT = """
import bulletin.cli.clocks, bulletin.cli.export.exporter  # the modules that commands import late
from bulletin.client import run
run(lambda board: board.publish("geral", "Olá"), user="robo")
"""


class ClientTests:
    """The tests that are the same for both systems."""

    words = ()

    def start(self, *words, program=BULLETIN, **options):
        self.program = program
        before = (
            "import os; del os.environ['XDG_CONFIG_HOME'], os.environ['XDG_STATE_HOME'];"
            f"os.environ.update(HOME={self.state!r}, APPDATA={self.state + '/Roaming'!r});"
            f"os.environ.update(LOCALAPPDATA={self.state + '/Local'!r}, LC_ALL='', LC_MESSAGES='', LANG='');"
            f"from tests.system import pretend; pretend.{self.system}();"
        )
        return self.begin(*words, before=before, **options)

    def saved_in(self, base):
        return [path.name for path in Path(self.state, base, "bulletin").iterdir()]

    async def test_bot_posts_and_saves_its_settings_where_the_system_keeps_them(self):
        self.board.channels = ["geral"]
        self.assertEqual(await self.end(self.start(program=BOT)), (0, [], []))
        ((post,),) = self.board.posts.values()
        self.assertEqual((post.user, post.message), ("robo", "Olá"))
        self.assertIn("board.json", self.saved_in(self.settings))

    async def test_tail_prints_utf_8_and_exits_0_on_ctrl_c(self):
        self.board.write("geral", "Ação 🎉")
        tail = self.start("tail", "geral")
        await self.until(lambda: tail.out or tail.ended.called)
        tail.transport.signalProcess("INT")
        status, (line,), errors = await self.end(tail)
        self.assertEqual((status, line.rpartition(": ")[2], errors), (0, "Ação 🎉", []))


class MacOSTests(ClientTests, CommandProcessTestCase):
    system, settings = "macos", "Library/Application Support"

    async def test_chat_posts_from_a_terminal(self):
        self.board.write("geral", "Bom dia")
        master, terminal = pty.openpty()
        self.addCleanup(os.close, master)
        self.addCleanup(os.close, terminal)
        os.set_blocking(master, False)
        chat, shown = self.start("--user", "ana", "chat", terminal=terminal), bytearray()
        await self.until(lambda: shown.extend(read_available(master)) or b"Bom dia" in shown)
        os.write(master, "Olá\r\x04".encode())
        self.assertEqual(await self.end(chat), (0, [], []))
        (posts,) = self.board.posts.values()
        self.assertEqual(posts[-1].message, "Olá")

    async def test_roles_under_twistd_point_to_docker_and_wsl(self):
        status, _, (line,) = await self.end(self.start("-n", "bulletin-server", "--help", program=TWISTD))
        self.assertEqual(status, 2)
        self.assertRegex(line, "Linux.*Docker.*WSL")


class WindowsTests(ClientTests, CommandProcessTestCase):
    system, settings = "windows", "Roaming"

    async def test_piped_chat_reads_both_code_pages(self):
        self.board.channels = ["geral"]
        lines = b"/join geral\r\n" + "Olá, João\r\n".encode("cp850") + "Olá, João\r\n".encode("cp1252")
        self.assertEqual((await self.end(self.start("--user", "ana", "chat", stdin=lines)))[0], 0)
        (posts,) = self.board.posts.values()
        self.assertEqual([post.message for post in posts], ["Olá, João"] * 2)
        self.assertEqual(self.saved_in("Local"), [])  # the folder was created for the outbox, now sent

    async def test_help_and_administration_point_to_docker_and_wsl_in_the_language_of_windows(self):
        for word, expected_status in (("--help", 0), ("doctor", 2)):
            status, lines, errors = await self.end(self.start(word))
            self.assertEqual(status, expected_status)
            self.assertRegex(" ".join(lines + errors), "administração.*Linux.*Docker.*WSL")
