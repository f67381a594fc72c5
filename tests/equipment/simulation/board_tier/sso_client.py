"""A client that logs in through a simulated provider, while the operator keeps changing the rules."""

import json
from collections.abc import Callable
from functools import partial
from typing import Final

import attrs

from bulletin.core.board.access.links import LinkKind
from bulletin.core.board.commands import token_id
from bulletin.core.board.handlers.sso import TERMINAL_DEVICE
from bulletin.core.board.identity_provider import Provider
from bulletin.core.board.settings import ACCOUNTS, BANNED, POLICY, TOKEN
from bulletin.core.operations.basics import Login, PasswordLogin
from bulletin.core.operations.people import CreateLink, ResetPassword
from bulletin.core.operations.replies import TOKEN_PREFIX, Noted
from bulletin.core.operations.settings import SetSetting
from bulletin.core.operations.sso import (
    IssueTerminalToken,
    ReleaseIdentity,
    SetProvider,
    SsoLogin,
    SsoResult,
)
from bulletin.core.operations.table import Write
from bulletin.core.server.auth.provider_keys import Claims, Verifier
from tests.equipment.simulation.board_tier.clients import SimulatedClient

STUDENTS: Final = tuple(f"estudante{number}" for number in range(2, 6))
"""The subjects, and the user names for which they compete."""

_PASSWORD: Final = "senha"  # noqa: S105 - simulated


class _UnsignedTokens:
    """Accepts plain JSON. Signatures are checked outside the core."""

    def verify(self, id_token: str, provider: Provider, nonce: str, time: float) -> Claims:  # noqa: ARG002
        claims: Claims = json.loads(id_token)
        return claims


def fetch_simulated_keys(_issuer: str, done: Callable[[Verifier | str], object]) -> None:
    done(_UnsignedTokens())


class SsoClient(SimulatedClient):
    """Creates, links, resets and removes accounts, and replays each login after its logout."""

    def _send_random_request(self) -> None:
        if not self._cluster.is_load_running:
            return
        rng, user, subject = self.rng, self.rng.choice(STUDENTS), self.rng.choice(STUDENTS)
        key = f"{user:_<22}{len(self.completed) // 40}"
        if rng.random() < 0.4:
            self.administer(rng.choice(self._cluster.servers), self._administration(user, key))
        claims = json.dumps({"sub": subject, "iat": 0, "hd": rng.choice("aab")})
        # With one device name, the oldest token is evicted first, as in the model.
        login = SsoLogin(user, claims, rng.randbytes(16).hex(), device=TERMINAL_DEVICE)
        request = rng.choice(
            (
                *[attrs.evolve(login, creates=True)] * 3,
                attrs.evolve(login, password=_PASSWORD),
                attrs.evolve(login, key=key),
                PasswordLogin(user, _PASSWORD, device=TERMINAL_DEVICE),
                ResetPassword(user, key, _PASSWORD, TERMINAL_DEVICE),
            )
        )
        self.ask(request, None, self._use_login)

    def _administration(self, user: str, key: str) -> Write:
        rng = self.rng
        provider = SetProvider(
            user="", issuer="https://login.invalid", client_id="board", label="Escola", join_rule="hd=a"
        )
        return rng.choice(
            (
                *[provider] * 3,
                attrs.evolve(provider, name_claim="sub", is_required=rng.random() < 0.5),
                attrs.evolve(provider, issuer=rng.choice(("", "https://other.invalid"))),
                SetSetting(user="", what=POLICY, value=rng.choice((ACCOUNTS, None))),
                *[SetSetting(user="", what=BANNED, which=user, value=rng.choice((True, None, None)))] * 2,
                *[CreateLink(user="", kind=LinkKind.RESET, key=key, which=user)] * 2,
                ReleaseIdentity(user="", which=user),
            )
        )

    def _use_login(self) -> None:
        """Issue a terminal token, log out, and try both that token and the same login again."""
        login, result = self.completed[-1].request, self.completed[-1].outcome
        if not (isinstance(result, SsoResult) and result.token and self.rng.random() < 0.5):
            self._schedule_request()
            return
        user, token, key = result.user, result.token, TOKEN_PREFIX + self.rng.randbytes(16).hex()

        def replay() -> None:
            done: Callable[[], object] = self._schedule_request
            if isinstance(self.completed[-1].outcome, Noted):
                self._cluster.count_event("sso_replayed")
                # A success would be ordered before its own call, which the checker reports.
                done = partial(self.ask, login, None, done)
            self.ask(Login(user), None, done, user, key)

        log_out = partial(
            self.ask, SetSetting(user, TOKEN, which=token_id(token), value=None), None, replay, user, token
        )
        self.ask(IssueTerminalToken(user, key), None, log_out, user, token)
