"""Resolves the queries in :mod:`bulletin.core.wire.people_requests`."""

from typing import Final

from bulletin.core.board.access.links import LinkKind, find_link
from bulletin.core.board.commands import token_id
from bulletin.core.board.model import StreamKind
from bulletin.core.board.settings import (
    ADMINISTRATOR,
    BOARD_NAME,
    DISPLAY_NAME,
    ERASED,
    LINK,
    MUTED,
)
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.errors import Code, Refusal
from bulletin.core.limits import KIB
from bulletin.core.server.reading.read_access import Askers, resolves
from bulletin.core.server.request_steps import Request
from bulletin.core.server.similar_names import unknown_name_refusal
from bulletin.core.wire.people_replies import About, Link, LinkChecked, LinkList, People, Person
from bulletin.core.wire.people_requests import CheckLink, ListLinks, ListPeople, ShowAbout

PEOPLE_BYTES_PER_PAGE: Final = 64 * KIB
PEOPLE_PER_PAGE: Final = 1000


@resolves(ShowAbout, Askers.ANYBODY)
def _about(board: StateMachine, _request: Request, _query: ShowAbout) -> About:
    settings = board.settings
    return About(settings.get(BOARD_NAME) or "", settings.policy, bool(settings.get_all(ADMINISTRATOR)))


@resolves(CheckLink, Askers.ANYBODY)
def _check_link(board: StateMachine, request: Request, query: CheckLink) -> LinkChecked:
    link = find_link(board.settings, token_id(query.key), request.time)
    if link is None:
        raise Refusal(Code.INVALID_LINK, "chave")
    return LinkChecked(LinkKind(link.kind), link.user, link.expires_at)


@resolves(ListLinks, Askers.ADMINISTRATORS)
def _list_links(board: StateMachine, request: Request, _query: ListLinks) -> LinkList:
    settings = board.settings
    links = [
        Link(id_, LinkKind(link.kind), link.user, link.creator, link.expires_at)
        for id_ in settings.get_all(LINK)
        if (link := find_link(settings, id_, request.time)) is not None
    ]
    return LinkList(tuple(sorted(links, key=lambda link: (link.expires, link.id))))


@resolves(ListPeople, Askers.MEMBERS)
def _list_people(board: StateMachine, request: Request, query: ListPeople) -> People:
    settings = board.settings
    if not query.which:
        unlisted = {*settings.webhook_names, *settings.get_all(ERASED)}
        names, more = board.streams.names(StreamKind.INBOX, query.after, PEOPLE_BYTES_PER_PAGE, unlisted)
    elif board.has_user(query.which):
        names, more = (query.which,), False
    else:
        raise unknown_name_refusal(board, StreamKind.INBOX, query.which, "qual")
    # A name that was registered before a webhook took it can no longer be used by a person.
    people = [name for name in names if not settings.is_webhook_name(name)]
    listed = tuple(describe_person(board, name, request.time) for name in people[:PEOPLE_PER_PAGE])
    return People(listed, more or len(people) > PEOPLE_PER_PAGE)


def describe_person(board: StateMachine, name: str, time: float) -> Person:
    settings = board.settings
    muted_until = settings.get(MUTED, "", name) or 0.0
    return Person(
        name,
        settings.get(DISPLAY_NAME, name) or "",
        settings.has_password(name),
        settings.is_administrator(name),
        settings.is_banned(name),
        muted_until if muted_until > time else 0.0,
        settings.owner_of(name),
    )
