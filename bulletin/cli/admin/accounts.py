"""The operator's questions about accounts, for which `Board` has no method."""

from collections.abc import Mapping
from typing import Any

import attrs

from bulletin.client.api import Board
from bulletin.core.operations.accounts import AccountList, ListAccounts
from bulletin.core.operations.directory import FOUND_MAX, FindPeople
from bulletin.core.operations.people import ListPeople
from bulletin.core.operations.people_replies import People
from bulletin.core.operations.settings import ShowSettings
from bulletin.core.operations.table import ReadLevel


async def fetch_people_pages(board: Board) -> list[People]:
    """Return the pages that list all users, with the fields that `Board.people` leaves out."""
    pages = [await board.ask(ListPeople(ReadLevel.LINEARIZABLE))]
    while pages[-1].more and pages[-1].people:
        pages.append(await board.ask(ListPeople(ReadLevel.LINEARIZABLE, after=pages[-1].people[-1].name)))
    return pages


async def fetch_user_page(board: Board, name: str) -> People:
    """Return a user's details, with the fields that `Board.person` leaves out."""
    return await board.ask(ListPeople(ReadLevel.LINEARIZABLE, which=name))


async def fetch_user_settings(board: Board, name: str) -> Mapping[str, Any]:
    """Return a user's settings. The refusal of an unknown name suggests a similar one."""
    return (await board.ask(ShowSettings(ReadLevel.LINEARIZABLE, name, mine=True))).settings


async def fetch_accounts(board: Board) -> AccountList:
    """Return all accounts in one list."""
    page = await board.ask(ListAccounts(ReadLevel.LINEARIZABLE))
    accounts = [*page.accounts]
    while page.more:
        page = await board.ask(ListAccounts(ReadLevel.LINEARIZABLE, accounts[-1].name))
        accounts += page.accounts
    return attrs.evolve(page, accounts=tuple(accounts))


async def fetch_administrators(board: Board) -> list[str]:
    found = await board.ask(FindPeople(ReadLevel.LINEARIZABLE, manage=True, limit=FOUND_MAX))  # they lead
    return [person.name for person in found.people if person.is_administrator]
