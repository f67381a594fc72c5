"""The command with which an administrator deletes what somebody has written in the last day."""

from collections import defaultdict
from itertools import islice
from typing import Final

from bulletin.core.board import seq_ranges
from bulletin.core.board.actor import Actor
from bulletin.core.board.audit_log import audit
from bulletin.core.board.command_rules import BOARD, Access, CommandRule, Effect
from bulletin.core.board.commands import Command, Payload
from bulletin.core.board.gates import Gate
from bulletin.core.board.permissions import has_admin_rights
from bulletin.core.board.posts import remove_dependents
from bulletin.core.board.rows import EditRow
from bulletin.core.board.setting_changes import delete_channel
from bulletin.core.board.settings import (
    ALL_RECENT_DELETED,
    BULK_DELETED,
    CREATED,
    GROUP_CREATOR,
    RECENT_DELETED,
)
from bulletin.core.board.state import BoardState
from bulletin.core.value_class import value

RECENT_SECONDS: Final = 86_400
BATCH_CHANNELS: Final = 50


@value
class RecentPosts(Payload):
    """The payload of a command that deletes an author's recent posts, which the proposing server has found.

    :param everything: whether those include private messages, and the author's new channels follow them.
    """

    author: str
    everything: bool = False


def _delete_recent(board: BoardState, actor: Actor, _command: Command, recent: RecentPosts) -> Effect:
    """Delete one batch. The effect's ``seq`` is the number of its posts or channels."""
    settings, count = board.settings, len(actor.findings.posts)
    deleted: defaultdict[str, list[int]] = defaultdict(list)
    for stream, seq in actor.findings.posts:
        if seq > settings.purged_seq(stream):
            number = board.streams.by_name[stream].number
            board.rows.append(EditRow(number, seq, "", actor.user, actor.time, None, False))
            remove_dependents(board, stream, seq - 1, seq)
            deleted[stream].append(seq)
    for stream, seqs in deleted.items() if actor.revision >= Gate.FLOOD_CLEANUP else ():
        settings.set(BULK_DELETED, stream, "", seq_ranges.with_numbers(settings.bulk_deleted(stream), seqs))
    if recent.everything and not count:
        for channel in _emptied_channels(board, recent.author, actor.time):
            delete_channel(board, channel)
            count += 1
    if count:
        audit(
            settings,
            actor,
            ALL_RECENT_DELETED if recent.everything else RECENT_DELETED,
            "",
            recent.author,
            count,
        )
    return Effect(seq=count)


def _emptied_channels(board: BoardState, author: str, time: float) -> list[str]:
    """Return a batch of the author's new channels, and of their groups, that have only bulk-deleted posts."""
    settings, authors = board.settings, {author, *board.settings.bots_of(author)}
    created = ((name, *row[""]) for name, row in settings.by_subject(CREATED).items())
    new = [name for name, creator, at in created if creator in authors and at >= time - RECENT_SECONDS]
    groups = settings.by_subject(GROUP_CREATOR)
    new += [name for name, row in groups.items() if row[""] in authors and settings.bulk_deleted(name)]
    emptied = (
        name
        for name in sorted(new)
        if board.has_channel(name)
        and not seq_ranges.gaps(
            settings.bulk_deleted(name), settings.purged_seq(name) + 1, board.last_seq(name)
        )
    )
    return list(islice(emptied, BATCH_CHANNELS))


DELETE_RECENT: Final = CommandRule(
    kind=21, payload=RecentPosts, handler=_delete_recent,
    applies_to=BOARD, needs=Access.NONE, when_muted=True,
    who=lambda settings, actor, *_: has_admin_rights(settings, actor.user, actor.auth),
)  # fmt: skip
