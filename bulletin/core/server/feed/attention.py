"""Computes the attention flags of a reply's posts for all its listeners.

A post's event has the flags of a reader with default settings, so all listeners share one copy of it.
``attention`` events override them for the others. The rule runs once for each cohort of readers with
equivalent settings, so a thread with a thousand followers costs little more than one with a single follower.
"""

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from functools import cache
from itertools import filterfalse
from typing import Final

from bulletin.core.board.attention import ANYBODY, NOTIFIES, UNFOLLOWED
from bulletin.core.board.handlers.threads import thread_followers
from bulletin.core.board.model import Post, StreamKind, post_key
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.notifications.recipients import (
    attention_of,
    custom_levels,
    default_level,
    quiet_users,
    singled_out,
)
from bulletin.core.operations.events import AttentionEvent
from bulletin.core.server.feed.audience import Audience, Listeners

_NOBODY: Final[frozenset[str]] = frozenset()

_Thread = list[tuple[Post, str]]
"""Posts, each with the user whom it replies to."""


class FeedAttention:
    """The attention flags of some posts, each given with the user whom it replies to."""

    def __init__(
        self, board: StateMachine, listeners: Listeners, posts: Iterable[tuple[Post, str]], now: float
    ) -> None:
        self._board, self._listeners, self._now = board, listeners, now
        self._quiet: Final[dict[tuple[str, int], frozenset[str]]] = {}
        self.defaults: Final[dict[int, int]] = {}
        """The flags for the posts' own events, by clock."""
        self._overrides: Final[defaultdict[tuple[frozenset[str], int], list[int]]] = defaultdict(list)
        """The posts' clocks, by users and flags."""
        self._personal: Final[defaultdict[tuple[frozenset[str], int], list[int]]] = defaultdict(list)
        """Likewise, for the users who differ from their cohort."""
        threads: defaultdict[tuple[str, int], _Thread] = defaultdict(list)
        for post, replied_to in posts:
            if post.kind is StreamKind.CHANNEL:
                threads[post.stream, post.thread].append((post, replied_to))
                continue
            # The sender gets the post's event too, and must not learn the recipient's settings from it.
            self.defaults[post.clock] = 0
            if flags := attention_of(board, post.stream, post, "", now):
                self._personal[frozenset([post.stream]), flags].append(post.clock)
        levels_in = cache(lambda channel: custom_levels(board, channel, listeners.readers_of(channel)))
        for (channel, root), thread in threads.items():
            self._add_thread(channel, root, thread, levels_in(channel))

    def events(self) -> Iterator[tuple[Audience, AttentionEvent]]:
        """Yield the overrides. For each post, the last one that a listener gets counts."""
        for (users, flags), clocks in (*self._overrides.items(), *self._personal.items()):
            yield (
                self._listeners.of_users(users),
                {"event": "attention", "attention": flags, "clocks": clocks},
            )

    def _quiet_readers(self, channel: str, second: int) -> frozenset[str]:
        """Return the listeners whom a channel's post from that second must not notify."""
        if (channel, second) not in self._quiet:
            users = quiet_users(self._board.settings, self._listeners.readers_of(channel), second, self._now)
            self._quiet[channel, second] = frozenset(users)
        return self._quiet[channel, second]

    def _add_thread(self, channel: str, root: int, thread: _Thread, levels: dict[str, str]) -> None:
        """Decide the replies in a thread, or with root 0 a channel's other posts."""
        board, readers = self._board, self._listeners.readers_of(channel)
        usual = default_level(board, channel)
        followers = thread_followers(board.settings, post_key(channel, root), readers) if root else {}
        cohorts = _cohorts(levels, usual, followers, sorted(post.seq for post, _ in thread))

        @cache
        def quiet_outside_cohorts(second: int) -> frozenset[str]:
            return self._quiet_readers(channel, second).difference(*cohorts.values())

        @cache
        def quiet_and_others(users: frozenset[str], second: int) -> tuple[frozenset[str], frozenset[str]]:
            quiet = self._quiet_readers(channel, second)
            return (users & quiet, users - quiet) if quiet else (quiet, users)

        for post, replied_to in thread:
            default = self.defaults[post.clock] = ANYBODY.attention(post, replied_to, usual, None)
            if default & NOTIFIES:
                self._override(post, quiet_outside_cohorts(int(post.time)), default & ~NOTIFIES)
            for (level, follows_after), cohort in cohorts.items():
                flags = ANYBODY.attention(post, replied_to, level, follows_after)
                quiet, others = _NOBODY, cohort
                if flags & NOTIFIES:
                    quiet, others = quiet_and_others(cohort, int(post.time))
                if flags != default:
                    self._override(post, others, flags)
                self._override(post, quiet, flags & ~NOTIFIES)
            self._add_exceptions(post, replied_to, levels, usual, followers)

    def _add_exceptions(
        self, post: Post, replied_to: str, levels: Mapping[str, str], usual: str, followers: Mapping[str, int]
    ) -> None:
        """Decide the readers whose flags may differ from their cohort's."""
        board, readers = self._board, self._listeners.readers_of(post.stream)
        exceptions: defaultdict[int, set[str]] = defaultdict(set)
        for user in singled_out(board, post, replied_to, readers):
            shared = ANYBODY.attention(post, replied_to, levels.get(user, usual), followers.get(user))
            if (flags := attention_of(board, user, post, replied_to, self._now)) != shared:
                exceptions[flags].add(user)
        for flags, names in exceptions.items():
            self._personal[frozenset(names), flags].append(post.clock)

    def _override(self, post: Post, users: frozenset[str], flags: int) -> None:
        if users:
            self._overrides[users, flags].append(post.clock)


def _cohorts(
    levels: dict[str, str], usual: str, followers: Mapping[str, int], seqs: list[int]
) -> dict[tuple[str, int | None], frozenset[str]]:
    """Group the users whose settings differ from the defaults by their level and ``follows_after``.

    :param seqs: the posts in ascending order. Users who began to follow between the same two are equivalent.
    """
    starts = [seqs[0] - 1, *seqs]
    cohorts: defaultdict[tuple[str, int | None], list[str]] = defaultdict(list)
    by_start: defaultdict[int, list[str]] = defaultdict(list)
    for user, after in followers.items():
        by_start[after].append(user)
    for after, users in by_start.items():
        start = after if after == UNFOLLOWED else starts[bisect_right(seqs, after)]
        cohorts[usual, start] += filterfalse(levels.__contains__, users)
        for user in filter(levels.__contains__, users):
            cohorts[levels[user], start].append(user)
    for user in filterfalse(followers.__contains__, levels):
        cohorts[levels[user], None].append(user)
    return {key: frozenset(users) for key, users in cohorts.items() if users}
