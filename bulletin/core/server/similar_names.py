"""Refuses new names that imitate others or the board's own words, and suggests corrections for misspelled names."""

from itertools import chain, filterfalse
from typing import Final

import attrs

from bulletin.core.board.access.permissions import role_of
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.handlers.spaces import member_error
from bulletin.core.board.model import StreamKind
from bulletin.core.board.setting_rules import Key
from bulletin.core.board.settings import (
    ADMINISTRATOR,
    BOARD_NAME,
    DISPLAY_NAME,
    RULES,
    SPACE,
    SPACE_TITLE,
    TITLE,
    TOPIC,
)
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.board.text.chosen_text import (
    check_label,
    check_name,
    claims_authority,
    is_board_voice,
    is_emoji,
)
from bulletin.core.board.text.confusables import skeleton
from bulletin.core.board.text.lookalikes import COMPARED_NAMES_MAX, LookalikeIndex, Named, imitates
from bulletin.core.board.text.names import EVERYONE_NAMES
from bulletin.core.board.text.validation import visible_form
from bulletin.core.errors import Code, Reason, Refusal, Subject
from bulletin.core.wire.bot_requests import AddBot
from bulletin.core.wire.operations import Write
from bulletin.core.wire.people_requests import CreateLink, LinkLogin, SetUp
from bulletin.core.wire.poll_requests import CastVote, CreatePoll
from bulletin.core.wire.requests import CreateChannel, Login, PasswordLogin, Publish, React, Send
from bulletin.core.wire.setting_requests import SetSetting
from bulletin.core.wire.space_requests import GENERIC_SLUG, AddSpaceChannel, CreateSpace, SetRoles, role_pairs
from bulletin.core.wire.thread_requests import MarkThread
from bulletin.core.wire.webhook_requests import CreateWebhook

_LOGINS: Final = (Login, PasswordLogin, SetUp)
_CREATIONS: Final = (CreateChannel, CreateWebhook, SetUp, AddBot)
_ALWAYS_CAREFUL: Final = (SetSetting, AddBot, CreateSpace)


def check_new_names(board: StateMachine, request: Write) -> Refusal | None:
    """Return a refusal if a write would store a name, label or reaction that could deceive its readers.

    If the request has the ``careful`` flag or changes a setting, two more cases are refused: its new name
    differs from an existing one only in case, or its channel or receiver does not exist but a similar one
    does.

    The check sees only the log entries that this server has applied, so two similar names can still be
    created concurrently.
    """
    refusal = _check_stream_names(board, request)
    return refusal if refusal or isinstance(request, Publish) else _check_texts(board, request)


def check_shown_name(board: StateMachine, user: str) -> Refusal | None:
    """Check the user of a request that registers nobody, but shows that name to others."""
    if not user or board.has_inbox(user):
        return None
    return _check_new_name(board, StreamKind.INBOX, user, "user", careful=False, asks=False)


def _check_texts(board: StateMachine, request: Write) -> Refusal | None:
    """Check what a write shows to others, apart from the names that it registers."""
    match request:
        case React(removes=False):
            not_an_emoji = Refusal(Code.INVALID_FIELD, "emoji", Reason.NOT_AN_EMOJI)
            return check_shown_name(board, request.user) if is_emoji(request.emoji) else not_an_emoji
        case CreateWebhook() | CastVote():
            return check_shown_name(board, request.user)
        case PasswordLogin(device=device) | LinkLogin(device=device):
            return check_label(device, "aparelho")
        case CreateSpace() | AddSpaceChannel():
            return _check_space_channels(board, request)
        case SetSetting(what=what) if what == SPACE:
            return check_moved_title(board, request.user, request.channel, str(request.value or ""))
        case SetSetting(value=str(text)):
            return _check_setting(board, request, text)
    return None


def _check_setting(board: StateMachine, request: SetSetting, text: str) -> Refusal | None:
    if request.what == DISPLAY_NAME:
        return _check_display_name(board, request.which or request.user, text, request.user)
    if request.what == TITLE and (space := board.settings.space_of(request.channel)):
        return _check_title_among(_titles_in(board, space, request.channel), text, "valor")
    if request.what in (TITLE, SPACE_TITLE):
        return _check_title(board, board.settings.roster_of(request.channel), text)
    return check_label(text, "valor", Subject.TOPIC) if request.what == TOPIC else None


def _check_stream_names(board: StateMachine, request: Write) -> Refusal | None:
    """Check the names of the users and channels that a write creates or addresses."""
    careful = getattr(request, "careful", isinstance(request, _ALWAYS_CAREFUL))
    if not careful and not isinstance(request, _CREATIONS) and board.has_inbox(request.user):
        return None  # This is the common case: the write creates no name.
    for kind, name, field, creates in _names_in(request):
        if board.has_channel(name) if kind is StreamKind.CHANNEL else board.has_inbox(name):
            continue
        if field in ("qual", "nome") and board.settings.is_webhook_name(name):
            continue  # A webhook is no user, but it can be muted, and other webhooks can share its name.
        if creates:
            asks = careful and isinstance(request, _LOGINS)
            if refusal := _check_new_name(board, kind, name, field, careful=careful, asks=asks):
                return refusal
        elif careful and board.similar_name(kind, name) is not None:
            return unknown_name_refusal(board, kind, name, field)
    return None


def _check_new_name(
    board: StateMachine, kind: StreamKind, name: str, field: str, *, careful: bool, asks: bool
) -> Refusal | None:
    """Check the name of a new user, webhook or channel.

    :param asks: whether to suggest the user whom the name resembles, who may be the one who is logging in.
    """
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


def _confusable_name(board: StateMachine, name: str) -> str | None:
    """Return another user or channel whose name looks the same."""
    for index in (board.names.users, board.names.channels):
        for other, _ in index.confusable_with(name):
            if other != name and not board.settings.is_deleted(other):
                return other
    return None


def _check_against_people(board: StateMachine, name: str, field: str, *, asks: bool) -> Refusal | None:
    """Refuse a new user or webhook name that imitates a display name, or looks like a webhook's name."""
    for _, user in board.names.display_names.imitated_by(name):
        return Refusal(Code.SIMILAR_NAME, field, similar=user) if asks else Refusal(Code.NAME_IN_USE, field)
    if any(webhook != name for webhook, _ in board.names.webhooks.confusable_with(name)):
        return Refusal(Code.NAME_IN_USE, field)
    for user, _ in board.names.users.matching(name)[:COMPARED_NAMES_MAX] if asks else ():
        if imitates(name, user, punctuation_counts=True):
            return Refusal(Code.SIMILAR_NAME, field, similar=user)
    return None


def _check_speaker(board: StateMachine, name: str, field: str) -> Refusal | None:
    """Refuse a person's or webhook's name that passes for the board, or for one of its channels."""
    if is_board_voice(name):
        return Refusal(Code.RESERVED_NAME, field)
    first, *rest = name.lower().split() or [""]
    if rest and first.rstrip(",:") in EVERYONE_NAMES and board.settings.get_all(ADMINISTRATOR):
        return Refusal(Code.RESERVED_NAME, field)  # "todos a" would capture "@todos a prova é amanhã"
    is_channel = skeleton(name).startswith("#") and _imitates_channel(board, visible_form(name)[1:], "")
    return Refusal(Code.NAME_IN_USE, field) if is_channel else None


def _check_display_name(board: StateMachine, user: str, name: str, requester: str) -> Refusal | None:
    """Refuse a display name that imitates another user's name or display name, a webhook, or the board."""
    settings, names = board.settings, board.names
    if name in (user, settings.get(DISPLAY_NAME, user)):
        return None
    if settings.user_by_display_name(name) not in (None, user):
        return None  # The state machine refuses an equal display name, and remembers that for retries.
    is_members_choice = requester == user and not settings.is_administrator(user)
    if is_members_choice and claims_authority(name, settings.get(BOARD_NAME) or ""):
        return Refusal(Code.RESERVED_NAME, "valor")

    def is_respelled(other: Named) -> bool:
        # If lara is shown as Lara and thuy as Thúy, those spellings count, and Iara and Thủy remain free.
        shown = settings.display_name(other.owner)
        return shown != other.text and imitates(shown, other.text)

    imitated = chain(
        filterfalse(is_respelled, names.users.imitated_by(name)),
        names.display_names.imitated_by(name),
        names.webhooks.imitated_by(name),
    )
    if any(other.owner != user for other in imitated):
        return Refusal(Code.NAME_IN_USE, "valor")
    return check_name(name, "valor", Subject.DISPLAY_NAME) or _check_speaker(board, name, "valor")


def _check_title(board: StateMachine, channel: str, title: str) -> Refusal | None:
    """Refuse a title that imitates another channel's name or title."""
    if title == channel or title in board.streams.by_name or board.settings.channel_by_title(title):
        return None  # It is not new, or the state machine refuses it.
    if _imitates_channel(board, title, channel):
        return Refusal(Code.NAME_IN_USE, "valor")
    return check_name(title, "valor", Subject.TITLE)


def _titles_in(board: StateMachine, space: str, besides: str = "") -> LookalikeIndex:
    titles = LookalikeIndex()
    for channel in board.settings.spaces.channels_by_space.get(space, set()) - {besides}:
        titles.add(board.settings.get(TITLE, channel) or channel, channel)
    return titles


def _check_title_among(others: LookalikeIndex, title: str, field: str) -> Refusal | None:
    """Refuse a title that imitates another in its space. The state machine refuses an equal one."""
    if any(other.text != title for other in others.imitated_by(title, punctuation_counts=True)):
        return Refusal(Code.NAME_IN_USE, field, Reason.TITLE_IN_USE)
    return check_name(title, field, Subject.TITLE)


def _check_space_channels(board: StateMachine, request: CreateSpace | AddSpaceChannel) -> Refusal | None:
    is_new = isinstance(request, CreateSpace)
    titles, field = (LookalikeIndex(), "canais") if is_new else (_titles_in(board, request.space), "titulo")
    for channel in request.new_channels():
        if refusal := _check_title_among(titles, channel.title, field):
            return refusal
        # No other title would avoid a lookalike of the generic name.
        is_chosen = not channel.name.endswith(f"-{GENERIC_SLUG}")
        if is_chosen and channel.name not in board.streams.by_name and _confusable_name(board, channel.name):
            return Refusal(Code.NAME_IN_USE, field, Reason.TITLE_IN_USE)
        titles.add(channel.title, channel.name)
    return None


def check_moved_title(board: StateMachine, user: str, channel: str, space: str) -> Refusal | None:
    """Refuse to move a channel to where its title imitates another."""
    settings = board.settings
    title = settings.get(TITLE, channel) or channel
    if space in (channel, settings.space_of(channel)):
        return None
    if not space:
        return _check_title(board, channel, title) and Refusal(Code.NAME_IN_USE, "valor", Reason.TITLE_IN_USE)
    # An outsider is refused anyway, and must not be able to guess the space's titles.
    is_known = not user or role_of(settings, user, AuthMethod.TOKEN, space)
    return _check_title_among(_titles_in(board, space), title, "valor") if is_known else None


def _imitates_channel(board: StateMachine, text: str, besides: str) -> bool:
    return any(
        channel != besides and board.has_channel(channel)
        for index in (board.names.channels, board.names.titles)
        for _, channel in index.imitated_by(text, punctuation_counts=True)
    )


def _names_in(request: Write) -> tuple[tuple[StreamKind, str, str, bool], ...]:  # noqa: C901 - a table
    """Return a tuple for each user or channel name that a write request mentions.

    Each is (stream kind, name, request field that holds the name, whether the request may create the name).
    """
    match request:
        case Login(user) | PasswordLogin(user) | AddBot(name=user):
            return ((StreamKind.INBOX, user, "nome" if isinstance(request, AddBot) else "user", True),)
        case SetUp():
            return (StreamKind.INBOX, request.user, "user", True), (
                StreamKind.CHANNEL,
                request.channel,
                "canal",
                True,
            )
        case CreateSpace() | SetRoles() | AddSpaceChannel() | CreateLink() if request.space:
            return ((StreamKind.CHANNEL, request.space, "espaco", isinstance(request, CreateSpace)),)
        case CreateLink(which=which) if which:
            return ((StreamKind.INBOX, which, "qual", False),)
        case SetSetting(what=what, which=which) if RULES[what].key is Key.CHANNEL:
            return ((StreamKind.CHANNEL, which, "qual", False),) if request.value else ()
        case CreateChannel(_, channel) | CastVote(_, channel) | MarkThread(_, channel):
            return ((StreamKind.CHANNEL, channel, "canal", isinstance(request, CreateChannel)),)
        case Publish(user, channel) | CreatePoll(user, channel):
            return (StreamKind.CHANNEL, channel, "canal", False), (StreamKind.INBOX, user, "user", True)
        case Send(user, receiver):
            return (StreamKind.INBOX, receiver, "receptor", False), (StreamKind.INBOX, user, "user", True)
        case CreateWebhook(_, channel, name):
            return (StreamKind.CHANNEL, channel, "canal", False), (StreamKind.INBOX, name, "nome", True)
        case SetSetting(_, what, channel, which):
            place = ((StreamKind.CHANNEL, channel, "canal", False),) if channel else ()
            return (
                (*place, (StreamKind.INBOX, which, "qual", False)) if RULES[what].key is Key.USER else place
            )
    return ()


def add_suggestion(board: StateMachine, request: Write, refusal: Refusal) -> Refusal:
    """Add a similar existing name to a refusal, or the member at fault. Stored outcomes hold no names."""
    if isinstance(request, CreateSpace | SetRoles) and refusal.field == "membros":
        for user, role in role_pairs(request):
            if member_error(board, user, role) is refusal.code:
                return attrs.evolve(refusal, member=user)
    for kind, name, field, creates in _names_in(request):
        if field == refusal.field and not creates:
            return attrs.evolve(refusal, similar=board.similar_name(kind, name))
    return refusal


def unknown_name_refusal(board: StateMachine, kind: StreamKind, name: str, field: str) -> Refusal:
    """Return the refusal for an unknown channel or user, with a similar name if there is one."""
    code = Code.NO_SUCH_CHANNEL if kind is StreamKind.CHANNEL else Code.NO_SUCH_USER
    return Refusal(code, field, similar=board.similar_name(kind, name))
