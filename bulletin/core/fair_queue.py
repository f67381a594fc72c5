"""The round-robin queue with which every role shares a resource between its clients."""

from collections import OrderedDict, deque
from collections.abc import Callable, Iterator, Sequence
from typing import Any, Final


class FairQueue[T]:
    """A queue in which keys take turns, so that one busy client can't delay the others.

    An item may have several keys, such as an account and then one of its connections. The accounts take
    turns. Within the turns of one account, its connections take turns. So an account gains nothing by opening
    more connections.
    """

    __slots__ = ("_lanes", "_length")

    def __init__(self) -> None:
        self._lanes: Final[OrderedDict[object, Any]] = OrderedDict()
        """Each key's waiting items, in the order of the keys' turns. An empty lane is deleted.

        A lane is a deque, or a nested `FairQueue` if its items have further keys.
        """
        self._length = 0

    def __len__(self) -> int:
        return self._length

    def __iter__(self) -> Iterator[T]:
        return (item for lane in self._lanes.values() for item in lane)

    def lane(self, key: object) -> Sequence[T]:
        """Return the items of a key, in a queue with one key for each item."""
        lane: Sequence[T] = self._lanes.get(key, ())
        return lane

    @property
    def longest_lane(self) -> int:
        return max(map(len, self._lanes.values()), default=0)

    def append(self, item: T, key: object, *subkeys: object) -> None:
        lane = self._lanes.get(key)
        if lane is None:
            lane = self._lanes[key] = FairQueue() if subkeys else deque()
        lane.append(item, *subkeys)
        self._length += 1

    def popleft(self) -> T:
        """Remove and return the item whose turn it is."""
        key, lane = self._lanes.popitem(last=False)
        item: T = lane.popleft()
        if lane:
            self._lanes[key] = lane
        self._length -= 1
        return item

    def pop(self) -> T:
        """Remove and return the item that would wait longest: the newest of the key that has the most."""
        key, lane = max(reversed(self._lanes.items()), key=lambda entry: len(entry[1]))
        item: T = lane.pop()
        if not lane:
            del self._lanes[key]
        self._length -= 1
        return item

    def remove(self, condition: Callable[[T], bool], *keys: object) -> list[T]:
        """Remove and return the items that meet a condition; with ``keys``, only from these lanes."""
        removed: list[T] = []
        for key in keys or tuple(self._lanes):
            lane = self._lanes[key]
            if isinstance(lane, FairQueue):
                removed += lane.remove(condition)
            elif found := [*filter(condition, lane)]:
                removed += found
                lane = self._lanes[key] = deque(item for item in lane if not condition(item))
            if not lane:
                del self._lanes[key]
        self._length -= len(removed)
        return removed
