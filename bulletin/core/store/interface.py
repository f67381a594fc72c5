"""The interface of a server's store.

Every method but :meth:`Store.open` returns at once.  Every ``done`` is called later, in the reactor's thread, and in the order of the
calls of its method.
"""

from collections.abc import Callable
from typing import Final, Protocol

import attrs

from bulletin.core.board.history import Page, PageQuery, SearchQuery
from bulletin.core.board.outcome import Applied, RestoredBoard
from bulletin.core.log.membership import FoundingDocument
from bulletin.core.raft.journal import Journal
from bulletin.core.store.errors import StoreBusy, StoreDamaged, StoreError, StoreFull
from bulletin.core.store.snapshots import Piece

__all__: Final = ["Opened", "Store", "StoreBusy", "StoreDamaged", "StoreError", "StoreFull"]


@attrs.frozen
class Opened:
    """The data of a store that was opened.

    :param member: this server's id, 16 random bytes that are made with the directory.
    :param document: the founding document; None, as are the next two, while the server is in no board.
    :param board: the tables.
    :param journal: the log, which goes on from the tables; None also if etcd has the log.
    :param term: of the last entry in the tables.
    :param notes: for the operator, about this start; one sentence each.
    """

    member: bytes
    document: FoundingDocument | None = None
    board: RestoredBoard | None = None
    journal: Journal | None = None
    term: int = 0
    notes: tuple[str, ...] = ()


class Store(Protocol):
    """The data of one server on its disk.

    If the disk fails, or if data is found to be damaged, the store calls the function that it was made with for that.  Then the process
    has to end, since it is unknown what is on the disk.
    """

    @property
    def backlog(self) -> int:
        """Rough number of bytes that wait to be written to the tables."""

    def open(self) -> Opened:
        """Lock the directory, and check and read its data.  Blocks until that is done.

        Damaged data is moved into the folder ``damaged``, and the server begins without data.

        :raises StoreFull: the disk has too little room; opening it may be tried again.
        :raises StoreError: the directory is in use, or of a newer version, or has damaged data already.
        """

    def found(self, document: FoundingDocument, done: Callable[[Opened], object]) -> None:
        """Store the founding document, synced.  From then on, the server has data."""

    def write(self, applied: Applied, term: int, done: Callable[[], object]) -> None:
        """Put rows into the tables, all or nothing.  When ``done`` is called, readers see them; they are not synced.

        :param term: of the last entry that the rows are from.
        """

    def sync(self, done: Callable[[int], object]) -> None:
        """Sync the tables.  ``done`` gets the last entry in them: the log may be trimmed up to it."""

    def page(self, query: PageQuery, done: Callable[[Page], object]) -> None:
        """Read a page of history.  A stream that does not exist has no posts."""

    def search(self, query: SearchQuery, done: Callable[[Page], object]) -> None:
        """Find posts by their words, newest first.  Posts that are not indexed yet are missing."""

    def copy(self, offset: int, done: Callable[[Piece | None], object], min_index: int = 0) -> None:
        """Read a piece of a snapshot of the tables, for another server; None if there is no room for a snapshot.

        :param offset: beyond the end of the snapshot, it stands for 0.
        :param min_index: a snapshot without this entry is replaced by a new one.
        """

    def take(self, piece: Piece | None, done: Callable[[int | None], object]) -> None:
        """Take a piece of another server's tables; None: discard the pieces so far.

        ``done`` gets the offset of the piece that is needed next, or None: the copy is complete.
        """

    def install(self, done: Callable[[Opened], object]) -> None:
        """Put the complete copy in place of the tables, synced.  The log goes on from it.

        The present journal is closed.  Until ``done`` is called, only :meth:`close` may be used.
        """

    def distrust(self, why: str) -> None:
        """Mark the data as damaged, so that the next start moves it into the folder ``damaged``."""

    def close(self, done: Callable[[], object]) -> None:
        """Finish what was asked for, and release the directory."""
