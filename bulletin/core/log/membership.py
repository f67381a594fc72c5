"""Cluster membership: which servers replicate the log, and which of them are voters.

The bootstrap document lists the initial members. It is byte for byte the same on every server, and counts as
entry 1 of the log. Each later membership is stored whole in a log entry, not as a difference.

A membership without voters means that the log is in etcd, not on the servers; see :mod:`bulletin.core.etcd`.
"""

from collections.abc import Iterable
from typing import Final, Self

import attrs
import msgpack

from bulletin.core.levels import FIRST_LEVEL, NEWEST_LEVEL
from bulletin.core.limits import (
    CHANNELS_MAX,
    ENDPOINT_BYTES_MAX,
    MEMBERS_MAX,
    NAME_BYTES_MAX,
    RANK_MAX,
    USERS_MAX,
)
from bulletin.core.value_class import value

FORMAT: Final = 1
BOOTSTRAP_INDEX: Final = 1
BOOTSTRAP_TERM: Final = 1
RECOVERED_EPOCH: Final = 2
ID_BYTES: Final = 16
NUMBER_MAX: Final = 2**53
"""The largest number allowed in a bootstrap document."""


@value
class Member:
    """One server in the cluster's membership.

    :param id: the server's identity: 16 random bytes that are stored in its data directory.
    :param name: the server's label, unique among the members.
    :param endpoint: the ZeroMQ endpoint that its peers connect to.
    :param rank: counts from 1; a server with a higher rank stands for election sooner. It is at most half of
        :data:`~bulletin.core.limits.RANK_MAX`, which leaves higher ranks for servers that register later.
    """

    id: bytes
    name: str
    endpoint: str
    rank: int

    def is_valid(self) -> bool:
        """Return whether every field has the right type and is within its limits."""
        return (
            _is_id(self.id)
            and _is_name(self.name)
            and _is_text(self.endpoint, ENDPOINT_BYTES_MAX)
            and _is_number(self.rank, 1, RANK_MAX // 2)
        )


@value
class BootstrapDocument:
    """The initial members of a cluster, and the limits that are part of the replicated state.

    :param cluster: the cluster's id, 16 random bytes.
    :param members: the initial members, sorted by rank.
    :param users_max: the maximum number of users on the board.
    :param channels_max: the maximum number of channels on the board.
    :param epoch: `RECOVERED_EPOCH` if the board was rescued or restored. Before level 19, it was always 1.
    :param level: the level at which the board began (:mod:`bulletin.core.levels`).
    """

    cluster: bytes
    members: tuple[Member, ...]
    users_max: int = USERS_MAX
    channels_max: int = CHANNELS_MAX
    epoch: int = 1
    group: int = 0
    level: int = FIRST_LEVEL

    def encode(self) -> bytes:
        members = [[m.id, m.name, m.endpoint, m.rank] for m in self.members]
        fields = [FORMAT, self.cluster, self.epoch, self.group, members, self.users_max, self.channels_max]
        packed: bytes = msgpack.packb(fields if self.level == FIRST_LEVEL else [*fields, self.level])
        return packed

    @classmethod
    def decode(cls, data: bytes) -> Self:
        """Decode and validate a bootstrap document.

        :raises ValueError: :meth:`encode` would not have produced these bytes.
        """
        try:
            format_, cluster, epoch, group, members, users_max, channels_max, *level = msgpack.unpackb(
                data, max_array_len=256, max_map_len=0, max_ext_len=0
            )
            document = cls(
                cluster=cluster,
                members=tuple(Member(*member) for member in members),
                users_max=users_max,
                channels_max=channels_max,
                epoch=epoch,
                group=group,
                level=level[0] if level else FIRST_LEVEL,
            )
            if format_ != FORMAT or not document._is_valid() or document.encode() != data:
                raise ValueError("the bootstrap document has an unsupported format")
        except (TypeError, ValueError, msgpack.UnpackException) as error:
            raise ValueError(f"the bootstrap document is damaged: {error}") from error
        return document

    def _is_valid(self) -> bool:
        members = self.members
        return (
            _is_id(self.cluster)
            and 0 < len(members) <= MEMBERS_MAX
            and all(member.is_valid() for member in members)
            and all(
                len(set(column)) == len(members) for column in zip(*map(_unique_fields, members), strict=True)
            )
            and all(_is_number(value, 1) for value in (self.users_max, self.channels_max, self.epoch))
            and _is_number(self.group, 0)
            and _is_number(self.level, FIRST_LEVEL, NEWEST_LEVEL)
        )


def _unique_fields(member: Member) -> tuple[bytes, str, int]:
    """Return the fields that must be unique among the members."""
    return member.id, member.name, member.rank


def _is_id(value: object) -> bool:
    return type(value) is bytes and len(value) == ID_BYTES


def _is_text(value: object, bytes_max: int) -> bool:
    return type(value) is str and len(value.encode()) <= bytes_max


def _is_name(value: object) -> bool:
    return _is_text(value, NAME_BYTES_MAX) and value != ""


def _is_number(value: object, minimum: int, maximum: int = NUMBER_MAX) -> bool:
    return type(value) is int and minimum <= value <= maximum


@value
class Membership:
    """The members of a cluster.

    :param voters: the members that elect the leader and form quorums. There are none if the log is in etcd.
    :param learners: the learners, which replicate the whole log and serve requests, but don't vote.
    :param pinned: the names of the servers whose vote an administrator has set, sorted. The leader's placement
        of votes leaves them alone.
    :param last_number: the highest server number that was reserved for a new machine, or 0.
    """

    voters: tuple[Member, ...]
    learners: tuple[Member, ...] = ()
    pinned: tuple[str, ...] = ()
    last_number: int = 0

    @classmethod
    def initial(cls, document: BootstrapDocument) -> Self:
        """Return a cluster's initial membership, in which every member is a voter."""
        return cls(document.members)

    @classmethod
    def from_stored(cls, document: BootstrapDocument, encoded: bytes) -> Self:
        """Decode a stored membership. Empty bytes stand for the initial membership.

        :raises ValueError: the bytes are not a valid membership.
        """
        return cls.decode(encoded) if encoded else cls.initial(document)

    @property
    def members(self) -> tuple[Member, ...]:
        return self.voters + self.learners

    def find(self, member_id: bytes) -> Member | None:
        return next((member for member in self.members if member.id == member_id), None)

    def is_voter(self, member_id: bytes) -> bool:
        return any(member.id == member_id for member in self.voters)

    def with_member(self, member: Member, *, as_voter: bool = False) -> Self:
        """Return a copy with this member added, replacing any member with the same id."""
        rest = self.without(member.id)
        if as_voter:
            return attrs.evolve(rest, voters=(*rest.voters, member))
        return attrs.evolve(rest, learners=(*rest.learners, member))

    def without(self, member_id: bytes) -> Self:
        return attrs.evolve(
            self, voters=_without(self.voters, member_id), learners=_without(self.learners, member_id)
        )

    def with_pin(self, name: str) -> Self:
        """Return a copy in which this server is pinned. At the limit, the pins of former members are dropped."""
        pinned = {*self.pinned, name}
        if len(pinned) > MEMBERS_MAX:
            pinned &= {member.name for member in self.members}
        return attrs.evolve(self, pinned=tuple(sorted(pinned)))

    def encode(self) -> bytes:
        rows = ([_row(member) for member in part] for part in (self.voters, self.learners))
        # Stored memberships without these fields must keep their bytes, which are part of the state's digest.
        decisions = (self.pinned, self.last_number) if self.pinned or self.last_number else ()
        packed: bytes = msgpack.packb([FORMAT, *rows, *decisions])
        return packed

    @classmethod
    def decode(cls, data: bytes) -> Self:
        """Decode and validate a membership.

        :raises ValueError: :meth:`encode` would not have produced these bytes.
        """
        try:
            format_, voters, others, *decisions = msgpack.unpackb(
                data, max_array_len=MEMBERS_MAX, max_map_len=0, max_ext_len=0
            )
            pinned, last_number = decisions or ((), 0)
            voters, others = (tuple(Member(*row) for row in part) for part in (voters, others))
            membership = cls(voters, others, tuple(pinned), last_number)
            if format_ != FORMAT or not membership._is_valid() or membership.encode() != data:
                raise ValueError("unsupported format")
        except (TypeError, ValueError, msgpack.UnpackException) as error:
            raise ValueError(f"The list of servers is damaged: {error}") from error
        return membership

    def _is_valid(self) -> bool:
        members = self.members
        return (
            len(members) <= MEMBERS_MAX
            and all(map(_is_name, self.pinned))
            and _is_number(self.last_number, 0)
            and all(member.is_valid() for member in members)
            and len({member.id for member in members}) == len(members)
        )


def is_safe_change(old: Membership, new: Membership) -> bool:
    """Return whether ``new`` may replace ``old`` in a single membership change.

    At most one voter may be added or removed, so that every old quorum overlaps every new quorum.
    """
    before, after = ({voter.id for voter in membership.voters} for membership in (old, new))
    return len(before ^ after) <= 1 and bool(after)


def _without(members: Iterable[Member], member_id: bytes) -> tuple[Member, ...]:
    return tuple(member for member in members if member.id != member_id)


def _row(member: Member) -> tuple[bytes, str, str, int]:
    return member.id, member.name, member.endpoint, member.rank
