"""The channels that are in the trash, or whose permanent deletion has begun."""

from typing import Final

from bulletin.core.board.settings import DELETING, TRASHED
from bulletin.core.board.settings_store import SettingsStore
from bulletin.core.board.subjects.spaces import Spaces
from bulletin.core.errors import Code, Reason, Refusal


class Trash:
    """Such a channel is *hidden*: it exists, but is private, archived, unlisted and without members."""

    def __init__(self, store: SettingsStore, spaces: Spaces) -> None:
        self._spaces: Final = spaces
        self._trashed: Final = store.by_subject(TRASHED)
        self._deleting: Final = store.by_subject(DELETING)
        self.hidden: Final[set[str]] = set()
        """Includes all channels of a trashed space."""
        store.watch(TRASHED, self._index)
        store.watch(DELETING, self._index)

    def is_deleting(self, channel: str) -> bool:
        return channel in self._deleting

    def covered_by(self, name: str) -> list[str]:
        """Return a space's channels in sorted order, or else only the channel ``name``."""
        return sorted(self._spaces.channels[name]) or [name]

    def reason_for(self, channel: str) -> Reason | None:
        """Return why a channel is hidden, or None if it isn't."""
        if channel not in self.hidden:
            return None
        return Reason.BEING_DELETED if channel in self._deleting else Reason.IN_TRASH

    def check_not_hidden(self, channel: str, field: str, code: Code = Code.FORBIDDEN) -> None:
        if channel in self.hidden:
            raise Refusal(code, field, self.reason_for(channel))

    def _index(self, name: str, *_change: object) -> None:
        # A hidden channel leaves its space only when it is deleted, and `DELETING` is removed after `SPACE`.
        for channel in self.covered_by(name):
            is_trashed = channel in self._trashed or self._spaces.roster_of(channel) in self._trashed
            (self.hidden.add if is_trashed or channel in self._deleting else self.hidden.discard)(channel)
