"""Lets the methods of `Board` take ``SPACE/TITLE`` in place of a channel's name."""

from functools import partial
from typing import Any, Final

import attrs

from bulletin.client.connection import Refused
from bulletin.client.outages import retry_in_handler
from bulletin.client.space_names import fetch_space_names, is_valid_name
from bulletin.client.trash import TrashOperations
from bulletin.core.board.model import StreamKind
from bulletin.core.board.reading.history import PageQuery
from bulletin.core.board.setting_rules import Key
from bulletin.core.board.settings import RULES
from bulletin.core.errors import Code, Refusal
from bulletin.core.operations.basics import CreateChannel, History
from bulletin.core.operations.replies import PublishedPage
from bulletin.core.operations.settings import SetSetting
from bulletin.core.operations.table import ReadLevel
from bulletin.i18n import UserError


def _channel_attribute(request: Any) -> str:
    """Return the attribute with which a request may name an existing channel, or an empty string."""
    if isinstance(request, CreateChannel) or getattr(request, "inbox", False):
        return ""
    if isinstance(request, PageQuery) and request.kind is not StreamKind.CHANNEL:
        return ""
    if isinstance(request, SetSetting) and request.what in RULES and RULES[request.what].key is Key.CHANNEL:
        return "which"
    return "stream" if hasattr(request, "stream") else "channel"


class ChannelPaths:
    """Resolves paths before a request is sent. The board would remember a refusal under the request's id.

    A path is looked up every time, because titles change, and a new channel's exact name must win.
    """

    def __init__(self, board: TrashOperations) -> None:
        self._board: Final = board
        self.exact_names: Final[set[str]] = set()
        """The existing channels that have a slash in their own names. They need no further lookup."""
        self.latest: Final[dict[str, str]] = {}
        """The channel that each path meant when it was last used."""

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

        :raises Refused: the path is ambiguous.
        """
        if "/" not in name or name in self.exact_names or self._board.link.caller.token is None:
            return name
        channel = None
        if await self._is_unknown(name, level):
            try:
                channel = (
                    await fetch_space_names(self._board, name, local=level is ReadLevel.LOCAL)
                ).resolve(name)
            except UserError as ambiguous:
                refused = Refused(Refusal(Code.NO_SUCH_CHANNEL, "canal"), "", name)
                refused.add_note(f"Name: {name!r}")
                refused.add_note(f"Candidates: {ambiguous.values['names']}")
                raise refused from None
        if channel is None:
            self.latest.pop(name, None)
            return name
        self.latest[name] = channel
        return channel

    async def _is_unknown(self, name: str, level: ReadLevel) -> bool:
        """Return whether no channel has exactly this name, not even one that the user can't read."""
        if not is_valid_name(name):
            return True
        link, probe = (
            self._board.link,
            History(level, PageQuery(StreamKind.CHANNEL, name, None, None, None, 1)),
        )
        try:
            await retry_in_handler(link, partial(link.ask, probe, PublishedPage))
        except Refused as refused:
            if refused.refusal.retry_after is not None:
                raise
            return refused.refusal.code is Code.NO_SUCH_CHANNEL  # The request itself reports anything else.
        self.exact_names.add(name)
        return False
