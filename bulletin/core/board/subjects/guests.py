"""Which users are guests, and until when. :mod:`bulletin.core.board.access.guests` has their rules."""

from typing import Final

from bulletin.core.board.settings import (
    ADMINISTRATOR,
    BOT,
    GUEST,
    GUEST_LINK,
    GUEST_UNTIL,
    INVITE_ONLY,
    LINK,
    MAY_INVITE,
    POLICY,
    REMOVED,
)
from bulletin.core.board.settings_store import SettingsStore
from bulletin.core.board.subjects.bots import Bots


class Guests:
    """A bot is a guest if its owner is, and has the same end."""

    def __init__(self, store: SettingsStore, bots: Bots) -> None:
        self._store, self._bots = store, bots
        self._marked: Final = store.by_subject(GUEST)
        self.ends: Final = store.by_subject(GUEST_UNTIL)
        """Usually empty, which spares the check of a token a call."""
        self.names: Final[set[str]] = set()
        """The guests and their bots. It is empty unless the board is invite-only: anybody can join another."""
        store.watch(POLICY, self._index_all)
        store.watch(GUEST, self._index_account, replays=False)
        store.watch(BOT, self._index_account, replays=False)
        store.watch(ADMINISTRATOR, lambda _subject, user, _old, new: self._promote(user, new), replays=False)
        store.watch(MAY_INVITE, lambda user, _which, _old, new: self._promote(user, new), replays=False)
        store.watch(GUEST, self._remove_end, replays=False)
        store.watch(LINK, lambda _subject, id_, _old, _new: store.discard(GUEST_LINK, "", id_), replays=False)
        store.watch(REMOVED, self._remove_from_links, replays=False)

    def is_marked(self, user: str) -> bool:
        """Return whether a user would be a guest on an invite-only board."""
        return bool(self._marked) and self._bots.account_of(user) in self._marked

    def end_of(self, user: str) -> float:
        """Return when a user's access ends, or 0. That holds under every policy, since roles stay."""
        return self._store.get(GUEST_UNTIL, self._bots.account_of(user)) or 0.0

    def has_ended(self, user: str, time: float) -> bool:
        return 0 < self.end_of(user) <= time

    def _index_all(self, *_change: object) -> None:
        self.names.clear()
        if self._store.get(POLICY) == INVITE_ONLY:
            self.names.update(*map(self._bots.with_bots, self._marked))

    def _index_account(self, user: str, *_change: object) -> None:
        is_guest = self.is_marked(user) and self._store.get(POLICY) == INVITE_ONLY
        (self.names.update if is_guest else self.names.difference_update)(self._bots.with_bots(user))

    def _promote(self, user: str, role: object) -> None:
        """Make a new administrator or teacher a member. ``set`` refuses guests, but a setup link doesn't."""
        if role:
            self._store.discard(GUEST, user)

    def _remove_end(self, user: str, _which: str, _old: object, new: object) -> None:
        if new is None:
            self._store.discard(GUEST_UNTIL, user)

    def _remove_from_links(self, channel: str, _which: str, _old: object, is_deleted: object) -> None:
        """Keep an invitation from opening the next channel of a deleted one's name."""
        for id_, invitation in sorted(self._store.get_all(GUEST_LINK).items()) if is_deleted else ():
            if channel in invitation.channels:
                others = [name for name in invitation.channels if name != channel]
                self._store.set(GUEST_LINK, "", id_, invitation._replace(channels=others))
