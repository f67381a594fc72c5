"""Adds to a stored post what the settings say about it, such as its reactions and attachments."""

from itertools import filterfalse

import attrs

from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.content.polls import read_poll
from bulletin.core.board.model import Post, post_key
from bulletin.core.board.reading.seq_ranges import range_of
from bulletin.core.board.settings import (
    BOT,
    MAY_INVITE,
    POLL,
    POLL_CLOSED,
    POLL_LOCKED,
    PURPOSE,
    PURPOSES_WITH_TEACHERS,
    REACTION,
    THREADED,
    VOTE,
)
from bulletin.core.board.staff_posts import is_by_staff
from bulletin.core.board.state import BoardState
from bulletin.core.board.text.reply_mention import reply_mention
from bulletin.core.board.text.validation import ERASED_NAME


def has_teacher_badge(settings: BoardSettings, post: Post) -> bool:
    """Return whether a teacher posted this with a login, on the board of a school or a university.

    An administrator's badge takes precedence. The page's ``model/names/teachers.js`` follows role changes.
    """
    return (
        post.auth is AuthMethod.TOKEN
        and post.user in settings.by_subject(MAY_INVITE)
        and settings.get(PURPOSE) in PURPOSES_WITH_TEACHERS
        and not (post.by_administrator or settings.bots.owner_of(post.user))
    )


def complete_post(board: BoardState, post: Post, voter: str = "", summary_for: str = "") -> Post:
    """Return a post with the fields filled in that are stored as settings.

    For ``voter``, see `read_poll`; for ``summary_for``, `ReactionIndex.read`.
    """
    settings = board.settings
    if post.deleted and settings.users.is_erased(post.user):
        return attrs.evolve(post, user=ERASED_NAME, bulk_deleted=True)
    if post.parent_author and post.reply > settings.posts.purged_seq(post.stream):
        hidden = reply_mention(
            post.message, post.parent_author, post.mentions or (), settings.users.display_name
        )
        post = attrs.evolve(post, parent_author="", reply_mention=hidden)
    if post.mentions and any(map(settings.users.is_erased, post.mentions)):
        # The text may have only a display name, where the user name is a phone number.
        post = attrs.evolve(post, mentions=tuple(filterfalse(settings.users.is_erased, post.mentions)))
    if settings.by_subject(BOT) and not post.by_webhook and (owner := settings.bots.owner_of(post.user)):
        post = attrs.evolve(post, owner=owner)
    by_teacher = has_teacher_badge(settings, post)
    by_staff = post.stream in settings.by_subject(THREADED) and is_by_staff(board, post)
    if by_teacher or by_staff:
        post = attrs.evolve(post, by_teacher=by_teacher, by_staff=by_staff)
    if post.deleted and range_of(settings.posts.bulk_deleted(post.stream), post.seq):
        return attrs.evolve(post, bulk_deleted=True)
    key = post_key(post.stream, post.seq)
    ids, reactions = settings.files.of_post(post.stream, post.seq), settings.get_all(REACTION, key)
    poll, resolved = settings.get(POLL, key), settings.posts.is_resolved(post.stream, post.seq)
    if post.deleted or not (ids or reactions or poll or resolved):
        return post
    listed, counts = settings.reactions.read(key, summary_for)
    closed, locked = bool(settings.get(POLL_CLOSED, key)), bool(settings.get(POLL_LOCKED, key))
    return attrs.evolve(
        post,
        files=settings.files.files_at(post.stream, post.seq),
        reactions=listed,
        reaction_counts=counts,
        poll=poll
        and read_poll(post.message, poll, settings.get_all(VOTE, key), voter, closed=closed, locked=locked),
        resolved=resolved,
        accepted=settings.posts.accepted_answer(post.stream, post.seq),
        accepted_by=settings.posts.accepted_by(post.stream, post.seq),
    )
