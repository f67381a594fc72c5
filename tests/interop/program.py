"""Run an external program in a test and wait for its output."""

import os
import queue
import signal
import subprocess
import threading
import time
from collections.abc import Callable
from pathlib import Path

from tests.interop.plain_client import TIMEOUT_SECONDS, UnansweredError


class RunningProgram:
    """A subprocess and the lines that it has printed."""

    def __init__(self, command: list[str], folder: Path | None = None) -> None:
        self.process = subprocess.Popen(
            command,
            cwd=folder,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            start_new_session=True,
        )
        self.lines: list[str] = []
        self._line_queue: queue.SimpleQueue[str | None] = queue.SimpleQueue()
        self._reader_thread = threading.Thread(target=self._read)
        self._reader_thread.start()

    def _read(self) -> None:
        for line in self.process.stdout:
            self._line_queue.put(line.rstrip("\n"))
        self._line_queue.put(None)

    def wait_for(self, *texts: str) -> None:
        """Read output until each of these texts has appeared in a line."""
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while not all(any(text in line for line in self.lines) for text in texts):
            try:
                line = self._line_queue.get(timeout=max(0.0, deadline - time.monotonic()))
            except queue.Empty:
                line = None
            if line is None:
                raise UnansweredError(f"{texts} were awaited, these lines came: {self.lines}")
            self.lines.append(line)

    def end(self, signal_number: int = signal.SIGKILL) -> int:
        """Signal the process group, read the remaining output and return the exit status."""
        if self.process.poll() is None:
            os.killpg(self.process.pid, signal_number)
        status = self.process.wait(TIMEOUT_SECONDS)
        self._reader_thread.join(TIMEOUT_SECONDS)
        self.process.stdout.close()
        while not self._line_queue.empty():
            line = self._line_queue.get()
            if line is not None:
                self.lines.append(line)
        return status

    def wait_for_posts(self, post: Callable[[str], object], word: str) -> None:
        """Keep posting until the program prints a post, because its subscription takes effect with a delay."""
        deadline = time.monotonic() + TIMEOUT_SECONDS
        number = 0
        while time.monotonic() < deadline:
            number += 1
            post(f"post {number}")
            try:
                line = self._line_queue.get(timeout=0.2)
            except queue.Empty:
                continue
            if line is None:
                break
            self.lines.append(line)
            if word in line and "post " in line:
                return
        raise UnansweredError(f"it printed none of {number} posts, but {self.lines}")
