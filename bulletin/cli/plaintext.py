"""Keeps the ``bulletin`` command from sending a password over a network in clear text unasked."""

from collections.abc import Awaitable, Callable
from contextlib import AbstractContextManager, nullcontext
from typing import TYPE_CHECKING, Final
from urllib.parse import urlsplit

from bulletin import invocation
from bulletin.cli.output import Printer
from bulletin.client.web.address import is_web_address
from bulletin.core.errors import N_
from bulletin.i18n import UserError
from bulletin.system import SYSTEM
from bulletin.transport.endpoints import is_loopback_host, is_on_network

if TYPE_CHECKING:
    from bulletin.cli.command_runner import CommandRunner

_WARNING: Final = N_(
    "The connection to {address} is not encrypted, so others on the network could read your password. Use "
    "the board's https:// address, or ask an administrator for the board's key and run: {command}"
)
_QUESTION: Final = N_("Send the password anyway? [y/N]")
_NOT_SENT: Final = N_("The password was not sent. To send it unencrypted, add --plaintext.")


class PlaintextGuard:
    """Decides whether and where a password may be sent.

    :param show: prints the warning.
    :param ask: asks a question, and returns whether somebody has said yes.
    """

    def __init__(self, client: CommandRunner, show: Printer, ask: Callable[[str], Awaitable[bool]]) -> None:
        self._client, self._show, self._ask = client, show, ask
        options = client.options
        # The twistd form lacks the option, and never asks, because containers and a course's clients run it.
        self._is_allowed = options.get("plaintext", True) or options["board-key"] is not None

    async def require_consent(self) -> None:
        """Ask before a password is exposed. One yes lasts as long as the command or the chat.

        :raises UserError: the user has said no, or there is no terminal.
        """
        addresses = self._client.options["broker"]
        if self._is_allowed or not (exposed := next(filter(_is_exposed, addresses), None)):
            return
        user = SYSTEM.quote(self._client.board.user)
        arguments = SYSTEM.quote(",".join(addresses)), "--board-key", "KEY", "--user", user
        command = invocation.command(invocation.CLIENT, "connect", *arguments)
        self._show.notice(_WARNING, address=exposed, command=command)
        if not await self._ask(_QUESTION):
            raise UserError(_NOT_SENT)
        self._is_allowed = True

    def sending_password(self) -> AbstractContextManager[None]:
        """Return the context for requests with a password.

        A client on loopback is not asked for consent. So it must not fail over to the board's other machines
        meanwhile, since that would send the password over the network.
        """
        return nullcontext() if self._is_allowed else self._client.link.without_other_machines()


def _is_exposed(address: str) -> bool:
    """Return whether requests to an address cross a network unencrypted, unless there is a board key."""
    if not is_web_address(address):
        return is_on_network(address)
    url = urlsplit(address)
    return url.scheme == "http" and not is_loopback_host(url.hostname or "")
