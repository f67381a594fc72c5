"""Infers the reasons of refusals from before `Gate.REASONS_RECORDED`, which keep only a code and a field.

The table is frozen: newer commands record the reason that their handler raises.
"""

from typing import Final

from attrs import evolve

from bulletin.core.board.change_rules import SettingChange
from bulletin.core.board.handlers.marks import Pin
from bulletin.core.board.outcome import Answer
from bulletin.core.board.settings import ANNOUNCEMENTS, BANNED, BOT, BOTS_RESERVED, PRIVATE, ROLE
from bulletin.core.errors import CODE_BY_WIRE_NAME, Code, Reason

_REASONS: Final[dict[tuple[Code, str], Reason]] = {
    (Code.FORBIDDEN, PRIVATE): Reason.NO_PUBLIC_CHANNELS,
    (Code.FORBIDDEN, ANNOUNCEMENTS): Reason.NO_ANNOUNCEMENT_CHANNELS,
    (Code.FORBIDDEN, BOT): Reason.NOT_FOR_BOTS,
    (Code.FORBIDDEN, BOTS_RESERVED): Reason.BOTS_RESERVED,
    (Code.NAME_IN_USE, BOT): Reason.BOT_EXISTS,
    (Code.FULL, BOT): Reason.TOO_MANY_BOTS,
    (Code.NO_SUCH_USER, BOT): Reason.NO_SUCH_BOT,
    (Code.FORBIDDEN, "enquete"): Reason.POLL_NOT_EDITABLE,
    (Code.NO_SUCH_POST, "enquete"): Reason.NOT_A_POLL,
    (Code.INVALID_FIELD, "opcoes"): Reason.NO_SUCH_OPTION,
    (Code.INVALID_FIELD, "varias"): Reason.SINGLE_CHOICE,
    (Code.INVALID_FIELD, "membros"): Reason.GROUP_SIZE,
}


def with_inferred_reason(refused: Answer, payload: object) -> Answer:
    """Add why a command with this payload was refused, if its answer's code and field tell."""
    code = CODE_BY_WIRE_NAME[refused.code]
    reason = _REASONS.get((code, refused.field))
    if code is Code.FULL and isinstance(payload, Pin):
        reason = Reason.TOO_MANY_PINS
    elif code is Code.FULL and isinstance(payload, SettingChange) and payload.setting in (ROLE, BANNED):
        reason = Reason.UPGRADE_PENDING
    return refused if reason is None else evolve(refused, reason=reason.word)
