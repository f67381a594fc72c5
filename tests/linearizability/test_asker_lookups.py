"""Tests that the model and the state machine agree on who may look up an anonymous asker."""

from bulletin.core.board.commands import AuthMethod, Findings
from bulletin.core.board.handlers.accounts import CREATE_CHANNEL, ChannelKind
from bulletin.core.board.handlers.anonymous_posts import POST_ANONYMOUSLY, AnonymousPost
from bulletin.core.board.handlers.reports import REPORT_POST, ReportedPost
from bulletin.core.board.handlers.setting_changes import draft_change
from bulletin.core.board.text.validation import ANONYMOUS_NAME
from bulletin.core.errors import Reason
from bulletin.core.operations.anonymous import RevealAsker
from tests.linearizability.comparison_case import ComparisonCase, first_login

USERS, CHANNEL, QUESTIONS = ("ana", "bia", "caio", "dora", "edu"), "duvidas", 3


def random_writes(rng):
    """Yield a channel with anonymous questions, and then changes of roles, reports and look-ups."""
    yield from map(first_login, USERS)
    yield "ana", b"ana", CREATE_CHANNEL.draft(CHANNEL, ChannelKind())
    for setting in "fios", "anonimas":
        yield "", AuthMethod.ADMINISTRATOR, draft_change(setting, CHANNEL, "", True)
    for user in rng.sample(USERS[1:], QUESTIONS):
        yield user, user.encode(), POST_ANONYMOUSLY.draft(CHANNEL, AnonymousPost("", 0, []), "oi")
    for _ in range(100):
        user = rng.choice(USERS)
        flag = rng.choice((True, True, None))  # None removes a setting.
        seq = rng.randint(1, QUESTIONS + 1)  # The last one doesn't exist.
        by_operator = (
            draft_change("administrador", "", user, flag),
            draft_change("privado", CHANNEL, "", flag),
            draft_change("papel", CHANNEL, user, rng.choice(("moderador", "membro", None, None))),
        )
        roll = rng.random()
        if roll < 0.3:
            yield "", AuthMethod.ADMINISTRATOR, rng.choice(by_operator)
        elif roll < 0.4 and seq <= QUESTIONS:
            report = REPORT_POST.draft(CHANNEL, ReportedPost(False, seq, to_administrators=bool(flag)))
            yield user, user.encode(), report, Findings(author=ANONYMOUS_NAME, copy=("oi", 1.0, False))
        else:
            yield user, user.encode(), RevealAsker(user, CHANNEL, seq).draft()


class AskerLookupTests(ComparisonCase):
    def test_model_refuses_the_same_writes(self):
        expected = Reason.NOT_ANONYMOUS, Reason.OWN_POST
        self.assertLessEqual({each.word for each in expected}, self.compare(random_writes, range(10)))
