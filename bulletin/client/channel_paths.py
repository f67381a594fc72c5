"""Lets the methods of `Board` take ``SPACE/TITLE`` in place of a channel's name."""

from typing import Any, Final

import attrs

from bulletin.client.arguments import PermanentName
from bulletin.client.connection import Refused
from bulletin.client.space_names import resolve_path
from bulletin.client.trash import TrashOperations
from bulletin.core.board.model import StreamKind
from bulletin.core.board.reading.history import PageQuery
from bulletin.core.board.setting_rules import Key
from bulletin.core.board.settings import RULES, SPACE_TITLE
from bulletin.core.errors import Code, Refusal
from bulletin.core.operations.basics import History
from bulletin.core.operations.people import SetUp
from bulletin.core.operations.settings import SetSetting
from bulletin.core.operations.table import ReadLevel
from bulletin.i18n import UserError

_AMBIGUOUS: Final = (
    "{channel!r} can mean several channels: {names}. "
    "Use one of these names. If it has a slash, connect with exact=True."
)


def _channel_attribute(request: Any) -> str:
    """Return the attribute with which a request may name a channel by its path, or an empty string."""
    names_space = getattr(request, "whole_space", False) or getattr(request, "what", "") == SPACE_TITLE
    if names_space or isinstance(request, SetUp) or getattr(request, "inbox", False):
        return ""
    if isinstance(request, PageQuery) and request.kind is not StreamKind.CHANNEL:
        return ""
    if isinstance(request, SetSetting) and request.what in RULES and RULES[request.what].key is Key.CHANNEL:
        return "which"
    return "stream" if hasattr(request, "stream") else "channel"


class ChannelPaths:
    """Resolves paths before a request is sent. The board would remember a refusal under the request's id.

    A path is looked up every time, because titles change, and anybody can give it a second reading.
    """

    def __init__(self, board: TrashOperations) -> None:
        self._board: Final = board
        self._latest: Final[dict[str, str]] = {}

    def last_meaning(self, name: str) -> str | None:
        """Return the channel that a path meant when it was last used."""
        return None if isinstance(name, PermanentName) else self._latest.get(name)

    async def resolve_in(self, request: Any) -> Any:
        """Return a request with its path replaced by the channel's name."""
        holder = request.query if isinstance(request, History) else request
        attribute = _channel_attribute(holder)
        name = getattr(holder, attribute, None)
        if not isinstance(name, str) or "/" not in name:
            return request
        level = getattr(request, "level", ReadLevel.LINEARIZABLE)
        holder = attrs.evolve(holder, **{attribute: await self.resolve(name, level)})
        return attrs.evolve(request, query=holder) if isinstance(request, History) else holder

    async def resolve(self, name: str, level: ReadLevel = ReadLevel.LINEARIZABLE) -> str:
        """Return the channel that a path means. Any other name is returned unchanged.

        :raises Refused: the name has several readings.
        """
        if isinstance(name, PermanentName) or "/" not in name or self._board.link.caller.token is None:
            return str(name)
        try:
            channel = await resolve_path(self._board, name, level)
        except UserError as ambiguous:
            refused = Refused(Refusal(Code.INVALID_FIELD, "canal"), name=name)
            refused.args = (_AMBIGUOUS.format(**ambiguous.values),)
            raise refused from None
        if channel is None:
            self._latest.pop(name, None)
            return name
        self._latest[name] = channel
        return channel
