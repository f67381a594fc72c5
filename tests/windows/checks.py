"""What a student does on Windows: commands with redirected streams, in a console, and in a bot."""

import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
from contextlib import ExitStack
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from tests.client.documented_bot import BOT
from tests.equipment.torture.cluster import ProcessCluster
from tests.equipment.torture.waiting import until
from tests.processes.https_bot import Site, bot_program
from tests.processes.terminal import Terminals
from tests.support.optional import CADDY, ROOT, TMUX, WINE, require
from tests.windows import wine

TEXT = "Ação, João! 🎉"
PASSWORD = "coração valente"
TIMEOUT_SECONDS = 120

NO_ESCAPE_SEQUENCES = """
import sys
if sys.argv[-1] == "chat":
    from prompt_toolkit.output import windows10
    windows10.is_win_vt100_enabled = lambda: False
"""
"""Wine's console claims to support escape sequences, but prints them. This makes the chat draw without them."""


class WindowsTestCase(SynchronousTestCase):
    """Has a board with the channel ``geral``. On Windows, the user ``ana`` is connected to it."""

    def setUp(self):
        wine.install()
        for saved in wine.CACHE.glob("prefix/drive_c/users/*/AppData/*/bulletin"):
            shutil.rmtree(saved)
        temporary = tempfile.TemporaryDirectory(prefix="bulletin-windows-")
        self.addCleanup(temporary.cleanup)
        self.folder = Path(temporary.name) / "Área de Trabalho"
        self.folder.mkdir()
        self.board = ProcessCluster(Path(temporary.name) / "board", servers=1, has_keys=False)
        self.addCleanup(self.board.destroy)
        wine.stop()
        wine.boot()
        self.addCleanup(wine.stop)
        self.board.start()
        self.address = self.board.broker_endpoint.removeprefix("tcp://")
        self.on_linux("create", "geral")
        self.bulletin("connect", self.address, "--user", "ana")

    def on_linux(self, *words):
        """Run a command as the user ``bia``, and return its output."""
        home = str(self.board.folder / "bia")
        return subprocess.check_output(
            [Path(sys.executable).with_name("bulletin"), "--broker", self.address, "--user", "bia", *words],
            env={"XDG_CONFIG_HOME": home, "XDG_STATE_HOME": home},
            encoding="utf-8",
        )

    def start(self, *command, **variables):
        pipes = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
        environment = wine.environment() | variables
        process = subprocess.Popen([WINE.path, *command], env=environment, cwd=self.folder, **pipes)
        self.addCleanup(process.__exit__, None, None, None)
        self.addCleanup(process.kill)
        return process

    def run_program(self, *command, stdin=b"", status=0, **variables):
        """Run a Windows program, and return what it printed on both streams, which must be UTF-8."""
        process = self.start(*command, **variables)
        output = b"".join(process.communicate(stdin, TIMEOUT_SECONDS)).decode()
        self.assertEqual(process.returncode, status, output)
        self.assertNotIn("Traceback", output)
        return output

    def bulletin(self, *words, **options):
        return self.run_program("bulletin", *words, **options)

    def messages(self):
        return [json.loads(line)["message"] for line in self.on_linux("--json", "read", "geral").splitlines()]


class CommandTests(WindowsTestCase):
    def test_terminal_commands_of_the_readme(self):
        section = (ROOT / "README.md").read_text().partition("## Use it")[2]
        lines = section.split("```")[1].replace("127.0.0.1", self.address).splitlines()[1:]
        outputs = [self.bulletin(*shlex.split(line)[1:]) for line in lines]
        self.assertIn(r"\AppData\Roaming\bulletin\board.json", outputs[0])
        self.assertEqual(self.messages(), ["Bom dia!"])
        self.assertIn("ana: Bom dia!", "".join(outputs))

    def test_accents_survive_arguments_and_redirected_streams(self):
        self.bulletin("post", "geral", TEXT)
        self.bulletin("chat", stdin=f"/join geral\r\n{TEXT}\r\n".encode("utf-16"))
        for encoding in ("utf-8-sig", "cp1252", "cp437"):
            self.bulletin("post", "geral", "-", stdin="Olá, você\r\n".encode(encoding))
        self.assertEqual(self.messages(), [TEXT, TEXT, *["Olá, você"] * 3])
        self.run_program("cmd", "/c", "bulletin read geral > saved.txt")
        self.assertIn(TEXT, (self.folder / "saved.txt").read_text())
        self.assertIn("Opções", self.bulletin("--lang", "pt", "post", "--help"))
        self.assertIn("ação", self.bulletin("ação", status=2))

    def test_login_with_a_password_is_remembered(self):
        self.bulletin("login", "ana", "--password", stdin=f"{PASSWORD}\r\n".encode())
        self.assertEqual(
            len(list(wine.CACHE.glob("prefix/drive_c/users/*/AppData/Local/bulletin/token-*"))), 1
        )
        self.bulletin("post", "geral", TEXT)
        self.bulletin("logout")
        self.assertIn(
            r"\Scripts\bulletin login ana --password", self.bulletin("post", "geral", "x", status=1)
        )
        self.assertEqual(self.messages(), [TEXT])

    def test_tail_follows_posts_until_its_pipe_is_closed(self):
        self.on_linux("post", "geral", "um")
        tail = self.start("bulletin", "tail", "geral")
        self.assertIn("bia: um", tail.stdout.readline().decode())
        self.on_linux("post", "geral", TEXT)
        self.assertIn(TEXT, tail.stdout.readline().decode())
        tail.stdout.close()
        self.on_linux("post", "geral", "três")
        self.assertEqual((tail.wait(TIMEOUT_SECONDS), tail.stderr.read()), (0, b""))

    def test_upload_download_and_export(self):
        contents = b"\r\n\x1a\n" + os.urandom(3_000_000)
        (self.folder / "lição.bin").write_bytes(contents)
        self.bulletin("post", "--file", "lição.bin", "geral", TEXT)
        saved_as = {
            "aula 10:30?.txt": "aula 10_30_.txt",
            "nul.txt": "_nul.txt",
            "fim.": "fim",
            "dir": "dir (2)",
        }
        for name in saved_as:
            (self.board.folder / name).write_bytes(name.encode())
        self.on_linux("post", *(f"--file={self.board.folder / name}" for name in saved_as), "geral")
        (self.folder / "down/dir").mkdir(parents=True)
        for number in ("1", "2"):
            self.bulletin("download", "geral", number, "--to", "down")
        self.assertEqual((self.folder / "down/lição.bin").read_bytes(), contents)
        for name, saved in saved_as.items():
            self.assertEqual((self.folder / "down" / saved).read_bytes(), name.encode())
        for _ in range(2):  # the second export replaces the files of the first
            self.bulletin("export")
        channels = self.folder / "bulletin-export/channels"
        self.assertIn(TEXT, (channels / "geral.html").read_text())
        self.assertEqual((channels / "geral.files/1-1/lição.bin").read_bytes(), contents)
        self.assertEqual(len(list(channels.glob("geral.files/2-*/*"))), len(saved_as))

    def test_documented_bot_answers_and_survives_a_restart_of_the_broker(self):
        (self.folder / "bot.py").write_text(BOT)
        self.start("python", "bot.py")

        def is_answered():
            self.on_linux("post", "geral", "!hora")  # the bot sees only the posts after its start
            return any(re.fullmatch(r"\d\d:\d\d", each) for each in self.messages()[earlier:])

        earlier = 0
        until(is_answered, "the bot's answer")
        self.board.broker.kill()
        self.board.broker.start()
        self.board.wait_ready()
        earlier = len(self.messages())
        until(is_answered, "the bot's answer after the restart")

    def test_commands_and_the_readmes_bot_over_https_and_zeromq(self):
        require(CADDY)
        site = Site(self.board.folder / "site", self.enterContext(ExitStack()))
        trusting = {"SSL_CERT_FILE": wine.windows_path(site.folder / "caddy/pki/authorities/local/root.crt")}
        self.assertIn("SSL_CERT_FILE", self.bulletin("--timeout=15", "connect", site.address, status=3))
        token = site.web.write("login", user="ana", password=PASSWORD)["token"]
        self.bulletin("--timeout=60", "--token", token, "connect", site.address, **trusting)
        token = json.loads(self.bulletin("--json", "bot", "add", "robo", **trusting).splitlines()[0])["token"]
        site.web.write("channel", channel="geral")
        for address in (site.address, site.board.broker_endpoint):
            (self.folder / "bot.py").write_text(bot_program(address, token))
            bot = self.start("python", "bot.py", **trusting)
            until((self.folder / "robo.cursor").exists, "the bot has started")
            seq = site.web.write("publish", user="bia", channel="geral", message="!hora")["seq"]
            until(
                lambda seq=seq: site.web.write("history", channel="geral", since=seq)["messages"], "an answer"
            )
            bot.kill()

    def test_unreachable_board_and_other_commands(self):
        self.assertIn("synchronized", self.bulletin("clocks", "--once"))
        self.assertIn("ana", self.run_program("twistd", "bulletin-client", "--broker", self.address, "users"))
        self.board.broker.kill()
        self.assertIn(self.address, self.bulletin("--timeout", "1", "users", status=3))

    def test_servers_and_administration_point_to_docker_and_wsl(self):
        for line in (
            "bulletin start",
            "bulletin doctor",
            "twistd -n bulletin-board",
            "twistd bulletin-admin log",
        ):
            self.assertRegex(self.run_program(*line.split(), status=2), r"\A.*Linux.*Docker.*WSL\.\s*\Z")


class ConsoleTests(WindowsTestCase):
    def setUp(self):
        require(TMUX)
        super().setUp()
        terminals = Terminals({})
        self.addCleanup(terminals.end)
        self.pane = terminals.open("console")
        (self.folder / "sitecustomize.py").write_text(NO_ESCAPE_SEQUENCES)

    def enter(self, command):
        """Start a Windows program in a console. Wine's ``cmd`` would exit on Ctrl-C, so the shell is Linux's."""
        variables = wine.environment() | {"PYTHONPATH": wine.windows_path(self.folder)}
        wine_command = shlex.join(("env", "-i", *map("=".join, variables.items()), WINE.path))
        script = self.board.folder / "console.sh"
        script.write_text(
            f'trap : INT; cd {shlex.quote(str(self.folder))}; {wine_command} {command}; echo "status $?."'
        )
        self.pane.enter(f"clear; sh {script}")

    def assert_status(self, status):
        self.pane.wait_for_text(f"status {status}.")

    def test_password_is_hidden_and_keeps_its_accents(self):
        self.enter("bulletin login ana --password")
        for question in ("New password:", "Type it again:"):
            self.pane.wait_for_prompt(question)
            self.pane.enter(PASSWORD)
        self.assert_status(0)
        self.assertNotIn("valente", "".join(self.pane.all_lines()))
        self.bulletin("login", "ana", "--password", stdin=PASSWORD.encode())

    def test_ctrl_c_ends_tail(self):
        self.on_linux("post", "geral", "Ação")
        self.enter("bulletin tail geral")
        self.pane.wait_for_text("bia: Ação")
        self.pane.press("C-c")
        self.assert_status(0)

    def test_ctrl_c_ends_a_bot(self):
        (self.folder / "bot.py").write_text(BOT)
        self.enter("python bot.py")
        until(lambda: "robo" in self.on_linux("users"), "the bot's login")
        self.pane.press("C-c")
        self.assert_status(0)
        self.assertNotIn("Traceback", "".join(self.pane.all_lines()))

    def test_ctrl_c_ends_a_password_prompt(self):
        self.enter("bulletin login ana --password")
        self.pane.wait_for_prompt("New password:")
        self.pane.press("C-c")
        self.assert_status(130)

    def test_chat(self):
        self.pane.enter("stty -isig")  # a real console in raw mode passes Ctrl-Z on as a key
        self.enter("bulletin chat")
        self.pane.wait_for_prompt("ana@geral>")
        self.pane.type("/join ge")
        self.pane.press("Tab")
        self.pane.wait_for_prompt("ana@geral> /join geral")
        self.pane.press("Enter")
        self.pane.wait_for_prompt("ana@geral>")
        self.pane.enter(TEXT)
        until(lambda: self.messages() == [TEXT], "the post")
        self.pane.type("rascunho")
        self.on_linux("post", "geral", "Olá, você")
        self.pane.wait_for_text("Olá, você")
        self.pane.wait_for_prompt("ana@geral> rascunho")
        self.pane.press("C-z", "C-u", "C-d")  # Wine's console would stop reading after a raw Ctrl-C
        self.assert_status(0)
