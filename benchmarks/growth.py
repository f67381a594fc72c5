"""Measure whether startup and posting slow down as a board grows: ``python -m benchmarks.storage --posts``."""

import contextlib
import time

from benchmarks.database_filler import DatabaseFiller
from benchmarks.publish import cpu_seconds
from tests.equipment.torture.cluster import ProcessCluster

RUNS = 5
SLICES = 60
SLICE_POSTS = 10
"""The number of posts written to one database before switching to the next."""


class Measurements:
    """Combines the measurements of several runs for each database size.

    The default keeps the minimum, because other load on the machine can only make a run slower.
    """

    def __init__(self, sizes, combine=min):
        self.combine = combine
        self.by_size = {size: {} for size in sizes}

    def add(self, size, **measurements):
        by_size = self.by_size[size]
        for name, value in measurements.items():
            by_size[name] = self.combine([value, by_size[name]]) if name in by_size else value

    def report(self, label, unit, factor):
        """Print a line for each measurement, with the ratio of each size to the first one."""
        first, *_ = sizes = list(self.by_size)
        for name in self.by_size[first]:
            values = [self.by_size[size][name] for size in sizes]
            ratios = "".join(f"   × {value / values[0]:.2f}" for value in values[1:])
            print(
                f"{label}, {name:6}" + "".join(f"{value * factor:12.2f} {unit}" for value in values) + ratios,
                flush=True,
            )


@contextlib.contextmanager
def timed(measurements, size, divisor=1):
    clock, cpu = time.perf_counter(), time.process_time()
    yield
    measurements.add(
        size, clock=(time.perf_counter() - clock) / divisor, cpu=(time.process_time() - cpu) / divisor
    )


def run(root, sizes):
    """Build a database of each size, and measure each of them."""
    print("posts" + "".join(f"{size:19,}" for size in sizes))
    for size in sizes:
        filler = DatabaseFiller(root / f"{size}" / "server1")
        filler.fill(size)
        filler.close()
    measure_open(root, sizes)
    measure_posting(root, sizes)
    measure_startup(root, sizes)


def measure_open(root, sizes):
    measurements = Measurements(sizes)
    for size in sizes * RUNS:
        with timed(measurements, size):
            filler = DatabaseFiller(root / f"{size}" / "server1")
        filler.close()
    measurements.report("open the database", "ms", 1e3)


def measure_posting(root, sizes):
    """Measure single posts, each synced and applied before the next."""
    measurements = Measurements(sizes, combine=sum)
    stores = {size: DatabaseFiller(root / f"{size}" / "server1") for size in sizes}
    for filler in stores.values():
        filler.fill(filler.posts + SLICE_POSTS * SLICES // 4, entry_posts=1)
    for size in sizes * SLICES:
        filler = stores[size]
        with timed(measurements, size, SLICE_POSTS * SLICES):
            for _ in range(SLICE_POSTS):
                filler.fill(filler.posts + 1)
    for filler in stores.values():
        filler.close()
    measurements.report("store and apply a post", "µs", 1e6)


def measure_startup(root, sizes):
    """Measure the time from starting a server process until it is ready."""
    measurements = Measurements(sizes)
    boards = {size: ProcessCluster(root / f"{size}", servers=1) for size in sizes}
    try:
        for board in boards.values():
            for role in board.roles[:-1]:
                role.start()
        for size in sizes * RUNS:
            (server,) = boards[size].servers
            started = time.perf_counter()
            server.start()
            server.wait_ready()
            measurements.add(size, clock=time.perf_counter() - started, cpu=cpu_seconds(server.process.pid))
            server.stop()
    finally:
        for board in boards.values():
            board.destroy()
    measurements.report("start a server process", "ms", 1e3)
