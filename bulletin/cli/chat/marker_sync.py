"""Sends read markers to the board, and learns which ones the user's other devices have set."""

from bulletin.client.api import Board
from bulletin.client.connection import Refused
from bulletin.core.board.settings import READ_MARKER
from bulletin.core.errors import Code
from bulletin.core.wire.feed import Changes, ListChanges
from bulletin.core.wire.replies import Noted
from bulletin.core.wire.requests import ReadLevel, SetSetting


class MarkerSync:
    """Uses the change feed, because reading a post and then marking it as unread leaves the stored marker as it was."""

    def __init__(self, board: Board) -> None:
        self._board = board
        self._cursor = ""
        self._sent: dict[str, int] = {}
        """This session's own markers that the feed has yet to report."""

    async def save(self, name: str, seq: int) -> None:
        """Raise the marker of a channel or a conversation partner."""
        self._sent[name] = seq
        await self._board.ask(
            SetSetting(self._board.user, READ_MARKER, "", name, seq, only_higher=True), Noted
        )

    async def set_elsewhere(self) -> dict[str, int]:
        """Return the markers that were set since the last call, other than by `save`."""
        cursor = self._cursor
        try:
            changes = await self._board.ask(
                ListChanges(ReadLevel.LINEARIZABLE, self._board.user, cursor, only_read=True), Changes
            )
        except Refused as refused:
            if refused.refusal.code is not Code.UNKNOWN_OPERATION:
                raise
            return {}  # an older board has no feed
        if cursor != self._cursor:
            return {}  # a concurrent call has reported them
        self._cursor = changes.cursor
        events = (event for delivery in changes.deliveries for event in delivery.events)
        markers = {event["conversation"]: event["seq"] for event in events if event["event"] == "read"}
        for name, _ in markers.items() & self._sent.items():
            del markers[name], self._sent[name]
        return markers
