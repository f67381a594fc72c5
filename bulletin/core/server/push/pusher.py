"""Decides which devices are notified of which post, and when.

Acknowledging a post only notes its number. A few seconds later, a *round* reads the post again, so that edits,
deletions, read positions and lost permissions count. It queues one push per device and conversation, for the
newest post that concerns the device's user.

A post may concern everybody, so a round takes many turns. The dispatcher applies the rule once more to each
user, just before it sends their push.
"""

from collections import defaultdict, deque
from math import inf
from typing import Final

import attrs

from bulletin.core.board.access.blocking import is_reachable
from bulletin.core.board.access.reviewers import Reviewers
from bulletin.core.board.attention import is_reminder, parent_author
from bulletin.core.board.handlers.setting_changes import draft_change
from bulletin.core.board.model import Post, StreamKind
from bulletin.core.board.outcome import Outcome
from bulletin.core.board.reading.history import HistoryPage, PageQuery
from bulletin.core.board.settings import PUSH
from bulletin.core.clocks import CorrectedClock, Instant
from bulletin.core.errors import Refusal
from bulletin.core.notifications.recipients import (
    CANDIDATES_PER_TURN,
    is_quiet,
    possible_recipients,
    recipients,
)
from bulletin.core.operations.basics import History
from bulletin.core.operations.replies import Noted, Result
from bulletin.core.operations.table import Query, ReadLevel
from bulletin.core.server.context import ServerContext
from bulletin.core.server.push.dispatcher import Dispatcher
from bulletin.core.server.push.expired_logins import ExpiredLogins
from bulletin.core.server.push.gateway import PushGateway
from bulletin.core.server.push.operations import PushOperations
from bulletin.core.server.push.outbox import Occasion
from bulletin.core.server.push.payload import conversation_of
from bulletin.core.server.replica import Replica
from bulletin.core.server.request_steps import NextTurn, Read, Request, internal_request, slices
from bulletin.core.server.requests import Requests

DELAY_SECONDS: Final = 5.0
"""The time that a user has to read a post before it is pushed. It is also the least time between a stream's rounds."""

POSTS_PER_READ: Final = 50
"""Bounds the work between two reads, during which the server answers no requests."""

STEP_TIMEOUT_SECONDS: Final = 3.0

STALL_SECONDS: Final = 2.0
"""Sending counts as stalled once no push has been accepted for this long."""

Stream = tuple[StreamKind, str]


@attrs.define
class _Backlog:
    """The posts of one stream that are not pushed yet.

    :param due_at: when the stream's next round may begin, in monotonic seconds.
    :param posts: the time at which each is due, and its ``seq``.
    """

    due_at: float
    posts: deque[tuple[float, int]] = attrs.Factory(deque)


class Pusher:
    """Pushes the posts that this server has proposed. It continues with them if the server stops leading."""

    def __init__(
        self,
        context: ServerContext,
        time: CorrectedClock,
        requests: Requests,
        gateway: PushGateway,
    ) -> None:
        self._requests = requests
        self._time = time
        self.dispatcher: Final = Dispatcher(context, time, requests, gateway)
        self.expired_logins: Final = ExpiredLogins(time, requests, self.dispatcher)
        self._operations: Final = PushOperations(requests, self.dispatcher, context.finished)
        self._backlogs: dict[Stream, _Backlog] = {}
        self._reports: list[int] = []
        """The ids of the reports that are not pushed yet. They share one push."""
        self._reports_due_at = inf
        self._round: Request | None = None
        self._is_hurrying = False
        context.proposals.on_applied = self._note
        self._operations.register(requests.features)

    def _note(self, outcome: Outcome, now: Instant) -> None:
        """Remember a new post or report. This takes constant time, since the reply waits for it."""
        settings, post = self.dispatcher.board.settings, outcome.post
        if not settings.by_subject(PUSH):
            return
        if outcome.position in settings.reports.by_id:
            self._reports.append(outcome.position)
            self._reports_due_at = min(self._reports_due_at, now.monotonic + DELAY_SECONDS)
        elif post is not None and not post.imported:
            stream, due_at = (post.kind, post.stream), now.monotonic + DELAY_SECONDS
            if stream not in self._backlogs:
                self._backlogs[stream] = _Backlog(due_at)
            self._backlogs[stream].posts.append((due_at, post.seq))

    def hurry(self) -> None:
        """Push without the delay from now on, because the server is shutting down."""
        self._is_hurrying = True

    @property
    def is_idle(self) -> bool:
        """Whether every post has had its first attempt."""
        return not (self._backlogs or self._reports or self.dispatcher.outbox.is_sending)

    def is_making_progress(self, now: Instant) -> bool:
        """Return whether there is more to send, and some service is accepting it."""
        return not self.is_idle and now.monotonic - self.dispatcher.last_accepted_at < STALL_SECONDS

    def loss_notice(self) -> str | None:
        """Return a log message about what is lost if the server stops now, or None if nothing is."""
        outbox = self.dispatcher.outbox
        if self.is_idle and not outbox:
            return None
        posts = sum(len(backlog.posts) for backlog in self._backlogs.values())
        return (
            f"The server is stopping with unfinished push notifications (dropped: {len(outbox)}, "
            f"unanswered: {outbox.in_flight_count}, posts not pushed: {posts}). No posts are lost."
        )

    def tick(self, _replica: Replica, now: Instant) -> Request | None:
        """Return a request that runs the next round, if there is work for one."""
        dispatcher = self.dispatcher
        self._operations.tick(now)
        dispatcher.outbox.tick(now.monotonic)
        dispatcher.send_ready()
        if self._round is not None:
            return None
        horizon = inf if self._is_hurrying else now.monotonic
        if self._reports and self._reports_due_at <= horizon:
            self._push_reports(now)
        streams = [stream for stream, backlog in self._backlogs.items() if backlog.due_at <= horizon]
        stale = dispatcher.outbox.stale_occasions(now.monotonic)
        if not (streams or stale or dispatcher.gone):
            return None
        self._round = request = internal_request()
        request.steps = self._run_round(streams, horizon, stale)
        return request

    async def _run_round(self, streams: list[Stream], horizon: float, stale: list[Occasion]) -> Result:
        """Run one round. If a read fails, as during an election, the next round takes up the remaining work."""
        try:
            # One barrier for the round: one for each read would cost a round trip for each conversation.
            self._start_step()
            await Read(Query(ReadLevel.LINEARIZABLE), trusted=True)
            for stream in streams:
                await self._push_stream(stream, horizon)
                self.dispatcher.send_ready()
            for occasion in stale:
                await self._refresh(occasion)
                self.dispatcher.send_ready()
            await self._remove_gone_subscriptions()
        finally:
            self._round = None
        return Noted()

    def _push_reports(self, now: Instant) -> None:
        settings = self.dispatcher.board.settings
        reviewers = Reviewers(settings, self._time.read(now))
        users = {
            user
            for report in filter(None, map(settings.reports.by_id.get, self._reports))
            for user in reviewers.of(report.queue, report.accused)
            if is_reachable(settings, report.stored.reporter, user)
            and not is_quiet(settings, user, report.stored.time)
        }
        self._reports, self._reports_due_at = [], inf
        occasion = Occasion(post=None, replied_to="", checked_at=now.monotonic)
        for user in sorted(users):
            for device in self.dispatcher.devices_of(user):
                self.dispatcher.enqueue(user, device, occasion)
        self.dispatcher.send_ready()

    async def _push_stream(self, stream: Stream, horizon: float) -> None:
        backlog = self._backlogs[stream]
        # Posts between these may be another leader's, which has pushed them.
        due = {seq for due_at, seq in backlog.posts if due_at <= horizon}
        for occasion, users in await self._newest_occasions(stream, due):
            await NextTurn()
            for user in users:
                for device in self.dispatcher.devices_of(user):
                    self.dispatcher.enqueue(user, device, occasion)
        for _ in due:
            backlog.posts.popleft()
        if backlog.posts:
            backlog.due_at = self._requests.now().monotonic + DELAY_SECONDS
        else:
            del self._backlogs[stream]

    async def _newest_occasions(self, stream: Stream, seqs: set[int]) -> list[tuple[Occasion, list[str]]]:
        """Return posts with slices of their recipients. A user gets the newest post of each conversation."""
        newest: list[tuple[Occasion, list[str]]] = []
        served: defaultdict[str, set[str]] = defaultdict(set)
        plain_authors: set[str] = set()
        first = min(seqs)
        for last in range(max(seqs), first - 1, -POSTS_PER_READ):
            for post in reversed(await self._read(stream, max(first, last - POSTS_PER_READ + 1), last)):
                if post.seq not in seqs or post.deleted:
                    continue
                if not (post.reply or "@" in post.message or is_reminder(post)):
                    if post.user in plain_authors:
                        continue  # the author's newer post reaches everybody whom this one would
                    plain_authors.add(post.user)
                occasion = Occasion(post, await self._replied_to(post), self._requests.now().monotonic)
                already_served = served[conversation_of(post)]
                for users in await self._recipient_slices(post, occasion.replied_to, already_served):
                    newest.append((occasion, users))
                    already_served.update(users)
        return newest

    async def _recipient_slices(self, post: Post, replied_to: str, excluded: set[str]) -> list[list[str]]:
        subscribers = self.dispatcher.board.settings.by_subject(PUSH).keys()
        possible = possible_recipients(self.dispatcher.board, post, replied_to, subscribers)
        found = []
        for part in slices(possible, CANDIDATES_PER_TURN):
            await NextTurn()
            candidates = [user for user in part if user not in excluded]
            time = self._time.read(self._requests.now())
            if users := recipients(self.dispatcher.board, post, replied_to, time, candidates):
                found.append(users)
        return found

    async def _refresh(self, occasion: Occasion) -> None:
        if (post := occasion.post) is not None:
            found = await self._read((post.kind, post.stream), post.seq, post.seq)
            occasion.post = found[0] if found else attrs.evolve(post, deleted=True)
            occasion.replied_to = await self._replied_to(occasion.post)
        occasion.checked_at = self._requests.now().monotonic

    async def _replied_to(self, post: Post) -> str:
        is_reply = post.reply and post.kind is StreamKind.CHANNEL
        parents = await self._read((post.kind, post.stream), post.reply, post.reply) if is_reply else []
        return parent_author(parents[0]) if parents else ""

    async def _read(self, stream: Stream, first: int, last: int) -> list[Post]:
        """Return the posts from ``first`` to ``last`` that still exist, oldest first."""
        posts: list[Post] = []
        since: int | None = first - 1
        while since is not None:
            query = PageQuery(*stream, None, since, last + 1, POSTS_PER_READ)
            self._start_step()
            try:
                page = await Read(History(ReadLevel.LOCAL, query), trusted=True, is_fresh=True)
            except Refusal as refusal:
                if refusal.retry_after is not None:
                    raise
                return []  # the channel was deleted
            assert isinstance(page, HistoryPage)
            posts += page.posts
            since = page.posts[-1].seq if page.more and page.posts else None
        return posts

    async def _remove_gone_subscriptions(self) -> None:
        """Remove the subscriptions that their services no longer know.

        Only the leader can. If it fails, the device's next push gets the same answer and leads here again.
        """
        gone = self.dispatcher.gone
        while gone:
            push = gone.pop()
            if push.subscription in self.dispatcher.devices_of(push.user):  # it may have resubscribed
                change = draft_change(PUSH, push.user, push.subscription.token, None)
                request, now = self._start_step(), self._requests.now()
                await self._requests.command(request, now, change, deduplicate=False)

    def _start_step(self) -> Request:
        assert self._round is not None
        self._round.deadline = self._requests.now().monotonic + STEP_TIMEOUT_SECONDS
        return self._round
