"""The request that changes a profile. ``find_people`` and the feed show profiles."""

import re
from typing import Annotated, Final

from bulletin.core.board.command_rules import Draft
from bulletin.core.board.handlers.profiles import SET_PROFILE, ProfileChange
from bulletin.core.board.setting_values import StoredProfile
from bulletin.core.board.text import validation
from bulletin.core.errors import Code, Reason, Refusal, Subject
from bulletin.core.input_checks.chosen_text import LAYOUT_CONTROLS
from bulletin.core.limits import PROFILE_LINE_BYTES_MAX
from bulletin.core.notifications.quiet_hours import find_zone
from bulletin.core.operations import budgets
from bulletin.core.operations.files import hex_id
from bulletin.core.operations.replies import Noted
from bulletin.core.operations.request_fields import OPTIONAL_USER, WHICH
from bulletin.core.operations.table import Write, operation
from bulletin.core.value_class import value
from bulletin.core.wire.fields import Field, Real, list_of, string

NOT_IN_PROFILE_LINE: Final = re.compile(f"{validation.CONTROL.pattern}|{LAYOUT_CONTROLS.pattern}")


def _line(name: str, subject: Subject) -> Field:
    text = validation.Text(PROFILE_LINE_BYTES_MAX, validation.is_blank, NOT_IN_PROFILE_LINE, subject=subject)
    return Field(name, text, "")


ABOUT: Final = _line("about", Subject.ABOUT)


def _time_zone(raw: object, field: str) -> str:
    zone = find_zone(validation.name(raw, field))
    if zone is None:
        raise Refusal(Code.INVALID_FIELD, field, Reason.UNKNOWN_TIME_ZONE)
    return zone


def _field_name(raw: object, field: str) -> str:
    name = string(raw, field)
    if name not in StoredProfile._fields:
        raise Refusal(Code.INVALID_FIELD, field, Reason.UNKNOWN_VALUE)
    return name


@operation("definir perfil", "set_profile", budget=budgets.WRITE, first_level=27)
@value
class SetProfile(Write[Noted]):
    """A request to change one's profile. Missing fields stay as they are.

    :param which: another user, from whose profile an administrator removes fields.
    :param about: one line of up to 160 bytes, like ``away_note``.
    :param time_zone: an IANA name, with which others see the user's local time.
    :param away_until: when an absence ends, in seconds since the epoch. Notifications pause until then.
    :param photo: the id of the user's own upload, a square JPEG of up to 48 KiB. The previous photo is deleted.
    :param removed: the names of the fields to clear. Clearing ``away_until`` also clears ``away_note``.
    """

    user: Annotated[str, OPTIONAL_USER]
    which: Annotated[str, WHICH] = ""
    about: Annotated[str, ABOUT] = ""
    time_zone: Annotated[str, Field("time_zone", _time_zone, "")] = ""
    away_until: Annotated[float, Field("away_until", Real(1, 1e18), 0.0, number=True)] = 0.0
    away_note: Annotated[str, _line("away_note", Subject.AWAY_NOTE)] = ""
    photo: Annotated[str, Field("photo", hex_id, "")] = ""
    removed: Annotated[tuple[str, ...], Field("remover remove", list_of(_field_name), ())] = ()

    def draft(self) -> Draft:
        removed = sorted(set(self.removed))
        change = ProfileChange(
            removed, self.about, self.time_zone, self.away_until, self.away_note, self.photo
        )
        return SET_PROFILE.draft(self.which, change)
