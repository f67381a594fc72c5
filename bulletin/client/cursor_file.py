"""Stores a bot's position in the stream of updates."""

from pathlib import Path
from typing import Final

from bulletin.core.errors import Refusal
from bulletin.core.wire.bot_requests import valid_cursor
from bulletin.runtime.private_files import replace_private
from bulletin.runtime.text_input import decode
from bulletin.system.paths import exists

_FILE_BYTES: Final = 64


class CursorFile:
    """A file with one cursor.

    After the first save, it is overwritten in place and not synced, so that a post costs no disk wait. A
    power loss may therefore leave an earlier cursor, and some posts are delivered again.
    """

    def __init__(self, path: str | Path) -> None:
        self._path: Final = Path(path).expanduser().resolve()
        self._saved = ""

    def load(self) -> str:
        """Return the cursor, or an empty string if the file is missing or empty.

        :raises ValueError: the file has other content.
        """
        try:
            with self._path.open("rb") as file:
                text = decode(file.read(4 * _FILE_BYTES)).strip()
            return text and valid_cursor(text, "cursor")
        except FileNotFoundError:
            return ""
        except (Refusal, UnicodeDecodeError):
            raise ValueError(
                f"{self._path} holds no cursor. Choose another file, or delete it to start from now."
            ) from None

    def save(self, cursor: str) -> None:
        if cursor == self._saved:
            return
        line = f"{cursor:{_FILE_BYTES - 1}}\n".encode()
        if self._saved and exists(self._path):
            with self._path.open("r+b", buffering=0) as file:
                file.write(line)
        else:
            self._path.parent.mkdir(parents=True, exist_ok=True)
            replace_private(self._path, line)
        self._saved = cursor
