"""The operation ``home``, which lists a user's questions and unread announcements."""

from functools import partial
from typing import Annotated, Final

from bulletin.core.board.text import validation
from bulletin.core.limits import CLOCK_MAX
from bulletin.core.operations import budgets
from bulletin.core.operations.channels import POSITIONS
from bulletin.core.operations.people_replies import objects_field
from bulletin.core.operations.replies import POSTS, Reply
from bulletin.core.operations.table import Query, operation
from bulletin.core.operations.threads import ThreadSummary
from bulletin.core.value_class import value
from bulletin.core.wire.fields import FLAG, Field, Integer, Real, list_of, object_of, to_fields
from bulletin.core.wire.publications import Published, read_flat_or_placeholder, to_flat_fields

_POST: Final = Field("post", lambda raw, _: read_flat_or_placeholder(raw), pack=to_flat_fields)
_SUMMARY: Final = Field("summary", object_of(ThreadSummary), pack=partial(to_fields, aliases=True))


@value
class Question:
    """A thread in `Home`.

    :param post: an excerpt of its first post.
    :param summary: its replies, and whether it waits.
    :param since: the time of the post ``summary.waiting_since``, or else of the first post.
    """

    post: Annotated[Published, _POST]
    summary: Annotated[ThreadSummary, _SUMMARY]
    since: Annotated[float, Field("since", Real(-1e18, 1e18))]


@value
class QuestionChannel:
    """A threaded channel in one of the user's spaces.

    :param moderators: its owners and moderators.
    :param is_staff: whether the user is one of them. Only then are the waiting questions counted.
    :param waiting: the number of waiting questions, including those that the reply has no room for.
    :param more: whether it has threads that were not examined, and may wait too.
    """

    name: Annotated[str, Field("name", validation.name)]
    moderators: Annotated[tuple[str, ...], Field("moderators", list_of(validation.name))]
    is_staff: Annotated[bool, Field("staff", FLAG)]
    waiting: Annotated[int, Field("waiting", Integer(0, CLOCK_MAX))]
    more: Annotated[bool, Field("more", FLAG)]


@value
class Home(Reply):
    """The questions in a user's unarchived spaces, and the user's unread announcements.

    :param waiting: the waiting questions where the user is staff, the longest wait first.
    :param mine: the user's questions in the other spaces: unresolved ones first, and then newest first.
    :param announcements: excerpts of unread announcements, beginning with each space's newest.
    :param channels: the threaded channels of these spaces.
    :param more_mine: whether ``mine`` is incomplete.
    :param more_announcements: whether ``announcements`` is incomplete.
    """

    waiting: Annotated[tuple[Question, ...], objects_field("waiting", Question)]
    mine: Annotated[tuple[Question, ...], objects_field("mine", Question)]
    announcements: Annotated[tuple[Published, ...], Field("announcements", POSTS.check, pack=POSTS.pack)]
    channels: Annotated[tuple[QuestionChannel, ...], objects_field("channels", QuestionChannel)]
    more_mine: Annotated[bool, Field("more_mine", FLAG)]
    more_announcements: Annotated[bool, Field("more_announcements", FLAG)]


@operation("inicio", "home", budget=budgets.CANDIDATES)
@value
class ShowHome(Query[Home]):
    """A request for unread announcements, and the waiting and own questions in the user's spaces.

    Only the token names the user, because the reply includes their anonymous questions.

    :param positions: read positions that the board lacks, as for ``unread``.
    """

    positions: Annotated[str, POSITIONS] = ""
