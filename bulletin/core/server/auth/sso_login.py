"""Logs users in with an ID token of the OpenID Connect provider.

The web role is an ordinary client, so the server verifies the token itself. The request must also have the
secret behind the token's nonce, which makes a leaked token useless. The state machine refuses a replay.
"""

from collections.abc import Callable
from functools import partial

import attrs

from bulletin.core.board.access.identities import (
    UNUSABLE_VERIFIER_PREFIX,
    account_of_identity,
    identity_hash,
    latest_account,
)
from bulletin.core.board.access.join_links import find_join_link
from bulletin.core.board.access.links import LinkKind, find_link
from bulletin.core.board.actor import Actor
from bulletin.core.board.commands import token_id
from bulletin.core.board.handlers.accounts import NewToken, link_of_login
from bulletin.core.board.handlers.logins import token_expiry
from bulletin.core.board.handlers.sso import SSO_LOGIN, IdentityLogin
from bulletin.core.board.identity_provider import Provider
from bulletin.core.board.settings import INVITE_ONLY, MAY_INVITE
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.input_checks.chosen_text import check_label
from bulletin.core.languages import ENGLISH
from bulletin.core.operations.basics import PasswordLogin
from bulletin.core.operations.replies import TOKEN_PREFIX
from bulletin.core.operations.sso import SsoLogin, SsoResult, derive
from bulletin.core.server.auth.login import PasswordLogins, invite_hash_for
from bulletin.core.server.auth.provider_keys import Claims, ProviderKeys
from bulletin.core.server.auth.sso_claims import (
    check_fresh_login,
    claim_problems,
    claimed_address,
    claimed_name,
    colliding_account,
    display_name_refusal,
    fixed_user_name,
    flattened,
    matches_join_rule,
    suggest_name,
    user_name_refusal,
)
from bulletin.core.server.features import Features, RequestContext
from bulletin.core.server.reporting.notices import Notices
from bulletin.core.server.request_steps import CATCH_UP, Propose


class SsoLogins:
    """Handles logins through the provider, which may also create an account or link an existing one.

    :param passwords: checks passwords and invitation codes, under the same throttles as for other logins.
    :param command: returns an awaitable that proposes a command and yields its result.
    """

    def __init__(
        self, keys: ProviderKeys, passwords: PasswordLogins, command: Callable[..., Propose], notices: Notices
    ) -> None:
        self._keys, self._passwords, self._command, self._notices = keys, passwords, command, notices

    async def log_in(self, context: RequestContext, login: SsoLogin) -> SsoResult:
        await CATCH_UP  # A new leader may lack the effect of an earlier attempt.
        settings, provider = context.board.settings, context.board.settings.logins.provider
        if provider is None:
            raise Refusal(Code.FORBIDDEN, reason=Reason.SSO_OFF)
        if refusal := check_label(login.device, "aparelho"):
            raise refusal
        nonce = derive(login.secret, "nonce")
        claims = flattened(self._keys.verify(login.id_token, provider, nonce, context.time()))
        # With a name claim, a link gives the account the identity's place in the registrar's lists.
        needs_new_session = login.shared or login.key or (login.password and provider.name_claim)
        if needs_new_session:
            self._require_fresh_login(context, claims)
        holder = account_of_identity(settings, identity_hash(provider, claims["sub"]))
        # Only the name claim matters at later logins.
        for problem in claim_problems(provider._replace(join_rule="") if holder else provider, claims):
            text = f"An ID token {problem}. Its claims are {sorted(claims)!r:.1000}."
            self._notices.add_rate_limited(problem, text, context.now())
        if login.password or login.key:
            if not login.user:
                raise Refusal(Code.INVALID_FIELD, "user", Reason.MISSING)
            # Otherwise an old password and a private account at the provider would skip the second factor.
            needs_admission = provider.join_rule and not (holder or login.key)
            if needs_admission and not matches_join_rule(provider, claims):
                raise Refusal(Code.FORBIDDEN, "id_token", Reason.SSO_NOT_ADMITTED)
            login = attrs.evolve(login, creates=False)
        elif holder:
            login = attrs.evolve(login, user=holder, creates=False)
        elif login.creates:
            login = attrs.evolve(login, user=self._new_user_name(context, login, provider, claims))
        else:
            return self._offer_account(context, login, provider, claims)
        return await self._issue_token(context, login, provider, claims)

    def _require_fresh_login(self, context: RequestContext, claims: Claims) -> None:
        if claims.get("auth_time") == 0:
            text = "The provider sends auth_time 0, so shared computers and reset links cannot use it."
            self._notices.add_rate_limited("auth_time", text, context.now())
        check_fresh_login(claims)

    async def _issue_token(
        self, context: RequestContext, login: SsoLogin, provider: Provider, claims: Claims
    ) -> SsoResult:
        request, board, user = context.request, context.board, login.user
        request.operation = login  # The command takes its user from there.
        verifier_hash = board.settings.users.verifier_hash(user)  # The state machine refuses if it changes.
        if login.password:
            attempt = PasswordLogin(user, login.password, device_key=login.device_key)
            await self._passwords.verify_password(request, attempt, board)
        # A retry gets the same token, but a later login with the same secret revives none.
        seed, nonce = f"{login.secret}\n{user}\n{claims['iat']}", derive(login.secret, "nonce")
        token = TOKEN_PREFIX + derive(seed, "token")
        unusable_verifier = UNUSABLE_VERIFIER_PREFIX + bytes.fromhex(derive(seed, "verifier"))
        new_token = NewToken(
            verifier_hash,
            unusable_verifier if login.creates or login.key else b"",
            token_id(token),
            login.device,
            token_expiry(context.time(), provider.login_days, shared=login.shared),
            invite_hash_for(login.invite, board),
            link=token_id(login.key) if login.key else "",
            request=bytes.fromhex(token_id(token)) if login.key else b"",
        )
        # The state machine checks the name before the link, which would reveal private channels' names.
        link_of_login(board.settings, Actor(user, request.auth_method, context.time(), 0), new_token)
        address = claimed_address(board.settings.mail.config, claims) if board.settings.mail.is_on else ""
        language = login.language or ENGLISH
        payload = IdentityLogin(
            new_token.pack(),
            provider.identity_namespace,
            identity_hash(provider, claims["sub"]),
            nonce,
            float(claims["iat"]),
            has_password=bool(login.password),
            is_admitted=matches_join_rule(provider, claims),
            name_claim=provider.name_claim,
            claimed_name=claimed_name(provider, claims),
            display_name=login.display_name if login.creates else "",
            replaces=token_id(request.incoming.token) if request.incoming.token else "",
            email=(address, language, token_id(derive(seed, "unsubscribe"))) if address else (),
        )
        # Bypass deduplication, as a password login does: a retry has a later expiry.
        result = await self._command(request, context.now(), SSO_LOGIN.draft("", payload), deduplicate=False)
        assert isinstance(result, SsoResult)
        return attrs.evolve(result, token=token)

    def _admission_refusal(
        self, context: RequestContext, login: SsoLogin, provider: Provider, claims: Claims
    ) -> Refusal | None:
        if matches_join_rule(provider, claims):
            return None
        if context.board.settings.policy == INVITE_ONLY:
            return self._passwords.check_invitation(context.request, "", login.invite, context.board)
        return _invitation_link_refusal(context, login) if provider.join_rule else None

    def _new_user_name(
        self, context: RequestContext, login: SsoLogin, provider: Provider, claims: Claims
    ) -> str:
        """Return the name of the account to create, or refuse to create one."""
        board = context.board
        user = claimed_name(provider, claims) if provider.name_claim else login.user
        if not user:
            raise Refusal(Code.INVALID_FIELD, "user", Reason.MISSING)
        if refusal := self._admission_refusal(context, login, provider, claims):
            raise refusal
        if not provider.name_claim:
            refusal = user_name_refusal(board, user)
        elif colliding_account(board, user):
            refusal = Refusal(Code.NAME_IN_USE, "user")
        else:
            user = fixed_user_name(board, user)
        if not refusal and login.display_name:
            refusal = display_name_refusal(board, user, login.display_name)
        if refusal:
            raise attrs.evolve(refusal, similar=None)  # "Did you mean" would suggest another's account
        return user

    def _offer_account(
        self, context: RequestContext, login: SsoLogin, provider: Provider, claims: Claims
    ) -> SsoResult:
        """Describe the account that an unknown identity could create. The uninvited learn no names."""
        board, offer = context.board, partial(SsoResult, existing=False)
        if earlier := latest_account(board.settings, identity_hash(provider, claims["sub"])):
            return offer(user=earlier, obstacle="unlinked")
        if refusal := self._admission_refusal(context, login, provider, claims):
            is_for_members = refusal.reason is Reason.LINK_NEEDS_ACCOUNT
            return offer(obstacle="link_needs_account" if is_for_members else "uninvited")
        if not provider.name_claim:
            return offer(user=suggest_name(claims, partial(user_name_refusal, board)))
        if not (claimed := claimed_name(provider, claims)):
            return offer(is_name_fixed=True, obstacle="no_name")
        if account := colliding_account(board, claimed):
            return offer(user=account, is_name_fixed=True, obstacle="name_taken")
        user = fixed_user_name(board, claimed)
        display_name = suggest_name(claims, partial(display_name_refusal, board, user), user)
        return offer(user=user, is_name_fixed=True, display_name=display_name)

    def register(self, features: Features) -> None:
        features.handle(SsoLogin, self.log_in)


def _invitation_link_refusal(context: RequestContext, login: SsoLogin) -> Refusal | None:
    """Return a refusal unless a login has a link that would also admit it to an invite-only board."""
    settings, id_ = context.board.settings, invite_hash_for(login.invite, context.board)
    if join_link := find_join_link(settings, id_, context.time()):
        may_invite = join_link.is_by_administrator(settings) or settings.get(MAY_INVITE, join_link.creator)
        return None if may_invite else Refusal(Code.WRONG_INVITE, "user", Reason.LINK_NEEDS_ACCOUNT)
    link = find_link(settings, id_, context.time())
    return None if link and link.kind == LinkKind.INVITE else Refusal(Code.WRONG_INVITE, "user")
