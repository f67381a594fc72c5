"""Names the command that starts a missing role, for users who run the board on their own machine."""

import sys
from typing import Final

from bulletin import invocation
from bulletin.client.connection import BoardConnection
from bulletin.core.errors import N_, Code, Reason, Refusal
from bulletin.i18n import Language

_START_ONE: Final = N_("If you start the roles one by one, run: {command}")

_MISSING_ROLES: Final[dict[tuple[Code, Reason | None], tuple[str, str]]] = {
    (Code.NO_SERVERS, Reason.NO_REFERENCE): ("reference", _START_ONE),
    (Code.NO_SERVERS, Reason.TOO_FEW_SERVERS): (
        "server",
        N_("To use a single server, stop it and add --expect 1. To start another one, run: {command}"),
    ),
    (Code.NO_SERVERS, None): (
        "server",
        N_(
            "If you start the roles one by one, run this three times, or for a single server, once with "
            "--expect 1: {command}"
        ),
    ),
    (Code.NO_LEADER, None): (
        "server",
        N_(
            "If you start the roles one by one, run this for each stopped server, with the same directory "
            "and options as before: {command}"
        ),
    ),
}
"""The role whose absence explains a refusal, and the advice."""


def board_advice(link: BoardConnection, language: Language, refusal: Refusal | None = None) -> str:
    """Return how to start the role whose absence explains a refusal or a timeout, or an empty string."""
    if refusal is None:
        return "" if link.is_connected or link.has_wrong_key else role_advice(link, language, "broker")
    missing = _MISSING_ROLES.get((refusal.code, refusal.reason))
    return "" if missing is None else role_advice(link, language, *missing)


def role_advice(link: BoardConnection, language: Language, role: str, template: str = _START_ONE) -> str:
    """Return how to start a role, or an empty string if the board can't be running on this machine."""
    if sys.platform == "linux" and link.is_local:
        return language.translate(template, command=invocation.role_command(role))
    return ""


def explain_no_answer(link: BoardConnection, language: Language) -> str:
    """Return the likely reason that no broker has answered, and what to do."""
    reason = language.translate_error(link.problem)
    return f"{reason} {board_advice(link, language)}".rstrip()
