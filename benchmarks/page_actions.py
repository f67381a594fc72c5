"""Measure the CPU time that everyday actions cost the web UI's main thread, on a phone's screen.

    python -m benchmarks.page_actions [CHECKOUT ...]

Each checkout serves its page for the same board, and they take turns. Needs Chromium.
"""

import argparse
import tempfile
from collections import defaultdict
from contextlib import ExitStack
from pathlib import Path
from statistics import median
from typing import Any, NamedTuple

from tests.browser.driver import Person, WebRole
from tests.browser.everyday import LARGE, PHONE, READER, TEACHER, USUAL, GrowingBoard, Visitor
from tests.equipment.torture.cluster import ProcessCluster

FIRST_PORT_OFFSET = 11
"""A board of one server leaves the ports from here on free."""


class Cost(NamedTuple):
    """Milliseconds of CPU time."""

    total: float
    longest_task: float


def cost_of(trace: list[dict[str, Any]]) -> Cost:
    """Return the cost for the busiest main thread, which is that of the only open page."""
    main_threads = {
        (entry["pid"], entry["tid"]) for entry in trace if entry["args"].get("name") == "CrRendererMain"
    }
    tasks = defaultdict(list)
    for entry in trace:
        if entry["name"] == "RunTask" and (entry["pid"], entry["tid"]) in main_threads:
            tasks[entry["pid"]].append(entry.get("tdur", 0) / 1000)
    return max(Cost(sum(each), max(each)) for each in tasks.values())


def measure(visitors: list[Visitor], rounds: int) -> dict[str, list[list[Cost]]]:
    """Return each action's costs, by visitor and round."""
    costs: dict[str, list[list[Cost]]] = defaultdict(lambda: [[] for _ in visitors])
    for _ in range(rounds):
        for column, visitor in enumerate(visitors):
            for label, action in visitor.tour():
                trace = visitor.person.driver.trace(action, "disabled-by-default-devtools.timeline")
                costs[label][column].append(cost_of(trace))
    return costs


def report(costs: dict[str, list[list[Cost]]]) -> None:
    print("The medians in ms, the longest task in parentheses, and both as a share of the first checkout's:")
    for label, columns in costs.items():
        first, *others = (Cost(*map(median, zip(*column, strict=True))) for column in columns)
        cells = [f"{first.total:4.0f} ({first.longest_task:3.0f})"]
        for total, longest in others:
            shares = f"{total / first.total:.2f} ({longest / first.longest_task:.2f})"
            cells.append(f"{total:4.0f} ({longest:3.0f})  {shares}")
        print(f"{label:36}", "    ".join(cells))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("checkouts", nargs="*", type=Path, default=[Path(__file__).parents[1]])
    parser.add_argument("--rounds", type=int, default=7)
    parser.add_argument("--usual", action="store_true", help="a tenth of the large size")
    arguments = parser.parse_args()
    with ExitStack() as stack:
        cluster = ProcessCluster(Path(stack.enter_context(tempfile.TemporaryDirectory())), 1)
        stack.callback(cluster.destroy)
        pages = []
        for offset, checkout in enumerate(arguments.checkouts, FIRST_PORT_OFFSET):
            pages.append(WebRole(cluster, offset, health_offset=offset + 24))
            pages[-1].role.environment["PYTHONPATH"] = str(checkout.absolute())
        cluster.start()
        board = GrowingBoard(cluster, pages[0])
        board.grow_to(USUAL if arguments.usual else LARGE)
        visitors = []
        for page in pages:
            people = [Person(page, name, "en", PHONE) for name in (READER, TEACHER)]
            for person in people:
                stack.callback(person.quit)
            visitors.append(Visitor(board, *people))
        report(measure(visitors, arguments.rounds))


if __name__ == "__main__":
    main()
