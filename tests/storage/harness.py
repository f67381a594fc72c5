"""Provides harnesses that drive the SQLite store and the in-memory store through one synchronous interface."""

import os
import queue
from contextlib import closing, nullcontext
from pathlib import Path
from random import Random

import attrs

from bulletin.core.board.reading.search import SearchQuery
from bulletin.storage.disk.environment import StoreEnvironment
from bulletin.storage.disk.filesystem import SystemFiles
from bulletin.storage.sql.database import open_reader
from bulletin.storage.sql.tables import read_applied_state, read_board, read_bootstrap_document
from bulletin.storage.store import SqliteStore, StoreTuning
from tests.equipment.simulation.store import SimulatedDisk, SimulatedStore
from tests.support.fake_server_core import FakeServerCore, bootstrap_document
from tests.support.simulated_disk.disk import SimulatedDisk as SimulatedMachineDisk
from tests.support.simulated_disk.host import Host
from tests.support.unsynced_files import UnsyncedFiles


class Loop:
    """Stands in for the reactor: it queues calls from threads, and ``run`` executes them until a condition holds."""

    def __init__(self):
        self.calls = queue.SimpleQueue()

    def call_from_thread(self, function, *args):
        self.calls.put((function, args))

    def run(self, until, seconds=30.0):
        while not until():
            function, args = self.calls.get(timeout=seconds)
            function(*args)


class Harness:
    """Manages one server's disk, with at most one open store on it."""

    window = 131_072
    peer_ids = (b"another-16-bytes", b"third---16-bytes")
    """These are the ids of the cluster's other initial members."""

    def __init__(self):
        self.loop = Loop()
        self.failures = []
        self.store = None
        self.raft_log = None

    def make(self):
        raise NotImplementedError

    def start(self):
        """Open a store, and return the data that it loaded."""
        self.store = self.make()
        opened = self.store.open()
        self.raft_log = opened.raft_log
        return opened

    def stop(self):
        done = []
        self.store.close(lambda: done.append(True))
        self.loop.run(lambda: done)
        self.store = None

    def bootstrap(self, member):
        opened = self.call(self.store.bootstrap, bootstrap_document(member, *self.peer_ids))
        self.raft_log = opened.raft_log
        return opened

    def begin(self):
        """Start and bootstrap a server, and return a fake core for it."""
        return FakeServerCore(self.bootstrap(self.start().member))

    def write(self, record=None, applied=None):
        """Write a log record, rows or both, and wait until they are synced and readable. Return False on failure."""
        synced = []
        if record is not None:
            self.raft_log.append(record)
            self.raft_log.when_synced(lambda: synced.append(True))
            self.raft_log.sync()
            self.loop.run(lambda: synced or self.failures)
        if applied is None:
            return bool(synced)
        return (
            self.call(self.store.write, applied, self.raft_log.term_of(applied.applied_state.applied))
            is not None
        )

    def stored_state(self):
        """Return the rows from which the store builds its state machine."""
        with self.reading_tables() as connection:
            document, applied = read_bootstrap_document(connection), read_applied_state(connection)
            stored = read_board(connection, document, applied, self.window)
            return attrs.evolve(stored, settings=tuple(stored.settings))

    def reading_tables(self):
        return closing(open_reader(self.directory / "board.sqlite", self.files))

    def page(self, query):
        return self.call(self.store.page, query)

    def search(self, text, **query):
        """Run a search. By default, it covers the two usual channels and no private messages."""
        readable = frozenset({"geral", "outro"})
        fields = {"channel": None, "readable": readable, "inbox": "", "before": None, "limit": 50, **query}
        return self.call(self.store.search, SearchQuery(text, **fields))

    def call(self, method, *args):
        """Call an asynchronous store method and return its result, or None if the store failed."""
        answers = []
        failures = len(self.failures)
        method(*args, lambda answer=True: answers.append(answer))
        self.loop.run(lambda: answers or len(self.failures) > failures)
        return answers[0] if answers else None


class MemoryHarness(Harness):
    def __init__(self, window=131_072):
        super().__init__()
        self.window = window
        self.disk = SimulatedDisk(b"member--16-bytes", window)

    def make(self):
        return SimulatedStore(self.disk, self.loop.call_from_thread)

    def reading_tables(self):
        return nullcontext(self.disk.database)


class SqliteHarness(Harness):
    has_raft_log = True

    def __init__(self, case, window=131_072, files=None, **tuning):
        super().__init__()
        self.files = files or SystemFiles()
        self.window = window
        self.directory = Path(case.mktemp())
        self.tuning = {"window": window, "reserve": 4096, "search": False, **tuning}

    @classmethod
    def unsynced(cls, case, directory=None):
        """Return a harness whose store skips fsync."""
        harness = cls(case, files=UnsyncedFiles())
        harness.directory = directory or harness.directory
        return harness

    def make(self):
        return SqliteStore(
            self.directory,
            "server-1",
            call_from_thread=self.loop.call_from_thread,
            failed=self.failures.append,
            tuning=StoreTuning(**self.tuning),
            environment=StoreEnvironment(self.files),
            has_raft_log=self.has_raft_log,
        )


class MountedLogFiles:
    """Stores log files on a simulated disk, where a sync completes immediately."""

    file_bytes = 1 << 13
    syncs = 0
    seconds = 0.0

    def __init__(self, mount, directory):
        self.mount = mount
        self.directory = directory
        self.changed = set()

    def path(self, number):
        return self.directory / f"log.{number}"

    def numbers(self):
        names = [name for name in self.mount.names(self.directory) if name.startswith("log.")]
        return sorted(int(name.removeprefix("log.")) for name in names)

    def file(self, number):
        return self.mount.open(self.path(number), os.O_RDWR | os.O_CREAT)

    def content(self, number):
        return self.file(number).read(1 << 30, 0)

    def create(self, number, size):
        self.file(number).reserve(size)
        self.changed.add(number)

    def read(self, number, offset, size):
        return self.file(number).read(size, offset)

    def write(self, number, offset, data):
        self.file(number).write(data, offset)
        self.changed.add(number)

    def remove(self, number):
        self.mount.remove(self.path(number))
        self.changed.discard(number)

    def sync(self, done):
        self.sync_now()
        done()

    def sync_now(self):
        for number in sorted(self.changed):
            self.file(number).sync()
        self.changed.clear()
        self.mount.sync(self.directory)

    def close(self):
        pass


class SteppedLoop(Loop):
    """Runs the store's workers in the test's own thread, between queued calls."""

    def __init__(self):
        super().__init__()
        self.host = None

    def run(self, until, seconds=0.0):
        while not until():
            if not self.calls.empty():
                super().run(self.calls.empty)
            elif not self.host.step():
                raise AssertionError("all workers are idle, but the condition does not hold")


class SimulatedHarness(Harness):
    """Runs the SQLite store on a simulated disk. Each start is a new process."""

    directory = Path("/board")

    def __init__(self, disk=None, window=131_072, **tuning):
        super().__init__()
        self.window = window
        self.disk = disk or SimulatedMachineDisk(Random(1))
        self.loop = SteppedLoop()
        self.crash = None
        self.now = 0.0
        self.notices = []
        self.tuning = {"window": window, "reserve": 4096, "search": False, **tuning}

    def path(self, name):
        """Return the path of a file in the server's directory."""
        return str(self.directory / name)

    def make(self):
        self.loop.host = Host(self.disk, lambda: self.now)
        if self.crash is not None:
            self.disk.stop_after(*self.crash)
            self.crash = None
        environment = self.loop.host.environment
        self.files = environment.files
        return SqliteStore(
            self.directory,
            "server-1",
            call_from_thread=self.loop.call_from_thread,
            failed=self.failures.append,
            notify=self.notices.append,
            tuning=StoreTuning(**self.tuning),
            environment=attrs.evolve(
                environment,
                log_files=lambda directory, *_: MountedLogFiles(environment.files, directory.path),
            ),
        )

    def advance(self, seconds):
        """Let time pass, and the workers do what is then due."""
        self.now += seconds
        while self.loop.host.step() or not self.loop.calls.empty():
            self.loop.run(self.loop.calls.empty)

    def stop_in_start(self, operations, crash):
        """Make the next process crash after this many modifying disk operations."""
        self.crash = operations, crash


def ignore_progress(_step, _done, _total):
    """Discard progress reports."""
