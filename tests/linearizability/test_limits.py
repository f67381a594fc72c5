"""Tests that the model and the state machine agree on the board's limits, which few simulated runs reach."""

from random import Random

import attrs
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.batches import BATCH_COST
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.content.attachments import blob_hash, references_to
from bulletin.core.board.gates import REVISION
from bulletin.core.board.handlers.accounts import LOGIN, NewToken
from bulletin.core.board.handlers.channel_deletion import DELETE_BATCH, DeletionBatch
from bulletin.core.board.handlers.group_conversations import OPEN_GROUP, GroupMembers
from bulletin.core.board.handlers.setting_changes import draft_change
from bulletin.core.board.handlers.uploads import UPLOAD, UploadPiece
from bulletin.core.board.settings import ARCHIVED, CHANNEL_LIMIT, FILE_LIMIT, GROUP_LIMIT, REMOVED
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.errors import CODE_BY_WIRE_NAME
from bulletin.core.operations.basics import CreateChannel
from tests.core.board.command_builders import Driver, login
from tests.equipment.linearizability.board_model import BoardModel

USERS = ("ana", "bia", "caio", "dora", "edu")


def random_writes(rng):
    """Yield the user, the authentication and the draft of each write."""
    for user in USERS:
        token = NewToken(b"", b"verifier", user.encode().hex(), "", 1e10, "")
        yield user, AuthMethod.UNAUTHENTICATED, LOGIN.draft("", token)
    member, operator = ("ana", b"ana"), ("", AuthMethod.ADMINISTRATOR)
    for _ in range(500):
        channel, limit = rng.choice("abcde"), rng.choice((CHANNEL_LIMIT, GROUP_LIMIT, FILE_LIMIT))
        yield rng.choice(
            (
                (*member, CreateChannel("ana", channel).draft()),
                (*member, OPEN_GROUP.draft("", GroupMembers(rng.sample(USERS[1:], 2)))),
                (
                    *member,
                    UPLOAD.draft(
                        rng.randbytes(16).hex(), UploadPiece(1, 1), references_to([blob_hash(b"x")])
                    ),
                ),
                (*operator, draft_change(rng.choice((ARCHIVED, ARCHIVED, REMOVED)), channel, "", True)),
                (*operator, draft_change(ARCHIVED, channel, "", None)),
                (*operator, draft_change(limit, "", "", rng.choice((1, 2, 3, None)))),
            )
        )
        yield *operator, DELETE_BATCH.draft(channel, DeletionBatch(BATCH_COST))


class LimitTests(SynchronousTestCase):
    def test_model_refuses_the_same_writes(self):
        rng, driver, model, full = Random(1), Driver(StateMachine.empty(9, 4)), BoardModel(9, 4), set()
        for number, (user, auth, draft) in enumerate(random_writes(rng)):
            command = attrs.evolve(
                login(str(number), user, auth=auth, salt=rng.randbytes(16), revision=REVISION),
                kind=draft.rule.kind,
                target=draft.target,
                message=draft.message,
                payload=draft.payload.pack() if draft.payload else b"",
            )
            answer = driver.answer(command)
            self.assertIs(model.apply(command).refused, CODE_BY_WIRE_NAME.get(answer.code), draft)
            if answer.code == "cheio":
                full.add(answer.field)
        self.assertEqual(full, {"canal", "ajuste", "membros", "arquivo"})
