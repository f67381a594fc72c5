"""The coroutines of `Board` that run a community: setup, people, links, pins, threads and mentions."""

from abc import ABC, abstractmethod
from collections.abc import Iterable
from typing import Any, Final

from bulletin.client.arguments import wrong_type
from bulletin.client.connection import BoardConnection
from bulletin.client.links import NewLink, link_url, new_link_key
from bulletin.client.paging import fetch_pages
from bulletin.core.board.access.links import LinkKind
from bulletin.core.board.commands import Value
from bulletin.core.board.settings import (
    ANNOUNCEMENTS,
    BANNED,
    BLOCKED,
    CHANNEL_POLICY,
    CONTACT_RULE,
    DISPLAY_NAME,
    GUEST,
    GUEST_UNTIL,
    MUTED_CONVERSATION,
    NOTIFY,
    PAGE_URL,
    PAUSE,
    POLICY,
    PURPOSE,
    QUIET_HOURS,
)
from bulletin.core.limits import PAGE_POSTS_DEFAULT
from bulletin.core.operations import channel_replies, channels, people as requests, people_replies as replies
from bulletin.core.operations.english import english_settings, wire_value
from bulletin.core.operations.handles import SetHandle
from bulletin.core.operations.replies import LoggedIn, PublishedPage, Reply
from bulletin.core.operations.settings import ShowSettings
from bulletin.core.operations.table import Query, ReadLevel, Write
from bulletin.core.operations.teachers import AcceptInvitation

_LEVEL: Final = ReadLevel.LINEARIZABLE


class CommunityOperations(ABC):
    """A base class of `bulletin.client.Board`, which implements the abstract members."""

    link: BoardConnection

    @property
    @abstractmethod
    def user(self) -> str: ...

    @abstractmethod
    async def ask[R: Reply](self, request: Write[R] | Query[R]) -> R: ...

    @abstractmethod
    async def settings(self, channel: str = "", *, mine: bool = False) -> dict[str, Any]: ...

    @abstractmethod
    async def set(
        self, setting: str, value: Value, *, channel: str = "", which: str = "", keep_webhooks: bool = False
    ) -> None: ...

    # The board and its people

    async def about(self) -> replies.About:
        """Return the board's name and policy. This needs no login."""
        return await self.ask(requests.ShowAbout(_LEVEL))

    async def people(self) -> list[replies.Person]:
        """Return all users with their details, oldest first. Removed users are included."""
        return [person for page in await fetch_people_pages(self) for person in page.people]

    async def person(self, name: str) -> replies.Person | None:
        """Return a user's details, or None if a webhook has taken the name.

        :raises Refused: there is no such user.
        """
        page = await self.ask(requests.ListPeople(_LEVEL, self.user, name))
        return next(iter(page.people), None)

    async def set_display_name(self, name: str | None, user: str = "") -> None:
        """Choose the name that is shown for this user, or remove it. Administrators may name another ``user``."""
        await self.set(DISPLAY_NAME, name, which=user)

    async def remove_user(self, name: str) -> None:
        """Remove a user from the board. Their logins, roles and webhooks end, and their name stays reserved."""
        await self.set(BANNED, True, which=name)

    async def restore_user(self, name: str) -> None:
        """Let a removed user log in again. Their roles are not restored."""
        await self.set(BANNED, None, which=name)

    async def make_guest(self, name: str, until: float | None = None) -> None:
        """Let a user read only the channels in which they have a role. This revokes their webhooks.

        :param until: when their access ends, in seconds since the epoch.
            None keeps an earlier end, and 0 removes it.
        """
        await self.set(GUEST, True, which=name)
        if until is not None:
            await self.set(GUEST_UNTIL, until or None, which=name)

    async def make_member(self, name: str) -> None:
        """Let a guest read all public channels, without an end."""
        await self.set(GUEST, None, which=name)

    async def audit_log(self) -> list[dict[str, Any]]:
        """Return what administrators and moderators have done, oldest first."""
        shown = await self.ask(ShowSettings(_LEVEL, self.user, audit_log=True))
        return list(english_settings(shown.settings)["log"])

    # Links

    async def create_invitation(self, days: int | None = None) -> NewLink:
        """Create a link with which any number of people can join, by default for seven days."""
        return await self._create_link(LinkKind.INVITE, days)

    async def create_teacher_invitation(self, days: int | None = None) -> NewLink:
        """Create an invitation that makes one person a teacher, by default within seven days."""
        return await self._create_link(LinkKind.INVITE, days, for_teacher=True)

    async def create_guest_invitation(
        self, channels: Iterable[str] = (), *, until: float | None = None, days: int | None = None
    ) -> NewLink:
        """Create an invitation for guests, who can read only these public channels.

        :param until: when their access ends, in seconds since the epoch.
        """
        names = (channels,) if isinstance(channels, str) else tuple(channels)
        return await self._create_link(
            LinkKind.INVITE, days, for_guests=True, channels=names, guest_until=until or 0.0
        )

    async def accept_invitation(self, key: str) -> None:
        """Become a teacher with the key of a teacher's invitation. It needs a login, and uses the link up."""
        await self.ask(AcceptInvitation(self.user, key))

    async def create_reset_link(self, user: str, days: int | None = None) -> NewLink:
        """Create a link that sets a user's password once, by default within a day."""
        return await self._create_link(LinkKind.RESET, days, which=user)

    async def create_setup_link(self) -> NewLink:
        """Create a link for `set_up`. Only the operator may, on a server's machine."""
        return await self._create_link(LinkKind.SETUP, days=None)

    async def _create_link(self, kind: LinkKind, days: int | None, **options: Any) -> NewLink:
        page, key = (await self.settings(mine=True)).get(PAGE_URL) or "", new_link_key()
        request = requests.CreateLink(self.user, kind, key, days=days, **options)
        created = await self.ask(request)
        return NewLink(created.id, key, link_url(page, kind, key), created.days_behind, created.guests)

    async def links(self, space: str = "") -> tuple[replies.Link, ...]:
        """Return the board's valid links, or a space's join links."""
        return (await self.ask(requests.ListLinks(_LEVEL, self.user, space))).links

    async def revoke_link(self, link: str, space: str = "") -> None:
        """Revoke a link by its id. A join link needs its ``space``."""
        await self.ask(requests.RevokeLink(self.user, link, space))

    async def check_link(self, key: str) -> replies.LinkChecked:
        """Return what a link does, without using it.

        :raises Refused: the link is not valid.
        """
        return await self.ask(requests.CheckLink(_LEVEL, key))

    async def set_up(
        self,
        key: str,
        password: str,
        *,
        board_name: str,
        policy: str,
        channel: str = requests.FIRST_CHANNEL,
        device: str = "",
        channel_policy: str = "",
        purpose: str = "",
        contact: str = "",
        rate_limit: bool = False,
        revoke_webhooks: bool = False,
    ) -> LoggedIn:
        """Use a setup link: log in, and become an administrator and the owner of ``channel``.

        :param password: the user's password. A name without one gets this password.
        :param policy: who may join: ``open``, ``accounts`` or ``invite``.
        :param channel_policy: the public channels that members may create: ``all``, ``no_announcements`` or
            ``none``. By default, that stays as it is.
        :param purpose: ``school``, ``university`` or ``team``.
        :param contact: who may write privately: ``everybody``, ``classmates`` or ``teachers``.
        :param revoke_webhooks: whether to revoke all existing webhooks, which `check_link` lists.
        """
        policy, channel_policy = wire_value(POLICY, policy), wire_value(CHANNEL_POLICY, channel_policy)
        return await self._log_in(
            requests.SetUp(
                self.user,
                key,
                password,
                device,
                board_name,
                policy,
                channel,
                channel_policy=channel_policy,
                purpose=wire_value(PURPOSE, purpose),
                contact=wire_value(CONTACT_RULE, contact),
                rate_limit=rate_limit,
                revokes_webhooks=revoke_webhooks,
            )
        )

    async def reset_password(self, key: str, password: str, *, device: str = "") -> LoggedIn:
        """Use a reset link: log in with a new password, and end the user's other logins."""
        return await self._log_in(requests.ResetPassword(self.user, key, password, device))

    async def _log_in(self, request: requests.LinkLogin) -> LoggedIn:
        result = await self.ask(request)
        self.link.caller.token = result.token
        return result

    # Announcements, pins, files and threads

    async def set_announcements(self, channel: str, enabled: bool = True) -> None:
        """Let only a channel's owners, moderators and webhooks post, or let everybody post again."""
        await self.set(ANNOUNCEMENTS, enabled or None, channel=channel)

    async def pin(self, channel: str, seq: int, *, remove: bool = False) -> None:
        """Pin a post, or unpin it."""
        await self.ask(channels.PinPost(self.user, channel, seq, remove))

    async def pins(self, channel: str) -> PublishedPage:
        """Return a channel's pinned posts, the latest pin first."""
        return await self.ask(channels.ListPins(_LEVEL, self.user, channel))

    async def files(
        self, channel: str, *, before: int | None = None, limit: int = PAGE_POSTS_DEFAULT
    ) -> PublishedPage:
        """Return a channel's posts with attachments, newest first. ``before`` is a Lamport clock."""
        return await self.ask(channels.ListFiles(_LEVEL, self.user, channel, before, limit))

    async def reply_counts(
        self, channel: str, *, since: int | None = None, before: int | None = None
    ) -> dict[int, int]:
        """Return the number of replies in each thread, by the number of its first post.

        Only threads that begin after post ``since`` and before post ``before`` are counted.
        """
        request = channels.CountReplies(_LEVEL, self.user, channel, since, before)
        return (await self.ask(request)).counts

    async def thread(
        self, channel: str, seq: int, *, since: int | None = None, limit: int = PAGE_POSTS_DEFAULT
    ) -> PublishedPage:
        """Return the thread that contains a post: its first post and all replies, oldest first."""
        return await self.ask(
            channels.ShowThread(
                _LEVEL,
                self.user,
                channel,
                seq,
                since,
                limit,
                skips_bulk_deleted=self.link.reader.skips_bulk_deleted,
            )
        )

    # Mentions and notifications

    async def mentions(self, *, before: int | None = None, limit: int = PAGE_POSTS_DEFAULT) -> PublishedPage:
        """Return the posts that mention the user, reply to them or are in their threads, newest first. ``before`` is a Lamport clock."""
        return await self.ask(channels.ListMentions(_LEVEL, self.user, before, limit))

    async def left_posts(
        self, *, before: int | None = None, limit: int = PAGE_POSTS_DEFAULT
    ) -> PublishedPage:
        """Return the user's posts in conversations they left, newest first. They can still `delete` them."""
        return await self.ask(channels.ListLeftPosts(_LEVEL, self.user, before, limit))

    async def unread(self) -> tuple[channel_replies.Unread, ...]:
        """Return the user's unread posts and mentions in up to 1,000 channels that they have not muted.

        The counts include the user's own posts. For the counts that people see, use `unread_state`.
        """
        return (await self.ask(channels.CountUnread(_LEVEL, self.user))).channels

    async def check_mentions(self, channel: str, text: str) -> channel_replies.MentionReport:
        """Return whom the mentions in a text would reach in a channel, and whom not."""
        return await self.ask(channels.CheckMentions(_LEVEL, self.user, channel, text))

    async def set_handle(self, name: str, people: Iterable[str]) -> None:
        """Replace the people whom a handle, such as ``oncall``, reaches. An administrator's call also creates it.

        :param people: up to 100 user names.
        """
        if isinstance(people, str):
            raise wrong_type("the people as a list, such as ['ana']", people)
        await self.ask(SetHandle(self.user, name.removeprefix("@"), tuple(people)))

    async def set_notifications(self, channel: str, level: str | None) -> None:
        """Set what notifies in a channel: ``all``, ``mentions``, ``none``, or None for the default."""
        await self.set(NOTIFY, level, which=channel)

    async def block(self, user: str, *, remove: bool = False) -> None:
        """Block a person and their bots, or unblock them. It needs a login."""
        await self.set(BLOCKED, None if remove else True, which=user)

    async def blocked(self) -> list[str]:
        """Return the people whom the user has blocked, sorted."""
        shown = await self.ask(ShowSettings(_LEVEL, self.user, mine=True))
        return sorted(shown.settings.get(BLOCKED, ()))

    async def mute_conversation(self, user: str, *, remove: bool = False) -> None:
        """Stop or resume notifications of a person's private messages."""
        await self.set(MUTED_CONVERSATION, None if remove else True, which=user)

    async def set_quiet_hours(self, hours: str | None) -> None:
        """Set daily quiet hours, such as ``22:00-07:00 America/Sao_Paulo``, or remove them with None."""
        await self.set(QUIET_HOURS, hours)

    async def pause_notifications(self, seconds: float | None = 3600) -> None:
        """Pause notifications on all the user's devices, or resume them with None."""
        await self.set(PAUSE, seconds)


async def fetch_people_pages(board: CommunityOperations) -> list[replies.People]:
    """Return the pages that list all users, with the fields that `Board.people` leaves out."""
    return await fetch_pages(
        lambda after: board.ask(requests.ListPeople(_LEVEL, board.user, after=after or None)),
        lambda page: page.people,
    )
