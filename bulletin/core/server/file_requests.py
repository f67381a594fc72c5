"""The steps of the requests that upload and download files.

If the user may not write, the leader proposes an upload first, and stores the blobs only if it is a retry of
an accepted one. That command never adds a piece: if the permission has arrived meanwhile, it gets
``tempo_esgotado``, and the retry takes the usual steps.
"""

from base64 import b64encode
from collections.abc import Callable
from functools import partial

import attrs

from bulletin.core.board.access.permissions import check_permission
from bulletin.core.board.access.quotas import WARNING_FRACTION, bytes_in_trash, bytes_used, quota_of
from bulletin.core.board.commands import AuthMethod, Findings
from bulletin.core.board.content.attachments import (
    blob_hash,
    file_stream_name,
    piece_count,
    referenced_hash,
    references_to,
    split_pieces,
)
from bulletin.core.board.gates import REVISION_OF_LEVEL
from bulletin.core.board.handlers.uploads import UPLOAD, UploadPiece
from bulletin.core.board.model import StreamKind
from bulletin.core.board.reading.history import PageQuery
from bulletin.core.board.settings import FILE
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.errors import Code, Refusal
from bulletin.core.operations.basics import History
from bulletin.core.operations.files import Download, Upload
from bulletin.core.operations.replies import FileRead, PieceStored, Result
from bulletin.core.operations.table import ReadLevel
from bulletin.core.server.features import Features, RequestContext
from bulletin.core.server.request_steps import Read, Request, Step
from bulletin.core.server.writing.post_inspection import read_for_write
from bulletin.core.wire.envelope import Encoding


@attrs.frozen
class ReplicateBlobs(Step[Callable[[], bool]]):
    """A step that brings blobs onto a quorum. Its result is a function that tells whether they are still safe there.

    :param contents: maps hashes to contents.
    """

    contents: dict[bytes, bytes]


@attrs.frozen
class LoadBlobs(Step[dict[bytes, bytes]]):
    """A step that reads blobs, fetching from peers what this server lacks. It returns those that it found."""

    hashes: list[bytes]


async def upload(context: RequestContext, operation: Upload) -> Result:
    """Store consecutive pieces of a file."""
    request, settings = context.request, context.board.settings
    code = check_permission(
        settings, UPLOAD, operation.user, request.auth_method, operation.file, context.time()
    )
    seems_permitted = code is None  # as far as this server has applied the log
    pieces = split_pieces(operation.content())
    hashes = [blob_hash(piece) for piece in pieces]
    draft = UPLOAD.draft(operation.file, UploadPiece(operation.number, operation.size), references_to(hashes))
    if not seems_permitted:
        # Get the refusal before an outsider's bytes reach any disk. A retry may still get its original answer.
        await context.propose(draft, findings=Findings(lacks_blobs=True))
    try:
        is_durable = await ReplicateBlobs(dict(zip(hashes, pieces, strict=True)))
    except Refusal as refusal:
        # If the command above succeeded, an earlier attempt is in the log.
        raise attrs.evolve(refusal, definite=refusal.definite and seems_permitted) from None
    if await _contradicts_stored(request, operation, hashes, context.board):
        request.finding = Refusal(Code.NO_SUCH_FILE, "arquivo")  # clients then start over with a new id
    try:
        result = await context.propose(draft)
    except Refusal as refusal:
        if refusal.code is not Code.NO_SPACE:
            raise
        used, quota, in_trash = _quota_usage(context)
        raise attrs.evolve(refusal, quota=(used, quota), quota_in_trash=in_trash) from None
    if not is_durable():
        # The commit took very long, or the voters are changing. A retry stores the blobs again.
        raise request.refusal(Code.TIMED_OUT, had_no_effect=False)
    assert isinstance(result, PieceStored)
    if result.pieces >= piece_count(operation.size) and request.auth_method is AuthMethod.TOKEN:
        used, quota, in_trash = _quota_usage(context)
        if used >= quota * WARNING_FRACTION:
            return PieceStored(result.pieces, used, quota, in_trash)
    return result


def _quota_usage(context: RequestContext) -> tuple[int, int, int]:
    """Return the uploader's bytes in use, their quota, and their bytes in the trash."""
    request, settings = context.request, context.board.settings
    owner = request.user if request.auth_method in (AuthMethod.TOKEN, AuthMethod.ADMINISTRATOR) else ""
    quota = quota_of(settings, owner, REVISION_OF_LEVEL[context.board.level])
    return bytes_used(settings, owner), quota, bytes_in_trash(settings, owner)


async def _contradicts_stored(
    request: Request, operation: Upload, hashes: list[bytes], board: StateMachine
) -> bool:
    """Return whether resent pieces differ from the stored ones, as when the file has changed in between."""
    name, stored = file_stream_name(operation.file), board.settings.get(FILE, operation.file)
    # An attached file can't change, and a comparison would let others confirm a guess of its content.
    if stored is None or stored.stream or board.streams.by_name[name].seq < operation.number:
        return False
    query = PageQuery(StreamKind.FILE, name, None, operation.number - 1, None, len(hashes))
    page = await read_for_write(request, History(ReadLevel.LINEARIZABLE, query))
    return any(referenced_hash(post.message) != hashes[post.seq - operation.number] for post in page.posts)


async def download(board_id: Callable[[], str], context: RequestContext, operation: Download) -> Result:
    """Read the next pieces of a file."""
    request = context.request
    listing = await Read(operation)
    assert isinstance(listing, FileRead)
    listing = attrs.evolve(listing, board=board_id())
    # A file gets its name and type when its post is sent. Until then, only the scheduled post has them.
    if entry := context.board.settings.waiting.attachment(request.user, operation.file):
        _, name, type_, *_ = entry
        listing = attrs.evolve(listing, name=name, type=type_)
    if not listing.pieces:
        return listing
    hashes = [hash_ for piece in listing.pieces if (hash_ := referenced_hash(str(piece))) is not None]
    assert len(hashes) == len(listing.pieces), "the store converts inline pieces before they can be read"
    found = await LoadBlobs(hashes)
    if not found.keys() >= set(hashes):
        raise request.refusal(Code.TIMED_OUT)
    if operation.binary and request.incoming.header.encoding is Encoding.MSGPACK:
        return attrs.evolve(listing, pieces=tuple(found[hash_] for hash_ in hashes))
    return attrs.evolve(listing, pieces=tuple(b64encode(found[hash_]).decode() for hash_ in hashes))


def register(features: Features, board_id: Callable[[], str]) -> None:
    features.handle(Upload, upload)
    features.handle(Download, partial(download, board_id), for_guests=True)
