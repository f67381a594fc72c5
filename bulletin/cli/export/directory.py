"""The layout of an export directory, and the manifest that lets a later export update it.

::

    index.html, export.json                   the list of conversations; the manifest
    channels/geral.html, geral.jsonl          a channel
    channels/geral.files/12-1/plano.pdf       the first attachment of post 12
    private/bia.html, bia.jsonl, bia.files    the private conversation with bia
    private/grupo-1f0c9a7be342.html, …        a group conversation
    earlier-1/index.html, …                   an export that was moved aside, because it has no board id
"""

import json
import re
import shutil
from collections.abc import Iterator
from contextlib import contextmanager
from hashlib import sha256
from itertools import count
from pathlib import Path, PurePosixPath
from typing import IO, Final

import attrs

from bulletin.client.downloads import EXTENSION_BYTES_MAX, safe_name
from bulletin.core.errors import N_
from bulletin.core.formatting.names import delimited
from bulletin.core.utf8 import decode_prefix
from bulletin.core.wire.publications import Published
from bulletin.i18n import UserError
from bulletin.system.paths import exists
from bulletin.system.windows import Windows, is_device_name

INDEX: Final = "index.html"
MANIFEST: Final = "export.json"
PERSONAL_DATA: Final = "personal-data.json"
PHOTO: Final = "profile-photo.jpg"
CHANNELS: Final = "channels"
PRIVATE: Final = "private"
_CONTENTS: Final = (INDEX, PERSONAL_DATA, PHOTO, CHANNELS, PRIVATE)

FILE_NAME_BYTES_MAX: Final = 140
"""Longer attachment names are truncated. Encrypted home directories allow only 143 bytes."""


def file_stem(name: str) -> str:
    """Return the file name, without an extension, for a channel or user name.

    A name that is not plain lower-case ASCII gets a hash appended. So names never share a file, even where
    file names ignore case or Unicode normalization, and a name has the same file in every export.
    """
    if re.fullmatch(r"[a-z0-9][a-z0-9_-]*", name) and not is_device_name(name):
        return name
    readable = re.sub(r"\W+", "-", name).strip("-") or "_"
    return f"{readable}~{sha256(name.encode()).hexdigest()[:12]}"


def portable_name(name: str) -> str:
    """Return a safe version of an attachment's name that Windows and memory sticks accept too."""
    name = safe_name(name)
    extension = PurePosixPath(name).suffix
    if len(extension.encode()) > EXTENSION_BYTES_MAX:
        extension = ""
    stem = decode_prefix(name.removesuffix(extension).encode(), FILE_NAME_BYTES_MAX - len(extension.encode()))
    return Windows().valid_file_name(stem + extension)


@attrs.define
class Conversation:
    """A channel or a private conversation, with the totals of its export.

    :param name: the name of the channel or of the other user.
    :param private: whether it is the conversation with one other user.
    :param title: the channel's title or the other user's display name, or empty.
    :param last: the Unix time of the newest post, or 0.
    :param members: the user names of a group conversation's members, or nothing.
    """

    name: str
    private: bool
    title: str = ""
    topic: str = ""
    posts: int = 0
    files: int = 0
    last: float = 0.0
    members: list[str] = attrs.Factory(list)

    @property
    def folder(self) -> str:
        return PRIVATE if self.private or self.members else CHANNELS

    @property
    def label(self) -> str:
        if self.members:
            return ", ".join(f"@{delimited(user)}" for user in self.members)
        return f"{'@' if self.private else '#'}{self.name}"

    def path(self, extension: str) -> PurePosixPath:
        """Return the path of one of its files, relative to the export directory."""
        return PurePosixPath(self.folder, file_stem(self.name) + extension)

    def cursor(self, post: Published) -> int:
        """Return the number by which pages and replies refer to a post of this conversation."""
        return post.clock if self.private else post.seq

    def attachment_folder(self, post: Published, number: int) -> PurePosixPath:
        """Return the folder for one attachment of a post. The first has the number 1."""
        return self.path(".files") / f"{self.cursor(post)}-{number}"


class ExportDirectory:
    """A directory that holds the export of one user from one board.

    :param board: the board's address.
    :param board_id: the id that a restore changes. A restored board has lost posts, and reuses their numbers,
        so it must not update an earlier export. It is empty for an export that is always rewritten in full.
    :raises UserError: exporting there would overwrite other files, or another export.
    """

    def __init__(self, root: Path, board: str, user: str, board_id: str = "") -> None:
        self.root = root
        self.moved_to: Path | None = None
        """The folder into which an earlier export without a board id has been moved."""
        self._board_id = board_id
        self._source = {"board": board, "user": user}
        self._conversations: dict[tuple[bool, str], Conversation] = {}
        if exists(root / MANIFEST):
            self._load_manifest()
        elif taken := [name for name in _CONTENTS if exists(root / name)]:
            raise self._foreign_file_error(taken[0])
        root.mkdir(mode=0o700, parents=True, exist_ok=True)
        self.save_manifest()

    @property
    def conversations(self) -> list[Conversation]:
        """The conversations of this export and of earlier ones, in alphabetical order."""
        return sorted(self._conversations.values(), key=lambda each: (each.name.casefold(), each.name))

    def add(self, conversation: Conversation) -> None:
        self._conversations[conversation.private, conversation.name] = conversation

    def remove(self, conversation: Conversation) -> None:
        """Remove a conversation of an earlier export, with its attachments."""
        if exists(attachments := self.root / conversation.path(".files")):
            shutil.rmtree(attachments)
        for extension in (".html", ".jsonl"):
            (self.root / conversation.path(extension)).unlink(missing_ok=True)
        del self._conversations[conversation.private, conversation.name]

    def clear(self) -> None:
        """Remove the conversations of earlier exports, including those that an interruption left unlisted."""
        for name in (INDEX, PERSONAL_DATA, PHOTO):
            (self.root / name).unlink(missing_ok=True)
        for path in [*self.root.glob(f"{CHANNELS}/*"), *self.root.glob(f"{PRIVATE}/*")]:
            if path.suffix == ".files":
                shutil.rmtree(path)
            elif path.suffix in {".html", ".jsonl", ".part"}:
                path.unlink()
        self._conversations.clear()
        self.save_manifest()

    def save_manifest(self) -> None:
        conversations = [attrs.asdict(each) for each in self.conversations]
        manifest = {**self._source, "board_id": self._board_id, "conversations": conversations}
        with self.replace(PurePosixPath(MANIFEST)) as file:
            file.write(json.dumps(manifest, indent=1).encode() + b"\n")

    @contextmanager
    def replace(self, relative: PurePosixPath) -> Iterator[IO[bytes]]:
        """Open a temporary file that takes the place of ``relative`` once it is complete."""
        path = self.root / relative
        for folder in reversed(relative.parents):
            (self.root / folder).mkdir(mode=0o700, exist_ok=True)
        partial = path.with_name(f".{path.suffix[:8]}.part")
        try:
            with partial.open("wb") as file:
                yield file
            partial.replace(path)
        finally:
            partial.unlink(missing_ok=True)

    def _load_manifest(self) -> None:
        try:
            manifest = json.loads((self.root / MANIFEST).read_bytes())
            source = {key: manifest[key] for key in self._source}
            for fields in manifest["conversations"]:
                self.add(Conversation(**fields))
        except ValueError, KeyError, TypeError:
            raise self._foreign_file_error(MANIFEST) from None
        earlier_id = manifest.get("board_id")
        if self._board_id and not earlier_id and source["user"] == self._source["user"]:
            self._move_aside()  # The board may have been restored since.
            return
        if earlier_id and earlier_id != self._board_id:
            template = N_(
                "{directory} holds an export of another board, or of this one before it was restored. It may "
                "have the only copy of some posts. Choose another directory."
            )
            raise UserError(template, directory=str(self.root))
        if source != self._source and source["user"] == self._source["user"]:
            template = N_(
                "{file} belongs to an export of the board at {old}. Choose another directory. If that board "
                "has only moved, replace its address in that file with {new}"
            )
            old, new = str(source["board"]), self._source["board"]
            raise UserError(template, file=str(self.root / MANIFEST), old=old, new=new)
        if source != self._source:
            raise UserError(
                N_("{directory} holds an export of another user or board. Choose another directory."),
                directory=str(self.root),
            )

    def _move_aside(self) -> None:
        """Move the export into a folder. The root itself may be a mount point, or hold other files.

        The manifest goes last, so that the next run finishes an interrupted move.
        """
        names = [name for name in (*_CONTENTS, MANIFEST) if exists(self.root / name)]
        folders = (self.root / f"earlier-{number}" for number in count(1))
        folder = next(each for each in folders if not any(exists(each / name) for name in names))
        folder.mkdir(mode=0o700, exist_ok=True)
        for name in names:
            (self.root / name).rename(folder / name)
        self._conversations.clear()
        self.moved_to = folder

    def _foreign_file_error(self, name: str) -> UserError:
        return UserError(
            N_("{file} exists and is not part of an export. Choose another directory."),
            file=str(self.root / name),
        )
