"""A base class for tests that apply the same random writes to the model and to the state machine."""

from random import Random

import attrs
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.commands import AuthMethod, token_id
from bulletin.core.board.gates import REVISION
from bulletin.core.board.handlers.accounts import LOGIN, NewToken
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.errors import CODE_BY_WIRE_NAME
from tests.core.board.command_builders import Driver, login
from tests.equipment.linearizability.board_model import BoardModel


def first_login(user, key=""):
    token = NewToken(b"", b"verifier", user.encode().hex(), "", 1e10, token_id(key))
    return user, AuthMethod.UNAUTHENTICATED, LOGIN.draft("", token)


class ComparisonCase(SynchronousTestCase):
    def compare(self, random_writes, seeds):
        """Check that both refuse the same writes, and return the reasons of the refusals.

        A write is its user, its authentication, its draft and, if it needs them, the server's findings.
        """
        reasons = set()
        for rng in map(Random, seeds):
            driver, model = Driver(StateMachine.empty(9, 99)), BoardModel(9, 99)
            for number, (user, auth, draft, *findings) in enumerate(random_writes(rng)):
                command = attrs.evolve(
                    login(str(number), user, auth=auth, salt=rng.randbytes(16), revision=REVISION),
                    kind=draft.rule.kind,
                    target=draft.target,
                    message=draft.message,
                    payload=draft.payload.pack() if draft.payload else b"",
                    findings=findings[0].pack() if findings else b"",
                )
                answer = driver.answer(command)
                self.assertIs(
                    model.apply(command).refused, CODE_BY_WIRE_NAME.get(answer.code), (command, answer)
                )
                reasons.add(answer.reason)
        return reasons
