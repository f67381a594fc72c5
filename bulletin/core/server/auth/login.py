"""Logs users in with a password, changes passwords and issues tokens."""

from collections.abc import Callable
from hashlib import blake2b
from typing import Any, Final

import attrs

from bulletin.core.board.access.identities import is_sso_required
from bulletin.core.board.access.join_links import find_join_link
from bulletin.core.board.access.links import find_link
from bulletin.core.board.actor import Actor
from bulletin.core.board.commands import AuthMethod, invite_hash, secret_hash, token_id
from bulletin.core.board.handlers.accounts import LOGIN, NewToken, is_invited, link_of_login, login_refusal
from bulletin.core.board.handlers.joining import new_account_refusal
from bulletin.core.board.handlers.logins import END_LOGINS, Revocation, token_expiry
from bulletin.core.board.settings import INVITE, INVITE_ONLY, PASSWORD, TOKEN
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.board.text.lookalikes import imitates
from bulletin.core.clocks import CorrectedClock, Instant
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import TOKEN_DAYS_DEFAULT
from bulletin.core.operations.basics import (
    PasswordLogin,
)
from bulletin.core.operations.logins import EndLogins
from bulletin.core.operations.people import LinkLogin, ResetPassword, SetUp
from bulletin.core.operations.people_replies import guest_terms
from bulletin.core.operations.replies import LoggedIn, Result
from bulletin.core.operations.texts import normalize_secret
from bulletin.core.server.auth.invitation_codes import looks_generated
from bulletin.core.server.auth.name_claims import check_claim
from bulletin.core.server.auth.passwords import (
    ARGON2ID,
    SALT_BYTES,
    SCRYPT,
    device_key_of,
    is_device_key,
    matches_verifier,
    salt_of,
    stored_forms,
    token_of,
    verifier_of,
)
from bulletin.core.server.auth.removed_logins import is_from_removed_user
from bulletin.core.server.auth.throttle import FAILED_GUESSES_MAX, Throttle
from bulletin.core.server.features import Features, RequestContext
from bulletin.core.server.request_steps import CATCH_UP, Derive, LoginLane, Propose, Request

FAILED_INVITATIONS_MAX: Final = 100
"""A chosen invitation code is locked after this many wrong ones. A lecture hall's typing errors must not lock it."""

_NOT_PROVEN: Final = (Code.WRONG_PASSWORD, Code.TOO_MANY_TRIES)
"""These refusals depend on the account. Any other says that the server can't check a password now."""


class PasswordLogins:
    """Handles password logins: checks the password, then stores a new token through the replicated log.

    :param now: returns the current time.
    :param salt_key: a random secret from which the salts of new passwords are derived.
    :param command: returns an awaitable that proposes a command and yields its result.
    :param on_lockout: receives the name of an account that wrong passwords have just locked.
    """

    def __init__(
        self,
        time: CorrectedClock,
        now: Callable[[], Instant],
        salt_key: bytes,
        command: Callable[..., Propose],
        on_lockout: Callable[[str, Instant], None],
    ) -> None:
        self._time = time
        self._now = now
        self._salt_key = salt_key
        self._command = command
        self._on_lockout = on_lockout
        self._passwords = Throttle(FAILED_GUESSES_MAX)
        """Each known device of a user has a count of its own. All other devices share one."""
        self._invitation_codes = Throttle(FAILED_INVITATIONS_MAX)

    async def log_in(self, context: RequestContext, login: PasswordLogin) -> Result:
        request, board = context.request, context.board
        await self._turn_away_stranger(request, login, board)
        try:
            return await self._try_log_in(request, login, board)
        except Refusal as refusal:
            if refusal.code is not Code.NOT_AUTHORIZED or login.password is None:
                raise
        return await self._try_log_in(request, login, board)  # The verifier was replaced concurrently.

    async def use_link(self, context: RequestContext, operation: ResetPassword | SetUp) -> Result:
        """Log in with a setup or reset link."""
        await CATCH_UP  # This server may have become the leader just after the link was created.
        login = PasswordLogin(
            operation.user, operation.password, device=operation.device, shared=operation.shared
        )
        return await self.log_in(context, login)

    async def verify_password(self, request: Request, login: PasswordLogin, board: StateMachine) -> None:
        """Refuse unless the account exists and has this password. This issues no token."""
        # A separate count, so that visitors' guesses can't lock the only way in.
        count = "sso" if is_sso_required(board.settings, login.user) else ""
        try:
            await self._require_password(request, login, board, count)
        except Refusal as refusal:
            is_stranger = board.settings.policy == INVITE_ONLY and not self._known_device(
                request, login, board
            )
            if is_stranger and refusal.code in _NOT_PROVEN:
                raise Refusal(Code.WRONG_PASSWORD, reason=Reason.NOT_LET_IN) from None
            raise

    async def end_logins(self, context: RequestContext, operation: EndLogins) -> Result:
        """End the other logins. Unlinking needs the password, or a login left open could lock its user out."""
        request, password = context.request, operation.unlink_password
        # The state machine refuses a request without a valid token, unless it is a retry.
        if password is not None and request.auth_method is AuthMethod.TOKEN:
            login, verifier = (
                PasswordLogin(request.user, password),
                context.board.settings.get(PASSWORD, request.user) or b"",
            )
            await self._check_password(request, login, verifier, request.token, LoginLane.ACCOUNT)
        revocation = Revocation(operation.revokes, list(operation.kept), unlinks=password is not None)
        return await context.propose(END_LOGINS.draft("", revocation))

    async def _turn_away_stranger(self, request: Request, login: PasswordLogin, board: StateMachine) -> None:
        """On an invite-only board, refuse a login that has no link, invitation, known device or right password.

        The refusal depends only on the invitation, so it reveals neither a name nor a lockout.
        """
        if request.auth_method is AuthMethod.ADMINISTRATOR or isinstance(request.operation, LinkLogin):
            return
        if board.settings.policy != INVITE_ONLY or self._known_device(request, login, board):
            return
        if is_from_removed_user(board.settings, request):
            return
        await CATCH_UP  # This server may lack the invitation, or the effect of an earlier attempt.
        if board.settings.policy != INVITE_ONLY:
            return
        uninvited = self.check_invitation(request, "", login.invite, board)
        if uninvited and not await self._has_right_password(
            request, _for_meant_account(request, login), board
        ):
            raise uninvited if login.invite else Refusal(Code.WRONG_PASSWORD, reason=Reason.NOT_LET_IN)

    async def _require_password(
        self, request: Request, login: PasswordLogin, board: StateMachine, count: str = ""
    ) -> None:
        """Refuse unless a login has its account's password.

        :param count: names the count of guesses that applies to an unknown device.
        """
        verifier = board.settings.get(PASSWORD, login.user)
        if verifier is None or login.password is None or board.settings.bots.owner_of(login.user):
            raise Refusal(Code.WRONG_PASSWORD)
        device = self._known_device(request, login, board)
        lane = LoginLane.KNOWN_DEVICE if device else LoginLane.ACCOUNT
        await self._check_password(request, login, verifier, device or count, lane)

    async def _has_right_password(self, request: Request, login: PasswordLogin, board: StateMachine) -> bool:
        try:
            await self._require_password(request, login, board)
        except Refusal as refusal:
            if refusal.code not in _NOT_PROVEN:
                raise
            return False
        return True

    async def _tell_of_removal(self, request: Request, login: PasswordLogin, board: StateMachine) -> None:
        """Refuse with the reason if a login has a removed user's password. Anybody else may be a namesake."""
        meant = _for_meant_account(request, login)
        is_removed = board.settings.users.is_banned(meant.user)
        if is_removed and await self._has_right_password(request, meant, board):
            raise Refusal(Code.USER_REMOVED, "user", Reason.REMOVED_FROM_BOARD)

    async def _keep_name_from_guest(
        self, request: Request, login: PasswordLogin, board: StateMachine, refusal: Refusal
    ) -> None:
        """With a link for guests, require a user's password before suggesting a name unlike the typed one."""
        if refusal.similar is None or imitates(login.user, refusal.similar):
            return
        if guest_terms(board, invite_hash_for(login.invite, board)) is None:
            return
        if not board.settings.users.has_password(refusal.similar):
            raise Refusal(Code.NAME_IN_USE, "user", Reason.NAME_NEEDS_RESET_LINK)
        await self._require_password(request, _for_meant_account(request, login), board)

    def _link_fields(self, request: Request, board: StateMachine) -> tuple[dict[str, Any], bool]:
        """Return the fields of `NewToken` that describe a request's link, and whether it resets the password now.

        :raises Refusal: the link is not valid. The state machine checks it again, but this saves a key derivation.
        """
        operation = request.operation
        if not isinstance(operation, LinkLogin):
            return {}, False
        attempt = secret_hash(f"{operation.user}\n{request.retry_id}".encode())
        fields: dict[str, Any] = {"link": token_id(operation.key), "request": attempt}
        if isinstance(operation, SetUp):
            optional = (operation.channel_policy,) if operation.channel_policy else ()
            fields["setup"] = (operation.board_name, operation.policy, operation.channel, *optional)
            fields["setup_settings"] = operation.further_settings()
            fields["revokes_webhooks"] = operation.revokes_webhooks
            fields["removed_accounts"] = operation.removed_accounts or 0
        actor = Actor(operation.user, request.auth_method, self._time.read(self._now()), 0)
        link = link_of_login(board.settings, actor, NewToken(b"", b"", "", "", 0.0, "", **fields))
        return fields, link is not None and not isinstance(operation, SetUp)

    async def _try_log_in(self, request: Request, login: PasswordLogin, board: StateMachine) -> Result:
        settings, user = board.settings, login.user
        is_local = request.auth_method is AuthMethod.ADMINISTRATOR
        link_fields, is_reset = self._link_fields(request, board)
        needs_invitation = not (is_local or link_fields)
        if (
            self._refusal_before_password(request, login, board, needs_invitation=needs_invitation)
            is not None
        ):
            await CATCH_UP  # This server may lack the invitation, or the effect of an earlier attempt.
            refusal = self._refusal_before_password(request, login, board, needs_invitation=needs_invitation)
            if refusal is not None:
                await self._tell_of_removal(request, login, board)
                await self._keep_name_from_guest(request, login, board, refusal)
                raise refusal
        if needs_invitation:
            await check_claim(board, user)
        verifier, known = settings.get(PASSWORD, user), settings.users.verifier_hash(user)
        new_password, key = login.new or login.password, b""
        rehashed_password = None
        lane = LoginLane.KNOWN_DEVICE if is_local or link_fields else LoginLane.NEW_ACCOUNT
        if is_reset:
            # A user who forgot the password may be locked out by wrong guesses.
            self._passwords.reset((user, ""))
        elif verifier is not None and (link_fields or not is_local):
            device = self._known_device(request, login, board)
            lane = LoginLane.KNOWN_DEVICE if device else LoginLane.ACCOUNT
            key, new_password = await self._check_password(request, login, verifier, device, lane)
            if login.new is None and verifier.startswith(SCRYPT):
                # The password is right. In a crowd's lane, its first key could expire before the second is ready.
                rehashed_password, lane = login.password, LoginLane.KNOWN_DEVICE
        new_verifier = b""
        if (password := new_password or rehashed_password) is not None:
            # A retried login gets the same salt, and therefore the key that is already cached.
            unique = blake2b(user.encode() + known, key=self._salt_key, digest_size=SALT_BYTES).digest()
            salt = ARGON2ID + unique
            # The token derives from the new key, because a retry may find only the new verifier.
            key = await Derive(normalize_secret(password), salt, lane)
            new_verifier = verifier_of(salt, key)
        now = self._now()
        time = self._time.read(now)
        days = login.days or TOKEN_DAYS_DEFAULT
        expires_at = token_expiry(time, days, shared=login.shared)
        token = token_of(key, request.retry_id, login.device, days, time)
        new_token = NewToken(
            known,
            b"" if rehashed_password else new_verifier,
            token_id(token),
            login.device,
            expires_at,
            invite_hash_for(login.invite, board),
            has_fixed_expiry=login.days is not None,
            rehashed_verifier=new_verifier if rehashed_password else b"",
            **link_fields,
        )
        # Bypass deduplication: a retry has a later token expiry, so it would be refused as a reused id.
        result = await self._command(request, now, LOGIN.draft("", new_token), deduplicate=False)
        assert isinstance(result, LoggedIn)
        return attrs.evolve(
            result,
            token=token,
            device_key=device_key_of(new_verifier or verifier or b"", user, token_id(token)),
        )

    def _refusal_before_password(
        self, request: Request, login: PasswordLogin, board: StateMachine, *, needs_invitation: bool
    ) -> Refusal | None:
        """Return a refusal that needs no key derivation. The state machine checks all but similar names again."""
        settings = board.settings
        finding, refusal = request.finding, login_refusal(settings, login.user)
        # The caller may now learn that a person has the name, but not that a channel or a webhook does.
        if finding is not None and finding.similar and board.has_user(finding.similar):
            return finding
        is_known = settings.users.has_password(login.user) or settings.users.is_banned(login.user)
        if is_known and not settings.users.is_erased(login.user):
            return finding or refusal
        if needs_invitation and settings.policy == INVITE_ONLY:
            uninvited = self.check_invitation(request, login.user, login.invite, board)
            if uninvited is not None:
                return uninvited
        refusal = finding or refusal
        if refusal is None and not board.has_user(login.user) and board.streams.is_at_user_limit():
            return Refusal(Code.FULL, "user", Reason.TOO_MANY_USERS)
        return refusal

    def check_invitation(
        self, request: Request, user: str, code: str | None, board: StateMachine
    ) -> Refusal | None:
        now, hashed = self._now(), invite_hash_for(code, board)
        time = self._time.read(now)
        if join_link := find_join_link(board.settings, hashed, time):
            return new_account_refusal(board, join_link, user)
        # Links and generated codes can't be guessed, so nobody can lock them.
        is_guess = (
            code is not None and not looks_generated(code) and find_link(board.settings, hashed, time) is None
        )
        if is_guess and self._invitation_codes.is_locked(INVITE, now):
            return Refusal(Code.TOO_MANY_TRIES, "convite", Reason.TOO_MANY_GUESSES)
        if is_invited(board.settings, hashed, time):
            return None
        if is_guess:
            self._invitation_codes.record_failure(INVITE, (request.retry_id, hashed), now)
        return Refusal(Code.WRONG_INVITE, "user")

    def _known_device(self, request: Request, login: PasswordLogin, board: StateMachine) -> str:
        """Return an id of the device if it proves that it has logged in before, or else an empty text."""
        verifier = board.settings.get(PASSWORD, login.user)
        if verifier and login.device_key and is_device_key(verifier, login.user, login.device_key):
            return login.device_key
        token = token_id(request.incoming.token or "")
        return token if board.settings.get(TOKEN, login.user, token) is not None else ""

    async def _check_password(
        self, request: Request, login: PasswordLogin, verifier: bytes, device: str, lane: LoginLane
    ) -> tuple[bytes, str | None]:
        """Verify a login's password. Return the key derived from it, and the new password to set.

        The new password is None if the login asks for no change, or if an earlier attempt has already made
        the change.
        """
        if login.password is None:
            raise Refusal(Code.NOT_AUTHORIZED)
        guesses: list[tuple[str, str | None]] = [(login.password, login.new)]
        if login.new is not None and login.new != login.password:
            # The new password may already be in effect if the reply to an earlier attempt was lost.
            guesses.append((login.new, None))
        secret = login.user, device
        for guess, new_password in guesses:
            for form in stored_forms(guess):
                self._require_unlocked(secret)
                try:
                    key = await Derive(form, salt_of(verifier), lane)
                except Refusal:
                    # Even an overloaded server answers the right password at once if its key is cached. Retries count once.
                    self._record_failure(secret, ("", guess))
                    raise
                self._require_unlocked(secret)  # Concurrent guesses may have used up the allowance meanwhile.
                if matches_verifier(verifier, key):
                    self._passwords.reset(secret)
                    return key, new_password
            # Somebody who mistypes the old password repeats the same new one, which is no further guess.
            attempt = request.retry_id if guess == login.password else ""
            self._record_failure(secret, (attempt, guess))
        raise Refusal(Code.WRONG_PASSWORD)

    def _record_failure(self, secret: tuple[str, str], guess: tuple[str, str]) -> None:
        now = self._now()
        was_locked = self._passwords.is_locked(secret, now)
        self._passwords.record_failure(secret, guess, now)
        if not was_locked and self._passwords.is_locked(secret, now):
            self._on_lockout(secret[0], now)

    def _require_unlocked(self, secret: tuple[str, str]) -> None:
        if self._passwords.is_locked(secret, self._now()):
            raise Refusal(Code.TOO_MANY_TRIES)

    def register(self, features: Features) -> None:
        features.handle(PasswordLogin, self.log_in)
        features.handle(ResetPassword, self.use_link)
        features.handle(SetUp, self.use_link)
        features.handle(EndLogins, self.end_logins)


def _for_meant_account(request: Request, login: PasswordLogin) -> PasswordLogin:
    """Return a login under the name of the user whose display name, or other spelling, was typed."""
    similar = request.finding.similar if request.finding is not None else None
    return attrs.evolve(login, user=similar) if similar else login


def invite_hash_for(code: str | None, board: StateMachine) -> str:
    """Return the hash of an invitation code.

    The same code can be written in several Unicode forms. If one of them matches the hash that the board has
    stored, that hash is returned.
    """
    if code is None:
        return invite_hash(None)
    hashes = [invite_hash(form) for form in stored_forms(code)]
    stored = board.settings.get(INVITE)
    return stored if stored in hashes else hashes[0]
