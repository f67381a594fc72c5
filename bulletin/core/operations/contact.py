"""The queries about the contact rule, which says who may write privately, and their results."""

from typing import Annotated, Final

from bulletin.core.board.settings import CONTACT_RULE, RULES
from bulletin.core.board.text import validation
from bulletin.core.limits import CLOCK_MAX
from bulletin.core.operations import budgets
from bulletin.core.operations.people_replies import objects_field
from bulletin.core.operations.replies import MORE, Reply
from bulletin.core.operations.request_fields import OPTIONAL_USER
from bulletin.core.operations.table import Query, operation
from bulletin.core.value_class import value
from bulletin.core.wire.fields import FLAG, Field, Integer, string

_COUNT: Final = Integer(0, CLOCK_MAX)


@value
class ContactChecked(Reply):
    """The contact rule's verdict on a conversation. It ignores blocks, mutes and archiving.

    :param may_approve: whether the user can reopen the channel by approving it.
    """

    is_allowed: Annotated[bool, Field("allowed", FLAG)]
    may_approve: Annotated[bool, Field("may_approve", FLAG)] = False


@operation("conferir contato", "check_contact", budget=budgets.LOOKUP)
@value
class CheckContact(Query[ContactChecked]):
    """A request to check whether the contact rule allows writing in a channel, or else with a user."""

    user: Annotated[str, OPTIONAL_USER] = ""
    channel: Annotated[str, Field("canal channel", validation.name, "")] = ""
    partner: Annotated[str, Field("com with", validation.name, "")] = ""


@value
class Unsupervised:
    """A space or private channel that lacks an approval or a teacher.

    :param title: a space's title. A private channel's is for its members only.
    :param has_teacher: whether a teacher is on a space's staff, or is a member of a private channel.
    :param is_read_only: whether nobody can write there under the rule.
    """

    name: Annotated[str, Field("name", validation.name)]
    title: Annotated[str, Field("title", string, "", always=True)]
    is_space: Annotated[bool, Field("is_space", FLAG)]
    member_count: Annotated[int, Field("member_count", _COUNT)]
    has_teacher: Annotated[bool, Field("has_teacher", FLAG)]
    is_approved: Annotated[bool, Field("approved", FLAG)]
    is_read_only: Annotated[bool, Field("read_only", FLAG)]


@value
class ContactPreview(Reply):
    """The number of teachers, and one page of the active spaces and channels that need attention, by name."""

    teachers: Annotated[int, Field("teachers", _COUNT)]
    unsupervised: Annotated[tuple[Unsupervised, ...], objects_field("unsupervised", Unsupervised)]
    more: Annotated[bool, MORE] = False


@operation("prever contato", "preview_contact", budget=budgets.NAMES)
@value
class PreviewContact(Query[ContactPreview]):
    """An administrator's request for the effects that a value of the contact rule would have.

    :param after: the name after which the page starts.
    """

    rule: Annotated[str, Field("contato contact", RULES[CONTACT_RULE].values.check)]
    after: Annotated[str, Field("desde since", validation.name, "")] = ""
