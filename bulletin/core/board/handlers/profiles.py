"""The command that changes a profile.

Users write only their own, but administrators may clear anybody's fields.
"""

from typing import Any, Final

from bulletin.core.board.access.audit_log import audit
from bulletin.core.board.access.permissions import has_admin_rights
from bulletin.core.board.access.profiles import EMPTY_PROFILE, current_profile, has_profiles
from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.capacity import item_usage
from bulletin.core.board.command_rules import BOARD, Access, CommandRule
from bulletin.core.board.commands import AuthMethod, Command, Payload
from bulletin.core.board.handlers.photos import attach_photo, check_photo, drop_former_photos
from bulletin.core.board.setting_values import StoredProfile
from bulletin.core.board.settings import PAUSE, PROFILE
from bulletin.core.board.state import BoardState
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import AWAY_DAYS_MAX
from bulletin.core.value_class import value


@value
class ProfileChange(Payload):
    """The payload of a command whose target is a user, or empty for its sender. An empty field stays as it is.

    :param removed: names of `StoredProfile`'s fields. They are cleared before the others are written.
    """

    removed: list[str]
    about: str = ""
    time_zone: str = ""
    away_until: float = 0.0
    away_note: str = ""
    photo: str = ""

    def written(self) -> dict[str, Any]:
        return {field: new for field in StoredProfile._fields if (new := getattr(self, field))}

    def applied_to(self, profile: StoredProfile) -> StoredProfile:
        cleared = {field: getattr(EMPTY_PROFILE, field) for field in self.removed}
        changed = profile._replace(**cleared | self.written())
        return changed if changed.away_until else changed._replace(away_note="")


def _is_own(actor: Actor, command: Command) -> bool:
    return actor.auth is AuthMethod.TOKEN and command.target in ("", actor.user)


def _may_change(settings: BoardSettings, actor: Actor, command: Command, change: ProfileChange) -> bool:
    return _is_own(actor, command) or (
        not change.written() and has_admin_rights(settings, actor.user, actor.auth)
    )


def _check_change(board: BoardState, actor: Actor, command: Command, change: ProfileChange) -> None:
    settings, user = board.settings, command.target or actor.user
    if not board.has_user(user):
        raise Refusal(Code.NO_SUCH_USER, "qual")
    if not change.written():
        return  # Fields can always be cleared, even by a muted user or on a board without profiles.
    if not has_profiles(settings):
        raise Refusal(Code.FORBIDDEN, "user", Reason.NO_PROFILES)
    if settings.bots.owner_of(user):
        raise Refusal(Code.FORBIDDEN, "user")
    if settings.roles.is_muted(user, "", actor.time):
        raise Refusal(Code.MUTED, "user")
    if change.away_until and not 0 < change.away_until - actor.time <= AWAY_DAYS_MAX * 86_400:
        raise Refusal(Code.INVALID_FIELD, "away_until", Reason.AWAY_OUT_OF_RANGE)
    if change.away_note and not change.applied_to(current_profile(settings, user, actor.time)).away_until:
        raise Refusal(Code.INVALID_FIELD, "away_until", Reason.MISSING)
    if change.photo:
        check_photo(board, user, change.photo)
    if settings.get(PROFILE, user) is None:
        item_usage(settings).check("user")


def _move_pause(settings: BoardSettings, user: str, old_end: float, new_end: float) -> None:
    """Pause notifications for an absence. A longer pause that the user chose separately stays."""
    pause = settings.get(PAUSE, user) or 0.0
    if new_end != old_end and (pause == old_end or pause < new_end):
        settings.set(PAUSE, user, "", new_end or None)


def _set_profile(board: BoardState, actor: Actor, command: Command, change: ProfileChange) -> None:
    settings, user = board.settings, command.target or actor.user
    before = current_profile(settings, user, actor.time)
    after = change.applied_to(before)
    stored = None if after == EMPTY_PROFILE else after
    if stored != settings.get(PROFILE, user):
        settings.set(PROFILE, user, "", stored)
    if change.photo:
        attach_photo(board, user, change.photo)
    drop_former_photos(board, user)
    if _is_own(actor, command):
        _move_pause(settings, user, before.away_until, after.away_until)
    elif after != before:
        audit(settings, actor, PROFILE, "", user, None)


SET_PROFILE: Final = CommandRule(
    kind=120, payload=ProfileChange, handler=_set_profile, precheck=_check_change,
    applies_to=BOARD, needs=Access.NONE, who=_may_change, when_muted=True, for_guests=True,
)  # fmt: skip
