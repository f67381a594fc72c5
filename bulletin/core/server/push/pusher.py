"""Decides which devices are notified of which post, and when.

Acknowledging a post only notes its number. A few seconds later, a *round* reads the post again, so that edits,
deletions, read positions and lost permissions count. It queues one push per device and conversation, for the
newest post that concerns the device's user.
"""

from collections import deque
from math import inf
from typing import Final

import attrs

from bulletin.core.board.access.blocking import is_reachable
from bulletin.core.board.access.reviewers import Reviewers, reports_for
from bulletin.core.board.attention import parent_author
from bulletin.core.board.handlers.setting_changes import draft_change
from bulletin.core.board.model import Post, StreamKind
from bulletin.core.board.notifications import is_quiet, recipients
from bulletin.core.board.outcome import Outcome
from bulletin.core.board.reading.history import HistoryPage, PageQuery
from bulletin.core.board.settings import PUSH
from bulletin.core.clocks import CorrectedClock, Instant
from bulletin.core.errors import Refusal
from bulletin.core.server.context import ServerContext
from bulletin.core.server.push.dispatcher import Dispatcher
from bulletin.core.server.push.expired_logins import ExpiredLogins
from bulletin.core.server.push.gateway import PushGateway
from bulletin.core.server.push.operations import PushOperations
from bulletin.core.server.push.outbox import Audience
from bulletin.core.server.push.payload import conversation_of
from bulletin.core.server.replica import Replica
from bulletin.core.server.request_steps import Read, Request, internal_request
from bulletin.core.server.requests import Requests
from bulletin.core.wire.operations import Query, ReadLevel
from bulletin.core.wire.replies import Noted, Result
from bulletin.core.wire.requests import History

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
        dispatcher.outbox.release_retries(now.monotonic)
        dispatcher.send_ready()
        if self._round is not None:
            return None
        horizon = inf if self._is_hurrying else now.monotonic
        if self._reports and self._reports_due_at <= horizon:
            self._push_reports(now)
        streams = [stream for stream, backlog in self._backlogs.items() if backlog.due_at <= horizon]
        stale = dispatcher.outbox.stale_audiences(now.monotonic)
        if not (streams or stale or dispatcher.gone):
            return None
        self._round = request = internal_request()
        request.steps = self._run_round(streams, horizon, stale)
        return request

    async def _run_round(self, streams: list[Stream], horizon: float, stale: list[Audience]) -> Result:
        """Run one round. If a read fails, as during an election, the next round takes up the remaining work."""
        try:
            # One barrier for the round: one for each read would cost a round trip for each conversation.
            self._start_step()
            await Read(Query(ReadLevel.LINEARIZABLE), trusted=True)
            for stream in streams:
                await self._push_stream(stream, horizon)
                self.dispatcher.send_ready()
            for audience in stale:
                await self._refresh(audience)
                self.dispatcher.send_ready()
            await self._remove_gone_subscriptions()
        finally:
            self._round = None
        return Noted()

    def _push_reports(self, now: Instant) -> None:
        settings = self.dispatcher.board.settings
        reviewers = Reviewers(settings)
        users = {
            user
            for report in filter(None, map(settings.reports.by_id.get, self._reports))
            for user in reviewers.of(report.queue, report.accused)
            if is_reachable(settings, report.stored.reporter, user)
            and not is_quiet(settings, user, report.stored.time)
        }
        self._reports, self._reports_due_at = [], inf
        audience = Audience(post=None, users=self._not_quiet(users), checked_at=now.monotonic)
        for user in sorted(audience.users):
            for device in self.dispatcher.devices_of(user):
                self.dispatcher.enqueue(user, device, audience)
        self.dispatcher.send_ready()

    def _not_quiet(self, users: set[str]) -> set[str]:
        settings, time = self.dispatcher.board.settings, self._time.read(self._requests.now())
        return {user for user in users if not is_quiet(settings, user, time)}

    async def _push_stream(self, stream: Stream, horizon: float) -> None:
        backlog = self._backlogs[stream]
        # Posts between these may be another leader's, which has pushed them.
        due = {seq for due_at, seq in backlog.posts if due_at <= horizon}
        for (user, _), audience in (await self._newest_audiences(stream, due)).items():
            for device in self.dispatcher.devices_of(user):
                self.dispatcher.enqueue(user, device, audience)
        for _ in due:
            backlog.posts.popleft()
        if backlog.posts:
            backlog.due_at = self._requests.now().monotonic + DELAY_SECONDS
        else:
            del self._backlogs[stream]

    async def _newest_audiences(self, stream: Stream, seqs: set[int]) -> dict[tuple[str, str], Audience]:
        """Return, for each user and conversation, the newest of these posts that concerns the user."""
        newest: dict[tuple[str, str], Audience] = {}
        plain_authors: set[str] = set()
        first = min(seqs)
        for last in range(max(seqs), first - 1, -POSTS_PER_READ):
            for post in reversed(await self._read(stream, max(first, last - POSTS_PER_READ + 1), last)):
                if post.seq not in seqs or post.deleted:
                    continue
                if not post.reply and "@" not in post.message:
                    if post.user in plain_authors:
                        continue  # the author's newer post reaches everybody whom this one would
                    plain_authors.add(post.user)
                audience = await self._audience_of(post)
                for user in sorted(audience.users):
                    newest.setdefault((user, conversation_of(post)), audience)
        return newest

    async def _refresh(self, audience: Audience) -> None:
        post = audience.post
        if post is None:  # the notice of new reports
            settings = self.dispatcher.board.settings
            audience.users = {user for user in self._not_quiet(audience.users) if reports_for(settings, user)}
        else:
            found = await self._read((post.kind, post.stream), post.seq, post.seq)
            if found and not found[0].deleted:
                audience.post, audience.users = found[0], (await self._audience_of(found[0])).users
            else:
                audience.users = set()
        audience.checked_at = self._requests.now().monotonic

    async def _audience_of(self, post: Post) -> Audience:
        is_reply = post.reply and post.kind is StreamKind.CHANNEL
        parents = await self._read((post.kind, post.stream), post.reply, post.reply) if is_reply else []
        replied_to = parent_author(parents[0]) if parents else ""
        users = recipients(self.dispatcher.board, post, replied_to, self._time.read(self._requests.now()))
        return Audience(post, users, self._requests.now().monotonic)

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
