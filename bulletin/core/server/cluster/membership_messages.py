"""The requests about the membership that administrators send to the leader, and its answers."""

from enum import StrEnum
from typing import Annotated, Final

from bulletin.core.board.text.validation import Text
from bulletin.core.clocks import SECONDS_MAX
from bulletin.core.limits import CLOCK_MAX, ENDPOINT_BYTES_MAX, KIB, MEMBERS_MAX, NAME_BYTES_MAX
from bulletin.core.log.membership import ID_BYTES
from bulletin.core.value_class import value
from bulletin.core.wire.fields import (
    FLAG,
    Field,
    Integer,
    MessageCodec,
    Octets,
    OneOf,
    Real,
    list_of,
    object_list_field,
)

MESSAGE_BYTES_MAX: Final = 64 * KIB

FILES_LISTED_MAX: Final = 20

LOCATION_BYTES_MAX: Final = 512

_MEMBER: Final = Field("membro", Octets(ID_BYTES, ID_BYTES))


@value
class ListServers:
    """A request for the list of members."""


@value
class ChangeVoter:
    """A request to promote or demote a server. Repeat it until the outcome is :attr:`VoterChangeOutcome.DONE`.

    :param pins: whether to pin the server in the same log entry.
    """

    member: Annotated[bytes, _MEMBER]
    votes: Annotated[bool, Field("vota", FLAG)]
    pins: Annotated[bool, Field("fixa", FLAG)] = False


@value
class ReserveNumber:
    """A request for a server number that no other request gets. Repeat it until it is answered with one.

    :param request: a random id, the same in each repetition.
    :param above: the highest number known to be in use.
    """

    request: Annotated[bytes, Field("id", Octets(ID_BYTES, ID_BYTES))]
    above: Annotated[int, Field("acima", Integer(0, 2**31))]


@value
class FinishUpgrade:
    """A request to raise the board's level although the upgrade is held. Repeat it until it is done."""


@value
class NumberReserved:
    """The answer to :class:`ReserveNumber`, once the reservation is committed."""

    number: Annotated[int, Field("numero", Integer(1, CLOCK_MAX))]


@value
class ServerRow:
    """A member as the leader sees it.

    :param endpoint: its endpoint according to the membership.
    :param behind: the number of log entries that it lacks.
    :param silent: the seconds since it last answered the leader.
    :param files_missing: the number of files that it lacks in whole or in part, or -1 if it has not reported.
    :param files_location: the shared store in which it has reported to keep files, or empty.
    """

    member: Annotated[bytes, _MEMBER]
    name: Annotated[str, Field("name", Text(NAME_BYTES_MAX))]
    endpoint: Annotated[str, Field("endereco", Text(ENDPOINT_BYTES_MAX), "")]
    votes: Annotated[bool, Field("vota", FLAG)]
    leads: Annotated[bool, Field("lidera", FLAG)]
    behind: Annotated[int, Field("atraso", Integer(0, CLOCK_MAX))]
    silent: Annotated[float, Field("calado", Real(0.0, SECONDS_MAX))]
    files_missing: Annotated[int, Field("faltam", Integer(-1, CLOCK_MAX), -1)] = -1
    files_location: Annotated[bytes, Field("local", Octets(0, LOCATION_BYTES_MAX), b"")] = b""


@value
class FileAtRisk:
    """An attachment that has fewer complete copies than a quorum.

    :param stream: the channel or inbox of its post, or the owner of a profile photo, whose ``seq`` is 0.
    """

    stream: Annotated[str, Field("canal", Text(NAME_BYTES_MAX))]
    seq: Annotated[int, Field("seq", Integer(0, CLOCK_MAX))]
    copies: Annotated[int, Field("copias", Integer(0, MEMBERS_MAX))]


@value
class ServerList:
    """The list of all members, voters first.

    :param files_at_risk: the number of attachments that have fewer copies than a quorum.
    :param examples: those of them with the fewest copies.
    :param placed: the names of the machines' servers that are not pinned, once the membership is committed and
        the leader has no vote to move.
    :param pinned: the names of those that are pinned, under the same condition.
    :param foreign_claim: the URL of the claim to the S3 store if another copy of the board holds it, or empty.
    """

    rows: Annotated[tuple[ServerRow, ...], object_list_field("servidores", ServerRow, MEMBERS_MAX)]
    files_at_risk: Annotated[int, Field("em_risco", Integer(0, CLOCK_MAX), 0)] = 0
    examples: Annotated[
        tuple[FileAtRisk, ...], object_list_field("exemplos", FileAtRisk, FILES_LISTED_MAX)
    ] = ()
    placed: Annotated[tuple[str, ...], Field("colocados", list_of(Text(NAME_BYTES_MAX)), ())] = ()
    pinned: Annotated[tuple[str, ...], Field("fixos", list_of(Text(NAME_BYTES_MAX)), ())] = ()
    foreign_claim: Annotated[bytes, Field("posse_alheia", Octets(0, 4 * KIB), b"")] = b""


class VoterChangeOutcome(StrEnum):
    """The result of a :class:`ChangeVoter`."""

    DONE = "done"
    WAIT = "wait"
    """The change is in progress, and the request should be repeated."""
    BEHIND = "behind"
    """The change must wait until the new voters have caught up with the log and the files."""
    SILENT = "silent"
    """The server can't be promoted because it is unresponsive."""
    MAJORITY = "majority"
    """The responsive servers would not be a quorum after the change."""
    NO_VOTES = "no votes"
    """The log is in etcd, so no server votes."""
    UNKNOWN = "unknown"
    """There is no such server."""
    NO_LEADER = "no leader"
    """The board has no leader. Retry, or start more servers."""


@value
class VoterChangeReply:
    """The result of promoting or demoting a voter.

    It also replaces the answer to another request that can't be answered yet.
    """

    outcome: Annotated[VoterChangeOutcome, Field("resultado", OneOf(VoterChangeOutcome))]


Question = ListServers | ChangeVoter | ReserveNumber | FinishUpgrade
Answer = ServerList | VoterChangeReply | NumberReserved

QUESTIONS: Final = MessageCodec[Question](
    {"list": ListServers, "vote": ChangeVoter, "number": ReserveNumber, "finish": FinishUpgrade},
    bytes_max=MESSAGE_BYTES_MAX,
)
ANSWERS: Final = MessageCodec[Answer](
    {"list": ServerList, "vote": VoterChangeReply, "number": NumberReserved}, bytes_max=MESSAGE_BYTES_MAX
)
