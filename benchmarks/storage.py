"""Measure how fast a server stores entries and posts, and reads pages.

    python -m benchmarks.storage [DIRECTORY]
    python -m benchmarks.storage --posts 1000,1000000 [DIRECTORY]

DIRECTORY must be on the disk that you want to measure (default: the system's temporary directory). With ``--posts`` it builds
databases of these sizes, and compares their speed.
"""

import argparse
import os
import sys
import tempfile
import threading
import time
from functools import partial
from pathlib import Path

from benchmarks import growth
from benchmarks.database_filler import Loop, fail
from bulletin.core.board.model import StreamKind
from bulletin.core.board.reading.history import PageQuery
from bulletin.storage.store import SqliteStore
from tests.support.fake_server_core import FakeServerCore, bootstrap_document

SECONDS = 1.0
TEXT = "x" * 100


def wait(loop, count, start):
    """Call ``start`` with a callback, wait for ``count`` calls of it, and return the last call's arguments."""
    done = []
    start(lambda *arguments: done.append(arguments))
    loop.run(lambda: len(done) >= count)
    return done[-1]


def open_store(directory, loop):
    """Open a store, and return it with its log and a fake server core that produces entries."""
    store = SqliteStore(directory, "benchmark", call_from_thread=loop.call_from_thread, failed=fail)
    opened = store.open()
    if opened.document is None:
        (opened,) = wait(loop, 1, lambda done: store.bootstrap(bootstrap_document(opened.member), done))
    return store, opened.raft_log, FakeServerCore(opened)


def close_store(store, loop):
    wait(loop, 1, store.close)


def raw_syncs(directory, size, seconds=SECONDS):
    """Return how many times a second the disk can write and fsync ``size`` bytes."""
    descriptor = os.open(directory / "raw", os.O_RDWR | os.O_CREAT)
    os.posix_fallocate(descriptor, 0, 8 << 20)
    os.pwrite(descriptor, bytes(8 << 20), 0)
    os.fsync(descriptor)
    count, offset, end = 0, 0, time.perf_counter() + seconds
    while time.perf_counter() < end:
        os.pwrite(descriptor, bytes(size), offset)
        os.fdatasync(descriptor)
        offset = (offset + size) % ((8 << 20) - size)
        count += 1
    os.close(descriptor)
    return count / seconds


def commits(raft_log, loop, core, batch, seconds=SECONDS):
    """Return how many small entries a second the log commits, with one fsync per ``batch``."""

    def start(done):
        for _ in range(batch):
            raft_log.append(core.persist(body=TEXT.encode()))
            raft_log.when_synced(done)
        raft_log.sync()

    count, end = 0, time.perf_counter() + seconds
    while time.perf_counter() < end:
        wait(loop, batch, start)
        count += batch
    return count / seconds


def applied_posts(store, raft_log, loop, core, batches, size):
    """Return the elapsed time and the writer thread's CPU time per stored post, at ``size`` posts an entry."""
    work = []
    for _ in range(batches):
        raft_log.append(core.persist([core.post("geral", TEXT) for _ in range(size)]))
        work.append(core.apply())
    thread = next(thread for thread in threading.enumerate() if thread.name == "bulletin-tables")
    writer = time.pthread_getcpuclockid(thread.ident)
    clock, cpu = time.perf_counter(), time.clock_gettime(writer)
    for applied in work:
        wait(loop, 1, partial(store.write, applied, core.term))
    posts = batches * size
    return (time.perf_counter() - clock) / posts, (time.clock_gettime(writer) - cpu) / posts


class Busy:
    """A thread that keeps the interpreter busy, as a reactor under load does."""

    def __enter__(self):
        self.stop = False
        self.thread = threading.Thread(target=self.run)
        self.thread.start()

    def __exit__(self, *_):
        self.stop = True
        self.thread.join()

    def run(self):
        values = {}
        while not self.stop:
            for number in range(100):
                values[number] = f"{number}" * 4


def sizes(text):
    return [int(size) for size in text.split(",")]


def main():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("directory", nargs="?")
    parser.add_argument("--posts", type=sizes)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(dir=options.directory) as root:
        if options.posts:
            growth.run(Path(root), options.posts)
        else:
            run(Path(root))


def run(root):
    loop = Loop()
    ceiling = raw_syncs(root, 4096)
    print(f"disk: write 4 KiB and sync             {ceiling:10.0f} /s")
    store, raft_log, core = open_store(root / "data", loop)
    for batch in (1, 64):
        rate = commits(raft_log, loop, core, batch)
        print(f"log: entries, {batch:2} at a time            {rate:10.0f} /s   {rate / ceiling:6.2f} × disk")
    raft_log.append(core.persist([core.login("ana"), core.channel("geral")]))
    wait(loop, 1, partial(store.write, core.apply(), core.term))
    for size in (1, 64):
        clock, cpu = applied_posts(store, raft_log, loop, core, 2048 // size if size > 1 else 300, size)
        print(
            f"tables: posts, {size:2} in an entry          {clock * 1e6:8.1f} µs   {cpu * 1e6:8.1f} µs processor time"
        )
    default = sys.getswitchinterval()
    for interval in (default, 0.0005):
        sys.setswitchinterval(interval)
        with Busy():
            clock, _ = applied_posts(store, raft_log, loop, core, 30, 64)
        print(
            f"… beside a busy thread, {interval * 1e3:.1f} ms         {clock * 1e6:8.1f} µs   {clock * 64e3:8.2f} ms an entry"
        )
    sys.setswitchinterval(default)
    query = PageQuery(StreamKind.CHANNEL, "geral", None, 0, None, 500)
    clock, pages = time.perf_counter(), 100
    for _ in range(pages):
        wait(loop, 1, lambda done: store.page(query, done))
    print(f"read a page of 500 posts               {(time.perf_counter() - clock) / pages * 1e3:10.2f} ms")
    close_store(store, loop)
    clock = time.perf_counter()
    store, raft_log, core = open_store(root / "data", loop)
    print(
        f"open with {core.last_index} entries, {core.board.applied_state().ordinal} operations: {time.perf_counter() - clock:.2f} s"
    )
    close_store(store, loop)


if __name__ == "__main__":
    main()
