"""Defines the kinds of simulation, called tiers, and how the runner creates a run of each from a seed."""

from collections.abc import Callable, Mapping
from typing import Any, Final, Protocol

import attrs

from tests.equipment.simulation.board_tier import options as board_options
from tests.equipment.simulation.board_tier.run import BoardRun
from tests.equipment.simulation.fault_scheduler import RunOptions
from tests.equipment.simulation.log_tier import options as log_options
from tests.equipment.simulation.log_tier.run import LogRun
from tests.equipment.simulation.run import Run


class RunFactory(Protocol):
    """A callable that creates one simulation run from a seed."""

    def __call__(self, seed: int, options: Any = None, *, trace: bool = False) -> Run:
        """Create a run, which depends only on the seed and the options. The seed supplies missing options."""


@attrs.frozen
class Tier:
    """A kind of simulation, defined by how much of the system it runs.

    :param name: its name on the command line.
    :param about: a short description.
    :param draw: derives the options of a run from a seed.
    :param make_run: creates a run.
    :param kinds: the kinds of fault that it can inject.
    :param required_events: events that must each occur in at least one run. An event that never occurs shows
        that the injected faults are too weak.
    """

    name: str
    about: str
    draw: Callable[[int], RunOptions]
    make_run: RunFactory
    kinds: tuple[str, ...]
    required_events: tuple[str, ...]


LOG_TIER: Final = Tier(
    "log",
    "the replicated log and its disks",
    log_options.LogOptions.draw,
    LogRun,
    log_options.KINDS,
    log_options.REQUIRED_EVENTS,
)
BOARD_TIER: Final = Tier(
    "board",
    "all roles with clients",
    board_options.BoardOptions.draw,
    BoardRun,
    board_options.KINDS,
    board_options.REQUIRED_EVENTS,
)

TIERS: Final[Mapping[str, Tier]] = {tier.name: tier for tier in (LOG_TIER, BOARD_TIER)}
