"""Runs every short command in a process of its own, where its imports are lazy.

A module that only declares something is then not loaded. Tests that share one process can't notice that.
"""

import json
import os
import shlex
import subprocess
import sys
import tempfile
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli.catalogue import ENTRIES
from bulletin.cli.lazy_imports import is_short_command
from tests.browser.driver import WebRole
from tests.equipment.torture.cluster import ProcessCluster
from tests.support.optional import LAZY_IMPORTS, skip_reason

skip = skip_reason(LAZY_IMPORTS)

BULLETIN = """
import sys
from bulletin.cli.main import main
set_mode = sys.set_lazy_imports
sys.set_lazy_imports = lambda mode: set_mode(mode) or print("imports:", mode, file=sys.stderr)
main()
"""

COMMANDS = """
connect {broker}
login --password bia
create --threads geral
post --file {attachment} geral 'Quando, @ana?'
login --password ana
post --reply 1 geral Sexta
edit geral 2 'Na sexta'
react geral 1 👍
poll geral Onde? sala pátio
vote geral 3 sala
close-poll geral 3
read geral
thread geral
unread
mentions
search sexta
download geral 1
save geral 1
saved
remind geral 1 2h
scheduled
unschedule {number}
send bia oi
inbox
login --password caio
group ana bia
left-posts
report geral 2 spam
name Caio Lima
notify geral mentions
quiet 22:00-07:00 Asia/Tokyo
block bia
unblock bia
devices
logout
connect --user bia
channels
channel geral topic Provas
people
users
pin geral 1
resolve geral 2
reports
create --private --announcements avisos
post avisos Prova
seen avisos 1
space list
trash
bot list
webhook --list geral
api history channel=geral
delete geral 1
login --broker {web} --password ana
post geral 'By HTTP'
""".strip().splitlines()
"""Each must succeed. A placeholder is one of the test's values, or the latest JSON field of that name."""


class ShortCommandTests(SynchronousTestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="bulletin-commands-")))
        self.environment = os.environ | dict.fromkeys(("XDG_CONFIG_HOME", "XDG_STATE_HOME"), str(self.folder))
        self.environment |= {"PYTHONPATH": str(Path(__file__).parents[2]), "BULLETIN_TIMEOUT": "30"}

    def python(self, program, *words):
        return subprocess.run(
            [sys.executable, "-c", program, *words], cwd=self.folder, env=self.environment,
            input="a long password\n", capture_output=True, text=True, check=False, timeout=120,
        )  # fmt: skip

    def lazily(self, program):
        return self.python(f"from bulletin.cli.lazy_imports import *; make_imports_lazy()\n{program}")

    def test_every_short_command_is_tried(self):
        short = {name for name in ENTRIES if is_short_command([name])}
        self.assertEqual({line.split()[0] for line in COMMANDS}, short)

    def test_commands_succeed(self):
        board = ProcessCluster(self.folder, servers=1)
        self.addCleanup(board.destroy)
        web = WebRole(board)
        board.start()
        attachment = Path(self.enterContext(tempfile.TemporaryDirectory()), "ata.txt")
        attachment.write_text("Ata")
        values = {"broker": board.broker_endpoint, "web": web.address, "attachment": attachment}
        for line in COMMANDS:
            name, *words = (word.format(**values) for word in shlex.split(line))
            options = ["--json"] if name in {"login", "remind"} else []
            ended = self.python(BULLETIN, name, *options, *words)
            self.assertEqual(ended.returncode, 0, f"{line}\n{ended.stdout}{ended.stderr}")
            self.assertNotIn("Traceback", ended.stderr, line)
            self.assertStartsWith(ended.stderr, "imports: all\n", line)
            if options:
                values |= json.loads(ended.stdout)

    def test_state_machine_refuses_to_load(self):
        ended = self.lazily("from bulletin.core.board.state_machine import StateMachine; StateMachine")
        self.assertStartsWith(ended.stderr.splitlines()[-1], "ImportError: the state machine")

    def test_code_without_a_module_can_import(self):
        """Libraries and debuggers run such code."""
        self.assertEqual(self.lazily("exec('import csv; print(csv.__name__)', {})").stdout, "csv\n")

    def test_tables_of_all_operations_are_the_same_as_with_eager_imports(self):
        for module, tables in (
            ("bulletin.core.operations.english", "[FIELDS, SETTINGS, VALUES]"),
            ("bulletin.client.operation_descriptions", "[each.names for each in public_operations()]"),
        ):
            program = f"import json\nfrom {module} import *\nprint(json.dumps({tables}))"
            lazy, eager = (json.loads(run(program).stdout) for run in (self.lazily, self.python))
            self.assertEqual(lazy, eager, module)
