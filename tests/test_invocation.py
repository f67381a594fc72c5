"""Tests that the commands suggested in messages work in the user's terminal."""

import ast
import re
import shlex
import subprocess
import sys
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

import bulletin
from bulletin import invocation
from bulletin.cli.admin import Options as AdminOptions
from bulletin.cli.catalogue import START
from bulletin.cli.program import Options
from bulletin.invocation import ADMIN, BOARD, CLIENT, command, program_path

ROOT = Path(bulletin.__file__).parent
PROGRAM = re.compile(r"(?:twistd|bulletin(?:-\w+)?) ([\w-]+)")


def string_literals(tree):
    """Yield a module's string literals, except for docstrings."""
    docstrings = {id(node.value) for node in ast.walk(tree) if isinstance(node, ast.Expr)}
    for node in ast.walk(tree):
        if isinstance(node, ast.Constant) and isinstance(node.value, str) and id(node) not in docstrings:
            yield node.value


class ProgramPathTests(SynchronousTestCase):
    def typed(self, argument, *, virtual=True, name="twistd"):
        path = "/usr/bin:/home/ana/board/.venv/bin"
        return program_path(name, argument, {"PATH": path}, "/home/ana/board/.venv" if virtual else None)

    def test_program_in_a_virtual_environment_is_named_by_its_full_path(self):
        """The environment may not be activated in another terminal."""
        self.assertEqual(self.typed("/home/ana/board/.venv/bin/twistd"), "/home/ana/board/.venv/bin/twistd")
        self.assertEqual(self.typed(".venv/bin/twistd"), str(Path.cwd() / ".venv/bin/twistd"))
        self.assertEqual(self.typed("/home/ana/board/.venv/bin/bulletin"), "/home/ana/board/.venv/bin/twistd")

    def test_system_wide_program_is_named_without_a_path(self):
        self.assertEqual(self.typed("/usr/bin/twistd", virtual=False), "twistd")
        self.assertEqual(self.typed("/usr/bin/bulletin", virtual=False, name="bulletin"), "bulletin")

    def test_program_is_found_when_started_with_python_m_or_c(self):
        for argument in ("-c", "/lib/python3/twisted/__main__.py"):
            self.assertEqual(self.typed(argument), "/home/ana/board/.venv/bin/twistd")
            self.assertEqual(self.typed(argument, virtual=False), "twistd")


class CommandTests(SynchronousTestCase):
    def setUp(self):
        self.patch(sys, "base_prefix", sys.prefix)
        self.patch(invocation.os, "environ", {"PATH": "/usr/bin"})

    def test_suggested_command_uses_the_syntax_of_the_running_program(self):
        """``bulletin`` and ``twistd`` have different names for some commands."""
        self.patch(sys, "argv", ["/usr/bin/twistd"])
        self.assertEqual(command(ADMIN, "users", "ana"), "twistd bulletin-admin users ana")
        self.assertEqual(command(BOARD, data=Path("/a b")), "twistd -n bulletin-board --data '/a b'")
        self.patch(sys, "argv", ["/usr/bin/bulletin"])
        self.assertEqual(command(ADMIN, "users", "ana"), "bulletin user ana")
        self.assertEqual(command(BOARD, data=Path("/a b")), "bulletin start --data '/a b'")
        self.assertEqual(command(CLIENT, "…", twistd_options="--logfile FILE"), "bulletin --logfile FILE …")

    def test_command_gets_a_sudo_or_container_prefix(self):
        self.patch(sys, "argv", ["/a b/bin/twistd"])
        invocation.os.environ["SUDO_USER"] = "ana"
        self.assertEqual(command(ADMIN, "servers"), "sudo '/a b/bin/twistd' bulletin-admin servers")
        invocation.os.environ[invocation.PREFIX_VARIABLE] = "docker compose exec servidor"
        self.assertEqual(
            command(ADMIN, "servers"), "docker compose exec servidor '/a b/bin/twistd' bulletin-admin servers"
        )

    def test_suggested_admin_command_puts_the_data_option_before_the_subcommand(self):
        self.patch(sys, "argv", ["/usr/bin/twistd"])
        self.assertEqual(
            command(ADMIN, "add", "two", data=Path("/data/one")),
            "twistd bulletin-admin --data /data/one add two",
        )


class MessageTests(SynchronousTestCase):
    def test_no_message_hard_codes_a_command_line(self):
        """Messages must build command lines with the ``invocation`` module."""
        known = (*Options.load_commands(), *AdminOptions.load_commands())
        commands = {START.name, *(name for command in known for name in (command.name, command.short))}
        found = [
            f"{path}: {text}"
            for path in sorted(ROOT.rglob("*.py"))
            for text in string_literals(ast.parse(path.read_text()))
            if any(word in commands or word.startswith(("-", "bulletin-")) for word in PROGRAM.findall(text))
        ]
        self.assertEqual(found, [])

    def test_command_suggested_by_a_usage_error_can_be_run(self):
        """The command must work from another directory and without an activated environment."""
        bin_ = Path(sys.executable).parent
        for line in (
            "bulletin xyzzy",
            "twistd bulletin-admin --nothing",
            "bulletin post",
            "bulletin edit geral",
        ):
            name, *words = line.split()
            stderr = subprocess.run(
                [bin_ / name, *words], capture_output=True, text=True, env={}, check=False
            ).stderr
            advised = re.search(rf"{re.escape(str(bin_))}\S+( [a-z-]+)*", stderr)
            self.assertIsNotNone(advised, stderr)
            done = subprocess.run(
                [*shlex.split(advised[0]), "--help"], capture_output=True, env={}, cwd="/", check=False
            )
            self.assertEqual(done.returncode, 0, advised[0])
        result = subprocess.run(
            [bin_ / "bulletin", "users", "ana"], capture_output=True, text=True, check=False
        )
        self.assertTrue(result.stderr.endswith("bulletin user\n"), result.stderr)
