"""The clients that write all the time: for each machine, one through its page and one with the library."""

import os
import subprocess
import sys
import time
from contextlib import contextmanager
from http.client import HTTPException
from itertools import count
from threading import Event, Lock, Thread

from tests.processes.operator.ledger import Post, require

USER, CHANNEL = "ana", "geral"
INTERVAL_SECONDS = 0.3


class Writer:
    """A thread that posts unique texts, and records each attempt in the ledger."""

    def __init__(self, name, ledger):
        self.name, self._ledger = name, ledger
        self.last_success = 0.0
        """When the last acknowledged post was sent."""
        self._crash = None
        self._turn, self._is_over = Lock(), Event()
        self._thread = Thread(target=self._write, daemon=True)
        self._thread.start()

    def post(self, text):
        """Return the post's number or None, and the board that it was meant for or None."""
        raise NotImplementedError

    def _write(self):
        for number in count(1):
            if self._is_over.wait(INTERVAL_SECONDS):
                return
            with self._turn:
                text, began = f"{self.name} {number}", time.monotonic()
                try:
                    seq, board = self.post(text)
                except Exception as error:
                    self._crash = error
                    raise
                self._ledger.posts.append(Post(self.name, text, began, time.monotonic(), seq, board))
                if seq:
                    self.last_success = began

    def has_posted_since(self, moment):
        require(self._crash is None, f"{self.name} has crashed: {self._crash!r}")
        return self.last_success > moment

    @contextmanager
    def paused(self):
        with self._turn:
            yield

    def stop(self):
        self._is_over.set()
        self._thread.join()


class PageWriter(Writer):
    """Posts over HTTP to one machine, whatever its address and its board are at the time."""

    def __init__(self, ledger, host):
        self._host = host
        super().__init__(f"page-{host.name}", ledger)

    def post(self, text):
        board, seq = self._host.board, None
        if board is not None:
            try:
                seq = self._host.get("/api/publish", {"user": USER, "channel": CHANNEL, "message": text})[
                    "seq"
                ]
            except OSError, HTTPException:
                seq = None
        return seq, board if board is self._host.board else None


class LibraryWriter(Writer):
    """Posts with a long-running `Board` that was told the addresses of some machines."""

    def __init__(self, name, ledger, told, directory):
        directory.mkdir()
        self.told, self._directory = told, directory
        self._brokers = ",".join(host.address for host in told)
        self._start()
        super().__init__(name, ledger)

    def _start(self):
        with (self._directory / "errors").open("a") as errors:
            self._process = subprocess.Popen(
                [sys.executable, "-m", f"{__package__}.client", self._brokers, USER, CHANNEL],
                env=os.environ | {"XDG_STATE_HOME": str(self._directory)},
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=errors,
                text=True,
            )

    def _kill(self):
        self._process.kill()
        self._process.communicate()

    def post(self, text):
        print(text, file=self._process.stdin, flush=True)
        return int(self._process.stdout.readline()) or None, None

    def restart(self):
        """Replace the process with one that has only the machines that the first one saved."""
        with self.paused():
            self._kill()
            self._start()

    def stop(self):
        super().stop()
        self._kill()
