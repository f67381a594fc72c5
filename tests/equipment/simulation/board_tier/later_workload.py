"""A client that schedules posts and closes polls, and the check that each of its posts appears once."""

from collections import Counter
from collections.abc import Sequence
from typing import Final

from bulletin.core.board.model import StreamKind
from bulletin.core.board.reading.history import PageQuery
from bulletin.core.board.settings import ARCHIVED, MUTED, SCHEDULED
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.log.membership import BootstrapDocument
from bulletin.core.operations.basics import CreateChannel, History, PasswordLogin
from bulletin.core.operations.later import ReschedulePost, SchedulePost, SendScheduled, UnschedulePost
from bulletin.core.operations.later_replies import Scheduled
from bulletin.core.operations.polls import CastVote, ClosePoll, CreatePoll
from bulletin.core.operations.replies import Posted
from bulletin.core.operations.settings import SetSetting
from bulletin.core.operations.table import Query, Write
from tests.equipment.simulation.board_tier.clients import CHANNELS, EPHEMERAL_CHANNEL, Call, SimulatedClient

AUTHORS: Final = ("Lia", "Téo Brás")
AGENDA: Final = "agenda"


class LaterClient(SimulatedClient):
    """Schedules posts for the next seconds, and races their deliveries with edits and lost permissions."""

    def _send_random_request(self) -> None:
        if not self._cluster.is_load_running:
            return
        user = self.rng.choice(AUTHORS)
        if user not in self._tokens:
            self.ask(PasswordLogin(user, f"senha de {user}"), None, self._schedule_request)
            return
        request = self._request_of(user)
        user = request.user if isinstance(request, Write) else user
        token = self._tokens.get(user, "")
        self.ask(request, None, self._schedule_request, user if token else "", token)

    def _request_of(self, user: str) -> Write | Query:
        rng, roll = self.rng, self.rng.random()
        at = self._cluster.now().wall + rng.choice((0.01, 0.1, 0.5, 3.0)) * rng.random()
        recent = [call for call in self.completed[-30:] if isinstance(call.outcome, Scheduled)]
        if roll < 0.25 and recent:
            return self._change(rng.choice(recent), at)
        if roll < 0.5:
            return self._other_request(user)
        stream = rng.choice((AGENDA, AGENDA, AGENDA, CHANNELS[0], EPHEMERAL_CHANNEL, *AUTHORS))
        channel, receiver = ("", stream) if stream in AUTHORS else (stream, "")
        text, is_weekly, reply = rng.randbytes(8).hex(), rng.random() < 0.1, rng.choice((0, 0, 2))
        return SchedulePost(user, channel, receiver, text, at, is_weekly, "UTC", reply if channel else 0)

    def _change(self, call: Call, at: float) -> Write:
        assert isinstance(call.request, SchedulePost)
        assert isinstance(call.outcome, Scheduled)
        user, number = self.rng.choice((*[call.request.user] * 4, *AUTHORS)), call.outcome.number
        return self.rng.choice(
            (
                ReschedulePost(user, number, f"{call.request.message} @{user}"),
                ReschedulePost(user, number, at=at, is_weekly=None, time_zone="UTC"),
                SendScheduled(user, number),
                UnschedulePost(user, number),
            )
        )

    def _other_request(self, user: str) -> Write | Query:
        rng = self.rng
        polls = (call.outcome for call in reversed(self.completed) if isinstance(call.request, CreatePoll))
        poll = next((posted.seq for posted in polls if isinstance(posted, Posted)), 1)
        streams = (StreamKind.CHANNEL, AGENDA), (StreamKind.INBOX, user)
        requests: Sequence[Write | Query] = (
            CreateChannel(user, AGENDA),
            SetSetting(user, ARCHIVED, AGENDA, value=rng.choice((True, None, None, None))),
            SetSetting(user, MUTED, AGENDA, rng.choice(AUTHORS), 0.2),
            *(History(self._level(), PageQuery(*stream, None, None, None, 20)) for stream in streams),
            CreatePoll(user, AGENDA, "Quando?", ("hoje", "nunca")),
            CastVote(user, AGENDA, poll, (rng.choice((1, 2)),)),
            ClosePoll(user, AGENDA, poll, rng.random() < 0.4),
        )
        return rng.choice(requests)


def check_each_appears_once(
    log: Sequence[tuple[int, bytes]], document: BootstrapDocument, calls: Sequence[Call]
) -> Counter[str]:
    """Check that each post was sent once, is still listed, or was cancelled. Return how many had each fate.

    It goes by the texts, and so needs none of the model's rules.
    """
    board, sent = StateMachine.empty(document.users_max, document.channels_max), Counter[str]()
    for position, encoded in log:
        if post := board.apply(position, 1, encoded).post:
            sent[post.message.partition(" ")[0]] += 1
    cancelled = {call.request.number for call in calls if isinstance(call.request, UnschedulePost)}
    fates: Counter[str] = Counter()
    for call in calls:
        request, outcome = call.request, call.outcome
        if isinstance(request, SchedulePost) and isinstance(outcome, Scheduled) and not request.is_weekly:
            listed = board.settings.get(SCHEDULED, request.user, str(outcome.number))
            found = sent[request.message] + (listed is not None)
            assert found == 1 or (not found and outcome.number in cancelled), (
                f"S21: scheduled post {outcome.number} was sent {sent[request.message]} times, and is {listed}"
            )
            fates["sent_later"] += sent[request.message]
            fates["stopped_later"] += listed is not None and listed.is_stopped
    return +fates
