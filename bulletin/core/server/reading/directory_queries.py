"""Resolves the queries in :mod:`bulletin.core.operations.directory`."""

from collections.abc import Iterable, Iterator
from datetime import UTC, datetime
from itertools import chain, filterfalse, islice
from typing import Final

from bulletin.core.board.access.contact import contacts_of
from bulletin.core.board.access.guests import Sight
from bulletin.core.board.access.permissions import has_admin_rights, may_read
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.guest_checks import may_converse
from bulletin.core.board.model import StreamKind
from bulletin.core.board.reading.search import SearchQuery
from bulletin.core.board.reading.selections import ClassList, PartnersOf
from bulletin.core.board.settings import ADMINISTRATOR, MAY_INVITE, PASSWORD, PURPOSE, READ_POSITION, TEAM
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.board.text.name_words import words_of
from bulletin.core.board.text.validation import ERASED_NAME
from bulletin.core.class_lists.groups import Choice
from bulletin.core.class_lists.reader import Entry
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.formatting.mentions import find_mentions
from bulletin.core.input_checks.imitations import unknown_name_refusal
from bulletin.core.limits import GUEST_NOTICE_SECONDS
from bulletin.core.operations.directory import (
    CLASS_LIST_BYTES_MAX,
    ClassListColumn,
    ClassListEntry,
    ClassListGroup,
    ClassListRead,
    FindPeople,
    ListPartners,
    Partners,
    PeopleFound,
    Profile,
    ReadClassList,
)
from bulletin.core.server.reading.erased_conversation import (
    has_erased_conversation,
)
from bulletin.core.server.reading.people_queries import describe_profile
from bulletin.core.server.reading.read_access import Askers, builds_reply, forbidden, resolves
from bulletin.core.server.request_steps import Request
from bulletin.core.store.people_pages import ClassListPage, PartnerPage

NEIGHBOURS_MAX: Final = 2000
"""Completion prefers at most this many of the people near a user."""

RANKED_MIN: Final = 100
"""Of the strangers who match, at least this many are ranked. Ranking them all would grow with the board."""

PARTNERS_PER_PAGE: Final = 5000


def neighbours(board: StateMachine, user: str) -> Iterator[str]:
    """Yield those who share a conversation with a user, small conversations first. Names may repeat."""
    settings = board.settings
    yield from settings.bots.bots_of(user)
    yield from filter(board.has_user, settings.get_all(READ_POSITION, user))
    channels = sorted(
        {
            *map(
                settings.spaces.roster_of,
                filterfalse(settings.spaces.is_archived, settings.roles.channels_of(user)),
            )
        }
    )
    for members in sorted(map(settings.roles.roles_in, channels), key=len):
        yield from members


def _first(users: Iterable[str], count: int) -> list[str]:
    """Return the first ``count`` distinct users, without consuming more."""
    found: dict[str, None] = {}
    for user in users:
        found[user] = None
        if len(found) == count:
            break
    return list(found)


def _profiles(board: StateMachine, request: Request, users: Iterable[str]) -> tuple[Profile, ...]:
    listed = filter(board.names.is_listed, dict.fromkeys(users))
    return tuple(describe_profile(board, user, request.time) for user in listed)


@resolves(FindPeople, Askers.MEMBERS_AND_GUESTS)
def _find_people(board: StateMachine, request: Request, query: FindPeople) -> PeopleFound:
    settings, sight = board.settings, Sight(board.settings, request.user)
    if query.names is not None:
        return PeopleFound(_profiles(board, request, sight.among(query.names)))
    if query.mentioned_in:
        mentioned = find_mentions(query.mentioned_in, board.names).stored
        return PeopleFound(_profiles(board, request, sight.among(mentioned)))
    if query.near:
        return _near(board, request, query, sight)
    # The order of the results would reveal the members of somebody else's private channel.
    is_reader = may_read(settings, request.user, request.auth_method, StreamKind.CHANNEL, query.channel)
    channel = query.channel if is_reader else ""
    found = (
        board.names.meant_by(query.called)
        if query.called
        else _matching(board, request, query, channel, sight)
    )
    users = _first(sight.among(found), query.limit + 1)
    people = _profiles(board, request, users[: query.limit])
    outsiders = tuple(
        person.name
        for person in people
        if channel and not may_read(settings, person.name, AuthMethod.TOKEN, StreamKind.CHANNEL, channel)
    )
    totals = _totals(board) if query.manage and not sight.is_limited else ()
    return PeopleFound(people, len(users) > query.limit, outsiders, *totals)


def _near(board: StateMachine, request: Request, query: FindPeople, sight: Sight) -> PeopleFound:
    users = _first(filter(board.names.is_listed, board.names.words.with_prefixes(())), query.limit + 1)
    more = len(users) > query.limit or sight.is_limited  # A guest's sight changes with every role.
    if more:
        # However many administrators there are, most of the room is for classmates.
        administrators = iter(board.settings.get_all(ADMINISTRATOR))
        first = islice(administrators, query.limit // 10 + 1)
        near = chain([request.user or query.user], first, neighbours(board, request.user), administrators)
        users = _first(filter(board.names.is_listed, sight.among(near)), query.limit)
    return PeopleFound(_profiles(board, request, users), more)


def _matching(
    board: StateMachine, request: Request, query: FindPeople, channel: str, sight: Sight
) -> Iterator[str]:
    """Yield the users who match, the most likely first. Names may repeat."""
    names, typed = board.names, query.matching.strip().removeprefix("@")
    prefixes = words_of(typed)
    contacts = contacts_of(board.settings, request.user) if query.reachable else None
    has_ended = board.settings.guests.has_ended
    candidates = sight.only if contacts is None else contacts

    def is_offered(user: str) -> bool:
        is_reachable = (contacts is None or user in contacts) and (not sight.is_limited or user in sight)
        if is_reachable and query.reachable and user in board.settings.guests.names:
            is_reachable = may_converse(board.settings, request.user, user)
        if not (is_reachable and names.is_listed(user)):
            return False
        return query.manage or not (user in names.removed or has_ended(user, request.time))

    def ranked(users: Iterable[str]) -> Iterator[str]:
        return filter(is_offered, sorted(users, key=lambda user: names.words.rank(user, prefixes)))

    near = board.settings.get_all(ADMINISTRATOR) if query.manage else neighbours(board, request.user)
    ending = _ending_soon(board, request.time) if query.manage else iter(())
    yield from filter(is_offered, names.meant_by(typed))
    for group in (iter(board.settings.roles.roles_in(channel)), islice(near, NEIGHBOURS_MAX), ending):
        yield from ranked(dict.fromkeys(names.words.among(group, prefixes)))
    if candidates is None:
        strangers = filter(is_offered, names.words.with_prefixes(prefixes))
    else:  # Most of the board is out of reach, so filtering all matches would visit everybody.
        strangers = filter(is_offered, names.words.among(iter(sorted(candidates)), prefixes))
    yield from ranked(_first(strangers, max(query.limit + 1, RANKED_MIN)))


def _ending_soon(board: StateMachine, time: float) -> Iterator[str]:
    """Yield the guests whose access is about to end."""
    guests = board.settings.guests
    return (user for user in guests.ends if time < guests.end_of(user) <= time + GUEST_NOTICE_SECONDS)


def _totals(board: StateMachine) -> tuple[int, int, int]:
    """Count all people, the removed ones, and the others who have no password."""
    names, settings = board.names, board.settings
    unlisted = {user for user in chain(names.erased, settings.webhooks.names) if user in names.words}
    total, removed = len(names.words) - len(unlisted), set(filter(names.is_listed, names.removed))
    protected = len(settings.by_subject(PASSWORD)) - sum(map(settings.users.has_password, unlisted | removed))
    return total, len(removed), total - len(removed) - protected


def _list_too_long() -> Refusal:
    return Refusal(Code.INVALID_FIELD, "texto", Reason.LIST_TOO_LONG)


@resolves(ReadClassList, Askers.MEMBERS)
def _read_class_list(board: StateMachine, request: Request, query: ReadClassList) -> SearchQuery:
    if len(query.text.encode()) > CLASS_LIST_BYTES_MAX:
        raise _list_too_long()
    # A list of consecutive student numbers would reveal everybody's. Owning a channel proves nothing.
    reveals_claims = has_admin_rights(board.settings, request.user, request.auth_method) or (
        request.auth_method is AuthMethod.TOKEN and bool(board.settings.get(MAY_INVITE, request.user))
    )
    today = datetime.fromtimestamp(request.time, UTC).date().isoformat()
    is_team = board.settings.get(PURPOSE) == TEAM
    selection = ClassList(
        query.text,
        board.names,
        reveals_claims,
        today,
        query.adding,
        is_team,
        query.name_columns,
        query.group_columns,
    )
    return SearchQuery.of(selection, 0)


@builds_reply(ClassListPage)
def _class_list_reply(board: StateMachine, request: Request, page: ClassListPage) -> ClassListRead | Refusal:
    if page.is_overdue:
        return Refusal(Code.INVALID_FIELD, "texto", Reason.SLOW_LIST)
    if page.reading is None:
        return _list_too_long()

    def to_wire(entry: Entry) -> ClassListEntry:
        # Somebody may have been erased while the list was being read.
        users = tuple(entry.users) if all(map(board.names.is_listed, entry.users)) else ()
        return ClassListEntry(entry.text, users, entry.is_partial, entry.status, entry.groups, entry.role)

    entries, left_out = tuple(map(to_wire, page.reading.entries)), tuple(map(to_wire, page.reading.left_out))
    choosable = chain(entries, (each for each in left_out if each.groups))
    people = _profiles(board, request, (user for each in choosable for user in each.users))
    groups = tuple(
        ClassListGroup(each.heading, each.value, each.rows, each.is_chosen, each.choice is Choice.ASK)
        for each in page.reading.groups
    )
    name_columns = tuple(ClassListColumn(*each) for each in page.reading.name_columns)
    return ClassListRead(entries, people, *page.reading.columns, left_out, groups, name_columns)


@resolves(ListPartners, Askers.MEMBERS_AND_GUESTS)
def _list_partners(board: StateMachine, request: Request, query: ListPartners) -> SearchQuery:
    user = query.user or request.user
    if not user:
        raise Refusal(Code.INVALID_FIELD, "user", Reason.MISSING)
    if not board.has_user(user):
        raise unknown_name_refusal(board, StreamKind.INBOX, user, "user")
    if not may_read(board.settings, request.user, request.auth_method, StreamKind.INBOX, user):
        raise forbidden(request)
    selection = PartnersOf(user, board.streams.by_name[user].number)
    return SearchQuery.of(selection, 0)


@builds_reply(PartnerPage)
def _partners_reply(board: StateMachine, request: Request, page: PartnerPage) -> Partners:
    query = request.operation
    assert isinstance(query, ListPartners)
    is_proven = request.user == (query.user or request.user)
    receivers = {
        name
        for name in (board.streams.by_number(number).name for number in page.inboxes)
        # Anybody can act as a name without a password, and must not learn who wrote to a protected inbox.
        if is_proven or may_read(board.settings, request.user, request.auth_method, StreamKind.INBOX, name)
    }
    partners = set(filter(board.has_user, {*page.senders, *receivers}))
    if has_erased_conversation(board) and any(map(board.settings.users.is_erased, receivers)):
        partners.add(ERASED_NAME)
    users = sorted(name for name in partners if name > query.after)
    return Partners(tuple(users[:PARTNERS_PER_PAGE]), len(users) > PARTNERS_PER_PAGE)
