"""The operations that post a poll, vote in it, and close it."""

from collections.abc import Sequence
from typing import Annotated, Final

from bulletin.core.board.command_rules import Draft
from bulletin.core.board.content.polls import (
    OPTION_BYTES_MAX,
    OPTIONS_MAX,
    OPTIONS_MIN,
    QUESTION_BYTES_MAX,
    poll_text,
)
from bulletin.core.board.handlers import marks, posts
from bulletin.core.board.outcome import Outcome
from bulletin.core.board.results import AtPost
from bulletin.core.board.state import BoardState
from bulletin.core.board.text import validation
from bulletin.core.errors import Code, Reason, Refusal, Subject
from bulletin.core.input_checks.imitations import ChannelName, NameUse, UserName, check_shown_name
from bulletin.core.limits import CLOCK_MAX
from bulletin.core.operations import budgets
from bulletin.core.operations.basics import REPLY, SECRET, secret_of
from bulletin.core.operations.replies import Amended, Posted
from bulletin.core.operations.request_fields import CAREFUL, CHANNEL, SEQ, USER, is_true, number_field
from bulletin.core.operations.table import VISIBLE_DELAY_SECONDS, Write, operation
from bulletin.core.value_class import value
from bulletin.core.wire.fields import Field, list_of, of_type, string

_QUESTION: Final = validation.Text(QUESTION_BYTES_MAX, validation.is_blank, subject=Subject.QUESTION)
_OPTION: Final = validation.Text(OPTION_BYTES_MAX, validation.is_blank, subject=Subject.OPTION)
_CHOICES: Final = list_of(number_field("", 0, CLOCK_MAX).check, OPTIONS_MAX)


def _one_line(raw: object, field: str) -> str:
    return " ".join(string(raw, field).split())


def _options(raw: object, field: str) -> tuple[str, ...]:
    options = tuple(_OPTION(_one_line(option, field), field) for option in of_type(list, raw, field))
    different = set(map(validation.visible_form, options))
    if not OPTIONS_MIN <= len(different) == len(options) <= OPTIONS_MAX:
        raise Refusal(Code.INVALID_FIELD, field, Reason.POLL_OPTIONS)
    return options


@operation("criar enquete", "poll", budget=budgets.WRITE)
@value
class CreatePoll(Write[Posted]):
    """A request to post a poll to a channel.

    :param multiple: whether a voter may choose several options.
    """

    user: Annotated[str, USER]
    channel: Annotated[str, CHANNEL]
    question: Annotated[
        str, Field("pergunta question", lambda raw, field: _QUESTION(_one_line(raw, field), field))
    ]
    options: Annotated[tuple[str, ...], Field("opcoes options", _options)]
    multiple: Annotated[bool, Field("varias multiple", is_true, default=False)] = False
    careful: Annotated[bool, CAREFUL] = False
    reply: Annotated[int, REPLY] = 0
    secret: Annotated[str, SECRET] = ""

    def draft(self) -> Draft:
        extras = posts.PostExtras(self.reply, secret_of(self.secret), (), len(self.options), self.multiple)
        return posts.PUBLISH.draft(self.channel, extras, poll_text(self.question, self.options))

    def names(self) -> Sequence[NameUse]:
        return [ChannelName(self.channel, "canal"), UserName(self.user, "user", may_create=True)]


@operation("votar", "vote", budget=budgets.WRITE, commit_delay=VISIBLE_DELAY_SECONDS)
@value
class CastVote(Write[Amended]):
    """A request to replace the user's vote in a poll.

    :param choices: the numbers of the chosen options, from 1. None of them takes the vote back.
    """

    user: Annotated[str, Field("user", validation.name)]
    stream: Annotated[str, Field("canal channel", validation.name)]
    seq: Annotated[int, SEQ]
    choices: Annotated[tuple[int, ...], Field("opcoes options", _CHOICES)]

    def draft(self) -> Draft:
        return marks.CAST_VOTE.draft(self.stream, marks.Vote(self.seq, sorted(set(self.choices))))

    def names(self) -> Sequence[NameUse]:
        return [ChannelName(self.stream, "canal")]

    def check_texts(self, board: BoardState) -> Refusal | None:
        return check_shown_name(board, self.user)

    def changed_posts(self, outcome: Outcome, _board: BoardState) -> Sequence[tuple[str, int]]:
        return [(self.stream, AtPost.of(outcome.answer).seq)]


@operation("encerrar enquete", "close_poll", budget=budgets.WRITE)
@value
class ClosePoll(Write[Amended]):
    """A request to freeze a poll's votes, or to reopen it. Its author and the channel's moderators may."""

    user: Annotated[str, Field("user", validation.name)]
    stream: Annotated[str, Field("canal channel", validation.name)]
    seq: Annotated[int, SEQ]
    reopens: Annotated[bool, Field("reabrir reopen", is_true, default=False)] = False

    def draft(self) -> Draft:
        return marks.CLOSE_POLL.draft(self.stream, marks.PollClosing(self.seq, self.reopens))

    def names(self) -> Sequence[NameUse]:
        return [ChannelName(self.stream, "canal")]

    def changed_posts(self, outcome: Outcome, _board: BoardState) -> Sequence[tuple[str, int]]:
        return [(self.stream, AtPost.of(outcome.answer).seq)]
