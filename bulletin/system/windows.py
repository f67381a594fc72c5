"""Windows 10 and later."""

import ctypes
import errno
import io
import locale
import os
import re
import signal
import sys
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from functools import cache
from pathlib import Path
from typing import Any, Final

from bulletin.system.interface import System

PATH_CHARACTERS_MAX: Final = 259
"""The length of the longest path that all programs can open."""

_DEVICE_NAME: Final = re.compile(
    r"(con|conin\$|conout\$|prn|aux|nul|(com|lpt)[0-9¹²³]) *(\.|$)", re.IGNORECASE
)

_NEEDS_NO_QUOTES: Final = re.compile(r"[\w+=:./\\-]+")

_SINGLE_QUOTE: Final = re.compile("['‘’‚‛]")
"""Matches the characters that PowerShell takes for a single quote."""

_UNSAFE_IN_DOUBLE_QUOTES: Final = re.compile(r'["“”„$`%\n]|\\\Z')

_ENABLE_ECHO_INPUT: Final = 0x4
_ENABLE_PROCESSED_OUTPUT: Final = 0x1
_ENABLE_VIRTUAL_TERMINAL_PROCESSING: Final = 0x4


class Windows(System):
    """Windows, with PowerShell or the Command Prompt."""

    def uptime(self) -> float:
        return time.perf_counter()

    def stop_signals(self) -> Sequence[int]:
        return (signal.SIGINT, signal.SIGTERM, signal.SIGBREAK)  # type: ignore[attr-defined, unused-ignore]

    def user_locale(self) -> str:
        return locale.windows_locale.get(_kernel32().GetUserDefaultUILanguage(), "")

    def quote(self, word: str) -> str:
        """Quote an argument for both shells if they agree on a way, and otherwise for PowerShell."""
        if _NEEDS_NO_QUOTES.fullmatch(word):
            return word
        if not _UNSAFE_IN_DOUBLE_QUOTES.search(word):
            return f'"{word}"'
        return "'" + _SINGLE_QUOTE.sub(r"\g<0>\g<0>", word) + "'"

    def command_line(self, words: Sequence[str]) -> str:
        line = super().command_line(words)
        return f"& {line}" if line.startswith(("'", '"')) else line  # or PowerShell takes it for a string

    def config_home(self) -> Path:
        return Path(os.environ.get("APPDATA") or Path.home() / "AppData/Roaming")

    def state_home(self) -> Path:
        return Path(os.environ.get("LOCALAPPDATA") or Path.home() / "AppData/Local")

    def valid_file_name(self, name: str) -> str:
        name = re.sub(r'[<>:"|?*]', "_", name).rstrip(". ")
        return f"_{name}" if is_device_name(name) else name

    def file_name_bytes_max(self, directory: Path) -> int:
        room = PATH_CHARACTERS_MAX - len(str(directory.absolute())) - 1
        # Windows creates a directory without room for an 8.3 name only where long paths are enabled.
        return room if room >= 11 else sys.maxsize

    def is_open_to_others(self, file: Path) -> bool:
        """Return False: access depends on ACLs, which a file's mode doesn't show."""
        del file
        return False

    def sync_directory(self, directory: Path) -> None:
        """Do nothing: Python can't open a directory here."""

    def try_lock(self, descriptor: int) -> bool:
        import msvcrt  # noqa: PLC0415 - only Windows has it

        try:
            msvcrt.locking(descriptor, msvcrt.LK_NBLCK, 1)  # type: ignore[attr-defined, unused-ignore]
        except PermissionError:
            return False
        return True

    def prepare_output(self) -> None:
        for stream in (sys.__stdout__, sys.__stderr__):
            if isinstance(stream, io.TextIOWrapper):  # it has the ANSI code page if it is redirected
                stream.reconfigure(encoding=self.output_encoding(), errors=stream.errors)
        for descriptor in (1, 2):
            if (mode := _console_mode(descriptor)) is not None:
                wanted = _ENABLE_PROCESSED_OUTPUT | _ENABLE_VIRTUAL_TERMINAL_PROCESSING
                _kernel32().SetConsoleMode(_handle(descriptor), mode | wanted)

    def output_encoding(self) -> str:
        """Return UTF-8, which Python converts for a console, and which loses nothing in a file or a pipe."""
        return "utf-8"

    def legacy_encodings(self) -> Sequence[str]:
        """Return the ANSI code page, in which old editors save, and the OEM one, in which ``echo`` writes."""
        return (locale.getencoding(), f"cp{_kernel32().GetOEMCP()}")

    def is_interactive(self, descriptor: int) -> bool:
        return _console_mode(descriptor) is not None  # isatty is true for NUL too

    def moves_cursor(self, descriptor: int) -> bool:
        return self.is_interactive(descriptor)

    @contextmanager
    def hidden_input(self) -> Iterator[None]:
        mode = _console_mode(0)
        assert mode is not None, "standard input is a console"
        _kernel32().SetConsoleMode(_handle(0), mode & ~_ENABLE_ECHO_INPUT)
        try:
            yield
        finally:
            _kernel32().SetConsoleMode(_handle(0), mode)

    def is_broken_pipe(self, error: OSError) -> bool:
        return error.errno in {errno.EPIPE, errno.EINVAL}  # the C library turns ERROR_NO_DATA into EINVAL


def is_device_name(name: str) -> bool:
    """Return whether Windows opens a device instead of a file with this name, as for ``nul.txt``."""
    return _DEVICE_NAME.match(name) is not None


@cache
def _kernel32() -> Any:
    return ctypes.WinDLL("kernel32")  # type: ignore[attr-defined, unused-ignore]


def _handle(descriptor: int) -> ctypes.c_void_p:
    import msvcrt  # noqa: PLC0415 - only Windows has it

    return ctypes.c_void_p(msvcrt.get_osfhandle(descriptor))  # type: ignore[attr-defined, unused-ignore]


def _console_mode(descriptor: int) -> int | None:
    """Return the mode of a console, or None if the descriptor is something else."""
    mode = ctypes.c_ulong()
    with suppress(OSError):  # the descriptor is closed
        if _kernel32().GetConsoleMode(_handle(descriptor), ctypes.byref(mode)):
            return int(mode.value)
    return None
