"""Every command has the effect that it had in the last release, under each revision of the rules."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board import commands
from bulletin.core.board.gates import REVISION, REVISION_OF_LEVEL
from bulletin.core.levels import FIRST_LEVEL
from tests.recorded.released_rules import load, record_log, replay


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

    def test_next_release_can_be_recorded(self):
        log = record_log(FIRST_LEVEL, rounds=1)
        positions = [position for position, _ in log]
        self.assertEqual(positions, sorted(set(positions)), "The log mixes the commands of several boards.")
        oldest, newest = (
            list(replay(FIRST_LEVEL, log, each)) for each in (0, REVISION_OF_LEVEL[FIRST_LEVEL])
        )
        self.assertNotEqual(oldest, newest)
