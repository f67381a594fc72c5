"""Says which rows an operator may drop from a recovered board, and audits what a recovery has left out."""

from typing import Final

from bulletin.core.board import settings
from bulletin.core.board.access.audit_log import audit
from bulletin.core.board.failures import format_position
from bulletin.core.board.state_machine import StateMachine

LOG_CUT: Final = "comandos_cortados"
ROWS_DROPPED: Final = "linhas_descartadas"
"""The actions in the audit log."""

DISPOSABLE: Final[frozenset[str]] = frozenset({
    settings.READ_POSITION, settings.THREAD_READ, settings.MARKED_UNREAD, settings.FOLLOWING,
    settings.REACTION, settings.REACTION_TIMES, settings.VOTE, settings.PINNED, settings.RESOLVED,
    settings.TOPIC, settings.TOPIC_AUTHOR, settings.BULK_DELETED, settings.LAST_DELETED,
    settings.NOTIFY, settings.QUIET_HOURS, settings.PAUSE, settings.PUSH,
})  # fmt: skip
"""The settings whose loss lets nobody read or do more, and on which no other row depends.

``restricts=False`` is not enough: dropping a value of ``REMOVED``, ``BARRED`` or ``LOGIN_CUTOFF`` opens access.
"""


def audit_cut(board: StateMachine, time: float, position: int, commands: int) -> None:
    audit(board.settings, board.begin_repair(time), LOG_CUT, "", format_position(position), commands)


def audit_dropped_rows(board: StateMachine, time: float, setting: str, rows: int) -> None:
    # The entry omits the rows' keys, because an erasure would not find the user names in them.
    audit(board.settings, board.begin_repair(time), ROWS_DROPPED, "", setting, rows)
