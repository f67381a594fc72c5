"""Fetches a whole list that the board returns in pages."""

from collections.abc import Awaitable, Callable, Sequence
from typing import Protocol

from bulletin.core.limits import USERS_MAX


class _Page(Protocol):
    @property
    def more(self) -> bool: ...


class _Named(Protocol):
    @property
    def name(self) -> str: ...


async def fetch_pages[Page: _Page](
    fetch: Callable[[str], Awaitable[Page]], items_of: Callable[[Page], Sequence[_Named]]
) -> list[Page]:
    """Return all pages of a list, of which there is at least one.

    :param fetch: asks for the page after the item of a given name, or for the first page if that is empty.
    """
    pages, after, count = [], "", 0
    while True:
        page = await fetch(after)
        pages.append(page)
        items = items_of(page)
        count += len(items)
        # The last two conditions end the loop even if a broker always reports more.
        if not (page.more and items) or items[-1].name == after or count >= USERS_MAX:
            return pages
        after = items[-1].name
