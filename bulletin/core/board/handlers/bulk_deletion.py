"""The command with which an administrator deletes what somebody has written in the last day."""

from collections import defaultdict
from collections.abc import Iterable
from heapq import nsmallest
from itertools import islice, takewhile
from typing import Final

from bulletin.core.board.access.audit_log import audit_batch
from bulletin.core.board.access.permissions import has_admin_rights
from bulletin.core.board.actor import Actor
from bulletin.core.board.batches import Budget
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.command_rules import BOARD, Access, CommandRule
from bulletin.core.board.commands import Command, Payload
from bulletin.core.board.gates import Gate
from bulletin.core.board.handlers.channel_deletion import delete_channels
from bulletin.core.board.handlers.evidence import keep_reports
from bulletin.core.board.handlers.posts import clean_up_deleted_post, record_deletions
from bulletin.core.board.handlers.retention import strip_post
from bulletin.core.board.reading import seq_ranges
from bulletin.core.board.results import Batch
from bulletin.core.board.rows import EditRow
from bulletin.core.board.setting_values import ReactionTime
from bulletin.core.board.settings import (
    ALL_RECENT_DELETED,
    BULK_DELETED,
    CREATED,
    GROUP_CREATOR,
    REACTION,
    REACTION_TIMES,
    RECENT_DELETED,
)
from bulletin.core.board.state import BoardState
from bulletin.core.value_class import value

RECENT_SECONDS: Final = 86_400
REACTION_TIME_SECONDS: Final = 3600
"""The resolution of `REACTION_TIMES`. A bulk deletion may spare the reactions of the day's first hour."""

BATCH_POSTS: Final = 200
BATCH_SETTINGS: Final = 1000
BATCH_CHANNELS: Final = 50
"""One command deletes up to this many, so that other requests are not delayed."""


@value
class RecentPosts(Payload):
    """The payload of a command that deletes an author's recent posts, which the proposing server has found.

    :param everything: whether those include private messages, and the author's new channels follow them.
    """

    author: str
    everything: bool = False


def delete_posts(board: BoardState, actor: Actor, posts: Iterable[tuple[str, int]]) -> None:
    """Delete posts, given by stream and ``seq``, and record their ranges so that readers can skip them."""
    settings = board.settings
    deleted: defaultdict[str, list[int]] = defaultdict(list)
    for stream, seq in posts:
        if seq > settings.posts.purged_seq(stream):
            number = board.streams.by_name[stream].number
            board.rows.append(EditRow(number, seq, "", actor.user, actor.time, None, False))
            clean_up_deleted_post(board, actor, stream, seq)
            deleted[stream].append(seq)
    for stream, seqs in deleted.items() if actor.revision >= Gate.FLOOD_CLEANUP else ():
        record_deletions(settings, actor, stream, seqs)
        settings.set(
            BULK_DELETED, stream, "", seq_ranges.with_numbers(settings.posts.bulk_deleted(stream), seqs)
        )


def record_reaction_time(settings: BoardSettings, actor: Actor) -> None:
    """Update `REACTION_TIMES` for a new reaction."""
    times = settings.get(REACTION_TIMES) or []
    if actor.revision >= Gate.FLOOD_CLEANUP and (
        not times or abs(actor.time - times[-1].time) >= REACTION_TIME_SECONDS
    ):
        kept = times[-(RECENT_SECONDS // REACTION_TIME_SECONDS) :]
        settings.set(REACTION_TIMES, "", "", [*kept, ReactionTime(actor.time, actor.clock)])


def remove_reactions(settings: BoardSettings, users: Iterable[str], first_clock: int | None = None) -> bool:
    """Remove a batch of these users' reactions, from a Lamport clock on. Return whether there were any."""
    reactions = settings.by_subject(REACTION)
    selected = (
        (post, which)
        for user in users
        for post, which in settings.reactions.of_user(user)
        if first_clock is None or reactions[post][which] >= first_clock
    )
    batch = nsmallest(BATCH_SETTINGS, selected)
    for post, which in batch:
        settings.set(REACTION, post, which, None)
    return bool(batch)


def _delete_recent(board: BoardState, actor: Actor, _command: Command, recent: RecentPosts) -> Batch:
    """Delete one batch: of posts, or else of reactions, or else of channels. Only posts are counted."""
    findings, is_cleanup = actor.findings, actor.revision >= Gate.FLOOD_CLEANUP
    posts = _posts_within_budget(board, actor)
    delete_posts(board, actor, posts)
    for stream, seq in posts:
        keep_reports(board, actor, stream, seq)
    count = len(posts) - findings.already_deleted if posts else 0
    had_others = is_cleanup and not findings.posts and _delete_others(board, actor, recent)
    if count or had_others:
        audit_batch(
            board.settings,
            actor,
            ALL_RECENT_DELETED if recent.everything else RECENT_DELETED,
            recent.author,
            count,
        )
    return Batch(count, has_more=is_cleanup and bool(findings.posts or had_others))


def _posts_within_budget(board: BoardState, actor: Actor) -> list[tuple[str, int]]:
    """Strip the found posts, and return those to delete now. The next request finds the others again."""
    found, budget = list(actor.findings.posts), Budget(board)
    if actor.revision < Gate.DELETION_IN_BATCHES:
        return found
    stripped = list(takewhile(lambda post: strip_post(board, post[0], post[1], budget), found))
    # The findings don't say which posts were already deleted, so a part of them couldn't be counted.
    return [] if actor.findings.already_deleted and stripped != found else stripped


def _delete_others(board: BoardState, actor: Actor, recent: RecentPosts) -> bool:
    """Delete a batch of recent reactions or of emptied channels, and return whether there were any."""
    settings, since = board.settings, actor.time - RECENT_SECONDS
    clocks = [each.clock for each in settings.get(REACTION_TIMES) or () if each.time >= since]
    if clocks and remove_reactions(settings, settings.bots.with_bots(recent.author), clocks[0]):
        return True
    channels = _emptied_channels(board, recent.author, actor.time) if recent.everything else []
    delete_channels(board, actor, channels)
    return bool(channels)


def _emptied_channels(board: BoardState, author: str, time: float) -> list[str]:
    """Return a batch of the author's new channels, and of their groups, that have only bulk-deleted posts."""
    settings, authors = board.settings, board.settings.bots.with_bots(author)
    created = ((name, row[""]) for name, row in settings.by_subject(CREATED).items())
    new = [name for name, it in created if it.creator in authors and it.time >= time - RECENT_SECONDS]
    groups = settings.by_subject(GROUP_CREATOR)
    new += [name for name, row in groups.items() if row[""] in authors and settings.posts.bulk_deleted(name)]
    emptied = (
        name
        for name in sorted(new)
        if board.has_channel(name)
        and not settings.trash.is_deleting(name)
        and not settings.spaces.is_roster_shared(name)
        and not seq_ranges.gaps(
            settings.posts.bulk_deleted(name), settings.posts.purged_seq(name) + 1, board.last_seq(name)
        )
    )
    return list(islice(emptied, BATCH_CHANNELS))


DELETE_RECENT: Final = CommandRule(
    kind=21, payload=RecentPosts, handler=_delete_recent,
    applies_to=BOARD, needs=Access.NONE, when_muted=True,
    who=lambda settings, actor, *_: has_admin_rights(settings, actor.user, actor.auth),
)  # fmt: skip
