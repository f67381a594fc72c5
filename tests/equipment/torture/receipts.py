"""Checks that every server's disk agrees with the receipts of acknowledged posts.

There are two sources: the post's row, which is kept forever (hash, index, id, clock), and the deduplication
window of the last 131,072 operations (sequence number, index, term, hash). For older operations, a term can
only be compared with those of other receipts, since terms never decrease along the log.
"""

from collections.abc import Iterable, Iterator, Sequence
from itertools import pairwise

from bulletin.core.board.commands import IdScope
from bulletin.core.board.dedup import operation_key
from bulletin.core.board.results import AtPost
from bulletin.core.board.retries import PROTECTED_SCOPE
from bulletin.core.log.interface import index_of
from tests.equipment.torture.disk_check import DiskContents
from tests.equipment.torture.recording import Receipt


def check_term_order(receipts: Iterable[Receipt]) -> list[str]:
    """Check the Raft terms in the acknowledgements of posts, and return a message for each violation.

    A later log index must not have a lower term, and one index must not have two different terms.
    """
    ordered = sorted(receipts, key=lambda receipt: (receipt.index, receipt.term))
    return [
        f"{_describe(before)} says term {before.term} at index {before.index}; {_describe(after)} says term"
        f" {after.term} at index {after.index}"
        for before, after in pairwise(ordered)
        if after.term < before.term or (after.index == before.index and after.term != before.term)
    ]


def mismatched_receipts(disk: DiskContents, receipts: Sequence[Receipt]) -> Iterator[tuple[Receipt, str]]:
    """Compare the acknowledgements of posts with a server's disk, and yield (receipt, how it differs)."""
    oldest = _oldest_in_window(disk, receipts)
    for receipt in receipts:
        mismatch = _compare_with_post(disk, receipt)
        mismatch = mismatch or _compare_with_window(disk, receipt, oldest)
        if mismatch is not None:
            yield receipt, f"{_describe(receipt)} says {mismatch}"


def _describe(receipt: Receipt) -> str:
    return f"the receipt of {receipt.stream} {receipt.seq} ({receipt.id})"


def _compare_with_post(disk: DiskContents, receipt: Receipt) -> str | None:
    held = disk.posts.get((receipt.stream, receipt.seq))
    if held is None:
        return f"hash {receipt.chain.hex()} at index {receipt.index}; {disk.name} has nothing there"
    index = index_of(held.position)
    if (held.chain, index, held.id) != (receipt.chain, receipt.index, receipt.id):
        return (
            f"hash {receipt.chain.hex()} at index {receipt.index}; {disk.name} has hash {held.chain.hex()}"
            f" at index {index}, of {held.id}"
        )
    if receipt.clock <= held.clock:
        return f"clock {receipt.clock}, which does not come after the post's, {held.clock} on {disk.name}"
    return None


def _stored_answer(disk: DiskContents, receipt: Receipt) -> tuple[int, int, int, bytes] | None:
    for scope in (PROTECTED_SCOPE, IdScope.USER):  # posts with a token, and without
        found = disk.dedup_window.find(operation_key(scope, receipt.user, receipt.id), receipt.id)
        if found is not None:
            answer = found[1]
            return AtPost.of(answer).seq, answer.index, answer.term, answer.chain
    return None


def _oldest_in_window(disk: DiskContents, receipts: Sequence[Receipt]) -> float:
    """Return the log index from which a server must still have the stored reply for every receipt.

    A server keeps only the replies to its latest operations, to deduplicate retries. The result is the lowest
    index of a receipt whose reply is still on disk, or 0 if no reply has been evicted yet.
    """
    if not disk.has_evicted:
        return 0
    known = (receipt.index for receipt in receipts if _stored_answer(disk, receipt) is not None)
    return min(known, default=float("inf"))


def _compare_with_window(disk: DiskContents, receipt: Receipt, oldest: float) -> str | None:
    claimed = receipt.seq, receipt.index, receipt.term, receipt.chain
    answer = _stored_answer(disk, receipt)
    if answer is None:
        return (
            f"index {receipt.index}; {disk.name} lacks it in its deduplication window"
            if receipt.index > oldest
            else None
        )
    if answer == claimed:
        return None
    return (
        f"term {receipt.term} at index {receipt.index}; {disk.name} would answer a retry with seq {answer[0]},"
        f" term {answer[2]} at index {answer[1]}, hash {answer[3].hex()}"
    )
