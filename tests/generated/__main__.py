"""Sends random requests of every operation to a board in memory, reloads its tables, and compares."""

import sys
import time
import traceback
from contextlib import nullcontext
from itertools import count
from random import randrange

from tests.equipment.simulation.cli_support import Parser, integer, positive_number, run_main
from tests.generated.bugs import BUGS
from tests.generated.campaign import run_seed

PROGRAM = "python -m tests.generated"
FAILURES_MAX = 10


def main():
    parser = Parser(PROGRAM, __doc__)
    parser.add_argument(
        "--minutes", type=positive_number(), default=0, help="run further seeds for this long"
    )
    parser.add_argument("--seed", type=integer(0), default=randrange(10**9), help="the first seed")
    parser.add_argument("--plant", choices=BUGS, help="plant a bug, which must be found")
    options = parser.parse_args()
    deadline = time.monotonic() + 60 * options.minutes
    requests = successes = failures = 0
    with BUGS[options.plant]() if options.plant else nullcontext():
        for seed in count(options.seed):
            try:
                board = run_seed(seed)
            except AssertionError:
                failures += 1
                traceback.print_exc(file=sys.stdout)
                plant = f" --plant {options.plant}" if options.plant else ""
                print(f"Seed {seed} failed. Reproduce it with: {PROGRAM} --seed {seed}{plant}\n", flush=True)
            else:
                requests, successes = requests + board.request_count, successes + len(board.succeeded)
            if failures == FAILURES_MAX or time.monotonic() >= deadline:
                break
    print(f"Seeds {options.seed} to {seed}: {failures} failed.", end=" ")
    print(f"The others sent {requests:,} requests, of which {successes:,} succeeded.")
    return int(failures > 0)


if __name__ == "__main__":
    sys.exit(run_main(main))
