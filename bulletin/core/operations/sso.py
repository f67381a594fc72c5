"""The operations of single sign-on with OpenID Connect, and their results."""

from hashlib import blake2b
from typing import Annotated, Final, Literal

from bulletin.core.board.command_rules import Draft
from bulletin.core.board.commands import token_id
from bulletin.core.board.handlers import sso
from bulletin.core.board.identity_provider import (
    AS_GUESTS,
    AS_MEMBERS,
    DEFAULT_SCOPE,
    LOGIN_DAYS_DEFAULT,
    LOGIN_DAYS_MAX,
)
from bulletin.core.board.outcome import Answer
from bulletin.core.board.results import Registered
from bulletin.core.board.settings import DISPLAY_NAME, RULES
from bulletin.core.board.state import BoardState
from bulletin.core.board.text import validation
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import KIB
from bulletin.core.operations import budgets
from bulletin.core.operations.email import MAIL_LANGUAGE
from bulletin.core.operations.replies import MORE, LoggedIn, Noted, Reply
from bulletin.core.operations.request_fields import OPTIONAL_USER, SHARED, is_true, number_field
from bulletin.core.operations.table import Credential, Query, Tariff, Write, operation
from bulletin.core.operations.webhooks import NEW_KEY
from bulletin.core.value_class import value
from bulletin.core.wire.fields import FLAG, Field, Fields, OneOf, from_fields, list_of, string

ID_TOKEN_BYTES_MAX: Final = 32 * KIB
SECRET_LENGTH_MIN: Final = 32


def derive(
    secret: str, purpose: Literal["state", "pkce", "nonce", "token", "verifier", "unsubscribe"]
) -> str:
    """Derive one of a login's values from its random secret, in hexadecimal.

    The hash is one-way and differs by purpose. So somebody who sees one value, such as the ``state`` in an
    address, can compute neither the secret nor the values for the other purposes.
    """
    return blake2b(secret.encode(), person=purpose.encode(), digest_size=24).hexdigest()


def _login_secret(raw: object, field: str) -> str:
    if len(secret := validation.secret(raw, field)) < SECRET_LENGTH_MIN:
        raise Refusal(Code.INVALID_FIELD, field, Reason.UNKNOWN_VALUE)
    return secret


def _text(name: str, default: str = "") -> Field:
    return Field(name, validation.secret, default)


def _flag(name: str) -> Field:
    return Field(name, is_true, default=False)


_DAYS: Final = number_field("dias days", 1, LOGIN_DAYS_MAX, LOGIN_DAYS_DEFAULT)
_JOIN_RULE: Final = Field("join_rule", validation.Text(KIB, forbidden=validation.CONTROL_IN_TEXT), "")
_JOIN_AS: Final = Field("join_as", OneOf((AS_MEMBERS, AS_GUESTS)), "")


# Logins


@value
class SsoResult(LoggedIn):
    """The result of a login through the provider. Without a token, the identity has no account yet.

    :param user: the account; or the user name that a new one would get, if there is a suitable one.
    :param display_name: a free display name to suggest, if the user name is fixed.
    :param is_name_fixed: whether the provider fixes the user name.
    :param obstacle: why no account can be created: ``uninvited``, ``link_needs_account``, ``no_name``,
        ``name_taken`` (by the account ``user``) or ``unlinked`` (from the account ``user``); or empty.
    """

    user: Annotated[str, OPTIONAL_USER] = ""
    display_name: Annotated[str, Field("apelido display_name", validation.name, "")] = ""
    is_name_fixed: Annotated[bool, Field("name_fixed", FLAG, default=False)] = False
    obstacle: Annotated[str, _text("obstacle")] = ""


@operation("entrar sso", "sso_login", budget=budgets.WRITE, has_steps=True)
@value
class SsoLogin(Write[SsoResult]):
    """A request to log in with the provider's ID token.

    :param secret: the random secret from which the token's nonce was derived.
    :param creates: whether to create the account ``user``, unless the identity has one.
    :param password: links the identity to the account ``user``, which has this password.
    :param key: links the identity to the account ``user``, by this reset link.
    :param language: the language of mails, if the board stores the identity's address.
    """

    credential = Credential.ID_TOKEN

    user: Annotated[str, Field("user", validation.writable_name, "")]
    id_token: Annotated[str, Field("id_token", validation.Text(ID_TOKEN_BYTES_MAX))]
    secret: Annotated[str, Field("segredo secret", _login_secret)]
    creates: Annotated[bool, _flag("create")] = False
    password: Annotated[str, _text("senha password")] = ""
    key: Annotated[str, _text("chave key")] = ""
    invite: Annotated[str | None, Field("convite invite", validation.secret, None)] = None
    display_name: Annotated[str, Field("apelido display_name", RULES[DISPLAY_NAME].values.check, "")] = ""
    device: Annotated[str, Field("aparelho device", validation.name, "")] = ""
    device_key: Annotated[str | None, Field("chave_aparelho device_key", validation.secret, None)] = None
    shared: Annotated[bool, SHARED] = False
    language: Annotated[str, MAIL_LANGUAGE] = ""

    def result(self, answer: Answer, _board: BoardState) -> SsoResult:
        return SsoResult(Registered.of(answer).existed, user=self.user)


@operation("ficha terminal", "terminal_token", budget=budgets.WRITE)
@value
class IssueTerminalToken(Write[Noted]):
    """A request to make ``key`` a token that ends with this login. It replaces the login's earlier one."""

    user: Annotated[str, OPTIONAL_USER]
    key: Annotated[str, NEW_KEY]

    def draft(self) -> Draft:
        return sso.ISSUE_TERMINAL_TOKEN.draft("", sso.TerminalToken(token_id(self.key)))


# The provider


@value
class ProviderShown(Reply):
    """The board's provider, unless ``issuer`` is empty. Only administrators see ``join_rule``.

    :param join_as: whether that rule admits ``members`` or ``guests``. Only those who are logged in see it.
    """

    issuer: Annotated[str, _text("issuer")] = ""
    client_id: Annotated[str, _text("client_id")] = ""
    label: Annotated[str, _text("label")] = ""
    scope: Annotated[str, _text("scope", DEFAULT_SCOPE)] = DEFAULT_SCOPE
    join_rule: Annotated[str, _JOIN_RULE] = ""
    name_claim: Annotated[str, _text("name_claim")] = ""
    days: Annotated[int, _DAYS] = LOGIN_DAYS_DEFAULT
    is_required: Annotated[bool, Field("required", FLAG, default=False)] = False
    redirect_uri: Annotated[str, Field("redirect_uri", string, "")] = ""
    namespace: Annotated[str, _text("namespace")] = ""
    claims: Annotated[tuple[str, ...], Field("claims", list_of(string), ())] = ()
    join_as: Annotated[str, _JOIN_AS] = ""


@operation("ver sso", "sso", budget=budgets.LOOKUP)
@value
class ShowProvider(Query[ProviderShown]):
    """A request for the board's OpenID Connect provider. It needs no login."""

    tariff = Tariff.FREE


def _read_provider(fields: Fields) -> SetProvider:
    request = from_fields(SetProvider, fields)
    for name in ("client_id", "label"):
        if request.issuer and not getattr(request, name):
            raise Refusal(Code.INVALID_FIELD, name, Reason.MISSING)
    return request


@operation("definir sso", "sso_set", budget=budgets.WRITE, read=_read_provider)
@value
class SetProvider(Write[Noted]):
    """A request to set the provider, or without ``issuer`` to remove it. Only for the control socket.

    :param join_as: whether the join rule admits ``members`` or ``guests``. A team's new rule needs it.
    """

    user: Annotated[str, OPTIONAL_USER]
    issuer: Annotated[str, _text("issuer")] = ""
    client_id: Annotated[str, _text("client_id")] = ""
    label: Annotated[str, Field("label", validation.name, "")] = ""
    scope: Annotated[str, _text("scope", DEFAULT_SCOPE)] = DEFAULT_SCOPE
    join_rule: Annotated[str, _JOIN_RULE] = ""
    name_claim: Annotated[str, _text("name_claim")] = ""
    days: Annotated[int, _DAYS] = LOGIN_DAYS_DEFAULT
    is_required: Annotated[bool, _flag("required")] = False
    namespace: Annotated[str, _text("namespace")] = ""
    join_as: Annotated[str, _JOIN_AS] = ""

    def draft(self) -> Draft:
        client = self.issuer, self.client_id, self.label, self.scope
        fields = (*client, self.join_rule, self.name_claim, self.days, self.namespace) if self.issuer else ()
        return sso.SET_PROVIDER.draft("", sso.ProviderChange(fields, self.is_required, self.join_as))


@value
class ProviderChecked(Reply):
    """The result of fetching a provider's keys, unless pending: a problem in English, or none."""

    is_pending: Annotated[bool, Field("pending", FLAG)]
    problem: Annotated[str, Field("failure", string, "")] = ""


@operation("testar sso", "sso_check", budget=budgets.LOOKUP, has_steps=True)
@value
class CheckProvider(Write[ProviderChecked]):
    """A request that the leader fetch an issuer's keys. Repeat it while pending. Control socket only."""

    user: Annotated[str, OPTIONAL_USER]
    issuer: Annotated[str, Field("issuer", validation.secret)]


# Accounts


@value
class UnlinkedAccounts(Reply):
    """The unlinked accounts among one page of users. ``cursor`` is the next page's ``since``."""

    users: Annotated[tuple[str, ...], Field("unlinked", list_of(validation.name))]
    cursor: Annotated[str, Field("cursor", validation.name, "")] = ""
    more: Annotated[bool, MORE] = False


@operation("listar sem sso", "sso_unlinked", budget=budgets.NAMES)
@value
class ListUnlinked(Query[UnlinkedAccounts]):
    """A request for the accounts without an identity, except administrators, bots and removed users."""

    user: Annotated[str, OPTIONAL_USER] = ""
    after: Annotated[str | None, Field("desde since", validation.name, None)] = None


@operation("liberar sso", "sso_release", budget=budgets.WRITE)
@value
class ReleaseIdentity(Write[Noted]):
    """A request to let the identity of ``which`` get another account, after an unlinking or a removal."""

    user: Annotated[str, OPTIONAL_USER]
    which: Annotated[str, Field("qual which", validation.name)]

    def draft(self) -> Draft:
        return sso.RELEASE_IDENTITY.draft(self.which, None)
