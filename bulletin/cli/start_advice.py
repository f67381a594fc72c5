"""Advice for users who run the board on their own machine: how to start missing roles, or to open it."""

import sys
from typing import Final

from bulletin import invocation
from bulletin.client.connection import BoardConnection
from bulletin.core.errors import N_, Code, Reason, Refusal
from bulletin.i18n import Language
from bulletin.runtime.reservations import is_port_free

AWAITS_SETUP: Final = N_(
    "This board is closed until it is set up. If you started it, open the setup link that it printed. "
    "For a course, run the command 'policy open' on its machine instead."
)

_BROKER_PORT: Final = 5555

_ROLE_BY_PORT: Final = {
    5560: "reference",
    _BROKER_PORT: "broker",
    5558: "proxy",
    5561: "server",
    5562: "server",
    5563: "server",
}
"""Where the roles listen if they are started without options."""

_ROLE_BY_REASON: Final = {Reason.NO_REFERENCE: "reference", Reason.TOO_FEW_SERVERS: "server", None: "server"}
"""The role whose absence explains the refusal ``NO_SERVERS``."""


def board_advice(link: BoardConnection, language: Language, refusal: Refusal | None = None) -> str:
    """Return how to start the roles whose absence explains a refusal or a timeout, or an empty string."""
    if not _may_run_here(link):
        return ""
    if refusal is None:
        has_broker = link.is_connected or link.has_wrong_key
        return "" if has_broker else _describe_commands(_missing_roles(link, "broker"), language)
    if refusal.code is Code.NO_SERVERS and refusal.reason in _ROLE_BY_REASON:
        roles = _missing_roles(link, _ROLE_BY_REASON[refusal.reason])
        # Only a server that has no board yet gives a reason.
        return _describe_commands(roles, language, is_new_board=refusal.reason is not None)
    if refusal.code is Code.NO_LEADER and refusal.reason is None:
        template = N_(
            "If you start the roles one by one, run this for each stopped server, with the same directory "
            "and options as before: {command}"
        )
        command = invocation.role_command("server")
        return language.translate(template, command=command)
    return ""


def proxy_advice(link: BoardConnection, language: Language) -> str:
    """Return how to start the proxy of a board that otherwise works, or an empty string."""
    return _describe_commands(["proxy"], language) if _may_run_here(link) else ""


def explain_no_answer(link: BoardConnection, language: Language) -> str:
    """Return the likely reason that no broker has answered, and what to do."""
    reason = language.translate_error(link.problem)
    return f"{reason} {board_advice(link, language)}".rstrip()


def _may_run_here(link: BoardConnection) -> bool:
    return sys.platform == "linux" and link.is_local


def _missing_roles(link: BoardConnection, known: str) -> list[str]:
    """Return a role that is known to be missing, and all others whose default ports are unused."""
    if not link.settings.brokers[0].endswith(f":{_BROKER_PORT}"):
        return [known]
    roles = [role for port, role in _ROLE_BY_PORT.items() if is_port_free(port)]
    if known == "broker" and "reference" not in roles and roles.count("server") < 3:
        roles = [role for role in roles if role != "server"]  # a board with --expect 1 may be complete
    return roles if known in roles else [known, *roles]


def _describe_commands(roles: list[str], language: Language, *, is_new_board: bool = False) -> str:
    say, commands = language.translate, [invocation.role_command(role) for role in roles]
    if len(roles) == len(_ROLE_BY_PORT):
        start = invocation.command(invocation.BOARD)
        introduction = "\n" + say(N_("To start a whole board, run: {command}"), command=start) + "\n"
    elif "server" in roles and is_new_board:
        introduction = (
            say(N_("To use one server instead of three, start or restart it with --expect 1.")) + " "
        )
    elif "server" in roles:
        introduction = say(N_("A server that has run before needs the same directory and options.")) + " "
    else:
        introduction = ""
    separator = "\n  " if len(commands) > 1 else " "
    return introduction + separator.join((say(N_("If you start the roles one by one, run:")), *commands))
