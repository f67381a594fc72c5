"""The operations for saved posts, reminders and scheduled posts. All need a token."""

from collections.abc import Sequence
from typing import Annotated, Final

from bulletin.core.board.command_rules import Draft
from bulletin.core.board.handlers import saved_posts, scheduling
from bulletin.core.board.outcome import Answer
from bulletin.core.board.state import BoardState
from bulletin.core.board.text import validation
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.input_checks.imitations import ChannelName, NameUse, UserName
from bulletin.core.limits import CLOCK_MAX, KIB
from bulletin.core.notifications.quiet_hours import find_zone
from bulletin.core.notifications.weekly import first_time, wall_time_of
from bulletin.core.operations import budgets
from bulletin.core.operations.basics import REPLY
from bulletin.core.operations.files import FILES, Attachment, WriteWithFiles
from bulletin.core.operations.later_replies import WEEKDAY_LIST, Later, SavedPage, Scheduled
from bulletin.core.operations.replies import Amended, Noted, Posted
from bulletin.core.operations.request_fields import (
    BEFORE,
    CHANNEL,
    LIMIT,
    MESSAGE,
    OPTIONAL_CHANNEL,
    SEQ,
    USER,
    is_true,
    multiline,
    number_field,
)
from bulletin.core.operations.table import Query, Write, operation
from bulletin.core.value_class import value
from bulletin.core.wire.fields import Field, Fields, Real, from_fields, string

NOTE_BYTES_MAX: Final = 4 * KIB

_YEAR_9000: Final = 221_845_392_000.0


def _time(raw: object, field: str) -> float:
    """Validate seconds since the epoch. A time in milliseconds gets the same refusal as any distant one."""
    return min(Real(0, 1e18)(raw, field), _YEAR_9000)


def _zone(raw: object, field: str) -> str:
    if (zone := find_zone(string(raw, field))) is None:
        raise Refusal(Code.INVALID_FIELD, field, Reason.UNKNOWN_TIME_ZONE)
    return zone


_RECEIVER: Final = Field("receptor dst to", validation.name, "")
_AT: Final = Field("quando at", _time, number=True)
_ZONE: Final = Field("fuso_horario time_zone", _zone, "")
_WEEKLY: Final = Field("semanal weekly", is_true, None)
_WEEKDAYS: Final = Field("dias_da_semana weekdays", WEEKDAY_LIST, (), pack=list)
_LANGUAGE: Final = Field("idioma language", validation.name, "")
_NUMBER: Final = number_field("numero number", 1, CLOCK_MAX, required=True)
_NOTE: Final = validation.Text(NOTE_BYTES_MAX, validation.is_blank, validation.CONTROL_IN_TEXT)


def _read_addressed[Addressed: (SavePost, RemindOfPost, SchedulePost)](
    cls: type[Addressed], fields: Fields
) -> Addressed:
    request = from_fields(cls, fields)
    if not (request.channel or request.receiver):
        CHANNEL.refuse_missing(fields)
    if request.channel and request.receiver:
        raise Refusal(Code.INVALID_FIELD, "receptor", Reason.ONE_DESTINATION)
    return request


@operation("salvar", "save", budget=budgets.WRITE, read=lambda fields: _read_addressed(SavePost, fields))
@value
class SavePost(Write[Amended]):
    """A request to save a post in ``channel``, or a private message to ``dst``.

    :param removes: whether to remove it from the saved posts instead, with its reminder.
    :param number: the number of the saved item to remove. It is needed only if several saved messages to
        erased people have the same ``seq``.
    """

    user: Annotated[str, USER]
    channel: Annotated[str, OPTIONAL_CHANNEL]
    receiver: Annotated[str, _RECEIVER]
    seq: Annotated[int, SEQ]
    removes: Annotated[bool, Field("remover remove", is_true, default=False)] = False
    number: Annotated[int, number_field("numero number", 0, CLOCK_MAX, 0)] = 0

    def first_level(self) -> int:
        return 27 if self.number else self.operation.first_level

    def draft(self) -> Draft:
        rule = saved_posts.UNSAVE if self.removes else saved_posts.SAVE
        saved = saved_posts.SavedPost(not self.channel, self.seq, number=self.number)
        return rule.draft(self.channel or self.receiver, saved)


@operation(
    "lembrar", "remind", budget=budgets.WRITE, read=lambda fields: _read_addressed(RemindOfPost, fields)
)
@value
class RemindOfPost(Write[Scheduled]):
    """A request to save a post, and to get a note with a link to it later. It replaces an earlier reminder.

    :param at: the time, in seconds since the epoch.
    :param message: a text to put before the link.
    :param language: the language of the note.
    """

    user: Annotated[str, USER]
    channel: Annotated[str, OPTIONAL_CHANNEL]
    receiver: Annotated[str, _RECEIVER]
    seq: Annotated[int, SEQ]
    at: Annotated[float, _AT]
    message: Annotated[str, Field("message", multiline(_NOTE), "")] = ""
    language: Annotated[str, _LANGUAGE] = ""

    def draft(self) -> Draft:
        saved = saved_posts.SavedPost(not self.channel, self.seq, self.at, self.language)
        return saved_posts.SAVE.draft(self.channel or self.receiver, saved, self.message)

    def result(self, answer: Answer, _board: BoardState) -> Scheduled:
        return Scheduled(answer.clock, self.at)


def _check_weekdays(request: SchedulePost | ReschedulePost, fields: Fields) -> None:
    """Refuse ``weekdays`` if the request lacks ``at`` or ``time_zone``, or if it sets ``weekly`` to false."""
    if not request.weekdays:
        return
    if request.at is None:
        _AT.refuse_missing(fields)
    if not request.time_zone:
        _ZONE.refuse_missing(fields)
    if _WEEKLY.read(fields) is False:
        raise Refusal(Code.INVALID_FIELD, "semanal")


def _read_schedule(fields: Fields) -> SchedulePost:
    request = _read_addressed(SchedulePost, fields)
    if request.is_anonymous:
        raise Refusal(Code.FORBIDDEN, "anonima", Reason.ANONYMOUS_NOT_SCHEDULED)
    if request.is_weekly and not request.time_zone:
        _ZONE.refuse_missing(fields)
    _check_weekdays(request, fields)
    return request


@operation("agendar", "schedule", budget=budgets.WRITE, read=_read_schedule)
@value
class SchedulePost(WriteWithFiles[Scheduled]):
    """A request to post later, in ``channel`` or privately to ``dst``. A message to oneself is a reminder.

    :param at: the time, in seconds since the epoch.
    :param is_weekly: whether to repeat it every week, at the same wall time in ``time_zone``.
    :param weekdays: repeats it on these days of ``time_zone``, from 1 for Monday to 7 for Sunday. If ``at`` is on
        another day, it begins on the next of them.
    :param language: the language of the note that says why it was not sent.
    :param is_anonymous: is refused, so that an anonymous question never appears under its author's name.
    :param keeps_waiting: whether a reply is followed by ``keep_waiting``, unless its question is resolved by then.
    """

    user: Annotated[str, USER]
    channel: Annotated[str, OPTIONAL_CHANNEL]
    receiver: Annotated[str, _RECEIVER]
    message: Annotated[str, MESSAGE]
    at: Annotated[float, _AT]
    is_weekly: Annotated[bool, Field("semanal weekly", is_true, default=False)] = False
    time_zone: Annotated[str, _ZONE] = ""
    reply: Annotated[int, REPLY] = 0
    files: Annotated[tuple[Attachment, ...], FILES] = ()
    language: Annotated[str, _LANGUAGE] = ""
    is_anonymous: Annotated[bool, Field("anonima anonymous", is_true, default=False)] = False
    keeps_waiting: Annotated[bool, Field("em_espera keep_waiting", is_true, default=False)] = False
    weekdays: Annotated[tuple[int, ...], _WEEKDAYS] = ()

    @property
    def due(self) -> float:
        return first_time(self.at, self.time_zone, self.weekdays)

    def first_level(self) -> int:
        return 27 if self.keeps_waiting or self.weekdays else self.operation.first_level

    def draft(self) -> Draft:
        repeats = self.is_weekly or self.weekdays
        weekly = wall_time_of(self.at, self.time_zone, self.weekdays) if repeats else ""
        files = tuple(file.entry() for file in self.files)
        new = scheduling.NewWaitingPost(
            not self.channel, self.due, weekly, self.language, self.reply, files, self.keeps_waiting
        )
        return scheduling.SCHEDULE.draft(self.channel or self.receiver, new, self.message)

    def names(self) -> Sequence[NameUse]:
        return [ChannelName(self.channel, "canal") if self.channel else UserName(self.receiver, "receptor")]

    def result(self, answer: Answer, _board: BoardState) -> Scheduled:
        return Scheduled(answer.clock, self.due)


def _read_reschedule(fields: Fields) -> ReschedulePost:
    request = from_fields(ReschedulePost, fields)
    _check_weekdays(request, fields)
    return request


@operation("reagendar", "reschedule", budget=budgets.WRITE, read=_read_reschedule)
@value
class ReschedulePost(Write[Noted]):
    """A request to edit a scheduled post. Missing fields keep their values.

    A stopped post resumes, unless its time is past.

    :param time_zone: is needed with ``at``, if the post is weekly.
    :param weekdays: as in ``schedule``, and needs ``at``. Without ``weekdays``, a post with several days
        keeps them, and a post with one day moves to the day of ``at``.
    """

    user: Annotated[str, USER]
    number: Annotated[int, _NUMBER]
    message: Annotated[str, Field("message", MESSAGE.check, "")] = ""
    at: Annotated[float | None, Field("quando at", _time, None, number=True)] = None
    is_weekly: Annotated[bool | None, _WEEKLY] = None
    time_zone: Annotated[str, _ZONE] = ""
    files: Annotated[
        tuple[Attachment, ...] | None, Field("arquivos files", FILES.check, None, pack=FILES.pack)
    ] = None
    weekdays: Annotated[tuple[int, ...], _WEEKDAYS] = ()

    def first_level(self) -> int:
        return 27 if self.weekdays else self.operation.first_level

    def draft(self) -> Draft:
        due, wall_time, sets_days = self.at, "", bool(self.weekdays)
        if self.at and self.time_zone:
            due = first_time(self.at, self.time_zone, self.weekdays)
            wall_time = wall_time_of(self.at, self.time_zone, self.weekdays)
        files = None if self.files is None else tuple(file.entry() for file in self.files)
        is_weekly = True if sets_days else self.is_weekly
        change = scheduling.WaitingPostChange(self.number, due, is_weekly, wall_time, files, sets_days)
        return scheduling.RESCHEDULE.draft("", change, self.message)


@operation("desagendar", "unschedule", budget=budgets.WRITE)
@value
class UnschedulePost(Write[Noted]):
    """A request to cancel a scheduled post or a reminder."""

    user: Annotated[str, USER]
    number: Annotated[int, _NUMBER]

    def draft(self) -> Draft:
        return scheduling.UNSCHEDULE.draft("", scheduling.WaitingNumber(self.number))


@operation("enviar agendada", "send_scheduled", budget=budgets.WRITE)
@value
class SendScheduled(Write[Posted]):
    """A request to send a scheduled post now, even a stopped one. A weekly one then goes on."""

    user: Annotated[str, USER]
    number: Annotated[int, _NUMBER]

    def draft(self) -> Draft:
        return scheduling.SEND_SCHEDULED.draft("", scheduling.WaitingNumber(self.number))


@operation("depois", "later", budget=budgets.NAMES)
@value
class ShowLater(Query[Later]):
    """A request for the user's scheduled posts and reminders, and for which posts they have saved.

    :param language: the language of the explanations.
    """

    language: Annotated[str, _LANGUAGE] = ""


@operation("salvas", "saved", budget=budgets.PAGE)
@value
class ListSaved(Query[SavedPage]):
    """A request for the user's saved posts with their texts, the latest saved first.

    :param before: the ``number`` of the previous page's last item.
    :param only_reminded: whether to leave out the posts that have no reminder.
    """

    before: Annotated[int | None, BEFORE] = None
    limit: Annotated[int, LIMIT] = LIMIT.default
    only_reminded: Annotated[bool, Field("com_lembrete reminded", is_true, default=False)] = False
