"""Stores a user's unsent messages, read positions and input history in the client's state folder.

Only the owner can read the files. A corrupt file is renamed, never overwritten.
"""

import contextlib
import json
from collections.abc import Iterable
from pathlib import Path
from typing import Any, Final

import attrs

from bulletin.core.board.model import StreamKind
from bulletin.core.errors import Refusal
from bulletin.core.operations import request_codec
from bulletin.core.operations.basics import CreateChannel, Publish, Send
from bulletin.core.operations.polls import CreatePoll
from bulletin.runtime.private_files import replace_private

_DECODE_ERRORS: Final = (
    ValueError,
    KeyError,
    TypeError,
    AttributeError,
    RecursionError,
    OverflowError,
    Refusal,
)

QueuedRequest = Publish | Send | CreatePoll | CreateChannel


def text_of(request: Publish | Send | CreatePoll) -> str:
    """Return the text of an unsent post as it can be typed again."""
    return (
        " | ".join((request.question, *request.options))
        if isinstance(request, CreatePoll)
        else request.message
    )


Landmark = tuple[StreamKind, str, int, str]
"""The stream kind, stream name, sequence number and id of a post that the user has read.

It identifies the board. If that sequence number later belongs to another post, a different board now runs at
the same address.
"""


@attrs.frozen
class OutboxEntry:
    """A post or a channel creation that the board has not acknowledged yet.

    :param id: the request id, which makes retries idempotent.
    :param landmark: a post that the user had read, used to check later that the same board still runs at this
        address. None if no post had been read.
    """

    id: str
    request: QueuedRequest
    landmark: Landmark | None = None


@attrs.define
class ReadState:
    """The read positions and subscriptions that a session saves for the next one.

    :param last: the number and id of the last post shown, by channel. The key None is the inbox.
    :param following: the followed channels, with the current one last.
    :param ignored: the users whose messages are hidden.
    """

    last: dict[str | None, tuple[int, str]] = attrs.Factory(dict)
    following: list[str] = attrs.Factory(list)
    ignored: set[str] = attrs.Factory(set)


class LocalState:
    """Reads and writes the state files of one user of one board.

    :param folder: the directory of the files, which is created on the first write.
    :param key: the result of `bulletin.client.config.account_key`.
    """

    def __init__(self, folder: Path, key: str) -> None:
        self._folder = folder
        self._key = key
        self._read_state_path = folder / f"seen-{key}.json"
        self._saved_read_state = ""

    def history_file(self) -> Path:
        """Return the path of the input history, creating the file if necessary."""
        self._folder.mkdir(mode=0o700, parents=True, exist_ok=True)
        path = self._folder / f"history-{self._key}"
        path.touch(0o600)
        return path

    # Unsent messages: each session has its own file, with one JSON object per line.

    def adopt_outboxes(self, session: str) -> tuple[list[OutboxEntry], list[Path]]:
        """Move the unsent requests that other chat sessions saved into this session's outbox file.

        One of those sessions may still be running. Then both sessions send the same requests, and the board
        deduplicates them by id.

        :returns: the requests, oldest first, and the new paths of any corrupt files, which are renamed.
        """
        files, entries, unreadable = [], {}, []
        for path in self._folder.glob(f"outbox-{self._key}-*.json"):
            with contextlib.suppress(FileNotFoundError):  # another session has just emptied its outbox
                files.append((path.stat().st_mtime, path, path.read_bytes()))
        for _, path, data in sorted(files):
            for record in data.splitlines():
                try:
                    entry = _from_record(json.loads(record))
                except _DECODE_ERRORS:
                    unreadable.append(path)
                else:
                    entries[entry.id] = entry
        if files:
            self.save_outbox(session, entries.values())
        for _, path, _ in files:
            if path in unreadable:
                path.replace(path.with_suffix(".unreadable"))
            else:
                path.unlink(missing_ok=True)
        return list(entries.values()), [path.with_suffix(".unreadable") for path in dict.fromkeys(unreadable)]

    def save_outbox(self, session: str, entries: Iterable[OutboxEntry]) -> None:
        """Save the unsent entries of a session durably, or delete its file if there are none."""
        path = self._folder / f"outbox-{self._key}-{session}.json"
        text = "".join(json.dumps(_to_record(entry), ensure_ascii=False) + "\n" for entry in entries)
        if text:
            self._write(path, text)
        else:
            path.unlink(missing_ok=True)

    # Read positions

    def load_read_state(self) -> ReadState:
        """Return the state that the last session saved, or an empty one if it is missing or corrupt."""
        try:
            record = json.loads(self._read_state_path.read_bytes())
            last = {name: (int(seq), str(id_)) for name, (seq, id_) in record["channels"].items()}
            if record["inbox"] is not None:
                seq, id_ = record["inbox"]
                last[None] = int(seq), str(id_)
            return ReadState(last, list(record["following"]), set(record.get("ignored", ())))
        except OSError:
            return ReadState()
        except _DECODE_ERRORS:
            self._read_state_path.replace(self._read_state_path.with_suffix(".unreadable"))
            return ReadState()

    def save_read_state(self, state: ReadState) -> None:
        """Save the state for the next session, unless it is unchanged."""
        channels = {name: last for name, last in state.last.items() if name is not None}
        text = json.dumps(
            {
                "inbox": state.last.get(None),
                "channels": channels,
                "following": state.following,
                "ignored": sorted(state.ignored),
            }
        )
        if text != self._saved_read_state:
            self._write(self._read_state_path, text)
            self._saved_read_state = text

    def _write(self, path: Path, text: str) -> None:
        self._folder.mkdir(mode=0o700, parents=True, exist_ok=True)
        replace_private(path, text.encode())


def _to_record(entry: OutboxEntry) -> dict[str, Any]:
    record: dict[str, Any] = {"id": entry.id, "user": entry.request.user}
    match entry.request:
        case Publish(_, channel, message, reply=reply, secret=secret):
            record |= {"channel": channel, "message": message, "reply": reply, "secret": secret}
        case Send(_, receiver, message, reply=reply, secret=secret):
            record |= {"receiver": receiver, "message": message, "reply": reply, "secret": secret}
        case CreatePoll(_, channel, question, options, multiple, secret=secret):
            record |= {
                "channel": channel,
                "poll": [question, *options],
                "multiple": multiple,
                "secret": secret,
            }
        case CreateChannel(_, channel, careful):
            record |= {"create": channel, "careful": careful}
    if entry.landmark is not None:
        record["landmark"] = entry.landmark
    return record


def _from_record(record: dict[str, Any]) -> OutboxEntry:
    user, secret = record["user"], record.get("secret", "")
    request: QueuedRequest
    if "create" in record:
        request = CreateChannel(user, record["create"], careful=record["careful"])
    elif "poll" in record:
        question, *options = record["poll"]
        request = CreatePoll(
            user, record["channel"], question, tuple(options), record["multiple"], secret=secret
        )
    elif "channel" in record:
        request = Publish(
            user, record["channel"], record["message"], reply=record.get("reply", 0), secret=secret
        )
    else:
        request = Send(
            user, record["receiver"], record["message"], reply=record.get("reply", 0), secret=secret
        )
    body = request_codec.write(request, clock=0, timestamp=0.0, id=record["id"])
    if isinstance(refusal := request_codec.read(body).request, Refusal):
        raise refusal
    landmark = None
    if "landmark" in record:
        kind, name, seq, id_ = record["landmark"]
        landmark = StreamKind(kind), str(name), int(seq), str(id_)
    return OutboxEntry(record["id"], request, landmark)
