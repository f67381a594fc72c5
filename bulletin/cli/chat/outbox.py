"""The lines that the board has not confirmed: they are sent in order, as soon as the board can be reached.

Each is in a file until it's settled, and has the same id however often it's sent.  So it takes effect once, also if two sessions find it.
"""

from collections.abc import Iterable
from contextlib import suppress
from functools import partial

import attrs
from twisted.internet.defer import Deferred, succeed

from bulletin.cli.chat.local_state import Line, State, Waiting
from bulletin.cli.chat.reading import Reading
from bulletin.cli.chat.retrying_client import SessionBoard
from bulletin.cli.moderation import say_until
from bulletin.client.connection import NoAnswer, Refused, without_effect
from bulletin.core.board.outcome import StreamKind
from bulletin.core.board.validation import look
from bulletin.core.client.streams import Stream
from bulletin.core.errors import Code
from bulletin.core.wire.replies import ChannelCreated, Posted, Reply
from bulletin.core.wire.requests import CreateChannel, Publish, Send
from bulletin.language import N_, Complaint


class Outbox:
    """What the user writes, and where.

    :param board: see `SessionBoard`.
    :param reading: the channels that are followed.
    :param state: stores the lines.
    :param exact: see `SessionBoard`.
    """

    def __init__(self, board: SessionBoard, reading: Reading, state: State, *, exact: bool) -> None:
        self.channel: str | None = None
        """The channel that the user writes in."""
        self.lines: dict[str, Line] = {}
        """The lines that are not settled, by their ids, the oldest first."""
        self.sending: Deferred[None] = succeed(None)
        """Fires when there is nothing left to send, or when a script gets no answer."""
        self._board = board
        self._reading = reading
        self._voice = board.show
        self._state = state
        self._exact = exact
        self._name, _, _ = board.link.caller.next_id().partition(":")  # no other session has this part
        self._open = False
        self._insisted: str | None = None
        """The channel that is created if it's typed again, although its name differs from another in capitals only."""
        self._unsaved = False
        """Whether the user knows that lines can't be saved."""

    def enter(self, channel: str | None) -> None:
        """Write in this channel from now on."""
        self.channel = channel
        self._voice.redraw()

    def here(self) -> str:
        """The channel that the user writes in.

        :raises Complaint: the user is in no channel.
        """
        if self.channel is None:
            sentence = N_("You are not in a channel. Enter one with {join}")
            raise Complaint(sentence, join=self._voice.usage("join"))
        return self.channel

    def say_where(self) -> None:
        """Tell the user where typed lines go."""
        if self.channel is not None:
            self._voice.notice(N_("What you type now goes to {channel}."), channel=self.channel)

    def say(self, text: str) -> None:
        """Post a text in the current channel."""
        if self.channel is not None:
            self.send(Publish(self._board.user, self.channel, text))
            return
        sentence = N_("Not posted, because you are not in a channel. Enter one with {join}")
        self._voice.not_sent(text, sentence, join=self._voice.usage("join"))

    def take_over(self) -> None:
        """Take the lines that earlier sessions left."""
        try:
            lines, unreadable = self._state.take_over(self._name)
        except OSError as why:
            self._say_unsaved(why)
            return
        self.lines |= {line.id: line for line in lines}
        if lines:
            self._voice.notice(
                self._voice.language.count(
                    "{number} message from your last session is not sent yet. It is sent now.",
                    "{number} messages from your last session are not sent yet. They are sent now.",
                    len(lines),
                )
            )
        for path in unreadable:
            sentence = N_(
                "Some unsent messages from an earlier session cannot be read. They are kept in {path}"
            )
            self._voice.error(sentence, path=str(path))

    async def give_back(self) -> None:
        """Don't send the lines that were written for another board, which was at this address before."""
        for landmark in {line.landmark for line in self.lines.values()} - {None}:
            if landmark is not None and not await self._reading.is_there(landmark):
                lines = [line for line in self.lines.values() if line.landmark == landmark]
                self.discard(lines)
                for line in lines:
                    self._say_unsent(line.request, self._voice.words(N_("It was written for another board.")))

    def open(self) -> None:
        """Send what waits, from now on."""
        self._open = True
        self._go_on()

    def send(self, request: Waiting) -> None:
        """Have a line sent, now or when the board is back."""
        if not isinstance(request, CreateChannel):
            request = attrs.evolve(request, secret=self._board.secret)
        id_ = self._board.link.caller.next_id()
        self.lines[id_] = Line(id_, request, self._reading.landmark())
        self._keep()
        self._go_on()

    def create(self, channel: str) -> None:
        """Have a channel created.  The posts in it wait for that."""
        careful = not self._exact and channel != self._insisted
        self.send(CreateChannel(self._board.user, channel, careful=careful))

    def creates(self, channel: str) -> bool:
        """Whether a channel waits to be created."""
        requests = (line.request for line in self.lines.values())
        return any(isinstance(each, CreateChannel) and each.channel == channel for each in requests)

    def discard(self, lines: Iterable[Line]) -> None:
        """Send some lines no more.  The first one may have reached the board."""
        for line in lines:
            del self.lines[line.id]
        self._keep()

    async def settle(self, seconds: float) -> None:
        """Give what was typed last a moment to be sent."""
        if not self._board.away:
            await self._board.within(seconds, self.sending)

    def _keep(self) -> None:
        try:
            self._state.keep(self._name, self.lines.values())
        except OSError as why:
            self._say_unsaved(why)
        self._voice.redraw()

    def _say_unsaved(self, why: OSError) -> None:
        if not self._unsaved:
            self._unsaved = True
            sentence = N_(
                "Unsent messages cannot be saved ({why}). They are lost if you quit before they are sent."
            )
            self._voice.notice(sentence, why=why.strerror or str(why))

    def _go_on(self) -> None:
        if self._open and self.sending.called:
            self.sending = self._board.start(self._send())

    async def _send(self) -> None:
        """Send the lines one after the other, and show each post before the next one is sent."""
        while self.lines and not self._board.unanswered:
            line = next(iter(self.lines.values()))
            outcome: Reply | Refused
            try:
                outcome = await self._board.insist(partial(self._board.ask, line.request, Reply, id=line.id))
            except NoAnswer:
                self._board.say_silence()
                return
            except Refused as refused:
                if not self._board.person and refused.refusal.retry_after is not None:
                    self._board.unanswered = True
                    self._voice.error(self._voice.reason(refused))
                    return
                outcome = refused
            if line.id not in self.lines:  # it was discarded meanwhile
                continue
            self.discard([line])
            match line.request, outcome:
                case request, Refused():
                    await self._refused(request, outcome)
                case CreateChannel(_, channel), ChannelCreated(existing):
                    await self._created(channel, existing=existing)
                case Publish(_, channel), Posted(seq=seq):
                    await self._posted(Stream(StreamKind.CHANNEL, channel), seq)
                case Send(_, receiver), Posted(seq=seq):
                    await self._posted(Stream(StreamKind.INBOX, receiver), seq)

    async def _created(self, channel: str, *, existing: bool) -> None:
        self._board.names.channels.learn(channel)
        sentence = N_("Channel {channel} exists already.") if existing else N_("Channel {channel} created.")
        self._voice.notice(sentence, channel=channel)
        followed = await self._board.succeeds(self._reading.follow(channel))
        if self.channel in {None, channel}:
            self.enter(channel if followed else None)
            self.say_where()

    async def _posted(self, stream: Stream, seq: int) -> None:
        """Show a post of the user's own, if it isn't shown as a part of what is followed."""
        post = None
        if self._reading.follows(stream):
            shown = self._board.start(self._reading.until_shown(stream, seq))
            if await self._board.within(self._board.link.reach.timeout, shown) or self._board.person:
                return
        else:
            with suppress(Refused, NoAnswer):
                post = await self._board.fetch(stream, seq)
        if post is None:
            self._voice.say(N_("Posted in {stream} as #{seq}."), seq=seq, stream=stream.name)
        else:
            self._voice.post(post)

    async def _refused(self, request: Waiting, refused: Refused) -> None:
        """Say why a line was not sent, and what to do."""
        refusal = refused.refusal
        near = None if refusal.similar else await self._board.near(refused)
        why = self._voice.reason(Refused(without_effect(refusal), refused.sentence), near)
        self._say_unsent(request, why, definite=refusal.definite)
        if isinstance(request, CreateChannel):
            channel, similar = request.channel, refusal.similar
            if channel == self.channel:  # what is typed now was meant for it
                self.enter(None)
            if similar is not None and look(similar) != look(channel):
                self._insisted = channel
                sentence = N_("To create {channel} all the same, type the command again.")
                self._voice.notice(sentence, channel=channel)
        elif refusal.code is Code.MUTED and self._board.person:
            channel = request.channel if isinstance(request, Publish) else ""
            await say_until(self._board, self._voice, channel, self._voice.now().wall)

    def _say_unsent(self, request: Waiting, why: str, *, definite: bool = True) -> None:
        """Say that a line was not sent, and give its text back."""
        match request:
            case Publish(_, name, text):
                sentence = N_("Not posted in {name}. {why}")
            case Send(_, name, text):
                sentence = N_("Not sent to {name}. {why}")
            case CreateChannel(_, name):
                sentence, text = N_("Channel {name} is not created. {why}"), ""
        self._voice.not_sent(text, sentence if definite else "{why}", name=name, why=why)
