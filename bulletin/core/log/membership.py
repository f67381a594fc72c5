"""Which servers take part in the log, and which of them vote.

The founding document names the first ones: it has the same bytes on every server, and counts as entry 1 of the log.  Each later roster is
the body of an entry: the whole roster, not a change.

A roster without voters means that the log is in etcd, not on the servers (:mod:`bulletin.core.etcd`).
"""

from collections.abc import Iterable
from typing import Final, Self

import attrs
import msgpack

from bulletin.core.limits import (
    CHANNELS_MAX,
    ENDPOINT_BYTES_MAX,
    MEMBERS_MAX,
    NAME_BYTES_MAX,
    RANK_MAX,
    USERS_MAX,
)
from bulletin.core.value import value

FORMAT: Final = 1
FOUNDING_INDEX: Final = 1
FOUNDING_TERM: Final = 1
ID_BYTES: Final = 16
NUMBER_MAX: Final = 2**53
"""The largest number in a document."""


@value
class Seat:
    """One server of the cluster.

    :param member: the random id on its disk, 16 bytes: its identity.
    :param name: its label, unique among the members.
    :param endpoint: what its peers connect to, a ZeroMQ endpoint.
    :param rank: 1, 2, 3, …: a server with a larger rank stands for election sooner.  Half of
        :data:`~bulletin.core.limits.RANK_MAX` at most, so that later names get larger ones.
    """

    member: bytes
    name: str
    endpoint: str
    rank: int

    def plausible(self) -> bool:
        """Whether each field is of its kind and within its bounds."""
        return (
            _is_id(self.member)
            and _is_name(self.name)
            and _is_text(self.endpoint, ENDPOINT_BYTES_MAX)
            and _is_number(self.rank, 1, RANK_MAX // 2)
        )


@value
class FoundingDocument:
    """The first servers, and the limits that are part of the replicated state.

    :param cluster: the cluster's random id, 16 bytes.
    :param members: sorted by rank.
    :param users_max: users that the board registers at most.
    :param channels_max: channels that the board creates at most.
    """

    cluster: bytes
    members: tuple[Seat, ...]
    users_max: int = USERS_MAX
    channels_max: int = CHANNELS_MAX
    epoch: int = 1
    group: int = 0

    def encode(self) -> bytes:
        members = [[m.member, m.name, m.endpoint, m.rank] for m in self.members]
        packed: bytes = msgpack.packb(
            [FORMAT, self.cluster, self.epoch, self.group, members, self.users_max, self.channels_max]
        )
        return packed

    @classmethod
    def decode(cls, data: bytes) -> Self:
        """A document from its bytes.

        :raises ValueError: for anything that :meth:`encode` would not have written.
        """
        try:
            format_, cluster, epoch, group, members, users_max, channels_max = msgpack.unpackb(
                data, max_array_len=256, max_map_len=0, max_ext_len=0
            )
            document = cls(
                cluster=cluster,
                members=tuple(Seat(*member) for member in members),
                users_max=users_max,
                channels_max=channels_max,
                epoch=epoch,
                group=group,
            )
            if format_ != FORMAT or not document._plausible() or document.encode() != data:
                raise ValueError("the founding document is not one of this version")
        except (TypeError, ValueError, msgpack.UnpackException) as error:
            raise ValueError(f"the founding document is damaged: {error}") from error
        return document

    def _plausible(self) -> bool:
        members = self.members
        return (
            _is_id(self.cluster)
            and 0 < len(members) <= MEMBERS_MAX
            and all(member.plausible() for member in members)
            and all(len(set(column)) == len(members) for column in zip(*map(_unique, members), strict=True))
            and all(_is_number(value, 1) for value in (self.users_max, self.channels_max, self.epoch))
            and _is_number(self.group, 0)
        )


def _unique(member: Seat) -> tuple[bytes, str, int]:
    """The fields that differ between any two members."""
    return member.member, member.name, member.rank


def _is_id(value: object) -> bool:
    return type(value) is bytes and len(value) == ID_BYTES


def _is_text(value: object, bytes_max: int) -> bool:
    return type(value) is str and len(value.encode()) <= bytes_max


def _is_name(value: object) -> bool:
    return _is_text(value, NAME_BYTES_MAX) and value != ""


def _is_number(value: object, least: int, largest: int = NUMBER_MAX) -> bool:
    return type(value) is int and least <= value <= largest


@value
class Roster:
    """The servers of a cluster.

    :param voters: elect the leader, and commit by a majority.  If etcd has the log, there are none.
    :param others: have the whole log as well, and serve requests, but have no vote.
    """

    voters: tuple[Seat, ...]
    others: tuple[Seat, ...] = ()

    @classmethod
    def of(cls, document: FoundingDocument) -> Self:
        """The first roster of a cluster: all founders vote."""
        return cls(document.members)

    @classmethod
    def at(cls, document: FoundingDocument, encoded: bytes) -> Self:
        """The roster that was stored as these bytes.  Empty bytes stand for the first one.

        :raises ValueError: as :meth:`decode`.
        """
        return cls.decode(encoded) if encoded else cls.of(document)

    @property
    def members(self) -> tuple[Seat, ...]:
        return self.voters + self.others

    def find(self, member: bytes) -> Seat | None:
        return next((one for one in self.members if one.member == member), None)

    def votes(self, member: bytes) -> bool:
        return any(one.member == member for one in self.voters)

    def with_server(self, member: Seat, *, votes: bool = False) -> Self:
        """The roster with this server added, or replaced if it was there before."""
        rest = self.without(member.member)
        if votes:
            return attrs.evolve(rest, voters=(*rest.voters, member))
        return attrs.evolve(rest, others=(*rest.others, member))

    def without(self, member: bytes) -> Self:
        return attrs.evolve(self, voters=_without(self.voters, member), others=_without(self.others, member))

    def encode(self) -> bytes:
        packed: bytes = msgpack.packb(
            [FORMAT, *([_row(one) for one in part] for part in (self.voters, self.others))]
        )
        return packed

    @classmethod
    def decode(cls, data: bytes) -> Self:
        """A roster from its bytes.

        :raises ValueError: for anything that :meth:`encode` would not have written.
        """
        try:
            format_, voters, others = msgpack.unpackb(
                data, max_array_len=MEMBERS_MAX, max_map_len=0, max_ext_len=0
            )
            roster = cls(tuple(Seat(*row) for row in voters), tuple(Seat(*row) for row in others))
            if format_ != FORMAT or not roster._plausible() or roster.encode() != data:
                raise ValueError("it is not one of this version")
        except (TypeError, ValueError, msgpack.UnpackException) as error:
            raise ValueError(f"The list of servers is damaged: {error}") from error
        return roster

    def _plausible(self) -> bool:
        members = self.members
        return (
            len(members) <= MEMBERS_MAX
            and all(member.plausible() for member in members)
            and len({member.member for member in members}) == len(members)
        )


def may_follow(old: Roster, new: Roster) -> bool:
    """Whether a roster may replace another one in a single change.

    At most one voter is added or removed, so each majority before the change shares a server with each majority after it.
    """
    before, after = ({voter.member for voter in roster.voters} for roster in (old, new))
    return len(before ^ after) <= 1 and bool(after)


def _without(members: Iterable[Seat], member: bytes) -> tuple[Seat, ...]:
    return tuple(one for one in members if one.member != member)


def _row(member: Seat) -> tuple[bytes, str, str, int]:
    return member.member, member.name, member.endpoint, member.rank
