"""Lets several twistd daemons share a directory, and reports their startup on the terminal."""

import os
import socket
from contextlib import suppress
from itertools import chain, count
from pathlib import Path
from typing import Any, Final

from bulletin.runtime.reservations import reserve_path

DEFAULT_PID_FILE: Final = "twistd.pid"


class Daemon:
    """The state of a role between the parsing of its options and its start in the background.

    :param twistd: twistd's own options. Its default pid file and log are replaced if they are in use.
    :param name: distinguishes this daemon's files from the others'.
    """

    def __init__(self, twistd: Any, name: str) -> None:
        self._twistd = twistd
        self._reservation: socket.socket | None = None
        self._announcement = ""
        # Only the identity tells the default from an explicit --pidfile twistd.pid.
        if twistd["pidfile"] is twistd.defaults["pidfile"]:
            self._choose_files(name)
        self._terminal: int | None = None

    def _choose_files(self, name: str) -> None:
        twistd, stem = self._twistd, "twistd-" + "".join(each if each.isalnum() else "-" for each in name)
        has_neighbours = _sweep_pid_files() > 0
        own_files = chain([f"{stem}.pid"], (f"{stem}-{number}.pid" for number in count(2)))
        for file in chain([] if has_neighbours else [DEFAULT_PID_FILE], own_files):
            self._reservation = _claim(Path(file))
            if self._reservation is not None:
                break
        if file == DEFAULT_PID_FILE:
            return
        twistd["pidfile"] = file
        self._announcement = f"{name} runs in the background. Its pid is in {file}"
        if not (twistd["logfile"] or twistd["logger"] or twistd["syslog"]):
            twistd["logfile"] = str(Path(file).with_suffix(".log"))
            self._announcement += f", and its log in {twistd['logfile']}"
        self._announcement += "."

    def keep_terminal(self) -> None:
        """Duplicate stderr, before twistd redirects it to ``/dev/null``."""
        with suppress(OSError):  # stderr is closed
            self._terminal = os.dup(2)

    def finish_pid_file(self) -> None:
        """End the pid file with a newline. Call this in the daemon, once twistd has written the file."""
        os.register_at_fork(after_in_child=self._release)  # the supervisor forks while it starts
        if self._twistd["pidfile"]:
            # Without a newline, `kill $(cat twistd*.pid)` would join the pids into one number.
            with Path(self._twistd["pidfile"]).open("a") as file:
                file.write("\n")

    def end_startup(self, error: str | None = None) -> None:
        """Print the startup error, or else the names of this daemon's files, and close the terminal."""
        message = error or self._announcement
        if error and self._twistd["logfile"]:
            message += f"\nThe log is in {self._twistd['logfile']}."
        if message and self._terminal is not None:
            with suppress(OSError):  # the terminal has hung up
                os.write(self._terminal, f"{message}\n".encode(errors="backslashreplace"))
        self._release()

    def _release(self) -> None:
        terminal, self._terminal = self._terminal, None
        if terminal is not None:
            os.close(terminal)  # a caller that reads a pipe waits for this
        if self._reservation is not None:
            self._reservation.close()


def prepare_daemon(twistd: Any, name: str) -> Daemon | None:
    """Choose a role's pid file and log. Return None if it stays in the foreground."""
    if twistd["nodaemon"] and twistd["pidfile"] == DEFAULT_PID_FILE:
        twistd["pidfile"] = ""  # two roles in one directory would overwrite each other's file
    daemon = None if twistd["nodaemon"] else Daemon(twistd, name)
    _remove_if_stale(Path(twistd["pidfile"]))
    return daemon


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


def _remove_if_stale(file: Path) -> None:
    """Remove a pid file unless it names a twistd process. After a power cut, any process may have its pid."""
    try:
        command = Path("/proc", file.read_text().strip() or "none", "cmdline").read_bytes()
    except (PermissionError, IsADirectoryError):
        return  # not this user's pid file
    except (OSError, ValueError):
        command = b""
    if b"twistd" not in command and file.is_file():
        with suppress(FileNotFoundError, PermissionError):  # its daemon has just exited, or is another user's
            file.unlink()
