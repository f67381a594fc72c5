"""The leader's job that sends the summaries.

A round is opened ten minutes before it is sent, which fixes its range of posts and gives people time to read
the last ones. Users are then served in order of registration. The cursor is stored after every twenty mails,
so a failover loses none and repeats at most twenty.

A failure before ``RCPT`` pauses the round. After any other failure, the user is marked and the round goes on,
so no recipient can block it. Further *passes* retry the temporary failures, and the next round retries all.
"""

from collections import deque
from math import inf
from typing import Final

import attrs

from bulletin.core.board.commands import token_id
from bulletin.core.board.handlers.email_addresses import UNSUBSCRIBE, Unsubscription
from bulletin.core.board.handlers.mail_rounds import OPEN_MAIL_ROUND, NewRound
from bulletin.core.board.mail_values import MailRound
from bulletin.core.board.settings import MAIL_OWED, MAIL_ROUND
from bulletin.core.notifications.mail_schedule import next_time
from bulletin.core.operations.mail import MailState
from bulletin.core.operations.replies import Noted, Result
from bulletin.core.server.dates import stable_time
from bulletin.core.server.mail.context import MailContext
from bulletin.core.server.mail.gateway import Delivery, Stage, Status, Summary
from bulletin.core.server.mail.marks import Marks
from bulletin.core.server.mail.outbox import Outbox, backoff_seconds
from bulletin.core.server.mail.selection import Selection
from bulletin.core.server.mail.strikes import RefusedSummary, Strikes
from bulletin.core.server.mail.summary import sections_of
from bulletin.core.server.request_steps import CATCH_UP, NextTurn, Request, Suspend, internal_request

READING_SECONDS: Final = 600.0

UNSAVED_MAILS_MAX: Final = 20
SAVE_SECONDS: Final = 5.0
"""At a low rate, the cursor is stored this often, so that a restart repeats fewer mails."""

FIRST_RETRY_SECONDS: Final = 60.0
RETRY_SECONDS_MAX: Final = 3600.0


@attrs.define
class _Progress:
    """One leader's progress in a round.

    :param cursor: the stored cursor, advanced by the mails that are not saved yet.
    :param queue: the users of the current pass; None until the selection is complete.
    :param retries: the users of the next pass.
    :param refusals: how many mails in a row were refused.
    """

    term: int
    cursor: MailRound
    selection: Selection
    queue: deque[int] | None = None
    retries: list[int] = attrs.Factory(list)
    unsaved: int = 0
    saved_at: float = -inf
    paused_until: float = -inf
    refusals: int = 0
    retry_seconds: float = FIRST_RETRY_SECONDS

    def record(self, delivery: Delivery | None, now: float) -> None:
        """Advance past the first user of the queue. ``delivery`` is None if there was nothing to send."""
        assert self.queue
        user = self.queue.popleft()
        self.cursor = self.cursor._replace(served=max(user, self.cursor.served))
        if delivery is None or delivery.status is Status.ACCEPTED or delivery.is_permanent:
            self.selection.missed.pop(user, None)
        else:
            self.retries.append(user)
        if delivery is None:
            return
        self.unsaved += 1
        if delivery.status is Status.ACCEPTED:
            self.refusals = 0
        elif not delivery.rejects_recipient:
            # Many refusals in a row suggest a quota or a policy, which would soon defer everybody.
            self.paused_until = now + backoff_seconds(self.refusals) if self.refusals else -inf
            self.refusals += 1


class Rounds:
    """Opens and sends the rounds. After a failed step, the next tick continues."""

    def __init__(self, mail: MailContext, outbox: Outbox) -> None:
        self._mail, self._outbox = mail, outbox
        self._progress: _Progress | None = None
        self._is_running = False
        self._marks, self._strikes = Marks(mail), Strikes()
        self._epoch = 0, 0
        """The term and the `MailConfig.enabled_clock` to which the marks and strikes belong."""

    @property
    def waiting(self) -> int:
        """The number of users who have had no attempt in the current round."""
        progress = self._progress
        return len(progress.queue or ()) if progress and not progress.cursor.is_finished else 0

    def tick(self) -> Request | None:
        if self._is_running:
            return None
        if self._progress is not None and not self._is_current(self._progress):
            self._progress = None
        if (round_ := self._own_round()) is None:
            return None
        if self._is_next_due(round_):
            steps = self._open
        elif self._has_work(round_):
            steps = self._send
        else:
            return None

        async def run() -> Result:
            try:
                await steps(job)
            finally:
                self._is_running = False
            return Noted()

        self._is_running, job = True, internal_request()
        job.steps = run()
        return job

    def _own_round(self) -> MailRound | None:
        """Return the stored cursor, if this server should be sending."""
        mail = self._mail
        is_sender = mail.state is MailState.ON and mail.replica.log.is_leader and not mail.replica.is_draining
        return mail.settings.get(MAIL_ROUND) if is_sender else None

    def _is_current(self, progress: _Progress) -> bool:
        round_, term = self._own_round(), self._mail.replica.log.term
        return round_ is not None and (round_.last, term) == (progress.cursor.last, progress.term)

    def _is_next_due(self, round_: MailRound) -> bool:
        mail = self._mail
        config, time = mail.settings.mail.config, stable_time(mail.clock, mail.server.clock())
        if time is None or not round_.is_finished or not config.times:
            return False
        due_at = next_time(config.times, config.zone, round_.send_at)
        return due_at <= time + READING_SECONDS or _has_wrong_date(round_, mail.time())

    def _has_work(self, round_: MailRound) -> bool:
        time = self._mail.time()
        is_early = time < round_.send_at and not _has_wrong_date(round_, time)
        has_refused = round_.deferred or self._mail.settings.by_subject(MAIL_OWED)
        if is_early or (round_.is_finished and not has_refused):
            return False
        return self._progress is None or self._may_send(self._progress)

    def _may_send(self, progress: _Progress) -> bool:
        return self._outbox.is_idle and self._mail.monotonic() >= progress.paused_until

    async def _open(self, job: Request) -> None:
        await self._mail.read(job, CATCH_UP)  # The previous leader may have opened it.
        if (round_ := self._own_round()) and self._is_next_due(round_):
            await self._mail.propose(OPEN_MAIL_ROUND.draft("", NewRound(READING_SECONDS)))

    async def _send(self, job: Request) -> None:
        mail = self._mail
        if self._progress is None:
            term = mail.replica.log.term
            await mail.read(job, CATCH_UP)  # A new leader may not have applied the latest cursor.
            if (round_ := self._own_round()) is None or not self._has_work(round_):
                return
            self._progress = self._begin(term, round_)
        progress = self._progress
        if progress.queue is None:
            await progress.selection.complete(job)
            users = sorted(progress.selection.missed.keys() | self._marks.users())
            # After a failover, the users who were refused in this round must not delay the others.
            progress.queue = deque(sorted(users, key=lambda user: user <= progress.cursor.served))
        while progress.queue and self._is_current(progress):
            is_stale = progress.unsaved and mail.monotonic() - progress.saved_at >= SAVE_SECONDS
            if is_stale or progress.unsaved >= UNSAVED_MAILS_MAX:
                await self._save(progress)
            if not self._may_send(progress):
                return
            await self._serve(job, progress, progress.queue[0])
        if self._is_current(progress):
            await self._finish_pass(progress)

    def _begin(self, term: int, round_: MailRound) -> _Progress:
        mail = self._mail
        if self._epoch != (epoch := (term, mail.settings.mail.config.enabled_clock)):
            self._epoch, self._marks, self._strikes = epoch, Marks(mail), Strikes()
        self._marks.adopt_list(round_)
        self._strikes.begin_pass(mail.settings.mail.user_by_key)
        return _Progress(term, round_, Selection(mail, round_, self._marks))

    async def _serve(self, job: Request, progress: _Progress, number: int) -> None:
        mail, user = self._mail, self._mail.board.streams.by_number(number)
        posts = await progress.selection.recheck(job, user)
        if not self._is_current(progress):
            return
        has_ended = mail.settings.guests.has_ended(user.name, mail.time())  # A summary needs no token.
        if has_ended or not (posts and mail.settings.mail.gets_summaries(user.name)):
            progress.record(None, mail.monotonic())
            self._marks.remove(user)
            await NextTurn()
            return
        email = mail.settings.mail.email_of(user.name)
        summary = Summary(user.name, email.key, sections_of(mail.settings, posts))
        self._outbox.send(
            mail.new_mail(
                email.address, email.language, summary, token_id(f"{email.key} {progress.cursor.last}")
            ),
            lambda delivery: mail.server.finished.append((job, delivery)),
            counts_as="excused" if self._strikes.is_excused(email) else email.address,
        )
        delivery: Delivery = await Suspend()
        if delivery.stage is Stage.SESSION:
            return
        is_retry = number <= progress.cursor.served
        progress.record(delivery, mail.monotonic())
        if delivery.status is Status.ACCEPTED:
            self._marks.remove(user)
            for key in self._strikes.record_acceptance(email, mail.time()):
                await mail.propose(UNSUBSCRIBE.draft("", Unsubscription(key, is_suspension=True)))
            return
        clocks = [post.clock for post in posts]
        # The mark follows the oldest post that is owed, so that no round reads far beyond the lookback.
        self._marks.put(user, min(clocks) - 1)
        if not delivery.status.is_outage:
            is_repeated = is_retry or max(clocks) <= progress.cursor.after
            self._strikes.record_refusal(RefusedSummary(email, delivery, mail.time(), is_repeated))

    async def _finish_pass(self, progress: _Progress) -> None:
        """Store that everybody has had an attempt, and schedule another pass for the temporary failures."""
        self._outbox.report_rejections(self._strikes.finish_pass())
        if self._strikes.has_delivered:
            self._outbox.forget_isolated_refusals()
        self._strikes.begin_pass(self._mail.settings.mail.user_by_key)
        progress.cursor = progress.cursor._replace(is_finished=True)
        await self._save(progress)
        progress.queue, progress.retries = deque(progress.retries), []
        progress.paused_until = self._mail.monotonic() + progress.retry_seconds if progress.queue else inf
        progress.retry_seconds = min(RETRY_SECONDS_MAX, 2 * progress.retry_seconds)

    async def _save(self, progress: _Progress) -> None:
        await self._marks.save_with(progress.cursor)
        progress.unsaved, progress.saved_at = 0, self._mail.monotonic()


def _has_wrong_date(round_: MailRound, time: float) -> bool:
    """Return whether a round was opened while the clock was ahead. Waiting for its time could take years."""
    return round_.send_at > time + 2 * READING_SECONDS
