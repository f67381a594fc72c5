"""Lists the trash."""

from heapq import nsmallest
from itertools import compress
from math import ceil

from bulletin.core.board.access.guests import may_open_channels
from bulletin.core.board.access.permissions import has_admin_rights
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.handlers.dates import DAY, remaining_grace
from bulletin.core.board.handlers.retention import retention_limits
from bulletin.core.board.handlers.trash import TRASH_SECONDS, owns_trashed
from bulletin.core.board.settings import SPACE_TITLE, TITLE, TRASHED
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.board.text.validation import ERASED_NAME
from bulletin.core.operations.trash import TRASHED_PER_PAGE, ListTrash, TrashedItem, TrashList
from bulletin.core.server.reading.read_access import Askers, actor_of, forbidden, resolves
from bulletin.core.server.reading.staffing import lacks_teacher_once_restored
from bulletin.core.server.request_steps import Request


@resolves(ListTrash, Askers.MEMBERS_AND_GUESTS)
def _list_trash(board: StateMachine, request: Request, query: ListTrash) -> TrashList:
    settings, user, auth = board.settings, request.user, request.auth_method
    if auth is AuthMethod.UNAUTHENTICATED:
        raise forbidden(request)
    trashed, after = settings.by_subject(TRASHED), query.after or ""
    candidates = (
        trashed if has_admin_rights(settings, user, auth) else settings.roles.stored_channels_of(user)
    )
    owned = (
        name
        for name in candidates
        if name > after and name in trashed and owns_trashed(settings, user, auth, name)
    )
    names = nsmallest(TRASHED_PER_PAGE + 1, owned)
    page = tuple(_describe(board, request, name) for name in names[:TRASHED_PER_PAGE])
    return TrashList(page, len(names) > len(page))


def _describe(board: StateMachine, request: Request, name: str) -> TrashedItem:
    settings = board.settings
    trashed, roles = settings.get_all(TRASHED, name)[""], settings.roles.stored_roles_in(name)
    is_space, channels = settings.spaces.is_space(name), settings.trash.covered_by(name)
    heads = [board.streams.by_name[each] for each in channels]
    counts = [head.seq - settings.posts.purged_seq(head.name) for head in heads]
    # Administrators see the titles in spaces, but not that of another private channel.
    shows_title = request.user in roles or settings.spaces.space_of(name) or not trashed.was_private
    is_administrator = has_admin_rights(settings, request.user, request.auth_method)
    expires_at, grace = trashed.time + TRASH_SECONDS, remaining_grace(settings, request.time)
    days = [retention_limits(settings, head, request.time)[0] for head in heads]
    may_reopen = trashed.was_private or may_open_channels(settings, actor_of(board, request))
    return TrashedItem(
        name=name,
        title=settings.get_or_default(SPACE_TITLE if is_space else TITLE, name) if shows_title else "",
        is_space=is_space,
        space="" if is_space else settings.spaces.space_of(name),
        channels=tuple(channels),
        member_count=len(roles),
        posts=sum(counts),
        file_bytes=sum(settings.files.bytes_in[each] for each in channels),
        trashed_by=ERASED_NAME if settings.users.is_erased(trashed.by) else trashed.by,
        trashed_at=trashed.time,
        expires_at=expires_at,
        postponed_days=ceil(grace / DAY) if grace and request.time + grace > expires_at else None,
        may_restore=is_administrator or (may_reopen and not trashed.by_administrator),
        deleting=settings.trash.is_deleting(name),
        last_post_at=max((head.received for head in compress(heads, counts)), default=None),
        keep_days=min(filter(None, days), default=None),
        needs_teacher=is_space and not trashed.was_archived and lacks_teacher_once_restored(settings, name),
    )
