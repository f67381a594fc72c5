"""Tests that the model and the state machine agree on who may join a channel, and on who can then write there."""

from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.handlers.accounts import CREATE_CHANNEL, ChannelKind
from bulletin.core.board.handlers.posts import PUBLISH
from bulletin.core.board.handlers.setting_changes import draft_change
from bulletin.core.board.handlers.trash import RESTORE, TRASH, TrashScope
from bulletin.core.errors import Reason
from bulletin.core.operations.spaces import SetRoles
from tests.linearizability.comparison_case import ComparisonCase, first_login

PEOPLE = "ana", "bia", "caio", "dora", "edu"


def random_writes(rng):
    """Yield the user, the authentication and the draft of each write."""
    yield from map(first_login, PEOPLE)
    yield "", AuthMethod.ADMINISTRATOR, draft_change("politica", "", "", "convite")
    for _ in range(1000):
        user, other = rng.sample(PEOPLE, 2)
        channel, flag, rarely = rng.choice("abc"), rng.choice((True, None)), rng.choice((True, None, None))
        by_operator = (
            draft_change("adesao", "", "", rng.choice((True, True, None))),
            draft_change("politica", "", "", rng.choice(("contas", *["convite"] * 5))),
            draft_change("contato", "", "", rarely and "professores"),
            draft_change("para_todos", channel, "", rarely),
            *[draft_change("visitante", other, "", rarely)] * 3,
            *[draft_change("privado", channel, "", rarely)] * 2,
            draft_change("silenciado", channel, other, rarely and 600),
            draft_change("papel", channel, other, rng.choice(("dono", "moderador", None))),
            TRASH.draft(channel, TrashScope()),
            *[RESTORE.draft(channel, None)] * 3,
        )
        by_member = (
            *[SetRoles(user, channel, members=(user,)).draft()] * 2,
            SetRoles(user, channel, members=(other,)).draft(),
            SetRoles(user, channel, members=(user, other)).draft(),
            SetRoles(user, channel, owners=(user,)).draft(),
            draft_change("papel", channel, rng.choice((user, other)), None),
            draft_change("para_todos", channel, "", flag),
            draft_change("bloqueado", user, other, rarely),
            CREATE_CHANNEL.draft(channel, ChannelKind()),
            *[PUBLISH.draft(channel, None, "oi")] * 4,
        )
        if rng.random() < 0.3:
            yield "", AuthMethod.ADMINISTRATOR, rng.choice(by_operator)
        else:
            yield user, user.encode(), rng.choice(by_member)


class JoiningTests(ComparisonCase):
    def test_model_refuses_the_same_writes(self):
        self.assertIn(Reason.NOT_FOR_GUESTS.word, self.compare(random_writes, range(3)))
