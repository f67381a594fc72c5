"""Tests that the model and the state machine agree on who may write privately."""

from bulletin.core.board.access.links import LinkKind
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.handlers.accounts import CREATE_CHANNEL, LOGIN, ChannelKind, NewToken
from bulletin.core.board.handlers.group_conversations import OPEN_GROUP, GroupMembers
from bulletin.core.board.handlers.marks import CAST_VOTE, PIN, REACT, Pin, Reaction, Vote
from bulletin.core.board.handlers.posts import PUBLISH, SEND
from bulletin.core.board.handlers.setting_changes import draft_change
from bulletin.core.board.handlers.webhooks import CHANGE_WEBHOOK, WebhookChange
from bulletin.core.errors import Reason
from bulletin.core.operations.people import CreateLink
from bulletin.core.operations.spaces import CreateSpace, JoinSpace, SetRoles, SpaceChannel
from tests.linearizability.comparison_case import ComparisonCase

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


class ContactTests(ComparisonCase):
    def test_model_refuses_the_same_writes(self):
        expected = Reason.CONTACT_RESTRICTED, Reason.NEEDS_TEACHER, Reason.TEACHERS_ONLY
        self.assertLessEqual({each.word for each in expected}, self.compare(random_writes, range(3)))
