"""A client that invites guests, demotes members and ends their access, while they keep trying everything.

It also switches joining on and off, because a new guest must lose the channels that they have joined.
"""

from typing import Final

from bulletin.core.board.access.links import LinkKind
from bulletin.core.board.model import StreamKind
from bulletin.core.board.reading.history import PageQuery
from bulletin.core.board.settings import (
    FOR_EVERYBODY,
    GUEST,
    GUEST_UNTIL,
    INVITE_ONLY,
    JOINING,
    MAY_INVITE,
    MEMBER,
    NOTIFY,
    NOTIFY_ALL,
    NOTIFY_NONE,
    POLICY,
    PRIVATE,
    PURPOSE,
    ROLE,
    TEAM,
    TOPIC,
)
from bulletin.core.errors import Reason, Refusal
from bulletin.core.operations.basics import (
    CreateChannel,
    History,
    ListChannels,
    ListUsers,
    PasswordLogin,
    Publish,
    Send,
)
from bulletin.core.operations.channels import PinPost
from bulletin.core.operations.feed import ListChanges
from bulletin.core.operations.people import CreateLink, ListPeople, OpenGroup
from bulletin.core.operations.replies import LoggedIn
from bulletin.core.operations.settings import SetSetting, ShowSettings
from bulletin.core.operations.spaces import SetRoles
from bulletin.core.operations.table import Query, Write
from tests.equipment.simulation.board_tier.clients import CHANNELS, GROUP_USERS, Call
from tests.equipment.simulation.board_tier.space_workload import MARK, SPACES, TEACHER, SpaceClient

VISITORS: Final = ("visita 0", "visita 1", "visita 2")
PUBLIC: Final = (CHANNELS[2], "Salários")

_KEY: Final = "visitantes".ljust(22, "_")
_PAST, _FUTURE = 1.0, 1e10
"""The ends are far from now, because a read's time is not in the log."""

_EVENTS: Final[dict[Reason | None, str]] = {
    Reason.GUEST_OUT_OF_REACH: "guest_refused",
    Reason.NOT_FOR_GUESTS: "guest_refused",
    Reason.GUEST_ENDED: "guest_ended",
}


class GuestClient(SpaceClient):
    """Its posts are marked like those in spaces, so the check for leaks covers them."""

    def _send_random_request(self) -> None:
        if not self._cluster.is_load_running:
            return
        rng = self.rng
        if not self._tokens.keys() >= {*GROUP_USERS} and rng.random() < 0.8:
            super()._send_random_request()  # These can register only until the board is closed.
            return
        for _ in range(2 * (rng.random() < 0.25)):
            self.administer(rng.choice(self._cluster.servers), self._administration())
        user = rng.choice((*VISITORS, *GROUP_USERS[1:]))
        if user not in self._tokens:
            key = rng.choice((_KEY, _KEY, f"{0:_<22}0"))
            self.ask(PasswordLogin(user, f"senha de {user}", invite=key), None, self._schedule_request)
        else:
            self.ask(self._attempt(user), None, self._schedule_request, user, self._tokens[user])

    def _administration(self) -> Write:
        rng = self.rng
        user, channel = rng.choice((*VISITORS, *GROUP_USERS[1:-1])), rng.choice(PUBLIC)
        return rng.choice(
            (
                *[SetSetting(user="", what=POLICY, value=INVITE_ONLY)] * 2,
                SetSetting(user="", what=PURPOSE, value=TEAM),
                SetSetting(
                    user="",
                    what=MAY_INVITE,
                    which=rng.choice((TEACHER, user)),
                    value=rng.choice((True, None)),
                ),
                CreateLink(
                    user="",
                    kind=LinkKind.INVITE,
                    key=_KEY,
                    for_guests=True,
                    channels=(channel,),
                    guest_until=_FUTURE,
                ),
                *[SetSetting(user="", what=GUEST, which=user, value=rng.choice((True, True, True, None)))]
                * 2,
                SetSetting(user="", what=GUEST_UNTIL, which=user, value=rng.choice((_PAST, _FUTURE, None))),
                SetSetting(user="", what=ROLE, channel=channel, which=user, value=rng.choice((MEMBER, None))),
                SetSetting(user="", what=PRIVATE, channel=PUBLIC[1], value=rng.choice((True, None, None))),
                SetSetting(user="", what=JOINING, value=rng.choice((True, True, True, None))),
                SetSetting(
                    user="", what=FOR_EVERYBODY, channel=channel, value=rng.choice((True, None, None))
                ),
            )
        )

    def _attempt(self, user: str) -> Write | Query:
        rng, level, channel = self.rng, self._level(), self.rng.choice((*PUBLIC, SPACES[0]))
        others = tuple(rng.sample((*VISITORS, *GROUP_USERS), 2))
        attempts: tuple[Write | Query, ...] = (
            *[Publish(user, channel, f"{MARK}{rng.getrandbits(32):08x}")] * 3,
            *[ListChanges(level, user, self._cursor)] * 2,
            CreateChannel(user, rng.choice(PUBLIC)),
            Send(user, others[0], "oi"),
            OpenGroup(user, others),
            PinPost(user, channel, 1),
            *[SetRoles(user, channel, members=(rng.choice((user, user, others[0])),))] * 2,
            SetSetting(user, ROLE, channel, user),
            SetSetting(user, NOTIFY, which=channel, value=rng.choice((NOTIFY_ALL, NOTIFY_NONE))),
            SetSetting(user, TOPIC, channel, value="assunto"),
            History(level, PageQuery(StreamKind.CHANNEL, channel, None, None, None, 20)),
            ShowSettings(level, user, rng.choice((channel, ""))),
            rng.choice((ListUsers, ListChannels, ListPeople))(level),
        )
        return rng.choice(attempts)

    def _note_conversation(self, call: Call) -> None:
        super()._note_conversation(call)
        if isinstance(call.outcome, Refusal) and call.outcome.reason in _EVENTS:
            self._cluster.count_event(_EVENTS[call.outcome.reason])
        elif isinstance(call.outcome, LoggedIn) and getattr(call.request, "invite", None) == _KEY:
            self._cluster.count_event("guest_link_used")
