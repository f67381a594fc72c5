"""Stores a bot's position in the stream of updates."""

import os
from contextlib import suppress
from hashlib import sha256
from pathlib import Path
from threading import RLock
from typing import Final

from bulletin.core.errors import Refusal
from bulletin.core.operations.bots import valid_cursor
from bulletin.runtime.private_files import replace_private
from bulletin.runtime.text_input import decode
from bulletin.system import SYSTEM
from bulletin.system.paths import exists

_FILE_BYTES: Final = 64

_LOCKS: Final[dict[Path, tuple[int, set[CursorFile]]]] = {}
"""The descriptor and the holders of each lock of this process.

They share it, because a loop that was left with ``break`` lets go only when its generator is collected.
"""

_LOCKS_GUARD: Final = RLock()


class CursorFile:
    """A file with one cursor, and a short hash of the name of its user.

    After the first save, it is overwritten in place and not synced, so that a post costs no disk wait. A
    power loss may therefore leave an earlier cursor, and some posts are delivered again.
    """

    def __init__(self, path: str | Path, user: str) -> None:
        self._path: Final = Path(path).expanduser().resolve()
        self._user_hash: Final = sha256(user.encode()).hexdigest()[:8]
        self._saved = ""

    def try_lock(self) -> bool:
        """Keep other processes away until `unlock`. Return False if one of them is using the file."""
        with _LOCKS_GUARD:
            if self._path not in _LOCKS:
                self._path.parent.mkdir(parents=True, exist_ok=True)
                # The cursor's own file can't carry the lock, because `save` replaces it.
                descriptor = os.open(f"{self._path}.lock", os.O_RDWR | os.O_CREAT, 0o600)
                with suppress(OSError):  # a bot must also run on a file system without locks
                    if not SYSTEM.try_lock(descriptor):
                        os.close(descriptor)
                        return False
                _LOCKS[self._path] = descriptor, set()
            _LOCKS[self._path][1].add(self)
            return True

    def unlock(self) -> None:
        """Release the lock, if this object still holds it."""
        with _LOCKS_GUARD:
            descriptor, holders = _LOCKS.get(self._path, (-1, set()))
            if self not in holders:
                return
            holders.remove(self)
            if not holders:
                del _LOCKS[self._path]
                os.close(descriptor)

    def load(self) -> str:
        """Return the cursor, or an empty string if the file is missing or empty.

        :raises ValueError: the file has other content, or is another user's.
        """
        try:
            with self._path.open("rb") as file:
                text, _, user_hash = decode(file.read(4 * _FILE_BYTES)).strip().partition(" ")
            cursor = text and valid_cursor(text, "cursor")
        except FileNotFoundError:
            return ""
        except Refusal, UnicodeDecodeError:
            raise ValueError(
                f"{self._path} holds no cursor. Choose another file, or delete it to start from now."
            ) from None
        if user_hash not in ("", self._user_hash):
            raise ValueError(
                f"{self._path} holds another user's cursor. Give each bot its own file, or delete it to "
                "start from now."
            )
        return cursor

    def save(self, cursor: str) -> None:
        if cursor == self._saved:
            return
        line = f"{cursor} {self._user_hash}".ljust(_FILE_BYTES - 1).encode() + b"\n"
        if self._saved and exists(self._path):
            with self._path.open("r+b", buffering=0) as file:
                file.write(line)
        else:
            self._path.parent.mkdir(parents=True, exist_ok=True)
            replace_private(self._path, line)
        self._saved = cursor
