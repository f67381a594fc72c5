"""Makes mutants of the page's ``model`` and ``state``, and finds the unit tests that run them."""

import json
import os
import subprocess
import sys
from collections.abc import Callable, Iterator
from functools import cache, partial
from pathlib import Path
from tempfile import TemporaryDirectory

from tools.branch_coverage import ROOT
from tools.mutants import Mutant

HERE = Path(__file__).parent


def files() -> list[str]:
    page = ROOT / "bulletin/roles/web/page"
    return sorted(
        str(path.relative_to(ROOT)) for name in ("model", "state") for path in (page / name).rglob("*.js")
    )


@cache
def _ranges_by_test() -> dict[str, dict[str, list[dict[str, int]]]]:
    """Run each file of unit tests, and return V8's execution counts for the ranges of each script's URL."""
    result = {}
    for test in sorted((ROOT / "tests/browser/unit").glob("*.test.js")):
        with TemporaryDirectory() as folder:
            environment = os.environ | {"NODE_V8_COVERAGE": folder}
            subprocess.run(
                ["node", "--no-warnings", test],
                cwd=ROOT,
                env=environment,
                check=True,
                stdout=subprocess.DEVNULL,
            )
            scripts = [
                each for file in Path(folder).iterdir() for each in json.loads(file.read_text())["result"]
            ]
        result[str(test.relative_to(ROOT))] = {
            script["url"]: [span for function in script["functions"] for span in function["ranges"]]
            for script in scripts
        }
    return result


def _related_tests(path: str, offset: int) -> Iterator[str]:
    for test, scripts in _ranges_by_test().items():
        spans = scripts.get((ROOT / path).as_uri(), ())
        around = [span for span in spans if span["startOffset"] <= offset < span["endOffset"]]
        if (
            around
            and min(reversed(around), key=lambda span: span["endOffset"] - span["startOffset"])["count"]
        ):
            yield test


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
        commands = tuple(("node", test) for test in _related_tests(path, change["start"]))
        return Mutant(path, before.count("\n") + 1, before + change["replacement"] + after, commands)

    changes = json.loads(subprocess.check_output(["node", HERE / "list.js", ROOT / path]))
    return (partial(build, change) for change in changes)
