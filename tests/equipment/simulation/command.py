"""The command ``python -m tests.equipment.simulation``: its options and its report."""

import argparse
import sys
import time
from collections import Counter
from collections.abc import Mapping, Sequence
from random import SystemRandom
from typing import Any, Final

import attrs

from bulletin.core.limits import MEMBERS_MAX
from tests.equipment.simulation.campaign import Plan, RunResult, run
from tests.equipment.simulation.cli_support import INTERRUPTED, Parser, integer, positive_number
from tests.equipment.simulation.shrinker import Shrinker
from tests.equipment.simulation.tiers import TIERS, Tier

PROGRAM: Final = "python -m tests.equipment.simulation"

DEFAULT_SEEDS: Final = 300
"""The number of seeds to run if neither ``--seeds`` nor ``--minutes`` is given."""

SHRINK_TIMEOUT_SECONDS: Final = 60.0
"""The time limit for shrinking a failing run."""

SEED_BITS: Final = 40
FAILURES_MAX: Final = 5
"""No more seeds are run once this many runs have failed."""


def main(
    arguments: list[str] | None = None, program: str = PROGRAM, tiers: Mapping[str, Tier] = TIERS
) -> int:
    """Run a campaign and return the exit status.

    The status is 0 if all invariants held, 1 on a violation or a missing required event, and 2 on a usage
    error.

    :param arguments: the arguments, or None for those of this process.
    :param program: the command name shown in help and messages.
    :param tiers: the available tiers, by name.
    """
    parser = _make_parser(program, tiers)
    args = parser.parse_args(arguments)
    if not __debug__:
        print("The simulation relies on assertions. Run Python without -O.", file=sys.stderr)
        return 2
    report = Report(
        shrink_seconds=0.0 if args.no_shrinking else SHRINK_TIMEOUT_SECONDS,
        traces=args.trace,
        tiers=tiers,
        program=program,
        counting=args.counts,
    )
    started = time.perf_counter()
    plan = _make_plan(args, tiers)
    report.until_every = plan.tiers if args.every else ()
    for kind, _mean in plan.changes.get("faults", ()):
        for tier in plan.tiers:
            if kind not in tier.kinds:
                parser.error(
                    f"unknown fault on tier {tier.name}: {kind}. Known faults: {', '.join(tier.kinds)}"
                )
    for tier in plan.tiers:
        print(f"tier {tier.name}: {tier.about}; starting at seed {plan.first}", flush=True)
    try:
        run(plan, report.add)
    except KeyboardInterrupt:
        print("interrupted", file=sys.stderr)
        report.print_summary(plan.tiers, time.perf_counter() - started, require_events=False)
        return 1 if report.failures else INTERRUPTED
    return report.print_summary(plan.tiers, time.perf_counter() - started, require_events=args.every)


def _make_parser(program: str, tiers: Mapping[str, Tier]) -> Parser:
    parser = Parser(
        program,
        f"Search for invariant violations: {program} --minutes 10 --jobs 2\nReproduce one seed: {program} --seed 17",
    )
    parser.add_argument(
        "--minutes", type=positive_number(), help="keep starting new runs for this many minutes"
    )
    parser.add_argument("--jobs", type=integer(1), default=1, help="number of processes (1)")
    parser.add_argument(
        "--seed", type=integer(0), help="the first seed (random); without --seeds or --minutes, the only one"
    )
    parser.add_argument("--seeds", type=integer(1), help="number of seeds")
    parser.add_argument("--tier", choices=[*tiers, "all"], default="all", help="what to simulate (all)")
    parser.add_argument(
        "--every",
        action="store_true",
        help="stop once every required event has occurred; fail if one never does",
    )
    parser.add_argument("--counts", action="store_true", help="print how often each event happened")
    parser.add_argument("--trace", action="store_true", help="print a hash of each run's events")
    parser.add_argument("--no-shrinking", action="store_true", help="do not shrink failing runs")
    changes = parser.add_argument_group("override the options derived from the seed")
    changes.add_argument("--servers", type=integer(1, MEMBERS_MAX))
    changes.add_argument("--clients", type=integer(1))
    changes.add_argument("--seconds", type=positive_number(), help="simulated seconds with faults")
    changes.add_argument(
        "--faults",
        type=_parse_faults,
        help="comma-separated KIND/SECONDS (mean time between injections), or none",
    )
    changes.add_argument(
        "--skip", type=_parse_numbers, help="comma-separated sequence numbers of injections to leave out"
    )
    return parser


def _make_plan(args: argparse.Namespace, tiers: Mapping[str, Tier]) -> Plan:
    changes = {
        name: value
        for name in ("servers", "clients", "seconds", "faults", "skip")
        if (value := getattr(args, name)) is not None
    }
    seeds = args.seeds
    if seeds is None and args.minutes is None:
        seeds = 1 if args.seed is not None else DEFAULT_SEEDS
    return Plan(
        tiers=tuple(tiers.values()) if args.tier == "all" else (tiers[args.tier],),
        first=SystemRandom().getrandbits(SEED_BITS) if args.seed is None else args.seed,
        seeds=seeds,
        seconds=float("inf") if args.minutes is None else 60 * args.minutes,
        jobs=args.jobs,
        changes=changes,
        trace=args.trace,
    )


@attrs.define
class Report:
    """Accumulates and prints the results of a campaign.

    :param shrink_seconds: the time limit for shrinking a failing run.
    :param traces: whether to print the hash of each run.
    :param tiers: the available tiers, by name.
    :param program: the command name shown in messages.
    :param until_every: stop once all required events of these tiers have occurred.
    :param counting: whether to print how often each event happened, and which never did.
    """

    shrink_seconds: float
    traces: bool
    tiers: Mapping[str, Tier] = TIERS
    program: str = PROGRAM
    until_every: Sequence[Tier] = ()
    counting: bool = False
    counts: dict[str, Counter[str]] = attrs.Factory(dict)
    runs: Counter[str] = attrs.Factory(Counter)
    events: Counter[str] = attrs.Factory(Counter)
    cpu: Counter[str] = attrs.Factory(Counter)
    failures: Counter[str] = attrs.Factory(Counter)

    def add(self, outcome: RunResult) -> bool:
        """Record the outcome of a run, and return whether the campaign should stop."""
        self.runs[outcome.tier] += 1
        self.events[outcome.tier] += outcome.events
        self.cpu[outcome.tier] += outcome.seconds  # type: ignore[assignment]  # a sum of seconds, not a count
        self.counts.setdefault(outcome.tier, Counter()).update(outcome.counts)
        if self.traces:
            print(f"{outcome.tier} {outcome.seed} {outcome.trace}")
        if outcome.failure is not None:
            self.failures[outcome.tier] += 1
            self._print_failure(outcome)
        seen_all = bool(self.until_every) and not any(map(self._missing_events, self.until_every))
        return seen_all or self.failures.total() >= FAILURES_MAX

    def _missing_events(self, tier: Tier) -> list[str]:
        """Return the events that this kind of simulation must trigger at least once, but has not yet."""
        counts = self.counts.get(tier.name, Counter())
        return [name for name in tier.required_events if not counts[name]]

    def _print_failure(self, outcome: RunResult) -> None:
        deadline = time.perf_counter() + self.shrink_seconds
        shrinker = Shrinker(self.tiers[outcome.tier], outcome, lambda: time.perf_counter() >= deadline)
        small = shrinker.shrink() if self.shrink_seconds else outcome
        failure = small.failure
        assert failure is not None
        print(f"\nseed {outcome.seed} of tier {outcome.tier} violates {failure.name}: {failure.message}")
        print(f"  options: {outcome.options}")
        if small is not outcome:
            print(f"  smallest failing run of {shrinker.tried} tried: {small.options}")
        for step in failure.steps:
            print(f"    {step}")
        print(f"  {failure.location.rstrip()}")
        print(
            f"to reproduce: {reproduction_command(self.tiers[small.tier], small, self.program)}", flush=True
        )

    def print_summary(self, tiers: Sequence[Tier], seconds: float, *, require_events: bool) -> int:
        """Print the campaign's totals and return the exit status."""
        missing = 0
        for tier in tiers:
            name = tier.name
            if self.counting:
                for what, times in sorted(self.counts.get(name, Counter()).items()):
                    print(f"{times:12d}  {what}")
            missing_events = self._missing_events(tier)
            if missing_events and (require_events or self.counting):
                print(
                    f"{'FAILED: ' if require_events else ''}events that never occurred on tier {name}: {', '.join(missing_events)}"
                )
                missing += require_events
            rate = self.events[name] / max(self.cpu[name], 1e-9)
            print(
                f"tier {name}: {self.runs[name]} runs, {self.failures[name]} failed, {self.events[name]} events,"
                f" {rate:.0f} events/s of CPU"
            )
        events = sum(self.events.values())
        print(
            f"{sum(self.runs.values())} runs, {self.failures.total()} failed, {events} events in {seconds:.0f} s,"
            f" {events / max(seconds, 1e-9):.0f} events/s"
        )
        return 1 if self.failures or missing else 0


def reproduction_command(tier: Tier, outcome: RunResult, program: str = PROGRAM) -> str:
    """Return the command line that reproduces a run."""
    drawn: Any = tier.draw(outcome.seed)
    options: Any = outcome.options
    words = [f"{program} --tier {outcome.tier} --seed {outcome.seed}"]
    words.extend(
        f"--{name} {getattr(options, name)}"
        for name in ("servers", "clients", "seconds")
        if getattr(options, name) != getattr(drawn, name)
    )
    if options.faults != drawn.faults:
        words.append("--faults " + (",".join(f"{kind}/{mean}" for kind, mean in options.faults) or "none"))
    if options.skip != drawn.skip:
        words.append("--skip " + ",".join(map(str, sorted(options.skip))))
    return " ".join(words)


def _parse_numbers(text: str) -> frozenset[int]:
    return frozenset(integer(0)(part) for part in text.split(","))


def _parse_faults(text: str) -> tuple[tuple[str, float], ...]:
    if text == "none":
        return ()
    pairs = []
    for part in text.split(","):
        kind, slash, mean = part.partition("/")
        if not slash:
            raise argparse.ArgumentTypeError(f"{part!r} is not KIND/SECONDS")
        pairs.append((kind, positive_number()(mean)))
    return tuple(pairs)
