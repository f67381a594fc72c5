"""Commands in sentences: they work where they are read."""

import ast
import re
import shlex
import subprocess
import sys
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

import bulletin
from bulletin.cli.admin import Options as AdminOptions
from bulletin.cli.main import START, Options
from bulletin.core import invocation
from bulletin.core.invocation import ADMIN, BOARD, CLIENT, command, program

ROOT = Path(bulletin.__file__).parent
FOR_DEVELOPERS = {"torture", "simulation", "linearizability"}
PROGRAM = re.compile(r"(?:twistd|bulletin(?:-\w+)?) ([\w-]+)")


def texts(tree):
    """The texts in a module, but for docstrings."""
    docstrings = {id(node.value) for node in ast.walk(tree) if isinstance(node, ast.Expr)}
    for node in ast.walk(tree):
        if isinstance(node, ast.Constant) and isinstance(node.value, str) and id(node) not in docstrings:
            yield node.value


class Programs(SynchronousTestCase):
    def typed(self, argument, *, virtual=True, name="twistd"):
        path = "/usr/bin:/home/ana/board/.venv/bin"
        return program(name, argument, {"PATH": path}, "/home/ana/board/.venv" if virtual else None)

    def test_in_a_virtual_environment(self):
        """The whole path: another terminal need not have entered it."""
        self.assertEqual(self.typed("/home/ana/board/.venv/bin/twistd"), "/home/ana/board/.venv/bin/twistd")
        self.assertEqual(self.typed(".venv/bin/twistd"), str(Path.cwd() / ".venv/bin/twistd"))
        self.assertEqual(self.typed("/home/ana/board/.venv/bin/bulletin"), "/home/ana/board/.venv/bin/twistd")

    def test_of_the_system(self):
        self.assertEqual(self.typed("/usr/bin/twistd", virtual=False), "twistd")
        self.assertEqual(self.typed("/usr/bin/bulletin", virtual=False, name="bulletin"), "bulletin")

    def test_started_in_another_way(self):
        """Such as ``python -m twisted``."""
        for argument in ("-c", "/lib/python3/twisted/__main__.py"):
            self.assertEqual(self.typed(argument), "/home/ana/board/.venv/bin/twistd")
            self.assertEqual(self.typed(argument, virtual=False), "twistd")


class Commands(SynchronousTestCase):
    def setUp(self):
        self.patch(sys, "base_prefix", sys.prefix)
        self.patch(invocation.os, "environ", {"PATH": "/usr/bin"})

    def test_programs(self):
        """``bulletin`` has other names for some commands."""
        self.patch(sys, "argv", ["/usr/bin/twistd"])
        self.assertEqual(command(ADMIN, "users", "ana"), "twistd bulletin-admin users ana")
        self.assertEqual(command(BOARD, data=Path("/a b")), "twistd -n bulletin-board --data '/a b'")
        self.patch(sys, "argv", ["/usr/bin/bulletin"])
        self.assertEqual(command(ADMIN, "users", "ana"), "bulletin user ana")
        self.assertEqual(command(BOARD, data=Path("/a b")), "bulletin start --data '/a b'")
        self.assertEqual(command(CLIENT, "…", own="--logfile FILE"), "bulletin --logfile FILE …")

    def test_words_before_it(self):
        """With ``sudo`` and in containers the command alone would not work."""
        self.patch(sys, "argv", ["/a b/bin/twistd"])
        invocation.os.environ["SUDO_USER"] = "ana"
        self.assertEqual(command(ADMIN, "servers"), "sudo '/a b/bin/twistd' bulletin-admin servers")
        invocation.os.environ[invocation.PREFIX] = "docker compose exec servidor"
        self.assertEqual(
            command(ADMIN, "servers"), "docker compose exec servidor '/a b/bin/twistd' bulletin-admin servers"
        )

    def test_of_a_server(self):
        """Advice in its log is about its own data."""
        self.patch(sys, "argv", ["/usr/bin/twistd"])
        self.patch(invocation, "server", Path("/data/one"))
        self.assertEqual(command(ADMIN, "add", "two"), "twistd bulletin-admin --data /data/one add two")


class Sentences(SynchronousTestCase):
    def test_all_are_made_by_one_function(self):
        """No text of the product names a program together with one of its commands."""
        known = (*Options.commands, *AdminOptions.commands)
        commands = {START, *(name for command in known for name in (command.name, command.short))}
        files = (
            path
            for path in sorted(ROOT.rglob("*.py"))
            if path.relative_to(ROOT).parts[0] not in FOR_DEVELOPERS
        )
        found = [
            f"{path}: {text}"
            for path in files
            for text in texts(ast.parse(path.read_text()))
            if any(word in commands or word.startswith(("-", "bulletin-")) for word in PROGRAM.findall(text))
        ]
        self.assertEqual(found, [])

    def test_what_a_mistake_advises(self):
        """It works in another directory, and where the environment was not entered."""
        bin_ = Path(sys.executable).parent
        for line in (
            "bulletin nothing",
            "twistd bulletin-admin --nothing",
            "bulletin post",
            "bulletin edit geral",
        ):
            name, *words = line.split()
            said = subprocess.run(
                [bin_ / name, *words], capture_output=True, text=True, env={}, check=False
            ).stderr
            advised = re.search(rf"{re.escape(str(bin_))}\S+( [a-z-]+)*", said)
            self.assertIsNotNone(advised, said)
            done = subprocess.run(
                [*shlex.split(advised[0]), "--help"], capture_output=True, env={}, cwd="/", check=False
            )
            self.assertEqual(done.returncode, 0, advised[0])
        said = subprocess.run(
            [bin_ / "bulletin", "users", "ana"], capture_output=True, text=True, check=False
        )
        self.assertTrue(said.stderr.endswith("bulletin user\n"), said.stderr)
