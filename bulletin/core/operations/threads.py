"""The operations that list, follow and resolve threads, and save read positions in them."""

from collections.abc import Sequence
from typing import Annotated, Final

from bulletin.core.board.command_rules import Draft
from bulletin.core.board.handlers import threads
from bulletin.core.board.outcome import Outcome
from bulletin.core.board.results import AtPost
from bulletin.core.board.state import BoardState
from bulletin.core.board.text import validation
from bulletin.core.input_checks.imitations import ChannelName, NameUse
from bulletin.core.limits import CLOCK_MAX, PAGE_POSTS_DEFAULT
from bulletin.core.operations import budgets
from bulletin.core.operations.basics import SUMMARY_FOR, VOTER
from bulletin.core.operations.channels import ChannelQuery, PostMark
from bulletin.core.operations.people_replies import objects_field
from bulletin.core.operations.replies import Noted, PublishedPage
from bulletin.core.operations.request_fields import (
    BEFORE,
    LIMIT,
    ONLY_HIGHER,
    OPTIONAL_USER,
    is_true,
    number_field,
)
from bulletin.core.operations.table import BACKGROUND_DELAY_SECONDS, Write, operation
from bulletin.core.value_class import value
from bulletin.core.wire.fields import FLAG, Field, Integer, list_of

_COUNT: Final = Integer(0, CLOCK_MAX)


@value
class ThreadSummary:
    """The undeleted replies of the thread that begins with post ``seq``.

    :param last: the ``seq`` of the last one, or 0.
    :param participants: the first few of their authors.
    :param is_answered: whether any of them was written as staff or as an administrator.
    :param waiting_since: the ``seq`` of the asker's post that the staff have yet to reply to, or 0. It
        disregards whether the thread is resolved.
    """

    seq: Annotated[int, Field("seq", _COUNT)]
    replies: Annotated[int, Field("respostas replies", _COUNT)]
    last: Annotated[int, Field("ultima last", _COUNT)]
    participants: Annotated[tuple[str, ...], Field("participantes participants", list_of(validation.name))]
    is_answered: Annotated[bool, Field("respondido answered", FLAG)]
    waiting_since: Annotated[int, Field("espera_desde waiting_since", _COUNT, 0, always=True)] = 0


@value
class ThreadList(PublishedPage):
    """The first posts of threads, newest first, and a summary for each.

    :param moderators: the owners and moderators whose replies the summaries count as answers.
    """

    threads: Annotated[tuple[ThreadSummary, ...], objects_field("fios threads", ThreadSummary)] = ()
    moderators: Annotated[
        tuple[str, ...], Field("moderadores moderators", list_of(validation.name), default=())
    ] = ()


@operation("listar fios", "threads", budget=budgets.THREAD_SUMMARIES)
@value
class ListThreads(ChannelQuery[ThreadList]):
    """A request for the threads that begin below the ``seq`` ``before``.

    :param only_open: whether to leave out the resolved ones.
    :param by_last_reply: whether to list all threads with replies instead, by the ``seq`` of their last one.
    """

    only_open: Annotated[bool, Field("abertos open", is_true, default=False)] = False
    before: Annotated[int | None, BEFORE] = None
    limit: Annotated[int, LIMIT] = PAGE_POSTS_DEFAULT
    voter: Annotated[str, VOTER] = ""
    summary_for: Annotated[str, SUMMARY_FOR] = ""
    by_last_reply: Annotated[bool, Field("por_resposta by_last_reply", is_true, default=False)] = False


@operation("listar sem resposta", "unanswered", budget=budgets.CANDIDATES)
@value
class ListUnanswered(ChannelQuery[ThreadList]):
    """A request for the open threads that wait for the staff, the longest wait first."""

    voter: Annotated[str, VOTER] = ""
    summary_for: Annotated[str, SUMMARY_FOR] = ""


@operation("resolver", "resolve", budget=budgets.WRITE)
@value
class ResolveThread(PostMark):
    """A request to mark the thread of a post as resolved, or as open again. The result is its first post."""

    def draft(self) -> Draft:
        return threads.RESOLVE.draft(self.stream, threads.ThreadFlag(self.seq, self.removes))

    def changed_posts(self, outcome: Outcome, _board: BoardState) -> Sequence[tuple[str, int]]:
        return [(self.stream, AtPost.of(outcome.answer).seq)]


@operation("aceitar", "accept", budget=budgets.WRITE)
@value
class AcceptAnswer(ResolveThread):
    """A request to resolve a thread with this reply as its answer, or to take that back and reopen it."""

    def draft(self) -> Draft:
        return threads.ACCEPT.draft(self.stream, threads.ThreadFlag(self.seq, self.removes))


@operation("manter em espera", "keep_waiting", budget=budgets.WRITE)
@value
class KeepWaiting(ResolveThread):
    """A request to keep the thread of a post open and waiting for a later staff reply, or to undo that."""

    def draft(self) -> Draft:
        return threads.KEEP_WAITING.draft(self.stream, threads.ThreadFlag(self.seq, self.removes))


@operation("marcar fio nao lido", "mark_thread_unread", budget=budgets.WRITE)
@value
class MarkThreadUnread(PostMark):
    """A request to count the thread of a post as one unread post, until the mark is removed."""

    def draft(self) -> Draft:
        return threads.MARK_THREAD_UNREAD.draft(self.stream, threads.ThreadFlag(self.seq, self.removes))


@operation("seguir", "follow", budget=budgets.WRITE)
@value
class FollowThread(PostMark):
    """A request to be notified of later replies in the thread of a post, or to stop that. The result is its first post."""

    def draft(self) -> Draft:
        return threads.FOLLOW.draft(self.stream, threads.ThreadFlag(self.seq, self.removes))


@operation("marcar fio", "mark_thread", budget=budgets.WRITE, commit_delay=BACKGROUND_DELAY_SECONDS)
@value
class MarkThread(Write[Noted]):
    """A request to save that the user has read a thread up to post ``seq``.

    :param root: the thread's first post, or 0 for the channel's list of threads.
    :param only_higher: whether a stored position stays if the new one is lower.
    """

    user: Annotated[str, OPTIONAL_USER]
    channel: Annotated[str, Field("canal channel", validation.name)]
    root: Annotated[int, number_field("fio thread", 0, CLOCK_MAX, required=True)]
    seq: Annotated[int, number_field("seq", 0, CLOCK_MAX, required=True)]
    only_higher: Annotated[bool, ONLY_HIGHER] = False

    def draft(self) -> Draft:
        position = threads.ThreadPosition(self.root, self.seq, self.only_higher)
        return threads.MARK_THREAD_READ.draft(self.channel, position)

    def names(self) -> Sequence[NameUse]:
        return [ChannelName(self.channel, "canal")]
