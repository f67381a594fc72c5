"""Logs users in with a password, changes passwords and issues tokens."""

from collections.abc import Callable
from hashlib import blake2b
from typing import Final

import attrs

from bulletin.core.board.commands import (
    Entrance,
    Kind,
    Proof,
    invite_hash,
    token_id,
)
from bulletin.core.board.settings import INVITE, PASSWORD
from bulletin.core.board.state_machine import Board
from bulletin.core.clocks import CorrectedClock, Instant
from bulletin.core.errors import Code, Refusal
from bulletin.core.server.passwords import (
    SALT_BYTES,
    Tries,
    fits,
    forms,
    prepared,
    salt_in,
    token_of,
    verifier_of,
)
from bulletin.core.server.steps import Derive, Propose, Request
from bulletin.core.wire.replies import LoggedIn, Result
from bulletin.core.wire.requests import (
    Enter,
)

DAY: Final = 86_400.0


class PasswordLogins:
    """Runs the steps of password logins.

    :param now: returns the current time.
    :param salt_key: a random secret from which the salts of new passwords are derived.
    :param command: builds the step that proposes a command.
    """

    def __init__(
        self,
        time: CorrectedClock,
        now: Callable[[], Instant],
        salt_key: bytes,
        command: Callable[..., Propose],
    ) -> None:
        self._time = time
        self._now = now
        self._salt_key = salt_key
        self._command = command
        self._tries = Tries()

    async def log_in(self, request: Request, asked: Enter, board: Board) -> Result:
        try:
            return await self._try_to_enter(request, asked, board)
        except Refusal as refused:
            if refused.code is not Code.NOT_AUTHORIZED or asked.password is None:
                raise
        return await self._try_to_enter(request, asked, board)  # the password was changed at the same moment

    async def _try_to_enter(self, request: Request, asked: Enter, board: Board) -> Result:
        settings, user = board.settings, asked.user
        verifier, known = settings.get(PASSWORD, user), settings.known_password(user)
        new, key = asked.new or asked.password, b""
        if request.proof is not Proof.ADMINISTRATOR:
            if self._tries.wait(user, self._now()):
                raise Refusal(Code.TOO_MANY_TRIES)
            if verifier is not None:
                key, new = await self._unlock(request, asked, verifier)
        changed = b""
        if new is not None:
            # If the same login is sent again, it gets the same salt, and so the key that was already derived.
            salt = blake2b(user.encode() + known, key=self._salt_key, digest_size=SALT_BYTES).digest()
            key = await Derive(prepared(new), salt)
            changed = verifier_of(salt, key)
        now = self._now()
        time = self._time.read(now)
        until = time + asked.days * DAY
        id_ = request.incoming.heading.id or request.id.hex()
        token = token_of(key, id_, asked.device, asked.days, time)
        entrance = Entrance(
            known, changed, token_id(token), asked.device, until, _invite(asked.invite, board)
        )
        # With the request's id, the board would refuse a repeated login as a different request, since its token expires later.
        result = await self._command(request, now, Kind.LOGIN, detail=entrance, repeats=False)
        assert isinstance(result, LoggedIn)
        return attrs.evolve(result, token=token)

    async def _unlock(self, request: Request, asked: Enter, verifier: bytes) -> tuple[bytes, str | None]:
        """The key of the right password, and the new password to set."""
        if asked.password is None:
            raise Refusal(Code.NOT_AUTHORIZED)
        guesses: list[tuple[str, str | None]] = [(form, asked.new) for form in forms(asked.password)]
        if asked.new not in (None, asked.password):
            # The new one may be in force already, if the answer to an earlier sending was lost.
            guesses += [(form, None) for form in forms(asked.new)]
        for guess, new in guesses:
            key = await Derive(guess, salt_in(verifier))
            if fits(verifier, key):
                self._tries.right(asked.user)
                return key, new
        self._tries.wrong(asked.user, (request.incoming.heading.id, asked.password), self._now())
        raise Refusal(Code.WRONG_PASSWORD)


def _invite(code: str | None, board: Board) -> str:
    """The hash of an invitation code, in the form in which the board has it."""
    if code is None:
        return invite_hash(None)
    hashes = [invite_hash(form) for form in forms(code)]
    stored = board.settings.get(INVITE)
    return stored if stored in hashes else hashes[0]
