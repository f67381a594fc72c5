"""Resolves the queries in :mod:`bulletin.core.operations.contact`."""

from typing import Final

from bulletin.core.board.access import contact
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.guest_checks import may_converse
from bulletin.core.board.model import StreamKind
from bulletin.core.board.settings import CONTACT_EVERYBODY, PRIVATE, SPACE_TITLE
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.input_checks.imitations import unknown_name_refusal
from bulletin.core.operations.contact import (
    CheckContact,
    ContactChecked,
    ContactPreview,
    PreviewContact,
    Unsupervised,
)
from bulletin.core.server.reading.read_access import Askers, check_channel, forbidden, resolves
from bulletin.core.server.request_steps import Request

UNSUPERVISED_PER_PAGE: Final = 500


@resolves(CheckContact, Askers.MEMBERS_AND_GUESTS)
def _check_contact(board: StateMachine, request: Request, query: CheckContact) -> ContactChecked:
    settings, restriction = board.settings, board.settings.contact_restriction
    if not request.user:  # With a claimed name, anybody could find out who shares a class.
        raise forbidden(request)
    if query.channel:
        check_channel(board, request, query.channel)
        obstacle = contact.channel_obstacle(settings, restriction, query.channel)
        may_approve = obstacle is Reason.NEEDS_TEACHER and settings.users.is_teacher(request.user)
        return ContactChecked(obstacle is None, may_approve)
    if not query.partner:
        raise Refusal(Code.INVALID_FIELD, "canal", Reason.MISSING)
    if not board.has_user(query.partner):
        raise unknown_name_refusal(board, StreamKind.INBOX, query.partner, "com")
    if not may_converse(settings, request.user, query.partner):
        return ContactChecked(False)
    return ContactChecked(contact.allows_conversation(settings, restriction, [request.user, query.partner]))


@resolves(PreviewContact, Askers.ADMINISTRATORS)
def _preview_contact(board: StateMachine, _request: Request, query: PreviewContact) -> ContactPreview:
    settings, restriction = board.settings, "" if query.rule == CONTACT_EVERYBODY else query.rule
    active = settings.by_subject(PRIVATE).keys() - settings.groups.undeleted - settings.spaces.archived
    found: list[Unsupervised] = []
    for name in sorted(filter(board.has_channel, set(map(settings.spaces.roster_of, active)))):
        if name > query.after and (entry := _unsupervised(settings, restriction, name)):
            found.append(entry)
        if len(found) > UNSUPERVISED_PER_PAGE:
            break
    page = tuple(found[:UNSUPERVISED_PER_PAGE])
    return ContactPreview(len(contact.all_teachers(settings)), page, len(found) > len(page))


def _unsupervised(settings: BoardSettings, restriction: str, name: str) -> Unsupervised | None:
    is_space, is_approved = settings.spaces.is_space(name), contact.is_approved(settings, name)
    has_teacher = (
        contact.has_teacher_on_staff(settings, name)
        if is_space
        else bool(contact.teachers_in(settings, name))
    )
    if has_teacher and is_approved:
        return None
    title, member_count = settings.get_or_default(SPACE_TITLE, name), len(settings.roles.roles_in(name))
    is_read_only = contact.channel_obstacle(settings, restriction, name) is not None
    return Unsupervised(name, title, is_space, member_count, has_teacher, is_approved, is_read_only)
