"""The requests about spaces. Moving, renaming and archiving use ``set``, and links the link operations."""

from collections.abc import Sequence
from typing import Annotated, Final

import attrs

from bulletin.core.board.command_rules import Draft
from bulletin.core.board.commands import token_id
from bulletin.core.board.handlers import joining, spaces
from bulletin.core.board.handlers.spaces import GENERIC_SLUG, member_error
from bulletin.core.board.outcome import Answer, Outcome
from bulletin.core.board.results import Batch, InChannel
from bulletin.core.board.settings import MEMBER, MODERATOR, OWNER, RULES, TITLE
from bulletin.core.board.state import BoardState
from bulletin.core.board.text import validation
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.input_checks.imitations import ChannelName, NameUse, check_space_channels, with_suggestion
from bulletin.core.limits import NAME_BYTES_MAX, SPACE_CHANNELS_MAX
from bulletin.core.operations import budgets
from bulletin.core.operations.request_fields import KEEP_WEBHOOKS, OPTIONAL_USER, is_true
from bulletin.core.operations.space_replies import (
    MovePreview,
    RolesChanged,
    SpaceChannelAdded,
    SpaceEntered,
    SpaceList,
    SpaceMembers,
)
from bulletin.core.operations.table import Query, Write, operation
from bulletin.core.utf8 import decode_prefix
from bulletin.core.value_class import value
from bulletin.core.wire.fields import Field, Fields, OneOf, from_fields, list_of, object_list_field

ROLES_PER_REQUEST_MAX: Final = 500
SPACES_PER_PAGE: Final = 200

_SUFFIX_BYTES: Final = 8
"""Reserved in a generated name for the number that the state machine adds if the name is taken."""

_SPACE: Final = Field("espaco space", validation.writable_name)
_TITLE: Final = Field("titulo title", RULES[TITLE].values.check)
_KIND: Final = Field("tipo kind", OneOf(tuple(spaces.SETTING_OF_KIND)), "chat")
_USERS: Final = list_of(validation.name)
_OWNERS: Final = Field("donos owners", _USERS, ())
_MODERATORS: Final = Field("moderadores moderators", _USERS, ())
_MEMBERS: Final = Field("membros members", _USERS, ())

_DEFAULT_TITLES: Final = {
    "pt": ("Avisos", "Dúvidas", "Conversa"),
    "en": ("Announcements", "Questions", "Chat"),
    "es": ("Avisos", "Preguntas", "Chat"),
}
_LANGUAGE: Final = Field(
    "idioma language", validation.name, "", understands=lambda name: name[:2].lower() in _DEFAULT_TITLES
)
"""Its first two letters decide, so that ``English`` works as well as ``en-GB``."""
_SLUG_OF_TITLE: Final = {
    "Dúvidas": "duvidas",
    "Conversa": "conversa",
    "Preguntas": "preguntas",
    "Questions": "questions",
    "Chat": "chat",
}


def _truncated(text: str, bytes_max: int) -> str:
    return decode_prefix(text.encode(), bytes_max).rstrip("- ")


def generated_name(space: str, title: str) -> str:
    """Return the name of a space's channel, such as ``calc-duvidas``."""
    slug = _SLUG_OF_TITLE.get(title, GENERIC_SLUG)
    return f"{_truncated(space, NAME_BYTES_MAX - _SUFFIX_BYTES - len(slug.encode()) - 1)}-{slug}"


@value
class SpaceChannel:
    """A channel of a new space."""

    title: Annotated[str, _TITLE]
    kind: Annotated[str, _KIND] = "chat"


def role_pairs(request: CreateSpace | SetRoles) -> list[tuple[str, str | None]]:
    """Return each user with their role. Of several, the highest counts."""
    removed = request.remove if isinstance(request, SetRoles) else ()
    lists = {None: removed, MEMBER: request.members, MODERATOR: request.moderators, OWNER: request.owners}
    return list({user: role for role, users in lists.items() for user in users}.items())


def _read_with_roles(cls: type[CreateSpace | SetRoles], fields: Fields) -> Write:
    request: CreateSpace | SetRoles = from_fields(cls, fields)
    if len(role_pairs(request)) > ROLES_PER_REQUEST_MAX:
        raise Refusal(Code.INVALID_FIELD, "membros", Reason.TOO_MANY_ITEMS)
    return request


@operation(
    "criar espaco", "create_space",  budget=budgets.ROSTER,
    read=lambda fields: _read_with_roles(CreateSpace, fields),
)  # fmt: skip
@value
class CreateSpace(Write[SpaceEntered]):
    """A request to create a space: private channels with one roster. The first channel gets its name.

    :param channels: by default, announcements, questions and chat.
    :param language: the language of the default channels' titles: ``en``, ``es``, or by default ``pt``.
    :param without_me: whether the user, an administrator, gets no role.
    """

    user: Annotated[str, OPTIONAL_USER]
    space: Annotated[str, _SPACE]
    channels: Annotated[
        tuple[SpaceChannel, ...],
        object_list_field("canais channels", SpaceChannel, SPACE_CHANNELS_MAX, default=()),
    ] = ()
    language: Annotated[str, _LANGUAGE] = ""
    owners: Annotated[tuple[str, ...], _OWNERS] = ()
    moderators: Annotated[tuple[str, ...], _MODERATORS] = ()
    members: Annotated[tuple[str, ...], _MEMBERS] = ()
    without_me: Annotated[bool, Field("sem_mim without_me", is_true, default=False)] = False

    def new_channels(self) -> list[spaces.NewSpaceChannel]:
        titles = _DEFAULT_TITLES.get(self.language[:2].lower(), _DEFAULT_TITLES["pt"])
        first, *others = self.channels or map(SpaceChannel, titles, spaces.SETTING_OF_KIND, strict=True)
        named = [(self.space, first), *((generated_name(self.space, each.title), each) for each in others)]
        return [spaces.NewSpaceChannel(name, channel.title, channel.kind) for name, channel in named]

    def draft(self) -> Draft:
        channels = [attrs.astuple(channel) for channel in self.new_channels()]
        new = spaces.NewSpace(channels, role_pairs(self), self.without_me)
        return spaces.CREATE_SPACE.draft(self.space, new)

    def names(self) -> Sequence[NameUse]:
        return [ChannelName(self.space, "espaco", may_create=True)]

    def is_careful(self) -> bool:
        return True

    def check_texts(self, board: BoardState) -> Refusal | None:
        return check_space_channels(board, "", self.new_channels(), "canais")

    def explain(self, refusal: Refusal, board: BoardState) -> Refusal:
        return _with_member_at_fault(self, refusal, board)

    def changed_channels(self, _outcome: Outcome, board: BoardState) -> Sequence[str]:
        return board.settings.spaces.sharing_roster(self.space)

    def result(self, _answer: Answer, board: BoardState) -> SpaceEntered:
        return SpaceEntered(self.space, channels_in(board, self.space), left_out=_left_out(board, self))


@operation("criar canal no espaco", "add_space_channel", budget=budgets.WRITE)
@value
class AddSpaceChannel(Write[SpaceChannelAdded]):
    """A request to create a channel in a space. The board chooses its name."""

    user: Annotated[str, OPTIONAL_USER]
    space: Annotated[str, _SPACE]
    title: Annotated[str, _TITLE]
    kind: Annotated[str, _KIND] = "chat"

    def new_channels(self) -> list[spaces.NewSpaceChannel]:
        return [spaces.NewSpaceChannel(generated_name(self.space, self.title), self.title, self.kind)]

    def draft(self) -> Draft:
        return spaces.ADD_SPACE_CHANNEL.draft(self.space, self.new_channels()[0])

    def names(self) -> Sequence[NameUse]:
        return [ChannelName(self.space, "espaco")]

    def check_texts(self, board: BoardState) -> Refusal | None:
        return check_space_channels(board, self.space, self.new_channels(), "titulo")

    def changed_channels(self, _outcome: Outcome, board: BoardState) -> Sequence[str]:
        return board.settings.spaces.sharing_roster(self.space)

    def result(self, answer: Answer, board: BoardState) -> SpaceChannelAdded:
        return SpaceChannelAdded(InChannel.of(answer).name(board))


@operation(
    "ajustar papeis", "set_roles",  budget=budgets.ROSTER,
    read=lambda fields: _read_with_roles(SetRoles, fields),
)  # fmt: skip
@value
class SetRoles(Write[RolesChanged]):
    """A request to change up to 500 roles in a space, all or none, apart from those ``left_out``.

    ``space`` may also be a channel that is in no space. Then only ``members`` is allowed, and those who
    already have a higher role keep it.

    :param adopts: whether the user, an administrator, is recorded as the space's creator.
    :param resets: whether to remove the mutes, retention limits and non-owners' webhooks instead.
    :param keeps_webhooks: whether the webhooks that the removed and demoted users have created in the space stay.
    :param keeps_links: whether their join links pass to an owner, as if they had left by choice.
    """

    user: Annotated[str, OPTIONAL_USER]
    space: Annotated[str, _SPACE]
    owners: Annotated[tuple[str, ...], _OWNERS] = ()
    moderators: Annotated[tuple[str, ...], _MODERATORS] = ()
    members: Annotated[tuple[str, ...], _MEMBERS] = ()
    remove: Annotated[tuple[str, ...], Field("remover remove", _USERS, ())] = ()
    adopts: Annotated[bool, Field("adotar adopt", is_true, default=False)] = False
    resets: Annotated[bool, Field("redefinir reset", is_true, default=False)] = False
    keeps_webhooks: Annotated[bool, KEEP_WEBHOOKS] = False
    keeps_links: Annotated[bool, Field("manter_links keep_links", is_true, default=False)] = False

    def first_level(self) -> int:
        return 27 if self.keeps_links else super().first_level()

    def draft(self) -> Draft:
        change = spaces.RosterChange(
            role_pairs(self), self.adopts, self.resets, self.keeps_webhooks, self.keeps_links
        )
        return spaces.CHANGE_ROSTER.draft(self.space, change)

    def names(self) -> Sequence[NameUse]:
        return [ChannelName(self.space, "espaco")]

    def explain(self, refusal: Refusal, board: BoardState) -> Refusal:
        return _with_member_at_fault(self, refusal, board)

    def changed_channels(self, _outcome: Outcome, board: BoardState) -> Sequence[str]:
        return board.settings.spaces.sharing_roster(self.space)

    def result(self, answer: Answer, board: BoardState) -> RolesChanged:
        return RolesChanged(Batch.of(answer).count, left_out=_left_out(board, self))


@operation("entrar no espaco", "join_space", budget=budgets.WRITE)
@value
class JoinSpace(Write[SpaceEntered]):
    """A request to become a member of a space with the key of a join link."""

    user: Annotated[str, OPTIONAL_USER]
    key: Annotated[str, Field("chave key", validation.secret)]

    def draft(self) -> Draft:
        return joining.JOIN_SPACE.draft("", joining.UsedLink(token_id(self.key)))

    def changed_channels(self, outcome: Outcome, board: BoardState) -> Sequence[str]:
        # A login that joins publishes nothing: next to the notice of the new user, it would reveal their space.
        joined = InChannel.of(outcome.answer)
        return [] if joined.existed else board.settings.spaces.sharing_roster(joined.name(board))

    def result(self, answer: Answer, board: BoardState) -> SpaceEntered:
        joined = InChannel.of(answer)
        return SpaceEntered(joined.name(board), channels_in(board, joined.name(board)), joined.existed)


@operation("listar espacos", "spaces", budget=budgets.NAMES)
@value
class ListSpaces(Query[SpaceList]):
    """A request for one page of the user's spaces, after the name ``after``.

    :param names: selects up to 200 spaces. Administrators need not be members.
    :param everything: selects all spaces, for administrators.
    :param member: narrows ``all`` to this person's spaces. Each ``role`` is then this person's.
    :param depending_on: keeps only the active classes that would lose their last teacher or their approval
        if these people stopped being teachers. With ``names``, the people only leave those spaces' staff.
    :param needing_teacher: keeps only the active classes that lack a teacher.
    """

    user: Annotated[str, OPTIONAL_USER] = ""
    names: Annotated[
        tuple[str, ...] | None, Field("nomes names", list_of(validation.name, SPACES_PER_PAGE), None)
    ] = None
    everything: Annotated[bool, Field("todos all", is_true, default=False)] = False
    after: Annotated[str | None, Field("desde since", validation.name, None)] = None
    member: Annotated[str, Field("membro member", validation.name, "")] = ""
    depending_on: Annotated[tuple[str, ...], Field("dependentes_de depending_on", _USERS, ())] = ()
    needing_teacher: Annotated[bool, Field("sem_professor needing_teacher", is_true, default=False)] = False


@operation("membros do espaco", "space_members", budget=budgets.NAMES)
@value
class ListSpaceMembers(Query[SpaceMembers]):
    """A request for a space's roster, by a member or an administrator."""

    user: Annotated[str, OPTIONAL_USER]
    space: Annotated[str, _SPACE]


@operation("conferir mudanca", "check_move", budget=budgets.NAMES)
@value
class CheckMove(Query[MovePreview]):
    """A request for who would gain and lose access if a private channel moved into a space."""

    user: Annotated[str, OPTIONAL_USER]
    channel: Annotated[str, Field("canal channel", validation.name)]
    space: Annotated[str, _SPACE]


def channels_in(board: BoardState, space: str) -> tuple[str, ...]:
    """Return a space's first channel, and then the others in order of creation."""
    others = board.settings.spaces.channels[space] - {space} - board.settings.trash.hidden
    return (space, *sorted(others, key=lambda name: board.streams.by_name[name].number))


def _left_out(board: BoardState, operation: CreateSpace | SetRoles) -> tuple[str, ...]:
    roster = board.settings.roles.roles_in(operation.space)
    return tuple(user for user in operation.members if user not in roster)


def _with_member_at_fault(request: CreateSpace | SetRoles, refusal: Refusal, board: BoardState) -> Refusal:
    for user, role in role_pairs(request) if refusal.field == "membros" else ():
        if member_error(board, user, role) is refusal.code:
            return attrs.evolve(refusal, member=user)
    return with_suggestion(board, request.names(), refusal)
