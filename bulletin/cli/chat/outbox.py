"""Queues writes that the board has not acknowledged, and sends them in order when it is reachable.

Each entry stays on disk until it succeeds or is refused, and keeps its id across retries. It therefore takes
effect only once, even if two sessions send it.
"""

from collections.abc import Callable, Iterable
from contextlib import suppress
from functools import partial

import attrs
from twisted.internet.defer import Deferred

from bulletin.cli.chat.local_state import LocalState, OutboxEntry, QueuedRequest, text_of
from bulletin.cli.chat.people import People
from bulletin.cli.chat.retrying_client import RetryingClient
from bulletin.cli.chat.subscriptions import Subscriptions
from bulletin.cli.moderation import report_mute_expiry
from bulletin.cli.post_warnings import warn_about_mentions, warn_if_archived
from bulletin.client.connection import NoAnswer, Refused, as_definite
from bulletin.core.board.model import StreamKind
from bulletin.core.board.text.validation import visible_form
from bulletin.core.client.streams import Stream
from bulletin.core.errors import N_, Code
from bulletin.core.operations.basics import CreateChannel, Publish, Send
from bulletin.core.operations.polls import CreatePoll
from bulletin.core.operations.replies import ChannelCreated, Posted, Reply
from bulletin.i18n import UserError


class Outbox:
    """Holds the current channel and the queue of unacknowledged writes.

    :param board: the client that sends the entries.
    :param subscriptions: the followed channels, in which the user's own posts appear.
    :param state: stores the entries on disk.
    :param exact: whether a new channel's name may differ from an existing one only in case.
    """

    def __init__(
        self,
        board: RetryingClient,
        subscriptions: Subscriptions,
        people: People,
        state: LocalState,
        *,
        exact: bool,
    ) -> None:
        self.channel: str | None = None
        """The current channel, in which typed text is posted."""
        self.entries: dict[str, OutboxEntry] = {}
        """The unacknowledged entries by request id, oldest first."""
        self.drained: Deferred[None] = Deferred()
        """Fires when sending stops: the queue is empty, or a non-interactive session has timed out.

        It is also pending before `start`, so that entries typed during the login are waited for.
        """
        self._board = board
        self._subscriptions = subscriptions
        self._people = people
        self._renderer = board.renderer
        self._state = state
        self._exact = exact
        self._session_id, _, _ = board.link.caller.next_id().partition(":")  # unique to this session
        self._confirmed_channel: str | None = None
        """The last channel name that was refused for resembling an existing one.

        If the user asks for this name again, the channel is created despite the resemblance.
        """
        self._reported_save_error = False
        """Whether the user has been told that the entries can't be saved."""

    def set_channel(self, channel: str | None) -> None:
        """Make a channel the current one."""
        self.channel = channel
        self._renderer.redraw()

    def require_channel(self) -> str:
        """Return the current channel.

        :raises UserError: the user is not in a channel.
        """
        if self.channel is None:
            template = N_("You are not in a channel. Join one with {join}")
            raise UserError(template, join=self._renderer.usage("join"))
        return self.channel

    def announce_channel(self) -> None:
        """Tell the user which channel is the current one."""
        if self.channel is not None:
            self._renderer.notice(N_("What you type now goes to {channel}."), channel=self.channel)

    def post(self, text: str, request: Callable[[str, str], QueuedRequest] | None = None) -> None:
        """Queue a post for the current channel, or report that there is no current channel.

        :param request: builds the request from the user and the channel, if the text is no ordinary post.
        """
        if self.channel is not None:
            self.enqueue((request or partial(Publish, message=text))(self._board.user, self.channel))
            return
        template = N_("Not posted, because you are not in a channel. Join one with {join}")
        self._renderer.report_unsent(text, template, join=self._renderer.usage("join"))

    def adopt_unsent(self) -> None:
        """Take over the messages that earlier chat sessions saved but did not send, and queue them."""
        try:
            entries, unreadable = self._state.adopt_outboxes(self._session_id)
        except OSError as error:
            self._report_save_error(error)
            return
        self.entries |= {entry.id: entry for entry in entries}
        if entries:
            self._renderer.notice(
                self._renderer.language.count(
                    "{number} message from your last session was not sent. Sending it now.",
                    "{number} messages from your last session were not sent. Sending them now.",
                    len(entries),
                )
            )
        for path in unreadable:
            template = N_(
                "Some unsent messages from an earlier session cannot be read. They are kept in {path}"
            )
            self._renderer.error(template, path=str(path))

    async def drop_stale(self) -> None:
        """Drop the queued messages that were meant for a board that has since been reset, and tell the user.

        Each message records a post that the client had read. If the board lacks that post, it is not the same
        board.
        """
        for landmark in {entry.landmark for entry in self.entries.values()} - {None}:
            if landmark is not None and not await self._subscriptions.has_landmark(landmark):
                entries = [entry for entry in self.entries.values() if entry.landmark == landmark]
                self.discard(entries)
                for entry in entries:
                    self._report_unsent(
                        entry.request,
                        self._renderer.translate(
                            N_(
                                "You wrote it before the board at this address was replaced or restored. "
                                "Send it again if you still want to."
                            )
                        ),
                    )

    def start(self) -> None:
        """Start sending queued entries."""
        self._board.start(self._send_all()).chainDeferred(self.drained)

    def enqueue(self, request: QueuedRequest) -> None:
        """Queue a request. It is sent now, or when the board is reachable again."""
        if not isinstance(request, CreateChannel):
            request = attrs.evolve(request, secret=self._board.secret)
            self._subscriptions.positions.resume(
                request.receiver if isinstance(request, Send) else request.channel
            )
        id_ = self._board.link.caller.next_id()
        self.entries[id_] = OutboxEntry(id_, request, self._subscriptions.landmark())
        self._save()
        self._send_if_idle()

    def create(self, channel: str) -> None:
        """Queue the creation of a channel. Later posts wait for it."""
        careful = not self._exact and channel != self._confirmed_channel
        self.enqueue(CreateChannel(self._board.user, channel, careful=careful))

    def is_creating(self, channel: str) -> bool:
        """Return whether the creation of a channel is queued."""
        requests = (entry.request for entry in self.entries.values())
        return any(isinstance(each, CreateChannel) and each.channel == channel for each in requests)

    def discard(self, entries: Iterable[OutboxEntry]) -> None:
        """Remove entries from the queue. The first one may already have reached the board."""
        for entry in entries:
            del self.entries[entry.id]
        self._save()

    async def flush(self, seconds: float) -> None:
        """Wait up to ``seconds`` for the queue to drain, unless the board is unreachable."""
        if not self._board.is_unreachable:
            await self._board.wait_at_most(seconds, self.drained)

    def _save(self) -> None:
        try:
            self._state.save_outbox(self._session_id, self.entries.values())
        except OSError as error:
            self._report_save_error(error)
        self._renderer.redraw()

    def _report_save_error(self, error: OSError) -> None:
        if not self._reported_save_error:
            self._reported_save_error = True
            template = N_(
                "Unsent messages cannot be saved ({why}). They will be lost if you quit before they are sent."
            )
            self._renderer.notice(template, why=error.strerror or str(error))

    def _send_if_idle(self) -> None:
        if self.drained.called:
            self.drained = self._board.start(self._send_all())

    async def _send_all(self) -> None:
        """Send the queued requests in order. Each new post is displayed before the next request is sent."""
        while self.entries and not self._board.has_timed_out:
            entry = next(iter(self.entries.values()))
            outcome: Reply | Refused
            try:
                outcome = await self._board.retry(partial(self._board.ask, entry.request, id=entry.id))
            except NoAnswer:
                self._board.report_timeout()
                return
            except Refused as refused:
                if not self._board.is_interactive and refused.refusal.retry_after is not None:
                    self._board.has_timed_out = True
                    self._renderer.error(self._renderer.explain(refused))
                    return
                outcome = refused
            if entry.id not in self.entries:  # discarded while in flight
                continue
            self.discard([entry])
            match entry.request, outcome:
                case request, Refused():
                    await self._on_refused(request, outcome)
                case CreateChannel(_, channel), ChannelCreated(existing):
                    await self._on_created(channel, existing=existing)
                case (Publish(_, channel) | CreatePoll(_, channel)) as request, Posted(seq=seq):
                    await self._on_posted(Stream(StreamKind.CHANNEL, channel), seq)
                    await warn_about_mentions(self._board, self._renderer, channel, text_of(request))
                case Send(_, receiver), Posted(seq=seq):
                    await self._on_posted(Stream(StreamKind.INBOX, receiver), seq)
                    await self._people.check_privacy(receiver)

    async def _on_created(self, channel: str, *, existing: bool) -> None:
        self._board.names.channels.add(channel)
        template = N_("Channel {channel} already exists.") if existing else N_("Channel {channel} created.")
        self._renderer.notice(template, channel=channel)
        if existing:
            await warn_if_archived(self._board, self._renderer, channel)
        is_followed = await self._board.run_and_report(self._subscriptions.follow(channel))
        if self.channel in {None, channel}:
            self.set_channel(channel if is_followed else None)
            self.announce_channel()

    async def _on_posted(self, stream: Stream, seq: int) -> None:
        """Display the user's own post after the board has acknowledged it.

        If the session subscribes to the post's channel or inbox, wait for the subscription to display the
        post. Otherwise fetch it from the board.
        """
        post = None
        if self._subscriptions.is_following(stream):
            shown = self._board.start(self._subscriptions.until_shown(stream, seq))
            if (
                await self._board.wait_at_most(self._board.link.settings.timeout, shown)
                or self._board.is_interactive
            ):
                return
        else:
            with suppress(Refused, NoAnswer):
                post = await self._board.fetch(stream, seq)
        if post is None:
            self._renderer.say(N_("Posted in {stream} as #{seq}."), seq=seq, stream=stream.name)
        else:
            self._renderer.post(post)

    async def _on_refused(self, request: QueuedRequest, refused: Refused) -> None:
        """Tell the user why an entry was refused, and what to do."""
        refusal = refused.refusal
        near = None if refusal.similar else await self._board.near(refused)
        reason = self._renderer.explain(Refused(as_definite(refusal), refused.sentence, refused.name), near)
        self._report_unsent(request, reason, definite=refusal.definite)
        if isinstance(request, CreateChannel):
            channel, similar = request.channel, refusal.similar
            if channel == self.channel:  # further text was meant for the new channel
                self.set_channel(None)
            if similar is not None and visible_form(similar) != visible_form(channel):
                self._confirmed_channel = channel
                template = N_("To create {channel} anyway, type the command again.")
                self._renderer.notice(template, channel=channel)
        elif refusal.code is Code.MUTED and self._board.is_interactive:
            channel = "" if isinstance(request, Send) else request.channel
            await report_mute_expiry(self._board, self._renderer, channel, self._renderer.now().wall)

    def _report_unsent(self, request: QueuedRequest, reason: str, *, definite: bool = True) -> None:
        """Report that an entry was not sent, and show its text so that it can be copied."""
        match request:
            case Publish(_, name) | CreatePoll(_, name):
                template, text = N_("Not posted in {name}. {why}"), text_of(request)
                name = self._renderer.group_label(name) or name
            case Send(_, name, text):
                template = N_("Not sent to {name}. {why}")
            case CreateChannel(_, name):
                template, text = N_("Channel {name} was not created. {why}"), ""
        self._renderer.report_unsent(text, template if definite else "{why}", name=name, why=reason)
