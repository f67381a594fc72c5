"""Decides who may hear of something: anybody at the proxy, or which listeners of a ``changes`` request."""

from collections.abc import Iterable, Sequence, Set as AbstractSet
from functools import cached_property
from itertools import chain, compress, count, filterfalse
from typing import Final

from bulletin.core.board.access.permissions import is_free_name, is_private, is_read_restricted
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.commands import token_id
from bulletin.core.board.settings import ADMINISTRATOR, INVITE_ONLY
from bulletin.core.board.state import BoardState
from bulletin.core.operations.feed import NAME_PREFIX

Audience = tuple[int, ...] | None
"""The positions of some listeners in the request, or None for all who are admitted."""


class Strangers:
    """Decides what publications may name. Subscribers are unauthenticated, so they count as strangers."""

    def __init__(self, board: BoardState) -> None:
        self._board: Final = board
        self.hear_of_people: Final = board.settings.policy != INVITE_ONLY

    def hear_of_person(self, user: str) -> bool:
        return self.hear_of_people and self._board.names.is_listed(user)

    def hear_of_stream(self, name: str) -> bool:
        """Return whether a channel or an inbox may be named. A deleted channel may have been private."""
        board = self._board
        if not (board.has_channel(name) or board.has_user(name)):
            return False
        return not is_read_restricted(board.settings, board.streams.by_name[name].kind, name)


class Listeners:
    """The listeners of one request, with their permissions at one moment.

    :param credentials: for each listener a token, or a name without a password after :data:`NAME_PREFIX`.
    :param time: the board's time, by which tokens expire.
    """

    def __init__(self, settings: BoardSettings, credentials: Sequence[str], time: float) -> None:
        self._settings: Final = settings
        self.users: Final = tuple(
            [
                self._admit_name(one.removeprefix(NAME_PREFIX))
                if one.startswith(NAME_PREFIX)
                else settings.logins.login_owner(token_id(one), time)
                for one in credentials
            ]
        )
        """The name of each listener, which may be empty; or None if the listener is refused."""
        self._positions: Final[dict[str, list[int]]] = {}
        """A name with a password is here only by its token, so a position has all permissions of its name."""
        self._readers: Final[dict[str, Audience]] = {}
        """The audiences of the channels that were asked for, unless all listeners can read them."""
        for position, user in enumerate(self.users):
            if user is not None:
                self._positions.setdefault(user, []).append(position)
        self.guests: Final = frozenset(
            settings.guests.names.intersection(self._positions) if settings.guests.names else ()
        )
        self._members: Final = self._positions.keys() - self.guests if self.guests else self._positions.keys()

    def _admit_name(self, name: str) -> str | None:
        is_admitted = self._settings.policy != INVITE_ONLY and is_free_name(self._settings, name)
        return name if is_admitted else None

    def __bool__(self) -> bool:
        return bool(self._positions)

    def __contains__(self, user: str) -> bool:
        return user in self._positions

    def of_users(self, users: Iterable[str]) -> tuple[int, ...]:
        names = frozenset(users)
        if len(names) > len(self.users) // 8:  # One pass over all listeners is then faster than sorting.
            return tuple(compress(count(), map(names.__contains__, self.users)))
        return tuple(sorted(chain.from_iterable(filter(None, map(self._positions.get, names)))))

    @cached_property
    def of_guests(self) -> tuple[int, ...]:
        return self.of_users(self.guests)

    @cached_property
    def of_members(self) -> Audience:
        """The listeners who aren't guests. Events about the whole board are only for them."""
        return self.of_users(self._members) if self.guests else None

    @cached_property
    def of_those_who_list_all(self) -> Audience:
        """The listeners who may know the name of a private channel without being in it."""
        if self._settings.policy == INVITE_ONLY:
            return self.of_users(self._settings.get_all(ADMINISTRATOR))
        return None

    def without(self, audience: Audience, excluded: Iterable[int] | None) -> tuple[int, ...]:
        """Return the listeners who are in one audience, but not in another."""
        if excluded is None:
            return ()
        positions = range(len(self.users)) if audience is None else audience
        return tuple(filterfalse(set(excluded).__contains__, positions))

    def readers_of(self, channel: str) -> AbstractSet[str]:
        """Return the names of the listeners who may read a channel."""
        # An intersection iterates over the smaller side, which for a page that catches up is one name.
        roles = self._settings.roles.roles_in(channel).keys()
        if is_private(self._settings, channel):
            return roles & self._positions.keys()
        guests = self.guests and roles & self.guests
        return self._members | guests if guests else self._members

    def of_channel(self, channel: str) -> Audience:
        """Return the listeners who may read a channel."""
        if not (self.guests or is_private(self._settings, channel)):
            return None
        if channel not in self._readers:
            self._readers[channel] = self.of_users(self.readers_of(channel))
        return self._readers[channel]
