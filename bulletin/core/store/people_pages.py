"""The results of the search thread's queries about people. They have no posts."""

from bulletin.core.board.reading.history import HistoryPage
from bulletin.core.class_lists.reader import Reading
from bulletin.core.value_class import value


@value
class PartnerPage(HistoryPage):
    """Who has written to a user, and the numbers of the inboxes to which the user has written."""

    senders: tuple[str, ...] = ()
    inboxes: tuple[int, ...] = ()


@value
class ClassListPage(HistoryPage):
    """A parsed class list, or None if it is too long or ``is_overdue``."""

    reading: Reading | None = None
    is_overdue: bool = False
