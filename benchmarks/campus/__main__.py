"""Measure a university on one board, with three servers and three web roles.

    python -m benchmarks.campus [--boards FOLDER] [--only PART ...]

For 20,000 people, each semester adds 2,000 spaces with 40 members and three channels, 3,000 groups, 300,000
posts and 200,000 reactions; benchmarks/README.md has all rates. The parts are:

    fill      only fills the board
    browser   the requests of a real page, also on a board of a tenth of the size; needs Chromium
    costs     the CPU time of a person's actions, against that smaller board
    crowd     the delay of posts at thousands of simulated pages, also while a web role dies
    sync      the time that a registrar's file of 2,000 spaces takes, and the delay of posts meanwhile
    maintenance
              memory, elections and watchdog gaps during a snapshot, a backup and restarts; only with --only
    failover  the crowd against deploy/large while an etcd member, a server and a web role die: checks that
              nothing acknowledged is lost, and prints the longest pause; needs Docker; only with --only
    turns     the servers' longest turn during each of the largest actions; only with --only
    later     2,000 scheduled posts that are due at once, and their cost while idle; only with --only
    expiry    the turns, and the delay of posts, while all other posts expire; only with --only
    restore   the time and memory of a restore after 300 erasures, beside --exactly; only with --only

To measure a deployment of your own, restore a backup of a filled board into it, and give --web-ports. The
benchmark writes to it, but leaves out what needs its processes: CPU times, the erasure, the kill and the
sync.
"""

import argparse
import asyncio
import gc
import multiprocessing
import resource
import sys
import tempfile
from concurrent.futures import ProcessPoolExecutor
from contextlib import ExitStack
from pathlib import Path

from benchmarks.campus.browser import measure_browser
from benchmarks.campus.costs import compare_costs
from benchmarks.campus.crowd import Crowd
from benchmarks.campus.deployment import Deployment, start_copy
from benchmarks.campus.enrolment import measure_sync
from benchmarks.campus.expiry import measure_expiry
from benchmarks.campus.failover import check_failover
from benchmarks.campus.filler import fill
from benchmarks.campus.later import measure_later
from benchmarks.campus.maintenance import check_maintenance
from benchmarks.campus.population import COURSE_SIZE, MANIFEST, Population
from benchmarks.campus.restoring import measure_restore
from benchmarks.campus.turns import measure_turns
from bulletin.core.levels import NEWEST_LEVEL, SERVED_LEVEL

PARTS = ("fill", "browser", "costs", "crowd", "sync")
EXTRA_PARTS = ("maintenance", "failover", "turns", "later", "expiry", "restore")


def parse_options():
    parser = argparse.ArgumentParser(
        "python -m benchmarks.campus",
        description=__doc__,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    add = parser.add_argument
    add("--only", nargs="+", choices=(*PARTS, *EXTRA_PARTS), default=PARTS, metavar="PART")
    add(
        "--boards",
        type=Path,
        metavar="FOLDER",
        help="keeps filled boards, as PEOPLExSEMESTERS, for later runs",
    )
    add("--people", type=int, default=20_000, help="in each semester (default: %(default)s)")
    add("--semesters", type=int, default=1, help="all but the last are archived (default: %(default)s)")
    add(
        "--level",
        type=int,
        choices=range(SERVED_LEVEL, NEWEST_LEVEL + 1),
        default=NEWEST_LEVEL,
        help="of a new board; a lower one lets an earlier release open it (default: %(default)s)",
    )
    add("--pages", type=int, default=3000, help="the size of the crowd (default: %(default)s)")
    add("--rate", type=float, default=10, help="the crowd's posts per second (default: %(default)s)")
    add("--seconds", type=float, default=60, help="how long it posts in each part (default: %(default)s)")
    add("--web-ports", nargs="+", type=int, metavar="PORT", help="of a running deployment: HTTP on 127.0.0.1")
    add("--baseline", metavar="PYTHON", help="of an earlier release, to compare turns with; see --level")
    options = parser.parse_args()
    if options.people < 2000 or options.people % (10 * COURSE_SIZE):
        parser.error(f"--people must be a multiple of {10 * COURSE_SIZE}, and at least 2000")
    if min(options.semesters, options.pages, options.rate * options.seconds) < 1:
        parser.error("there must be at least one semester, one page and one post")
    if options.web_ports and not (
        options.boards and (board_folder(options, options.people) / MANIFEST).exists()
    ):
        parser.error("--web-ports needs the --boards, --people and --semesters of the deployment's data")
    return options


def board_folder(options, people):
    return options.boards.resolve() / f"{people}x{options.semesters}"


def filled_board(options, people):
    folder = board_folder(options, people)
    if not folder.exists():
        # A separate process returns the board's memory when it ends, so it needs no garbage collector.
        with ProcessPoolExecutor(1, multiprocessing.get_context("spawn"), gc.disable) as pool:
            pool.submit(fill, folder, people, options.semesters, options.level).result()
    if not (folder / MANIFEST).exists():
        sys.exit(f"{folder} was not filled completely. Remove it, and try again.")
    return folder


def measure(options, large):
    if large.cluster and {"browser", "costs"} & set(options.only):
        with start_copy(filled_board(options, options.people // 10)) as small:
            if "costs" in options.only:
                asyncio.run(compare_costs(small, large))
            if "browser" in options.only:
                measure_browser(small)
    if "browser" in options.only:
        measure_browser(large)
    if "crowd" in options.only:
        asyncio.run(Crowd(large, options.pages, options.rate, options.seconds).measure())
    if large.cluster and "sync" in options.only:
        asyncio.run(measure_sync(large))


def main():
    options = parse_options()
    sys.stdout.reconfigure(line_buffering=True)
    _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (min(hard, 65_536), hard))
    with ExitStack() as stack:
        options.boards = options.boards or Path(stack.enter_context(tempfile.TemporaryDirectory()))
        folder = filled_board(options, options.people)
        if "maintenance" in options.only:
            check_maintenance(folder)
        if "failover" in options.only:
            check_failover(folder, options.pages, options.rate, options.seconds)
        if "turns" in options.only:
            measure_turns(folder, options.baseline)
        if "later" in options.only:
            measure_later(folder)
        if "expiry" in options.only:
            measure_expiry(folder)
        if "restore" in options.only:
            measure_restore(folder)
        if options.web_ports:
            measure(options, Deployment(Population.load(folder), options.web_ports))
        elif set(options.only) - {"fill", *EXTRA_PARTS}:
            measure(options, stack.enter_context(start_copy(folder)))


if __name__ == "__main__":
    main()
