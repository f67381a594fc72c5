"""Attack a board on every port and check the guarantees on bad input in docs/reference/guarantees.md.

    python -m tests.processes.hostile                   # each attack once
    python -m tests.processes.hostile --seconds 600     # random attacks for ten minutes
    python -m tests.processes.hostile flood http        # only these attacks
    python -m tests.processes.hostile --messages 1000000 --seed 7    # mixed messages at all ports

Prints a row for each attack, or a line of statistics, and each fault. Exits with status 1 on any fault.
"""

import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path
from random import Random

import attrs
import zmq

from bulletin.core.limits import MIB
from tests.equipment.simulation.cli_support import Parser, integer, new_directory, positive_number, run_main
from tests.equipment.torture.cluster import ProcessCluster
from tests.equipment.torture.monitor import check_memory_limits
from tests.processes.hostile_attacks import ATTACKS, Arena, Attack
from tests.processes.hostile_barrage import (
    Barrage,
    check_recovery,
    connections_refused,
    peaks,
)
from tests.processes.hostile_monitor import HonestClient, RoleMonitor

PROGRESS_INTERVAL_MESSAGES = 100_000
"""The number of messages between progress lines."""


@attrs.frozen
class Outcome:
    """The result of one attack.

    :param posted: the number of the honest client's posts that were acknowledged during the attack.
    :param retries: the number of times that the honest client retried.
    :param slowest: the honest client's longest wait for a post, in seconds.
    :param peaks: each role's peak memory growth, in bytes.
    :param faults: the violated guarantees.
    """

    attack: str
    seed: int
    seconds: float
    posted: int
    retries: int
    slowest: float
    peaks: dict[str, int]
    faults: list[str]

    def row(self) -> str:
        peaks = " ".join(f"{name}+{grown // MIB}" for name, grown in self.peaks.items() if grown >= MIB)
        return (
            f"{self.attack:20} seed {self.seed:<11} {self.seconds:5.1f} s  honest: {self.posted:4} posted, "
            f"slowest {self.slowest:5.2f} s, asked again {self.retries:3}  peak MiB: {peaks or '-'}"
        )


def run(arena: Arena, attack: Attack, seed: int) -> Outcome:
    """Run one attack alongside an honest client, and check the board during and right after it."""
    watch = RoleMonitor(arena.board)
    honest = HonestClient(arena.context, arena.board.broker_endpoint)
    honest.prepare()
    faults = []
    started_at = time.monotonic()
    honest.start()
    try:
        attack(arena, Random(seed))
    except AssertionError as error:
        faults.append(str(error))
    finally:
        seconds = time.monotonic() - started_at
        honest.finish()
    posted = len(honest.acknowledged)
    if not posted:
        faults.append("no honest post was acknowledged during the attack")
    if not honest.post():
        faults.append("the honest post right after the attack was not acknowledged")
    faults += [f"an honest post failed: {error}" for error in honest.errors]
    faults += honest.lost_posts()
    honest.caller.close()
    faults += watch.faults()
    peaks = watch.growth("VmHWM")
    return Outcome(attack.__name__, seed, seconds, posted, honest.retries, honest.slowest, peaks, faults)


def run_each_once(arena: Arena, attacks: tuple[Attack, ...], seed: int) -> Iterator[Outcome]:
    """Run each attack once."""
    for number, attack in enumerate(attacks):
        yield run(arena, attack, seed + number)


def run_at_random(arena: Arena, attacks: tuple[Attack, ...], seed: int, seconds: float) -> Iterator[Outcome]:
    """Run randomly chosen attacks until the time is up."""
    rng = Random(seed)
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        yield run(arena, rng.choice(attacks), rng.randrange(2**32))


def barrage(arena: Arena, seed: int, count: int) -> tuple[str, list[str]]:
    """Send `count` hostile messages alongside an honest client. Return a summary line and the faults."""
    roles = arena.board.roles
    watch = RoleMonitor(arena.board)
    honest = HonestClient(arena.context, arena.board.broker_endpoint)
    honest.prepare()
    sender = Barrage(arena, Random(seed))
    started_at = time.monotonic()
    last_reported = 0
    honest.start()
    try:
        for total in sender.send_volleys(count):
            if total >= last_reported + PROGRESS_INTERVAL_MESSAGES:
                last_reported = total - total % PROGRESS_INTERVAL_MESSAGES
                print(f"    {total} messages, {time.monotonic() - started_at:.0f} s", flush=True)
    finally:
        seconds = time.monotonic() - started_at
        sender.end()
        honest.finish()
    peak = peaks(roles)
    faults = check_memory_limits(peak) + watch.health_faults()
    faults += connections_refused(arena) + check_recovery(arena)
    faults += [f"an honest post failed: {error}" for error in honest.errors] + honest.lost_posts()
    honest.caller.close()
    kinds = ", ".join(f"{kind} {number}" for kind, number in sorted(sender.sent.items()))
    memory = ", ".join(f"{name} {most // MIB}" for name, most in peak.items())
    summary = (
        f"{sender.total} hostile messages (seed {seed}) in {seconds:.0f} s: {kinds}; {sender.refused} not taken.  "
        f"Meanwhile {len(honest.acknowledged)} honest posts, the slowest {honest.slowest:.2f} s, "
        f"asked again {honest.retries}.  Peak MiB: {memory}."
    )
    return summary, faults


def main() -> int:
    parser = Parser("python -m tests.processes.hostile", __doc__)
    parser.add_argument("attacks", nargs="*", help="names; all of them by default")
    parser.add_argument(
        "--seconds", type=positive_number(), help="draw attacks by lot for so long; else each comes once"
    )
    parser.add_argument(
        "--messages", type=integer(1), help="throw so many messages of all kinds at all ports instead"
    )
    parser.add_argument("--seed", type=integer(0), default=1)
    parser.add_argument(
        "--keep", type=new_directory, help="a new folder for data and logs; a temporary one by default"
    )
    options = parser.parse_args()
    known = {attack.__name__: attack for attack in ATTACKS}
    unknown = set(options.attacks) - set(known)
    if unknown:
        parser.error(f"{', '.join(sorted(unknown))}: no such attack; there are {', '.join(known)}")
    if options.messages is not None and (options.attacks or options.seconds is not None):
        parser.error("--messages stands neither with names nor with --seconds")
    attacks = tuple(known[name] for name in options.attacks) or ATTACKS
    faults = 0
    with tempfile.TemporaryDirectory(prefix="bulletin-hostile-") as temporary:
        board = ProcessCluster(options.keep or Path(temporary), has_keys=False)
        context = zmq.Context()
        try:
            board.start()
            arena = Arena(board, context)
            if options.messages is not None:
                summary, found = barrage(arena, options.seed, options.messages)
                print("\n".join((summary, *found)), flush=True)
                faults += len(found)
            outcomes = (
                ()
                if options.messages is not None
                else run_each_once(arena, attacks, options.seed)
                if options.seconds is None
                else run_at_random(arena, attacks, options.seed, options.seconds)
            )
            for outcome in outcomes:
                print(outcome.row(), flush=True)
                for fault in outcome.faults:
                    print(f"    {fault}", flush=True)
                faults += len(outcome.faults)
        finally:
            context.destroy(0)
            board.destroy()
    print(f"{faults or 'No'} faults.")
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(run_main(main))
