"""Runs the queries about people that are too slow for the reactor."""

import time
from typing import Any, Final

import apsw

from bulletin.core.board.reading.selections import ClassList, PartnersOf
from bulletin.core.class_lists.people import ListTooLong, ListTooSlow
from bulletin.core.class_lists.reader import read_class_list
from bulletin.core.store.people_pages import ClassListPage, PartnerPage

CLASS_LIST_CPU_SECONDS_MAX: Final = 1.5
"""About twice what 5,000 ordinary rows need."""

_DISTINCT: Final = """
    WITH RECURSIVE found(value) AS (
        SELECT min({wanted}) FROM conversations WHERE {known} = ?1 UNION ALL
        SELECT (SELECT min({wanted}) FROM conversations WHERE {known} = ?1 AND {wanted} > value)
        FROM found WHERE value IS NOT NULL)
    SELECT value FROM found WHERE value IS NOT NULL"""


def run_people_query(
    tables: apsw.Connection, selection: PartnersOf | ClassList
) -> PartnerPage | ClassListPage:
    return class_list_page(selection) if isinstance(selection, ClassList) else _partners(tables, selection)


def class_list_page(selection: ClassList) -> ClassListPage:
    deadline = time.thread_time() + CLASS_LIST_CPU_SECONDS_MAX
    try:
        reading = read_class_list(
            selection.text,
            selection.names,
            lambda: time.thread_time() >= deadline,
            reveals_claims=selection.reveals_claims,
            adding=selection.adding,
            today=selection.today,
            is_team=selection.is_team,
            name_columns=selection.name_columns,
            group_columns=selection.group_columns,
        )
    except (ListTooLong, ListTooSlow) as error:
        return ClassListPage((), more=False, is_overdue=isinstance(error, ListTooSlow))
    return ClassListPage((), more=False, reading=reading)


def _distinct(tables: apsw.Connection, wanted: str, known: str, key: str | int) -> tuple[Any, ...]:
    return tuple(row[0] for row in tables.execute(_DISTINCT.format(wanted=wanted, known=known), (key,)))


def inboxes_written_by(tables: apsw.Connection, user: str) -> tuple[int, ...]:
    return _distinct(tables, "inbox", "sender", user)


def _partners(tables: apsw.Connection, selection: PartnersOf) -> PartnerPage:
    """Find a user's private conversations, with one index seek for each."""
    senders = _distinct(tables, "sender", "inbox", selection.inbox)
    return PartnerPage((), more=False, senders=senders, inboxes=inboxes_written_by(tables, selection.user))
