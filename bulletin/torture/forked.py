"""Starts twistd's commands as forks of a process that has imported everything, in a tenth of the time."""

import os
import signal
import subprocess
import sys
from collections.abc import Mapping, Sequence
from multiprocessing import get_context, parent_process
from pathlib import Path
from tempfile import TemporaryDirectory
from threading import Thread
from typing import Any, Final

from twisted.scripts import twistd

from bulletin.roles.supervisor.fork import MODULES

_CONTEXT: Final = get_context("forkserver")
_CONTEXT.set_forkserver_preload(["__main__", __name__, "bulletin.cli.admin", *MODULES])


class Forked:
    """Has those methods of `subprocess.Popen` that are used here.

    :param words: twistd's command line.
    :param outputs: files for standard output and errors, to which it appends.
    """

    def __init__(
        self, words: Sequence[str], folder: Path, outputs: tuple[Path, Path], environment: Mapping[str, str]
    ) -> None:
        arguments = list(words), folder, outputs, dict(environment)
        self._process = _CONTEXT.Process(target=_run, args=arguments, daemon=True)
        self._process.start()
        self.pid = self._process.pid or 0
        self.kill = self._process.kill
        self.terminate = self._process.terminate

    @property
    def returncode(self) -> int | None:
        """None while it runs; below zero, the signal that ended it."""
        return self._process.exitcode

    def poll(self) -> int | None:
        """The same as ``returncode``."""
        return self.returncode

    def send_signal(self, number: int) -> None:
        """Send a signal; this does nothing once the process has ended."""
        if self.returncode is None:
            os.kill(self.pid, number)

    def wait(self, timeout: float | None = None) -> int:
        """:raises subprocess.TimeoutExpired: it still runs after so many seconds."""
        self._process.join(timeout)
        if self.returncode is None:
            raise subprocess.TimeoutExpired(str(self.pid), timeout or 0)
        return self.returncode


def run(*arguments: object, folder: Path | None = None) -> subprocess.CompletedProcess[str]:
    """Run one of twistd's commands to its end."""
    words = [*map(str, arguments)]
    with TemporaryDirectory() as place:
        outputs = Path(place, "output"), Path(place, "errors")
        status = Forked(words, folder or Path.cwd(), outputs, os.environ).wait()
        return subprocess.CompletedProcess(words, status, *(path.read_text() for path in outputs))


def _end_with_parent() -> None:
    parent = parent_process()
    assert parent is not None
    parent.join()
    os.kill(os.getpid(), signal.SIGTERM)


def _run(
    words: Sequence[str], folder: Path, outputs: tuple[Path, Path], environment: Mapping[str, str]
) -> None:
    Thread(target=_end_with_parent, daemon=True).start()
    os.environ.clear()
    os.environ.update(environment)
    os.chdir(folder)
    for number, path in enumerate(outputs, 1):
        with path.open("ab") as file:
            os.dup2(file.fileno(), number)
    from twisted.internet import reactor  # noqa: PLC0415 - importing it chooses it

    begun: Any = reactor
    vars(begun).clear()
    begun.__init__()  # a reactor does not survive a fork
    sys.argv = ["-c", *words]
    twistd.run()  # type: ignore[no-untyped-call]
