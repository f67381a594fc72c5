"""What a session hears of others: each post once, also over several sessions and devices, and who is there."""

from contextlib import suppress
from typing import Final

from twisted.internet.defer import Deferred

from bulletin.cli.chat.local_state import Landmark, Seen, State
from bulletin.cli.chat.retrying_client import SessionBoard
from bulletin.cli.foreground import Client
from bulletin.cli.output import ANOTHER_BOARD
from bulletin.client.connection import NoAnswer, Refused, without_effect
from bulletin.core.board.outcome import StreamKind
from bulletin.core.board.settings import READ
from bulletin.core.client.reader import Caught, Delivered, Failed, Revised, WasReset
from bulletin.core.client.streams import Stream
from bulletin.core.errors import Code, Refusal
from bulletin.core.wire.publications import Published
from bulletin.core.wire.requests import PRESENT_SECONDS, Present
from bulletin.language import N_

BEGIN_WITH: Final = 10
"""Posts that a channel begins with when it is read for the first time."""

MISSED_MAX: Final = 100
"""If more posts came since the last session, only the last ones are shown."""

SEARCHED_MAX: Final = 20
"""Channels in which own and deleted posts are not counted as new."""

GONE: Final = 3 * PRESENT_SECONDS
"""Seconds after which a user who was not heard is no longer there."""

FEW: Final = 20
"""If at most so many users are there, a newcomer is greeted, and so learns at once who is there."""

GREETING: Final = 0.5
"""Seconds until the greeting.  Several newcomers get the same one."""


class Reading:
    """The channels that a session follows, and the inbox, for which None stands in place of a channel's name.

    :param board: as its user sees it.
    :param state: has what the last session remembered; a script begins anew.
    """

    def __init__(self, board: SessionBoard, state: State) -> None:
        self._board = board
        self._voice = board.show
        self._state = state
        seen = state.seen() if board.person else Seen()
        self._voice.ignored = seen.ignored
        self.earlier = seen.following
        """Channels of the last session that are not followed again yet, the current one last."""
        self.followed: dict[str | None, Deferred[None]] = {}
        self._last = seen.last
        """Number and id of the last post that was shown."""
        self._marks: dict[str, int] = {}
        """Number of the last post that the user has read on any device, by channel or by the other user of a conversation.

        The board keeps it for a name with a password.
        """
        self._shown: dict[str, int] = {}
        """The same, of what was shown here since the user did something."""
        self._unsaved: dict[str, int] = {}
        self._awaited: dict[tuple[Stream, int], Deferred[None]] = {}
        self._reset: set[str | None] = set()
        """What is known to belong to a new board, since the user was told."""

    @property
    def channels(self) -> list[str]:
        """The channels that are followed."""
        return [channel for channel in self.followed if channel is not None]

    async def follow(self, channel: str | None) -> None:
        """Follow a channel from where its reading stopped, or else from its last posts on.

        A script waits until these are shown.
        """
        since = await self._since(channel)
        if channel in self.followed:
            return
        begun: Deferred[None] = Deferred()
        self.followed[channel] = self._board.start(self._read(channel, since, begun))
        self.forget(channel)
        if not self._board.person:
            await begun

    def forget(self, channel: str | None) -> None:
        """Don't follow a channel of the last session again."""
        if channel in self.earlier:
            self.earlier.remove(channel)

    def leave(self, channel: str) -> None:
        """Follow a channel no longer."""
        self.followed.pop(channel).cancel()

    def follows(self, stream: Stream) -> bool:
        """Whether the posts of a channel or an inbox are shown."""
        return stream in map(self._stream, self.followed)

    async def until_shown(self, stream: Stream, seq: int) -> None:
        """Wait for a post of what is followed."""
        last, _ = self._last.get(stream.name if stream.kind is StreamKind.CHANNEL else None, (0, ""))
        if last < seq:
            shown = self._awaited[stream, seq] = Deferred()
            self._board.link.exists(stream, seq)
            await shown

    async def _read(self, channel: str | None, since: int | None, begun: "Deferred[None]") -> None:
        voice, person = self._voice, self._board.person
        names = () if channel is None else (channel,)
        last = BEGIN_WITH if channel is not None or person else 0
        first = None
        async for event in self._board.events(*names, since=since, last=last):
            if isinstance(event, Failed):
                self._board.heard_of(event.why)
            match event:
                case Delivered(stream, post):
                    first = first or post.seq
                    self._deliver(stream, channel, post, new=begun.called)
                case Caught() if not begun.called:
                    self._last.setdefault(channel, (0, ""))
                    begun.callback(None)
                case WasReset():
                    first = None
                    self._begin_anew(channel)
                case Revised(_, post) if first is not None and post.seq >= first:
                    if post.deleted or post.edited is not None:  # a class would react thirty times
                        voice.post(post, revised=True)
                case Failed(_, why) if not person and not begun.called:
                    self.followed.pop(channel, None)
                    silence = NoAnswer(write=False)
                    begun.errback(Refused(without_effect(why), "") if isinstance(why, Refusal) else silence)
                    return
                case Failed(_, Refusal(retry_after=None) as why):
                    reason = voice.reason(Refused(without_effect(why), ""))
                    voice.error("{stream}: {why}", stream=channel or voice.user, why=reason)

    def _deliver(self, stream: Stream, channel: str | None, post: Published, *, new: bool) -> None:
        self._last[channel] = post.seq, post.id
        self._board.names.users.learn(post.user)
        self._voice.post(post, new=new)
        name = stream.name if channel else post.user
        self._shown[name] = post.seq
        if post.user == self._board.user:  # who writes has read what was before
            self.seen(name)
        if (stream, post.seq) in self._awaited:
            self._awaited.pop((stream, post.seq)).callback(None)

    async def _since(self, channel: str | None) -> int | None:
        """The number after which to begin; None: with the last posts."""
        last, mark = self._last.get(channel), self._marks.get(channel or "", 0)
        if last is None and not mark:
            return None
        stream, (since, id_) = self._stream(channel), last or (0, "")
        newest = await self._board.page(stream, limit=1)
        if since and not await self.is_there((stream.kind, stream.name, since, id_)):
            self._begin_anew(channel)
            return 0
        if mark:  # what was shown here while the user was away is shown again
            since = mark if last else max(0, min(mark, newest.head - BEGIN_WITH))
        missed = newest.head - max(since, newest.gone)
        if missed <= MISSED_MAX:
            return since
        sentence = N_("{stream} has {number} new posts. These are the last ones:")
        self._voice.notice(sentence, number=missed, stream=stream.name)
        return None

    def _stream(self, channel: str | None) -> Stream:
        if channel is None:
            return Stream(StreamKind.INBOX, self._board.user)
        return Stream(StreamKind.CHANNEL, channel)

    # Another board at the same address

    def landmark(self) -> Landmark | None:
        """A post by which this board can be told from another one."""
        for channel in (None, *self.earlier, *self.followed):
            seq, id_ = self._last.get(channel, (0, ""))
            if seq:
                stream = self._stream(channel)
                return stream.kind, stream.name, seq, id_
        return None

    async def is_there(self, landmark: Landmark) -> bool:
        """Whether this is the board of a landmark."""
        kind, name, seq, id_ = landmark
        try:
            page = await self._board.page(Stream(kind, name), since=seq - 1, limit=1)
        except Refused as refused:
            if refused.refusal.code is not Code.NO_SUCH_CHANNEL:
                raise
            return False
        # A post that is too old to be kept tells nothing.
        return page.gone >= seq or [(post.seq, post.id) for post in page.posts] == [(seq, id_)]

    def _begin_anew(self, channel: str | None) -> None:
        """A channel belongs to a new board: tell the user once, not for each channel."""
        self._last[channel] = 0, ""
        if not self._reset or channel in self._reset:
            self._reset.clear()
            for marks in (self._marks, self._shown, self._unsaved):
                marks.clear()
            self._board.names.forget()
            self._voice.notice(ANOTHER_BOARD)
        self._reset.add(channel)

    # What was read

    async def learn(self) -> None:
        """Learn what was read on other devices, and which channels came after the user."""
        if self._voice.proven and self._board.person:
            settings = await self._board.settings()
            read = dict.fromkeys(settings.get("novos", ()), 0) | (settings.get(READ) or {})
            self._marks |= {name: max(seq, self._marks.get(name, 0)) for name, seq in read.items()}

    def seen(self, *names: str) -> None:
        """The user has read what was shown, in some channels or all."""
        for name in names or tuple(self._shown):
            seq = self._shown.pop(name)
            if self._voice.proven and seq > self._marks.get(name, 0):
                self._marks[name] = self._unsaved[name] = seq

    async def save(self) -> None:
        """Tell the board what was read.  What gets lost is told with the next post that is read."""
        unsaved, self._unsaved = self._unsaved, {}
        with suppress(NoAnswer, Refused):
            for name, seq in unsaved.items():
                await self._board.set(READ, seq, which=name)

    async def unread(self) -> dict[str, int]:
        """The number of new posts in each channel that has some."""
        await self.learn()
        heads = await self._board.channels()
        new = {name: (heads.get(name) or 0) - read for name, read in self._marks.items()}
        new = {name: number for name, number in new.items() if number > 0}
        for name in tuple(new)[:SEARCHED_MAX]:
            page = await self._board.history(name, since=self._marks[name])
            new[name] -= max(0, page.gone - self._marks[name])
            new[name] -= sum(post.deleted or post.user == self._board.user for post in page.posts)
        return {name: number for name, number in new.items() if number > 0}

    def remember(self, current: str | None) -> None:
        """Write down what the next session needs."""
        if self._board.person:
            following = sorted([*self.earlier, *self.channels], key=lambda name: name == current)
            self._state.remember(Seen(self._last, following, self._voice.ignored))


class Presence:
    """Who is there: each session says it for its user from time to time, and hears it of the others.

    :param client: talks to the board, and follows a stream.
    """

    def __init__(self, client: Client) -> None:
        self._client = client
        self._heard: dict[str, float] = {}
        self._due = 0.0
        client.link.hear_presence(self._hear)
        client.every(GREETING, self._tick)

    def present(self) -> list[str]:
        """The users who were heard lately, in alphabetical order."""
        now = self._client.now().monotonic
        self._heard = {user: when for user, when in self._heard.items() if now - when < GONE}
        return sorted({*self._heard, self._client.board.user}, key=str.casefold)

    def _tick(self) -> None:
        now = self._client.now().monotonic
        if now >= self._due:
            self._due = now + PRESENT_SECONDS
            self._client.link.call(
                Present(self._client.board.user), lambda _: None
            )  # the next one comes soon

    def _hear(self, user: str) -> None:
        now = self._client.now().monotonic
        if user not in self.present() and len(self._heard) < FEW:
            self._due = min(self._due, now + GREETING)
        self._heard[user] = now
