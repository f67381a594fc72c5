"""Metrics in the Prometheus text format. Roles compute them from their own state at each scrape."""

import math
import os
import re
from bisect import bisect_left
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import accumulate
from pathlib import Path
from time import process_time
from typing import Final

import attrs

PREFIX: Final = "bulletin_"

PEAK_WINDOW_SECONDS: Final = 60.0
"""`RecentMaximum` remembers a peak for at least this long, which is Prometheus's default scrape interval."""


@attrs.frozen
class Sample:
    """One value of a metric.

    :param name: the metric's name without the prefix, such as ``socket_messages_total``.
    :param help: the help text. If several samples share a name, the first one's is used.
    :param value: NaN if unknown.
    :param kind: the Prometheus metric type, ``counter``, ``gauge`` or ``histogram``.
    :param labels: never use values chosen by clients, which would make the cardinality unbounded.
    """

    name: str
    help: str
    value: float
    kind: str
    labels: Mapping[str, str]


def counter(name: str, help_: str, value: float, /, **labels: str) -> Sample:
    """Return a counter sample."""
    return Sample(name, help_, value, "counter", labels)


def gauge(name: str, help_: str, value: float | None, /, **labels: str) -> Sample:
    """Return a gauge sample. A value of None is exported as NaN."""
    return Sample(name, help_, math.nan if value is None else value, "gauge", labels)


def counters(prefix: str, source: object, helps: Mapping[str, str], /, **labels: str) -> Iterator[Sample]:
    """Yield a counter sample for each of the given attributes of ``source``.

    :param helps: maps each attribute's name to its help text.
    """
    for name, help_ in helps.items():
        yield counter(f"{prefix}_{name}_total", help_, getattr(source, name), **labels)


class Histogram:
    """Counts observations in buckets.

    :param bounds: the buckets' inclusive upper bounds, in ascending order.
    """

    def __init__(self, bounds: Sequence[float]) -> None:
        self._bounds = bounds
        self._counts = [0] * (len(bounds) + 1)
        self._sum = 0.0

    def observe(self, value: float) -> None:
        self._counts[bisect_left(self._bounds, value)] += 1
        self._sum += value

    def samples(self, name: str, help_: str, /, **labels: str) -> Iterator[Sample]:
        for bound, count in zip((*self._bounds, "+Inf"), accumulate(self._counts), strict=True):
            yield Sample(f"{name}_bucket", help_, count, "histogram", {**labels, "le": str(bound)})
        yield Sample(f"{name}_sum", help_, self._sum, "histogram", labels)
        yield Sample(f"{name}_count", help_, sum(self._counts), "histogram", labels)


class RecentMaximum:
    """Tracks the highest value seen in the last one to two minutes, so that no scrape misses a peak."""

    def __init__(self) -> None:
        self._window_start = float("-inf")
        self._current = self._previous = 0.0

    def add(self, value: float, seconds: float) -> None:
        """Record a non-negative value.

        :param seconds: monotonic time.
        """
        self.value_at(seconds)  # rotates the window if it has expired
        self._current = max(self._current, value)

    def value_at(self, seconds: float) -> float:
        """Return the recent maximum at a monotonic time, or 0 if there are no recent values."""
        elapsed = seconds - self._window_start
        if elapsed >= PEAK_WINDOW_SECONDS:
            self._previous = self._current if elapsed < 2 * PEAK_WINDOW_SECONDS else 0.0
            self._window_start, self._current = seconds, 0.0
        return max(self._current, self._previous)


def render_metrics(samples: Iterable[Sample]) -> bytes:
    """Render the samples, followed by the process metrics, in the Prometheus text format."""
    families: dict[str, list[str]] = {}
    named = [(PREFIX + sample.name, sample) for sample in samples]
    for name, sample in (*named, *((sample.name, sample) for sample in _process_samples())):
        family = name.rpartition("_")[0] if sample.kind == "histogram" else name
        lines = families.setdefault(
            family, [f"# HELP {family} {sample.help}", f"# TYPE {family} {sample.kind}"]
        )
        labels = ",".join(f'{label}="{_escape_label(value)}"' for label, value in sample.labels.items())
        value = "NaN" if math.isnan(sample.value) else repr(float(sample.value))
        lines.append(f"{name}{{{labels}}} {value}" if labels else f"{name} {value}")
    return "".join(line + "\n" for lines in families.values() for line in lines).encode()


def merge_metrics(label: str, pages: Iterable[tuple[str, str]]) -> bytes:
    """Merge outputs of `render_metrics`. The format requires the samples of a family to be adjacent.

    :param label: added to each sample that lacks it as its first label.
    :param pages: each output, after its value for that label.
    """
    families: dict[str, list[str]] = {}
    for value, page in pages:
        added = f'{label}="{_escape_label(value)}"'
        for block in f"\n{page}".rstrip("\n").split("\n# HELP ")[1:]:
            help_, kind, *samples = block.split("\n")
            lines = families.setdefault(help_.partition(" ")[0], [f"# HELP {help_}", kind])
            for sample in samples:
                name, brace, rest = sample.partition("{")
                if rest.startswith(f"{label}="):
                    lines.append(sample)
                else:
                    lines.append(
                        f"{name}{{{added},{rest}" if brace else sample.replace(" ", f"{{{added}}} ", 1)
                    )
    return "".join(line + "\n" for lines in families.values() for line in lines).encode()


def _escape_label(label: str) -> str:
    return label.replace("\\", "\\\\").replace("\n", "\\n").replace('"', '\\"')


def _process_samples() -> Iterator[Sample]:
    """Yield the standard Prometheus process metrics, or nothing if ``/proc`` is unavailable."""
    try:
        status = Path("/proc/self/stat").read_text().rpartition(")")[2].split()
        descriptors = len(os.listdir("/proc/self/fd"))  # noqa: PTH208 - names are enough
        boot_time = float(re.findall(r"^btime (\d+)$", Path("/proc/stat").read_text(), re.MULTILINE)[0])
    except OSError, IndexError:
        return
    import resource  # noqa: PLC0415 - clients import this module, and Windows has none

    started, virtual, pages = map(int, status[19:22])
    resident = pages * resource.getpagesize()
    start_time = boot_time + started / os.sysconf("SC_CLK_TCK")
    limit = resource.getrlimit(resource.RLIMIT_NOFILE)[0]
    yield gauge("process_virtual_memory_bytes", "Virtual memory size in bytes.", virtual)
    yield gauge("process_resident_memory_bytes", "Resident memory size in bytes.", resident)
    yield gauge(
        "process_start_time_seconds", "Start time of the process since unix epoch in seconds.", start_time
    )
    yield counter(
        "process_cpu_seconds_total", "Total user and system CPU time spent in seconds.", process_time()
    )
    yield gauge("process_open_fds", "Number of open file descriptors.", descriptors)
    yield gauge("process_max_fds", "Maximum number of open file descriptors.", limit)
