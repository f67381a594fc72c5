"""The operation that names the busiest accounts."""

from typing import Annotated, Final

from bulletin.core.board.text import validation
from bulletin.core.limits import CLOCK_MAX
from bulletin.core.operations import budgets
from bulletin.core.operations.people_replies import objects_field
from bulletin.core.operations.replies import Reply
from bulletin.core.operations.request_fields import OPTIONAL_USER
from bulletin.core.operations.table import Write, operation
from bulletin.core.value_class import value
from bulletin.core.wire.fields import Field, Integer

_COUNT: Final = Integer(0, CLOCK_MAX)


@value
class AccountTraffic:
    """One account's traffic counters.

    :param name: empty for all callers who name no user, or who lack that user's token.
    :param reads: an estimate, from the leader's share of them.
    :param size: the bytes of its writes.
    :param limited: how many of its requests the rate limit has delayed or refused at the leader.
    """

    name: Annotated[str, Field("nome name", validation.name, "", always=True)]
    writes: Annotated[int, Field("escritas writes", _COUNT)]
    reads: Annotated[int, Field("leituras reads", _COUNT)]
    size: Annotated[int, Field("tamanho size", _COUNT)]
    limited: Annotated[int, Field("limitados limited", _COUNT)]


@value
class BusiestAccounts(Reply):
    """The busiest accounts, the busiest first."""

    accounts: Annotated[tuple[AccountTraffic, ...], objects_field("mais_ativos accounts", AccountTraffic)]


@operation("listar mais ativos", "busiest", budget=budgets.NAMES, safe=True, has_steps=True)
@value
class ListBusiest(Write[BusiestAccounts]):
    """A request for the accounts that were busiest in the last five to ten minutes. For administrators.

    It changes nothing. It is a `Write` so that it goes to the leader, the only server that sees all writes.
    """

    changes_nothing = True

    user: Annotated[str, OPTIONAL_USER] = ""
