"""Issues a setup link when a board without an administrator has started."""

from collections.abc import Awaitable, Callable
from typing import NamedTuple

from twisted.logger import Logger

from bulletin.client.links import link_url, new_link_key
from bulletin.core.board.access.links import LinkKind
from bulletin.core.board.settings import INVITE_ONLY
from bulletin.core.operations.people import CreateLink, ShowAbout
from bulletin.core.operations.people_replies import About
from bulletin.core.operations.replies import Result
from bulletin.core.operations.table import OPERATOR, Query, ReadLevel, Write
from bulletin.roles.supervisor.banner import highlight

_log = Logger()


class Announcement(NamedTuple):
    """The banner's part about the setup.

    :param text: must not be logged, because the link is a credential that grants administrator rights.
    :param is_closed: whether nobody can use the board before the setup.
    """

    text: str = ""
    is_closed: bool = False


async def announcement(request: Callable[[Query | Write], Awaitable[Result]], page: str) -> Announcement:
    """Issue a setup link and present it, unless the board has an administrator.

    :param request: sends a request through a server's control socket.
    :param page: the URL of the web UI.
    """
    try:
        about = await request(ShowAbout(ReadLevel.LINEARIZABLE))
        assert isinstance(about, About)
        if about.has_administrator:
            return Announcement()
        key = new_link_key()
        await request(CreateLink(OPERATOR, LinkKind.SETUP, key))
    except Exception:  # noqa: BLE001 - logged and reported; the board works without the link
        _log.failure("Cannot issue a setup link")
        return Announcement(
            "The setup link could not be issued. If the board has no administrator, run the command 'setup'."
        )
    heading = highlight("To become this board's administrator, open this link. Keep it to yourself:")
    return Announcement(f"{heading}\n  {link_url(page, LinkKind.SETUP, key)}", about.policy == INVITE_ONLY)
