"""The fields and field validators that many requests share."""

from collections.abc import Callable
from typing import Final

from bulletin.core.board.text import validation
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.input_checks.yes_no import yes_or_no
from bulletin.core.limits import (
    CLOCK_MAX,
    PAGE_POSTS_DEFAULT,
    PAGE_POSTS_MAX,
)
from bulletin.core.utf8 import normalize_line_breaks
from bulletin.core.wire.fields import (
    Field,
)


def multiline(rule: Callable[[object, str], str]) -> Callable[[object, str], str]:
    """Return a validator for multi-line text, which normalises line breaks before it applies ``rule``."""
    return lambda raw, field: rule(
        normalize_line_breaks(raw) if isinstance(raw, str) and not raw.isprintable() else raw, field
    )


def is_true(raw: object, field: str) -> bool:
    """Validate a request's flag. Forms have only text, and some languages send 1 and 0."""
    if raw in (True, False):
        return bool(raw)
    if not isinstance(raw, str) or (meaning := yes_or_no(raw)) is None:
        raise Refusal(Code.INVALID_FIELD, field, Reason.NOT_A_FLAG)
    return meaning


def number_field(
    names: str, minimum: int, maximum: int, default: int | None = None, *, required: bool = False
) -> Field:
    """Return an integer field that refuses values below ``minimum`` and clamps those above ``maximum``."""

    def check(raw: object, field: str) -> int:
        if type(raw) is float and raw.is_integer():
            raw = int(raw)  # some languages have only floats
        if type(raw) is not int:
            raise Refusal(Code.INVALID_FIELD, field, Reason.WRONG_TYPE)
        if raw < minimum:
            raise Refusal(Code.INVALID_FIELD, field, Reason.OUT_OF_RANGE)
        return min(raw, maximum)

    return Field(names, check, *(() if required else (default,)), number=True, minimum=minimum)


SHARED: Final = Field("compartilhado shared", is_true, default=False)
CAREFUL: Final = Field("conferir", is_true, english="careful", default=False)
USER: Final = Field("user", validation.writable_name)
OPTIONAL_USER: Final = Field("user", validation.name, "")
CHANNEL: Final = Field("canal channel name", validation.writable_name)
OPTIONAL_CHANNEL: Final = Field("canal channel name", validation.name, "")
SINCE: Final = number_field("desde since", 0, CLOCK_MAX)
BEFORE: Final = number_field("antes before", 0, CLOCK_MAX)
LIMIT: Final = number_field("limite limit", 1, PAGE_POSTS_MAX, PAGE_POSTS_DEFAULT)
SEQ: Final = number_field("seq", 1, CLOCK_MAX, required=True)
WHICH: Final = Field("qual which", validation.name, "")
MINE: Final = Field("meus mine", is_true, default=False)
KEEP_WEBHOOKS: Final = Field("manter_ganchos keep_webhooks", is_true, default=False)
ONLY_HIGHER: Final = Field("so_maior only_higher", is_true, default=False)
MESSAGE: Final = Field("message content", multiline(validation.new_message), english="message")
