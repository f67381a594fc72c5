"""Follows channels and the inbox, and shows each post once across sessions and devices."""

from collections.abc import Collection, Mapping
from contextlib import suppress
from typing import Final

import attrs
from twisted.internet.defer import Deferred

from bulletin.cli.chat.local_state import Landmark, LocalState, ReadState
from bulletin.cli.chat.marker_sync import MarkerSync
from bulletin.cli.chat.people import People
from bulletin.cli.chat.retrying_client import RetryingClient
from bulletin.cli.outage_notice import is_transient
from bulletin.cli.output import BOARD_RESET_NOTICE
from bulletin.client.connection import NoAnswer, Refused, as_definite
from bulletin.core.board.model import StreamKind, post_key
from bulletin.core.board.settings import ANNOUNCEMENTS, NOTIFY_NONE, READ_MARKER, THREAD_READ, THREADED
from bulletin.core.board.threads import THREAD_LIST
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

NEWCOMER_ANNOUNCEMENTS: Final = 5
"""The number of posts that a new user has yet to read in each announcement channel."""

STARTS_PER_SAVE: Final = 10
"""Spreads the writes of a new user, who has a starting position for every channel."""

SCANNED_CHANNELS_MAX: Final = 20
"""The maximum number of channels whose unread posts are fetched to count them exactly.

For the remaining channels, the unread count also includes deleted posts and the user's own posts.
"""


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
        self._state = state
        saved = state.load_read_state() if board.is_interactive else ReadState()
        self._renderer.ignored = saved.ignored
        self.to_resume = saved.following
        """The channels of the last session that are yet to be followed again. The one that was open comes last."""
        self.followed: dict[str | None, Deferred[None]] = {}
        self._last_shown = saved.last
        """The number and id of the last post shown, by channel."""
        self._markers: dict[str, int] = {}
        """The number of the last post read on any device, by channel or conversation partner.

        The board stores these read markers only for users with a password.
        """
        self._shown: dict[str, int] = {}
        """The number of the last post shown, short of any skipped ones, by channel or conversation partner.

        The user's next input marks these posts as read.
        """
        self._written_since_poll: set[str] = set()
        self._kept_unread: set[str] = set()
        """The conversations in which the user has left shown posts unread. Input doesn't mark these as read."""
        self._list_positions: dict[str, int] = {}
        """How far the user has read the list of threads, by threaded channel."""
        self._sync = MarkerSync(board)
        self._unsaved: dict[str, int] = {}
        self._unsaved_starts: dict[str, int] = {}
        """The starting positions of channels that had no marker. Unless they are saved, the next session starts later."""
        self._gaps: dict[str | None, _Gap] = {}
        """The skipped posts, by channel. A read position is one number, so it can't advance past them."""
        self._awaited: dict[tuple[Stream, int], Deferred[None]] = {}
        self._reset_channels: set[str | None] = set()
        """The channels in which the latest loss of the board's history was noticed, to tell the user only once."""

    @property
    def channels(self) -> list[str]:
        """The followed channels, without the inbox and the group conversations."""
        return [each for each in self.followed if each is not None and each not in self._renderer.groups]

    async def follow_if_unread(self, channel: str, head: int, *, is_news: bool) -> None:
        """Follow a channel if the user has not read it up to post ``head``. With ``is_news``, the unread posts ring the bell."""
        if channel in self.followed or head <= self._markers.get(channel, 0):
            return
        await self.load_markers()  # another device may have read them
        if head > (read := self._markers.get(channel, 0)):
            await self.follow(channel, news_after=read if is_news else None)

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
        self, channel: str | None, since: int | None, caught_up: "Deferred[None]", news_after: int | None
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
                    if (
                        post.deleted
                        or post.edited is not None
                        or post.resolved != renderer.shows_resolved(post)
                    ):
                        renderer.post(post, revised=True)
                case Failed(_, error) if not is_interactive and not caught_up.called:
                    self.followed.pop(channel, None)
                    no_answer = NoAnswer(write=False)
                    caught_up.errback(
                        Refused(as_definite(error), "") if isinstance(error, Refusal) else no_answer
                    )
                    return
                case Failed(_, Refusal(retry_after=None) as error):
                    reason = renderer.explain(Refused(as_definite(error), ""))
                    renderer.error("{stream}: {why}", stream=channel or renderer.user, why=reason)

    def _deliver(self, stream: Stream, channel: str | None, post: Published, *, new: bool) -> None:
        self._last_shown[channel] = post.seq, post.id
        self._board.names.users.add(post.user)
        self._renderer.post(post, new=new)
        if channel is None and self._board.is_interactive and post.user not in self._renderer.ignored:
            self._board.start(self._people.check_privacy(post.user))
        name = stream.name if channel else post.user
        gap = self._gaps.get(channel)
        (gap.shown_after if gap else self._shown)[name] = post.seq
        # An own post may come from another device, so it says nothing about the posts before it.
        if post.user == self._board.user and post.seq == self._markers.get(name, 0) + 1:
            self._advance_marker(name, post.seq)
        if (stream, post.seq) in self._awaited:
            self._awaited.pop((stream, post.seq)).callback(None)

    async def _resume_position(self, channel: str | None) -> int | None:
        """Return the post number after which to resume, or None to start with the most recent posts."""
        if channel is not None and channel not in self._markers:
            await self.load_markers()  # the channel may be newer than this session
        last, marker = self._last_shown.get(channel), self._markers.get(channel or "")
        if channel is None and last is None:
            marker = await self._inbox_marker()
        if last is None and marker is None:
            return None
        stream, (since, id_) = self._stream(channel), last or (0, "")
        newest = await self._board.page(stream, limit=1)
        if since and not await self.has_landmark((stream.kind, stream.name, since, id_)):
            # A person gets the history, without a bell. A script could not tell it from new posts.
            skips = newest.posts and not self._board.is_interactive
            since, id_ = (newest.head, newest.posts[-1].id) if skips else (0, "")
            self._on_reset(channel, since, id_)
            return since
        if marker is not None:  # posts that were shown while the user was away are shown again
            since = marker if last else max(0, min(marker, newest.head - INITIAL_POSTS))
        missed = newest.head - max(since, newest.gone)
        if missed <= BACKLOG_POSTS_MAX:
            return since
        end = newest.head - INITIAL_POSTS
        self._gaps[channel] = _Gap(max(since, newest.gone), end, last or (0, ""))
        self._announce_gap(channel)
        return end

    async def _inbox_marker(self) -> int | None:
        """Return the number before the first unread one among the recent private messages, or None if that is unknown."""
        if not (self._renderer.is_authenticated and self._board.is_interactive):
            return None
        page = await self._board.page(self._stream(None), limit=PAGE_POSTS_MAX)
        unread = (
            post for post in page.posts if not post.deleted and post.seq > self._markers.get(post.user, 0)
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
            self._shown[channel or post.user] = gap.since = post.seq
            gap.last_shown = post.seq, post.id
        if posts and gap.since < gap.end:
            self._announce_gap(channel)
        else:
            self._close_gap(channel)

    def dismiss_skipped(self, current: str | None) -> None:
        """Mark the current channel as read in spite of its skipped posts, or else another stream that has some."""
        channel = self._stream_with_gap(current)
        self._kept_unread -= self._gaps[channel].shown_after.keys()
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
            for markers in (
                self._markers,
                self._shown,
                self._kept_unread,
                self._unsaved,
                self._unsaved_starts,
                self._gaps,
            ):
                markers.clear()
            self._board.names.clear()
            self._renderer.notice(BOARD_RESET_NOTICE)
        self._reset_channels.add(channel)

    # Read markers

    async def load_markers(self, *, is_newcomer: bool = False) -> None:
        """Fetch from the board how far the user has read each conversation, on any device.

        A channel that has no marker and is newer than the user's account counts as entirely unread. An older
        one gets a starting position.

        :param is_newcomer: whether the user has just registered. Without a password, only then is anything known.
        """
        if not (self._board.is_interactive and (self._renderer.is_authenticated or is_newcomer)):
            return
        await self._adopt_markers()
        heads = await self._board.channels()  # first, so that the settings know all of them
        try:
            settings = await self._board.settings()
        except Refused as refused:
            if refused.refusal.code is not Code.UNKNOWN_OPERATION:
                raise
            return  # an older board has no settings
        read = dict.fromkeys(settings.get("novos", ()), 0) | (settings.get(READ_MARKER) or {})
        read |= {name: max(seq, read.get(name, 0)) for name, seq in settings.get("importados", {}).items()}
        self._markers |= {name: max(seq, self._markers.get(name, 0)) for name, seq in read.items()}
        self._list_positions = {
            name: seq
            for name in settings.get(THREADED, ())
            if (seq := settings.get(THREAD_READ, {}).get(post_key(name, THREAD_LIST)))
        }
        unmarked = {
            name: head for name, head in heads.items() if head is not None and name not in self._markers
        }
        if unmarked:
            await self._set_starts(unmarked, settings.get(ANNOUNCEMENTS) or ())

    async def _set_starts(self, heads: Mapping[str, int], announcements: Collection[str]) -> None:
        """Start channels at their ends, but before the last few announcements, unread mentions, and posts since the last session."""
        starts = {
            name: max(0, heads[name] - NEWCOMER_ANNOUNCEMENTS) for name in announcements if name in heads
        }
        if self._renderer.is_authenticated:
            mentions = {each.channel: each.mentions for each in await self._board.unread()}
            for name, head in heads.items():
                if name in self._gaps:
                    starts[name] = self._gaps[name].since
                elif name in self._last_shown:
                    starts[name] = min(head, self._last_shown[name][0])
                else:
                    starts[name] = min([starts.get(name, head), *(seq - 1 for seq in mentions.get(name, ()))])
        self._unsaved_starts |= starts
        self._markers = starts | self._markers

    async def _adopt_markers(self) -> None:
        """Let the markers that other devices have set override what this session has shown."""
        if not (self._board.is_interactive and self._renderer.is_authenticated):
            return
        markers = await self._sync.set_elsewhere()
        written, self._written_since_poll = self._written_since_poll, set()
        for name, seq in markers.items():
            self._markers[name] = seq
            self._unsaved_starts.pop(name, None)
            unsaved = self._unsaved.pop(name, 0)
            if seq < self._shown.get(name, 0) and name not in written:
                self._kept_unread.add(name)
            else:
                self.resume_reading(name)
                self._advance_marker(name, unsaved)

    def _advance_marker(self, name: str, seq: int) -> None:
        if name in self._kept_unread or seq <= self._markers.get(name, 0):
            return
        if self._renderer.is_authenticated:
            self._unsaved[name] = seq
            self._unsaved_starts.pop(name, None)
        elif name in self._unsaved_starts:
            self._unsaved_starts[name] = seq  # saved if the user sets a password
        elif name not in self._markers:
            return
        self._markers[name] = seq

    def mark_read(self) -> None:
        """Mark the posts shown so far as read. Only input at this terminal proves that the user has seen them."""
        for name, seq in self._shown.items():
            self._advance_marker(name, seq)

    def keep_unread(self, name: str) -> None:
        """Stop marking a conversation as read, so that the session doesn't undo a mark as unread."""
        self._kept_unread.add(name)
        self._written_since_poll.discard(name)
        for markers in (self._markers, self._unsaved, self._unsaved_starts):
            markers.pop(name, None)

    def resume_reading(self, name: str) -> None:
        """End `keep_unread`, because the user has returned to the conversation."""
        self._kept_unread.discard(name)

    def wrote_in(self, name: str) -> None:
        """Resume reading a conversation, even if the next poll brings an earlier marker from another device."""
        self.resume_reading(name)
        self._written_since_poll.add(name)

    async def save_markers(self) -> None:
        """Exchange changed read markers with the board. After a failure, the next call sends the rest."""
        if not self._renderer.is_authenticated:
            return
        with suppress(NoAnswer, Refused):
            await self._adopt_markers()
            if self._unsaved or self._unsaved_starts:
                await self._save(self._unsaved)
                await self._save(self._unsaved_starts, STARTS_PER_SAVE)
                await self._adopt_markers()  # or these writes could hide a later one with the same number

    async def _save(self, unsaved: dict[str, int], limit: int | None = None) -> None:
        """Send markers, and remove each one that the board has stored or will never accept."""
        for name in filter(unsaved.__contains__, tuple(unsaved)[:limit]):
            seq = unsaved[name]
            try:
                await self._sync.save(name, seq)
            except Refused as refused:
                if is_transient(refused.refusal):
                    raise
            if unsaved.get(name) == seq:
                del unsaved[name]

    async def unread_counts(self) -> dict[str, int]:
        """Return the number of unread posts in each channel that has any and is not muted."""
        await self.load_markers()
        heads = await self._board.channels()
        read = {name: max(seq, self._list_positions.get(name, 0)) for name, seq in self._markers.items()}
        new = {name: (heads.get(name) or 0) - seq for name, seq in read.items()}
        levels = self._renderer.notification_levels
        new = {name: number for name, number in new.items() if number > 0 and levels.get(name) != NOTIFY_NONE}
        for name in tuple(new)[:SCANNED_CHANNELS_MAX]:
            page = await self._board.history(name, since=read[name])
            new[name] -= max(0, page.gone - read[name])
            new[name] -= sum(post.deleted or post.user == self._board.user for post in page.posts)
        if self._list_positions and self._renderer.is_authenticated:
            for each in await self._board.unread():  # a list of threads leaves its mentions unread
                mentions = sum(seq > self._markers.get(each.channel, 0) for seq in each.mentions)
                new[each.channel] = max(new.get(each.channel, 0), mentions)
        return {name: number for name, number in new.items() if number > 0}

    def save_state(self, current: str | None) -> None:
        """Save the read positions and subscriptions for the next session."""
        if self._board.is_interactive:
            channels = [*self.channels, *([current] if current and current in self._renderer.groups else ())]
            following = sorted(dict.fromkeys([*self.to_resume, *channels]), key=lambda name: name == current)
            last = self._last_shown | {channel: gap.last_shown for channel, gap in self._gaps.items()}
            self._state.save_read_state(ReadState(last, following, self._renderer.ignored))
