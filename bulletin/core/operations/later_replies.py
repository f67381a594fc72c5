"""The results of the operations for saved and scheduled posts."""

from typing import Annotated, Final

from bulletin.core.board.handlers.saved_posts import SAVED_PER_USER_MAX
from bulletin.core.board.handlers.scheduling import POSTS_PER_USER_MAX
from bulletin.core.board.text import validation
from bulletin.core.limits import CLOCK_MAX, PAGE_POSTS_MAX
from bulletin.core.operations.files import Attachment
from bulletin.core.operations.people_replies import objects_field
from bulletin.core.operations.replies import MORE, Reply
from bulletin.core.value_class import value
from bulletin.core.wire.fields import (
    FLAG,
    Field,
    Integer,
    Real,
    list_of,
    object_list_field,
    object_of,
    string,
    to_fields,
)
from bulletin.core.wire.publications import Published, read_flat_or_placeholder, to_flat_fields

WEEKDAY_LIST: Final = list_of(Integer(1, 7), 7)

_COUNT: Final = Integer(0, CLOCK_MAX)
_NUMBER: Final = Field("number", _COUNT)
_AT: Final = Field("at", Real(0, 1e18))
_CHANNEL: Final = Field("channel", validation.name, "")
_RECEIVER: Final = Field("dst", validation.name, "")


@value
class Scheduled(Reply):
    """The result of scheduling a post or a reminder: its number, and its time in seconds since the epoch."""

    number: Annotated[int, _NUMBER]
    at: Annotated[float, _AT]


@value
class SavedItem:
    """A saved post, in ``channel`` or in the inbox of ``receiver``.

    :param number: grows with each post that is saved.
    :param post: None in `Later`, and if the post is deleted or the user may no longer read it.
    """

    channel: Annotated[str, _CHANNEL]
    receiver: Annotated[str, _RECEIVER]
    seq: Annotated[int, Field("seq", _COUNT)]
    number: Annotated[int, _NUMBER]
    post: Annotated[
        Published | None,
        Field("post", lambda raw, _: read_flat_or_placeholder(raw), None, pack=to_flat_fields),
    ] = None


@value
class ScheduledPost:
    """A post that waits, for ``channel`` or for ``receiver``. If that is its author, it is a reminder.

    :param at: its next time, in seconds since the epoch.
    :param time_zone: the zone whose wall clock a weekly post follows.
    :param weekdays: a weekly post's days in that zone, from 1 for Monday to 7 for Sunday.
    :param about: the saved post that it reminds of.
    :param is_stopped: whether it waits for its author to edit, send or cancel it.
    :param problem: the name of the error or the reason for which it stopped, or skipped its last week.
    :param explanation: that problem as a sentence.
    :param keeps_waiting: whether it is a reply after which its question keeps waiting.
    :param delay: a sentence that says why the board holds it back, or empty.
    """

    number: Annotated[int, _NUMBER]
    channel: Annotated[str, _CHANNEL]
    receiver: Annotated[str, _RECEIVER]
    message: Annotated[str, Field("message", validation.message)]
    at: Annotated[float, _AT]
    is_weekly: Annotated[bool, Field("weekly", FLAG, default=False)] = False
    time_zone: Annotated[str, Field("time_zone", string, "")] = ""
    reply: Annotated[int, Field("reply", _COUNT, 0)] = 0
    files: Annotated[tuple[Attachment, ...], objects_field("files", Attachment, default=())] = ()
    about: Annotated[SavedItem | None, Field("about", object_of(SavedItem), None, pack=to_fields)] = None
    is_stopped: Annotated[bool, Field("stopped", FLAG, default=False)] = False
    problem: Annotated[str, Field("problem", string, "")] = ""
    explanation: Annotated[str, Field("explanation", string, "")] = ""
    keeps_waiting: Annotated[bool, Field("keep_waiting", FLAG, default=False)] = False
    delay: Annotated[str, Field("delay", string, "")] = ""
    weekdays: Annotated[tuple[int, ...], Field("weekdays", WEEKDAY_LIST, (), pack=list)] = ()


@value
class Later(Reply):
    """A user's scheduled posts and reminders, the earliest first, and saved posts, the latest saved first."""

    scheduled: Annotated[
        tuple[ScheduledPost, ...], object_list_field("scheduled", ScheduledPost, POSTS_PER_USER_MAX)
    ]
    saved: Annotated[tuple[SavedItem, ...], object_list_field("saved", SavedItem, SAVED_PER_USER_MAX)]


@value
class SavedPage(Reply):
    """A page of saved posts, the latest saved first. ``more`` says whether earlier ones follow."""

    saved: Annotated[tuple[SavedItem, ...], object_list_field("saved", SavedItem, PAGE_POSTS_MAX)]
    more: Annotated[bool, MORE]
