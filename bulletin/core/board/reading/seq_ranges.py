"""Sorted, disjoint ranges of post numbers. They record bulk deletions, so that readers can skip a flood."""

from bisect import bisect_left
from collections.abc import Iterable, Sequence
from heapq import nlargest
from operator import itemgetter
from typing import Final

Ranges = Sequence[Sequence[int]]
"""Pairs of a first and a last number."""

RANGES_MAX: Final = 500
"""Beyond this, a stream forgets its shortest ranges. Their posts then count as ordinary deleted ones."""


def union(ranges: Ranges, numbers: Iterable[int]) -> list[list[int]]:
    merged: list[list[int]] = []
    for first, last in sorted([*map(list, ranges), *([number, number] for number in numbers)]):
        if merged and first <= merged[-1][1] + 1:
            merged[-1][1] = max(merged[-1][1], last)
        else:
            merged.append([first, last])
    return merged


def with_numbers(ranges: Ranges, numbers: Iterable[int]) -> list[list[int]]:
    """Return the union, without the shortest ranges beyond `RANGES_MAX`."""
    return sorted(nlargest(RANGES_MAX, union(ranges, numbers), key=lambda pair: (pair[1] - pair[0], pair[0])))


def range_of(ranges: Ranges, number: int) -> Sequence[int] | None:
    index = bisect_left(ranges, number, key=itemgetter(1))
    return ranges[index] if index < len(ranges) and ranges[index][0] <= number else None


def count_above(ranges: Ranges, number: int) -> int:
    return sum(last - max(first - 1, number) for first, last in ranges if last > number)


def gaps(ranges: Ranges, first: int, last: int) -> list[range]:
    """Return the numbers from ``first`` to ``last`` that are in none of the ranges, in ascending runs."""
    runs = []
    for start, end in ranges:
        runs.append(range(first, min(start, last + 1)))
        first = max(first, end + 1)
    return [run for run in (*runs, range(first, last + 1)) if run]


def without(runs: Iterable[range], numbers: Iterable[int]) -> list[list[int]]:
    """Remove some numbers from ascending runs, and return the ranges that remain."""
    removed, ranges = sorted(numbers), []
    for run in runs:
        first = run.start
        for end in (*removed[bisect_left(removed, first) : bisect_left(removed, run.stop)], run.stop):
            if first < end:
                ranges.append([first, end - 1])
            first = end + 1
    return ranges
