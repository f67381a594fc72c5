"""The operations that extend and end logins, and that list a user's grants and the recent lockouts."""

from collections.abc import Iterable
from typing import Annotated, Final

from bulletin.core.board.access.grants import GrantKind
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.command_rules import Draft
from bulletin.core.board.handlers import logins
from bulletin.core.board.outcome import Answer
from bulletin.core.board.results import Extended
from bulletin.core.board.settings import ROLE
from bulletin.core.board.state import BoardState
from bulletin.core.board.text import validation
from bulletin.core.limits import CLOCK_MAX
from bulletin.core.operations import budgets
from bulletin.core.operations.people_replies import objects_field
from bulletin.core.operations.replies import MORE, Noted, Reply
from bulletin.core.operations.request_fields import OPTIONAL_USER, is_true
from bulletin.core.operations.table import Query, Write, operation
from bulletin.core.value_class import value
from bulletin.core.wire.fields import FLAG, Field, Integer, OneOf, Real, list_of, string

GRANTS_LISTED_MAX: Final = 500

_TIME: Final = Real(-1e18, 1e18)


@value
class LoginExtended(Noted):
    """The result of extending a login. A shared computer's login, or one with ``days``, is not renewable."""

    is_renewable: Annotated[bool, Field("renewable", FLAG, default=False)] = False


@operation(
    "prorrogar login", "extend_login",  budget=budgets.WRITE,
)  # fmt: skip
@value
class ExtendLogin(Write[LoginExtended]):
    """A request to keep a login that is in use from expiring."""

    user: Annotated[str, OPTIONAL_USER] = ""

    def draft(self) -> Draft:
        return logins.EXTEND_LOGIN.draft("", None)

    def result(self, answer: Answer, _board: BoardState, /) -> LoginExtended:
        return LoginExtended(Extended.of(answer).is_renewable)

    def cleanup_scope(self, settings: BoardSettings) -> Iterable[str] | None:
        return settings.by_subject(ROLE)


@operation("encerrar logins", "end_logins", budget=budgets.WRITE, has_steps=True)
@value
class EndLogins(Write[Noted]):
    """A request to end the user's other logins.

    :param revokes: whether to revoke the user's bots, webhooks and links too, and to forbid resets by mail.
    :param kept: the ids of those that are not revoked. ``email`` keeps resets by mail.
    :param unlink_password: the user's password, to unlink their single sign-on identity as well.
    """

    user: Annotated[str, OPTIONAL_USER] = ""
    revokes: Annotated[bool, Field("revogar revoke", is_true, default=False)] = False
    kept: Annotated[
        tuple[str, ...], Field("manter keep", list_of(validation.name, GRANTS_LISTED_MAX), ())
    ] = ()
    unlink_password: Annotated[
        str | None, Field("senha_desvincular unlink_password", validation.secret, None)
    ] = None

    def cleanup_scope(self, settings: BoardSettings) -> Iterable[str] | None:
        return settings.by_subject(ROLE)


@value
class Grant:
    """A bot's token, a webhook or a link.

    :param name: the name of the bot or the webhook, or of the user whose password the link resets.
    :param channel: the webhook's channel, or the space that the link joins.
    :param created_at: in seconds since the epoch; 0 for a link.
    :param expires_at: 0 except for a link.
    """

    id: Annotated[str, Field("id", validation.name)]
    kind: Annotated[GrantKind, Field("tipo kind", OneOf(GrantKind), pack=str)]
    name: Annotated[str, Field("nome name", validation.name, "", always=True)]
    channel: Annotated[str, Field("canal channel", validation.name, "", always=True)]
    created_at: Annotated[float, Field("criado created", _TIME)]
    expires_at: Annotated[float, Field("ate expires", _TIME)]


@value
class GrantList(Reply):
    """The credentials that a change of password leaves valid.

    :param more: whether the list was truncated.
    :param provider: the label of the provider at which the user has a linked identity, or empty.
    :param may_unlink: whether the user's password can unlink that identity.
    :param email: the user's e-mail address, or empty.
    """

    grants: Annotated[tuple[Grant, ...], objects_field("acessos grants", Grant)]
    more: Annotated[bool, MORE] = False
    provider: Annotated[str, Field("provedor provider", string, "")] = ""
    linked_at: Annotated[float, Field("vinculado linked", _TIME, 0.0)] = 0.0
    may_unlink: Annotated[bool, Field("pode_desvincular may_unlink", FLAG, default=False)] = False
    email: Annotated[str, Field("email", string, "")] = ""


@operation("listar acessos", "grants", budget=budgets.NAMES)
@value
class ListGrants(Query[GrantList]):
    """A request for the bots, webhooks and links that the user has created, and the linked identity."""

    user: Annotated[str, OPTIONAL_USER] = ""


@value
class Lockout:
    """How often wrong passwords have locked an account, without an hour's pause."""

    name: Annotated[str, Field("nome name", validation.name)]
    count: Annotated[int, Field("vezes count", Integer(0, CLOCK_MAX))]


@value
class LockoutList(Reply):
    """The accounts with the most lockouts, and the number of all that had one."""

    accounts: Annotated[tuple[Lockout, ...], objects_field("travadas accounts", Lockout)]
    total: Annotated[int, Field("total", Integer(0, CLOCK_MAX))]


@operation(
    "listar travadas", "lockouts",  budget=budgets.NAMES, safe=True, has_steps=True,
)  # fmt: skip
@value
class ListLockouts(Write[LockoutList]):
    """A request for the accounts that wrong passwords have locked in the last hour. For administrators.

    It changes nothing. It is a `Write` so that it goes to the leader, which checks all passwords.
    """

    changes_nothing = True

    user: Annotated[str, OPTIONAL_USER] = ""
