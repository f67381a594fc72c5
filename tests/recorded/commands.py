"""Record the exit status and output of every command in ``commands.txt``.

    python -m tests.recorded.commands                  # with the current version
    python -m tests.recorded.commands /tmp/earlier     # with the version in another working tree

``test_commands.py`` fails if an exit status, JSON field or option changes or disappears. If the change is
intended, run the first command and commit the new file. The diff also shows reworded messages and new options
and fields, which do not require a new recording.
"""

import json
import os
import platform
import re
import shlex
import subprocess
import sys
import tempfile
from pathlib import Path

from bulletin.runtime.key_options import ensure_internal_keys
from tests.equipment.torture.cluster import PORTS_PER_CLUSTER, ProcessCluster
from tests.recorded.sample_data import checkout_environment

RECORDING = Path(__file__).with_name("commands.txt")

SCRIPTS_DIRECTORY = Path(sys.executable).parent
"""The directory of the installed scripts."""

HELP = """
bulletin
bulletin start
bulletin connect
bulletin chat
bulletin login
bulletin channels
bulletin create
bulletin post
bulletin send
bulletin read
bulletin inbox
bulletin tail
bulletin search
bulletin edit
bulletin delete
bulletin channel
bulletin channel geral delete
bulletin channel geral remove
bulletin users
bulletin devices
bulletin logout
bulletin clocks
bulletin user
bulletin user ana erase
bulletin user ana remove
bulletin user --names-from people.csv
twistd bulletin-client
twistd bulletin-client interactive
twistd bulletin-client publish
twistd bulletin-client history
twistd bulletin-admin
twistd bulletin-admin backup
twistd bulletin-admin doctor
twistd bulletin-admin keys
twistd bulletin-admin log
twistd bulletin-admin policy
twistd bulletin-admin restore
twistd bulletin-admin rescue
twistd bulletin-admin servers
twistd bulletin-admin users
twistd bulletin-admin add
twistd bulletin-admin remove
twistd bulletin-admin replace
"""
"""Commands with help in two languages. The other ``bulletin`` commands are the same as the twistd ones."""

ROLES = "board", "bot", "broker", "proxy", "push", "reference", "server", "web"

CASES = """
twistd bulletin-client users
twistd bulletin-client channels
twistd bulletin-client login ana
twistd bulletin-client login Ana
twistd bulletin-client login servers
twistd bulletin-client --user ana create geral
twistd bulletin-client --user ana create Geral
twistd bulletin-client create ana
twistd bulletin-client --user ana publish geral 'Bom dia!'
twistd bulletin-client --user ana publish --id um geral 'Uma vez'
twistd bulletin-client --user ana publish --id um geral 'Outra vez'
twistd bulletin-client --user ana publish --receipt GERAL Olá
do arquivo | twistd bulletin-client --user ana publish geral -
twistd bulletin-client --user ana publish nada Oi
twistd bulletin-client --user bia send ana 'Oi, Ana'
twistd bulletin-client --user bia send ninguém Oi
twistd bulletin-client users
twistd bulletin-client channels
twistd bulletin-client history geral
twistd bulletin-client history --limit 2 geral
twistd bulletin-client history --since 2 --limit 1 geral
twistd bulletin-client history --before 3 --local geral
twistd bulletin-client history nada
twistd bulletin-client --user ana inbox
twistd bulletin-client --user ana inbox --with bia
twistd bulletin-client --user ana inbox --with ninguém
twistd bulletin-client tail geral | head 2
twistd bulletin-client tail nada
twistd bulletin-client search bom
twistd bulletin-client search --channel geral olá
twistd bulletin-client search nenhuma
/users\\n/channels\\n/nada | twistd bulletin-client --user ana interactive
twistd bulletin-client --user ana edit geral 1 'Boa tarde'
twistd bulletin-client --user ana delete geral 1
twistd bulletin-client clocks --once | head 1

bulletin connect
bulletin connect 127.0.0.1:BROKER
segredo | bulletin login bia --password
errado | bulletin login bia --password
segredo\\nnovo | bulletin login bia --new-password
novo | bulletin login bia --password
bulletin connect
bulletin users
bulletin create turma
bulletin post turma 'Só nós'
bulletin edit turma 1 'Só nós três'
bulletin edit turma 99 Nada
bulletin delete turma 2
bulletin read turma
bulletin send ana Oi
bulletin edit ana 1 'Oi, Ana'
bulletin inbox
bulletin channel turma
bulletin channel turma topic Dúvidas
bulletin channel turma private
bulletin channel turma member ana
bulletin channel turma mute ana 2h
bulletin channel turma unmute ana
bulletin channel turma keep-days 30
bulletin channel turma keep-posts 0
bulletin channel nada
twistd bulletin-client --user ana history turma
twistd bulletin-client --user bia publish geral Oi
bulletin devices
bulletin logout nada
bulletin logout
bulletin post turma Oi

twistd bulletin-admin users
twistd bulletin-admin users bia admin
twistd bulletin-admin users ana admin
twistd bulletin-admin users ana password
twistd bulletin-admin users ana token --yes
twistd bulletin-admin users ana mute 2h
twistd bulletin-admin users ana mute no
twistd bulletin-admin users ana free
twistd bulletin-admin users ana free --yes
twistd bulletin-admin users ninguém password
twistd bulletin-admin policy
twistd bulletin-admin policy invite código
twistd bulletin-admin policy accounts --yes
twistd bulletin-admin policy open
twistd bulletin-admin log
twistd bulletin-admin servers
twistd bulletin-admin add server1
twistd bulletin-admin add nada
twistd bulletin-admin remove server1
twistd bulletin-admin replace server1
twistd bulletin-admin doctor
twistd bulletin-admin backup cópia-MODE
twistd bulletin-admin backup nada/cópia
twistd bulletin-admin --data restaurado-MODE restore cópia-MODE
twistd bulletin-admin --data restaurado-MODE restore cópia-MODE
twistd bulletin-admin --data outro-MODE restore nada
twistd bulletin-admin rescue
twistd bulletin-admin keys chaves-MODE
twistd bulletin-admin --data nada servers

twistd bulletin-client --broker 127.0.0.1:NOBODY --timeout 0.2 users
twistd bulletin-client --broker 127.0.0.1:NOBODY --timeout 0.2 --user ana publish geral Oi
twistd bulletin-client --broker 127.0.0.1:NOBODY --timeout 0.2 history geral
twistd bulletin-client --timeout 0.2 clocks --once --reference 127.0.0.1:NOBODY
bulletin connect 127.0.0.1:NOBODY --timeout 0.2
"""
"""Valid commands, refusals and timeouts, each run in both languages and with JSON output.

Text before ``|`` is standard input. ``| head N`` stops reading after N lines.
"""

USAGE_ERRORS = """
twistd bulletin-client
twistd bulletin-client nada
twistd bulletin-client --nada users
twistd bulletin-client --json=1 users
twistd bulletin-client --timeout nunca users
twistd bulletin-client --broker : users
twistd bulletin-client login
twistd bulletin-client login ana bia
twistd bulletin-client create
twistd bulletin-client publish geral Oi
twistd bulletin-client --user ana publish geral
twistd bulletin-client --user ana publish geral Bom dia
twistd bulletin-client --user ana publish geral ''
twistd bulletin-client --user ana send
twistd bulletin-client history
twistd bulletin-client history --limit muitos geral
twistd bulletin-client inbox
twistd bulletin-client tail
twistd bulletin-client search
twistd bulletin-client interactive
twistd bulletin-client --user ana edit geral
twistd bulletin-client --user ana edit geral um Oi
twistd bulletin-client --user ana delete geral
twistd bulletin-client clocks --once --watch
bulletin nada
bulletin pots geral Oi
bulletin post geral Oi
bulletin connect 127.0.0.1:porta
bulletin channel geral nada
bulletin channel geral mute ana sempre
bulletin channel geral keep-days muitos
bulletin start --servers muitos
bulletin start nada
twistd bulletin-admin
twistd bulletin-admin nada
twistd bulletin-admin users ana nada
twistd bulletin-admin policy nada
twistd bulletin-admin servers nada
twistd bulletin-admin add
twistd bulletin-admin remove
twistd bulletin-admin replace
twistd bulletin-admin backup
twistd bulletin-admin restore
twistd bulletin-server --data um
twistd bulletin-server --name um --data um --listen 127.0.0.1:porta
twistd bulletin-broker --nada
"""
"""Usage errors, each run in both languages."""

MODES = {
    "en": {"BULLETIN_LANG": "en"},
    "pt": {"BULLETIN_LANG": "pt"},
    "json": {"BULLETIN_LANG": "en", "BULLETIN_JSON": "1"},
}

PLACEHOLDERS = [
    (r'("[a-z_]+": )-?\d+\.\d+(e-\d+)?', r'\1"NUMBER"'),
    (r'("(clock|timestamp|termo|indice|rodadas|free|used)": )\d+', r'\1"NUMBER"'),
    (r'("version": )"[^"]*"', r'\1"VERSION"'),
    (r'(--board-key |"public_key": ")[^ "\n]{40}', r"\1KEY"),
    (rf"\b{re.escape(platform.node())}\b", "MACHINE"),
    (r"bib_[\w-]{32}", "TOKEN"),
    (r"\b[0-9a-f]{64}\b", "HASH"),
    (r"\b([0-9a-f]{32}|[0-9a-f]{24}|[0-9a-f]{16}(:\d+)?)\b", "ID"),
    (r"(?m)^[0-9a-f]{6} ", "ID "),
    (r"\b[a-z2-7]{16}\b", "SECRET"),
    (r"(index|índice|after|depois de) \d+\b", r"\1 NUMBER"),
    (r"\d{4}-\d\d-\d\d", "DATE"),
    (r"\d\d:\d\d(:\d\d)?(\.\d+)?\b", "TIME"),
]
"""Patterns for output that varies between runs, and their placeholders."""


class CommandRecorder:
    """Runs every command against a single-server board.

    :param checkout: the working tree that provides the commands and the board; by default the current one.
    """

    def __init__(self, folder, checkout=None):
        self.folder = folder
        self.version = checkout_environment(checkout)
        self.board = ProcessCluster(folder, servers=1)
        self.keys = {"BULLETIN_KEYS": str(ensure_internal_keys(folder / "role-keys").file)}
        for role in self.board.roles:
            role.environment |= self.version | self.keys
        self.ports = {
            "BROKER": str(self.board.base),
            "PROXY": str(self.board.base + 3),
            "NOBODY": str(self.board.base + 39),
        }

    def record(self):
        """Run all commands and return the content of ``commands.txt``."""
        cases = [(f"{line} --help", mode) for line in HELP.split("\n") if line for mode in ("en", "pt")]
        cases += [(f"twistd bulletin-{role} --help", "en") for role in ROLES]
        cases += [(line, mode) for line in CASES.split("\n") if line for mode in MODES]
        cases += [(line, mode) for line in USAGE_ERRORS.split("\n") if line for mode in ("en", "pt")]
        try:
            self.board.start()
            results = self.run([self.command(*case) for case in cases])
        finally:
            self.board.destroy()
        lines, before = [], None
        for (line, mode), (status, out, err) in zip(cases, results, strict=True):
            if line != before:
                lines += ["", f"$ {line}"]
            before = line
            lines.append(f"{mode}: {status}")
            lines += [f"    {each}".rstrip() for each in self.normalize(out, mode).splitlines()]
            lines += [f"  ! {each}".rstrip() for each in self.normalize(err, mode).splitlines()]
        return "\n".join(lines[1:]) + "\n"

    def command(self, line, mode):
        """Convert a command line to the description that ``runner.py`` expects."""
        typed, _, line = line.rpartition(" | ") if " | head " not in line else ("", "", line)
        line, _, lines = line.partition(" | head ")
        line = line.replace("MODE", mode)
        for name, port in self.ports.items():
            line = line.replace(name, port)
        variables = {
            "BULLETIN_DATA": "server1",
            "BULLETIN_REFERENCE": f"127.0.0.1:{self.board.base + 5}",
            "BULLETIN_TIMEOUT": "60",
            "PATH": f"{SCRIPTS_DIRECTORY}:{os.environ['PATH']}",
            "LC_ALL": "C.UTF-8",
            "TZ": "UTC",
            "HOME": str(self.folder),
            "XDG_STATE_HOME": str(self.folder / f"state-{mode}"),
            "XDG_CONFIG_HOME": str(self.folder / f"state-{mode}"),
            "COLUMNS": "100",
            **MODES[mode],
        }
        if line.startswith("twistd bulletin-client"):
            variables["BULLETIN_BROKER"] = self.board.broker_endpoint
        if "clocks" in line:
            variables |= self.keys
        name, *words = shlex.split(line)
        return {
            "words": [str(SCRIPTS_DIRECTORY / name), *words],
            "environment": variables,
            "folder": str(self.folder),
            "input": typed.replace(r"\n", "\n") + "\n" if typed else "",
            "lines": int(lines) if lines else None,
        }

    def run(self, commands):
        """Run the commands and return the exit status, stdout and stderr of each."""
        file = self.folder / "commands.json"
        file.write_text(json.dumps(commands))
        result = subprocess.run(
            [sys.executable, Path(__file__).with_name("runner.py"), file],
            env=os.environ | {"LC_ALL": "C.UTF-8"} | self.version,
            stdout=subprocess.PIPE,
            check=True,
        )
        return json.loads(result.stdout)

    def normalize(self, text, mode):
        """Replace the parts of the output that vary between runs with placeholders."""
        text = (
            text.replace(f"{SCRIPTS_DIRECTORY}/", "")
            .replace(str(self.folder), "FOLDER")
            .replace(f"o-{mode}", "o-MODE")
        )
        text = re.sub(rf"\b(state|cópia|c.u00f3pia|chaves)-{mode}\b", r"\1-MODE", text)
        for port in range(self.board.base, self.board.base + PORTS_PER_CLUSTER):
            text = text.replace(f":{port}", ":PORT")
        for pattern, name in PLACEHOLDERS:
            text = re.sub(pattern, name, text)
        return text


def main():
    checkout = Path(sys.argv[1]).resolve() if len(sys.argv) > 1 else None
    with tempfile.TemporaryDirectory(prefix="bulletin-commands-") as folder:
        RECORDING.write_text(CommandRecorder(Path(folder), checkout).record())


if __name__ == "__main__":
    main()
