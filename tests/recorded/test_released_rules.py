"""Every command has the effect that it had in the last release, under each revision of the rules."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board import commands
from bulletin.core.board.gates import REVISION
from tests.recorded.released_rules import load, replay


class ReplayTests(SynchronousTestCase):
    def test_no_released_rule_has_changed_without_a_gate(self):
        revisions = set()
        for level, log, effects in load():
            for revision, recorded in effects.items():
                revisions.add(revision)
                for (_, command), then, now in zip(log, recorded, replay(level, log, revision), strict=True):
                    if now != then:
                        self.fail(
                            f"Revision {revision} has another effect for {commands.decode(command)}\n"
                            "Put the changed rule behind a gate in bulletin/core/board/gates.py."
                        )
        advice = "Copy the file that python -m tests.recorded.released_rules writes in the last release."
        self.assertLessEqual(set(range(REVISION)), revisions, advice)
