"""The operator's list of all accounts, for finding those who have left and those who take the most storage."""

from functools import partial
from typing import Annotated, Final

from bulletin.core.board.text import validation
from bulletin.core.limits import CLOCK_MAX
from bulletin.core.operations import budgets
from bulletin.core.operations.people_replies import Person, objects_field
from bulletin.core.operations.replies import Reply
from bulletin.core.operations.table import Query, operation
from bulletin.core.value_class import value
from bulletin.core.wire.fields import FLAG, Field, Integer, list_of, object_of, to_fields

_NAMES: Final = list_of(validation.name)


def _name(key: str) -> Field:
    return Field(key, validation.name, "")


@value
class Account:
    """A user, who may have been erased.

    :param claim: the value of their name claim at the identity provider, or empty.
    :param latest_space: the newest space in which they have a role, or empty.
    :param file_bytes: the size of their attachments, with those of their bots.
    :param latest_title: the title of ``latest_space``, or empty.
    :param is_enrolled: whether they have a role in a space that is not archived.
    :param is_moderator: whether they are a moderator of a space.
    """

    person: Annotated[Person, Field("person", object_of(Person), pack=partial(to_fields, aliases=True))]
    is_erased: Annotated[bool, Field("erased", FLAG, default=False)] = False
    claim: Annotated[str, _name("claim")] = ""
    latest_space: Annotated[str, _name("latest_space")] = ""
    owned_spaces: Annotated[tuple[str, ...], Field("owned_spaces", _NAMES, ())] = ()
    file_bytes: Annotated[int, Field("file_bytes", Integer(0, CLOCK_MAX), 0)] = 0
    latest_title: Annotated[str, _name("latest_title")] = ""
    is_enrolled: Annotated[bool, Field("enrolled", FLAG, default=False)] = False
    is_moderator: Annotated[bool, Field("moderator", FLAG, default=False)] = False

    @property
    def name(self) -> str:
        return self.person.name


@value
class AccountList(Reply):
    """One page of accounts, in order of registration, and the board's numbers of items and attachment bytes."""

    accounts: Annotated[tuple[Account, ...], objects_field("accounts", Account)]
    more: Annotated[bool, Field("more", FLAG)] = False
    items: Annotated[int, Field("items", Integer(0, CLOCK_MAX), 0)] = 0
    file_bytes: Annotated[int, Field("file_bytes", Integer(0, CLOCK_MAX), 0)] = 0


@operation("listar contas", "accounts", budget=budgets.NAMES)
@value
class ListAccounts(Query[AccountList]):
    """A request for the accounts after the user ``after``. Only a server's control socket accepts it."""

    after: Annotated[str | None, Field("desde since", validation.name, None)] = None
