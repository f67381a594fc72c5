"""Rebuilds the state machine from the tables, and replays log entries on it outside a running server."""

from collections.abc import Sequence

import apsw
import attrs

from bulletin.core.board.model import StreamKind
from bulletin.core.board.outcome import Outcome
from bulletin.core.board.state_machine import Board
from bulletin.core.limits import OPERATIONS_REMEMBERED
from bulletin.core.log.interface import Entry, EntryKind, decode_batch, position_of
from bulletin.storage.tables import read_board, read_document, read_marks, write


@attrs.frozen
class Contents:
    """Summarises a board's posts.

    :param posts: the number of posts, including private messages.
    :param last: when the last post was received, in seconds since the epoch, or 0 if there is none.
    """

    posts: int
    last: float


def summarise_posts(board: Board) -> Contents:
    """Summarise a board's posts."""
    heads = [head for kind in (StreamKind.CHANNEL, StreamKind.INBOX) for head in board.heads(kind)]
    return Contents(sum(head.seq for head in heads), max((head.received for head in heads), default=0.0))


def load_state_machine(connection: apsw.Connection) -> Board:
    """Rebuild the state machine from the tables, which must contain a bootstrap document.

    :raises Damaged: a row is damaged or missing.
    """
    document = read_document(connection)
    assert document is not None
    return Board(read_board(connection, document, read_marks(connection), OPERATIONS_REMEMBERED))


def apply(board: Board, entry: Entry) -> list[Outcome]:
    """Apply a log entry to the state machine.

    :raises CannotApply: an incompatible version wrote the entry.
    """
    outcomes = []
    if entry.kind is EntryKind.OPERATIONS:
        for offset, command in enumerate(decode_batch(entry.body), 1):
            outcomes.append(board.apply(position_of(entry.index, offset), entry.term, command))
    elif entry.kind is EntryKind.ROSTER:
        board.keep(entry.body)
    board.applied_entry(entry.index)
    return outcomes


def replay(connection: apsw.Connection, entries: Sequence[Entry]) -> Board:
    """Apply log entries to the tables, and return the resulting state machine.

    :param connection: a read-write connection to the tables.
    :raises CannotApply: an incompatible version wrote an entry.
    :raises Damaged: a row is damaged or missing.
    """
    board = load_state_machine(connection)
    for entry in entries:
        applied = board.applied(apply(board, entry))
        write(connection, [applied], entry.term, OPERATIONS_REMEMBERED)
    return board
