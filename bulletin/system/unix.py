"""Linux, macOS, and what they share with other Unix systems."""

import codecs
import errno
import locale
import os
import select
import shlex
import signal
import stat
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

from bulletin.system.interface import System


class Unix(System):
    """A POSIX system that has the XDG base directories."""

    def uptime(self) -> float:
        # Only Linux stops CLOCK_MONOTONIC during a suspend, and it has the other clock for that reason.
        return time.clock_gettime(getattr(time, "CLOCK_BOOTTIME", time.CLOCK_MONOTONIC))

    def stop_signals(self) -> Sequence[int]:
        is_under_nohup = signal.getsignal(signal.SIGHUP) == signal.SIG_IGN
        return (signal.SIGINT, signal.SIGTERM, *(() if is_under_nohup else (signal.SIGHUP,)))

    def user_locale(self) -> str:
        return ""

    def quote(self, word: str) -> str:
        return shlex.quote(word)

    def config_home(self) -> Path:
        return _home() / ".config"

    def state_home(self) -> Path:
        return _home() / ".local/state"

    def valid_file_name(self, name: str) -> str:
        return name

    def file_name_bytes_max(self, directory: Path) -> int:
        return os.pathconf(directory, "PC_NAME_MAX")

    def is_open_to_others(self, file: Path) -> bool:
        return bool(file.stat().st_mode & stat.S_IRWXO)

    def sync_directory(self, directory: Path) -> None:
        descriptor = os.open(directory, os.O_RDONLY)
        try:
            os.fsync(descriptor)
        finally:
            os.close(descriptor)

    def try_lock(self, descriptor: int) -> bool:
        try:
            os.lockf(descriptor, os.F_TLOCK, 0)  # unlike with flock, a forked child doesn't keep the lock
        except BlockingIOError, PermissionError:
            return False
        return True

    def prepare_output(self) -> None:
        """Do nothing: Python already follows the locale."""

    def output_encoding(self) -> str:
        """Return the locale's encoding, treating ASCII as UTF-8."""
        encoding = codecs.lookup(locale.getencoding()).name
        return "utf-8" if encoding == "ascii" else encoding

    def legacy_encodings(self) -> Sequence[str]:
        encoding = self.output_encoding()
        return () if encoding == "utf-8" else (encoding,)

    def is_interactive(self, descriptor: int) -> bool:
        del descriptor
        return True

    def moves_cursor(self, descriptor: int) -> bool:
        del descriptor
        return os.environ.get("TERM", "").lower() not in {"", "dumb", "unknown"}

    @contextmanager
    def hidden_input(self) -> Iterator[None]:
        import termios  # noqa: PLC0415 - Windows has none

        original, hidden = termios.tcgetattr(0), termios.tcgetattr(0)
        hidden[3] &= ~termios.ECHO
        termios.tcsetattr(0, termios.TCSADRAIN, hidden)
        try:
            yield
        finally:
            termios.tcsetattr(0, termios.TCSADRAIN, original)

    def is_broken_pipe(self, error: OSError) -> bool:
        return error.errno == errno.EPIPE


class Linux(Unix):
    """Linux, including WSL."""

    runs_servers = True
    has_tcp_user_timeout = True

    def is_hung_up(self, descriptor: int) -> bool:
        # This is not for macOS, whose poll doesn't support terminals.
        poller = select.poll()
        poller.register(descriptor, 0)  # with an empty mask, poll reports only errors and hang-ups
        return bool(poller.poll(0))


class MacOS(Unix):
    """macOS."""

    def config_home(self) -> Path:
        return _home() / "Library/Application Support"

    def state_home(self) -> Path:
        return self.config_home()


def _home() -> Path:
    try:
        return Path.home()
    except RuntimeError:  # a user id without a passwd entry has no home directory
        return Path("/")
