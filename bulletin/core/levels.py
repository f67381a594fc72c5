"""The *levels* of a board, which let servers of two releases work together.

A board's level is part of its replicated state. It fixes the storage format, which has the same number, and
the revision of the rules (:mod:`bulletin.core.board.gates`). A program writes only what that level allows,
so the previous release can read it all. :mod:`bulletin.core.server.upgrades` raises the level.
"""

from typing import Final

FIRST_LEVEL: Final = 18
"""The level of data and messages that state none. Older storage formats are migrated to it when opened."""

SERVED_LEVEL: Final = 26
"""The lowest level at which a board answers requests: that of the previous release.

A board below it replays its log and raises itself. Only the state machine and the storage know those levels.
"""

NEWEST_LEVEL: Final = 27
"""The highest level that this program supports. Raise it once per release."""

REPLAYABLE_LEVELS: Final = range(FIRST_LEVEL, NEWEST_LEVEL + 1)
