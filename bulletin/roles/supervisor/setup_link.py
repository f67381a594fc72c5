"""Issues a setup link when a board without an administrator has started."""

from collections.abc import Awaitable, Callable

from twisted.logger import Logger

from bulletin.client.links import link_url, new_link_key
from bulletin.core.board.access.links import LinkKind
from bulletin.core.operations.people import CreateLink, ShowAbout
from bulletin.core.operations.people_replies import About
from bulletin.core.operations.replies import Result
from bulletin.core.operations.table import Query, ReadLevel, Write
from bulletin.roles.supervisor.banner import highlight

_log = Logger()


async def announcement(request: Callable[[Query | Write], Awaitable[Result]], page: str) -> str:
    """Issue a setup link and return the text that presents it, or "" if the board has an administrator.

    The text must not be logged, because the link is a credential that grants administrator rights.

    :param request: sends a request through a server's control socket.
    :param page: the URL of the web UI.
    """
    try:
        about = await request(ShowAbout(ReadLevel.LINEARIZABLE))
        assert isinstance(about, About)
        if about.has_administrator:
            return ""
        key = new_link_key()
        await request(CreateLink("", LinkKind.SETUP, key))
    except Exception:  # noqa: BLE001 - logged and reported; the board works without the link
        _log.failure("Cannot issue a setup link")
        return (
            "The setup link could not be issued. If the board has no administrator, run the command 'setup'."
        )
    heading = highlight("To become this board's administrator, open this link. Keep it to yourself:")
    return f"{heading}\n  {link_url(page, LinkKind.SETUP, key)}"
