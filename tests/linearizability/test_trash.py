"""Tests that the model and the state machine agree on the trash, in more orders than simulated runs reach."""

from random import Random

import attrs
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board import settings
from bulletin.core.board.batches import BATCH_COST
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.gates import REVISION
from bulletin.core.board.handlers.accounts import LOGIN, NewToken
from bulletin.core.board.handlers.channel_deletion import DELETE_BATCH, DeletionBatch
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.errors import CODE_BY_WIRE_NAME
from bulletin.core.operations.basics import CreateChannel, Publish
from bulletin.core.operations.settings import SetSetting
from bulletin.core.operations.spaces import AddSpaceChannel, CreateSpace, SetRoles, SpaceChannel
from bulletin.core.operations.trash import DeleteTrashed, MoveToTrash, RestoreFromTrash
from tests.core.board.command_builders import Driver, login
from tests.equipment.linearizability.board_model import BoardModel

USERS = ("ana", "bia", "root")
OPERATOR = ("", AuthMethod.ADMINISTRATOR)


def random_writes(rng, count):
    """Yield the user, the authentication and the draft of each write."""
    for user in USERS:
        token = NewToken(b"", b"verifier", user.encode().hex(), "", 1e10, "")
        yield user, AuthMethod.UNAUTHENTICATED, LOGIN.draft("", token)
    yield *OPERATOR, SetSetting(user="", what=settings.ADMINISTRATOR, which="root", value=True).draft()
    for _ in range(count):
        user, channel = rng.choice(("ana", *USERS)), rng.choice(("turma", "turma-canal", "sala"))
        flag, is_whole = rng.choice((True, None)), (channel == "turma") == (rng.random() < 0.9)
        requests = (
            CreateSpace(user, "turma", (SpaceChannel("a"), SpaceChannel("b"))),
            AddSpaceChannel(user, "turma", "b"),
            CreateChannel(user, "sala"),
            SetRoles(user, "turma", owners=("ana",)),
            Publish(user, channel, "oi"),
            MoveToTrash(user, channel, is_whole),
            RestoreFromTrash(user, channel),
            DeleteTrashed(user, channel),
            SetSetting(user, rng.choice((settings.REMOVED, settings.PRIVATE)), channel, value=flag),
            SetSetting(user, settings.ARCHIVED, channel, value=flag, whole_space=is_whole),
            SetSetting(user, settings.SPACE, "sala", value=flag and "turma"),
            SetSetting(user, settings.MUTED, channel, "ana", 60 if rng.random() < 0.2 else None),
            SetSetting(user, settings.CHANNEL_LIMIT, value=rng.choice((1, None, None))),
        )
        yield user, user.encode(), rng.choice(requests).draft()
        if rng.random() < 0.2:
            yield *OPERATOR, DELETE_BATCH.draft(channel, DeletionBatch(BATCH_COST))


class TrashTests(SynchronousTestCase):
    def test_model_refuses_the_same_writes(self):
        rng, driver, model, reasons = Random(1), Driver(StateMachine.empty(9, 9)), BoardModel(9, 9), set()
        for number, (user, auth, draft) in enumerate(random_writes(rng, 1500)):
            command = attrs.evolve(
                login(str(number), user, auth=auth, revision=REVISION),
                kind=draft.rule.kind,
                target=draft.target,
                message=draft.message,
                payload=draft.payload.pack() if draft.payload else b"",
            )
            answer = driver.answer(command)
            self.assertIs(model.apply(command).refused, CODE_BY_WIRE_NAME.get(answer.code), (answer, command))
            reasons.add(answer.reason)
        self.assertLess(
            {"na_lixeira", "espaco_na_lixeira", "lixeira_administrador", "sendo_apagado"}, reasons
        )
