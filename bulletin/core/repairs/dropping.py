"""Says which rows and commands a recovery may drop without opening access, and audits what it has dropped."""

from typing import Final

import attrs

from bulletin.core.board import settings
from bulletin.core.board.access.audit_log import audit
from bulletin.core.board.actor import Actor
from bulletin.core.board.change_rules import SettingChange
from bulletin.core.board.command_checks import check_command
from bulletin.core.board.command_rules import COMMAND_RULES, decode_payload
from bulletin.core.board.commands import AuthMethod, Command, decode
from bulletin.core.board.failures import format_position
from bulletin.core.board.handlers import anonymous_posts, marks, posts, read_positions, threads, uploads
from bulletin.core.board.model import Post
from bulletin.core.board.rows import EditRow
from bulletin.core.board.state import BoardState
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.errors import Refusal

LOG_CUT: Final = "comandos_cortados"
ROWS_DROPPED: Final = "linhas_descartadas"
"""The actions in the audit log."""

_NEW_POSTS: Final = frozenset({posts.PUBLISH, posts.SEND, anonymous_posts.POST_ANONYMOUSLY})
_MARKS: Final = frozenset({
    marks.REACT, marks.PIN, marks.CAST_VOTE, threads.KEEP_WAITING, read_positions.MARK_READ,
    threads.FOLLOW, threads.RESOLVE, threads.ACCEPT, threads.MARK_THREAD_READ, threads.MARK_THREAD_UNREAD,
})  # fmt: skip


@attrs.frozen
class Cut:
    """The commands that a recovery drops from the log.

    :param start: the position of the first failing command.
    :param only: the positions to drop, if the other commands may be acknowledged, and so must be applied.
        None drops everything from ``start`` on.
    """

    start: int
    only: frozenset[int] | None = None

    def drops(self, position: int) -> bool:
        return position >= self.start if self.only is None else position in self.only


def is_disposable(setting: str) -> bool:
    """Return whether a setting's rows may be dropped. A damaged row may name a setting that doesn't exist."""
    return setting in settings.RULES and bool(settings.RULES[setting].disposable)


def is_disposable_command(encoded: bytes) -> bool:
    """Return whether a command restricts nobody, and later ones have the same effect after its stand-in.

    An upload doesn't qualify: its post would be refused, and the next posts would get other numbers.
    """
    try:
        command = decode(encoded)
        payload = decode_payload(command)
    except Exception:  # noqa: BLE001 - the decoder may have the very bug that is being repaired
        return False
    if isinstance(payload, SettingChange):
        # Without its removal, a push subscription would go on sending posts to a device.
        return is_disposable(payload.setting) and payload.value is not None
    return COMMAND_RULES[command.kind] in _NEW_POSTS | _MARKS


def leave_deleted_post(board: BoardState, actor: Actor, command: Command) -> None:
    """Stand in for a dropped command: if it has added a post, add a deleted one.

    Later commands depend on the post's number and its sender's registration. Otherwise a deletion would hit
    the wrong post, and the sender's removal would be refused.
    """
    rule, payload = COMMAND_RULES[command.kind], decode_payload(command)
    if rule not in _NEW_POSTS:
        return
    # The text and the attachments are left out, because they are the likeliest triggers of the bug.
    bare = attrs.evolve(payload, files=()) if isinstance(payload, anonymous_posts.AnonymousPost) else None
    try:
        check_command(board, command, payload, actor)
        post = rule.handler(board, actor, attrs.evolve(command, message="-"), bare)
    except Refusal:
        return  # The original was refused too, and took no number.
    assert isinstance(post, Post)
    stream = board.streams.by_name[command.target]
    board.rows.append(EditRow(stream.number, post.seq, "", "", actor.time, None, False))
    posts.record_deletions(board.settings, actor, stream.name, [post.seq])
    if actor.auth is not AuthMethod.WEBHOOK:  # A webhook's attachments are ignored, and so unchecked.
        for file_id in sorted({file[0] for file in getattr(payload, "files", ())}):
            uploads.drop_file(board, file_id)


def audit_cut(board: StateMachine, time: float, position: int, commands: int) -> None:
    audit(board.settings, board.begin_repair(time), LOG_CUT, "", format_position(position), commands)


def audit_dropped_rows(board: StateMachine, time: float, setting: str, rows: int) -> None:
    # The entry omits the rows' keys, because an erasure would not find the user names in them.
    audit(board.settings, board.begin_repair(time), ROWS_DROPPED, "", setting, rows)
