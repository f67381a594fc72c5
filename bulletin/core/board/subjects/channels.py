"""The kinds of channels, and their titles."""

from collections.abc import Set as AbstractSet
from typing import Final

from bulletin.core.board.settings import (
    ANNOUNCING,
    CLOSURES,
    FOR_EVERYBODY,
    GROUP,
    INVITE_ONLY,
    JOINING,
    OWNER,
    POLICY,
    PRIVATE,
    REMOVED,
    ROLE,
    SPACE,
    SPACE_TITLE,
    TITLE,
)
from bulletin.core.board.settings_store import SettingsStore
from bulletin.core.board.subjects.guests import Guests
from bulletin.core.board.subjects.roles import Roles
from bulletin.core.board.subjects.spaces import Spaces
from bulletin.core.board.text.lookalikes import LookalikeIndex


class Channels:
    """Also keeps the index of ``lookalikes`` current with the titles."""

    def __init__(
        self, store: SettingsStore, spaces: Spaces, roles: Roles, guests: Guests, lookalikes: LookalikeIndex
    ) -> None:
        self._store, self._spaces, self._roles, self._lookalikes = store, spaces, roles, lookalikes
        self._guests: Final = guests
        self._deleted: Final = store.by_subject(REMOVED)
        self.public: Final[set[str]] = set()
        self.joinable: Final[set[str]] = set()
        """The public channels that people join; see :mod:`bulletin.core.board.access.joinable`."""
        self.has_joining = False
        self.ownerless: Final[set[str]] = set()
        """The private channels without an owner, except group conversations. A space counts once."""
        self._titles: Final[dict[str, str]] = {}
        self._channels_by_title: Final[dict[str, str]] = {}
        """Both have only the titles that are unique on the board: of spaces, and of channels outside them."""
        for setting in TITLE, SPACE_TITLE, SPACE:
            store.watch(setting, self._index_title)
        # At startup, `BoardState` classifies each channel once.
        for flag in PRIVATE, REMOVED, GROUP, FOR_EVERYBODY:
            store.watch(flag, self.classify, replays=False)
        store.watch(SPACE, self.classify, replays=False)
        store.watch(ROLE, self._index_role, replays=False)
        store.watch(JOINING, self._index_joining)
        store.watch(POLICY, self._index_joining, replays=False)

    def is_deleted(self, channel: str) -> bool:
        """Return whether a channel was deleted.

        Its stream is kept, so that a new channel of the same name continues the post numbering.
        """
        return channel in self._deleted

    def exists(self, name: str) -> bool:
        """Return whether a name is a channel's. One in the trash counts, and a deleted one doesn't."""
        return name in self.public or name in self._store.by_subject(PRIVATE)

    def is_for_announcements(self, channel: str) -> bool:
        return any(channel in self._store.by_subject(setting) for setting in ANNOUNCING)

    def restricts_posting(self, channel: str) -> bool:
        """Return whether a closure of a channel stops only posts."""
        return any(
            closure.only_posts and channel in self._store.by_subject(setting)
            for setting, closure in CLOSURES.items()
        )

    def readable_by(self, user: str) -> frozenset[str]:
        """Return the names of the public channels, unless the user is a guest, and of those with a role."""
        public = () if user in self._guests.names else self.public
        return frozenset((*public, *self._roles.channels_of(user)))

    def by_title(self, title: str) -> str | None:
        return self._channels_by_title.get(title)

    def ownerless_at(self, time: float) -> set[str]:
        """Return `ownerless`, and the private channels whose owners are all guests whose access has ended."""
        ended = {user for user in self._guests.ends if self._guests.has_ended(user, time)}
        return self.ownerless | self.owned_only_by(ended)

    def owned_only_by(self, users: AbstractSet[str]) -> set[str]:
        """Return the spaces and private channels that have owners, all of whom are among these users."""
        roles = self._roles
        owned = {name for user in users for name in roles.rosters[user] if roles.role_in(name, user) == OWNER}
        return {
            name
            for name in owned - self.public
            if not self._store.get(GROUP, name)
            and all(user in users for user, role in roles.roles_in(name).items() if role == OWNER)
        }

    def classify(self, channel: str, *_change: object) -> None:
        """Update whether a channel is in `public`, `joinable` and `ownerless`.

        A change of a setting calls this. Call it for a new channel too, since that may have no settings.
        """
        self.public.discard(channel)
        self.joinable.discard(channel)
        self.ownerless.discard(channel)
        if self.is_deleted(channel) or self._store.get(GROUP, channel):
            return
        if channel not in self._store.by_subject(PRIVATE):
            self.public.add(channel)
            if self.has_joining and channel not in self._store.by_subject(FOR_EVERYBODY):
                self.joinable.add(channel)
        elif (
            self._spaces.roster_of(channel) == channel
            and OWNER not in self._roles.stored_roles_in(channel).values()
        ):
            self.ownerless.add(channel)

    def _index_joining(self, *_change: object) -> None:
        self.has_joining = bool(self._store.get(JOINING)) and self._store.get(POLICY) == INVITE_ONLY
        self.joinable.clear()
        if self.has_joining:
            self.joinable.update(self.public.difference(self._store.by_subject(FOR_EVERYBODY)))

    def _index_role(self, channel: str, _user: str, old: str | None, new: str | None) -> None:
        if OWNER in (old, new):
            self.classify(channel)

    def _index_title(self, channel: str, *_change: object) -> None:
        """Index a space's own title, but not those of its channels, since thousands share one title."""
        new = self._store.get(SPACE_TITLE if self._spaces.space_of(channel) else TITLE, channel)
        if (old := self._titles.pop(channel, None)) is not None:
            self._lookalikes.remove(old, channel)
            self._channels_by_title.pop(old, None)
        if new is not None:
            self._titles[channel], self._channels_by_title[new] = new, channel
            self._lookalikes.add(new, channel)
