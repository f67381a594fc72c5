"""Follows channels and the inbox, and shows each post once across sessions and devices."""

from collections.abc import Mapping
from contextlib import suppress
from functools import partial
from typing import Any, Final

import attrs
from twisted.internet.defer import Deferred

from bulletin.cli.chat.local_state import Landmark, LocalState, ReadState
from bulletin.cli.chat.people import People
from bulletin.cli.chat.read_positions import ReadPositions
from bulletin.cli.chat.replies_for_user import RepliesForUser
from bulletin.cli.chat.retrying_client import RetryingClient
from bulletin.cli.moderation import RECEIPTS_NOTICE
from bulletin.cli.output import BOARD_RESET_NOTICE
from bulletin.client.connection import NoAnswer, Refused, as_definite
from bulletin.core.board.model import StreamKind
from bulletin.core.board.settings import ANNOUNCEMENTS, RECEIPTS_FROM
from bulletin.core.client.reader import Caught, Delivered, Failed, Revised, WasReset
from bulletin.core.client.streams import Stream
from bulletin.core.errors import N_, Code, Refusal
from bulletin.core.limits import PAGE_POSTS_MAX
from bulletin.core.wire.publications import Published
from bulletin.i18n import UserError

INITIAL_POSTS: Final = 10
"""The number of recent posts shown when a channel is opened for the first time."""

BACKLOG_POSTS_MAX: Final = 100
"""If more posts than this are unread, only the most recent ones are shown. The others come on request, this many at a time."""


@attrs.define
class _Gap:
    """The unread posts of a stream that were skipped: those above ``since``, up to ``end``.

    :param last_shown: the number and id of the last post that was shown before the gap.
    :param shown_after: the read positions that apply once the gap is closed, by channel or conversation partner.
    """

    since: int
    end: int
    last_shown: tuple[int, str]
    shown_after: dict[str, int] = attrs.Factory(dict)


class Subscriptions:
    """Tracks the followed streams and their read positions. The channel name None stands for the inbox.

    :param board: the session's client.
    :param state: holds the read positions of the last session. A script ignores them.
    """

    def __init__(self, board: RetryingClient, people: People, state: LocalState) -> None:
        self._board = board
        self._people = people
        self._renderer = board.renderer
        self._replies = RepliesForUser(board)
        self._state = state
        saved = state.load_read_state() if board.is_interactive else ReadState()
        self._renderer.ignored = saved.ignored
        self.is_newcomer = not saved.following and not any(saved.last)
        """Whether no earlier session has followed a channel."""
        self.to_resume = saved.following
        """The channels of the last session that are yet to be followed again. The one that was open comes last."""
        self.followed: dict[str | None, Deferred[None]] = {}
        self._last_shown = saved.last
        """The number and id of the last post shown, by channel."""
        self.positions = ReadPositions(board)
        self._shown: dict[str, int] = {}
        """The number of the last post shown, short of any skipped ones, by channel or conversation partner.

        The user's next input marks these posts as read.
        """
        self._gaps: dict[str | None, _Gap] = {}
        """The skipped posts, by channel. A read position is one number, so it can't advance past them."""
        self._told_of_receipts: set[str] = set()
        self._awaited: dict[tuple[Stream, int], Deferred[None]] = {}
        self._reset_channels: set[str | None] = set()
        """The channels in which the latest loss of the board's history was noticed, to tell the user only once."""

    @property
    def channels(self) -> list[str]:
        """The followed channels, without the inbox and the group conversations."""
        return [each for each in self.followed if each is not None and each not in self._renderer.groups]

    async def follow(self, channel: str | None, news_after: int | None = None) -> None:
        """Follow a channel from its read position, or from its most recent posts if it has none.

        In a script, wait until the backlog has been shown.

        :param news_after: the post after which even the backlog counts as just arrived.
        """
        since = await self._resume_position(channel)
        if channel in self.followed:
            return
        caught_up: Deferred[None] = Deferred()
        self.followed[channel] = self._board.start(self._show_events(channel, since, caught_up, news_after))
        self.skip_resume(channel)
        if not self._board.is_interactive:
            await caught_up
        elif channel and self._renderer.is_authenticated and channel not in self._renderer.groups:
            self._board.start(self._tell_of_read_receipts(channel))

    def check_read_receipts(self, settings: Mapping[str, Any]) -> None:
        """Tell of the followed channels that have gained read receipts, given the user's settings."""
        candidates = set(settings.get(ANNOUNCEMENTS, ())).intersection(
            settings.get("privados", ()), self.followed
        )
        for channel in sorted(candidates - self._told_of_receipts):
            self._board.start(self._tell_of_read_receipts(channel))

    async def _tell_of_read_receipts(self, channel: str) -> None:
        with suppress(Refused):  # following the channel reports the same refusal
            settings = await self._board.retry(partial(self._board.settings, channel))
            if settings.get(RECEIPTS_FROM) and channel not in self._told_of_receipts:
                self._told_of_receipts.add(channel)
                self._renderer.notice(RECEIPTS_NOTICE, channel=channel)

    def skip_resume(self, channel: str | None) -> None:
        """Remove a channel from the last session's channels that are waiting to be followed again."""
        if channel in self.to_resume:
            self.to_resume.remove(channel)

    def unfollow(self, channel: str) -> None:
        """Stop following a channel."""
        self.followed.pop(channel).cancel()
        if channel in self._gaps:
            self._last_shown[channel] = self._gaps.pop(channel).last_shown

    def is_following(self, stream: Stream) -> bool:
        """Return whether a channel or an inbox is followed."""
        return stream in map(self._stream, self.followed)

    async def until_shown(self, stream: Stream, seq: int) -> None:
        """Wait until a post of a followed stream has been shown."""
        last, _ = self._last_shown.get(stream.name if stream.kind is StreamKind.CHANNEL else None, (0, ""))
        if last < seq:
            shown = self._awaited[stream, seq] = Deferred()
            self._board.link.exists(stream, seq)
            await shown

    async def _show_events(
        self, channel: str | None, since: int | None, caught_up: Deferred[None], news_after: int | None
    ) -> None:
        renderer, is_interactive = self._renderer, self._board.is_interactive
        names = () if channel is None else (channel,)
        last = INITIAL_POSTS if channel is not None or is_interactive else 0
        first = None
        async for event in self._board.events(*names, since=since, last=last):
            if isinstance(event, Failed):
                self._board.record_outcome(event.why)
            match event:
                case Delivered(stream, post):
                    await self._board.load_display_names([post.user])
                    first = first or post.seq
                    is_new = caught_up.called or (news_after is not None and post.seq > news_after)
                    self._deliver(stream, channel, post, new=is_new)
                case Caught() if not caught_up.called:
                    self._last_shown.setdefault(channel, (0, ""))
                    caught_up.callback(None)
                case WasReset(_, _, head, head_id):
                    first = None
                    self._on_reset(channel, head, head_id)
                case Revised(_, post) if first is not None and post.seq >= first:
                    # Not for reactions and votes, which would repeat the post each time.
                    if post.deleted or post.edited is not None or renderer.has_new_resolution(post):
                        renderer.post(post, revised=True)
                case Failed(_, error) if not is_interactive and not caught_up.called:
                    self.followed.pop(channel, None)
                    no_answer = NoAnswer(write=False)
                    caught_up.errback(
                        Refused(as_definite(error)) if isinstance(error, Refusal) else no_answer
                    )
                    return
                case Failed(_, Refusal(retry_after=None) as error):
                    reason = renderer.explain(Refused(as_definite(error)))
                    renderer.error("{stream}: {why}", stream=channel or renderer.user, why=reason)

    def _deliver(self, stream: Stream, channel: str | None, post: Published, *, new: bool) -> None:
        self._last_shown[channel] = post.seq, post.id
        self._board.names.users.add(post.user)
        self._renderer.post(post, new=new)
        self._replies.check(post, new=new)
        if channel is None and self._board.is_interactive and post.user not in self._renderer.ignored:
            self._board.start(self._people.check_privacy(post.user))
        name = stream.name if channel else post.user
        gap = self._gaps.get(channel)
        (gap.shown_after if gap else self._shown)[name] = post.seq
        # An own post may come from another device, so it says nothing about the posts before it.
        if post.user == self._board.user and post.seq == (self.positions.seq(name) or 0) + 1:
            self.positions.advance(name, post.seq)
        if (stream, post.seq) in self._awaited:
            self._awaited.pop((stream, post.seq)).callback(None)

    async def _resume_position(self, channel: str | None) -> int | None:
        """Return the post number after which to resume, or None to start with the most recent posts."""
        if channel is not None and self.positions.seq(channel) is None and channel not in self.to_resume:
            await self.positions.load()  # the channel may be newer than this session
        last, position = self._last_shown.get(channel), self.positions.seq(channel or "")
        if channel is None and last is None:
            position = await self._inbox_position()
        if last is None and position is None:
            return None
        stream, (since, id_) = self._stream(channel), last or (0, "")
        newest = await self._board.page(stream, limit=1)
        if since and not await self.has_landmark((stream.kind, stream.name, since, id_)):
            # A person gets the history, without a bell. A script could not tell it from new posts.
            skips = newest.posts and not self._board.is_interactive
            since, id_ = (newest.head, newest.posts[-1].id) if skips else (0, "")
            self._on_reset(channel, since, id_)
            return since
        if position is not None:  # posts that were shown while the user was away are shown again
            since = position if last else max(0, min(position, newest.head - INITIAL_POSTS))
        missed = newest.head - max(since, newest.gone)
        if missed <= BACKLOG_POSTS_MAX:
            return since
        end = newest.head - INITIAL_POSTS
        self._gaps[channel] = _Gap(max(since, newest.gone), end, last or (0, ""))
        self._announce_gap(channel)
        return end

    async def _inbox_position(self) -> int | None:
        """Return the number before the first unread one among the recent private messages, or None if that is unknown."""
        if not (self._renderer.is_authenticated and self._board.is_interactive):
            return None
        page = await self._board.page(self._stream(None), limit=PAGE_POSTS_MAX)
        unread = (
            post
            for post in page.posts
            if not post.deleted and post.seq > (self.positions.seq(post.user) or 0)
        )
        return next((post.seq - 1 for post in unread), None)

    # Skipped posts

    async def show_skipped(self, current: str | None) -> None:
        """Show the next skipped posts of the current channel, or else of another stream."""
        channel = self._stream_with_gap(current)
        gap, stream = self._gaps[channel], self._stream(channel)
        limit = min(BACKLOG_POSTS_MAX, gap.end - gap.since)
        page = await self._board.page(stream, since=gap.since, limit=limit)
        if self._gaps.get(channel) is not gap:
            return
        posts = [post for post in page.posts if post.seq <= gap.end]
        for post in posts:
            self._renderer.post(post)
            self._replies.check(post, new=False)
            self._shown[channel or post.user] = gap.since = post.seq
            gap.last_shown = post.seq, post.id
        if posts and gap.since < gap.end:
            self._announce_gap(channel)
        else:
            self._close_gap(channel)

    def dismiss_skipped(self, current: str | None) -> None:
        """Mark the current channel as read in spite of its skipped posts, or else another stream that has some."""
        channel = self._stream_with_gap(current)
        for name in self._gaps[channel].shown_after:
            self.positions.resume(name)
        self._close_gap(channel)
        self.mark_read()
        self._renderer.notice(N_("{stream} is marked as read."), stream=self._stream(channel).name)

    def forget_skipped(self) -> None:
        """Stop offering the skipped posts, because everything was marked as read."""
        for channel in tuple(self._gaps):
            self._close_gap(channel)

    def _stream_with_gap(self, current: str | None) -> str | None:
        if not self._gaps:
            raise UserError(N_("No unread posts were skipped."))
        return current if current in self._gaps else next(iter(self._gaps))

    def _announce_gap(self, channel: str | None) -> None:
        gap, renderer = self._gaps[channel], self._renderer
        renderer.notice(
            N_(
                "Unread posts of {stream} that are not shown: {number}. Type {unread} to see them, or {read} to skip them."
            ),
            stream=self._stream(channel).name,
            number=gap.end - gap.since,
            unread=renderer.command("unread"),
            read=renderer.command("read"),
        )

    def _close_gap(self, channel: str | None) -> None:
        if channel in self._gaps:
            self._shown |= self._gaps.pop(channel).shown_after

    def _stream(self, channel: str | None) -> Stream:
        if channel is None:
            return Stream(StreamKind.INBOX, self._board.user)
        return Stream(StreamKind.CHANNEL, channel)

    # Detecting that the board at this address was replaced

    def landmark(self) -> Landmark | None:
        """Return the stream, number and id of a post that was shown, or None if no post was shown.

        If the board later lacks that post, its data has been wiped or swapped for another board's.
        """
        for channel in (None, *self.to_resume, *self.followed):
            seq, id_ = self._last_shown.get(channel, (0, ""))
            if seq:
                stream = self._stream(channel)
                return stream.kind, stream.name, seq, id_
        return None

    async def has_landmark(self, landmark: Landmark) -> bool:
        """Return whether the board still has a post that was shown earlier. If not, its data was wiped or swapped."""
        kind, name, seq, id_ = landmark
        try:
            page = await self._board.page(Stream(kind, name), since=seq - 1, limit=1)
        except Refused as refused:
            if refused.refusal.code is not Code.NO_SUCH_CHANNEL:
                raise
            return False
        # A post that retention has removed can't be compared, so assume the same board.
        return page.gone >= seq or [(post.seq, post.id) for post in page.posts] == [(seq, id_)]

    def _on_reset(self, channel: str | None, head: int, head_id: str) -> None:
        """Clear a channel's read position because the board has lost the history that was read.

        The user gets one notice, however many channels are affected.
        """
        self._last_shown[channel] = head, head_id
        for stream, seq in tuple(self._awaited):
            if stream == self._stream(channel) and seq <= head:
                self._awaited.pop((stream, seq)).callback(None)
        if not self._reset_channels or channel in self._reset_channels:
            self._reset_channels.clear()
            for table in (self.positions, self._shown, self._gaps):
                table.clear()
            self._board.names.clear()
            self._renderer.notice(BOARD_RESET_NOTICE)
        self._reset_channels.add(channel)

    # Read positions

    async def load_positions(self) -> None:
        """Learn how far the user has read. Without a password, only the last session knows."""
        if not self._renderer.is_authenticated:
            for channel, (seq, _) in self._last_shown.items():
                if channel is not None:
                    self.positions.advance(channel, seq)
        await self.positions.load()

    def mark_read(self) -> None:
        """Mark the posts shown so far as read. Only input at this terminal proves that the user has seen them."""
        for name, seq in self._shown.items():
            self.positions.advance(name, seq)

    def save_state(self, current: str | None) -> None:
        """Save the read positions and subscriptions for the next session."""
        if self._board.is_interactive:
            channels = [*self.channels, *([current] if current and current in self._renderer.groups else ())]
            following = sorted(dict.fromkeys([*self.to_resume, *channels]), key=lambda name: name == current)
            last = self._last_shown | {channel: gap.last_shown for channel, gap in self._gaps.items()}
            self._state.save_read_state(ReadState(last, following, self._renderer.ignored))
