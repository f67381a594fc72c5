"""The current version opens data stored by earlier versions, and users see the same content.

By default, this opens one recording for each migration step, and those of the last two formats.
With ``ALL_RECORDINGS=yes``, as in a release's checks, it opens all of them.
"""

import json
import os
import tempfile
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from tests.recorded.recorded_board import RecordedBoard
from tests.recorded.sample_data import without_new_fields
from tests.support.optional import ETCD, TMUX, require

RECORDINGS = Path(__file__).parent
VERSIONS = (
    "2834dba",
    "format-8",
    "deec4b4c",
    "format-9",
    "format-10",
    "format-11",
    "format-12",
    "format-13",
    "format-14",
    "format-15",
    "format-16",
    "format-17",
    "format-18",
    "format-19",
    "format-20",
    "format-21",
    "format-22",
    "format-23",
    "format-24",
    "format-25",
    "format-26",
    "format-27",
)
"""``deec4b4c`` has format 8, with attachments."""

BEFORE_EACH_STEP = ("2834dba", "deec4b4c", "format-10", "format-11", "format-19")
"""The recordings that need a step of ``migrations.py`` or ``raise_format`` which the next one doesn't need.

``test_offline_commands.py`` opens format 4.
"""

OPENED = VERSIONS if os.environ.get("ALL_RECORDINGS") == "yes" else (*BEFORE_EACH_STEP, *VERSIONS[-2:])


def _protect_inboxes(recorded):
    """Expect a refusal for an inbox without a password, unless the board is open. Before 2.0, anybody read it."""
    views = recorded["views"]
    if views["ana"]["settings"]["ajustes"]["politica"] == "aberto":
        return
    unprotected = [name for name, seen in views[""]["inboxes"].items() if isinstance(seen, list)]
    for viewer, view in views.items():
        refusal = view["inboxes"]["bia" if viewer == "ana" else "ana"]
        view["inboxes"].update(dict.fromkeys(unprotected, refusal))


class StoredTests(SynchronousTestCase):
    timeout = 300
    maxDiff = None

    def check(self, name, version):
        folder = tempfile.TemporaryDirectory(prefix="bulletin-stored-")
        self.addCleanup(folder.cleanup)
        opened = RecordedBoard(RECORDINGS / version / f"{name}.tar.xz", Path(folder.name) / name)
        self.addCleanup(opened.close)
        text = json.dumps(opened.observe())
        if VERSIONS.index(version) <= VERSIONS.index("format-22"):
            # This default rises when the upgrade finishes, which may happen while the board is being read.
            text = text.replace('"limite_grupos": 50000,', '"limite_grupos": 5000,')
        seen = json.loads(text)
        recorded = json.loads((RECORDINGS / version / f"{name}.json").read_text())
        self.assertEqual(seen.keys(), recorded.keys())
        for user, attempts in seen["passwords"].items():
            del recorded["passwords"][user][len(attempts) :]  # older recordings made more attempts
        _protect_inboxes(recorded)
        for part, before in recorded.items():
            self.assertEqual(without_new_fields(seen[part], before), before, part)


def _add_test(name, version, *dependencies):
    def test(self):
        require(*dependencies)
        self.check(name, version)

    if version in OPENED:
        setattr(StoredTests, f"test_{name}_of_{version.replace('-', '_')}_is_read_back_unchanged", test)


for _version in VERSIONS:
    # Killed servers: one had replaced another, the last posts were only in the logs, and messages were
    # unsent.
    _add_test("board", _version, TMUX)
    _add_test("backup", _version)
for _version in ("2834dba", "deec4b4c", *VERSIONS[VERSIONS.index("format-15") :]):
    _add_test("etcd", _version, ETCD)
for _version in ("format-11", *VERSIONS[VERSIONS.index("format-20") :]):
    _add_test("incremental", _version)
