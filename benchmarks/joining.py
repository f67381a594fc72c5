"""Measure the CPU time in which the lecture hall's 300 people join a new board, or log in after an upgrade.

    python -m benchmarks.joining DIRECTORY [--checkout CHECKOUT] [--people 300]

The first run creates a board in DIRECTORY, and the people join it. In a later run, they log in again.
To measure an upgrade, give the first run the checkout of an earlier release.
"""

import argparse
import asyncio
from pathlib import Path

from benchmarks.crowd import JOINING, Hall
from bulletin.core.levels import NEWEST_LEVEL
from tests.browser.driver import WebRole
from tests.equipment.torture.cluster import ProcessCluster
from tests.equipment.torture.waiting import until
from tests.processes.mixed_versions import read_tables
from tests.recorded.sample_data import checkout_environment


async def measure(hall, people, *, is_new):
    if is_new:
        await hall.found_board()
    with hall.part(f"{people} people {'join' if is_new else 'log in again'} within a minute"):
        await hall.join(people, 60)


def main():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("directory", type=Path)
    parser.add_argument("--checkout", type=Path, help="run the roles of this working tree")
    parser.add_argument("--people", type=int, default=JOINING)
    options = parser.parse_args()
    is_new = not options.directory.exists()
    board = ProcessCluster(options.directory.resolve())
    try:
        web = WebRole(board)
        for role in board.roles:
            role.environment = checkout_environment(options.checkout)
        board.start()
        if not options.checkout:
            until(lambda: read_tables(board.data(board.leader()))["format"] == NEWEST_LEVEL, "the level", 60)
        hall = Hall(board, web, argparse.Namespace(policy="invite"))
        asyncio.run(measure(hall, options.people, is_new=is_new))
    finally:
        board.destroy()


if __name__ == "__main__":
    main()
