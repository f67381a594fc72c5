"""Per-request cost limits. Each operation declares a budget, which ``test_budgets.py`` enforces."""

from typing import Final

import attrs

from bulletin.core.limits import KIB


@attrs.frozen
class Budget:
    """Limits for a request about short texts, however large the board is.

    :param steps: SQLite's instructions, for each item.
    :param reply_bytes: the size of the reply in JSON, for each item.
    :param item: what the cost is proportional to. Nothing else may make it grow.
    """

    steps: int
    reply_bytes: int
    item: str = "request"


WRITE: Final = Budget(400, KIB)
ROSTER: Final = Budget(400, KIB, "channel and user in the request")
POSITIONS: Final = Budget(400, KIB, "position in the request, and mark that it removes")
LOOKUP: Final = Budget(0, 4 * KIB)
"""It is answered from memory."""
PAGE: Final = Budget(150, KIB, "result")
SEARCH: Final = Budget(150, KIB, "result, and channel that the user may read")
NAMES: Final = Budget(0, KIB, "result")
BATCH: Final = Budget(100, KIB, "result, and conversation with a post in the last day")
SCAN: Final = Budget(40_000, 200 * KIB)
"""It examines a fixed number of rows, and returns a cursor."""
ERASURE: Final = Budget(40_000, KIB)
"""It deletes one batch."""
PIECES: Final = Budget(300, 300 * KIB, "result")
THREAD_SUMMARIES: Final = Budget(100, KIB, "listed thread, and undeleted reply in it")
UNREAD: Final = Budget(100, KIB, "listed conversation, mention or private message")
CANDIDATES: Final = Budget(60_000, 600 * KIB)
"""It selects from a fixed number of candidates."""
