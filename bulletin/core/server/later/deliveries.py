"""The leader's job that sends the scheduled posts which are due, and tells authors of those that were not sent.

All progress is replicated, so a new leader continues where its predecessor stopped.
"""

from math import inf
from typing import Final

import attrs

from bulletin.core.board.access.reach import mentioned_users
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.command_rules import Draft
from bulletin.core.board.commands import NO_FINDINGS, Findings
from bulletin.core.board.gates import REVISION_OF_LEVEL
from bulletin.core.board.handlers.dates import DAY, GAP_SECONDS, is_date_doubtful
from bulletin.core.board.handlers.scheduling import DELIVER, REPORT_UNSENT, Delivery, UnsentPosts
from bulletin.core.board.setting_values import WaitingPost
from bulletin.core.board.settings import SCHEDULED, TRUSTED_DATE
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.clocks import CorrectedClock, Instant
from bulletin.core.errors import N_, Refusal
from bulletin.core.formatting.mentions import find_mentions
from bulletin.core.notifications.weekly import next_time
from bulletin.core.operations.replies import Noted, Result
from bulletin.core.server import dates
from bulletin.core.server.later.notes import Translator, unsent_note
from bulletin.core.server.replica import Replica
from bulletin.core.server.request_steps import Request, internal_request
from bulletin.core.server.requests import Requests
from bulletin.core.server.writing.post_inspection import find_replied_thread, inspect_question

LATE_SECONDS: Final = 3600.0
"""A post that is later than this is not sent. A reminder is, however late."""

AUTHORS_MAX: Final = 16
"""The number of authors who are served at once, which bounds the work of a turn."""

STEP_TIMEOUT_SECONDS: Final = 3.0
RETRY_SECONDS: Final = 1.0


async def inspect_waiting(request: Request, board: StateMachine, post: WaitingPost, time: float) -> Findings:
    """Return the findings that the post would have if its author sent it now."""
    if post.inbox:
        return NO_FINDINGS
    found = await find_replied_thread(request, board, post.stream, post.reply) if post.reply else NO_FINDINGS
    if post.keeps_waiting and found.thread:
        found = await inspect_question(request, post.stream, found)
    if "@" not in post.text:
        return found
    mentions = find_mentions(post.text, board.names, REVISION_OF_LEVEL[board.level])
    users = mentioned_users(board.settings, mentions, post.stream, time)
    return attrs.evolve(found, mentions=users, mentions_all=mentions.everyone)


def _follows_gap(settings: BoardSettings, time: float) -> bool:
    """Return whether the board's record of the date is so old that today's date may be wrong.

    The leader renews that record once the clock has proved stable.
    """
    recorded = settings.get(TRUSTED_DATE)
    return recorded is not None and time - recorded.time > GAP_SECONDS


def describe_delay(settings: BoardSettings, post: WaitingPost, time: float) -> str:
    """Return the English sentence that says why a post is not sent at its time, or "" if nothing holds it."""
    if post.is_stopped:
        return ""
    if is_date_doubtful(settings, time):
        return N_(
            "This waits until whoever runs the board confirms today's date, because it was off for months."
        )
    is_held = _follows_gap(settings, time) and post.due < time + dates.CLOCK_STABLE_SECONDS
    if is_held or post.due < time - LATE_SECONDS:
        return N_("This waits up to ten minutes while the board checks its clock after a break.")
    return ""


class Deliveries:
    """Runs one more worker at each tick while there is work. Each author's posts go in order."""

    def __init__(self, requests: Requests, time: CorrectedClock, translator: Translator) -> None:
        self._requests: Final = requests
        self._time: Final = time
        self._translator: Final = translator
        self._busy: Final[set[str]] = set()
        """The authors for whom a worker has a command under way."""
        self._retry_at = -inf

    def tick(self, replica: Replica, now: Instant) -> Request | None:
        waiting = replica.board.settings.waiting
        if not (waiting.by_time or waiting.untold.keys()) or self._next(replica, now) is None:
            return None
        request = internal_request()
        request.steps = self._work(request, replica)
        return request

    def _next(self, replica: Replica, now: Instant) -> tuple[str, str] | None:
        """Return the author and the key of a post to send, or an author to tell and an empty key."""
        if not replica.log.is_leader or len(self._busy) >= AUTHORS_MAX or now.monotonic < self._retry_at:
            return None
        settings, time = replica.board.settings, self._time.read(now)
        if _follows_gap(settings, time):
            return None
        # A clock that has just started or jumped may be wrong too, so nothing is overdue yet.
        start = time - LATE_SECONDS if dates.stable_time(self._time, now) is None else -inf
        for user, key in settings.waiting.due_between(start, time):
            if user not in self._busy:
                return user, key
        return next(((user, "") for user in settings.waiting.untold.keys() if user not in self._busy), None)  # noqa: SIM118 - no dictionary

    async def _work(self, request: Request, replica: Replica) -> Result:
        board, now = replica.board, self._requests.now
        while self._requests.board is board and (task := self._next(replica, now())):
            user, key = task
            self._busy.add(user)
            request.deadline = now().monotonic + STEP_TIMEOUT_SECONDS
            try:
                if key:
                    post = board.settings.get_all(SCHEDULED, user)[key]
                    draft = self._delivery(user, key, post)
                    findings = await inspect_waiting(request, board, post, self._time.read(now()))
                else:
                    draft, findings = self._report(board, user), NO_FINDINGS
                await self._requests.command(request, now(), draft, deduplicate=False, findings=findings)
            except Refusal:  # There is an election, the disk is full, or the command is switched off.
                self._retry_at = now().monotonic + RETRY_SECONDS
                raise
            finally:
                self._busy.remove(user)
        return Noted()

    def _allowed_lateness(self, now: Instant) -> float:
        """Return how many seconds late a post may be. The wait for a stable clock doesn't count against it."""
        waited = now.monotonic - self._time.jumped_at
        # The allowance lasts twice as long as that wait, because recording the date and sending the posts
        # that are due take a while too.
        return LATE_SECONDS + (waited if waited < 2 * dates.CLOCK_STABLE_SECONDS else 0.0)

    def _delivery(self, user: str, key: str, post: WaitingPost) -> Draft:
        now = self._requests.now()
        time, allowed = self._time.read(now), self._allowed_lateness(now)
        # The next time is at least half a day after this one, so that a change of the time zone's rules can't
        # send this post twice. A margin of a whole day would skip the next day's post.
        next_due = next_time(post.weekly, max(time - allowed, post.due + DAY / 2)) if post.weekly else 0.0
        is_late = post.stream != user and post.due < (dates.stable_time(self._time, now) or -inf) - allowed
        return DELIVER.draft(user, Delivery(int(key), post.version, next_due, is_late))

    def _report(self, board: StateMachine, user: str) -> Draft:
        own = board.settings.get_all(SCHEDULED, user)
        posts = {key: own[key] for key in sorted(board.settings.waiting.untold[user], key=int)}
        language = [*posts.values()][-1].language
        text = unsent_note(board.settings, user, posts.values(), self._translator(language))
        return REPORT_UNSENT.draft(
            user, UnsentPosts([(key, post.version) for key, post in posts.items()]), text
        )
