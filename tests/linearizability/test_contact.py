"""Tests that the model and the state machine agree on who may write privately."""

from random import Random

import attrs
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.access.links import LinkKind
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.gates import REVISION
from bulletin.core.board.handlers.accounts import CREATE_CHANNEL, LOGIN, ChannelKind, NewToken
from bulletin.core.board.handlers.group_conversations import OPEN_GROUP, GroupMembers
from bulletin.core.board.handlers.marks import CAST_VOTE, PIN, REACT, Pin, Reaction, Vote
from bulletin.core.board.handlers.posts import PUBLISH, SEND
from bulletin.core.board.handlers.setting_changes import draft_change
from bulletin.core.board.handlers.webhooks import CHANGE_WEBHOOK, WebhookChange
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.errors import CODE_BY_WIRE_NAME, Reason
from bulletin.core.operations.people import CreateLink
from bulletin.core.operations.spaces import CreateSpace, JoinSpace, SetRoles, SpaceChannel
from tests.core.board.command_builders import Driver, login
from tests.equipment.linearizability.board_model import BoardModel

USERS = ("ana", "bia", "caio", "dora", "edu")


def random_writes(rng):
    """Yield the user, the authentication and the draft of each write."""
    for user in USERS:
        token = NewToken(b"", b"verifier", user.encode().hex(), "", 1e10, "")
        yield user, AuthMethod.UNAUTHENTICATED, LOGIN.draft("", token)
    for _ in range(500):
        (user, other, third), channel, flag = (
            rng.sample(USERS, 3),
            rng.choice("abc"),
            rng.choice((True, None)),
        )
        role = draft_change("papel", channel, other, rng.choice(("dono", "dono", "membro", None)))
        by_operator = (
            draft_change("contato", "", "", rng.choice(("todos", "colegas", "professores"))),
            draft_change("politica", "", "", rng.choice(("contas", "contas", None))),
            draft_change("convida", rng.choice(USERS[:2]), "", flag),
            role,
        )
        by_member = (
            *[SEND.draft(other, None, "oi"), PUBLISH.draft(channel, None, "oi")] * 3,
            OPEN_GROUP.draft("", GroupMembers([other, third])),
            REACT.draft(channel, Reaction(False, 1, "👍", not flag)),
            PIN.draft(channel, Pin(1, not flag)),
            CAST_VOTE.draft(channel, Vote(1, [1] if flag else [])),
            CHANGE_WEBHOOK.draft(channel, WebhookChange("00", "gancho" if flag else "")),
            CREATE_CHANNEL.draft(channel, ChannelKind(private=bool(flag))),
            CreateSpace(user, channel, (SpaceChannel(channel * 2),), members=(other, third)).draft(),
            SetRoles(user, channel, **{"members" if flag else "remove": (other,)}).draft(),
            CreateLink(user, LinkKind.JOIN, channel * 22, space=channel).draft(),
            JoinSpace(user, channel * 22).draft(),
            *(draft_change(setting, channel, "", flag) for setting in ("aprovado", "privado", "arquivado")),
            *(draft_change(each, channel, "", flag and rng.choice("abc")) for each in ("espaco", "topico")),
            role,
        )
        if rng.random() < 0.2:
            yield "", AuthMethod.ADMINISTRATOR, rng.choice(by_operator)
        else:
            yield user, user.encode(), rng.choice(by_member)


class ContactTests(SynchronousTestCase):
    def compare(self, seed):
        """Return the reasons of the refusals."""
        rng, driver, model = Random(seed), Driver(StateMachine.empty(9, 99)), BoardModel(9, 99)
        reasons = set()
        for number, (user, auth, draft) in enumerate(random_writes(rng)):
            command = attrs.evolve(
                login(str(number), user, auth=auth, salt=rng.randbytes(16), revision=REVISION),
                kind=draft.rule.kind,
                target=draft.target,
                message=draft.message,
                payload=draft.payload.pack() if draft.payload else b"",
            )
            answer = driver.answer(command)
            self.assertIs(model.apply(command).refused, CODE_BY_WIRE_NAME.get(answer.code), (command, answer))
            reasons.add(answer.reason)
        return reasons

    def test_model_refuses_the_same_writes(self):
        expected = Reason.CONTACT_RESTRICTED, Reason.NEEDS_TEACHER, Reason.TEACHERS_ONLY
        self.assertLessEqual({each.word for each in expected}, set().union(*map(self.compare, range(3))))
