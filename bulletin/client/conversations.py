"""The coroutines of `Board` for threads, votes, group conversations and read positions."""

from abc import abstractmethod
from collections.abc import Iterable, Mapping
from typing import Final, Literal, get_args

from bulletin.client.arguments import PermanentName
from bulletin.client.connection import Refused
from bulletin.client.directory import DirectoryOperations
from bulletin.core.board.model import StreamKind, split_post_key
from bulletin.core.board.settings import ANNOUNCEMENTS, READ_POSITION, ROLE, THREAD_READ, THREADED
from bulletin.core.client.streams import Stream
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import PAGE_POSTS_DEFAULT
from bulletin.core.operations.anonymous import RevealAsker
from bulletin.core.operations.channel_replies import ConversationState, UnreadChannels
from bulletin.core.operations.channels import POSITIONS_MAX, CountUnread
from bulletin.core.operations.home import Home, ShowHome
from bulletin.core.operations.people import DeleteRecent, OpenGroup
from bulletin.core.operations.people_replies import Person
from bulletin.core.operations.polls import CastVote, ClosePoll
from bulletin.core.operations.read_positions import POSITIONS_PER_WRITE_MAX, MarkRead
from bulletin.core.operations.receipts import SeenBy, ShowSeenBy
from bulletin.core.operations.replies import PublishedPage
from bulletin.core.operations.settings import SetSetting, ShowSettings
from bulletin.core.operations.table import ReadLevel
from bulletin.core.operations.threads import (
    AcceptAnswer,
    FollowThread,
    KeepWaiting,
    ListThreads,
    ListUnanswered,
    MarkThread,
    MarkThreadUnread,
    ResolveThread,
    ThreadList,
)
from bulletin.core.wire.publications import Published

ChannelKind = Literal["chat", "discussion", "announcements", "threads"]

GROUPS: Final = "grupos"
"""The field of a user's settings that maps each of their group conversations to its members."""


def check_members(people: Iterable[Person]) -> None:
    """Raise `Refused`, with the name, for the first person who can't be a member of a private conversation."""
    for person in people:
        if person.is_removed or not person.has_password:
            code = Code.USER_REMOVED if person.is_removed else Code.NO_PASSWORD
            raise Refused(Refusal(code, "membros"), name=person.name)


def _position_lines(positions: Mapping[str, tuple[int, int]]) -> list[str]:
    return [f"- {generation} {seq} {name}" for name, (generation, seq) in positions.items()]


class ConversationOperations(DirectoryOperations):
    """A base class of `bulletin.client.Board`, which implements the abstract members."""

    @abstractmethod
    def spelled(self, name: str) -> str: ...

    @abstractmethod
    async def channels(self, *, mine: bool = False) -> dict[str, int | None]: ...

    @abstractmethod
    async def fetch(self, stream: Stream, seq: int) -> Published | None: ...

    @abstractmethod
    async def page(self, stream: Stream, *, since: int | None = ..., limit: int = ...) -> PublishedPage: ...

    # Threads

    async def set_channel_kind(self, channel: str, kind: ChannelKind) -> None:
        """Make a channel one for ``chat`` (or ``discussion``), ``announcements`` or ``threads``."""
        if kind not in get_args(ChannelKind):
            raise ValueError(f"{kind!r} is not a kind of channel. Use 'chat', 'announcements' or 'threads'.")
        if kind not in ("chat", "discussion"):
            await self.set({"announcements": ANNOUNCEMENTS, "threads": THREADED}[kind], True, channel=channel)
            return
        await self.set(ANNOUNCEMENTS, None, channel=channel)
        await self.set(THREADED, None, channel=channel)

    async def threads(
        self,
        channel: str,
        *,
        only_open: bool = False,
        before: int | None = None,
        limit: int = PAGE_POSTS_DEFAULT,
    ) -> ThreadList:
        """Return the first posts of a channel's threads, newest first, and a summary of each one's replies.

        :param only_open: whether to leave out the resolved threads.
        :param before: list only the threads that begin before the post with this number.
        """
        request = ListThreads(ReadLevel.LINEARIZABLE, self.user, channel, only_open, before, limit)
        return await self.ask(request)

    async def resolve(self, channel: str, seq: int, *, remove: bool = False) -> int:
        """Mark the thread of a post as resolved, or reopen it. Return the number of its first post."""
        return (await self.ask(ResolveThread(self.user, channel, seq, remove))).seq

    async def unanswered(self, channel: str) -> ThreadList:
        """Return the open threads that wait for a reply by the staff, the longest wait first."""
        return await self.ask(ListUnanswered(ReadLevel.LINEARIZABLE, self.user, channel))

    async def accept(self, channel: str, seq: int, *, remove: bool = False) -> int:
        """Resolve a thread with this reply as its answer, or take that back. Return the question's number."""
        return (await self.ask(AcceptAnswer(self.user, channel, seq, remove))).seq

    async def keep_waiting(self, channel: str, seq: int, *, remove: bool = False) -> int:
        """Keep the thread of a post waiting until a later staff reply. Return the question's number.

        Only the asker and the channel's staff may. It reopens a resolved thread.

        :param remove: take the mark back, so that earlier staff replies count again.
        """
        return (await self.ask(KeepWaiting(self.user, channel, seq, remove))).seq

    async def home(self) -> Home:
        """Return the waiting questions, own questions and unread announcements of all the user's spaces.

        Questions wait only for owners and moderators. A bot that is a plain member uses ``unanswered``.
        """
        return await self.ask(ShowHome(ReadLevel.LINEARIZABLE))

    async def reveal_asker(self, channel: str, seq: int) -> str:
        """Return who wrote an anonymous post. Only the staff and administrators may, and it is audited."""
        return (await self.ask(RevealAsker(self.user, channel, seq))).asker

    async def follow_thread(self, channel: str, seq: int, *, remove: bool = False) -> int:
        """Count later replies in the thread of a post as mentions, or stop that. Return the number of its first post."""
        return (await self.ask(FollowThread(self.user, channel, seq, remove))).seq

    # Polls

    async def vote(self, channel: str, seq: int, *options: int) -> None:
        """Vote for the options with these numbers, from 1, in place of an earlier vote. Without any, take that back."""
        await self.ask(CastVote(self.user, channel, seq, options))

    async def close_poll(self, channel: str, seq: int, *, reopen: bool = False) -> None:
        """Freeze a poll's votes, or reopen it. Only its author and the channel's moderators may."""
        await self.ask(ClosePoll(self.user, channel, seq, reopen))

    # Group conversations

    async def group(self, *users: str) -> str:
        """Return the channel of the user's conversation with exactly these others. It is created unless it exists.

        :raises Refused: its ``name`` is the user at fault, if there is one.
        """
        try:
            return (await self.ask(OpenGroup(self.user, users))).channel
        except Refused as refused:
            if refused.refusal.field != "membros" or refused.refusal.reason is Reason.GROUP_SIZE:
                raise
            people = []  # The board names nobody, so look them up, which also corrects the spelling.
            for user in users:
                if (person := await self.person(user)) is None:
                    raise Refused(Refusal(Code.NO_SUCH_USER, "membros"), name=user) from None
                people.append(person)
            check_members(people)
            if (spelled := tuple(person.name for person in people)) == users:
                raise
        return await self.group(*spelled)

    async def groups(self, *, local: bool = False) -> dict[str, list[str]]:
        """Return the members of each of the user's group conversations, by the name of its channel.

        :param local: read from a single server. This works without a quorum, but the result may be stale.
        """
        if self.link.caller.token is None:
            return {}
        request = ShowSettings(ReadLevel.LOCAL if local else ReadLevel.LINEARIZABLE, self.user, mine=True)
        return dict((await self.ask(request)).settings.get(GROUPS, {}))

    async def leave(self, channel: str) -> None:
        """Give up the membership of a group conversation, or the role in a channel."""
        await self.set(ROLE, None, channel=channel, which=self.user)

    # Read positions

    async def mark_thread(self, channel: str, thread: int, seq: int) -> None:
        """Save that the user has read the thread whose first post is ``thread`` up to post ``seq``.

        With ``thread`` 0, the position is the channel's list position, which covers no post for the user.
        """
        await self.ask(MarkThread(self.user, channel, thread, seq))

    async def mark_thread_unread(self, channel: str, seq: int, *, remove: bool = False) -> None:
        """Count a thread of a threaded or a team's channel as one unread post, until the page opens it."""
        await self.ask(MarkThreadUnread(self.user, channel, seq, remove))

    async def unread_state(self, positions: Mapping[str, tuple[int, int]] | None = None) -> UnreadChannels:
        """Return the read position and the final count of unread posts of each conversation.

        :param positions: the generation and ``seq`` of read positions that the board lacks, by conversation.
        """
        text = "\n".join(_position_lines(positions or {})[-POSITIONS_MAX:])
        return await self.ask(CountUnread(ReadLevel.LINEARIZABLE, self.user, final=True, positions=text))

    async def mark_unread(self, channel: str, seq: int) -> None:
        """Mark a post and the later ones of its conversation as unread, on all of the user's devices.

        :param channel: a channel that is not threaded, or your own name for a private message to you.
        """
        self._require_token()
        in_inbox = channel == self.user
        post = await self.fetch(Stream(StreamKind.INBOX if in_inbox else StreamKind.CHANNEL, channel), seq)
        if post is None:
            raise Refused(Refusal(Code.NO_SUCH_POST, "seq"))
        settings, name = await self.settings(mine=True), post.user if in_inbox else post.stream
        if name in settings.get(THREADED, ()):
            # Each thread has its own position there, so the channel's would mark unopened replies as read.
            raise Refused(Refusal(Code.INVALID_FIELD, "canal", Reason.THREADED))
        state = await self.unread_state()
        old = next(
            (each for each in state.conversations or () if each.name == name), ConversationState(name, 0)
        )
        generation = old.generation + 1
        change = SetSetting(
            self.user, READ_POSITION, which=name, value=min(old.read, seq - 1), generation=generation
        )
        await self.ask(change)
        # The channel's position may wait at an unread mention, far before `seq`. The board has now removed
        # the higher positions of its threads and its list, so restore what they said about earlier posts.
        for key, read in settings.get(THREAD_READ, {}).items():
            stream, root = split_post_key(key)
            if stream == name and root < seq and min(read, seq - 1) > old.read:
                await self.mark_thread(PermanentName(name), root, min(read, seq - 1))

    async def mark_read(self, channel: str | None = None) -> list[str]:
        """Mark a channel as read, with all its threads. Without one, mark all channels and private messages.

        Return the channels in which that has changed anything.
        """
        self._require_token()
        if channel is None:
            heads = await self.channels(mine=True)
        else:
            page = await self.page(Stream(StreamKind.CHANNEL, channel), limit=1)
            heads = {self.spelled(channel): page.head}
        positions, unmarks = {}, False
        for state in (await self.unread_state()).conversations or ():
            # A channel's count leaves out some replies, so only its head says how far to go.
            last = max(state.ranges, default=0) if state.private else heads.get(state.name) or 0
            if (channel is None or state.name in heads) and (last > state.read or state.marked):
                positions[state.name] = state.generation, max(last, state.read)
                unmarks |= bool(state.marked)
        await self._save_positions(positions, unmarks=unmarks)
        return [name for name in positions if name in heads]

    async def _save_positions(self, positions: Mapping[str, tuple[int, int]], *, unmarks: bool) -> None:
        """Save read positions. With ``unmarks``, also remove the marks as unread from their threads."""
        lines = _position_lines(positions)
        for start in range(0, len(lines), POSITIONS_PER_WRITE_MAX):
            text = "\n".join(lines[start : start + POSITIONS_PER_WRITE_MAX])
            await self.ask(MarkRead(self.user, text, unmarks=unmarks))

    async def save_positions(self, positions: Mapping[str, tuple[int, int]]) -> None:
        """Save the generation and ``seq`` of read positions, by conversation. A higher stored one stays."""
        await self._save_positions(positions, unmarks=False)

    async def seen_by(self, channel: str, seq: int) -> SeenBy:
        """Return who has not reached a post of a private announcement channel. Only its moderators may."""
        return await self.ask(ShowSeenBy(ReadLevel.LINEARIZABLE, self.user, channel, seq))

    def _require_token(self) -> None:
        # The board would refuse with sem_permissao, whose advice is to ask a moderator.
        if self.link.caller.token is None:
            raise Refused(Refusal(Code.NOT_AUTHORIZED, "user"))

    # Moderation

    async def delete_recent(self, user: str, *, everything: bool = False) -> int:
        """Delete what a user or webhook has posted in the channels in the last 24 hours. Only administrators may.

        :param everything: whether to delete their private messages too, and their new channels that are then
            empty.
        :returns: the number of deleted posts.
        """
        name, total = self.spelled(user), 0
        request = DeleteRecent(self.user, name, everything)
        while (batch := await self.ask(request)).count or batch.more:
            total += batch.count
        if not total and (person := await self.person(name)) and person.name != name:
            # The board accepts a misspelled name, and finds nothing.
            return await self.delete_recent(person.name, everything=everything)
        return total
