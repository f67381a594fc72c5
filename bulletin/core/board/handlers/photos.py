"""The files of profile photos.

A photo is an attachment without a post, so quotas, replication and backups treat it like any other. The board
never decodes it: the page crops it, and browsers get it only if it is a JPEG.
"""

from typing import Final

from bulletin.core.board.access.profiles import EMPTY_PROFILE
from bulletin.core.board.content.attachments import file_stream_name, piece_count
from bulletin.core.board.handlers.uploads import drop_file
from bulletin.core.board.setting_values import PHOTO_PREFIX
from bulletin.core.board.settings import FILE, PROFILE
from bulletin.core.board.state import BoardState
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import PHOTO_BYTES_MAX

_NAME: Final = "photo.jpg"
_TYPE: Final = "image/jpeg"


def check_photo(board: BoardState, user: str, id_: str) -> None:
    """Refuse a file unless it is the user's photo already, or their own complete upload that nothing uses."""
    stored = board.settings.get(FILE, id_)
    if (
        stored is None
        or stored.owner != user
        or (stored.stream and not stored.is_photo)
        or id_ in board.settings.waiting.by_file
        or board.streams.by_name[file_stream_name(id_)].seq < piece_count(stored.size)
    ):
        raise Refusal(Code.NO_SUCH_FILE, "photo")
    if stored.size > PHOTO_BYTES_MAX:
        raise Refusal(Code.TOO_LARGE, "photo", Reason.PHOTO_TOO_LARGE)


def attach_photo(board: BoardState, user: str, id_: str) -> None:
    stored = board.settings.get(FILE, id_)
    assert stored is not None
    board.settings.set(FILE, id_, "", stored._replace(stream=PHOTO_PREFIX + user, name=_NAME, type=_TYPE))


def drop_former_photos(board: BoardState, user: str) -> None:
    """Remove the user's photos that their profile no longer names. Call it after changing or ending a profile."""
    current = (board.settings.get(PROFILE, user) or EMPTY_PROFILE).photo
    for id_ in sorted(board.settings.files.of_post(PHOTO_PREFIX + user, 0)):
        if id_ != current:
            drop_file(board, id_)
