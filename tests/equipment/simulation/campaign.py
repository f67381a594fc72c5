"""Runs many seeds in parallel processes and collects their outcomes."""

import time
import traceback
from collections import Counter
from collections.abc import Callable, Iterator, Mapping
from concurrent.futures import FIRST_COMPLETED, Future, ProcessPoolExecutor, wait
from contextlib import ExitStack, contextmanager
from itertools import count
from multiprocessing import active_children, get_context
from tempfile import TemporaryDirectory
from typing import Any

import attrs

from tests.equipment.simulation.cli_support import init_worker, sigint_blocked
from tests.equipment.simulation.fault_scheduler import RunOptions
from tests.equipment.simulation.run import Run
from tests.equipment.simulation.tiers import Tier
from tests.equipment.simulation.violation import CRASHED, Violation


@attrs.frozen
class Failure:
    """Why a run failed.

    :param name: the name of the violated invariant.
    :param message: what was observed.
    :param steps: the formatted last steps of the run.
    :param location: where the violation was detected, or the traceback of an exception.
    """

    name: str
    message: str
    steps: tuple[str, ...] = ()
    location: str = ""


@attrs.frozen
class RunResult:
    """The outcome of a run."""

    tier: str
    seed: int
    options: RunOptions
    events: int
    seconds: float
    counts: Counter[str]
    injections: int
    trace: str = ""
    failure: Failure | None = None


def run_seed(tier: Tier, seed: int, options: RunOptions, *, trace: bool = False) -> RunResult:
    """Run one seed and return its outcome, even if it violates an invariant or crashes."""
    started = time.process_time()
    cluster: Run | None = None
    failure = None
    try:
        cluster = tier.make_run(seed, options, trace=trace)
        cluster.run()
    except Violation as violation:
        failure = Failure(violation.name, violation.message, _steps(cluster), _location(violation))
    except Exception as error:  # noqa: BLE001 - reported; the campaign goes on with other seeds
        failure = Failure(CRASHED, repr(error), _steps(cluster), traceback.format_exc())
    return RunResult(
        tier.name,
        seed,
        options,
        0 if cluster is None else cluster.time.events,
        time.process_time() - started,
        Counter() if cluster is None else Counter(cluster.counts),
        0 if cluster is None else cluster.injections,
        cluster.trace if trace and cluster is not None else "",
        failure,
    )


def _location(violation: Violation) -> str:
    """Return a line that says where a check failed."""
    frame = traceback.extract_tb((violation.__cause__ or violation).__traceback__)[-1]
    return f"detected in {frame.name}, {frame.filename}:{frame.lineno}"


def _steps(cluster: Run | None) -> tuple[str, ...]:
    return () if cluster is None else tuple(cluster.last_steps)


@attrs.frozen
class Plan:
    """The tiers, seeds and limits of a campaign.

    :param tiers: the tiers; each one runs every seed.
    :param first: the first seed.
    :param seeds: the number of seeds, or None to run until the time is up.
    :param seconds: the real time after which no further run starts.
    :param jobs: the number of processes.
    :param changes: overrides for the options derived from each seed.
    :param trace: whether to hash the events of each run.
    """

    tiers: tuple[Tier, ...]
    first: int
    seeds: int | None
    seconds: float
    jobs: int
    changes: Mapping[str, Any]
    trace: bool = False

    def options(self, tier: Tier, seed: int) -> RunOptions:
        """Return the options derived from a seed, with the overrides applied."""
        drawn: Any = tier.draw(seed)
        changed: RunOptions = attrs.evolve(drawn, **self.changes)
        return changed

    def runs(self) -> Iterator[tuple[Tier, int]]:
        """Yield each ``(tier, seed)`` pair in order."""
        numbers = count(self.first) if self.seeds is None else range(self.first, self.first + self.seeds)
        for seed in numbers:
            for tier in self.tiers:
                yield tier, seed


def run_one(plan: Plan, tier: Tier, seed: int) -> RunResult:
    return run_seed(tier, seed, plan.options(tier, seed), trace=plan.trace)


@contextmanager
def process_pool(jobs: int) -> Iterator[ProcessPoolExecutor]:
    """Provide a process pool whose workers end with the command, even in the middle of a run."""
    # Use spawn: a child forked from a threaded process can deadlock on a lock that another thread held.
    with ExitStack() as stack:
        with sigint_blocked():
            folder = stack.enter_context(
                TemporaryDirectory(prefix="bulletin-simulation-", ignore_cleanup_errors=True)
            )
            pool = stack.enter_context(
                ProcessPoolExecutor(jobs, get_context("spawn"), initializer=init_worker, initargs=(folder,))
            )
        try:
            yield pool
        except BaseException:
            pool.shutdown(wait=False, cancel_futures=True)
            for process in active_children():
                process.terminate()
            raise


def run(
    plan: Plan, on_outcome: Callable[[RunResult], bool], clock: Callable[[], float] = time.perf_counter
) -> None:
    """Run all seeds of a plan.

    :param on_outcome: called with each outcome; returns True to end the campaign.
    :param clock: returns real time in seconds.
    """
    deadline = clock() + plan.seconds
    if plan.jobs == 1:
        for tier, seed in plan.runs():
            if clock() >= deadline or on_outcome(run_one(plan, tier, seed)):
                return
        return
    runs = plan.runs()
    with process_pool(plan.jobs) as pool:
        pending: set[Future[RunResult]] = set()
        is_done = False
        while True:
            while not is_done and clock() < deadline and len(pending) < 2 * plan.jobs:
                next_run = next(runs, None)
                if next_run is None:
                    is_done = True
                    break
                with sigint_blocked():
                    pending.add(pool.submit(run_one, plan, *next_run))
            if not pending:
                return
            done, pending = wait(pending, return_when=FIRST_COMPLETED)
            for future in done:
                is_done |= on_outcome(future.result())
