"""The operation that tells administrators what the board needs help with."""

from typing import Annotated

from bulletin.core.board.text import validation
from bulletin.core.operations import budgets
from bulletin.core.operations.people_replies import objects_field
from bulletin.core.operations.replies import Reply
from bulletin.core.operations.request_fields import OPTIONAL_USER
from bulletin.core.operations.table import Write, operation
from bulletin.core.value_class import value
from bulletin.core.wire.fields import Field, list_of


@value
class BoardWarning:
    """One kind of problem.

    :param code: names the problem as ``doctor`` does, or is ``disk_full`` once posts are refused.
    :param servers: the servers that have it. It is empty for a problem of the whole board.
    """

    code: Annotated[str, Field("code", validation.name)]
    servers: Annotated[tuple[str, ...], Field("servers", list_of(validation.name))]


@value
class WarningList(Reply):
    """The board's current problems."""

    warnings: Annotated[tuple[BoardWarning, ...], objects_field("warnings", BoardWarning)]


@operation(
    "listar alertas", "warnings",  budget=budgets.LOOKUP, safe=True, has_steps=True,
)  # fmt: skip
@value
class ListWarnings(Write[WarningList]):
    """A request for the board's problems with disks, servers, mail, backups and the date. For administrators.

    It changes nothing. It is a `Write` so that it goes to the leader, the only server that sends mail.
    """

    changes_nothing = True

    user: Annotated[str, OPTIONAL_USER] = ""
