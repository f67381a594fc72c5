"""Queues the reads that wait for one resource, and picks those to refuse when they can't all be served soon.

Operations take turns, and within an operation, clients take turns. Nothing has priority, so there is no lane
that is worth flooding: a flood takes only its own turns, and its own reads are the ones that are refused.

Time is counted in ticks, so a process that was suspended doesn't mistake that for overload.
"""

from collections import deque
from collections.abc import Iterator
from typing import Final

from bulletin.core.fair_queue import FairQueue
from bulletin.core.operations.feed import ListChanges
from bulletin.core.raft.node import TICK_SECONDS
from bulletin.core.server.request_steps import Request

WINDOW_TICKS: Final = round(0.5 / TICK_SECONDS)
"""A queue that has not been empty for this long keeps only as many reads as it has served in that time.

A read then waits about as long, which is less than the time after which clients resend it.
"""

LANE_READS_MIN: Final = 2
"""This many reads of each operation may wait, however slow the server is."""

BATCHES_PER_WINDOW: Final = 8
"""A thread may always have this fraction of the reads that it serves in half a second. Batches make cheap reads cheaper."""


def _client_of(request: Request) -> str:
    """Return the authenticated user, or else the session in the request's id.

    ``changes`` always counts by session. All visitors of a web role then share one turn, and its poll has another.
    """
    if request.user and not isinstance(request.operation, ListChanges):
        return request.user
    return (request.incoming.header.id or "").rpartition(":")[0]


def _lane_of(request: Request) -> object:
    """Return the key under which a read takes turns with others. That is usually its operation.

    The clients that answer a wake-up all ask ``changes`` at once. They get a lane of their own, so that they
    don't delay a web role's poll, which is the same operation.
    """
    operation = request.operation
    return "woken" if isinstance(operation, ListChanges) and operation.unpublished else type(operation)


class ReadQueue[T]:
    """A fair queue of reads that knows how many it can serve soon."""

    def __init__(self) -> None:
        self._reads: Final = FairQueue[T]()
        self.remove: Final = self._reads.remove
        self._busy_ticks = 0
        """The ticks since the queue was last empty."""
        self._served: Final = deque([0], WINDOW_TICKS + 1)
        """The number of reads taken in each recent tick. The last is the current one."""

    def __len__(self) -> int:
        return len(self._reads)

    def __iter__(self) -> Iterator[T]:
        return iter(self._reads)

    @property
    def recently_served(self) -> int:
        return sum(self._served)

    def add(self, request: Request, read: T) -> None:
        if not self._reads:
            self._busy_ticks = 0
        self._reads.append(read, _lane_of(request), _client_of(request))

    def take(self) -> T:
        """Remove and return the read whose turn it is. The queue must not be empty."""
        self._served[-1] += 1
        return self._reads.popleft()

    def tick(self) -> None:
        self._busy_ticks += 1
        self._served.append(0)

    def shed(self) -> list[T]:
        """Remove and return the excess: the newest reads of the busiest clients of the busiest operations."""
        excess: list[T] = []
        reads, room = self._reads, self.recently_served - self._served[-1]
        while self._busy_ticks > WINDOW_TICKS and len(reads) > room and reads.longest_lane > LANE_READS_MIN:
            excess.append(reads.pop())
        return excess


class WorkerSlots[T]:
    """Hands reads to a worker thread, just enough of them to keep it busy.

    The thread runs its jobs in order, and can't drop any. So reads wait in :attr:`queue` for as long as possible.

    :param most: the maximum number of reads that the thread has at a time.
    :param hung_seconds: the thread counts as hung if it finishes no read for this long.
    """

    def __init__(self, most: int, hung_seconds: float) -> None:
        self._hung_ticks: Final = round(hung_seconds / TICK_SECONDS)
        self._silent_ticks = 0
        self.queue: Final = ReadQueue[T]()
        self.running: Final[list[T]] = []
        self._most: Final = most
        self._slots = 1
        self._left_running = 0
        """The length of ``running`` after the last call of :meth:`start`."""

    def __len__(self) -> int:
        return len(self.queue) + len(self.running)

    def tick(self) -> None:
        self._silent_ticks += bool(self.running)

    def finish(self, read: T) -> None:
        self.running.remove(read)
        self._silent_ticks = 0

    def stuck(self) -> list[T]:
        """Return the reads that wait for the thread, if it hangs."""
        return [*self.running, *self.queue] if self._silent_ticks > self._hung_ticks else []

    def start(self) -> list[T]:
        """Return the reads to hand to the thread now. Pass each to `finish` when it is done."""
        queue, running = self.queue, self.running
        started: list[T] = []
        if queue:
            if not queue.recently_served:  # The reads are very slow, or their cost is unknown.
                self._slots = 1
            elif not running and self._left_running >= self._slots:  # The thread ran out of work.
                self._slots = min(self._most, 2 * self._slots)
            elif 1 < len(running) < self._left_running:
                batch = min(self._most, queue.recently_served // BATCHES_PER_WINDOW)
                self._slots = max(2, batch, self._slots - 1)
            started = [queue.take() for _ in range(min(len(queue), self._slots - len(running)))]
            running += started
        self._left_running = len(running)
        return started
