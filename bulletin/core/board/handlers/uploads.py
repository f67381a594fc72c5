"""The commands that upload and remove files."""

from collections.abc import Iterable
from typing import Final

import attrs

from bulletin.core.board.access.quotas import bytes_used, quota_of
from bulletin.core.board.access.shares import check_room
from bulletin.core.board.actor import Actor
from bulletin.core.board.capacity import file_usage
from bulletin.core.board.change_rules import ChangeRule, SettingChange, on_change
from bulletin.core.board.command_rules import BOARD, Access, CommandRule, anybody
from bulletin.core.board.commands import Command, Payload
from bulletin.core.board.content.attachments import (
    file_stream_name,
    held_stream_name,
    piece_count,
    split_references,
)
from bulletin.core.board.gates import Gate
from bulletin.core.board.model import Post, StreamHead, StreamKind
from bulletin.core.board.results import AtPost
from bulletin.core.board.setting_values import StoredFile
from bulletin.core.board.settings import FILE, FILE_SIZE_LIMIT, STORE_CLAIM
from bulletin.core.board.state import BoardState
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.value_class import value

CLAIM_TOKENS_MAX: Final = 16
"""The board also knows earlier tokens of its claim: a deposed leader's write may reach the store late."""

UPLOAD_IDLE_SECONDS: Final = 30.0
"""How long an unfinished upload must be idle before it may be deleted to make room for a new one.

Changing this value requires a new gate, because old log entries must keep their
results when they are replayed.
"""

DRAFT_IDLE_SECONDS: Final = 600.0
"""How long a fully uploaded file that no post uses is kept before a new upload may evict it.

This is long because the uploader may still be typing the post that will attach the file.
"""


@value
class UploadPiece(Payload):
    """The payload of a command that stores one piece of an upload.

    :param number: the piece's number, starting at 1.
    :param size: the size of the whole file, in bytes.
    """

    number: int
    size: int


def _upload(board: BoardState, actor: Actor, command: Command, piece: UploadPiece) -> Post | AtPost:
    if actor.findings.lacks_blobs:
        raise Refusal(Code.TIMED_OUT)  # causes a retry, which stores the blobs first
    stream = _accept_piece(board, actor, command.target, piece)
    last, already_stored = None, stream.seq + 1 - piece.number
    for text in split_references(command.message)[already_stored:]:
        last = board.append(actor, attrs.evolve(command, message=text), stream)
    return last or AtPost(stream.seq)


UPLOAD: Final = CommandRule(
    kind=7, payload=UploadPiece, handler=_upload,
    applies_to=BOARD, needs=Access.NONE, who=anybody, when_muted=False, for_guests=True,
    keeps_refused_text=True,  # its text is only a list of hashes
)  # fmt: skip


def _accept_piece(board: BoardState, actor: Actor, file: str, piece: UploadPiece) -> StreamHead:
    """Validate a piece of an upload, and return the file's stream. The first piece creates the stream."""
    settings, name = board.settings, file_stream_name(file)
    stream = board.streams.by_name.get(name)
    if stream is not None:
        stored = settings.get(FILE, file)
        if (
            stored is None
            or stored.is_held
            or (stored.owner, stored.size) != (actor.owner, piece.size)
            or piece.number > stream.seq + 1
        ):
            raise Refusal(Code.NO_SUCH_FILE, "arquivo")
        return stream
    if piece.number > 1:
        raise Refusal(Code.NO_SUCH_FILE, "arquivo")
    if piece.size > settings.get_or_default(FILE_SIZE_LIMIT):
        raise Refusal(Code.TOO_LARGE, "tamanho", Reason.FILE_TOO_LARGE)
    used, space = bytes_used(settings, actor.owner), quota_of(settings, actor.owner, actor.revision)
    shortfall = used + piece.size - space
    evicted = (
        _choose_evictions(board, actor, shortfall)
        if shortfall > 0 and actor.revision >= Gate.IDLE_UPLOADS_EVICTED
        else []
    )
    if shortfall > 0 and not evicted:
        raise Refusal(Code.NO_SPACE, "tamanho")
    file_usage(board.streams, settings).check("arquivo")
    check_room(settings, actor, "arquivo")
    for id_ in evicted:
        drop_file(board, id_)
    board.create_stream(StreamKind.FILE, name, actor.position)
    settings.set(FILE, file, "", StoredFile(actor.owner, piece.size, actor.time))
    return board.streams.by_name[name]


def _choose_evictions(board: BoardState, actor: Actor, shortfall: int) -> list[str]:
    """Return the ids of the user's idle uploads that should be deleted to free ``shortfall`` bytes.

    Unfinished uploads are chosen before complete ones, and within each group the longest idle first. The
    list is empty if deleting all idle uploads would not free enough.
    """
    idle = []
    for id_ in board.settings.files.evictable.get(actor.owner, ()):
        stored, pieces = board.settings.get(FILE, id_), board.streams.by_name[file_stream_name(id_)]
        assert stored is not None
        is_complete = pieces.seq >= piece_count(stored.size)
        idle_at = pieces.received + (DRAFT_IDLE_SECONDS if is_complete else UPLOAD_IDLE_SECONDS)
        if idle_at <= actor.time and id_ not in board.settings.waiting.by_file:
            idle.append((is_complete, pieces.received, id_, stored.size))
    chosen = []
    for _, _, id_, size in sorted(idle):
        chosen.append(id_)
        shortfall -= size
        if shortfall <= 0:
            return chosen
    return []


def _cancel_upload(board: BoardState, actor: Actor, command: Command, _payload: None) -> None:
    """Remove a file that is not attached to a post. Do nothing if the file doesn't exist."""
    stored = board.settings.get(FILE, command.target)
    if stored is None or stored.is_held:  # a refusal would tell the author of a report
        return
    if stored.stream or stored.owner != actor.owner or command.target in board.settings.waiting.by_file:
        raise Refusal(Code.NO_SUCH_FILE, "arquivo")
    drop_file(board, command.target)


CANCEL_UPLOAD: Final[CommandRule[None]] = CommandRule(
    kind=9, payload=None, handler=_cancel_upload,
    applies_to=BOARD, needs=Access.NONE, who=anybody, when_muted=True, for_guests=True,
)  # fmt: skip


def drop_file(board: BoardState, id_: str) -> None:
    board.settings.set(FILE, id_, "", None)
    pieces = board.streams.by_name[file_stream_name(id_)]
    board.mark_purged(pieces, pieces.seq)


def drop_attachment(board: BoardState, id_: str) -> None:
    """Remove a deleted post's file, or hold it while the post has an open or kept report."""
    stored = board.settings.get(FILE, id_)
    assert stored is not None
    if board.settings.reports.open_and_kept(*stored.post):
        board.settings.set(FILE, id_, "", stored._replace(stream=held_stream_name(stored.stream)))
    else:
        drop_file(board, id_)


def release_held_files(board: BoardState, posts: Iterable[tuple[str, int]]) -> None:
    """Remove the held files of those of the posts that have no open or kept report any more."""
    for stream, seq in sorted(posts):
        if not board.settings.reports.open_and_kept(stream, seq):
            for id_ in sorted(board.settings.files.of_post(held_stream_name(stream), seq)):
                drop_file(board, id_)


def _drop_if_unattached(board: BoardState, _actor: Actor, change: SettingChange) -> None:
    settings = board.settings
    if change.subject in settings.files.unattached and change.subject not in settings.waiting.by_file:
        drop_file(board, change.subject)


on_change(FILE, ChangeRule(handler=_drop_if_unattached))


def _add_claim_tokens(board: BoardState, _actor: Actor, change: SettingChange) -> None:
    tokens = [*(STORE_CLAIM.decode(change.value) or ()), *(board.settings.get(STORE_CLAIM) or ())]
    board.settings.set(STORE_CLAIM, "", "", list(dict.fromkeys(tokens))[:CLAIM_TOKENS_MAX])


on_change(STORE_CLAIM, ChangeRule(handler=_add_claim_tokens))
