"""A post on its way to scripts' event streams. They all share one object, so it is encoded once."""

from functools import cached_property
from typing import Any, Final

from bulletin.core.board.model import StreamKind
from bulletin.core.client.streams import Stream
from bulletin.core.operations.english import with_english_names
from bulletin.roles.web.streams import encode_event


class PostEvent:
    """A new or changed post.

    :param fields: the post's flat fields.
    """

    def __init__(self, fields: dict[str, Any], *, is_new: bool) -> None:
        self._fields: Final = fields
        self.is_new: Final = is_new
        self.is_in_channel: Final = "channel" in fields
        kind = StreamKind.CHANNEL if self.is_in_channel else StreamKind.INBOX
        self.stream: Final = Stream(kind, fields["topic"])
        self.seq: Final[int] = fields["seq"]

    @cached_property
    def encoded(self) -> bytes:
        """The event of ``/api/events``, or nothing for an imported post, which is no news."""
        if self.is_new and self._fields.get("imported"):
            return b""
        return encode_event("post" if self.is_new else "changed", with_english_names(self._fields))
