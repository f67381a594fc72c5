"""The requests about people: setup, invitations, password resets, group conversations and bulk deletion."""

import re
from collections.abc import Iterable, Sequence
from typing import Annotated, Final

from bulletin.core.board.access.links import DEFAULT_DAYS, LinkKind
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.command_rules import Draft
from bulletin.core.board.commands import token_id
from bulletin.core.board.handlers import accounts, bulk_deletion, group_conversations, joining
from bulletin.core.board.outcome import Answer, Outcome
from bulletin.core.board.results import Batch, InChannel
from bulletin.core.board.settings import (
    ANNOUNCEMENTS,
    BOARD_NAME,
    BOTS_RESERVED,
    CHANNEL_POLICY,
    CONTACT_RULE,
    EVIDENCE_DAYS,
    EVIDENCE_DAYS_MAX,
    FOR_EVERYBODY,
    JOINING,
    MEMBERS_PIN_AND_CALL,
    POLICY,
    PURPOSE,
    RATE_LIMITED,
    RULES,
)
from bulletin.core.board.state import BoardState
from bulletin.core.board.text import validation
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.input_checks.chosen_text import check_label
from bulletin.core.input_checks.imitations import ChannelName, NameUse, UserName
from bulletin.core.operations import budgets
from bulletin.core.operations.people_replies import (
    About,
    GroupOpened,
    LinkChecked,
    LinkCreated,
    LinkList,
    People,
    PostsDeleted,
    guest_terms,
)
from bulletin.core.operations.replies import LoggedIn, Noted
from bulletin.core.operations.request_fields import (
    CAREFUL,
    OPTIONAL_USER,
    SHARED,
    USER,
    WHICH,
    is_true,
    number_field,
)
from bulletin.core.operations.table import Credential, Query, Tariff, Write, operation
from bulletin.core.value_class import value
from bulletin.core.wire.fields import Field, Fields, OneOf, Real, from_fields, list_of, string

FIRST_CHANNEL: Final = "geral"
"""The channel that the founder gets if the setup names none."""

LINK_DAYS_MAX: Final = 365

GUEST_CHANNELS_MAX: Final = 100

_LINK_KEY: Final = re.compile("[A-Za-z0-9_-]{22,128}")


def _new_key(raw: object, field: str) -> str:
    """Validate a new link's key, which must be URL-safe and too long to guess."""
    key = string(raw, field)
    if _LINK_KEY.fullmatch(key) is None:
        raise Refusal(Code.INVALID_FIELD, field, Reason.UNKNOWN_VALUE)
    return key


_KEY: Final = Field("chave key", validation.secret)
_SPACE: Final = Field("espaco space", validation.name, "")
_PASSWORD: Final = Field("senha password", validation.secret)
_DEVICE: Final = Field("aparelho device", validation.name, "")


# The board and its people.


@operation("sobre", "about", budget=budgets.LOOKUP)
@value
class ShowAbout(Query[About]):
    """A request for the board's name and policy (over HTTP also in English, as ``access``). It needs no login, even on an invite-only board."""

    tariff = Tariff.FREE


@operation("listar pessoas", "people", budget=budgets.NAMES)
@value
class ListPeople(Query[People]):
    """A request for the users with their details: only ``which``, or one page after the name ``after``."""

    user: Annotated[str, OPTIONAL_USER] = ""
    which: Annotated[str, WHICH] = ""
    after: Annotated[str | None, Field("desde since", validation.name, None)] = None


@operation("abrir grupo", "group", budget=budgets.WRITE)
@value
class OpenGroup(Write[GroupOpened]):
    """A request for the group conversation of the user and these others. It is created unless it exists."""

    user: Annotated[str, OPTIONAL_USER]
    members: Annotated[tuple[str, ...], Field("membros members", list_of(validation.name))]

    def draft(self) -> Draft:
        return group_conversations.OPEN_GROUP.draft(
            "", group_conversations.GroupMembers(sorted(set(self.members)))
        )

    def result(self, answer: Answer, board: BoardState) -> GroupOpened:
        group = InChannel.of(answer)
        return GroupOpened(group.name(board), group.existed)


@operation("apagar recentes", "delete_recent", budget=budgets.BATCH)
@value
class DeleteRecent(Write[PostsDeleted]):
    """A request to delete the next batch of somebody's channel posts and reactions of the last day. ``everything`` adds their private messages and new channels."""

    user: Annotated[str, OPTIONAL_USER]
    author: Annotated[str, Field("qual which", validation.name)]
    everything: Annotated[bool, Field("tudo everything", is_true, default=False)] = False

    def draft(self) -> Draft:
        return bulk_deletion.DELETE_RECENT.draft("", bulk_deletion.RecentPosts(self.author, self.everything))

    def result(self, answer: Answer, _board: BoardState) -> PostsDeleted:
        batch = Batch.of(answer)
        return PostsDeleted(batch.count, batch.has_more)

    def changed_posts(self, outcome: Outcome, board: BoardState) -> Sequence[tuple[str, int]]:
        return board.edited_posts(outcome.rows)

    def cleanup_scope(self, _settings: BoardSettings) -> Iterable[str] | None:
        return []


# Links.


def _read_new_link(fields: Fields) -> CreateLink:
    request = from_fields(CreateLink, fields)
    if request.kind is LinkKind.RESET and not request.which:
        WHICH.refuse_missing(fields)
    if request.kind is LinkKind.JOIN and not request.space:
        _SPACE.refuse_missing(fields)
    if request.for_teacher and request.kind is not LinkKind.INVITE:
        raise Refusal(Code.INVALID_FIELD, "professor", Reason.UNKNOWN_VALUE)
    if request.for_guests and (request.kind is not LinkKind.INVITE or request.for_teacher):
        raise Refusal(Code.INVALID_FIELD, "visitante", Reason.UNKNOWN_VALUE)
    if (request.channels or request.guest_until) and not request.for_guests:
        raise Refusal(Code.INVALID_FIELD, "visitante", Reason.MISSING)  # It would create members.
    if len(request.channels) > GUEST_CHANNELS_MAX:
        raise Refusal(Code.INVALID_FIELD, "canais", Reason.OUT_OF_RANGE)
    return request


@operation("criar link", "create_link", budget=budgets.WRITE, read=_read_new_link)
@value
class CreateLink(Write[LinkCreated]):
    """A request to create a setup, invitation, reset or join link.

    :param key: the link's secret. The client chooses it, so that a retry creates no second link.
    :param which: the user whose password a reset link resets.
    :param days: for how long the link is valid; None for the default of its kind.
    :param space: the space that a join link joins.
    :param replaces: whether that space's other links are revoked.
    :param for_teacher: whether an invitation makes one person a teacher; see ``accept_invitation``.
    :param like: the id of a link of that space, whose creator, and so whose powers, the new link gets. Only
        administrators may send it.
    :param for_guests: whether an invitation creates guests.
    :param channels: the public channels that those guests can read.
    :param guest_until: when their access ends, in seconds since the epoch. The link expires then at the latest.
    """

    user: Annotated[str, OPTIONAL_USER]
    kind: Annotated[LinkKind, Field("tipo kind", OneOf(LinkKind), pack=str)]
    key: Annotated[str, Field("chave key", _new_key)]
    which: Annotated[str, WHICH] = ""
    days: Annotated[int | None, number_field("dias days", 1, LINK_DAYS_MAX)] = None
    space: Annotated[str, _SPACE] = ""
    replaces: Annotated[bool, Field("substitui replace", is_true, default=False)] = False
    for_teacher: Annotated[bool, Field("professor teacher", is_true, default=False)] = False
    like: Annotated[str, Field("como like", validation.name, "")] = ""
    for_guests: Annotated[bool, Field("visitante guest", is_true, default=False)] = False
    channels: Annotated[tuple[str, ...], Field("canais channels", list_of(validation.name), ())] = ()
    guest_until: Annotated[float, Field("visitante_ate guest_until", Real(0, 1e10), 0.0)] = 0.0

    def result(self, _answer: Answer, board: BoardState) -> LinkCreated:
        return LinkCreated(token_id(self.key), guests=guest_terms(board, token_id(self.key)))

    def draft(self) -> Draft:
        user, days = self.which if self.kind is LinkKind.RESET else "", self.days or DEFAULT_DAYS[self.kind]
        if self.kind is LinkKind.JOIN:
            change = joining.JoinLinkChange(token_id(self.key), days, self.replaces, self.like)
            return joining.CHANGE_JOIN_LINK.draft(self.space, change)
        guests = self.for_guests, tuple(sorted(set(self.channels))), self.guest_until
        return accounts.CHANGE_LINK.draft(
            "",
            accounts.LinkChange(token_id(self.key), self.kind.value, user, days, self.for_teacher, *guests),
        )

    def names(self) -> Sequence[NameUse]:
        if self.space:
            return [ChannelName(self.space, "espaco")]
        return [UserName(self.which, "qual")] if self.which else []


@operation("listar links", "links", budget=budgets.NAMES)
@value
class ListLinks(Query[LinkList]):
    """A request for the board's valid links, or for a space's unexpired join links."""

    user: Annotated[str, OPTIONAL_USER] = ""
    space: Annotated[str, _SPACE] = ""


@operation("revogar link", "revoke_link", budget=budgets.WRITE)
@value
class RevokeLink(Write[Noted]):
    """A request to revoke a link by its id. A join link needs its ``space``."""

    user: Annotated[str, OPTIONAL_USER]
    link: Annotated[str, Field("link", validation.name)]
    space: Annotated[str, _SPACE] = ""

    def draft(self) -> Draft:
        if self.space:
            return joining.CHANGE_JOIN_LINK.draft(self.space, joining.JoinLinkChange(self.link))
        return accounts.CHANGE_LINK.draft("", accounts.LinkChange(self.link))


@operation("ver link", "check_link", budget=budgets.LOOKUP, safe=False)
@value
class CheckLink(Query[LinkChecked]):
    """A request for what a link does, without using it. It needs no login."""

    tariff = Tariff.FREE

    key: Annotated[str, _KEY]


@value
class LinkLogin(Write[LoggedIn]):
    """Base class of the password logins that use up a link."""

    credential = Credential.LINK

    user: Annotated[str, USER]
    key: Annotated[str, _KEY]
    password: Annotated[str, _PASSWORD]
    device: Annotated[str, _DEVICE]

    def check_texts(self, _board: BoardState) -> Refusal | None:
        return check_label(self.device, "aparelho")


@operation("redefinir senha", "reset_password", budget=budgets.WRITE, has_steps=True)
@value
class ResetPassword(LinkLogin):
    """A request to replace a forgotten password with ``password``, which ends all other logins."""

    shared: Annotated[bool, SHARED] = False


SETUP_REMOVALS_MAX: Final = 1000
"""The maximum number of accounts that a setup removes.

It is bounded, because the setup is a single command.
"""


def _flag(names: str) -> Field:
    return Field(names, is_true, default=False)


@operation("configurar", "setup", budget=budgets.WRITE, has_steps=True)
@value
class SetUp(LinkLogin):
    """A request to become the board's founder. If the name has a password, ``password`` must be that one.

    :param channel: the channel that the founder will own. It is created unless it exists.
    :param channel_policy: the public channels that members may create, or empty to leave that as it is.
    :param purpose: like the next fields, the value of a setting. An omitted one stays as it is.
    :param announcements: whether ``channel`` is only for announcements.
    :param joining: whether people join public channels. Everybody then stays in ``channel``.
    :param revokes_webhooks: whether all existing webhooks and legacy tokens are revoked.
    :param removed_accounts: how many of the accounts and bots that ``check_link`` counts are removed, oldest
        first. The founder's own account and bots stay. Only a board without an administrator removes any.
    """

    board_name: Annotated[str, Field("nome board_name", RULES[BOARD_NAME].values.check)]
    policy: Annotated[str, Field("politica policy", RULES[POLICY].values.check)]
    channel: Annotated[str, Field("canal channel", validation.writable_name, FIRST_CHANNEL)] = FIRST_CHANNEL
    careful: Annotated[bool, CAREFUL] = False
    channel_policy: Annotated[
        str, Field("criar_canais channel_policy", RULES[CHANNEL_POLICY].values.check, "")
    ] = ""
    shared: Annotated[bool, SHARED] = False
    purpose: Annotated[str, Field("finalidade purpose", RULES[PURPOSE].values.check, "")] = ""
    contact: Annotated[str, Field("contato contact", RULES[CONTACT_RULE].values.check, "")] = ""
    evidence_days: Annotated[int | None, number_field("provas_dias evidence_days", 1, EVIDENCE_DAYS_MAX)] = (
        None
    )
    rate_limit: Annotated[bool, _flag("limite_ritmo rate_limit")] = False
    bots_reserved: Annotated[bool, _flag("robos_reservados bots_reserved")] = False
    members_pin_and_call: Annotated[bool, _flag("fixar_e_chamar members_pin_and_call")] = False
    announcements: Annotated[bool, _flag("anuncios announcements")] = False
    revokes_webhooks: Annotated[bool, _flag("revogar_ganchos revoke_webhooks")] = False
    removed_accounts: Annotated[
        int | None, number_field("remover_contas remove_accounts", 1, SETUP_REMOVALS_MAX)
    ] = None
    joining: Annotated[bool, _flag("adesao joining")] = False

    def first_level(self) -> int:
        return RULES[JOINING].first_level if self.joining else self.operation.first_level

    def further_settings(self) -> tuple[tuple[str, object], ...]:
        """Return the chosen settings from ``purpose`` on, each with its value."""
        values = {
            PURPOSE: self.purpose,
            CONTACT_RULE: self.contact,
            EVIDENCE_DAYS: self.evidence_days,
            RATE_LIMITED: self.rate_limit,
            BOTS_RESERVED: self.bots_reserved,
            MEMBERS_PIN_AND_CALL: self.members_pin_and_call,
            ANNOUNCEMENTS: self.announcements,
            JOINING: self.joining,
            FOR_EVERYBODY: self.joining,
        }
        return tuple((str(setting), chosen) for setting, chosen in values.items() if chosen)

    def names(self) -> Sequence[NameUse]:
        return [
            UserName(self.user, "user", may_create=True),
            ChannelName(self.channel, "canal", may_create=True),
        ]
