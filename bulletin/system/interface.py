"""What a client needs from the operating system."""

from abc import ABC, abstractmethod
from collections.abc import Sequence
from contextlib import AbstractContextManager
from pathlib import Path
from typing import ClassVar


class System(ABC):
    """One operating system."""

    runs_servers: ClassVar[bool] = False
    """Whether the roles and the administration commands work here."""

    has_tcp_user_timeout: ClassVar[bool] = False
    """Whether to set ``ZMQ_TCP_MAXRT``. macOS ignores it, and under Wine it makes every connection fail."""

    # Processes

    @abstractmethod
    def uptime(self) -> float:
        """Return the seconds on a monotonic clock that keeps running while the machine is suspended."""

    @abstractmethod
    def stop_signals(self) -> Sequence[int]:
        """Return the signals that ask this process to shut down."""

    @abstractmethod
    def user_locale(self) -> str:
        """Return the user's locale, such as ``pt_BR``, if the system keeps it outside the environment."""

    @abstractmethod
    def quote(self, word: str) -> str:
        """Quote an argument for the user's shell."""

    def command_line(self, words: Sequence[str]) -> str:
        """Quote a program and its arguments for the user's shell."""
        return " ".join(map(self.quote, words))

    # Files

    @abstractmethod
    def config_home(self) -> Path:
        """Return the directory for the settings of the user's programs."""

    @abstractmethod
    def state_home(self) -> Path:
        """Return the directory for what the user's programs store about this machine."""

    @abstractmethod
    def valid_file_name(self, name: str) -> str:
        """Change a name without slashes or control characters so that a file can have it."""

    @abstractmethod
    def file_name_bytes_max(self, directory: Path) -> int:
        """Return the maximum length of a file name in an existing directory."""

    @abstractmethod
    def is_open_to_others(self, file: Path) -> bool:
        """Return whether a file is known to be accessible beyond its owner and its group."""

    @abstractmethod
    def sync_directory(self, directory: Path) -> None:
        """Make a directory's entries durable, where the system can."""

    @abstractmethod
    def try_lock(self, descriptor: int) -> bool:
        """Lock a writable file until it is closed. Return False if another process has locked it.

        :raises OSError: the file system has no locks.
        """

    # Standard streams

    @abstractmethod
    def prepare_output(self) -> None:
        """Make standard output and standard error accept escape sequences and `output_encoding`."""

    @abstractmethod
    def output_encoding(self) -> str:
        """Return the encoding of standard output and standard error."""

    @abstractmethod
    def legacy_encodings(self) -> Sequence[str]:
        """Return the encodings that other programs here may use instead of UTF-8."""

    @abstractmethod
    def is_interactive(self, descriptor: int) -> bool:
        """Return whether a descriptor for which ``isatty`` is true has a person at its other end."""

    @abstractmethod
    def moves_cursor(self, descriptor: int) -> bool:
        """Return whether a descriptor for which ``isatty`` is true supports cursor movement."""

    @abstractmethod
    def hidden_input(self) -> AbstractContextManager[None]:
        """Return a context in which the terminal on standard input doesn't echo."""

    @abstractmethod
    def is_broken_pipe(self, error: OSError) -> bool:
        """Return whether a write failed because the reader has gone."""

    def is_hung_up(self, descriptor: int) -> bool:
        """Return whether the reader of a pipe or terminal has gone. If the system can't tell, a write will."""
        del descriptor
        return False
