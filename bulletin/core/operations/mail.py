"""The operator's operations on the sending of mail. All are writes, because only the leader sends."""

from collections.abc import Iterable
from enum import StrEnum
from typing import Annotated, Final

from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.mail_values import VERIFIED_BY_PROVIDER
from bulletin.core.board.text import validation
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.input_checks.email_addresses import DOMAIN
from bulletin.core.limits import CLOCK_MAX
from bulletin.core.notifications.mail_schedule import normalize_times
from bulletin.core.notifications.quiet_hours import find_zone
from bulletin.core.operations import budgets
from bulletin.core.operations.email import ADDRESS, MAIL_LANGUAGE
from bulletin.core.operations.replies import Noted, Reply
from bulletin.core.operations.request_fields import OPTIONAL_USER, is_true
from bulletin.core.operations.table import Write, operation
from bulletin.core.value_class import value
from bulletin.core.wire.fields import FLAG, Field, Integer, OneOf, Real, string

TEST_PENDING: Final = "pending"


class MailState(StrEnum):
    """Whether a server sends mail while it leads, or else why not."""

    ON = "on"
    OFF = "off"
    HELD = "held"
    """The board was restored or rescued since e-mail was switched on."""
    NO_SERVER = "no_server"
    NO_PAGE = "no_page"


def normalize_sso_addresses(text: str) -> str | None:
    """Return the stored form of `MailConfig.sso_addresses`, or None if an entry is invalid."""
    words = sorted({word.removeprefix("@") for word in text.lower().replace(",", " ").split()})
    is_valid = all(word == VERIFIED_BY_PROVIDER or DOMAIN.fullmatch(word) for word in words)
    return ",".join(words) if is_valid else None


def _valid(normalized: str | None, field: str) -> str:
    if normalized is None:
        raise Refusal(Code.INVALID_FIELD, field, Reason.UNKNOWN_VALUE)
    return normalized


def _times(raw: object, field: str) -> str:
    return _valid(normalize_times(validation.secret(raw, field)), field)


def _zone(raw: object, field: str) -> str:
    return _valid(find_zone(validation.name(raw, field)), field)


def _sso_addresses(raw: object, field: str) -> str:
    return _valid(normalize_sso_addresses(validation.secret(raw, field)), field)


def _text(name: str) -> Field:
    return Field(name, string, "", always=True)


def _count(name: str) -> Field:
    return Field(name, Integer(0, CLOCK_MAX))


@value
class MailStatus(Reply):
    """The state of e-mail at one server.

    :param smtp: its mail server's host and port, or empty.
    :param next_at: when the next round of summaries is due, in seconds since the epoch; or 0.
    :param waiting: how many users of the current round have had no attempt yet.
    :param deferred: how many users' summaries were refused, and await a retry.
    :param failure: the cause of the latest failure while it lasts, or empty.
    :param has_delivered: whether a mail was accepted since this server became the leader.
    :param test: the result of the latest test: ``pending``, ``accepted`` or a failure's cause; or empty.
    """

    state: Annotated[MailState, Field("state", OneOf(MailState), pack=str)]
    server: Annotated[str, _text("server")] = ""
    smtp: Annotated[str, _text("smtp")] = ""
    times: Annotated[str, _text("times")] = ""
    zone: Annotated[str, _text("zone")] = ""
    sso_addresses: Annotated[str, _text("sso_addresses")] = ""
    addresses: Annotated[int, _count("addresses")] = 0
    suspended: Annotated[int, _count("suspended")] = 0
    next_at: Annotated[float, Field("next_at", Real(-1e18, 1e18))] = 0.0
    is_sending: Annotated[bool, Field("sending", FLAG)] = False
    is_overrun: Annotated[bool, Field("overrun", FLAG)] = False
    waiting: Annotated[int, _count("waiting")] = 0
    deferred: Annotated[int, _count("deferred")] = 0
    failure: Annotated[str, _text("failure")] = ""
    failure_detail: Annotated[str, _text("failure_detail")] = ""
    test: Annotated[str, _text("test")] = ""
    test_detail: Annotated[str, _text("test_detail")] = ""
    has_delivered: Annotated[bool, Field("delivered", FLAG, False)] = False


@operation(
    "estado correio", "mail_status",  budget=budgets.LOOKUP, has_steps=True,
)  # fmt: skip
@value
class ShowMailStatus(Write[MailStatus]):
    """A request for the state of e-mail at the leader. Only a server's control socket accepts it."""

    user: Annotated[str, OPTIONAL_USER] = ""

    def cleanup_scope(self, _settings: BoardSettings) -> Iterable[str] | None:
        return []


@operation("definir correio", "mail_set", budget=budgets.WRITE, has_steps=True)
@value
class ConfigureMail(Write[Noted]):
    """A request to switch e-mail on or off. Only a server's control socket accepts it."""

    user: Annotated[str, OPTIONAL_USER] = ""
    is_on: Annotated[bool, Field("on", is_true, default=False)] = False
    times: Annotated[str, Field("times", _times, "")] = ""
    zone: Annotated[str, Field("zone", _zone, "UTC")] = "UTC"
    sso_addresses: Annotated[str, Field("sso_addresses", _sso_addresses, "")] = ""


@operation("testar correio", "mail_test", budget=budgets.WRITE, has_steps=True)
@value
class SendTestMail(Write[Noted]):
    """A request to begin a test, which ``mail_status`` reports. Only a server's control socket accepts it."""

    user: Annotated[str, OPTIONAL_USER]
    address: Annotated[str, ADDRESS]
    language: Annotated[str, MAIL_LANGUAGE] = ""


@operation("enviar resumos", "mail_send", budget=budgets.WRITE, has_steps=True)
@value
class SendSummaries(Write[Noted]):
    """A request to begin a round of summaries now. Only a server's control socket accepts it."""

    user: Annotated[str, OPTIONAL_USER] = ""
