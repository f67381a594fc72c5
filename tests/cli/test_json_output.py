"""Compares the whole JSON output of a day's commands with the transcripts in ``json_output``.

A transcript has lines ``USER $ COMMAND``, each followed by its output. ``{id}`` stands for the last value that
was printed in that field. Fields may be added, as in `tests.recorded`. To add a command, write its line, and
run these tests with ``RECORD_JSON_OUTPUT=yes``. That rewrites all outputs, so read the diff.
"""

import json
import os
import re
import shlex
from pathlib import Path

from tests.cli.admin.case import AdminCase
from tests.recorded.sample_data import without_new_fields
from tests.support.command_test_case import CoreCommandTestCase

FOLDER = Path(__file__).with_name("json_output")
PEOPLE = ("Ana", "Ana Lú", "bia", "Çé")
IS_RECORDING = os.environ.get("RECORD_JSON_OUTPUT") == "yes"
ADVICE = "Scripts rely on this output. If they can cope, run this test with RECORD_JSON_OUTPUT=yes."

VARYING = re.compile(
    r"clock|id|hash|indice|termo|token|link|url|address|before|revoked|new_password|case|code|description|incerteza"
)
"""The fields whose values are random, or depend on the number of requests. Times vary too."""


def stable(value, name=""):
    if isinstance(value, dict):
        return {key: stable(each, key) for key, each in value.items()}
    if isinstance(value, list):
        return [stable(each, name) for each in value]
    is_time = isinstance(value, int | float) and 1.6e9 < value < 2e9
    return f"<{type(value).__name__}>" if is_time or (value and VARYING.fullmatch(name)) else value


class Transcripts:
    maxDiff = None

    def replay(self, name, run):
        """Call ``run(user, words)`` for each command, which returns the lines that it has printed."""
        path, latest, written = FOLDER / name, {}, []
        for block in path.read_text("utf-8").strip().split("\n\n"):
            line, *recorded = block.splitlines()
            user, _, command = line.partition("$")
            printed = [
                *map(json.loads, run(user.strip(), [word.format(**latest) for word in shlex.split(command)]))
            ]
            latest |= {key: value for record in printed for key, value in record.items()}
            now, before = stable(printed), [*map(json.loads, recorded)]
            written.append("\n".join([line, *(json.dumps(each, ensure_ascii=False) for each in now)]))
            if not IS_RECORDING:
                self.assertEqual(without_new_fields(now, before), before, f"{name}: {line}\n{ADVICE}")
        if IS_RECORDING:
            path.write_text("\n\n".join(written) + "\n", "utf-8")


class ClientTests(Transcripts, CoreCommandTestCase):
    """Ana is an administrator."""

    def setUp(self):
        super().setUp()
        self.tokens = {user: self.board.account(user) for user in PEOPLE}
        self.board.with_page().configure("administrador", True, "Ana")

    def run_as(self, user, words):
        self.environment = {"BULLETIN_USER": user, "BULLETIN_TOKEN": self.tokens[user]}
        self.statuses.clear()
        self.begin("--json", *words)
        (status,) = self.statuses
        return [*self.screen.lines, *([json.dumps({"exit status": status})] if status else [])]

    def test_channels(self):
        self.replay("channels.txt", self.run_as)

    def test_spaces(self):
        self.set_stdin(
            "space,user,role,title\n7A,Çé,member,\n7A,bia,moderator,\n8B,Ana Lú,owner,Oitavo\n8B,zeca,member,Oitavo\n"
        )
        self.replay("spaces.txt", self.run_as)


class AdminTests(Transcripts, AdminCase):
    def test_administration(self):
        self.start()
        for user in PEOPLE:
            self.account(user)
        self.replay(
            "administration.txt", lambda _, words: self.run_command("--json", *words) and self.screen.lines
        )
