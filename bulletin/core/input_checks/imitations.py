"""Refuses new names that imitate others or the board's own words, and suggests corrections for typos.

The proposing server runs these checks. Handlers must not, since the results depend on Unicode tables. So two
similar names can still be created concurrently.
"""

from collections.abc import Iterable
from itertools import chain, filterfalse
from typing import ClassVar

import attrs

from bulletin.core.board.access.permissions import role_of
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.handlers.spaces import GENERIC_SLUG, NewSpaceChannel
from bulletin.core.board.model import StreamKind
from bulletin.core.board.settings import (
    ADMINISTRATOR,
    BOARD_NAME,
    DISPLAY_NAME,
    PURPOSE,
    PURPOSES_WITH_TEACHERS,
    TITLE,
)
from bulletin.core.board.state import BoardState
from bulletin.core.board.text.confusables import skeleton
from bulletin.core.board.text.lookalikes import COMPARED_NAMES_MAX, LookalikeIndex, Named, imitates
from bulletin.core.board.text.names import EVERYONE_NAMES
from bulletin.core.board.text.validation import visible_form
from bulletin.core.errors import Code, Reason, Refusal, Subject
from bulletin.core.input_checks.chosen_text import (
    check_name,
    claims_authority,
    imitates_teacher_badge,
    is_board_voice,
)
from bulletin.core.value_class import value


@value
class NameUse:
    """A name in a request.

    :param field: the request's field that holds it.
    """

    kind: ClassVar[StreamKind]

    name: str
    field: str
    may_create: bool = False


class UserName(NameUse):
    """The name of a user or a webhook."""

    kind = StreamKind.INBOX


class WebhookName(UserName):
    """The name of a new webhook. It may be that of an imported bot, in any case, or that bot's display name."""


class ChannelName(NameUse):
    """The name of a channel or a space."""

    kind = StreamKind.CHANNEL


def check_names(board: BoardState, names: Iterable[NameUse], *, careful: bool, asks: bool) -> Refusal | None:
    """Refuse a new name that could deceive its readers.

    :param careful: whether to also refuse one that differs from an existing name only in case, and an unknown
        name that resembles an existing one.
    :param asks: whether to suggest the user whom a new name resembles, who may be the one who is logging in.
    """
    for use in names:
        if board.head(use.kind, use.name) is not None:
            continue
        if use.field in ("qual", "nome") and board.settings.webhooks.has_name(use.name):
            continue  # A webhook is no user, but it can be muted, and other webhooks can share its name.
        namesakes = board.names.called(use.name) if isinstance(use, WebhookName) else ()
        if namesakes and all(map(board.settings.users.is_imported_bot, namesakes)):
            continue
        if use.may_create:
            if refusal := _check_new_name(board, use.kind, use.name, use.field, careful=careful, asks=asks):
                return refusal
        elif careful and board.similar_name(use.kind, use.name) is not None:
            return unknown_name_refusal(board, use.kind, use.name, use.field)
    return None


def check_shown_name(board: BoardState, user: str) -> Refusal | None:
    """Check the user of a request that registers nobody, but shows that name to others."""
    if not user or board.has_inbox(user):
        return None
    return _check_new_name(board, StreamKind.INBOX, user, "user", careful=False, asks=False)


def check_title(board: BoardState, channel: str, title: str, *, of_space: bool) -> Refusal | None:
    """Check the new title of a channel, or of its space."""
    space = board.settings.spaces.space_of(channel)
    if space and not of_space:
        return _check_title_among(_titles_in(board, space, channel), title, "valor")
    return _check_board_wide_title(board, space or channel, title)


def _check_new_name(
    board: BoardState, kind: StreamKind, name: str, field: str, *, careful: bool, asks: bool
) -> Refusal | None:
    """Check the name of a new user, webhook or channel."""
    if kind is StreamKind.INBOX and (refusal := _check_against_people(board, name, field, asks=asks)):
        return refusal
    similar = (board.similar_name(kind, name) if careful else None) or _confusable_name(board, name)
    if similar is not None:
        return Refusal(Code.SIMILAR_NAME, field, similar=similar)
    if kind is StreamKind.INBOX:
        return check_name(name, field) or _check_speaker(board, name, field)
    titles = board.names.titles.imitated_by(name, punctuation_counts=True)
    # The state machine refuses an equal title, and remembers that for retries.
    if any(title.text != name for title in titles):
        return Refusal(Code.NAME_IN_USE, field)
    return check_name(name, field)


def _confusable_name(board: BoardState, name: str) -> str | None:
    """Return another user or channel whose name looks the same."""
    for index in (board.names.users, board.names.channels):
        for other, _ in index.confusable_with(name):
            if other != name and not board.settings.channels.is_deleted(other):
                return other
    return None


def _check_against_people(board: BoardState, name: str, field: str, *, asks: bool) -> Refusal | None:
    """Refuse a new user or webhook name that imitates a display name, or looks like a webhook's name."""
    for _, user in board.names.display_names.imitated_by(name):
        return Refusal(Code.SIMILAR_NAME, field, similar=user) if asks else Refusal(Code.NAME_IN_USE, field)
    if any(webhook != name for webhook, _ in board.names.webhooks.confusable_with(name)):
        return Refusal(Code.NAME_IN_USE, field)
    for user, _ in board.names.users.matching(name)[:COMPARED_NAMES_MAX] if asks else ():
        if imitates(name, user, punctuation_counts=True):
            return Refusal(Code.SIMILAR_NAME, field, similar=user)
    return None


def _check_speaker(board: BoardState, name: str, field: str) -> Refusal | None:
    """Refuse a person's or webhook's name that passes for the board, a channel or a teacher's badge."""
    has_teachers = board.settings.get(PURPOSE) in PURPOSES_WITH_TEACHERS
    if is_board_voice(name) or (has_teachers and imitates_teacher_badge(name)):
        return Refusal(Code.RESERVED_NAME, field)
    first, *rest = name.lower().split() or [""]
    if rest and first.rstrip(",:") in EVERYONE_NAMES and board.settings.get_all(ADMINISTRATOR):
        return Refusal(Code.RESERVED_NAME, field)  # "todos a" would capture "@todos a prova é amanhã"
    is_channel = skeleton(name).startswith("#") and _imitates_channel(board, visible_form(name)[1:], "")
    return Refusal(Code.NAME_IN_USE, field) if is_channel else None


def check_display_name(board: BoardState, user: str, name: str, requester: str) -> Refusal | None:
    """Refuse a display name that imitates another user's name or display name, a webhook, or the board."""
    settings, names = board.settings, board.names
    if name in (user, settings.get(DISPLAY_NAME, user)):
        return None
    if settings.users.by_display_name(name) not in (None, user):
        return None  # The state machine refuses an equal display name, and remembers that for retries.
    is_members_choice = requester == user and not settings.users.is_administrator(user)
    if is_members_choice and claims_authority(name, settings.get(BOARD_NAME) or ""):
        return Refusal(Code.RESERVED_NAME, "valor")

    def is_respelled(other: Named) -> bool:
        # If lara is shown as Lara and thuy as Thúy, those spellings count, and Iara and Thủy remain free.
        shown = settings.users.display_name(other.owner)
        return shown != other.text and imitates(shown, other.text)

    imitated = chain(
        filterfalse(is_respelled, names.users.imitated_by(name)),
        names.display_names.imitated_by(name),
        names.webhooks.imitated_by(name),
    )
    if any(other.owner != user for other in imitated):
        return Refusal(Code.NAME_IN_USE, "valor")
    return check_name(name, "valor", Subject.DISPLAY_NAME) or _check_speaker(board, name, "valor")


def _check_board_wide_title(board: BoardState, channel: str, title: str) -> Refusal | None:
    """Refuse a title that imitates another channel's name or title."""
    if title == channel or title in board.streams.by_name or board.settings.channels.by_title(title):
        return None  # It is not new, or the state machine refuses it.
    if _imitates_channel(board, title, channel):
        return Refusal(Code.NAME_IN_USE, "valor")
    return check_name(title, "valor", Subject.TITLE)


def _titles_in(board: BoardState, space: str, besides: str = "") -> LookalikeIndex:
    titles = LookalikeIndex()
    for channel in board.settings.spaces.channels[space] - {besides}:
        titles.add(board.settings.get(TITLE, channel) or channel, channel)
    return titles


def _check_title_among(others: LookalikeIndex, title: str, field: str) -> Refusal | None:
    """Refuse a title that imitates another in its space. The state machine refuses an equal one."""
    if any(other.text != title for other in others.imitated_by(title, punctuation_counts=True)):
        return Refusal(Code.NAME_IN_USE, field, Reason.TITLE_IN_USE)
    return check_name(title, field, Subject.TITLE)


def check_space_channels(
    board: BoardState, space: str, channels: Iterable[NewSpaceChannel], field: str
) -> Refusal | None:
    """Check the titles and names of a space's new channels. ``space`` is empty if it is new too."""
    titles = _titles_in(board, space)
    for channel in channels:
        if refusal := _check_title_among(titles, channel.title, field):
            return refusal
        # No other title would avoid a lookalike of the generic name.
        is_chosen = not channel.name.endswith(f"-{GENERIC_SLUG}")
        if is_chosen and channel.name not in board.streams.by_name and _confusable_name(board, channel.name):
            return Refusal(Code.NAME_IN_USE, field, Reason.TITLE_IN_USE)
        titles.add(channel.title, channel.name)
    return None


def check_moved_title(board: BoardState, user: str, channel: str, space: str) -> Refusal | None:
    """Refuse to move a channel to where its title imitates another."""
    settings = board.settings
    title = settings.get(TITLE, channel) or channel
    if space in (channel, settings.spaces.space_of(channel)):
        return None
    if not space:
        refusal = _check_board_wide_title(board, channel, title)
        return refusal and Refusal(Code.NAME_IN_USE, "valor", Reason.TITLE_IN_USE)
    # An outsider is refused anyway, and must not be able to guess the space's titles.
    is_known = not user or role_of(settings, user, AuthMethod.TOKEN, space)
    return _check_title_among(_titles_in(board, space), title, "valor") if is_known else None


def _imitates_channel(board: BoardState, text: str, besides: str) -> bool:
    return any(
        channel != besides and board.has_channel(channel)
        for index in (board.names.channels, board.names.titles)
        for _, channel in index.imitated_by(text, punctuation_counts=True)
    )


def with_suggestion(board: BoardState, names: Iterable[NameUse], refusal: Refusal) -> Refusal:
    """Add to a refusal the existing name that resembles the one at fault."""
    for use in names:
        if use.field == refusal.field and not use.may_create:
            return attrs.evolve(refusal, similar=_correction(board, use.kind, use.name))
    return refusal


def unknown_name_refusal(board: BoardState, kind: StreamKind, name: str, field: str) -> Refusal:
    """Return the refusal for an unknown channel or user, with a similar name if there is one."""
    code = Code.NO_SUCH_CHANNEL if kind is StreamKind.CHANNEL else Code.NO_SUCH_USER
    return Refusal(code, field, similar=_correction(board, kind, name))


def _correction(board: BoardState, kind: StreamKind, name: str) -> str | None:
    """Return the existing name that an unknown one may mean. Clients retry with it, without asking."""
    if kind is StreamKind.CHANNEL and board.settings.channels.is_deleted(name):
        return None  # Repeating a deletion would delete the similar channel too.
    return board.similar_name(kind, name)
