"""Tests how the suite reacts to missing dependencies, and that one module decides which are missing."""

import os
import re
from unittest import mock

from twisted.trial.reporter import TestResult
from twisted.trial.unittest import SynchronousTestCase

from tests.support import optional
from tests.support.optional import MAY_LACK_VARIABLE, ROOT, Dependency, PartialCase, require, skip_reason

PRESENT = Dependency("hammer", "buy a hammer", lambda: "/bin/hammer")
ABSENT = Dependency("anvil", "buy an anvil", lambda: None)
OWN_DECISION = re.compile(
    r"shutil\.which\(|SkipTest\(|skipTest\(|node_modules|is_etcd_installed|\bskip = f?[\"']"
)


class MissingDependencyTests(SynchronousTestCase):
    def setUp(self):
        environment = mock.patch.dict(os.environ)
        environment.start()
        self.addCleanup(environment.stop)
        os.environ.pop(MAY_LACK_VARIABLE, None)

    def outcome(self, body):
        """Run a function as a test, and return the numbers of successes, skips and failures."""
        result = TestResult()
        type("Case", (PartialCase,), {"runTest": body})().run(result)
        return result.successes, len(result.skips), len(result.failures) + len(result.errors)

    def test_skip_reason_says_how_to_get_only_what_is_missing(self):
        self.assertIsNone(skip_reason(PRESENT))
        self.assertIn(ABSENT.advice, skip_reason(PRESENT, ABSENT))
        self.assertNotIn(PRESENT.name, skip_reason(PRESENT, ABSENT))

    def test_using_a_missing_dependency_skips_the_test(self):
        self.assertEqual(self.outcome(lambda case: case.assertEqual(PRESENT.path, "/bin/hammer")), (1, 0, 0))
        self.assertEqual(self.outcome(lambda _: ABSENT.path), (0, 1, 0))
        self.assertEqual(self.outcome(lambda _: require(PRESENT, ABSENT)), (0, 1, 0))

    def test_test_that_leaves_out_a_check_runs_to_its_end_and_counts_as_skipped(self):
        usable = []
        outcome = self.outcome(lambda case: usable.extend(map(case.can_use, (ABSENT, PRESENT))))
        self.assertEqual((usable, outcome), ([False, True], (0, 1, 0)))
        self.assertEqual(self.outcome(lambda case: case.assertTrue(case.can_use(PRESENT))), (1, 0, 0))

    def test_check_that_is_left_out_does_not_hide_a_failure(self):
        successes, _, failures = self.outcome(lambda case: case.assertTrue(case.can_use(ABSENT)))
        self.assertEqual((successes, failures), (0, 1))

    def test_only_the_dependencies_in_the_variable_may_be_missing(self):
        for may_lack, expected in (("tongs anvil", (0, 1, 0)), ("anvils", (0, 0, 1)), ("", (0, 0, 1))):
            os.environ[MAY_LACK_VARIABLE] = may_lack
            self.assertEqual(self.outcome(lambda _: require(PRESENT, ABSENT)), expected, may_lack)
            self.assertEqual(self.outcome(lambda case: case.can_use(ABSENT)), expected, may_lack)


class SinglePlaceTests(SynchronousTestCase):
    def test_no_other_module_looks_for_programs_or_skips_tests(self):
        """If this fails, declare a dependency in tests/support/optional.py, and use that."""
        deciding = [
            f"{path.relative_to(ROOT)}:{number}"
            for path in sorted((ROOT / "tests").rglob("*.py"))
            if not path.samefile(__file__) and not path.samefile(optional.__file__)
            if not path.is_relative_to(ROOT / "tests/equipment")  # its commands also run without trial
            for number, line in enumerate(path.read_text().splitlines(), 1)
            if OWN_DECISION.search(line)
        ]
        self.assertEqual(deciding, [])
        self.assertRegex((ROOT / "tests/support/optional.py").read_text(), OWN_DECISION)
