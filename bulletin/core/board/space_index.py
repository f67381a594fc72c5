"""The index of spaces: their channels and join links, and what is archived with them."""

from collections.abc import Iterable
from typing import Any, Final

from bulletin.core.board.rows import SettingRow
from bulletin.core.board.settings import ARCHIVED, ISSUED_LINK, JOIN_LINK, SPACE

SPACE_SETTINGS: Final = frozenset({SPACE, ARCHIVED, ISSUED_LINK, JOIN_LINK})


class SpaceIndex:
    """Derived from the `SPACE_SETTINGS`, whose rows may arrive in any order."""

    def __init__(self) -> None:
        self.space_by_channel: Final[dict[str, str]] = {}
        self.channels_by_space: Final[dict[str, set[str]]] = {}
        """Both include the first channel, whose name is the space's."""
        self.space_by_link: Final[dict[str, str]] = {}
        """Includes the links that have expired or were revoked."""
        self.links_by_creator: Final[dict[str, set[str]]] = {}
        self.archived: Final[set[str]] = set()
        """All archived channels of the board, including those that are archived only with their space."""
        self._directly_archived: Final[set[str]] = set()

    def put(self, row: SettingRow, old: Any) -> None:
        """Update the index for a row that replaces the value ``old``."""
        channel, new = row.subject, row.value
        if row.setting == JOIN_LINK:
            if old:
                _discard(self.links_by_creator, old[0], row.which)
            if new:
                self.links_by_creator.setdefault(new[0], set()).add(row.which)
        elif row.setting == ISSUED_LINK:
            if new:
                self.space_by_link[row.which] = channel
            elif old:
                del self.space_by_link[row.which]
        elif row.setting == SPACE:
            if old:
                del self.space_by_channel[channel]
                _discard(self.channels_by_space, old, channel)
            if new:
                self.space_by_channel[channel] = new
                self.channels_by_space.setdefault(new, set()).add(channel)
            self._update_archived([channel])
        else:
            (self._directly_archived.add if new else self._directly_archived.discard)(channel)
            self._update_archived([channel, *self.channels_by_space.get(channel, ())])

    def _update_archived(self, channels: Iterable[str]) -> None:
        for channel in channels:
            is_active = self._directly_archived.isdisjoint((channel, self.space_by_channel.get(channel)))
            (self.archived.discard if is_active else self.archived.add)(channel)


def _discard(sets: dict[str, set[str]], key: str, item: str) -> None:
    sets[key].discard(item)
    if not sets[key]:
        del sets[key]
