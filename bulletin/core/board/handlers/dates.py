"""The board's record of the date, by which it notices that it was started with a wrong one.

A starting board must believe its machines. So the leader stores the time every hour, and the distance from
that record decides what may expire (:mod:`bulletin.core.server.dates`).
"""

from typing import Final

from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.change_rules import ChangeRule, SettingChange, on_change
from bulletin.core.board.interruptions import rewind_series
from bulletin.core.board.setting_values import TrustedDate
from bulletin.core.board.settings import CONFIRMED_DATE, TRUSTED_DATE
from bulletin.core.board.state import BoardState
from bulletin.core.errors import Code, Reason, Refusal

DAY: Final = 86_400.0

# The handlers use all of these, so changing one needs a gate.

RECORD_INTERVAL_SECONDS: Final = 3600.0

GAP_SECONDS: Final = 4 * DAY
GRACE_SECONDS: Final = 7 * DAY
"""How long some deletions pause after a *gap*, which is more than `GAP_SECONDS` without a record of the date.

This *grace* applies to the trash, to kept reports, and to the operator's expiry periods. It counts only the
time during which the board runs.
"""

DOUBTFUL_GAP_SECONDS: Final = 100 * DAY
"""A longer gap needs the operator's confirmation. Summer holidays are shorter."""


def is_date_doubtful(settings: BoardSettings, time: float) -> bool:
    stored = settings.get(TRUSTED_DATE)
    return stored is not None and time - stored.time > DOUBTFUL_GAP_SECONDS


def remaining_grace(settings: BoardSettings, time: float) -> float:
    """Return how many seconds of the grace (`GRACE_SECONDS`) are left, or 0 if there is none."""
    stored = settings.get(TRUSTED_DATE)
    if stored is None:
        return 0.0
    elapsed = time - stored.time
    if elapsed > GAP_SECONDS:
        return GRACE_SECONDS
    was_running = 0 < elapsed < 2 * RECORD_INTERVAL_SECONDS
    return max(0.0, stored.grace - elapsed) if was_running else stored.grace


def restart_grace(settings: BoardSettings, time: float) -> None:
    """Restart the grace at its full length.

    A recorded date stays, so that a wrong ``time`` is still noticed.
    """
    stored = settings.get(TRUSTED_DATE)
    settings.set(TRUSTED_DATE, "", "", TrustedDate(stored.time if stored else time, GRACE_SECONDS))


def _store(settings: BoardSettings, time: float) -> None:
    stored = settings.get(TRUSTED_DATE)
    if stored is not None and time < stored.time - DAY:
        rewind_series(settings, time)
    settings.set(TRUSTED_DATE, "", "", TrustedDate(time, remaining_grace(settings, time)))


def _record_date(board: BoardState, actor: Actor, _change: SettingChange) -> None:
    if not is_date_doubtful(board.settings, actor.time):  # A new leader may not have known the last record.
        _store(board.settings, actor.time)


def _check_confirmation(_board: BoardState, actor: Actor, change: SettingChange) -> None:
    if isinstance(change.value, int | float) and abs(change.value - actor.time) > DAY:
        raise Refusal(Code.INVALID_FIELD, "valor", Reason.OTHER_DATE)


def _trust_date(board: BoardState, actor: Actor, change: SettingChange, _previous: object) -> None:
    if change.value is not None:
        _store(board.settings, actor.time)


on_change(TRUSTED_DATE, ChangeRule(handler=_record_date))
on_change(CONFIRMED_DATE, ChangeRule(check=_check_confirmation, effect=_trust_date))
