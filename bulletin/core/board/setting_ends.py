"""Removes the values whose declaration says that they end with a channel, a user's access or a post."""

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from typing import Final

from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.compact.thread_marks import as_thread_marks
from bulletin.core.board.model import post_key, split_post_key
from bulletin.core.board.personal_data import Address
from bulletin.core.board.setting_rules import Ends, Key, Scope
from bulletin.core.board.settings import (
    DECLARED,
    FOLLOWING,
    MARKED_UNREAD,
    NOTIFY,
    READ_GENERATION,
    READ_POSITION,
    ROLE,
    THREAD_READ,
    AnySetting,
)

_WITH_POST: Final = [(setting, rule) for setting, rule in DECLARED if Ends.WITH_POST in rule.ends]
_BY_SEQ: Final = [setting for setting, rule in _WITH_POST if rule.key is Key.SEQ]
_OF_POSTS: Final = [setting for setting, rule in reversed(_WITH_POST) if rule.scope is Scope.POST]
"""The order is reversed so that no vote outlasts its poll."""


def remove_with(settings: BoardSettings, event: Ends, name: str) -> None:
    """Remove the values that are declared to end with an event of this channel or user."""
    for setting, rule in DECLARED:
        if event not in rule.ends:
            continue
        if rule.of_channel if event is Ends.WITH_CHANNEL else rule.of_user:
            _remove(settings, setting, [name], list)
        elif setting == ROLE:
            _remove(settings, ROLE, settings.roles.rosters[name], lambda _: [name])
        elif setting == NOTIFY:
            _remove(settings, NOTIFY, settings.attention.users_with_level[name], lambda _: [name])
        else:
            _remove(
                settings, setting, settings.by_subject(setting), lambda keys: [name] if name in keys else []
            )


def remove_with_posts(
    settings: BoardSettings, stream: str, seqs: range, spared: Collection[AnySetting]
) -> None:
    """Remove the values declared to end with these posts, except those of the ``spared`` settings."""

    def posts_among(keys: Collection[str]) -> list[str]:
        if len(seqs) <= len(keys):  # scanning all reactions of a large board is slow
            return [key for seq in seqs if (key := post_key(stream, seq)) in keys]
        split = [(key, *split_post_key(key)) for key in keys]
        return [key for key, name, seq in split if name == stream and seq in seqs]

    def seqs_among(keys: Mapping[str, object]) -> list[str]:
        if len(seqs) <= len(keys):
            return [key for key in map(str, seqs) if key in keys]
        return [key for key in keys if int(key) in seqs]

    for setting, rule in DECLARED:
        if Ends.WITH_POST not in rule.ends or setting in spared:
            continue
        if rule.scope is Scope.POST:
            _remove(settings, setting, posts_among(settings.by_subject(setting)), list)
        elif rule.key is Key.SEQ:
            _remove(settings, setting, [stream], seqs_among)
        elif setting == MARKED_UNREAD:
            index = settings.posts.marked_unread_by
            users = {user for key in posts_among(index.keys()) for user in index[key]}
            _remove(settings, setting, users, posts_among)
        else:
            _remove(settings, setting, settings.by_subject(setting), posts_among)


def values_of_post(settings: BoardSettings, stream: str, seq: int) -> Iterator[Address]:
    """Yield the values that end with a post, in a deterministic order. The caller may remove each."""
    key = post_key(stream, seq)
    for setting in _OF_POSTS:
        if key in settings.by_subject(setting):
            yield from [(setting, key, which) for which in sorted(settings.get_all(setting, key))]
    for setting in _BY_SEQ:
        if str(seq) in settings.get_all(setting, stream):
            yield setting, stream, str(seq)
    for user in sorted(settings.posts.marked_unread_by[key]):
        yield MARKED_UNREAD, user, key


def lists_of_channel(settings: BoardSettings, channel: str) -> Iterator[Address]:
    """Like `values_of_post`, for the settings of which a channel can have many values."""
    for user in sorted(settings.attention.users_with_level[channel]):
        yield NOTIFY, user, channel
    for setting, rule in DECLARED:
        if Ends.WITH_CHANNEL in rule.ends and rule.of_channel and rule.key is not Key.NONE:
            for which in sorted(settings.get_all(setting, channel)):
                yield setting, channel, which


def positions_in(settings: BoardSettings, channel: str, user: str) -> list[Address]:
    """Return a user's read positions and followed threads in a channel, which are most of a term's items."""
    found: list[Address] = [
        (position, user, channel)
        for position in (READ_POSITION, READ_GENERATION)
        if channel in settings.get_all(position, user)
    ]
    for mark in FOLLOWING, THREAD_READ:
        if marks := settings.get_all(mark, user):
            found += [(mark, user, key) for key in as_thread_marks(marks).threads_in(channel)]
    return found


def _remove(
    settings: BoardSettings,
    setting: AnySetting,
    subjects: Iterable[str],
    select: Callable[[Mapping[str, object]], list[str]],
) -> None:
    for subject in sorted(subjects):
        for which in select(settings.get_all(setting, subject)):
            settings.set(setting, subject, which, None)
