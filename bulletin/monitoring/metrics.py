"""``/metrics``: a role's counters and gauges.  They are read from the role's own numbers when somebody asks."""

import math
import os
import re
import resource
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path
from time import process_time
from typing import Final

import attrs

PREFIX: Final = "bulletin_"

RECENT_SECONDS: Final = 60.0
"""Prometheus scrapes at least this often, unless it is told otherwise."""


@attrs.frozen
class Sample:
    """A value.

    :param name: without the prefix, such as ``socket_messages_total``.
    :param help: one phrase; the first sample of a name gives it.
    :param value: NaN if it is not known.
    :param kind: Prometheus's word for how it behaves.
    :param labels: what tells it from other samples of its name.  Never anything that a client chose: there is no limit to that.
    """

    name: str
    help: str
    value: float
    kind: str
    labels: Mapping[str, str]


def counter(name: str, help_: str, value: float, /, **labels: str) -> Sample:
    """A value that only grows."""
    return Sample(name, help_, value, "counter", labels)


def gauge(name: str, help_: str, value: float | None, /, **labels: str) -> Sample:
    """A value that goes up and down; None: not known."""
    return Sample(name, help_, math.nan if value is None else value, "gauge", labels)


def counters(prefix: str, counted: object, helps: Mapping[str, str], /, **labels: str) -> Iterator[Sample]:
    """Counters from the attributes of an object.

    :param helps: the attributes' names, each with its help text.
    """
    for name, help_ in helps.items():
        yield counter(f"{prefix}_{name}_total", help_, getattr(counted, name), **labels)


class RecentMaximum:
    """The largest of the values of the last one to two minutes, so that each scrape sees a peak."""

    def __init__(self) -> None:
        self._since = float("-inf")
        self._now = self._before = 0.0

    def add(self, value: float, seconds: float) -> None:
        """Count a value, which is not negative.

        :param seconds: monotonic time.
        """
        self.at(seconds)  # forgets what is too old
        self._now = max(self._now, value)

    def at(self, seconds: float) -> float:
        """The largest value; 0 without any."""
        passed = seconds - self._since
        if passed >= RECENT_SECONDS:
            self._before = self._now if passed < 2 * RECENT_SECONDS else 0.0
            self._since, self._now = seconds, 0.0
        return max(self._now, self._before)


def exposition(samples: Iterable[Sample]) -> bytes:
    """Samples, and those of this process, in Prometheus's text format."""
    families: dict[str, list[str]] = {}
    named = [(PREFIX + sample.name, sample) for sample in samples]
    for name, sample in (*named, *((sample.name, sample) for sample in _process())):
        lines = families.setdefault(name, [f"# HELP {name} {sample.help}", f"# TYPE {name} {sample.kind}"])
        labels = ",".join(f'{label}="{_escaped(value)}"' for label, value in sample.labels.items())
        value = "NaN" if math.isnan(sample.value) else repr(float(sample.value))
        lines.append(f"{name}{{{labels}}} {value}" if labels else f"{name} {value}")
    return "".join(line + "\n" for lines in families.values() for line in lines).encode()


def _escaped(label: str) -> str:
    return label.replace("\\", "\\\\").replace("\n", "\\n").replace('"', '\\"')


def _process() -> Iterator[Sample]:
    """Memory, CPU time and descriptors, under the names of Prometheus's own libraries; nothing without ``/proc``."""
    try:
        status = Path("/proc/self/stat").read_text().rpartition(")")[2].split()
        descriptors = len(os.listdir("/proc/self/fd"))  # noqa: PTH208 - names are enough
        booted = float(re.findall(r"^btime (\d+)$", Path("/proc/stat").read_text(), re.MULTILINE)[0])
    except (OSError, IndexError):
        return
    started, virtual, pages = map(int, status[19:22])
    resident = pages * resource.getpagesize()
    began = booted + started / os.sysconf("SC_CLK_TCK")
    limit = resource.getrlimit(resource.RLIMIT_NOFILE)[0]
    yield gauge("process_virtual_memory_bytes", "Virtual memory size in bytes.", virtual)
    yield gauge("process_resident_memory_bytes", "Resident memory size in bytes.", resident)
    yield gauge("process_start_time_seconds", "Start time of the process since unix epoch in seconds.", began)
    yield counter(
        "process_cpu_seconds_total", "Total user and system CPU time spent in seconds.", process_time()
    )
    yield gauge("process_open_fds", "Number of open file descriptors.", descriptors)
    yield gauge("process_max_fds", "Maximum number of open file descriptors.", limit)
