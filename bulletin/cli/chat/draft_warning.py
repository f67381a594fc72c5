"""Warns, while the user is still typing, that ``@all`` will notify nobody."""

from contextlib import suppress

from bulletin.cli.chat.renderer import Row, Style
from bulletin.cli.chat.retrying_client import RetryingClient
from bulletin.cli.post_warnings import ALL_DENIED
from bulletin.client.connection import NoAnswer, Refused
from bulletin.core.board.text.names import has_everyone_word
from bulletin.core.formatting.mentions import find_mentions
from bulletin.runtime.escape import escape_controls


class DraftWarning:
    """Asks the board for the permission once, when a mention of everyone appears in the input line."""

    def __init__(self, board: RetryingClient) -> None:
        self._board = board
        self._channel: str | None = None
        """The channel whose readers the input line mentions, or None."""
        self._is_denied = False

    def update(self, channel: str | None, text: str) -> None:
        """Check the input line, which would be posted in ``channel``."""
        is_post = has_everyone_word(text) and not text.startswith("/")
        if not (is_post and find_mentions(text, self._board.names.mention_index()).everyone):
            channel = None
        if channel != self._channel:
            self._channel, self._is_denied = channel, False
            if channel is not None:
                self._board.start(self._ask(channel))

    async def _ask(self, channel: str) -> None:
        with suppress(Refused, NoAnswer):  # the warning after posting remains
            settings = await self._board.settings(channel)
            if channel == self._channel:
                self._is_denied = settings.get("pode_todos") is False
                self._board.renderer.redraw()

    def rows(self) -> list[Row]:
        """Return the rows to show above the prompt."""
        if self._channel is None or not self._is_denied:
            return []
        text = self._board.renderer.translate(ALL_DENIED, channel=escape_controls(self._channel))
        return [((Style.WAITING, text),)]
