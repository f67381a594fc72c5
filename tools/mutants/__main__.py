"""Try mutants of the given files and folders, or of the whole product, and list those that survive."""

import argparse
import difflib
import os
import re
import shutil
import signal
import subprocess
import sys
from collections import Counter
from collections.abc import Iterator
from contextlib import suppress
from functools import cache
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory

from tools.branch_coverage import ROOT
from tools.mutants import TRIAL, Mutant, page_code, python_code

FAILED_TEST = re.compile(r"^tests\.[\w.]+$", re.MULTILINE)

Command = tuple[str, ...]


def is_within(path: str, places: list[Path]) -> bool:
    return any((ROOT / path).is_relative_to(place.resolve()) for place in places)


def choose(options: argparse.Namespace) -> Iterator[Mutant]:
    """Yield all mutants, or a sample in which each file counts by its size."""
    makers = {path: maker for maker in (python_code, page_code) for path in maker.files()}
    paths = [
        path for path in makers if is_within(path, options.paths) and not is_within(path, options.exclude)
    ]
    if not paths:
        sys.exit("No file matches. Name Python files in bulletin, or scripts of the page's model or state.")
    builders = cache(lambda path: list(makers[path].mutants(path, options.seconds)))
    if options.sample is None:
        yield from (build() for path in paths for build in builders(path))
        return
    random, sizes, count = Random(options.seed), {path: (ROOT / path).stat().st_size for path in paths}, 0
    while sizes and count < options.sample:
        (path,) = random.choices([*sizes], [*sizes.values()])
        if remaining := builders(path):
            count += 1
            yield remaining.pop(random.randrange(len(remaining)))()
        else:
            del sizes[path]


def failing_part(command: Command, copy: Path, timeout: float) -> Command | None:
    """Run tests in the copy. If they fail or time out, return the shortest known command that repeats that."""
    environment = os.environ | {"PYTHONPATH": str(copy)}
    with (copy / "output").open("w+", errors="replace") as output:
        process = subprocess.Popen(
            command, cwd=copy, env=environment, stdout=output, stderr=output, start_new_session=True
        )
        try:
            if process.wait(timeout) == 0:
                return None
        except subprocess.TimeoutExpired:
            return command
        finally:
            with suppress(ProcessLookupError):  # nothing is left of it
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()
        output.seek(0)
        failed = FAILED_TEST.search(output.read())
    return (*TRIAL, failed[0]) if failed else command


def try_mutant(mutant: Mutant, copy: Path) -> str:
    """Print and return a verdict. It is "unknown" if the test that failed also fails without the mutant."""
    timeout = 10 + 3 * mutant.seconds  # a mutant may loop forever
    file = copy / mutant.path
    original = file.read_text("utf-8")
    write_source(file, mutant.source)
    failure = next(filter(None, (failing_part(each, copy, timeout) for each in mutant.commands)), None)
    write_source(file, original)
    if failure is None:
        verdict = "survived" if mutant.commands else "not run"
    else:
        verdict = "unknown" if failing_part(failure, copy, timeout) else "caught"
    print(f"{verdict:8}  {mutant.path}:{mutant.line}  {failure[-1] if failure else ''}", flush=True)
    if verdict != "caught":
        difference = difflib.unified_diff(original.split("\n"), mutant.source.split("\n"), n=0, lineterm="")
        print(*(f"    {line}" for line in list(difference)[3:]), sep="\n", flush=True)
    return verdict


def write_source(file: Path, text: str) -> None:
    file.write_text(text, "utf-8")
    # Python would take a file of the same size and second for the one that it has compiled.
    for compiled in file.parent.glob(f"__pycache__/{file.stem}.*.pyc"):
        compiled.unlink()


def main() -> None:
    parser = argparse.ArgumentParser(prog="python -m tools.mutants", description=__doc__)
    parser.add_argument("paths", nargs="*", type=Path, default=[ROOT])
    parser.add_argument("--exclude", nargs="+", type=Path, default=[])
    parser.add_argument("--sample", type=int, help="try this many, drawn at random")
    parser.add_argument("--seed", type=int, default=0)
    parser.add_argument(
        "--seconds", type=float, default=120, help="bounds a Python mutant's tests, as timed under coverage"
    )
    options = parser.parse_args()
    with TemporaryDirectory() as folder:
        copy = Path(folder, "checkout")
        shutil.copytree(ROOT, copy, ignore=shutil.ignore_patterns(".*", "node_modules", "_trial_temp*"))
        verdicts = Counter(try_mutant(mutant, copy) for mutant in choose(options))
    print(", ".join(f"{verdicts[each]} {each}" for each in ("caught", "survived", "not run", "unknown")))


if __name__ == "__main__":
    main()
