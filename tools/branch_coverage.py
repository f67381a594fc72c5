"""Measure the branch coverage of the Python code, and print it by package.

Afterwards, ``coverage report -m --include 'bulletin/storage/*'`` lists the missing lines and branches.
"""

import argparse
import json
import os
import subprocess
import sys
from collections import Counter, defaultdict
from pathlib import Path

from tests import suites

ROOT = Path(__file__).parents[1]
TIMES = ROOT / ".coverage-times"
"""The duration of each test under coverage, in the format of ``TEST_TIMES``."""

END_TO_END = ("browser", "deployment", "fuzzing", "interop", "processes", "simulation", "torture")
"""The packages whose slow tests are not measured by default. They take long, and say little about one line."""


def default_tests() -> list[str]:
    slow = (name for name in suites.slow_modules() if name.partition(".")[0] not in END_TO_END)
    return [f"tests.{name}" for name in (*slow, *suites.quick_modules())]


def coverage(*arguments: str) -> str:
    return subprocess.check_output([sys.executable, "-m", "coverage", *arguments], cwd=ROOT, text=True)


def print_by_package() -> None:
    totals: dict[str, Counter[str]] = defaultdict(Counter)
    for path, report in json.loads(coverage("json", "-q", "-o", "-"))["files"].items():
        for package in (str(Path(path).parent), "total"):
            totals[package].update(
                {key: report["summary"][key] for key in ("covered_branches", "num_branches")}
            )
    for package, counts in sorted(totals.items()):
        if branches := counts["num_branches"]:
            print(f"{counts['covered_branches'] / branches:6.1%} of {branches:6} branches  {package}")


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m tools.branch_coverage", description=__doc__)
    parser.add_argument("tests", nargs="*", help="trial's names; by default, all but the end-to-end tests")
    parser.add_argument("--add", action="store_true", help="add to the last measurement")
    parser.add_argument("--jobs", default="2")
    options = parser.parse_args()
    if not options.add:
        coverage("erase")
        TIMES.unlink(missing_ok=True)
    trial = "-m", "twisted.trial", "--reporter=text", f"-j{options.jobs}", *(options.tests or default_tests())
    status = subprocess.call(
        [sys.executable, "-m", "coverage", "run", *trial],
        cwd=ROOT,
        env=os.environ | {"TEST_CONTEXTS": "yes", "TEST_TIMES": str(TIMES)},
    )
    coverage("combine", "-q", "--append")
    print_by_package()
    return status


if __name__ == "__main__":
    sys.exit(main())
