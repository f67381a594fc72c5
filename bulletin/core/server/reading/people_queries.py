"""Resolves the queries in :mod:`bulletin.core.operations.people`."""

from heapq import nsmallest
from itertools import filterfalse
from typing import Final

from bulletin.core.board.access.guests import Sight
from bulletin.core.board.access.identities import is_sso_only
from bulletin.core.board.access.join_links import find_join_link, heir_of, join_links
from bulletin.core.board.access.joinable import self_service_memberships
from bulletin.core.board.access.links import LinkKind, find_link, is_for_teacher
from bulletin.core.board.access.mailed_links import find_mailed_link
from bulletin.core.board.access.permissions import has_admin_rights, is_moderator
from bulletin.core.board.access.profiles import shown_profile
from bulletin.core.board.access.quotas import bytes_used
from bulletin.core.board.commands import token_id
from bulletin.core.board.gates import REVISION_OF_LEVEL
from bulletin.core.board.handlers.setup_choices import earlier_accounts
from bulletin.core.board.handlers.space_settings import check_space
from bulletin.core.board.model import StreamKind
from bulletin.core.board.settings import (
    ADMINISTRATOR,
    BOARD_NAME,
    DISPLAY_NAME,
    ERASED,
    INVITE,
    INVITE_ONLY,
    JOINING_USED,
    LINK,
    MAY_INVITE,
    MODERATOR,
    MUTED,
    OWNER,
    PAGE_URL,
    PRIVACY_URL,
    SPACE_TITLE,
    TRASHED,
)
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.errors import Code, Refusal
from bulletin.core.input_checks.imitations import unknown_name_refusal
from bulletin.core.limits import KIB
from bulletin.core.operations.accounts import Account, AccountList, ListAccounts
from bulletin.core.operations.directory import Profile
from bulletin.core.operations.people import CheckLink, ListLinks, ListPeople, ShowAbout
from bulletin.core.operations.people_replies import (
    About,
    ClaimedName,
    Link,
    LinkChecked,
    LinkList,
    People,
    Person,
    guest_terms,
)
from bulletin.core.server.reading.read_access import Askers, check_administrator, forbidden, resolves
from bulletin.core.server.reading.webhook_queries import webhooks_in
from bulletin.core.server.request_steps import Request

PEOPLE_BYTES_PER_PAGE: Final = 64 * KIB
PEOPLE_PER_PAGE: Final = 1000
ACCOUNTS_PER_PAGE: Final = 200

ACCOUNTS_NAMED_MAX: Final = 20
GUEST_CHANNELS_MAX: Final = 1000


@resolves(ShowAbout, Askers.ANYBODY)
def _about(board: StateMachine, _request: Request, _query: ShowAbout) -> About:
    settings, provider = board.settings, board.settings.logins.provider
    return About(
        settings.get(BOARD_NAME) or "",
        settings.policy,
        bool(settings.get_all(ADMINISTRATOR)),
        provider.label if provider else "",
        bool(provider and provider.required_since),
        settings.get(PAGE_URL) or "",
        settings.get(PRIVACY_URL) or "",
        has_mail=settings.mail.is_on,
        awaits_setup=settings.policy == INVITE_ONLY
        and settings.get(INVITE) is None
        and not settings.get_all(ADMINISTRATOR),
    )


@resolves(CheckLink, Askers.ANYBODY)
def _check_link(board: StateMachine, request: Request, query: CheckLink) -> LinkChecked:
    settings, id_ = board.settings, token_id(query.key)
    if join := find_join_link(settings, id_, request.time):
        label = settings.spaces.space_label(join.space)
        creates_accounts, guests = join.creates_accounts(settings), guest_terms(board, id_)
        return LinkChecked(LinkKind.JOIN, join.space, join.expires_at, label, creates_accounts, guests=guests)
    if mailed := find_mailed_link(settings, id_, request.time):
        return LinkChecked(LinkKind.RESET, mailed.user, mailed.expires_at, is_mailed=True)
    link = find_link(settings, id_, request.time)
    if link is None:
        raise Refusal(Code.INVALID_LINK, "chave")
    if link.kind == LinkKind.SETUP:
        return _describe_setup(board, link.expires_at)
    return LinkChecked(
        LinkKind(link.kind),
        link.user,
        link.expires_at,
        for_teacher=is_for_teacher(settings, id_),
        guests=guest_terms(board, id_),
    )


def _describe_setup(board: StateMachine, expires_at: float) -> LinkChecked:
    is_first = not board.settings.get_all(ADMINISTRATOR)
    accounts = earlier_accounts(board) if is_first else []
    return LinkChecked(
        LinkKind.SETUP,
        "",
        expires_at,
        webhooks=webhooks_in(board.settings, "").webhooks,
        takes_settings=True,
        accounts=tuple(accounts[:ACCOUNTS_NAMED_MAX]),
        account_count=len(accounts),
    )


@resolves(ListLinks, Askers.MEMBERS_AND_GUESTS)
def _list_links(board: StateMachine, request: Request, query: ListLinks) -> LinkList:
    links = _space_links(board, request, query.space) if query.space else _board_links(board, request)
    return LinkList(tuple(sorted(links, key=lambda link: (link.expires, link.id))))


def _space_links(board: StateMachine, request: Request, space: str) -> list[Link]:
    settings = board.settings
    check_space(settings, space)
    if not is_moderator(settings, request.user, request.auth_method, space):
        raise forbidden(request)
    return [
        Link(
            link.id,
            LinkKind.JOIN,
            space,
            link.creator,
            link.expires_at,
            link.uses,
            link.creates_accounts(settings),
            guests=guest_terms(board, link.id),
            heir=heir_of(settings, link, settings.roles.roles_in(space), REVISION_OF_LEVEL[board.level]),
        )
        for link in join_links(settings, space)
        if link.expires_at > request.time
    ]


def _board_links(board: StateMachine, request: Request) -> list[Link]:
    check_administrator(board, request)
    settings = board.settings
    return [
        Link(
            id_,
            LinkKind(link.kind),
            link.user,
            link.creator,
            link.expires_at,
            for_teacher=is_for_teacher(settings, id_),
            guests=guest_terms(board, id_),
        )
        for id_ in settings.get_all(LINK)
        if (link := find_link(settings, id_, request.time)) is not None
    ]


@resolves(ListPeople, Askers.MEMBERS_AND_GUESTS)
def _list_people(board: StateMachine, request: Request, query: ListPeople) -> People:
    settings, sight = board.settings, Sight(board.settings, request.user)
    if not query.which:
        unlisted = {*settings.webhooks.names, *settings.get_all(ERASED), *sight.hidden(board.streams.by_name)}
        names, more = board.streams.names(StreamKind.INBOX, query.after, PEOPLE_BYTES_PER_PAGE, unlisted)
    elif board.has_user(query.which) and query.which in sight:
        names, more = (query.which,), False
    else:
        raise unknown_name_refusal(board, StreamKind.INBOX, query.which, "qual")
    # A name that was registered before a webhook took it can no longer be used by a person.
    people = [name for name in names if not settings.webhooks.has_name(name)]
    listed = tuple(describe_person(board, name, request.time) for name in people[:PEOPLE_PER_PAGE])
    claimed = board.names.claimed
    is_administrator = has_admin_rights(settings, request.user, request.auth_method)
    shows_claims = claimed.is_enabled and is_administrator
    verified = {person.name: claimed.verified_name(person.name) for person in listed} if shows_claims else {}
    return People(
        listed,
        more or len(people) > PEOPLE_PER_PAGE,
        tuple(user for user, name in verified.items() if not name),
        tuple(ClaimedName(user, name) for user, name in verified.items() if name not in ("", user)),
        tuple(person.name for person in listed if is_administrator and is_sso_only(settings, person.name)),
        _guest_channels(board, query.which) if is_administrator else (),
    )


def _guest_channels(board: StateMachine, user: str) -> tuple[str, ...]:
    """Return the channels of a guest, or those that a member would keep as a guest.

    Group conversations are left out, since they are no administrator's business.
    """
    settings = board.settings
    if user in settings.guests.names:
        channels = settings.roles.channels_of(user)
    elif settings.get(JOINING_USED):
        channels = settings.roles.channels_of(user) - set(self_service_memberships(settings, user))
    else:
        return ()
    return tuple(nsmallest(GUEST_CHANNELS_MAX, filterfalse(settings.groups.is_group, channels)))


@resolves(ListAccounts, Askers.OPERATOR)
def _list_accounts(board: StateMachine, request: Request, query: ListAccounts) -> AccountList:
    names, more = board.streams.names(StreamKind.INBOX, query.after, PEOPLE_BYTES_PER_PAGE, set())
    accounts = tuple(_describe_account(board, name, request.time) for name in names[:ACCOUNTS_PER_PAGE])
    settings = board.settings
    return AccountList(
        accounts, more or len(names) > len(accounts), settings.size, settings.files.bytes_used.total()
    )


def _describe_account(board: StateMachine, name: str, time: float) -> Account:
    settings = board.settings
    spaces = sorted(filter(settings.spaces.is_space, settings.roles.rosters[name]))
    latest = max(spaces, key=lambda space: board.streams.by_name[space].number, default="")
    return Account(
        describe_person(board, name, time),
        settings.users.is_erased(name),
        board.names.claimed.name_of(name),
        latest,
        tuple(space for space in spaces if settings.roles.stored_roles_in(space)[name] == OWNER),
        0 if settings.bots.owner_of(name) else bytes_used(settings, name),
        settings.get_or_default(SPACE_TITLE, latest),
        not all(_has_ended(board, space) for space in spaces),
        any(settings.roles.stored_roles_in(space)[name] == MODERATOR for space in spaces),
    )


def _has_ended(board: StateMachine, space: str) -> bool:
    """Return whether somebody has archived a space. Trashing doesn't count, since it may be a mistake."""
    trashed = board.settings.get(TRASHED, space)
    return trashed.was_archived if trashed else board.settings.spaces.is_archived(space)


def describe_profile(board: StateMachine, name: str, time: float) -> Profile:
    return Profile.of(describe_person(board, name, time), shown_profile(board.settings, name, time))


def describe_person(board: StateMachine, name: str, time: float) -> Person:
    settings = board.settings
    muted_until = settings.get(MUTED, "", name) or 0.0
    return Person(
        name,
        settings.get(DISPLAY_NAME, name) or "",
        settings.users.has_password(name),
        settings.users.is_administrator(name),
        settings.users.is_banned(name),
        muted_until if muted_until > time else 0.0,
        settings.bots.owner_of(name),
        may_invite=bool(settings.get(MAY_INVITE, name)),
        is_guest=name in settings.guests.names,
        guest_until=settings.guests.end_of(name) if settings.guests.ends else 0.0,
    )
