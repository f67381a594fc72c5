"""The log file of a role. Unlike twistd's own, it follows an external ``logrotate``."""

import os
import stat
from contextlib import suppress
from itertools import count
from pathlib import Path
from typing import Final

from twisted.logger import ILogObserver, LogEvent, formatEventAsClassicLogText
from zope.interface import implementer

FILE_BYTES_MAX: Final = 4 * 1024 * 1024

UNBOUNDED_FILE_BYTES_MAX: Final = 128 * 1024 * 1024
"""The size at which a log that keeps all old files rotates. It is large, so that ``logrotate`` comes first."""

OLD_FILES_MAX: Final = 4
"""The number of rotated files that a bounded log keeps. ``NAME.log.1`` is the newest."""


@implementer(ILogObserver)
class LogFile:
    """A log observer that appends to a path. The file can be moved, removed or truncated at any time.

    The file stays open, because a role may lack the permission to open it again after ``--uid``.

    :param is_bounded: whether to keep the files small, and to delete the oldest ones.
    """

    def __init__(self, path: Path, *, is_bounded: bool) -> None:
        self.path: Final = path.absolute()
        self._is_bounded = is_bounded
        self._descriptor: int | None = None
        self._was_moved = False

    def __call__(self, event: LogEvent) -> None:
        if text := formatEventAsClassicLogText(event):
            descriptor = self.open()
            os.write(descriptor, text.encode(errors="backslashreplace"))
            limit = FILE_BYTES_MAX if self._is_bounded else UNBOUNDED_FILE_BYTES_MAX
            if os.fstat(descriptor).st_size >= limit:
                with suppress(PermissionError):  # after --uid, the directory may be read-only
                    self._rotate(descriptor)

    def open(self) -> int:
        """Return a descriptor of the file at the path. If that can't be opened, the previous file is kept.

        :raises OSError: there is no previous file either.
        """
        if self._descriptor is None:
            self._descriptor = self._open_path()
            return self._descriptor
        with suppress(OSError):
            if os.path.samestat(self.path.stat(), os.fstat(self._descriptor)):
                return self._descriptor
        self._was_moved = True
        with suppress(OSError):
            self._reopen(self._descriptor)
        return self._descriptor

    def give_to(self, uid: int) -> None:
        """Change the file's owner. ``logrotate`` gives the next file the same one, who must be able to open it.

        :raises OSError: the file cannot be opened, or its owner cannot be changed.
        """
        descriptor = self.open()
        status = self.path.lstat()  # that user may have put a link to a file of root's there
        is_plain = stat.S_ISREG(status.st_mode) and status.st_nlink == 1
        if is_plain and os.path.samestat(status, os.fstat(descriptor)):
            os.fchown(descriptor, uid, -1)

    def rotate(self) -> None:
        """Begin a new file, unless ``logrotate`` has just done that: its script may send the signal afterwards.

        :raises OSError: the file cannot be renamed.
        """
        descriptor = self.open()
        if self._is_bounded or not self._was_moved:
            self._rotate(descriptor)
        self._was_moved = False

    def close(self) -> None:
        descriptor, self._descriptor = self._descriptor, None
        if descriptor is not None:
            os.close(descriptor)

    def _rotate(self, descriptor: int) -> None:
        status = os.fstat(descriptor)
        if not status.st_size or (self.path.is_symlink() and not self._is_bounded):  # /dev/null, /dev/stdout
            return
        free = next(number for number in count(1) if not self._numbered(number).exists())
        for number in reversed(range(min(free, OLD_FILES_MAX) if self._is_bounded else free)):
            self._numbered(number).replace(self._numbered(number + 1))
        self._reopen(descriptor)
        os.fchmod(descriptor, status.st_mode)  # keeps the readers that an operator has allowed

    def _numbered(self, number: int) -> Path:
        return self.path.with_name(f"{self.path.name}.{number}") if number else self.path

    def _open_path(self) -> int:
        self.path.parent.mkdir(exist_ok=True)
        # A log can name people and private spaces, so the machine's other users may not read a new one.
        return os.open(self.path, os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o600)

    def _reopen(self, descriptor: int) -> None:
        """Point the descriptor at the path's file. Its number stays valid for other threads that log."""
        new = self._open_path()
        os.dup2(new, descriptor, inheritable=False)
        os.close(new)
