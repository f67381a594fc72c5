"""The operations on a user's e-mail address, and those behind the links in mails."""

import re
from typing import Annotated, Final

from bulletin.core.board.text import validation
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.input_checks.email_addresses import ADDRESS_LENGTH_MAX, normalize_address
from bulletin.core.languages import ENGLISH, primary_subtag
from bulletin.core.operations import budgets
from bulletin.core.operations.replies import Noted, Reply
from bulletin.core.operations.request_fields import OPTIONAL_USER, is_true
from bulletin.core.operations.table import Query, Write, operation
from bulletin.core.value_class import value
from bulletin.core.wire.fields import FLAG, Field, string


def _address(raw: object, field: str) -> str:
    if (address := normalize_address(string(raw, field))) is None:
        raise Refusal(Code.INVALID_FIELD, field, Reason.INVALID_EMAIL)
    return address


def _language_of(tag: str) -> str | None:
    """Return a tag's language, even an unknown one. A server without its catalogue sends English mails."""
    code = primary_subtag(tag)
    return code if re.fullmatch("[a-z]{2,3}", code) else None


def _language(raw: object, field: str) -> str:
    return _language_of(validation.name(raw, field)) or ENGLISH


ADDRESS: Final = Field("email", _address)
MAIL_LANGUAGE: Final = Field("idioma language", _language, "", understands=_language_of)
_PASSWORD: Final = Field("senha password", validation.secret, "")


@value
class EmailShown(Reply):
    """The user's own address and choices.

    :param is_confirmed: whether it was confirmed with a code. Otherwise single sign-on supplied it.
    :param is_suspended: whether summaries have stopped because the mail server does not know the address.
    :param may_reset: whether this account may allow password resets by mail.
    :param needs_password: whether ``set_email`` needs the password.
    """

    address: Annotated[str, Field("email", string, "", always=True)]
    language: Annotated[str, Field("idioma language", string, "", always=True)]
    summaries: Annotated[bool, Field("summaries", FLAG)]
    resets: Annotated[bool, Field("resets", FLAG)]
    is_confirmed: Annotated[bool, Field("confirmed", FLAG)]
    is_suspended: Annotated[bool, Field("suspended", FLAG)]
    may_reset: Annotated[bool, Field("may_reset", FLAG)]
    needs_password: Annotated[bool, Field("needs_password", FLAG)]


@operation("ver email", "email", budget=budgets.LOOKUP)
@value
class ShowEmail(Query[EmailShown]):
    """A request for the user's own e-mail address and choices."""

    user: Annotated[str, OPTIONAL_USER] = ""


@operation("definir email", "set_email", budget=budgets.WRITE, has_steps=True)
@value
class SetEmail(Write[Noted]):
    """A request to mail a confirmation code to the user's new address.

    :param password: the user's password, if the account logs in with one.
    :param resets: whether a mail to this address may reset the password.
    """

    user: Annotated[str, OPTIONAL_USER]
    address: Annotated[str, ADDRESS]
    password: Annotated[str, _PASSWORD] = ""
    language: Annotated[str, MAIL_LANGUAGE] = ""
    summaries: Annotated[bool, Field("summaries", is_true, default=True)] = True
    resets: Annotated[bool, Field("resets", is_true, default=False)] = False


@operation(
    "confirmar email", "confirm_email",  budget=budgets.WRITE, has_steps=True,
)  # fmt: skip
@value
class ConfirmEmail(Write[Noted]):
    """A request to store the address to which this login's ``set_email`` has mailed the code."""

    user: Annotated[str, OPTIONAL_USER]
    code: Annotated[str, Field("codigo code", validation.secret)]


@operation("opcoes email", "email_options", budget=budgets.WRITE, has_steps=True)
@value
class ChangeEmailOptions(Write[Noted]):
    """A request to change the given choices for the user's address, or to remove the address.

    :param password: the user's password, which allowing resets needs.
    """

    user: Annotated[str, OPTIONAL_USER]
    summaries: Annotated[bool | None, Field("summaries", is_true, None)] = None
    resets: Annotated[bool | None, Field("resets", is_true, None)] = None
    language: Annotated[str, MAIL_LANGUAGE] = ""
    password: Annotated[str, _PASSWORD] = ""
    removes: Annotated[bool, Field("remover remove", is_true, default=False)] = False


@operation(
    "pedir redefinicao", "request_reset",  budget=budgets.WRITE, has_steps=True,
)  # fmt: skip
@value
class RequestReset(Write[Noted]):
    """A request to mail a reset link to a user. It needs no login, and always answers alike.

    :param which: the user's name, display name or e-mail address.
    """

    user: Annotated[str, OPTIONAL_USER]
    which: Annotated[str, Field("qual which", validation.Text(ADDRESS_LENGTH_MAX, str.isspace))]


@operation(
    "cancelar resumos", "stop_summaries",  budget=budgets.WRITE, has_steps=True,
)  # fmt: skip
@value
class StopSummaries(Write[Noted]):
    """A request to unsubscribe, with the key from the link in a summary. It needs no login."""

    user: Annotated[str, OPTIONAL_USER]
    key: Annotated[str, Field("chave key", validation.secret)]
