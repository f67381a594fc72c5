"""Runs the search thread's queries about people."""

from typing import Any, Final

import apsw

from bulletin.core.board.reading.people_pages import ClassListPage, PartnerPage, class_list_page
from bulletin.core.board.reading.selections import ClassList, PartnersOf

_DISTINCT: Final = """
    WITH RECURSIVE found(value) AS (
        SELECT min({wanted}) FROM conversations WHERE {known} = ?1 UNION ALL
        SELECT (SELECT min({wanted}) FROM conversations WHERE {known} = ?1 AND {wanted} > value)
        FROM found WHERE value IS NOT NULL)
    SELECT value FROM found WHERE value IS NOT NULL"""


def find_people(tables: apsw.Connection, selection: PartnersOf | ClassList) -> PartnerPage | ClassListPage:
    return class_list_page(selection) if isinstance(selection, ClassList) else _partners(tables, selection)


def _partners(tables: apsw.Connection, selection: PartnersOf) -> PartnerPage:
    """Find a user's private conversations, with one index seek for each."""

    def distinct(wanted: str, known: str, key: str | int) -> tuple[Any, ...]:
        return tuple(row[0] for row in tables.execute(_DISTINCT.format(wanted=wanted, known=known), (key,)))

    senders = distinct("sender", "inbox", selection.inbox)
    return PartnerPage((), more=False, senders=senders, inboxes=distinct("inbox", "sender", selection.user))
