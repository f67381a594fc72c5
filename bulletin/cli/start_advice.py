"""Names the command that starts a missing role, for users who run the board on their own machine."""

import sys
from typing import Final

from bulletin.client.connection import BoardConnection, unreachable_message
from bulletin.core.errors import N_, Code, Refusal
from bulletin.i18n import Language

_START_BROKER: Final = N_(
    "To start a whole board, run 'bulletin start'. If you start the roles one by one, run "
    "'twistd bulletin-broker'."
)
_START_PROXY: Final = N_("If you start the roles one by one, run 'twistd bulletin-proxy'.")
_START_SERVERS: Final = {
    Code.NO_SERVERS: N_(
        "If you start the roles one by one, run 'twistd bulletin-server' three times, or for a board with a "
        "single server, once with --expect 1."
    ),
    Code.NO_LEADER: N_(
        "If you start the roles one by one, run 'twistd bulletin-server' for each server that has stopped."
    ),
}


def board_advice(link: BoardConnection, language: Language, refusal: Refusal | None = None) -> str:
    """Return how to start the role whose absence explains a refusal or a timeout, or an empty string."""
    if refusal is None:
        template = None if link.is_connected or link.has_wrong_key else _START_BROKER
    elif refusal.code is Code.NO_SERVERS and refusal.reason is not None:  # the board has named the role
        return refusal.sentence(language.code)
    else:
        template = _START_SERVERS.get(refusal.code)
    return language.translate(template) if template and _can_start_roles(link) else ""


def proxy_advice(link: BoardConnection, language: Language) -> str:
    """Return how to start the proxy, or an empty string."""
    return language.translate(_START_PROXY) if _can_start_roles(link) else ""


def explain_no_answer(link: BoardConnection, language: Language) -> str:
    """Return the likely reason that no broker has answered, and what to do."""
    reason = language.translate(unreachable_message(link), brokers=", ".join(link.settings.brokers))
    return f"{reason} {board_advice(link, language)}".rstrip()


def _can_start_roles(link: BoardConnection) -> bool:
    return sys.platform == "linux" and link.is_local
