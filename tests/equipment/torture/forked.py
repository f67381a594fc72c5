"""Starts twistd commands by forking a process that has already imported everything, ten times faster."""

import os
import signal
import subprocess
import sys
from collections.abc import Callable, Mapping, Sequence
from multiprocessing import current_process, get_context, parent_process
from pathlib import Path
from tempfile import TemporaryDirectory
from threading import Thread
from typing import Any, Final

from twisted.scripts import twistd

_CONTEXT: Final = get_context("forkserver")
_CONTEXT.set_forkserver_preload(["__main__", __name__, "tests.equipment.torture.preload"])


class Forked:
    """A forked twistd process with the subset of the `subprocess.Popen` interface that tests need.

    :param argv: the command line, without the program's name.
    :param outputs: the files to which standard output and standard error are appended.
    :param main: the program's entry point, such as that of ``bulletin``.
    """

    def __init__(
        self,
        argv: Sequence[str],
        folder: Path,
        outputs: tuple[Path, Path],
        environment: Mapping[str, str],
        main: Callable[[], object] = twistd.run,
    ) -> None:
        arguments = list(argv), folder, outputs, dict(environment), main
        self._process = _CONTEXT.Process(target=_run, args=arguments, daemon=True)
        self._process.start()
        self.pid = self._process.pid or 0
        self.kill = self._process.kill
        self.terminate = self._process.terminate

    @property
    def returncode(self) -> int | None:
        """The exit status, a negated signal number, or None while the process runs."""
        return self._process.exitcode

    def poll(self) -> int | None:
        return self.returncode

    def send_signal(self, number: int) -> None:
        """Send a signal, unless the process has exited."""
        if self.returncode is None:
            os.kill(self.pid, number)

    def wait(self, timeout: float | None = None) -> int:
        """Wait for the process to exit, and return its status.

        :raises subprocess.TimeoutExpired: the process is still running after ``timeout`` seconds.
        """
        self._process.join(timeout)
        if self.returncode is None:
            raise subprocess.TimeoutExpired(str(self.pid), timeout or 0)
        return self.returncode


def run(*arguments: object, folder: Path | None = None) -> subprocess.CompletedProcess[str]:
    """Run a twistd command to completion and capture its output."""
    argv = [*map(str, arguments)]
    with TemporaryDirectory() as directory:
        outputs = Path(directory, "output"), Path(directory, "errors")
        status = Forked(argv, folder or Path.cwd(), outputs, os.environ).wait()
        return subprocess.CompletedProcess(argv, status, *(path.read_text() for path in outputs))


def _end_with_parent() -> None:
    parent = parent_process()
    assert parent is not None
    parent.join()
    os.kill(os.getpid(), signal.SIGTERM)


def _run(
    argv: Sequence[str],
    folder: Path,
    outputs: tuple[Path, Path],
    environment: Mapping[str, str],
    main: Callable[[], object],
) -> None:
    Thread(target=_end_with_parent, daemon=True).start()
    current_process().daemon = False  # a daemon may not start roles, as ``bulletin start`` does
    os.environ.clear()
    os.environ.update(environment)
    os.chdir(folder)
    for number, path in enumerate(outputs, 1):
        with path.open("ab") as file:
            os.dup2(file.fileno(), number)
    from twisted.internet import reactor  # noqa: PLC0415 - the import installs the reactor

    inherited_reactor: Any = reactor
    vars(inherited_reactor).clear()
    inherited_reactor.__init__()  # a reactor does not survive a fork
    sys.argv = ["-c", *argv]
    main()
