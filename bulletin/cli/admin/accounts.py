"""The operator's questions about accounts, for which `Board` has no method."""

from collections.abc import Mapping
from typing import Any

import attrs

from bulletin.client.api import Board
from bulletin.client.paging import fetch_pages
from bulletin.core.operations.accounts import AccountList, ListAccounts
from bulletin.core.operations.directory import FOUND_MAX, FindPeople
from bulletin.core.operations.people import ListPeople
from bulletin.core.operations.people_replies import People
from bulletin.core.operations.settings import ShowSettings
from bulletin.core.operations.table import ReadLevel


async def fetch_user_page(board: Board, name: str) -> People:
    """Return a user's details, with the fields that `Board.person` leaves out."""
    return await board.ask(ListPeople(ReadLevel.LINEARIZABLE, which=name))


async def fetch_user_settings(board: Board, name: str) -> Mapping[str, Any]:
    """Return a user's settings. The refusal of an unknown name suggests a similar one."""
    return (await board.ask(ShowSettings(ReadLevel.LINEARIZABLE, name, mine=True))).settings


async def fetch_accounts(board: Board) -> AccountList:
    """Return all accounts in one list."""
    pages = await fetch_pages(
        lambda after: board.ask(ListAccounts(ReadLevel.LINEARIZABLE, after)), lambda page: page.accounts
    )
    return attrs.evolve(pages[-1], accounts=tuple(each for page in pages for each in page.accounts))


async def fetch_administrators(board: Board) -> list[str]:
    # With ``manage``, the administrators come first, so the limit cuts off only other people.
    found = await board.ask(FindPeople(ReadLevel.LINEARIZABLE, manage=True, limit=FOUND_MAX))
    return [person.name for person in found.people if person.is_administrator]
