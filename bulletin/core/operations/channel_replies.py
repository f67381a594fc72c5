"""The results of the operations in :mod:`bulletin.core.operations.channels`."""

from typing import Annotated, Any, Final

from bulletin.core.board.text import validation
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import CLOCK_MAX
from bulletin.core.operations.people_replies import objects_field
from bulletin.core.operations.replies import POSTS, Reply
from bulletin.core.value_class import value
from bulletin.core.wire.fields import (
    FLAG,
    Field,
    Integer,
    list_of,
    object_list_field,
    of_type,
)
from bulletin.core.wire.publications import Published

_COUNT: Final = Integer(0, CLOCK_MAX)
_NAMES: Final = list_of(validation.name)


def _many_counts(raw: object, field: str) -> tuple[int, ...]:
    """Validate like ``list_of(_COUNT)``, but without a call for each of thousands of valid numbers."""
    if type(raw) is list and set(map(type, raw)) == {int} and min(raw) >= 0 and max(raw) <= CLOCK_MAX:
        return tuple(raw)
    return list_of(_COUNT)(raw, field)


def _counts_by_seq(raw: object, field: str) -> dict[int, int]:
    counts: dict[Any, Any] = of_type(dict, raw, field)
    if not all(type(seq) is str and seq.isascii() and seq.isdecimal() and len(seq) < 20 for seq in counts):
        raise Refusal(Code.INVALID_FIELD, field, Reason.WRONG_TYPE)
    return {int(seq): _COUNT(count, field) for seq, count in counts.items()}


@value
class ReplyCounts(Reply):
    """The number of direct and indirect replies to each post that begins a thread, by its ``seq``."""

    counts: Annotated[
        dict[int, int],
        Field(
            "respostas replies",
            _counts_by_seq,
            pack=lambda counts: {str(seq): count for seq, count in counts.items()},
        ),
    ]


@value
class Unread:
    """What a user has not read in one channel.

    :param unread: the number of posts after the user's read position.
    :param mentions: the ``seq`` of the unread posts that `ListMentions` would list, in ascending order.
    :param uncounted: on request, the ``seq`` of recent posts that are the user's own or deleted.
    :param purged: on the same request, the ``seq`` up to which the posts have expired, if any of them was unread.
    :param roots: on the same request, for each of ``mentions``, the ``seq`` of the first post of its thread.
    :param bulk_deleted: on the same request, the first and the last ``seq`` of each unread range of such
        posts.
    """

    channel: Annotated[str, Field("canal channel", validation.name)]
    unread: Annotated[int, Field("nao_lidas unread", _COUNT)]
    mentions: Annotated[tuple[int, ...], Field("mencoes mentions", list_of(_COUNT))]
    uncounted: Annotated[tuple[int, ...], Field("descontadas uncounted", list_of(_COUNT), ())] = ()
    purged: Annotated[int, Field("apagado_ate", _COUNT, 0, english="purged_up_to")] = 0
    roots: Annotated[tuple[int, ...], Field("raizes roots", list_of(_COUNT), ())] = ()
    bulk_deleted: Annotated[tuple[int, ...], Field("em_massa bulk_deleted", list_of(_COUNT), ())] = ()


@value
class ConversationState:
    """A user's read position in a channel or a private conversation, and the posts that are unread there.

    :param name: the channel, or with ``private`` the other user.
    :param read: the ``seq`` up to which everything is read.
    :param count: the number of unread posts. Own, deleted, expired and imported posts are never unread.
    :param ranges: the first and the last ``seq`` of each run of them, in ascending order.
    :param mentions: those of a channel's unread posts that are meant for the user.
    :param roots: for each of ``mentions``, the ``seq`` of the first post of its thread.
    :param alert: the last unread post that may notify, or 0. None without unread posts, or from an older
        server.
    :param marked: the threads that the user has marked as unread. ``count`` includes them, but not ``ranges``.
    :param named: on request, those of ``mentions`` that have the user's name. The mention that a client
        puts before a reply doesn't count.
    :param marked_posts: for each of ``marked``, the post at which it was marked. Empty if all of them were
        marked at their first posts.
    :param to_all: if the request has ``named``, those of ``mentions`` that mention everybody.
    :param replies: if the request has ``replies``, the unread replies in threads, in the form of ``ranges``.
    """

    name: Annotated[str, Field("name", validation.name)]
    read: Annotated[int, Field("read", _COUNT)]
    generation: Annotated[int, Field("generation", _COUNT, 0)] = 0
    private: Annotated[bool, Field("private", FLAG, default=False)] = False
    count: Annotated[int, Field("count", _COUNT, 0)] = 0
    ranges: Annotated[tuple[int, ...], Field("ranges", _many_counts, ())] = ()
    mentions: Annotated[tuple[int, ...], Field("mentions", list_of(_COUNT), ())] = ()
    roots: Annotated[tuple[int, ...], Field("roots", list_of(_COUNT), ())] = ()
    alert: Annotated[int | None, Field("alert", _COUNT, None)] = None
    marked: Annotated[tuple[int, ...], Field("marked", list_of(_COUNT), ())] = ()
    named: Annotated[tuple[int, ...], Field("named", list_of(_COUNT), ())] = ()
    marked_posts: Annotated[tuple[int, ...], Field("marked_posts", list_of(_COUNT), ())] = ()
    to_all: Annotated[tuple[int, ...], Field("to_all", list_of(_COUNT), ())] = ()
    replies: Annotated[tuple[int, ...], Field("replies", _many_counts, ())] = ()


@value
class UnreadChannels(Reply):
    """The channels with unread posts, except those that the user has muted.

    :param conversations: for a request with ``final``, the user's conversations, in place of ``channels``.
    :param latest: for the same request, an excerpt of the last post of recent private and group
        conversations.
    :param has_generations: true for a request with ``final``: the board stores the generations of read positions.
    :param has_questions: likewise: it has ``unanswered``, ``accept`` and ``mark_thread_unread``.
    :param has_home: likewise: it has ``home`` and ``keep_waiting``.
    :param level: the board's level.
    :param is_incomplete: whether the server's search index was behind, so that counts may be wrong.
    """

    channels: Annotated[tuple[Unread, ...], objects_field("canais channels", Unread)]
    conversations: Annotated[
        tuple[ConversationState, ...] | None,
        object_list_field("conversations", ConversationState, CLOCK_MAX, default=None),
    ] = None
    latest: Annotated[tuple[Published, ...], Field("latest", POSTS.check, (), pack=POSTS.pack)] = ()
    has_generations: Annotated[bool, Field("generations", FLAG, default=False)] = False
    has_questions: Annotated[bool, Field("questions", FLAG, default=False)] = False
    has_home: Annotated[bool, Field("home", FLAG, default=False)] = False
    level: Annotated[int, Field("level", _COUNT, 0)] = 0
    is_incomplete: Annotated[bool, Field("incomplete", FLAG, default=False)] = False


@value
class MentionReport(Reply):
    """Whom the mentions in a text would reach.

    :param unreachable: the mentioned users who may not read the channel, or were removed from the board.
    :param unknown: the words after an ``@`` that are nobody's name.
    :param all_denied: whether the text has ``@all`` although its author may not use that in the channel.
    :param all_count: how many other people the text's ``@all`` reaches, including those who muted the channel.
    :param empty_handles: the text's handles that reach nobody there. A guest gets them in ``unknown``.
    """

    reached: Annotated[tuple[str, ...], Field("alcancados reached", _NAMES)]
    unreachable: Annotated[tuple[str, ...], Field("sem_acesso unreachable", _NAMES)]
    unknown: Annotated[tuple[str, ...], Field("desconhecidos unknown", list_of(validation.message))]
    all_denied: Annotated[bool, Field("todos_negado all_denied", FLAG)]
    all_count: Annotated[int | None, Field("total_todos all_count", _COUNT, None)] = None
    empty_handles: Annotated[tuple[str, ...], Field("coletivas_vazias empty_handles", _NAMES, ())] = ()
