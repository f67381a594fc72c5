"""The requests about what is in channels: pins, attachments, threads, mentions and unread posts."""

import re
from typing import Annotated, Final

from bulletin.core.board.command_rules import Draft
from bulletin.core.board.handlers import marks
from bulletin.core.board.text import validation
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import CLOCK_MAX, PAGE_POSTS_DEFAULT
from bulletin.core.operations import budgets
from bulletin.core.operations.basics import QUOTES, SKIPS_BULK_DELETED, SUMMARY_FOR, VOTER
from bulletin.core.operations.channel_replies import MentionReport, ReplyCounts, UnreadChannels
from bulletin.core.operations.replies import Amended, PublishedPage
from bulletin.core.operations.request_fields import (
    BEFORE,
    LIMIT,
    OPTIONAL_USER,
    SEQ,
    SINCE,
    is_true,
    multiline,
    number_field,
)
from bulletin.core.operations.table import Query, Reply_co, Write, operation
from bulletin.core.value_class import value
from bulletin.core.wire.fields import Field, of_type

_CHANNEL: Final = Field("canal channel", validation.name)
_READER: Final = Field("user", validation.name)


# Pins, files and threads.


@value
class PostMark(Write[Amended]):
    """Base class of the requests that mark a post of the channel ``stream``, or remove the mark."""

    user: Annotated[str, _READER]
    stream: Annotated[str, _CHANNEL]
    seq: Annotated[int, SEQ]
    removes: Annotated[bool, Field("remover remove", is_true, default=False)] = False


@operation("fixar", "pin", budget=budgets.WRITE)
@value
class PinPost(PostMark):
    """A request to pin a post, or to unpin it."""

    def draft(self) -> Draft:
        return marks.PIN.draft(self.stream, marks.Pin(self.seq, self.removes))


@value
class ChannelQuery(Query[Reply_co]):
    """Base class of the queries about one channel, which everybody who may read it may ask."""

    user: Annotated[str, OPTIONAL_USER]
    channel: Annotated[str, _CHANNEL]


@operation("listar fixados", "pins", budget=budgets.PAGE)
@value
class ListPins(ChannelQuery[PublishedPage]):
    """A request for a channel's pinned posts, the latest pin first."""

    voter: Annotated[str, VOTER] = ""
    summary_for: Annotated[str, SUMMARY_FOR] = ""


@operation("listar arquivos", "files", budget=budgets.PAGE)
@value
class ListFiles(ChannelQuery[PublishedPage]):
    """A request for a channel's posts with attachments, newest first. ``before`` is a Lamport clock.

    :param whole_space: whether to include the other channels of the channel's space.
    :param staff_only: whether to list only the posts of the channel's current staff.
    :param by_staff: whether to list only the posts that were written as staff. It overrides ``staff_only``.
    """

    before: Annotated[int | None, BEFORE] = None
    limit: Annotated[int, LIMIT] = PAGE_POSTS_DEFAULT
    voter: Annotated[str, VOTER] = ""
    summary_for: Annotated[str, SUMMARY_FOR] = ""
    whole_space: Annotated[bool, Field("espaco_inteiro whole_space", is_true, default=False)] = False
    staff_only: Annotated[bool, Field("so_equipe staff_only", is_true, default=False)] = False
    by_staff: Annotated[bool, Field("pela_equipe by_staff", is_true, default=False)] = False


@operation("contar respostas", "reply_counts", budget=budgets.THREAD_SUMMARIES)
@value
class CountReplies(ChannelQuery[ReplyCounts]):
    """A request for the sizes of the threads that begin with a post between ``since`` and ``before``.

    :param up_to: the last ``seq`` to count, for a client that counts later replies from their events.
    """

    since: Annotated[int | None, SINCE] = None
    before: Annotated[int | None, BEFORE] = None
    up_to: Annotated[int | None, number_field("ate_seq up_to", 0, CLOCK_MAX)] = None


@operation("listar respostas", "thread", budget=budgets.PAGE)
@value
class ShowThread(ChannelQuery[PublishedPage]):
    """A request for the thread that contains post ``seq``: oldest first, or with only ``before``, newest first.

    With ``before`` and without ``since``, the newest come first.
    """

    seq: Annotated[int, SEQ]
    since: Annotated[int | None, SINCE] = None
    limit: Annotated[int, LIMIT] = PAGE_POSTS_DEFAULT
    before: Annotated[int | None, BEFORE] = None
    voter: Annotated[str, VOTER] = ""
    with_quotes: Annotated[bool, QUOTES] = False
    summary_for: Annotated[str, SUMMARY_FOR] = ""
    skips_bulk_deleted: Annotated[bool, SKIPS_BULK_DELETED] = False


# Mentions and notifications.


@operation("listar mencoes", "mentions", budget=budgets.PAGE)
@value
class ListMentions(Query[PublishedPage]):
    """A request for the posts that mention a user, reply to them or are in their threads, newest first. ``before`` is a Lamport clock.

    :param with_roots: whether to add excerpts of the first posts of their threads, as ``quoted``.
    """

    user: Annotated[str, OPTIONAL_USER]
    before: Annotated[int | None, BEFORE] = None
    limit: Annotated[int, LIMIT] = PAGE_POSTS_DEFAULT
    voter: Annotated[str, VOTER] = ""
    summary_for: Annotated[str, SUMMARY_FOR] = ""
    with_roots: Annotated[bool, Field("raizes roots", is_true, default=False)] = False


@operation("listar deixadas", "left_posts", budget=budgets.PAGE)
@value
class ListLeftPosts(Query[PublishedPage]):
    """A request for the user's own posts in private channels and groups that they can no longer read, newest first. ``before`` is a Lamport clock."""

    user: Annotated[str, OPTIONAL_USER]
    before: Annotated[int | None, BEFORE] = None
    limit: Annotated[int, LIMIT] = PAGE_POSTS_DEFAULT


POSITIONS_MAX: Final = 2000
POSITION_LINE: Final = re.compile(r"^(-|[0-9]{1,13}) ([0-9]{1,13}) ([0-9]{1,13}) (.+?)\r?$", re.MULTILINE)
"""Positions are lines of a text, since a request can have only about a thousand values."""


def _positions(raw: object, field: str) -> str:
    text = of_type(str, raw, field).strip()
    if text.count("\n") >= POSITIONS_MAX:
        raise Refusal(Code.INVALID_FIELD, field, Reason.TOO_MANY_ITEMS)
    if not all(map(POSITION_LINE.fullmatch, text.split("\n"))):
        raise Refusal(Code.INVALID_FIELD, field, Reason.NOT_DECODABLE)
    return text


POSITIONS: Final = Field("posicoes positions", _positions, "")


@operation("nao lidas", "unread", budget=budgets.UNREAD)
@value
class CountUnread(Query[UnreadChannels]):
    """A request for a user's unread posts and mentions in each channel, or with ``private`` from each sender.

    :param final: whether to return the final counts and read positions of all conversations instead.
    :param positions: with ``final``, read positions that the board lacks. Each is a line
        ``THREAD GENERATION SEQ NAME``, in which the thread ``-`` is the whole conversation.
    :param named: with ``final``, whether to say which mentions have the user's name.
    :param replies: with ``final``, on a team's board, whether to say which unread posts are replies.
    """

    user: Annotated[str, OPTIONAL_USER]
    private: Annotated[bool, Field("privadas private", is_true, default=False)] = False
    uncounted: Annotated[bool, Field("descontadas uncounted", is_true, default=False)] = False
    final: Annotated[bool, Field("final", is_true, default=False)] = False
    positions: Annotated[str, POSITIONS] = ""
    named: Annotated[bool, Field("nominais named", is_true, default=False)] = False
    replies: Annotated[bool, Field("respostas replies", is_true, default=False)] = False


@operation("conferir mencoes", "check_mentions", budget=budgets.LOOKUP, safe=False)
@value
class CheckMentions(ChannelQuery[MentionReport]):
    """A request for whom a text would reach if the user posted it in a channel."""

    text: Annotated[str, Field("texto text", multiline(validation.message))]
