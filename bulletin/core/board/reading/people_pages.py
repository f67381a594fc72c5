"""The results of the search thread's queries about people. They have no posts."""

from bulletin.core.board.reading.history import HistoryPage
from bulletin.core.board.reading.selections import ClassList
from bulletin.core.board.text.class_lists.reader import Entry, ListTooLong, read_class_list
from bulletin.core.value_class import value


@value
class PartnerPage(HistoryPage):
    """Who has written to a user, and the numbers of the inboxes to which the user has written."""

    senders: tuple[str, ...] = ()
    inboxes: tuple[int, ...] = ()


@value
class ClassListPage(HistoryPage):
    """The entries of a class list. If it is too long, there are none, and ``more`` is true."""

    entries: tuple[Entry, ...] = ()


def class_list_page(selection: ClassList) -> ClassListPage:
    try:
        return ClassListPage((), more=False, entries=tuple(read_class_list(selection.text, selection.names)))
    except ListTooLong:
        return ClassListPage((), more=True)
