"""Shrinks the pages and batches of lists, so that a few rows cross their boundaries."""

from bulletin.cli.admin import personal_data
from bulletin.client import conversations, directory, space_names
from bulletin.core.operations import spaces
from bulletin.core.server.reading import (
    author_queries,
    bot_queries,
    contact_queries,
    directory_queries,
    people_queries,
    report_queries,
    space_queries,
    teacher_queries,
    trash_queries,
)

LIMITS = (
    (author_queries, "ENTRIES_PER_PAGE"),
    (bot_queries, "BOTS_PER_PAGE"),
    (contact_queries, "UNSUPERVISED_PER_PAGE"),
    (conversations, "POSITIONS_PER_WRITE_MAX"),
    (directory, "FOUND_MAX"),
    (directory_queries, "PARTNERS_PER_PAGE"),
    (people_queries, "ACCOUNTS_PER_PAGE"),
    (people_queries, "PEOPLE_PER_PAGE"),
    (personal_data, "AUTHORS_PER_SCAN_MAX"),
    (report_queries, "REPORT_PAGE_BYTES_MAX"),
    (space_names, "SPACES_PER_PAGE"),
    (space_queries, "SPACES_PER_PAGE"),
    (spaces, "SPACES_PER_PAGE"),
    (teacher_queries, "TEACHERS_PER_PAGE"),
    (trash_queries, "TRASHED_PER_PAGE"),
)

NAMES = ("Ana", "Ana Lú", "bia", "Çé")
"""Four rows fill pages of 1, 2 and 4 exactly, and leave a rest with 3."""


def page_sizes(case):
    """Yield each page size that matters for `NAMES`, while it is in force."""
    for size in range(1, len(NAMES) + 1):
        for module, name in LIMITS:
            case.patch(module, name, size)
        yield size
