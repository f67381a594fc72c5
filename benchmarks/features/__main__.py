"""Measure what guests, saved posts, class lists and other features cost, at a usual size and at ten times that.

    python -m benchmarks.features [--rounds 2] [--seed 1] [page] [command] [library]
    python -m benchmarks.features --team [page] [http]

The usual board has 40 people, a quarter of them guests, and 30 channels. Its user has 100 saved posts,
10 scheduled ones and 10 stars. Everybody votes in the poll, and is in the class list. A push has 20 commits.
The setup removes all accounts and 10 webhooks. The large board has ten times of each, which reaches the
limits for saved posts, scheduled posts and webhooks. The seed chooses the people, texts and channels.

With --team, the actions are those of a company: joining, handles, profiles, links to posts and search filters.
The usual board then also has 1,000 more posts, 10 pins, 20 handles of 10 people, and a photo for everybody.
A channel has links to 3 posts, and a list has 5 checkboxes. The large board reaches the limits for handles.

Each board has one server, and no rate limit. Each action is done as a user would do it, and is charged with:

- client: the CPU time of the page's main thread, of the command with its start, or of this process
- board: the CPU time of all roles until the action has ended
- requests: those that the server answered, including the web role's own
- writes: those among them that changed the board

The figures are the least of all rounds. The setup, and switching joining on, have only one round.
Needs Linux and Chromium.
"""

import argparse
import tempfile
from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path

from benchmarks.features import tours
from benchmarks.features.page_tour import PageTour
from benchmarks.features.site import Cost, Site, Step, open_board
from benchmarks.features.team_site import TeamSite
from benchmarks.features.team_tours import TeamHttpTour, TeamPageTour

SCALES = (1, 10)
TOURS = {"page": PageTour, "command": tours.CommandTour, "library": tours.LibraryTour}
TEAM_TOURS = {"page": TeamPageTour, "http": TeamHttpTour}


def measure(scale: int, options: argparse.Namespace) -> Iterator[tuple[str, str, Cost]]:
    """Yield each action's label, interface and cost."""

    def walk(interface: str, tour: tours.Tour, steps: Iterator[Step]) -> Iterator[tuple[str, str, Cost]]:
        for label, action in steps:
            yield label, interface, tour.site.cost_of(action, tour.cpu_seconds)

    site_kind, known = (TeamSite, TEAM_TOURS) if options.team else (Site, TOURS)
    chosen = {interface: known[interface] for interface in options.interfaces or known}
    with tempfile.TemporaryDirectory(prefix="bulletin-features-") as folder:
        before_setup = open_board(Path(folder), scale, options.seed)
        with site_kind(before_setup) as site:
            site.fill()
            for interface, kind in chosen.items():
                with kind(site) as tour:
                    for _ in range(options.rounds):
                        yield from walk(interface, tour, tour.steps())
        for interface, kind in chosen.items():
            if hasattr(kind, "setup") and not options.team:
                with Site(before_setup) as site, kind(site) as tour:
                    yield from walk(interface, tour, tour.setup())


def report(costs: dict[str, dict[str, dict[int, list[Cost]]]]) -> None:
    print("Each cell has the usual size, and then ten times that.\n")
    print("| action | through | client, ms | board, ms | requests | writes | growth of CPU time |")
    print("|---|---|---|---|---|---|---|")
    for label, interfaces in costs.items():
        for interface, rounds in interfaces.items():
            usual, large = (Cost(*map(min, zip(*rounds[scale], strict=True))) for scale in SCALES)
            cells = " | ".join(f"{low:.0f} → {high:.0f}" for low, high in zip(usual, large, strict=True))
            growth = (large.client + large.board) / (usual.client + usual.board)
            print(f"| {label} | {interface} | {cells} | {growth:.1f} |")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("interfaces", nargs="*", help="by default, all")
    parser.add_argument("--team", action="store_true", help="measure a company's actions")
    parser.add_argument("--rounds", type=int, default=2)
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args()
    known = TEAM_TOURS if options.team else TOURS
    if unknown := set(options.interfaces) - known.keys():
        parser.error(f"unknown interface {unknown.pop()}. Choose from: {', '.join(known)}")
    costs: dict = defaultdict(lambda: defaultdict(lambda: defaultdict(list)))
    for scale in SCALES:
        for label, interface, cost in measure(scale, options):
            costs[label][interface][scale].append(cost)
    report(costs)


if __name__ == "__main__":
    main()
