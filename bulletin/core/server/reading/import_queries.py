"""Resolves the query in :mod:`bulletin.core.operations.imports`."""

from bulletin.core.board.access.profiles import has_profiles
from bulletin.core.board.gates import REVISION_OF_LEVEL
from bulletin.core.board.handlers.imports import imported_count, unused_first_channel
from bulletin.core.board.settings import ERASED, IMPORTED_CHANNEL, IMPORTED_USER, PRIVATE, REMOVED
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.operations.imports import ImportProgress, ListImports
from bulletin.core.server.reading.read_access import Askers, resolves
from bulletin.core.server.request_steps import Request


@resolves(ListImports, Askers.OPERATOR)
def _list_imports(board: StateMachine, _request: Request, query: ListImports) -> ImportProgress:
    settings = board.settings
    channels = settings.by_subject(IMPORTED_CHANNEL)
    users = {name: stored[""] for name, stored in settings.by_subject(IMPORTED_USER).items()}
    return ImportProgress(
        {name: stored[""].source for name, stored in channels.items()},
        {name: imported_count(settings, name) for name in channels},
        tuple(name for name, user in users.items() if user.source == query.source),
        tuple(filter(settings.users.is_unclaimed, users)),
        tuple(settings.get_all(ERASED)),
        unused_first_channel(board, REVISION_OF_LEVEL[board.level]) or "",
        {name: user.source for name, user in users.items() if user.source.startswith(f"{query.source}-")},
        tuple(name for name in channels if settings.get(PRIVATE, name)),
        tuple(settings.by_subject(REMOVED)),
        board.level,
        has_profiles(settings),
    )
