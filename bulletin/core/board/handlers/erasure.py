"""Commands that erase a user, and that audit an export of their posts. Only a control socket may send them.

An erasure is a series of idempotent commands. The first one locks the user out, so that a scan for their
posts misses none. Each further one deletes a batch of posts or, if it names none, a batch of settings.

The user's name stays stored: it is part of the hash chain, and nobody else may inherit the inbox.
"""

import sys
from collections.abc import Iterable, Set as AbstractSet
from heapq import nsmallest
from typing import Any, Final

from bulletin.core.board.access.audit_log import anonymize_entries, audit
from bulletin.core.board.access.permissions import has_owner
from bulletin.core.board.access.shares import count_items
from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.command_rules import Access, CommandRule, Target, operator_only
from bulletin.core.board.commands import AuthMethod, Command, Payload
from bulletin.core.board.gates import Gate
from bulletin.core.board.handlers.account_settings import end_membership
from bulletin.core.board.handlers.bulk_deletion import (
    BATCH_POSTS,
    BATCH_SETTINGS,
    delete_posts,
    remove_reactions,
)
from bulletin.core.board.handlers.evidence import anonymize_reporters, permit_erasure
from bulletin.core.board.handlers.uploads import drop_file, release_held_files
from bulletin.core.board.handlers.webhooks import revoke_webhooks_of
from bulletin.core.board.interruptions import stop_messages_to_erased, unlink_erased
from bulletin.core.board.model import StreamKind
from bulletin.core.board.personal_data import Address, values_naming
from bulletin.core.board.results import Batch
from bulletin.core.board.setting_rules import Erasure, Place
from bulletin.core.board.settings import (
    ASKER,
    BANNED,
    CHANNEL_SHARE,
    DECLARED,
    ERASED,
    EXPORTED,
    FILE,
    ITEM_SHARE,
    OWNER_ERASED,
    PASSWORD,
    USAGE,
    USER_SHARE,
)
from bulletin.core.board.state import BoardState
from bulletin.core.board.text.validation import ERASED_NAME
from bulletin.core.errors import Code, Refusal
from bulletin.core.value_class import value


def _check_user(board: BoardState, actor: Actor, command: Command, _payload: object) -> None:
    # Others are refused next, and must not learn which names are erased.
    if actor.auth is AuthMethod.ADMINISTRATOR and not board.has_inbox(command.target):
        raise Refusal(Code.NO_SUCH_USER, "qual")


_USER: Final = Target(_check_user, "qual")


@value
class ErasedPosts(Payload):
    """The payload of a command that erases a user: the stream and the ``seq`` of each post to delete."""

    posts: tuple[Any, ...] | list[Any]
    discards_evidence: bool = False


def _erase(board: BoardState, actor: Actor, command: Command, batch: ErasedPosts) -> Batch:
    """Take the next step. Only posts are counted."""
    settings, names = board.settings, board.settings.bots.with_bots(command.target)
    for name, seq in batch.posts:
        stream = board.streams.by_name.get(name)
        if stream is None or stream.kind is StreamKind.FILE or seq > stream.seq:
            raise Refusal(Code.NO_SUCH_POST, "posts")
    is_first_step = not settings.users.is_erased(command.target)
    if is_first_step:
        permit_erasure(settings, actor, names, discards=batch.discards_evidence)
        _lock_out(board, actor, names)
        audit(settings, actor, ERASED, "", ERASED_NAME, True)
    if batch.posts:
        delete_posts(board, actor, batch.posts)
        return Batch(len(batch.posts), has_more=True)
    if anonymous := settings.anonymous.posts_of(names):
        if not is_first_step:  # The scan that follows the first step needs the records, to count the posts.
            _erase_anonymous_posts(board, actor, nsmallest(BATCH_POSTS, anonymous))
        return Batch(0, has_more=True)
    is_unfinished = _remove_values(board, actor, names, BATCH_SETTINGS)
    return Batch(0, has_more=is_unfinished or _remove_accounts(settings, names))


def erase_at_once(
    board: BoardState, actor: Actor, names: AbstractSet[str], posts: Iterable[tuple[str, int]]
) -> None:
    """Take all steps of an erasure, however much they remove. This is for a board that is not running.

    :param names: the users, with their bots.
    :param posts: the stream and the ``seq`` of each post that was written under one of these names.
    """
    _lock_out(board, actor, names)
    delete_posts(board, actor, posts)
    _erase_anonymous_posts(board, actor, sorted(board.settings.anonymous.posts_of(names)))
    is_unfinished = True
    while is_unfinished:
        is_unfinished = _remove_values(board, actor, names, sys.maxsize)
        count_items(board.settings, actor)
    _remove_accounts(board.settings, names)


def _remove_values(board: BoardState, actor: Actor, names: AbstractSet[str], limit: int) -> bool:
    """Remove up to ``limit`` of these users' settings or, if none are left, a batch of their uploads.

    Return whether there was anything to remove.
    """
    settings = board.settings
    anonymize_entries(settings, names)
    anonymize_reporters(settings, names)
    is_declared = actor.revision >= Gate.DECLARED_ERASURE
    reported_posts = _reported_posts(settings)
    is_unfinished = (
        _remove_settings(settings, names, actor.revision, limit)
        or (not is_declared and remove_reactions(settings, names))
        or _drop_uploads(board, names)
    )
    release_held_files(board, reported_posts - _reported_posts(settings))
    if is_declared:
        board.note_erasure(actor)
    return is_unfinished


def _reported_posts(settings: BoardSettings) -> set[tuple[str, int]]:
    return {*settings.reports.by_post.keys(), *settings.reports.kept.by_post.keys()}


def _erase_anonymous_posts(board: BoardState, actor: Actor, posts: list[tuple[str, int]]) -> None:
    """Remove the records of who wrote these posts. Delete the posts too, since no later scan could find them."""
    delete_posts(board, actor, posts)
    for channel, seq in posts:
        board.settings.set(ASKER, channel, str(seq), None)


def _lock_out(board: BoardState, actor: Actor, names: AbstractSet[str]) -> None:
    settings = board.settings
    owned = {
        each
        for name in names
        for each in settings.roles.stored_channels_of(name)
        if has_owner(settings, each)
    }
    for name in sorted(names):
        settings.set(ERASED, "", name, True)
        settings.set(BANNED, "", name, True)
        end_membership(board, actor, name)
        revoke_webhooks_of(settings, name)
        stop_messages_to_erased(settings, name)
        unlink_erased(settings, name)
    for channel in sorted(owned):
        if not has_owner(settings, channel):
            settings.set(OWNER_ERASED, channel, "", True)


def _remove_settings(settings: BoardSettings, names: AbstractSet[str], revision: int, limit: int) -> bool:
    found = (
        address
        for setting, rule in DECLARED
        for personal in rule.personal_data
        if personal.erasure is Erasure.REMOVES
        and (revision >= Gate.DECLARED_ERASURE or personal.place in (Place.SUBJECT, Place.KEY))
        for address in values_naming(settings, setting, personal.place, names)
    )
    batch = nsmallest(limit, found)
    for address in batch:
        settings.set(*address, None)
    return bool(batch)


def _drop_uploads(board: BoardState, names: AbstractSet[str]) -> bool:
    files = ((id_, board.settings.get(FILE, id_)) for id_ in board.settings.files.unattached)
    batch = nsmallest(BATCH_SETTINGS, (id_ for id_, file in files if file and file.owner in names))
    for id_ in batch:
        drop_file(board, id_)
    return bool(batch)


def _remove_accounts(settings: BoardSettings, names: AbstractSet[str]) -> bool:
    """Remove passwords and usage. Any earlier, removed values would be refunded to the anonymous share."""
    shares = CHANNEL_SHARE, ITEM_SHARE, USER_SHARE
    addresses: list[Address] = [(PASSWORD, name, "") for name in names]
    addresses += [(USAGE, "", f"{share} {name}") for name in names for share in shares]
    stored = sorted(address for address in addresses if settings.get(*address) is not None)
    for address in stored:
        settings.set(*address, None)
    return bool(stored)


ERASE_USER: Final = CommandRule(
    kind=25, payload=ErasedPosts, handler=_erase,
    applies_to=_USER, needs=Access.NONE, who=operator_only, when_muted=True,
)  # fmt: skip


def _audit_export(board: BoardState, actor: Actor, command: Command, _payload: None) -> None:
    if board.settings.users.is_erased(command.target):
        raise Refusal(Code.NO_SUCH_USER, "qual")
    audit(board.settings, actor, EXPORTED, "", command.target, True)


AUDIT_EXPORT: Final[CommandRule[None]] = CommandRule(
    kind=26, payload=None, handler=_audit_export,
    applies_to=_USER, needs=Access.NONE, who=operator_only, when_muted=True,
)  # fmt: skip
