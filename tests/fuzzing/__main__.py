"""Run coverage-guided fuzzing on the package's decoders.

    python -m tests.fuzzing peers --seconds 60       # one target; atheris must be installed ('.[fuzz]')
    python -m tests.fuzzing --all --seconds 600      # every target, each for an equal share of the time
    python -m tests.fuzzing together --seconds 10    # all targets in one process, as a quick check
    python -m tests.fuzzing peers FILE               # replay one input, without a fuzzer
    python -m tests.fuzzing --corpus                 # replay the whole corpus, without a fuzzer
    python -m tests.fuzzing --seeds                  # count the seeds of each target

Exits with 1 if a decoder fails, after saving the input and printing the command that replays it. Once the
decoder is fixed, add the input to the corpus with ``--keep FILE``.
"""

import sys
import tempfile
import traceback
from collections.abc import Iterable
from pathlib import Path

from tests.equipment.simulation.cli_support import Parser, integer, run_main
from tests.fuzzing.guided import TOGETHER, feed_function, fuzz, select_target
from tests.fuzzing.seeds import CORPUS, corpus, file_name, inputs
from tests.fuzzing.targets import TARGETS
from tests.support.optional import ATHERIS


def replay(name: str, samples: Iterable[bytes]) -> int:
    """Feed inputs to a target, and return how many of them make it fail."""
    failures = 0
    for data in samples:
        try:
            feed_function(name)(data)
        except Exception:  # noqa: BLE001 - any exception is a finding
            print(f"{name} {data!r}:\n{traceback.format_exc()}", flush=True)
            failures += 1
    return failures


def fuzz_and_report(name: str, seconds: int, crashes: Path, seed: int) -> int:
    """Fuzz a target and print the result. Return 1 if it failed, otherwise 0."""
    result = fuzz(name, seconds, crashes, seed)
    print(f"{name}: {result.executed} inputs, {result.new} of them reached something new", flush=True)
    if not result.failure_output:
        return 0
    print(result.failure_output[-4000:])
    for path in result.crash_files:
        print(f"Again: python -m tests.fuzzing {name} {path}")
    return 1


def build_parser() -> Parser:
    parser = Parser("python -m tests.fuzzing", __doc__)
    parser.add_argument("target", nargs="?")
    parser.add_argument("file", nargs="?", type=Path)
    parser.add_argument("--all", action="store_true", help="fuzz every target")
    parser.add_argument("--seconds", type=integer(1), default=60, help="how long, over all targets")
    parser.add_argument("--seed", type=integer(0), default=1)
    parser.add_argument(
        "--crashes", type=Path, default=Path(tempfile.gettempdir()), help="where to put what breaks one"
    )
    parser.add_argument("--corpus", action="store_true", help="feed every seed and every stored input")
    parser.add_argument("--seeds", action="store_true", help="count the seeds of each target")
    parser.add_argument("--keep", type=Path, help="a file to put into the target's corpus")
    return parser


def main(argv: list[str] | None = None) -> int:
    """Run the command and return its exit status.

    :param argv: the command-line arguments; None uses ``sys.argv``.
    """
    parser = build_parser()
    options = parser.parse_args(argv)
    if options.seeds:
        for name, seeds in inputs().items():
            print(f"{name}: {len(seeds)} seeds")
        return 0
    if options.corpus:
        return min(1, sum(replay(name, corpus(name)) for name in TARGETS))
    if not options.all and options.target not in {*TARGETS, TOGETHER}:
        parser.error(f"give a target, or --all; there are {', '.join((*TARGETS, TOGETHER))}")
    for path in (options.file, options.keep):
        if path is not None and not path.is_file():
            parser.error(f"{path}: there is no such file")
    if options.keep is not None:
        if options.all:
            parser.error("say of which target's corpus it shall be")
        name, data = options.target, options.keep.read_bytes()
        if name == TOGETHER:
            name, data = select_target(data)
        path = CORPUS / name / file_name(data)
        path.parent.mkdir(exist_ok=True)
        path.write_bytes(data)
        print(path)
        return 0
    if options.file is not None:
        return replay(options.target, [options.file.read_bytes()])
    if not options.crashes.is_dir():
        parser.error(f"{options.crashes}: there is no such folder")
    if not ATHERIS.found:
        print(
            f"atheris is not installed: {ATHERIS.advice} (only some Pythons on Linux have a wheel)",
            file=sys.stderr,
        )
        return 2
    chosen = list(TARGETS) if options.all else [options.target]
    share = max(1, options.seconds // len(chosen))
    return min(1, sum(fuzz_and_report(name, share, options.crashes, options.seed) for name in chosen))


if __name__ == "__main__":
    sys.exit(run_main(main))
