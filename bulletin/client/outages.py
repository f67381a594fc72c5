"""Retries a bot's requests until the board answers."""

from collections.abc import Awaitable, Callable
from contextvars import ContextVar
from random import uniform
from typing import Final

from bulletin.client.connection import BoardConnection, NoAnswer, Refused
from bulletin.client.mistakes import log
from bulletin.core.errors import Reason

RETRY_SECONDS: Final = 1.0
BLOCKED_RETRY_SECONDS: Final = 10.0

IN_HANDLER: Final = ContextVar("in_handler", default=False)
"""True in a handler of `Board.serve`, and in the tasks that it starts."""


async def outlast_outage[T](
    link: BoardConnection, request: Callable[[], Awaitable[T]], *, even_if_blocked: bool = False
) -> T:
    """Repeat an idempotent request until it succeeds, or is permanently refused.

    :param even_if_blocked: also wait for a firewall to let it pass.
    """
    has_warned = False
    while True:
        try:
            result = await request()
        except (Refused, NoAnswer) as error:
            seconds = RETRY_SECONDS
            if isinstance(error, Refused):
                if even_if_blocked and error.refusal.reason in (Reason.PROXY_BLOCKED, Reason.PROXY_NOT_FOUND):
                    seconds = BLOCKED_RETRY_SECONDS
                elif error.refusal.retry_after is None:
                    raise
                else:
                    seconds = error.refusal.retry_after
            if not has_warned:
                log.warning("%s Retrying until the board answers.", error)
            has_warned = True
            await link.sleep(seconds * uniform(1, 1.5))  # noqa: S311 - jitter
        else:
            if has_warned:
                log.warning("The board answers again.")
            return result


def retry_in_handler[T](link: BoardConnection, request: Callable[[], Awaitable[T]]) -> Awaitable[T]:
    """Make an idempotent request. A handler waits out an outage, because an exception would skip its post."""
    return outlast_outage(link, request) if IN_HANDLER.get() else request()
