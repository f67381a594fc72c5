"""The web role's part of single sign-on: the authorization code flow with PKCE.

An attempt's only state is a random secret in an HttpOnly cookie, so any web role can take the next step. The
provider redirects to the page, not here, because a redirect from another site lacks ``SameSite=Strict``
cookies. Between the steps the page holds the ID token, which is useless without the secret.
"""

import json
import re
from base64 import urlsafe_b64encode
from collections import Counter
from collections.abc import Awaitable, Callable
from functools import partial
from hashlib import sha256
from hmac import compare_digest
from math import inf
from secrets import token_hex
from typing import TYPE_CHECKING, Any, Final
from urllib.parse import quote, urlencode

from twisted.logger import Logger

from bulletin.client.connection import BoardConnection
from bulletin.core.board.identity_provider import GOOGLE_ISSUER
from bulletin.core.board.text import validation
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import KIB
from bulletin.core.operations.people import ShowAbout
from bulletin.core.operations.sso import ProviderShown, ShowProvider, derive
from bulletin.core.operations.table import ReadLevel
from bulletin.core.server.push.services import split_url
from bulletin.core.wire.fields import Field
from bulletin.roles.oidc.workers import ProviderError
from bulletin.roles.web.api import call_operation, request_fields
from bulletin.roles.web.cookies import cookie_sso_secret, set_sso_secret_cookie
from bulletin.roles.web.errors import HttpResponse, json_body, preferred_language
from bulletin.roles.web.http_channel import StreamingRequest
from bulletin.runtime.escape import escape_controls

if TYPE_CHECKING:
    from bulletin.roles.oidc.provider_http import Discovery

THREADS_MAX: Final = 32
CALLS_MAX: Final = 256
"""Further calls to the provider are refused for a retry, so that its outage holds few connections."""

DISCOVERY_SECONDS: Final = 600
LOG_INTERVAL_SECONDS: Final = 60

_OPERATION: Final = "sso_login"
_CODE: Final = Field("code", validation.Text(8 * KIB))
_SECRET: Final = re.compile("[0-9a-f]{48}")
"""Matches a secret, and also a ``state``."""

_FAILURES: Final = (
    ("discovery", Reason.SSO_UNAVAILABLE),
    ("discovery", Reason.SSO_ALGORITHM),
    ("exchange", Reason.SSO_UNAVAILABLE),
    ("exchange", Reason.SSO_CLIENT_REJECTED),
    ("exchange", Reason.SSO_EXPIRED),
    ("exchange", Reason.SSO_INVALID_TOKEN),
)
"""Each step and cause is counted from 0, or Prometheus would miss its first failure."""


_log = Logger()


class SingleSignOn:
    """Serves ``/api/sso_start``, ``/api/sso_exchange`` and ``/api/sso_finish``.

    :param client_secret: empty for a public client.
    :param in_thread: runs a blocking function.
    """

    def __init__(
        self,
        link: BoardConnection,
        client_secret: str,
        in_thread: Callable[[Callable[[], Any]], Awaitable[Any]],
        now: Callable[[], float],
    ) -> None:
        self._link, self._client_secret, self._in_thread, self._now = link, client_secret, in_thread, now
        self._discovered: dict[str, tuple[Discovery, float]] = {}
        self._calls = 0
        self._logged_at: Final[dict[Reason, float]] = {}
        self.failures: Final = Counter(dict.fromkeys(_FAILURES, 0))

    async def start(self, request: StreamingRequest) -> HttpResponse:
        """Begin an attempt, and return the provider's URL to open."""
        fields = request_fields(request, _OPERATION)
        provider, discovery = await self._provider()
        secret = token_hex(24)
        state, challenge = derive(secret, "state"), sha256(derive(secret, "pkce").encode()).digest()
        query = {
            "response_type": "code",
            "client_id": provider.client_id,
            "redirect_uri": provider.redirect_uri,
            "scope": provider.scope,
            "state": state,
            "nonce": derive(secret, "nonce"),
            "code_challenge": urlsafe_b64encode(challenge).decode().rstrip("="),
            "code_challenge_method": "S256",
            **(_prompt_parameters(provider.issuer) if fields.get("prompt") else {}),
        }
        if provider.claims and provider.issuer != GOOGLE_ISSUER:
            # Any limit makes the provider report the session's age, which linking an account checks.
            query.setdefault("max_age", str(365 * 86_400))
        if discovery.accepts_claims_parameter:
            # In the code flow, a scope need only release its claims at the UserInfo endpoint.
            names = ["name", "preferred_username"] if "profile" in provider.scope.split() else []
            if "email" in provider.scope.split() and await self._has_mail():
                names += "email", "email_verified"
            # A dot may be part of a claim's name, or lead into a nested one, so both are requested.
            outer = (claim.partition(".")[0] for claim in provider.claims)
            query["claims"] = json.dumps({"id_token": dict.fromkeys((*names, *provider.claims, *outer))})
        endpoint = discovery.authorization_endpoint
        url = f"{endpoint}{'&' if '?' in endpoint else '?'}{urlencode(query, quote_via=quote)}"
        set_sso_secret_cookie(request, state, secret)
        return _success(request, url=url, state=state, page=provider.redirect_uri)

    async def exchange(self, request: StreamingRequest) -> HttpResponse:
        """Exchange the code. This is a step of its own, since a code works once, and a login is retried."""
        fields = request_fields(request, _OPERATION)
        secret, code = _secret_of(request, fields), _CODE.read(fields)
        provider, discovery = await self._provider()
        if fields.get("iss") not in (None, provider.issuer):
            raise Refusal(Code.FORBIDDEN, "iss", Reason.SSO_INVALID_TOKEN)
        from bulletin.roles.oidc.provider_http import exchange_code  # noqa: PLC0415 - loads TLS

        grant = {"code": code, "code_verifier": derive(secret, "pkce"), "redirect_uri": provider.redirect_uri}
        call = partial(exchange_code, discovery, provider.client_id, self._client_secret, grant)
        return _success(request, id_token=await self._call("exchange", call))

    async def finish(self, request: StreamingRequest) -> HttpResponse:
        """Send ``sso_login`` with the attempt's secret, and delete that once the user is logged in."""
        fields = request_fields(request, _OPERATION)
        fields["segredo"] = _secret_of(request, fields)
        fields.setdefault("language", preferred_language(request).code)
        forget_secret = partial(set_sso_secret_cookie, request, fields.pop("state"), "")
        return await call_operation(self._link, _OPERATION, request, fields, on_login=forget_secret)

    async def _has_mail(self) -> bool:
        return (await self._link.ask(ShowAbout(ReadLevel.LOCAL))).has_mail

    async def _provider(self) -> tuple[ProviderShown, Discovery]:
        provider = await self._link.ask(ShowProvider(ReadLevel.LINEARIZABLE))
        if not (provider.issuer and split_url(provider.redirect_uri)):
            raise Refusal(Code.FORBIDDEN, reason=Reason.SSO_OFF)
        discovery, expires_at = self._discovered.get(provider.issuer, (None, 0.0))
        if discovery is None or expires_at <= self._now():
            discovery = await self._call("discovery", partial(_discover, provider.issuer))
            self._discovered = {provider.issuer: (discovery, self._now() + DISCOVERY_SECONDS)}
        return provider, discovery

    async def _call[T](self, step: str, function: Callable[[], T]) -> T:
        if self._calls >= CALLS_MAX:
            raise Refusal(Code.OVERLOADED)
        self._calls += 1
        try:
            result: T = await self._in_thread(function)
        except ProviderError as error:
            self.failures[step, error.reason] += 1
            if self._now() - self._logged_at.get(error.reason, -inf) >= LOG_INTERVAL_SECONDS:
                self._logged_at[error.reason] = self._now()
                log = _log.info if error.reason is Reason.SSO_EXPIRED else _log.warn  # `doctor` causes that
                log("Single sign-on failed. {cause}", cause=escape_controls(str(error)))
            raise Refusal(Code.FORBIDDEN, reason=error.reason) from None
        finally:
            self._calls -= 1
        return result


def _prompt_parameters(issuer: str) -> dict[str, str]:
    """Ask for a new login. ``max_age`` obliges the provider to report its time, which the servers check."""
    if issuer == GOOGLE_ISSUER:
        return {"prompt": "select_account"}  # Google offers no forced login.
    # Glewlwyd refuses 0, and asks for the password again if its consent screen takes longer than this.
    return {"prompt": "login", "max_age": "60"}


def _discover(issuer: str) -> Discovery:
    from bulletin.roles.oidc.provider_http import discover  # noqa: PLC0415 - loads TLS

    return discover(issuer)


def _secret_of(request: StreamingRequest, fields: dict[str, Any]) -> str:
    """Return the secret of the attempt that ``state`` names, which must have begun in this browser."""
    state = fields.get("state")
    if isinstance(state, str) and _SECRET.fullmatch(state):
        secret = cookie_sso_secret(request, state) or ""
        if _SECRET.fullmatch(secret) and compare_digest(derive(secret, "state"), state):
            return secret
    raise Refusal(Code.FORBIDDEN, "state", Reason.SSO_EXPIRED)


def _success(request: StreamingRequest, **fields: str) -> HttpResponse:
    return HttpResponse(200, json_body(request, {"status": "sucesso", "success": True, **fields}, []))
