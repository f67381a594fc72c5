"""Resolves the query in :mod:`bulletin.core.operations.teachers`."""

from heapq import nsmallest
from itertools import filterfalse
from typing import Final

from bulletin.core.board.settings import MAY_INVITE, OWNER
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.operations.teachers import ListTeachers, TeacherList, TeacherOrOwner
from bulletin.core.server.reading.read_access import Askers, check_administrator, resolves
from bulletin.core.server.request_steps import Request

TEACHERS_PER_PAGE: Final = 200
SPACES_NAMED_MAX: Final = 3


@resolves(ListTeachers, Askers.MEMBERS)
def _list_teachers(board: StateMachine, request: Request, query: ListTeachers) -> TeacherList:
    check_administrator(board, request)
    settings, teachers = board.settings, board.settings.by_subject(MAY_INVITE)
    owned: dict[str, list[str]] = {user: [] for user in teachers}
    for space in filterfalse(settings.spaces.is_archived, settings.spaces.channels.keys()):
        for user, role in settings.roles.roles_in(space).items():
            if role == OWNER and not settings.users.is_administrator(user):  # They need no further role.
                owned.setdefault(user, []).append(settings.spaces.space_label(space))
    remaining = (user for user in owned if user > query.after and not settings.bots.owner_of(user))
    users = nsmallest(TEACHERS_PER_PAGE + 1, remaining)

    def describe(user: str) -> TeacherOrOwner:
        spaces = tuple(nsmallest(SPACES_NAMED_MAX, owned[user]))
        return TeacherOrOwner(user, settings.users.display_name(user), user in teachers, spaces)

    return TeacherList(tuple(map(describe, users[:TEACHERS_PER_PAGE])), len(users) > TEACHERS_PER_PAGE)
