"""Simulates a slow, unreliable link: packets routed to a TUN device come back late, twice or never.

It runs in its own process, so that it slows only the link. It replaces ``tc netem``, which some kernels lack,
and needs ``/dev/net/tun``.
"""

import fcntl
import heapq
import itertools
import os
import select
import struct
import subprocess
import sys
import time
from collections.abc import Iterator
from random import Random
from typing import Final

import attrs

DEVICE: Final = "/dev/net/tun"
_TUNSETIFF: Final = 0x400454CA
_IFF_TUN: Final = 0x0001
_IFF_NO_PI: Final = 0x1000
_PACKET_BYTES_MAX: Final = 65_536

QUEUE_PACKETS_MAX: Final = 20_000
"""The maximum number of packets in flight. Further ones are dropped, as in a router's queue."""


@attrs.frozen
class Quality:
    """The quality of a link.

    :param delay: the base delay of each packet, in seconds.
    :param jitter: the maximum extra delay in seconds, which reorders packets.
    :param loss: the share of packets that are dropped.
    :param duplication: the share of packets that are duplicated.
    :param seed: determines which packets are affected.
    """

    delay: float
    jitter: float
    loss: float
    duplication: float
    seed: int


def open_device(name: str) -> int:
    """Create a TUN device, which exists for as long as the returned descriptor is open.

    :raises OSError: the device cannot be created.
    """
    descriptor = os.open(DEVICE, os.O_RDWR)
    try:
        fcntl.ioctl(descriptor, _TUNSETIFF, struct.pack("16sH22x", name.encode(), _IFF_TUN | _IFF_NO_PI))
    except OSError:
        os.close(descriptor)
        raise
    return descriptor


class DelayQueue:
    """The packets in flight on a link, ordered by arrival time."""

    def __init__(self, quality: Quality) -> None:
        self._quality = quality
        self._rng = Random(quality.seed)
        self._order = itertools.count()
        self._heap: list[tuple[float, int, bytes]] = []

    def __len__(self) -> int:
        return len(self._heap)

    def push(self, packet: bytes, now: float) -> None:
        """Queue a packet, subject to loss and duplication."""
        quality, rng = self._quality, self._rng
        for _ in range(1 + (rng.random() < quality.duplication)):
            if rng.random() >= quality.loss and len(self._heap) < QUEUE_PACKETS_MAX:
                due = now + quality.delay + rng.random() * quality.jitter
                heapq.heappush(self._heap, (due, next(self._order), packet))

    def seconds_until_due(self, now: float) -> float | None:
        """Return the seconds until the next packet is due, or None if the queue is empty."""
        return max(0.0, self._heap[0][0] - now) if self._heap else None

    def pop(self, now: float) -> Iterator[bytes]:
        """Remove and return the packets that are due."""
        while self._heap and self._heap[0][0] <= now:
            yield heapq.heappop(self._heap)[2]


def relay(descriptor: int, quality: Quality) -> None:
    """Relay packets until this process's standard input is closed."""
    queue = DelayQueue(quality)
    while True:
        readable, _, _ = select.select([descriptor, 0], [], [], queue.seconds_until_due(time.monotonic()))
        if 0 in readable and not os.read(0, 1):
            return
        if descriptor in readable:
            queue.push(os.read(descriptor, _PACKET_BYTES_MAX), time.monotonic())
        for packet in queue.pop(time.monotonic()):
            os.write(descriptor, packet)


def start(device: str, quality: Quality) -> subprocess.Popen[bytes]:
    """Start the process for a slow link. It exits with this process."""
    argv = [str(value) for value in attrs.astuple(quality)]
    return subprocess.Popen([sys.executable, "-m", __name__, device, *argv], stdin=subprocess.PIPE)


def main() -> None:
    """Run the link process. Its arguments are the device name and the fields of :class:`Quality`."""
    device, *argv = sys.argv[1:]
    *shares, seed = argv
    delay, jitter, loss, duplication = map(float, shares)
    relay(open_device(device), Quality(delay, jitter, loss, duplication, int(seed)))


if __name__ == "__main__":
    main()
