"""The interface between campaigns and simulated worlds."""

from collections import Counter
from collections.abc import Callable, Sequence
from typing import Any, Protocol

import attrs


class Options(Protocol):
    """The options of a run, derived from its seed or given on the command line.

    An implementation is an attrs class whose ``str`` summarizes the options.
    """

    @property
    def servers(self) -> int:
        """The number of servers."""

    @property
    def clients(self) -> int:
        """The number of clients."""

    @property
    def seconds(self) -> float:
        """How long faults are injected, in simulated seconds."""

    @property
    def faults(self) -> tuple[tuple[str, float], ...]:
        """The fault kinds, each with the mean seconds between two injections."""

    @property
    def skip(self) -> frozenset[int]:
        """The sequence numbers of injections to leave out, counted from 1."""


class Time(Protocol):
    """The world's time."""

    @property
    def events(self) -> int:
        """Number of events so far."""


class World(Protocol):
    """One run."""

    @property
    def options(self) -> Options:
        """The run's options."""

    @property
    def time(self) -> Time:
        """Its time."""

    @property
    def counts(self) -> Counter[str]:
        """How often each event happened."""

    @property
    def injections(self) -> int:
        """Number of strikes so far, including those that were left out."""

    @property
    def last_steps(self) -> Sequence[str]:
        """The last steps, in words."""

    @property
    def trace(self) -> str:
        """The hash of all events, if the run was made with ``trace``."""

    def run(self) -> None:
        """Run to the end.

        :raises Violation: a promise is broken.
        """


class MakeWorld(Protocol):
    """Makes a run."""

    def __call__(self, seed: int, options: Any = None, *, trace: bool = False) -> World:
        """Make a run.  The same seed and options give the same run; without options, the seed draws them."""


@attrs.frozen
class Tier:
    """A kind of world.

    :param name: what it is called on the command line.
    :param about: describes it in a few words.
    :param draw: the options that a seed draws.
    :param world: makes a run.
    :param kinds: of faults.
    :param required_events: events that must happen in a campaign; if one never does, the faults have become too tame.
    """

    name: str
    about: str
    draw: Callable[[int], Options]
    world: MakeWorld
    kinds: tuple[str, ...]
    required_events: tuple[str, ...]
