"""Makes mutants of the page's ``model`` and ``state``, and finds the unit tests that run them."""

import json
import os
import shlex
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from functools import cache, partial
from pathlib import Path
from tempfile import TemporaryDirectory

import attrs

from tools.branch_coverage import ROOT
from tools.mutants import TRIAL, Mutant

HERE = Path(__file__).parent

FORMATTING_TESTS = "tests.core.test_formatting.FormattingTests"
"""They run the page's formatting in Node, and compare it with Python's."""


def files() -> list[str]:
    page = ROOT / "bulletin/roles/web/page"
    return sorted(
        str(path.relative_to(ROOT)) for name in ("model", "state") for path in (page / name).rglob("*.js")
    )


@attrs.frozen
class _Run:
    """What a test command executes.

    :param scripts: for each script in each Node process, its URL and V8's execution counts of its ranges.
    """

    command: tuple[str, ...]
    seconds: float
    scripts: list[tuple[str, list[dict[str, int]]]]

    def _ranges(self, path: str) -> list[list[dict[str, int]]]:
        wanted = (ROOT / path).as_uri()
        return [spans for url, spans in self.scripts if url == wanted]

    def reaches(self, path: str, offset: int) -> bool:
        for spans in self._ranges(path):
            around = (span for span in reversed(spans) if span["startOffset"] <= offset < span["endOffset"])
            if min(around, key=lambda span: span["endOffset"] - span["startOffset"])["count"]:
                return True
        return False

    def ranges_per_second(self, path: str) -> float:
        """Return how much of a file it executes for its time. The best run is tried first."""
        return sum(span["count"] > 0 for spans in self._ranges(path) for span in spans) / self.seconds


def _measure(command: tuple[str, ...]) -> _Run:
    with TemporaryDirectory() as folder:
        start = time.monotonic()
        environment = os.environ | {"NODE_V8_COVERAGE": folder}
        if subprocess.run(command, cwd=ROOT, env=environment, capture_output=True, check=False).returncode:
            sys.exit(f"A test fails without a mutant. Run: {shlex.join(command)}")
        seconds = time.monotonic() - start
        scripts = [
            (script["url"], [span for function in script["functions"] for span in function["ranges"]])
            for file in Path(folder).iterdir()
            for script in json.loads(file.read_text())["result"]
            if script["url"].startswith("file:")
        ]
    return _Run(command, seconds, scripts)


@cache
def _runs() -> list[_Run]:
    print("Running the page's tests once, to see which code they reach.", file=sys.stderr)
    tests = sorted((ROOT / "tests/browser/unit").glob("*.test.js"))
    commands = [*(("node", str(test.relative_to(ROOT))) for test in tests), (*TRIAL, FORMATTING_TESTS)]
    return [*map(_measure, commands)]


def mutants(path: str, _seconds_max: float) -> Iterator[Callable[[], Mutant]]:
    """Yield a function for each mutant of a file."""
    if not (HERE / "node_modules").exists():
        sys.exit("Stryker is missing. Run: npm ci --prefix tools/mutants")
    units = (ROOT / path).read_text("utf-8").encode("utf-16-le")  # JavaScript counts in these

    def build(change: dict) -> Mutant:
        before, after = (
            units[: 2 * change["start"]].decode("utf-16-le"),
            units[2 * change["end"] :].decode("utf-16-le"),
        )
        related = (run for run in _runs() if run.reaches(path, change["start"]))
        runs = sorted(related, key=lambda run: -run.ranges_per_second(path))
        return Mutant(
            path,
            before.count("\n") + 1,
            before + change["replacement"] + after,
            tuple(run.command for run in runs),
            seconds=max((run.seconds for run in runs), default=0),
        )

    changes = json.loads(subprocess.check_output(["node", HERE / "list.js", ROOT / path]))
    return (partial(build, change) for change in changes)
