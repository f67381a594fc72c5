"""Removes the values whose declaration says that they end with a channel, a user's access or a post."""

from collections.abc import Callable, Collection, Iterable, Mapping

from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.model import post_key, split_post_key
from bulletin.core.board.setting_rules import Ends, Key, Scope
from bulletin.core.board.settings import (
    DECLARED,
    FOLLOWING,
    MARKED_UNREAD,
    READ_GENERATION,
    READ_POSITION,
    ROLE,
    THREAD_READ,
    AnySetting,
)


def remove_with(settings: BoardSettings, event: Ends, name: str) -> None:
    """Remove the values that are declared to end with an event of this channel or user."""
    for setting, rule in DECLARED:
        if event not in rule.ends:
            continue
        if rule.of_channel if event is Ends.WITH_CHANNEL else rule.of_user:
            _remove(settings, setting, [name], list)
        elif setting == ROLE:
            _remove(settings, ROLE, settings.roles.rosters[name], lambda _: [name])
        else:
            _remove(
                settings, setting, settings.by_subject(setting), lambda keys: [name] if name in keys else []
            )


def remove_with_posts(settings: BoardSettings, stream: str, seqs: range) -> None:
    """Remove the values that are declared to end with these posts."""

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
        if Ends.WITH_POST not in rule.ends:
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


def remove_positions(settings: BoardSettings, channel: str) -> None:
    """Remove the members' read positions and followed threads in a channel, which are most of a term's items.

    Those of other readers stay, since finding them would scan every user's.
    """

    def threads_among(keys: Mapping[str, object]) -> list[str]:
        return sorted(key for key in keys if key.startswith(channel) and split_post_key(key)[0] == channel)

    members = settings.roles.roles_in(channel)
    for position in READ_POSITION, READ_GENERATION:
        _remove(settings, position, members, lambda keys: [channel] if channel in keys else [])
    for mark in FOLLOWING, THREAD_READ:
        _remove(settings, mark, members, threads_among)


def _remove(
    settings: BoardSettings,
    setting: AnySetting,
    subjects: Iterable[str],
    select: Callable[[Mapping[str, object]], list[str]],
) -> None:
    for subject in sorted(subjects):
        for which in select(settings.get_all(setting, subject)):
            settings.set(setting, subject, which, None)
