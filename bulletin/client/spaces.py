"""The coroutines of `Board` that manage spaces."""

from collections.abc import Iterable, Mapping
from typing import Any, Final

from bulletin.client.arguments import wrong_type
from bulletin.client.connection import Refused
from bulletin.client.directory import DirectoryOperations
from bulletin.client.links import NewLink
from bulletin.client.paging import fetch_pages
from bulletin.core.board.access.links import LinkKind
from bulletin.core.board.settings import (
    ARCHIVED,
    MAY_INVITE,
    MEMBER,
    MODERATOR,
    OWNER,
    ROLE,
    SPACE,
    SPACE_TITLE,
)
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.operations import space_replies as replies, spaces as requests
from bulletin.core.operations.english import wire_value
from bulletin.core.operations.removal import PreviewRemoval
from bulletin.core.operations.replies import Webhook
from bulletin.core.operations.settings import SetSetting
from bulletin.core.operations.table import ReadLevel

_LEVEL: Final = ReadLevel.LINEARIZABLE
_FIELD_OF_ROLE: Final = {OWNER: "owners", MODERATOR: "moderators", MEMBER: "members", None: "remove"}


def _role_batches(roles: Mapping[str, str | None], own_name: str) -> list[dict[str, Any]]:
    """Split roles into the fields of at least one request."""
    batches: list[dict[str, Any]] = [{}]
    # The user's own role comes last, since it may end their permission to change the others.
    for index, user in enumerate(sorted(roles, key=own_name.__eq__)):
        field = _FIELD_OF_ROLE.get(wire_value(ROLE, roles[user]))
        if field is None:
            raise ValueError(f"{roles[user]!r} is not a role. Use 'owner', 'moderator', 'member' or None.")
        if index == len(batches) * requests.ROLES_PER_REQUEST_MAX:
            batches.append({})
        batches[-1][field] = (*batches[-1].get(field, ()), user)
    return batches


def _wire_kind(kind: str) -> str:
    return "chat" if kind == "discussion" else kind


class SpaceOperations(DirectoryOperations):
    """A base class of `bulletin.client.Board`."""

    async def _resolve_users(self, roles: Mapping[str, str | None]) -> dict[str, str | None]:
        """Correct the spelling of user names, and refuse an unknown one before any batch is sent."""
        if not isinstance(roles, Mapping):
            raise wrong_type("the roles as a dict, such as {'ana': 'member'}", roles)
        known, resolved = await self.people_named(*roles), {}
        for user, role in roles.items():
            if (person := known.get(user) or await self.person(user)) is None:
                raise Refused(Refusal(Code.NO_SUCH_USER, "membros"), name=user)
            resolved[person.name] = role
        return resolved

    async def create_space(
        self,
        name: str,
        channels: Mapping[str, str] | None = None,
        *,
        roles: Mapping[str, str] | None = None,
        language: str = "",
        join: bool = True,
    ) -> replies.SpaceEntered:
        """Create a space: private channels with one roster. Its first channel is called ``name``.

        :param channels: each channel's title and kind: ``announcements``, ``threads`` or ``chat``. By default
            there is one of each.
        :param language: the language of the default titles: ``en``, ``es``, or by default ``pt``.
        :param roles: the first members, as for `set_roles`.
        :param join: whether this user becomes an owner. Only administrators may decline.
        """
        if not isinstance(channels := channels or {}, Mapping):
            raise wrong_type("the channels as a dict, such as {'Lab': 'chat'}", channels)
        resolved = await self._resolve_users(roles or {})
        others = {user: role for user, role in resolved.items() if role and not (join and user == self.user)}
        first, *rest = _role_batches(others, self.user)
        listed = tuple(requests.SpaceChannel(title, _wire_kind(kind)) for title, kind in channels.items())
        request = requests.CreateSpace(self.user, name, listed, language, without_me=not join, **first)
        created = await self.ask(request)
        left_out = created.left_out
        for batch in rest:
            added = await self.ask(requests.SetRoles(self.user, name, **batch))
            left_out += added.left_out
        return replies.SpaceEntered(created.space, created.channels, left_out=left_out)

    async def add_space_channel(self, space: str, title: str, kind: str = "chat") -> str:
        """Create a channel in a space, and return its name."""
        request = requests.AddSpaceChannel(self.user, space, title, _wire_kind(kind))
        return (await self.ask(request)).channel

    async def set_roles(
        self, space: str, roles: Mapping[str, str | None], *, adopt: bool = False, keep_webhooks: bool = False
    ) -> replies.RolesChanged:
        """Change a space's roster, or add members to a channel that is in no space. Each batch of 500 is atomic.

        The result has the number of roles ``changed``, and the members ``left_out`` because of a block.

        :param roles: ``owner``, ``moderator`` or ``member`` for each user, or None to remove them.
        :param adopt: whether this user, an administrator, is recorded as the space's creator.
        :param keep_webhooks: whether removed and demoted users' webhooks stay; see `webhooks_revoked_by_removal`.
        """
        total = replies.RolesChanged(0)
        for batch in _role_batches(await self._resolve_users(roles), self.user):
            request = requests.SetRoles(self.user, space, adopts=adopt, keeps_webhooks=keep_webhooks, **batch)
            result = await self.ask(request)
            total = replies.RolesChanged(total.changed + result.changed, total.left_out + result.left_out)
        return total

    async def webhooks_revoked_by_removal(
        self, channel: str, *users: str, role: str | None = None
    ) -> list[Webhook]:
        """Return the webhooks that removing these users from a channel or a space would revoke.

        :param role: the role that they would get instead, to ask about a demotion.
        """
        found: list[Webhook] = []
        for start in range(0, len(users) or 1, requests.ROLES_PER_REQUEST_MAX):
            batch = users[start : start + requests.ROLES_PER_REQUEST_MAX]
            request = PreviewRemoval(_LEVEL, self.user, channel, batch, str(wire_value(ROLE, role) or ""))
            found += (await self.ask(request)).webhooks
        return found

    async def reset_space(self, space: str) -> None:
        """Remove a space's mutes, retention limits and non-owners' webhooks, as an administrator."""
        await self.ask(requests.SetRoles(self.user, space, resets=True))

    async def spaces(
        self, names: Iterable[str] | None = None, *, everything: bool = False, local: bool = False
    ) -> list[replies.Space]:
        """Return the user's spaces, or those among ``names``. Administrators may name any, or list all."""
        level = ReadLevel.LOCAL if local else _LEVEL
        if names is not None:
            found: list[replies.Space] = []
            wanted = tuple(sorted({names} if isinstance(names, str) else {*names}))
            for start in range(0, len(wanted), requests.SPACES_PER_PAGE):
                request = requests.ListSpaces(
                    level, self.user, wanted[start : start + requests.SPACES_PER_PAGE]
                )
                found += (await self.ask(request)).spaces
            return found
        pages = await fetch_pages(
            lambda after: self.ask(
                requests.ListSpaces(level, self.user, everything=everything, after=after or None)
            ),
            lambda page: page.spaces,
        )
        return [space for page in pages for space in page.spaces]

    async def space_channels(self, space: str) -> dict[str, str]:
        """Return the names of a space's channels by title. Other methods take those names."""
        if not (found := await self.spaces([space])):
            raise Refused(Refusal(Code.NO_SUCH_CHANNEL, "espaco", Reason.NOT_A_SPACE), name=space)
        return dict(zip(found[0].titles, found[0].channels, strict=False))

    async def space_members(self, space: str) -> replies.SpaceMembers:
        """Return a space's owners, moderators and members."""
        return await self.ask(requests.ListSpaceMembers(_LEVEL, self.user, space))

    async def check_move(self, channel: str, space: str) -> replies.MovePreview:
        """Return who would gain and lose access if a private channel moved into a space."""
        return await self.ask(requests.CheckMove(_LEVEL, self.user, channel, space))

    async def move_channel(self, channel: str, space: str | None, *, keep_webhooks: bool = False) -> None:
        """Move a private channel into a space. With None it moves out, and keeps a copy of the roster.

        :param keep_webhooks: whether the webhooks that `check_move` lists stay.
        """
        await self.set(SPACE, space, channel=channel, keep_webhooks=keep_webhooks)

    async def rename_space(self, space: str, title: str | None) -> None:
        """Choose the title that is shown in place of a space's name, or remove it."""
        await self.set(SPACE_TITLE, title, channel=space)

    async def archive_space(self, space: str, archived: bool = True) -> None:
        """Make a space's channels read-only and suspend its links, or undo that."""
        await self.ask(SetSetting(self.user, ARCHIVED, space, value=archived or None, whole_space=True))

    async def create_join_link(
        self, space: str, days: int | None = None, *, replace: bool = False
    ) -> NewLink:
        """Create a link that joins a space, by default for seven days. ``replace`` revokes its other links."""
        return await self._create_link(LinkKind.JOIN, days, space=space, replaces=replace)

    async def join_space(self, key: str) -> replies.SpaceEntered:
        """Join a space with a link's key or URL."""
        if not isinstance(key, str):
            raise wrong_type("a key or a URL, such as link.address", key)
        request = requests.JoinSpace(self.user, key.strip().rpartition(f"#{LinkKind.JOIN}=")[2])
        return await self.ask(request)

    async def allow_inviting(self, user: str, allowed: bool = True) -> None:
        """Let a user's join links create accounts on an invite-only board, or stop that."""
        await self.set(MAY_INVITE, allowed or None, which=user)
