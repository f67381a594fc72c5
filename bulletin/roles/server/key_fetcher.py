"""Fetches the OpenID Connect provider's keys for a server, in a thread."""

from collections.abc import Callable
from functools import partial
from typing import Any

from twisted.logger import Logger
from twisted.python.failure import Failure

from bulletin.core.server.auth.provider_keys import Verifier
from bulletin.roles.oidc.workers import ProviderError, Workers
from bulletin.runtime.option_types import HostPort

_log = Logger()


class KeyFetcher:
    """Implements :data:`bulletin.core.server.auth.provider_keys.FetchKeys`."""

    def __init__(self, reactor: Any, relay: HostPort | None) -> None:
        self._workers, self._relay = Workers(reactor, 2), relay

    def __call__(self, issuer: str, done: Callable[[Verifier | str], object]) -> None:
        self._workers.run(partial(self._fetch, issuer)).addErrback(_describe).addCallback(done)

    def _fetch(self, issuer: str) -> Verifier:
        from bulletin.roles.oidc.id_tokens import fetch_verifier  # noqa: PLC0415 - its libraries are large

        return fetch_verifier(issuer, self._relay)


def _describe(failure: Failure) -> str:
    if not failure.check(ProviderError):
        _log.failure("Fetching the provider's keys failed with an internal error; please report it", failure)
    return str(failure.value) or "Internal error."
