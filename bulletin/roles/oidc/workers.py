"""Runs calls to the provider in threads of their own, so that its outage delays nothing else."""

from collections.abc import Callable
from functools import partial
from threading import Thread
from typing import Any, Final

from twisted.internet.defer import Deferred
from twisted.internet.threads import deferToThreadPool
from twisted.python.threadpool import ThreadPool

from bulletin.core.errors import Reason


class ProviderError(Exception):
    """A call to the provider has failed. The message is for the operator, and ``reason`` for the user."""

    def __init__(self, message: str, reason: Reason = Reason.SSO_UNAVAILABLE) -> None:
        super().__init__(message)
        self.reason: Final = reason


class Workers:
    """Starts threads on demand. They are never joined, which could take a dead provider's timeout."""

    def __init__(self, reactor: Any, threads_max: int) -> None:
        self._reactor = reactor
        self._threads = ThreadPool(0, threads_max, "oidc")
        self._threads.threadFactory = partial(Thread, daemon=True)  # type: ignore[assignment]
        self._threads.start()

    def run[T](self, function: Callable[[], T]) -> Deferred[T]:
        return deferToThreadPool(self._reactor, self._threads, function)
