"""Builds tests that each run the simulation with one fixed seed."""

from collections.abc import Callable, Iterator
from pathlib import Path

REGRESSIONS = Path(__file__).parent / "regressions.txt"


def regressions(tier: str) -> Iterator[tuple[int, str]]:
    """Yield the seeds of a tier that once failed, each with a description of the failure."""
    for line in REGRESSIONS.read_text().splitlines():
        name, seed, description = line.split(maxsplit=2)
        if name == tier:
            yield int(seed), description


def make_seed_test(make_run, seed: int, options, work_done: Callable[..., object], description: str = ""):
    """Return a test method that runs one seed and checks that all invariants hold.

    :param make_run: the tier's cluster class.
    :param options: the options of the run.
    :param work_done: returns how much work the finished run did. This must not be zero unless the quorum was lost.
    :param description: the test's docstring.
    """

    def test(self) -> None:
        run = make_run(seed, options)
        try:
            run.run()
        except Exception as error:
            steps = "\n".join(run.last_steps)
            raise self.failureException(f"{error!r}\nseed {seed} ({run.options})\n{steps}") from error
        self.assertTrue(work_done(run) or run.counts["quorum_lost"])

    test.__doc__ = description or "All invariants hold under the faults of this seed."
    return test
