"""Spaces: their channels and join links, and what is archived with them."""

from collections.abc import Iterable
from typing import Final

from bulletin.core.board.setting_values import StoredJoinLink
from bulletin.core.board.settings import (
    ARCHIVED,
    BARRED,
    ISSUED_LINK,
    JOIN_LINK,
    SHARED_IN_SPACE,
    SPACE,
    SPACE_TITLE,
)
from bulletin.core.board.settings_store import SettingsStore
from bulletin.core.board.subjects.multimap import Multimap


class Spaces:
    """A space has the name of its first channel."""

    def __init__(self, store: SettingsStore) -> None:
        self._store: Final = store
        self._space_by_channel: Final[dict[str, str]] = {}
        self.channels: Final[Multimap[str, str]] = Multimap()
        """By space. The first channel is included."""
        self.space_by_link: Final[dict[str, str]] = {}
        """Includes the links that have expired or were revoked."""
        self.links_by_creator: Final[Multimap[str, str]] = Multimap()
        self.barring: Final[Multimap[str, str]] = Multimap()
        """By user, the spaces from which somebody else removed them."""
        self.archived: Final[set[str]] = set()
        """All archived channels of the board, including those that are archived only with their space."""
        store.watch(SPACE, self.channels.index_by_value)
        store.watch(SPACE, self._index_channel)
        store.watch(ARCHIVED, lambda channel, *_: self._update_archived([channel, *self.channels[channel]]))
        store.watch(BARRED, self.barring.index_by_key)
        store.watch(JOIN_LINK, self._index_link)
        store.watch(ISSUED_LINK, self._index_issued_link)

    def is_archived(self, channel: str) -> bool:
        return channel in self.archived

    def space_of(self, channel: str) -> str:
        """Return a channel's space, or an empty string if it has none."""
        return self._space_by_channel.get(channel, "")

    def spaces_of(self, channels: Iterable[str]) -> dict[str, str]:
        """Return the space of each of these channels that has one."""
        spaces = self._space_by_channel
        return {channel: spaces[channel] for channel in channels if channel in spaces}

    def is_space(self, name: str) -> bool:
        return name in self.channels

    def space_label(self, space: str) -> str:
        return self._store.get(SPACE_TITLE, space) or space

    def roster_of(self, channel: str) -> str:
        """Return the channel that stores this one's roles and mutes: its space, or else itself."""
        return self._space_by_channel.get(channel, channel)

    def sharing_roster(self, channel: str) -> list[str]:
        """Return all channels of a channel's space, sorted, or only itself if it has no space."""
        return sorted(self.channels[self.roster_of(channel)]) or [channel]

    def is_roster_shared(self, channel: str) -> bool:
        """Return whether other channels depend on this one's roster."""
        return len(self.channels[channel]) > 1

    def channels_affected(self, setting: str, channel: str) -> list[str]:
        """Return the channels whose readers see a change of this channel's setting."""
        return self.sharing_roster(channel) if setting in SHARED_IN_SPACE else [channel]

    def _index_channel(self, channel: str, _which: str, _old: object, space: str | None) -> None:
        if space:
            self._space_by_channel[channel] = space
        else:
            self._space_by_channel.pop(channel, None)
        self._update_archived([channel])

    def _index_link(
        self, _space: str, id_: str, old: StoredJoinLink | None, new: StoredJoinLink | None
    ) -> None:
        if old:
            self.links_by_creator.remove(old.creator, id_)
        if new:
            self.links_by_creator.add(new.creator, id_)

    def _index_issued_link(self, space: str, id_: str, old: object, new: object) -> None:
        if new:
            self.space_by_link[id_] = space
        elif old:
            del self.space_by_link[id_]

    def _update_archived(self, channels: Iterable[str]) -> None:
        marked = self._store.by_subject(ARCHIVED)
        for channel in channels:
            is_archived = channel in marked or self.roster_of(channel) in marked
            (self.archived.add if is_archived else self.archived.discard)(channel)
