"""Runs Twisted on asyncio's event loop, for `bulletin.client.run` and the chat session's terminal."""

import asyncio
import sys

from bulletin.core.errors import N_


def install_asyncio_reactor() -> str | None:
    """Install Twisted's asyncio reactor. Call this before anything imports the reactor.

    :returns: an error message if another reactor is already installed, or None.
    """
    from twisted.internet import asyncioreactor  # noqa: PLC0415 - lazy: most processes use the default reactor

    installed = sys.modules.get("twisted.internet.reactor")
    if installed is None:
        loop = asyncio.SelectorEventLoop()  # the default loop of Windows can't watch ZeroMQ's sockets
        asyncio.set_event_loop(loop)
        asyncioreactor.install(loop)
    elif not isinstance(installed, asyncioreactor.AsyncioSelectorReactor):
        return N_("An interactive session does not work with --reactor. Run the command without it.")
    return None
