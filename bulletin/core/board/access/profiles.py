"""Whether a board has profiles, and what it shows of one. `Sight` decides whose profiles a guest sees."""

from typing import Final

from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.setting_values import StoredProfile
from bulletin.core.board.settings import INVITE_ONLY, PROFILE, PROFILES, PROFILES_ON, PURPOSE, TEAM

EMPTY_PROFILE: Final = StoredProfile()


def has_profiles(settings: BoardSettings) -> bool:
    """Return whether people can write and see profiles.

    Only an invite-only board can have profiles. Unless `PROFILES` is set, only a team's board has them.
    """
    if settings.policy != INVITE_ONLY:
        return False
    switch = settings.get(PROFILES)
    return settings.get(PURPOSE) == TEAM if switch is None else switch == PROFILES_ON


def current_profile(settings: BoardSettings, user: str, time: float) -> StoredProfile:
    """Return a user's profile, without the absence if it has ended.

    The stored value keeps an ended absence.
    """
    profile = settings.get(PROFILE, user) or EMPTY_PROFILE
    return profile._replace(away_until=0.0, away_note="") if 0 < profile.away_until <= time else profile


def shown_profile(settings: BoardSettings, user: str, time: float) -> StoredProfile:
    return current_profile(settings, user, time) if has_profiles(settings) else EMPTY_PROFILE
