"""Tests for the command that plants bugs: its table, exit status and usage errors."""

from twisted.trial.unittest import SynchronousTestCase

from tests.equipment.simulation import mutants
from tests.simulation.capture import capture_main


class BugTests(SynchronousTestCase):
    def test_every_bug_replaces_a_function_that_its_owner_defines(self) -> None:
        moved = [bug.number for bug in mutants.BUGS.values() if bug.function not in vars(bug.owner)]
        self.assertEqual(moved, [])


class CommandTests(SynchronousTestCase):
    def run_mutants(self, *argv: str) -> tuple[int, list[str], str]:
        """Run the command and return its exit status, output lines and standard error."""
        status, output, errors = capture_main(mutants.main, *argv)
        return status, output.splitlines(), errors

    def test_exit_status_is_0_when_the_simulation_detects_every_injected_bug(self) -> None:
        status, lines, errors = self.run_mutants("--only", "7", "8", "--seeds", "40")
        self.assertEqual((status, errors, len(lines)), (0, "", 5), lines)
        self.assertEqual(lines[-1], "2 of 2 were found")

    def test_surviving_bug_is_listed_and_exit_status_is_1(self) -> None:
        harmless = mutants.Bug("7", "none", mutants.Leader, "tick", lambda tick, leader: tick(leader))
        self.patch(mutants, "BUGS", {"7": harmless})
        status, lines, _ = self.run_mutants("--seeds", "1")
        self.assertEqual(status, 1)
        self.assertEqual(lines[-1], "0 of 1 were found; survived: 7")

    def test_usage_error_names_the_bad_argument_in_one_line(self) -> None:
        for argv, expected in (
            (("--only", "99"), "99"),
            (("--seeds", "-1"), "'-1'"),
            (("--jobs", "no"), "'no'"),
            (("--dance",), "--dance"),
        ):
            with self.subTest(argv):
                status, lines, errors = self.run_mutants(*argv)
                self.assertEqual((status, lines, errors.count("\n")), (2, [], 1))
                self.assertIn(expected, errors)
