"""Requests that upload and download files, and the attachments of a post."""

from base64 import b64decode
from typing import Annotated, Any, Final

import attrs

from bulletin.core.board.command_rules import Draft
from bulletin.core.board.commands import is_file_id
from bulletin.core.board.content.attachments import piece_count
from bulletin.core.board.handlers import uploads
from bulletin.core.board.text import validation
from bulletin.core.errors import Code, Reason, Refusal, Subject
from bulletin.core.limits import (
    CLOCK_MAX,
    FILE_NAME_BYTES_MAX,
    FILES_PER_POST,
    PIECE_BYTES,
)
from bulletin.core.operations import budgets
from bulletin.core.operations.replies import (
    FileRead,
    Noted,
    PieceStored,
)
from bulletin.core.operations.request_fields import (
    OPTIONAL_USER,
    SINCE,
    USER,
    is_true,
    number_field,
)
from bulletin.core.operations.table import Query, Reply_co, Tariff, Write, operation
from bulletin.core.value_class import value
from bulletin.core.wire.fields import (
    Field,
    Fields,
    from_fields,
    list_of,
    object_of,
    string,
    text_or_bytes,
    to_fields,
)
from bulletin.core.wire.pacing import CHUNK_PIECES_MAX, DOWNLOAD_PIECES, DOWNLOAD_PIECES_MAX

PIXELS_MAX: Final = 1_000_000
"""Maximum width or height that a post may declare for an image."""

UNKNOWN_TYPE: Final = "application/octet-stream"

MEDIA_TYPE_BYTES_MAX: Final = 128
"""Maximum length of a media type. Those of office documents have up to 80 bytes."""


def hex_id(raw: object, field: str) -> str:
    """Validate an id of 32 hexadecimal digits."""
    if not is_file_id(raw):
        raise Refusal(Code.INVALID_FIELD, field, Reason.WRONG_TYPE)
    return str(raw)


def _media_type(raw: object, field: str) -> str:
    text = string(raw, field)
    validation.check_length(text, MEDIA_TYPE_BYTES_MAX, field)
    if not (text.isascii() and text.isprintable()):
        raise Refusal(Code.INVALID_FIELD, field, Reason.UNKNOWN_VALUE)
    return text


def _files(raw: object, field: str) -> tuple[Attachment, ...]:
    if not isinstance(raw, list) or len(raw) > FILES_PER_POST:
        raise Refusal(Code.INVALID_FIELD, field, Reason.OUT_OF_RANGE)
    return tuple(map(_check_description, list_of(object_of(Attachment))(raw, field)))


def _check_description(file: Attachment) -> Attachment:
    if validation.is_blank(file.description):  # It would leave a picture without a name.
        return attrs.evolve(file, description="")
    room = FILE_NAME_BYTES_MAX - len(file.name.encode())
    check = validation.Text(room, forbidden=validation.CONTROL_IN_TEXT, subject=Subject.DESCRIPTION)
    check(file.description, "descricao")
    return file


@value
class Attachment:
    """An uploaded file that a request attaches to its post.

    :param description: plain text for people who can't see or hear the file.
    """

    id: Annotated[str, Field("id", hex_id)]
    name: Annotated[str, Field("nome name", validation.file_name)]
    type: Annotated[str, Field("tipo type", _media_type, UNKNOWN_TYPE)]
    width: Annotated[int, number_field("largura width", 0, PIXELS_MAX, 0)] = 0
    height: Annotated[int, number_field("altura height", 0, PIXELS_MAX, 0)] = 0
    description: Annotated[str, Field("descricao description", string, "")] = ""

    def entry(self) -> list[Any]:
        """Return its form in a command. An empty description is omitted."""
        entry = [self.id, self.name, self.type, self.width, self.height]
        return [*entry, self.description] if self.description else entry


class WriteWithFiles(Write[Reply_co]):
    """Base class of the requests that post attachments."""

    __slots__ = ()

    files: tuple[Attachment, ...]


_FILE: Final = Field("arquivo file", hex_id)
FILES: Final = Field("arquivos files", _files, (), pack=lambda files: [to_fields(file) for file in files])


def _read_upload(fields: Fields) -> Upload:
    """Read an upload request, and check the length of its data.

    Every piece but the last must have the full size, so that a piece's offset follows from its number.
    """
    request = from_fields(Upload, fields)
    try:
        length = len(request.content())
    except ValueError:
        raise Refusal(Code.INVALID_FIELD, "dados", Reason.WRONG_TYPE) from None
    pieces = min(piece_count(length), CHUNK_PIECES_MAX if isinstance(request.data, bytes) else 1)
    if length != min(pieces * PIECE_BYTES, request.size - (request.number - 1) * PIECE_BYTES):
        raise Refusal(Code.INVALID_FIELD, "dados", Reason.OUT_OF_RANGE)
    return request


@operation("guardar arquivo", "upload", budget=budgets.WRITE, read=_read_upload, has_steps=True)
@value
class Upload(Write[PieceStored]):
    """A request to store pieces of a file (see :mod:`bulletin.core.board.content.attachments`).

    :param size: the size of the whole file, in bytes.
    :param number: the first piece's number, starting at 1.
    :param data: one piece in base64, or the bytes of up to ``CHUNK_PIECES_MAX`` consecutive pieces.
    """

    tariff = Tariff.FILE

    user: Annotated[str, USER]
    file: Annotated[str, _FILE]
    size: Annotated[int, number_field("tamanho size", 0, CLOCK_MAX, required=True)]
    number: Annotated[int, number_field("parte part", 1, CLOCK_MAX, required=True)]
    data: Annotated[str | bytes, Field("dados data", text_or_bytes, "")] = ""

    def content(self) -> bytes:
        """Return the uploaded bytes.

        :raises ValueError: the data is not valid base64.
        """
        return self.data if isinstance(self.data, bytes) else b64decode(self.data, validate=True)


@operation("cancelar arquivo", "cancel_upload", budget=budgets.WRITE)
@value
class CancelUpload(Write[Noted]):
    """A request to remove a file that is not attached to a post, and free its space."""

    user: Annotated[str, USER]
    file: Annotated[str, _FILE]

    def draft(self) -> Draft:
        return uploads.CANCEL_UPLOAD.draft(self.file, None)


@operation("ler arquivo", "download", budget=budgets.PIECES)
@value
class Download(Query[FileRead]):
    """A request for the next pieces of a file, after the piece number ``since``.

    :param binary: whether a MessagePack reply should have bytes instead of base64.
    :param limit: the maximum number of pieces in the reply.
    """

    tariff = Tariff.FILE

    user: Annotated[str, OPTIONAL_USER]
    file: Annotated[str, _FILE]
    since: Annotated[int | None, SINCE] = None
    binary: Annotated[bool, Field("binario binary", is_true, default=False)] = False
    limit: Annotated[int, number_field("limite limit", 1, DOWNLOAD_PIECES_MAX, DOWNLOAD_PIECES)] = (
        DOWNLOAD_PIECES
    )
