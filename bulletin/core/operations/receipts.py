"""The query for the read receipts of an announcement, and its result."""

from typing import Annotated, Final

from bulletin.core.board.text import validation
from bulletin.core.limits import USERS_MAX
from bulletin.core.operations import budgets
from bulletin.core.operations.channels import ChannelQuery
from bulletin.core.operations.replies import Reply
from bulletin.core.operations.request_fields import SEQ
from bulletin.core.operations.table import operation
from bulletin.core.value_class import value
from bulletin.core.wire.fields import Field, Integer, list_of

_NAMES: Final = list_of(validation.name)


@value
class SeenBy(Reply):
    """How many of a channel's ordinary members have seen a post. Bots are not counted.

    :param unseen: those who haven't.
    :param joined_later: those who got access after the post. Their reading is not counted or revealed.
    """

    seen: Annotated[int, Field("seen", Integer(0, USERS_MAX))]
    unseen: Annotated[tuple[str, ...], Field("unseen", _NAMES)]
    joined_later: Annotated[tuple[str, ...], Field("joined_later", _NAMES)]


@operation("visto por", "seen_by", budget=budgets.NAMES)
@value
class ShowSeenBy(ChannelQuery[SeenBy]):
    """A moderator's request for who has not reached a post of a private announcement channel."""

    seq: Annotated[int, SEQ]
