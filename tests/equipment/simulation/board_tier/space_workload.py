"""A client that runs spaces, and the check that their posts reach only members."""

import re
from collections.abc import Iterable, Sequence
from math import inf
from typing import Final

from bulletin.core.board.access.links import LinkKind
from bulletin.core.board.commands import Command, token_id
from bulletin.core.board.model import StreamKind
from bulletin.core.board.reading.history import PageQuery
from bulletin.core.board.settings import (
    ACCOUNTS,
    ARCHIVED,
    CONTACT_CLASSMATES,
    CONTACT_RULE,
    CONTACT_TEACHERS,
    MAY_INVITE,
    MEMBER,
    MODERATOR,
    MUTED,
    OWNER,
    POLICY,
    PRIVATE,
    REMOVED,
    ROLE,
    SPACE,
    TITLE,
)
from bulletin.core.errors import Reason, Refusal
from bulletin.core.operations.basics import History, PasswordLogin, Publish, Search
from bulletin.core.operations.feed import Changes, ListChanges
from bulletin.core.operations.people import CreateLink, RevokeLink
from bulletin.core.operations.replies import Noted
from bulletin.core.operations.settings import SetSetting, ShowSettings
from bulletin.core.operations.space_replies import SpaceEntered
from bulletin.core.operations.spaces import AddSpaceChannel, CreateSpace, JoinSpace, SetRoles, SpaceChannel
from bulletin.core.operations.table import Query, Write
from bulletin.core.operations.trash import DeleteTrashed, MoveToTrash, RestoreFromTrash
from tests.equipment.linearizability.board_model import BoardModel
from tests.equipment.simulation.board_tier.clients import GROUP_USERS, Call, SimulatedClient

SPACES: Final = ("Turma 7º", "Turma 7º B")
TEACHER: Final = GROUP_USERS[-1]

_CONTACT_REFUSALS: Final = (Reason.NEEDS_TEACHER, Reason.TEACHERS_ONLY)
MARK: Final = "sigilo"
_MARKED_TEXT: Final = re.compile(f"{MARK}[0-9a-f]{{8}}")


class SpaceClient(SimulatedClient):
    """Acts as a teacher, and as users who join, leave, get removed and keep trying to read."""

    _cursor = ""
    _spaces: frozenset[str] = frozenset()
    _trashed: frozenset[str] = frozenset()

    def _send_random_request(self) -> None:
        if not self._cluster.is_load_running:
            return
        rng, manages = self.rng, self.rng.random() < 0.4
        user = TEACHER if manages and rng.random() < 0.7 else rng.choice(GROUP_USERS)
        space = rng.choice(SPACES)
        channel = space + rng.choice(("", "-canal", "-canal", "-canal-2"))
        invited_to = rng.choice((*SPACES, *[space] * 8))  # at times the other space
        key = f"{SPACES.index(invited_to):_<22}{rng.randrange(2)}"
        if user not in self._tokens or rng.random() < 0.03:
            name = f"aluno{rng.randrange(5)}" if user in self._tokens else user
            self.ask(PasswordLogin(name, f"senha de {name}", invite=key), None, self._schedule_request)
            return
        if rng.random() < 0.02:
            permission = SetSetting(user="", what=MAY_INVITE, which=TEACHER, value=rng.choice((True, None)))
            self.administer(rng.choice(self._cluster.servers), permission)
        if rng.random() < 0.03:
            self._change_contact_rule()
        request = (self._management if manages else self._participation)(user, space, channel, key)
        self.ask(request, None, self._schedule_request, user, self._tokens[user])

    def _change_contact_rule(self) -> None:
        """Restrict contact, or more often lift that, since it shuts out the clients without a password."""
        rule = self.rng.choice((CONTACT_CLASSMATES, CONTACT_TEACHERS, *[None] * 4))
        server = self.rng.choice(self._cluster.servers)
        changes = [
            SetSetting(user="", what=CONTACT_RULE, value=rule),
            SetSetting(user="", what=POLICY, value=rule and ACCOUNTS),
        ]
        for change in reversed(changes) if rule else changes:  # A restriction excludes the open policy.
            self.administer(server, change)

    def _management(self, user: str, space: str, channel: str, key: str) -> Write:
        rng = self.rng
        one, other = rng.sample(GROUP_USERS[:-1], 2)
        if space not in self._spaces or rng.random() < 0.05:
            channels = SpaceChannel("a", "announcements"), SpaceChannel("b")
            return CreateSpace(user, space, channels, members=(one,) * rng.randrange(2))
        if self._trashed and rng.random() < 0.5:  # Soon, since little else succeeds in the trash.
            ending = RestoreFromTrash if rng.random() < 0.7 else DeleteTrashed
            return ending(user, rng.choice(sorted(self._trashed)))
        role, archived = rng.choice((OWNER, MODERATOR, MEMBER, None)), rng.choice((True, None, None))
        return rng.choice(
            (
                *[SetRoles(user, space, members=(one,), remove=(other,))] * 2,
                *[CreateLink(user, LinkKind.JOIN, key, space=space, replaces=rng.random() < 0.3)] * 2,
                RevokeLink(user, token_id(key), space),
                AddSpaceChannel(user, space, "c"),
                MoveToTrash(user, channel, whole_space=channel == space),
                rng.choice((MoveToTrash(user, space, whole_space=True), RestoreFromTrash(user, channel))),
                *(SetSetting(user, ROLE, place, one, role) for place in (space, channel)),
                SetSetting(user, MUTED, channel, one, rng.choice((0.5, None))),
                *[SetSetting(user, SPACE, channel, value=rng.choice((*SPACES, space, channel, None)))] * 2,
                SetSetting(user, TITLE, channel, value=rng.choice("abcd")),
                rng.choice(
                    (
                        SetSetting(user, ARCHIVED, space, value=archived, whole_space=True),
                        SetSetting(user, ARCHIVED, channel, value=archived),
                    )
                ),
                SetSetting(user, *rng.choice(((PRIVATE, channel, "", None), (REMOVED, channel, "", True)))),
            )
        )

    def _participation(self, user: str, space: str, channel: str, key: str) -> Write | Query:
        rng, level = self.rng, self._level()
        if rng.random() < 0.05:  # The simulated store builds its whole index for this.
            return Search(level, user, MARK, None, None, 50)
        requests: tuple[Write | Query, ...] = (
            *[Publish(user, channel, f"{MARK}{rng.getrandbits(32):08x}")] * 3,
            JoinSpace(user, key),
            History(level, PageQuery(StreamKind.CHANNEL, channel, None, None, None, 20)),
            ShowSettings(level, user, rng.choice((channel, space, ""))),
            ListChanges(level, user, self._cursor),
        )
        return rng.choice(requests)

    def _note_conversation(self, call: Call) -> None:
        if isinstance(call.outcome, Refusal) and call.outcome.reason in _CONTACT_REFUSALS:
            self._cluster.count_event("contact_refused")
        if isinstance(call.outcome, Changes):
            self._cursor = call.outcome.cursor
        elif isinstance(call.request, MoveToTrash) and isinstance(call.outcome, Noted):
            self._trashed |= {call.request.channel}
        elif isinstance(call.request, RestoreFromTrash | DeleteTrashed) and call.request.user == TEACHER:
            self._trashed -= {call.request.channel}
            if isinstance(call.outcome, Noted):
                is_deleted = isinstance(call.request, DeleteTrashed)
                self._spaces -= {call.request.channel} if is_deleted else set()
                self._cluster.count_event("trashed_deleted" if is_deleted else "trashed_restored")
        elif isinstance(call.outcome, SpaceEntered):
            self._spaces |= {call.outcome.space}
            if isinstance(call.request, JoinSpace) and not call.outcome.existing:
                self._cluster.count_event("space_joined")


def check_no_post_leaked(
    model: BoardModel, log: Iterable[tuple[float, Command]], calls: Sequence[Call]
) -> None:
    """Check that whoever got a `SpaceClient`'s post had access at some time between the post and the reply.

    :param model: an empty one.
    :param log: each command, with the time at which a server first applied it.
    """
    readers = {call.reader for call in calls}
    withheld: dict[tuple[str, str], list[str]] = {}
    readable_since: dict[tuple[str, str], float] = {}
    for time, command in log:
        if not model.apply(command).refused and _MARKED_TEXT.fullmatch(command.message):
            for reader in readers:
                withheld.setdefault((reader, command.target), []).append(command.message)
        for reader, channel in list(withheld):
            if model.accounts.get("removido", channel):
                del withheld[reader, channel]
            elif model.accounts.can_read_channel(reader, channel):
                for text in withheld.pop((reader, channel)):
                    readable_since.setdefault((reader, text), time)
    for call in calls:
        for text in _MARKED_TEXT.findall(repr(call.outcome)):
            assert readable_since.get((call.reader, text), inf) <= call.returned, (
                f"S20: a {type(call.request).__name__} showed a space's post to the outsider {call.reader!r}"
            )
