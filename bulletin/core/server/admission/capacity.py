"""Measures how much of each board-wide limit is in use."""

from bulletin.core.board.model import StreamKind
from bulletin.core.board.settings import GROUP, REMOVED, SETTINGS_MAX, SHARED_QUOTA
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.limits import FILES_MAX


def measure_limits(board: StateMachine, users_max: int) -> dict[str, tuple[int, int]]:
    """Return the amount in use and the maximum of each limit, by name."""
    settings, streams = board.settings, board.streams
    users, channels = (len([*board.heads(kind)]) for kind in (StreamKind.INBOX, StreamKind.CHANNEL))
    orphaned = settings.count_orphaned_groups()
    groups = sum(not settings.is_deleted(name) for name in settings.by_subject(GROUP))
    return {
        "users": (users, users_max),
        "channels": (channels - len(settings.by_subject(REMOVED)) - orphaned, streams.channels_max),
        "groups": (groups - orphaned, streams.channels_max // 2),
        "files": (len(streams.by_name) - users - channels, FILES_MAX),
        "items": (settings.size, SETTINGS_MAX),
        "shared_quota": (settings.files.bytes_used[""], settings.get_or_default(SHARED_QUOTA)),
    }
