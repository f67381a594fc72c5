"""Tests that are a run from a fixed seed each."""

from collections.abc import Callable, Iterator
from pathlib import Path

REGRESSIONS = Path(__file__).parent / "regressions.txt"


def regressions(tier: str) -> Iterator[tuple[int, str]]:
    """Seeds of a tier that failed once, each with what it found."""
    for line in REGRESSIONS.read_text().splitlines():
        name, seed, why = line.split(maxsplit=2)
        if name == tier:
            yield int(seed), why


def run_test(make_run, seed: int, options, done: Callable[..., object], why: str = ""):
    """A test: every promise holds.

    :param make_run: the tier's world.
    :param options: what the seed draws, or something in its place.
    :param done: gets the run at its end: how much came about in it, which must not be nothing, unless most disks were corrupted.
    :param why: what is said of it.
    """

    def test(self) -> None:
        run = make_run(seed, options)
        try:
            run.run()
        except Exception as error:
            steps = "\n".join(run.last_steps)
            raise self.failureException(f"{error!r}\nseed {seed} ({run.options})\n{steps}") from error
        self.assertTrue(done(run) or run.counts["quorum_lost"])

    test.__doc__ = why or "Every promise holds under the faults of this seed."
    return test
