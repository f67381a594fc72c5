"""The simulated network of all tiers: delay, loss, duplication, stragglers, and links cut in one direction.

A *letter* is a message of any tier; a *link* is the names of a sender and a recipient.
"""

from collections.abc import Callable
from functools import partial
from random import Random
from typing import Any, Generic, TypeVar

import attrs

from bulletin.simulation.time import SimulatedTime

Name = TypeVar("Name")


@attrs.frozen
class Letter(Generic[Name]):
    """A message under way.

    :param sender: a process's name.
    :param recipient: a process's name.
    """

    sender: Name
    recipient: Name

    @property
    def link(self) -> tuple[Name, Name]:
        """The names of sender and recipient."""
        return self.sender, self.recipient


Sent = TypeVar("Sent", bound=Letter[Any])


@attrs.define
class Weather:
    """The present state of the network.  Chances are for each message; times are in seconds.

    :param delay_min: the shortest delay of a message.
    :param delay_max: the longest one.
    :param loss: chance that the message never arrives.
    :param duplication: chance that it arrives twice.
    :param straggling: chance of a further delay.
    :param straggling_delay_max: the longest further delay.
    """

    delay_min: float = 0.0005
    delay_max: float = 0.002
    loss: float = 0.0
    duplication: float = 0.0
    straggling: float = 0.0
    straggling_delay_max: float = 1.0


class Network(Generic[Name, Sent]):
    """Delivers letters later, or never.  Since delays differ, letters can overtake each other.

    :param time: of the run.
    :param rng: decides about each message.
    :param deliver: gets each letter that arrives.
    """

    def __init__(self, time: SimulatedTime, rng: Random, deliver: Callable[[Sent], None]) -> None:
        self.weather = Weather()
        self.cut: set[tuple[Name, Name]] = set()
        """Links on which nothing arrives."""
        self.latency: Callable[[tuple[Name, Name]], float] = lambda _link: 0.0
        """The constant part of a link's delay.  Healing the network does not remove it."""
        self.lost = 0
        self.latest_arrival = 0.0
        """When the last message that is under way arrives."""
        self._time = time
        self._rng = rng
        self._deliver = deliver

    def dispatch(self, letter: Sent) -> None:
        """Send a letter once, twice or never."""
        weather, rng = self.weather, self._rng
        copies = 1 + (weather.duplication > 0 and rng.random() < weather.duplication)
        for _ in range(copies):
            if weather.loss > 0 and rng.random() < weather.loss:
                self.lost += 1
            else:
                self.post(letter)

    def post(self, letter: Sent) -> None:
        """Schedule the arrival of a letter."""
        delay = self._delay(letter.link)
        self.latest_arrival = max(self.latest_arrival, self._time.now + delay)
        self._time.after(delay, partial(self._arrive, letter))

    def _delay(self, link: tuple[Name, Name]) -> float:
        """Seconds that the next letter on a link is under way."""
        weather, rng = self.weather, self._rng
        delay = weather.delay_min + (weather.delay_max - weather.delay_min) * rng.random()
        if weather.straggling > 0 and rng.random() < weather.straggling:
            delay += weather.straggling_delay_max * rng.random()
        return delay + self.latency(link)

    def _arrive(self, letter: Sent) -> None:
        if letter.link in self.cut:
            self.lost += 1
        else:
            self._deliver(letter)

    def clear_up(self) -> None:
        """End all loss, duplication and further delays."""
        self.weather = Weather()

    def heal(self) -> None:
        """Repair all links, and clear up."""
        self.cut.clear()
        self.clear_up()
