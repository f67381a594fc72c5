"""Counts the web role's responses, and measures their latency."""

from collections import Counter
from collections.abc import Callable, Iterator
from functools import partial
from itertools import product
from typing import Final, Literal, get_args

from bulletin.monitoring.metrics import Histogram, Sample, counter

RouteKind = Literal["api", "page", "events", "download", "upload", "webhook", "render", "unknown"]
"""The values of the label ``route``. A path would let clients create time series."""

BUCKET_SECONDS: Final = (0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 5.0, 30.0)

_INITIAL_STATUSES: Final = (200, 500, 503, 504)
"""These series start at 0, because Prometheus misses the first increase of one that appears later."""


class ResponseMetrics:
    """A response counts when its headers are sent, since streams and downloads last as long as clients like."""

    def __init__(self, monotonic: Callable[[], float]) -> None:
        self._monotonic = monotonic
        self._counts = Counter(dict.fromkeys(product(get_args(RouteKind), _INITIAL_STATUSES), 0))
        self._latencies = {kind: Histogram(BUCKET_SECONDS) for kind in get_args(RouteKind)}

    def begin(self, kind: RouteKind) -> Callable[[int], None]:
        """Start timing a request, and return the function to call with its status."""
        return partial(self._record, kind, self._monotonic())

    def _record(self, kind: RouteKind, began_at: float, status: int) -> None:
        self._counts[kind, status] += 1
        self._latencies[kind].observe(self._monotonic() - began_at)

    def samples(self) -> Iterator[Sample]:
        for (kind, status), count in self._counts.items():
            yield counter("web_responses_total", "HTTP responses.", count, route=kind, status=f"{status:d}")
        help_ = "Seconds from a request's headers to those of its response."
        for kind, histogram in self._latencies.items():
            yield from histogram.samples("web_response_seconds", help_, route=kind)
