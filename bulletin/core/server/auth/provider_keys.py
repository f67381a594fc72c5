"""Keeps the signing keys of the OpenID Connect provider current, so that no login waits for a download."""

from collections.abc import Callable, Mapping
from functools import partial
from math import inf
from typing import Any, Final, Protocol

import attrs

from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.identity_provider import Provider
from bulletin.core.clocks import Instant
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.operations.sso import CheckProvider, ProviderChecked
from bulletin.core.server.features import Features, RequestContext
from bulletin.core.server.reading.read_access import forbidden
from bulletin.core.server.reporting.notices import Notices

REFRESH_SECONDS: Final = 3600
RETRY_SECONDS: Final = 60
"""The pause after a failed download, and between those that an unknown signature causes."""

KEYS_AGE_MAX: Final = 86_400
"""Older keys are not trusted, since the provider may have revoked one."""

CHECK_AGE_MAX: Final = 2.0
"""The operator's check accepts a download that ended at most this many seconds ago."""

Claims = Mapping[str, Any]


class InvalidIdTokenError(Exception):
    """An ID token was rejected. The message is for the operator's log, and quotes nothing of the token."""

    def __init__(self, message: str, reason: Reason = Reason.SSO_INVALID_TOKEN) -> None:
        super().__init__(message)
        self.reason: Final = reason


class UnknownSignatureError(InvalidIdTokenError):
    """None of the known keys has signed an ID token. The provider may have a new one."""


class Verifier(Protocol):
    """A provider's signing keys."""

    def verify(self, id_token: str, provider: Provider, nonce: str, time: float) -> Claims:
        """Verify the signature and the standard claims. Return all claims, or raise `InvalidIdTokenError`."""


FetchKeys = Callable[[str, Callable[[Verifier | str], object]], object]
"""Takes an issuer and a callback, which later gets the keys, or the reason for the failure in English."""


def without_network(_issuer: str, done: Callable[[Verifier | str], object]) -> None:
    done("this server has no network")


@attrs.define
class _Download:
    """The latest keys of one issuer, and the latest attempt to fetch them. Times are monotonic."""

    verifier: Verifier | None = None
    problem: str = ""
    is_pending: bool = False
    ended_at: float = -inf
    succeeded_at: float = -inf
    demanded_at: float = -inf


class ProviderKeys:
    """Verifies ID tokens. Every server fetches the keys, since any may become the leader."""

    def __init__(self, fetch: FetchKeys, now: Callable[[], Instant], notices: Notices) -> None:
        self._fetch, self._now, self._notices = fetch, now, notices
        self._downloads: Final[dict[str, _Download]] = {}

    def tick(self, provider: Provider | None) -> None:
        if provider is not None:
            has_failed = self._download_of(provider.issuer).problem
            self._refresh(provider.issuer, RETRY_SECONDS if has_failed else REFRESH_SECONDS)

    def verify(self, id_token: str, provider: Provider, nonce: str, time: float) -> Claims:
        """Return the claims of a valid ID token.

        :raises Refusal: it is invalid; or, with a code that clients retry, new keys are being fetched.
        """
        download, now = self._download_of(provider.issuer), self._now()
        try:
            return self._current_verifier(download).verify(id_token, provider, nonce, time)
        except InvalidIdTokenError as error:
            reason = error.reason
            if isinstance(error, UnknownSignatureError):
                is_due = now.monotonic - download.demanded_at >= RETRY_SECONDS
                if is_due:
                    download.demanded_at = now.monotonic
                    self._refresh(provider.issuer, 0)
                if is_due or download.is_pending:
                    raise Refusal(Code.OVERLOADED) from None
                reason = Reason.SSO_UNAVAILABLE if download.problem else reason
            self._notices.add_rate_limited("id token", f"Refused an ID token: {error}.", now)
            raise Refusal(Code.FORBIDDEN, "id_token", reason) from None

    async def check(self, context: RequestContext, operation: CheckProvider) -> ProviderChecked:
        if context.request.auth_method is not AuthMethod.ADMINISTRATOR:
            raise forbidden(context.request)  # nobody else may choose a URL that a server calls
        self._refresh(operation.issuer, CHECK_AGE_MAX)
        download = self._download_of(operation.issuer)
        return ProviderChecked(download.is_pending, "" if download.is_pending else download.problem)

    def _download_of(self, issuer: str) -> _Download:
        return self._downloads.setdefault(issuer, _Download())

    def _current_verifier(self, download: _Download) -> Verifier:
        if download.verifier is None or self._now().monotonic - download.succeeded_at > KEYS_AGE_MAX:
            raise UnknownSignatureError("this server lacks the provider's keys")
        return download.verifier

    def _refresh(self, issuer: str, age_max: float) -> None:
        download = self._download_of(issuer)
        if not download.is_pending and self._now().monotonic - download.ended_at >= age_max:
            download.is_pending = True
            self._fetch(issuer, partial(self._on_fetched, download))

    def _on_fetched(self, download: _Download, result: Verifier | str) -> None:
        download.is_pending, download.ended_at = False, self._now().monotonic
        if not isinstance(result, str):
            download.verifier, download.succeeded_at, download.problem = result, download.ended_at, ""
        elif result != download.problem:
            download.problem = result
            self._notices.add(f"Cannot fetch the keys of the single sign-on provider: {result}", urgent=True)

    def register(self, features: Features) -> None:
        features.handle(CheckProvider, self.check)
