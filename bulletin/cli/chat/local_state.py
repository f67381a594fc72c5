"""A user's files at one board, in the state directory (XDG): unsent lines, what was read, what was typed, the login's token.

Only their owner may read them.  A file that can't be read is renamed, never overwritten.
"""

import contextlib
import hashlib
import json
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any, Final

import attrs

from bulletin.client.config import folder
from bulletin.core.board.outcome import StreamKind
from bulletin.core.errors import Refusal
from bulletin.core.wire import requests
from bulletin.core.wire.requests import CreateChannel, Publish, Send
from bulletin.storage.filesystem import replace_durably

_DAMAGED: Final = (ValueError, KeyError, TypeError, AttributeError, RecursionError, OverflowError, Refusal)

Waiting = Publish | Send | CreateChannel


Landmark = tuple[StreamKind, str, int, str]
"""Stream, number and id of a post that was read.  A board that has another one in its place is another board."""


@attrs.frozen
class Line:
    """A post or a new channel that the board has not confirmed.

    :param id: however often the line is sent with it, it takes effect once.
    :param landmark: of the board that it was written for; None: nothing was read there.
    """

    id: str
    request: Waiting
    landmark: Landmark | None = None


@attrs.define
class Seen:
    """What a session remembers for the next one.

    :param last: number and id of the last post that was shown, by channel; None stands for the inbox.
    :param following: the channels that were followed, the current one last.
    :param ignored: users whose messages are hidden.
    """

    last: dict[str | None, tuple[int, str]] = attrs.Factory(dict)
    following: list[str] = attrs.Factory(list)
    ignored: set[str] = attrs.Factory(set)


def directory(environment: Mapping[str, str]) -> Path:
    """Where the files are."""
    return folder(environment, "XDG_STATE_HOME", ".local/state")


def key(user: str, brokers: Iterable[str]) -> str:
    """A part of the files' names, for each user of each board."""
    return hashlib.sha256(json.dumps([user, sorted(brokers)]).encode()).hexdigest()[:16]


class State:
    """The files of one user at one board.

    :param folder: where they are; made when something is written.
    :param key_: see `key`.
    """

    def __init__(self, folder: Path, key_: str) -> None:
        self._folder = folder
        self._key = key_
        self._seen = folder / f"seen-{key_}.json"
        self._token = folder / f"token-{key_}"
        self._remembered = ""

    def token(self) -> str | None:
        """The token of the last login with a password."""
        try:
            return self._token.read_text() or None
        except (OSError, UnicodeDecodeError):
            return None

    def keep_token(self, token: str) -> None:
        """Keep a token for the next session; empty: forget it."""
        self._write(self._token, token)

    def history(self) -> Path:
        """The file for what is typed; it exists."""
        self._folder.mkdir(mode=0o700, parents=True, exist_ok=True)
        path = self._folder / f"history-{self._key}"
        path.touch(0o600)
        return path

    # Unsent lines: each session has a file, in which each line is a JSON object.

    def take_over(self, session: str) -> tuple[list[Line], list[Path]]:
        """The lines that earlier sessions left, the oldest first, and renamed files in which something couldn't be read.

        Another session that still runs may have written them.  Then both send them, and each takes effect once.

        :param session: in whose file the lines are from now on.
        """
        files, lines, unreadable = [], {}, []
        for path in self._folder.glob(f"outbox-{self._key}-*.json"):
            with contextlib.suppress(FileNotFoundError):  # another session has sent its lines
                files.append((path.stat().st_mtime, path, path.read_bytes()))
        for _, path, data in sorted(files):
            for record in data.splitlines():
                try:
                    line = _line(json.loads(record))
                except _DAMAGED:
                    unreadable.append(path)
                else:
                    lines[line.id] = line
        if files:
            self.keep(session, lines.values())
        for _, path, _ in files:
            if path in unreadable:
                path.replace(path.with_suffix(".unreadable"))
            else:
                path.unlink(missing_ok=True)
        return list(lines.values()), [path.with_suffix(".unreadable") for path in dict.fromkeys(unreadable)]

    def keep(self, session: str, lines: Iterable[Line]) -> None:
        """Write down the unsent lines of a session, and wait for the disk."""
        path = self._folder / f"outbox-{self._key}-{session}.json"
        text = "".join(json.dumps(_record(line), ensure_ascii=False) + "\n" for line in lines)
        if text:
            self._write(path, text)
        else:
            path.unlink(missing_ok=True)

    # What was read

    def seen(self) -> Seen:
        """What the last session remembered, as far as it can be read."""
        try:
            record = json.loads(self._seen.read_bytes())
            last = {name: (int(seq), str(id_)) for name, (seq, id_) in record["channels"].items()}
            if record["inbox"] is not None:
                seq, id_ = record["inbox"]
                last[None] = int(seq), str(id_)
            return Seen(last, list(record["following"]), set(record.get("ignored", ())))
        except OSError:
            return Seen()
        except _DAMAGED:
            self._seen.replace(self._seen.with_suffix(".unreadable"))
            return Seen()

    def remember(self, seen: Seen) -> None:
        """Write down what the next session needs, if it has changed."""
        channels = {name: last for name, last in seen.last.items() if name is not None}
        text = json.dumps(
            {
                "inbox": seen.last.get(None),
                "channels": channels,
                "following": seen.following,
                "ignored": sorted(seen.ignored),
            }
        )
        if text != self._remembered:
            self._write(self._seen, text)
            self._remembered = text

    def _write(self, path: Path, text: str) -> None:
        self._folder.mkdir(mode=0o700, parents=True, exist_ok=True)
        replace_durably(path, text.encode())


def _record(line: Line) -> dict[str, Any]:
    record: dict[str, Any] = {"id": line.id, "user": line.request.user}
    match line.request:
        case Publish(_, channel, message, reply=reply, secret=secret):
            record |= {"channel": channel, "message": message, "reply": reply, "secret": secret}
        case Send(_, receiver, message, reply=reply, secret=secret):
            record |= {"receiver": receiver, "message": message, "reply": reply, "secret": secret}
        case CreateChannel(_, channel, careful):
            record |= {"create": channel, "careful": careful}
    if line.landmark is not None:
        record["landmark"] = line.landmark
    return record


def _line(record: dict[str, Any]) -> Line:
    user, secret = record["user"], record.get("secret", "")
    request: Waiting
    if "create" in record:
        request = CreateChannel(user, record["create"], careful=record["careful"])
    elif "channel" in record:
        request = Publish(
            user, record["channel"], record["message"], reply=record.get("reply", 0), secret=secret
        )
    else:
        request = Send(
            user, record["receiver"], record["message"], reply=record.get("reply", 0), secret=secret
        )
    body = requests.write(request, clock=0, timestamp=0.0, id=record["id"])
    if isinstance(refusal := requests.read(body).request, Refusal):
        raise refusal
    landmark = None
    if "landmark" in record:
        kind, name, seq, id_ = record["landmark"]
        landmark = StreamKind(kind), str(name), int(seq), str(id_)
    return Line(record["id"], request, landmark)
