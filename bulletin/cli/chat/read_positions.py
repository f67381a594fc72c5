"""Keeps a chat session's read positions, and merges them with the board's."""

from contextlib import suppress

from bulletin.cli.chat.retrying_client import RetryingClient
from bulletin.cli.outage_notice import is_transient
from bulletin.client.connection import NoAnswer, Refused
from bulletin.core.board.handlers.read_positions import Position
from bulletin.core.board.settings import NOTIFY_NONE
from bulletin.core.errors import Code
from bulletin.core.operations.channel_replies import ConversationState


class ReadPositions:
    """The position in each channel, and with each conversation partner. Without a password, none is saved."""

    def __init__(self, board: RetryingClient) -> None:
        self._board = board
        self._known: dict[str, Position] = {}
        self._unsaved: set[str] = set()
        self._held: set[str] = set()
        """The conversations that were marked as unread. They stay so until the user returns to them."""
        self._resumed: set[str] = set()
        """Those to which the user has returned since the last load. An earlier mark doesn't hold them."""
        self._counted: tuple[ConversationState, ...] = ()

    def seq(self, name: str) -> int | None:
        return self._known[name].seq if name in self._known else None

    def advance(self, name: str, seq: int) -> None:
        generation, read = self._known.get(name, (0, 0))
        if seq > read and name not in self._held:
            self._known[name] = Position(generation, seq)
            self._unsaved.add(name)

    def hold(self, name: str) -> None:
        self._held.add(name)
        self._resumed.discard(name)
        self._unsaved.discard(name)
        self._known.pop(name, None)

    def resume(self, name: str) -> None:
        self._held.discard(name)
        self._resumed.add(name)

    def clear(self) -> None:
        for each in (self._known, self._unsaved, self._held, self._resumed):
            each.clear()

    async def load(self) -> None:
        """Have the board count, and merge its positions into this session's. Scripts get none.

        This is among the board's most expensive reads, so never call it for each conversation.
        """
        if not self._board.is_interactive:
            return
        try:
            state = await self._board.unread_state({name: self._known[name] for name in self._unsaved})
        except Refused as refused:
            if refused.refusal.code is not Code.NO_SUCH_USER:
                raise
            self._counted = ()  # the board has lost its history
            return
        self._counted = state.conversations or ()
        for each in self._counted:
            position, known = Position(each.generation, each.read), self._known.get(each.name)
            if (
                known is not None
                and position.generation > known.generation
                and each.name not in self._resumed
            ):
                self.hold(each.name)
            self._known[each.name] = max(position, known or position)
        self._resumed.clear()

    async def unread_counts(self) -> dict[str, int]:
        """Count again, and return `last_counts`."""
        await self.load()
        return self.last_counts()

    def last_counts(self) -> dict[str, int]:
        """Return the number of unread posts at the last load, in each channel that has any and is not muted."""
        levels = self._board.renderer.notification_levels
        channels = (each for each in self._counted if each.count and not each.private)
        return {each.name: each.count for each in channels if levels.get(each.name) != NOTIFY_NONE}

    async def save(self) -> None:
        """Send the changed positions. After a failure, the next call sends the rest."""
        if (
            self._board.is_interactive
            and self._board.renderer.is_authenticated
            and (self._unsaved or self._resumed)
        ):
            with suppress(NoAnswer, Refused):
                await self.load()
                await self._save({name: self._known[name] for name in sorted(self._unsaved)})

    async def _save(self, positions: dict[str, Position]) -> None:
        try:
            await self._board.save_positions(positions)
        except Refused as refused:
            if is_transient(refused.refusal):
                raise
            if len(positions) > 1:  # The board may lack room for a new one, which must not cost the others.
                for name, position in positions.items():
                    await self._save({name: position})
        self._unsaved -= {name for name, position in positions.items() if self._known.get(name) == position}
