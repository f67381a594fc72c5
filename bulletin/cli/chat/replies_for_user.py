"""Asks the board which of the shown replies are for the user.

Only the board knows whom a reply answers, and who follows its thread. The replies are shown first, so that a
slow answer delays nothing but the bell.
"""

from contextlib import suppress
from functools import partial
from typing import Final

from bulletin.cli.chat.retrying_client import RetryingClient
from bulletin.client.connection import Refused
from bulletin.core.limits import PAGE_POSTS_MAX
from bulletin.core.wire.publications import Published

PAUSE_SECONDS_MIN: Final = 0.5
"""The replies that arrive during this pause share one request."""
PAUSE_SECONDS_MAX: Final = 8.0
"""Every chat in a busy channel asks, so the pause doubles while no reply is for the user."""


class RepliesForUser:
    """Points out the replies that the board lists under the user's mentions."""

    def __init__(self, board: RetryingClient) -> None:
        self._board: Final = board
        self._unchecked: dict[int, tuple[Published, bool]] = {}
        """By Lamport clock, each reply and whether it has just arrived."""
        self._is_asking = False
        self._pause = PAUSE_SECONDS_MIN

    def check(self, post: Published, *, new: bool) -> None:
        if self._board.is_interactive and self._board.renderer.needs_verdict(post):
            self._unchecked[post.clock] = post, new
            if not self._is_asking:
                self._board.start(self._ask())

    async def _ask(self) -> None:
        self._is_asking = True
        try:
            while self._unchecked:
                batch, self._unchecked = self._unchecked, {}
                limit = min(PAGE_POSTS_MAX, max(batch) - min(batch) + 1)
                request = partial(self._board.mentions, before=max(batch) + 1, limit=limit)
                self._pause = min(2 * self._pause, PAUSE_SECONDS_MAX)
                with suppress(Refused):  # Following the channel reports a lost login.
                    listed = {post.clock for post in (await self._board.retry(request)).posts}
                    for clock in sorted(listed & batch.keys()):
                        post, new = batch[clock]
                        self._board.renderer.point_out(post, new=new)
                        self._pause = PAUSE_SECONDS_MIN
                await self._board.link.sleep(self._pause)
        finally:
            self._is_asking = False
