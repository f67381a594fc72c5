"""A simulated network with delay, loss, duplication, stragglers and one-way partitions.

A *link* is a ``(sender, recipient)`` pair of process names.
"""

from collections.abc import Callable
from functools import partial
from random import Random
from typing import Any

import attrs

from tests.equipment.simulation.time import SimulatedTime


@attrs.frozen
class Packet[Name]:
    """A message in flight between two named processes."""

    sender: Name
    recipient: Name

    @property
    def link(self) -> tuple[Name, Name]:
        return self.sender, self.recipient


@attrs.define
class NetworkQuality:
    """The current quality of the network. Probabilities are per message, and times are in seconds.

    :param delay_min: the shortest delay of a message.
    :param delay_max: the longest delay of a message.
    :param loss: the probability that a message is dropped.
    :param duplication: the probability that a message arrives twice.
    :param straggling: the probability of an extra delay.
    :param straggling_delay_max: the longest extra delay.
    """

    delay_min: float = 0.0005
    delay_max: float = 0.002
    loss: float = 0.0
    duplication: float = 0.0
    straggling: float = 0.0
    straggling_delay_max: float = 1.0


class Network[Name, PacketT: Packet[Any]]:
    """Delivers packets after a random delay, or drops them. Packets may be reordered.

    :param time: the simulated time of the run.
    :param rng: decides the fate of each packet.
    :param deliver: called with each packet that arrives.
    """

    def __init__(self, time: SimulatedTime, rng: Random, deliver: Callable[[PacketT], None]) -> None:
        self.quality = NetworkQuality()
        self.cut: set[tuple[Name, Name]] = set()
        """The links that drop all packets."""
        self.latency: Callable[[tuple[Name, Name]], float] = lambda _link: 0.0
        """Returns the fixed delay from a sender to a recipient. It is not a fault, so `heal` does not remove it."""
        self.lost = 0
        self.latest_arrival = 0.0
        """The time by which all packets now in flight will have arrived."""
        self._time = time
        self._rng = rng
        self._deliver = deliver

    def dispatch(self, packet: PacketT) -> None:
        """Send a packet, subject to loss and duplication."""
        quality, rng = self.quality, self._rng
        copies = 1 + (quality.duplication > 0 and rng.random() < quality.duplication)
        for _ in range(copies):
            if quality.loss > 0 and rng.random() < quality.loss:
                self.lost += 1
            else:
                self.post(packet)

    def post(self, packet: PacketT) -> None:
        """Schedule a packet to arrive after a random delay, without the random loss and duplication of `dispatch`."""
        delay = self._delay(packet.link)
        self.latest_arrival = max(self.latest_arrival, self._time.now + delay)
        self._time.after(delay, partial(self._arrive, packet))

    def _delay(self, link: tuple[Name, Name]) -> float:
        """Return the delay of the next packet on a link, in seconds."""
        quality, rng = self.quality, self._rng
        delay = quality.delay_min + (quality.delay_max - quality.delay_min) * rng.random()
        if quality.straggling > 0 and rng.random() < quality.straggling:
            delay += quality.straggling_delay_max * rng.random()
        return delay + self.latency(link)

    def _arrive(self, packet: PacketT) -> None:
        if packet.link in self.cut:
            self.lost += 1
        else:
            self._deliver(packet)

    def reset_quality(self) -> None:
        """End all loss, duplication and extra delay."""
        self.quality = NetworkQuality()

    def heal(self) -> None:
        """Restore all links, and end all loss, duplication and extra delay."""
        self.cut.clear()
        self.reset_quality()
