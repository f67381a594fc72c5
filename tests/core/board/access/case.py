"""A base class for tests of the access rules alone, on settings that the test writes directly."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.actor import Actor
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.gates import REVISION
from bulletin.core.board.model import StreamKind
from bulletin.core.board.rows import StoredState
from bulletin.core.board.settings import (
    ADMINISTRATOR,
    BOT,
    MAY_INVITE,
    MEMBER,
    MODERATOR,
    OWNER,
    PASSWORD,
    PRIVATE,
    ROLE,
    SPACE,
)
from bulletin.core.board.state import BoardState

ROOT, TEACHER, ASSISTANT, PUPIL, OUTSIDER, ROBOT = "Raiz", "Ana Luz", "Ana", "Zé", "Zé Fora", "robô do Zé"
CLASS, FORUM = "Cálculo", "Cálculo II"
NOW = 1_700_000_000.0


def actor(user, auth=AuthMethod.TOKEN, *, time=NOW, clock=1, revision=REVISION):
    return Actor(user, auth, time, clock, revision)


class AccessCase(SynchronousTestCase):
    """The space `CLASS` has the second channel `FORUM`, an owner, a moderator, and a member with a bot."""

    def setUp(self):
        self.board = BoardState(StoredState.empty(100, 100))
        self.settings = settings = self.board.settings
        for user in ROOT, TEACHER, ASSISTANT, PUPIL, OUTSIDER, ROBOT:
            self.board.create_stream(StreamKind.INBOX, user, 1)
            settings.set(PASSWORD, user, "", b"\2verifier")
        settings.set(ADMINISTRATOR, "", ROOT, True)
        settings.set(MAY_INVITE, TEACHER, "", True)
        settings.set(BOT, ROBOT, "", PUPIL)
        for channel in CLASS, FORUM:
            self.board.create_stream(StreamKind.CHANNEL, channel, 1)
            settings.set(PRIVATE, channel, "", True)
            settings.set(SPACE, channel, "", CLASS)
        for user, role in (TEACHER, OWNER), (ASSISTANT, MODERATOR), (PUPIL, MEMBER):
            settings.set(ROLE, CLASS, user, role)
        settings.added_or_removed.clear()
