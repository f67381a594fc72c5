"""Tests for the simulation command: reports, reproducibility and usage errors."""

import os
import re
import subprocess
import sys
from functools import partial
from pathlib import Path

import attrs
from twisted.trial.unittest import SynchronousTestCase

from tests.equipment.simulation import command
from tests.equipment.simulation.cli_support import INTERRUPTED
from tests.equipment.simulation.mutants import BUGS
from tests.equipment.simulation.tiers import TIERS
from tests.simulation.capture import capture_main

ROOT = Path(__file__).parents[2]
PLANTED = BUGS["8"]


def run(*arguments: str) -> tuple[int, str, str]:
    """Run the command and return its exit status, standard output and standard error."""
    return capture_main(command.main, *arguments)


class CampaignTests(SynchronousTestCase):
    def test_single_seed_runs_each_kind_of_simulation_once(self):
        status, output, _errors = run("--seed", "3", "--seconds", "0.5")
        self.assertEqual(status, 0, output)
        self.assertRegex(output, rf"{len(TIERS)} runs, 0 failed, \d+ events in \d+ s, \d+ events/s\n$")

    def test_events_that_never_occurred_are_no_failure_and_are_listed_only_with_flag_counts(self):
        arguments = ("--tier", "log", "--seed", "3", "--faults", "none", "--seconds", "0.5")
        status, output, _errors = run(*arguments)
        self.assertEqual(status, 0, output)
        self.assertRegex(
            output,
            r"\Atier log: .*\ntier log: 1 runs, 0 failed, \d+ events, \d+ events/s of CPU\n1 runs, 0 failed, .*\n\Z",
        )
        status, output, _errors = run(*arguments, "--counts")
        self.assertEqual(status, 0, output)
        self.assertRegex(output, r"\n +\d+  elected\n")
        self.assertIn("\nevents that never occurred on tier log: ", output)

    def test_violation_is_reported_with_a_command_that_reproduces_it(self):
        """The report names the invariant, the last steps, a shrunk run and its command line."""
        with PLANTED.planted():
            status, output, _errors = run("--tier", "log", "--seed", "1", "--seeds", "9")
            self.assertEqual(status, 1, output)
            violation = re.search(r"seed \d+ of tier log violates (S\d+): ", output)
            self.assertRegex(output, r"smallest failing run of \d+ tried: ")
            self.assertRegex(output, r"\d+\.\d{4} s  \d -> \d: AppendEntries\(term \d")
            found = re.search(r"to reproduce: python -m tests.equipment.simulation (.*)", output)
            status, again, _errors = run(*found[1].split(), "--no-shrinking")
            self.assertEqual(status, 1, again)
            self.assertIn(f"violates {violation[1]}: ", again)
        status, output, _errors = run(*found[1].split())
        self.assertEqual(status, 0, output)

    def test_interrupted_campaign_prints_its_totals_and_exits_with_130(self):

        def interrupted(plan, on_outcome):
            raise KeyboardInterrupt

        self.patch(command, "run", interrupted)
        status, output, errors = run("--tier", "log", "--seed", "1")
        self.assertEqual((status, errors), (INTERRUPTED, "interrupted\n"))
        self.assertIn("0 runs, 0 failed", output)

    def test_flag_every_fails_the_campaign_if_a_required_event_never_occurs(self):
        status, output, _errors = run(
            "--tier", "log", "--seed", "3", "--faults", "none", "--seconds", "0.5", "--every"
        )
        self.assertEqual(status, 1)
        self.assertIn("\nFAILED: events that never occurred on tier log: ", output)

    def test_flag_every_stops_the_campaign_once_all_required_events_have_occurred(self):
        tiers = {"log": attrs.evolve(TIERS["log"], required_events=("elected",))}
        main = partial(command.main, tiers=tiers)
        status, output, _errors = capture_main(
            main, "--seed", "3", "--seeds", "100", "--seconds", "0.5", "--every"
        )
        self.assertEqual(status, 0, output)
        self.assertIn("\n1 runs, 0 failed", output)

    def test_seed_gives_the_same_trace_in_every_process(self):
        """The trace depends neither on string hashing nor on earlier runs in the same process."""
        command = (
            "-m tests.equipment.simulation --seed 12 --seeds 2 --seconds 0.5 --trace --no-shrinking --jobs"
        )
        traces = []
        for jobs in ("1", "2"):
            result = subprocess.run(
                [sys.executable, *command.split(), jobs],
                env=os.environ | {"PYTHONHASHSEED": jobs},
                cwd=ROOT,
                capture_output=True,
                text=True,
                check=True,
            )
            traces.append(sorted(re.findall(r"^\w+ \d+ [0-9a-f]{64}$", result.stdout, re.MULTILINE)))
        self.assertEqual(*traces)
        self.assertEqual(len({trace.split()[2] for trace in traces[0]}), 2 * len(TIERS))


class UsageErrorTests(SynchronousTestCase):
    def test_usage_error_prints_one_line_and_exits_with_2(self):
        for arguments in (
            ["--minutes", "soon"],
            ["--minutes", "-1"],
            ["--jobs", "0"],
            ["--servers", "65"],
            ["--seed", "x"],
            ["--tier", "sea"],
            ["--faults", "crash"],
            ["--faults", "flood/1"],
            ["--skip", "1,a"],
            ["--what"],
        ):
            status, output, errors = run(*arguments)
            self.assertEqual((status, output), (2, ""), arguments)
            self.assertRegex(errors, r"^python -m tests.equipment.simulation: [^\n]+\n$")
