"""Finds the classes that lack a teacher, or that would after a departure.

These functions feed warnings. No command is refused because of them, since a removal may be urgent.
"""

from collections.abc import Set as AbstractSet

from bulletin.core.board.access.contact import is_approved, is_class, teachers_on_staff
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.settings import APPROVED, MEMBER, PURPOSE, PURPOSES_WITH_TEACHERS, SPACE_CREATOR


def expects_teachers(settings: BoardSettings) -> bool:
    """Return whether the board is a school's or a university's, or restricts private messages."""
    return bool(settings.contact_restriction) or settings.get(PURPOSE) in PURPOSES_WITH_TEACHERS


def lacks_teacher(settings: BoardSettings, space: str) -> bool:
    """Return whether an approved space, archived or not, should have a teacher on its staff but has none."""
    return (
        expects_teachers(settings) and is_approved(settings, space) and not teachers_on_staff(settings, space)
    )


def needs_teacher(settings: BoardSettings, space: str) -> bool:
    return not settings.spaces.is_archived(space) and lacks_teacher(settings, space)


def lacks_teacher_once_restored(settings: BoardSettings, space: str) -> bool:
    """Like `lacks_teacher`, for a space in the trash, whose roles are stored but not in effect."""
    staff = (user for user, role in settings.roles.stored_roles_in(space).items() if role != MEMBER)
    return lacks_teacher(settings, space) and not any(map(settings.users.is_teacher, staff))


def classes_without_teacher(settings: BoardSettings) -> list[str]:
    """Return the sorted titles of the active classes that lack a teacher."""
    spaces = settings.spaces.channels.keys() - settings.trash.hidden
    return sorted(settings.spaces.space_label(space) for space in spaces if needs_teacher(settings, space))


def depends_on(settings: BoardSettings, space: str, users: AbstractSet[str], *, stay_teachers: bool) -> bool:
    """Return whether an active class would lose its last teacher, or its approval, without these users.

    :param stay_teachers: whether the users only leave this space's staff, which never ends its approval.
    """
    if not (expects_teachers(settings) and is_class(settings, space)):
        return False
    if teachers_on_staff(settings, space) <= users:
        return True
    if stay_teachers or settings.get(APPROVED, space) is not None:
        return False
    return settings.bots.account_of(settings.get(SPACE_CREATOR, space) or "") in users
