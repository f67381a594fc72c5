"""The command output that scripts rely on still matches ``commands.txt``.

Messages may be reworded, and commands, options and JSON fields may be added.
"""

import json
import re
import tempfile
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from tests.recorded.commands import RECORDING, CommandRecorder
from tests.recorded.sample_data import without_new_fields

OPTION = re.compile(r" {6}(--[\w-]+=?)")


def stable_output(table):
    """Extract each command's exit status, options, JSON output and the streams that it prints text to."""
    outcomes, command = [], ""
    for line in filter(None, table.splitlines()):
        option = OPTION.match(line)
        if line.startswith("$"):
            command = line
        elif not line.startswith(" "):
            outcomes.append({"command": command, "status": line, "options": {}, "json": [], "sentences": []})
        elif option is not None:
            outcomes[-1]["options"][option[1]] = True
        elif line.startswith("    {"):
            fields = json.loads(line)
            outcomes[-1]["json"].append({**fields, "description": "description" in fields})
        elif (stream := "stderr" if line.startswith("  !") else "stdout") not in outcomes[-1]["sentences"]:
            outcomes[-1]["sentences"].append(stream)
    return outcomes


class CommandsTests(SynchronousTestCase):
    timeout = 300
    maxDiff = None

    def test_exit_statuses_options_and_json_match_the_recording(self):
        folder = tempfile.TemporaryDirectory(prefix="bulletin-commands-")
        self.addCleanup(folder.cleanup)
        recorded, now = (
            stable_output(RECORDING.read_text()),
            stable_output(CommandRecorder(Path(folder.name)).record()),
        )
        known = {outcome["command"] for outcome in recorded}
        now = [outcome for outcome in now if outcome["command"] in known]
        self.assertEqual(len(now), len(recorded))
        different = [
            (before, after)
            for before, after in zip(recorded, without_new_fields(now, recorded), strict=True)
            if before != after
        ]
        self.assertEqual(
            different, [], "If programs can cope with this, run: python -m tests.recorded.commands"
        )
