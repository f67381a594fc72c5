"""Lets several twistd daemons share a directory, and reports their startup on the terminal."""

import os
import socket
import sys
from contextlib import suppress
from itertools import chain, count
from pathlib import Path
from typing import Any, Final, TextIO

from bulletin.runtime.log_file import LogFile
from bulletin.runtime.reservations import reserve_path

DEFAULT_PID_FILE: Final = "twistd.pid"

ALREADY_REPORTED: Final = "the daemon has reported why"
"""The text of the exception that tells twistd about a failed start."""


class Daemon:
    """The state of a role between the parsing of its options and its start in the background.

    :param twistd: twistd's own options. Its default pid file is replaced if it is in use.
    :param name: distinguishes this daemon's files from the others'.
    :param log: the role's log file, if it has one. Otherwise the default is named after the pid file.
    """

    def __init__(self, twistd: Any, name: str, log: LogFile | None = None) -> None:
        self._twistd, self._name = twistd, name
        self._reservation: socket.socket | None = None
        self._terminal: int | None = None
        stem = "twistd"
        if _has_default_pid_file(twistd):
            twistd["pidfile"] = self._choose_pid_file()
            stem = Path(twistd["pidfile"]).stem
        if log is None and not has_log_option(twistd):
            log = LogFile(Path(f"{stem}.log"), is_bounded=True)
        self.log: Final = log
        self._pid_file = twistd["pidfile"]
        self._log_place = "syslog" if twistd["syslog"] and not twistd["logger"] else twistd["logger"]
        if log is not None:
            is_nearby = log.path.is_relative_to(Path.cwd())
            self._log_place = log.path.relative_to(Path.cwd()) if is_nearby else log.path

    def _choose_pid_file(self) -> str:
        stem = "twistd-" + "".join(each if each.isalnum() else "-" for each in self._name)
        has_neighbours = _sweep_pid_files() > 0
        own_files = chain([f"{stem}.pid"], (f"{stem}-{number}.pid" for number in count(2)))
        for file in chain([] if has_neighbours else [DEFAULT_PID_FILE], own_files):
            self._reservation = _claim(Path(file))
            if self._reservation is not None:
                break
        return file

    def keep_terminal(self) -> None:
        """Duplicate stderr, before twistd redirects it to ``/dev/null``."""
        with suppress(OSError):  # stderr is closed
            self._terminal = os.dup(2)
        self._stderr = sys.__stderr__
        if self._stderr is not None:
            sys.__stderr__ = _LauncherErrors(self._stderr)  # type: ignore[misc, assignment]

    def finish_pid_file(self) -> None:
        """End the pid file with a newline. Call this in the daemon, once twistd has written the file."""
        sys.__stderr__ = self._stderr  # type: ignore[misc]
        os.register_at_fork(after_in_child=self._release)  # the supervisor forks while it starts
        if self._twistd["pidfile"]:
            # Without a newline, `kill $(cat twistd*.pid)` would join the pids into one number.
            with Path(self._twistd["pidfile"]).open("a") as file:
                file.write("\n")

    def end_startup(self, error: str | None = None) -> None:
        """Print the startup error, or else the names of this daemon's files, and close the terminal."""
        pid = f"in {self._pid_file}" if self._pid_file else os.getpid()
        message = f"{self._name} runs in the background. Its pid is {pid}, and its log in {self._log_place}."
        if error:
            message = f"{error}\nThe log is in {self._log_place}."
        if self._terminal is not None:
            with suppress(OSError):  # the terminal has hung up
                os.write(self._terminal, f"{message}\n".encode(errors="backslashreplace"))
        self._release()

    def _release(self) -> None:
        terminal, self._terminal = self._terminal, None
        if terminal is not None:
            os.close(terminal)  # a caller that reads a pipe waits for this
        if self._reservation is not None:
            self._reservation.close()


class _LauncherErrors:
    """The stderr of the process that waits for the daemon's start, without twistd's repetition of an error.

    twistd prints the ``repr`` of an error's first 100 bytes, and has no way to fail quietly.
    """

    def __init__(self, stream: TextIO) -> None:
        self._stream = stream
        self.flush = stream.flush

    def write(self, text: str) -> int:
        return len(text) if ALREADY_REPORTED in text else self._stream.write(text)


def is_in_background(twistd: Any) -> bool:
    return not (twistd["nodaemon"] or twistd["debug"])


def has_log_option(twistd: Any) -> bool:
    return bool(twistd["logfile"] or twistd["logger"] or twistd.get("syslog"))


def _has_default_pid_file(twistd: Any) -> bool:
    return twistd["pidfile"] is twistd.defaults["pidfile"]  # an explicit --pidfile twistd.pid is only equal


def prepare_files(twistd: Any, name: str, log: LogFile | None = None) -> tuple[Daemon | None, LogFile | None]:
    """Choose a role's pid file and log file. There is no `Daemon` if the role stays in the foreground.

    :param log: the file that the role has chosen in the absence of twistd's options.
    """
    if twistd["logfile"] not in {None, "", "-"} and not (twistd["logger"] or twistd["syslog"]):
        log = LogFile(Path(twistd["logfile"]), is_bounded=False)
    daemon = Daemon(twistd, name, log) if is_in_background(twistd) else None
    if daemon is None and _has_default_pid_file(twistd):
        twistd["pidfile"] = ""  # two roles in one directory would overwrite each other's file
    _remove_if_stale(Path(twistd["pidfile"]))
    log = log if daemon is None else daemon.log
    if log is not None and twistd["uid"] is not None:
        with suppress(OSError):  # the role must also start on a full disk
            log.give_to(twistd["uid"])
    return daemon, log


def _claim(file: Path) -> socket.socket | None:
    """Reserve a pid file until twistd has written it. Return None if a daemon uses it, or is about to."""
    reservation = reserve_path(file)
    if reservation is not None:
        _remove_if_stale(file)
        if not file.exists():
            return reservation
        reservation.close()
    return None


def _sweep_pid_files() -> int:
    """Remove the directory's stale pid files, so that nobody kills their pids. Return how many are in use."""
    in_use = 0
    for file in [*Path().glob(DEFAULT_PID_FILE), *Path().glob("twistd-*.pid")]:
        reservation = _claim(file)
        if reservation is None:
            in_use += 1
        else:
            reservation.close()
    return in_use


def is_running(file: Path) -> bool:
    """Return whether a pid file names a twistd process. After a power cut, any process may have its pid."""
    try:
        command = Path("/proc", file.read_text().strip() or "none", "cmdline").read_bytes()
    except PermissionError:
        return True  # not this user's pid file
    except OSError, ValueError:
        return False
    return b"twistd" in command.partition(b"\0")[2]  # the interpreter's own path means nothing


def _remove_if_stale(file: Path) -> None:
    if not is_running(file) and file.is_file():
        with suppress(FileNotFoundError, PermissionError):  # its daemon has just exited, or is another user's
            file.unlink()
