"""The simple personal settings, which the suite's tables cover without a row of their own."""

from bulletin.core.board.setting_rules import Key, Reader, Scope
from bulletin.core.board.settings import QUIET_DAYS, QUIET_HOURS, RULES

_FORMATTED = {QUIET_HOURS: "22:00-07:00 UTC", QUIET_DAYS: "67 UTC"}
"""Values for the settings whose text has a format."""


def _preferences():
    for name, rule in RULES.items():
        is_private = rule.scope is Scope.OWN and rule.reader is Reader.SELF
        if is_private and rule.is_settable and not rule.restricts and rule.key in (Key.NONE, Key.CHANNEL):
            samples = filter(rule.values.accepts, (*rule.values.words, True, 1, 60, "text"))
            if (value := _FORMATTED.get(name) or next(samples, None)) is not None:
                yield name, {"value": value} | ({"which": "geral"} if rule.key is Key.CHANNEL else {})


PREFERENCES = dict(_preferences())
"""The fields of a valid ``set`` for each setting that only its user sees, and that concerns nobody else."""
