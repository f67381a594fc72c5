"""Tests that the model and the state machine agree on who is a guest, and on what guests may write."""

from bulletin.core.board.access.links import LinkKind
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.handlers.accounts import CREATE_CHANNEL, ChannelKind
from bulletin.core.board.handlers.group_conversations import OPEN_GROUP, GroupMembers
from bulletin.core.board.handlers.marks import PIN, REACT, Pin, Reaction
from bulletin.core.board.handlers.posts import PUBLISH, SEND
from bulletin.core.board.handlers.setting_changes import draft_change
from bulletin.core.board.handlers.trash import RESTORE, TRASH, TrashScope
from bulletin.core.board.handlers.webhooks import CHANGE_WEBHOOK, WebhookChange
from bulletin.core.errors import Reason
from bulletin.core.operations.people import CreateLink
from bulletin.core.operations.spaces import AddSpaceChannel, CreateSpace, JoinSpace, SetRoles, SpaceChannel
from tests.linearizability.comparison_case import ComparisonCase, first_login

MEMBERS, NEWCOMERS = ("ana", "bia", "caio", "dora"), ("edu", "fabi", "gil")


def random_writes(rng):
    """Yield the user, the authentication and the draft of each write."""
    yield from map(first_login, MEMBERS)
    yield "", AuthMethod.ADMINISTRATOR, draft_change("finalidade", "", "", "equipe")
    yield "", AuthMethod.ADMINISTRATOR, draft_change("politica", "", "", "convite")
    for _ in range(600):
        user, other, third = rng.sample(MEMBERS + NEWCOMERS, 3)
        channel, flag, until = rng.choice("abcd"), rng.choice((True, None)), rng.choice((1.0, 1e10, 1e10))
        role = draft_change("papel", channel, other, rng.choice(("dono", "membro", None)))
        invitation = CreateLink(
            user="",
            kind=LinkKind.INVITE,
            key="g" * 22,
            for_guests=True,
            channels=(channel,),
            guest_until=until,
        )
        by_operator = (
            draft_change("politica", "", "", rng.choice(("contas", *["convite"] * 5))),
            *[draft_change("visitante", other, "", flag)] * 2,
            draft_change("visitante_ate", other, "", rng.choice((until, None))),
            draft_change("convida", rng.choice(MEMBERS[:2]), "", flag),
            draft_change("administrador", "", MEMBERS[0], flag),
            invitation.draft(),
            draft_change("privado", channel, "", flag),
            RESTORE.draft(channel, None),
            role,
        )
        by_member = (
            *[SEND.draft(other, None, "oi"), PUBLISH.draft(channel, None, "oi")] * 2,
            OPEN_GROUP.draft("", GroupMembers([other, third])),
            REACT.draft(channel, Reaction(False, 1, "👍", not flag)),
            PIN.draft(channel, Pin(1, not flag)),
            CHANGE_WEBHOOK.draft(channel, WebhookChange("00", "gancho" if flag else "")),
            CREATE_CHANNEL.draft(channel, ChannelKind()),
            CreateSpace(user, channel, (SpaceChannel(channel * 2),), members=(other,)).draft(),
            AddSpaceChannel(user, channel, "mais").draft(),
            SetRoles(user, channel, **{"members" if flag else "remove": (other,)}).draft(),
            CreateLink(user, LinkKind.JOIN, channel * 22, space=channel).draft(),
            JoinSpace(user, channel * 22).draft(),
            *[draft_change("privado", channel, "", flag)] * 2,
            draft_change("privado", channel, "", True, kept_guests=[other]),
            draft_change("papel", channel, user, None),
            *(draft_change(each, channel, "", flag and rng.choice("abc")) for each in ("espaco", "topico")),
            role,
        )
        roll = rng.random()
        if roll < 0.05:
            yield first_login(rng.choice(NEWCOMERS), rng.choice(("g", channel)) * 22)
        elif roll < 0.08:  # Guests would otherwise rarely own a channel.
            yield "", AuthMethod.ADMINISTRATOR, draft_change("papel", channel, user, "dono")
            closing = draft_change("privado", channel, "", True), draft_change("privado", channel, "", None)
            trashing = TRASH.draft(channel, TrashScope()), RESTORE.draft(channel, None)
            yield from ((user, user.encode(), draft) for draft in (closing if flag else trashing))
        elif roll < 0.25:
            yield "", AuthMethod.ADMINISTRATOR, rng.choice(by_operator)
        else:
            yield user, user.encode(), rng.choice(by_member)


class GuestTests(ComparisonCase):
    def test_model_refuses_the_same_writes(self):
        expected = Reason.NOT_FOR_GUESTS, Reason.GUEST_OUT_OF_REACH, Reason.GUEST_WITH_POWERS
        expected += Reason.GUEST_OPENS_CHANNEL, Reason.KEPT_GUEST_OUTSIDE
        self.assertLessEqual(
            {each.word for each in expected},
            self.compare(random_writes, range(3)),
        )
