"""Describes a board in one line, so that an operator sees at the start whether it is the intended one."""

import time

from bulletin.core.board.model import StreamKind
from bulletin.core.board.settings import BOARD_NAME, ERASED
from bulletin.core.board.state import BoardState
from bulletin.runtime.escape import escape_controls


def summarize_board(board: BoardState) -> str:
    settings, name = board.settings, board.settings.get(BOARD_NAME)
    inboxes, channels = [*board.streams.heads(StreamKind.INBOX)], [*board.streams.heads(StreamKind.CHANNEL)]
    if not (inboxes or channels or name):
        return "This is a new, empty board. If you expected another, stop it and check --data."
    user_count = len(inboxes) - len(settings.get_all(ERASED))
    channel_count = sum(
        board.has_channel(each.name) and not settings.groups.is_group(each.name) for each in channels
    )
    latest = max((each.received for each in (*inboxes, *channels) if each.seq), default=None)
    last_post = "none" if latest is None else time.strftime("%Y-%m-%d %H:%M", time.localtime(latest))
    title = f'the board "{escape_controls(name)}"' if name else "an existing board"
    return f"Found {title}. Users: {user_count}. Channels: {channel_count}. Last post: {last_post}."
