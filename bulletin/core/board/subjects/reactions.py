"""Indexes reactions by user, and those to popular posts by emoji, so that no request visits them all."""

from bisect import bisect_left, bisect_right, insort
from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping
from typing import Final

from bulletin.core.board.content.reactions import StoredReaction, emoji_key, group_reactions
from bulletin.core.board.model import ReactionCounts, Reactions
from bulletin.core.board.settings import REACTION
from bulletin.core.board.settings_store import SettingsStore

FEW_REACTIONS_MAX: Final = 30
"""A post with more reactions is indexed, and summarized for readers who ask for that."""

SUMMARY_NAMES: Final = 3
"""The number of names that a summary lists for each emoji, besides the reader's."""


class _EmojiGroup:
    """The reactions to one post with one emoji, in any spelling."""

    def __init__(self) -> None:
        self.keys: Final[list[str]] = []
        """The keys of the stored reactions, oldest first."""
        self.spellings: Final[Counter[str]] = Counter()

    @property
    def emoji(self) -> str:
        return max((emoji for emoji, count in self.spellings.items() if count), key=len)


class ReactionIndex:
    """Its methods take the `post_key` of a post."""

    def __init__(self, store: SettingsStore) -> None:
        self._store: Final = store
        self._posts: Final[dict[str, dict[str, _EmojiGroup]]] = {}
        self._by_user: Final[dict[str, dict[str, list[str]]]] = {}
        """By user and reaction key, the posts in a sorted list, which is far smaller than a set."""
        store.watch(REACTION, self._index_by_user, replays=False)
        store.watch(REACTION, self._index_by_emoji, replays=False)
        self._load()

    def _load(self) -> None:
        posts_by_key: defaultdict[str, list[str]] = defaultdict(list)
        for post, reactions in self._store.by_subject(REACTION).items():
            for which in reactions:
                posts_by_key[which].append(post)
            if len(reactions) > FEW_REACTIONS_MAX:
                self._add_all(post, reactions)
        for which, posts in posts_by_key.items():
            posts.sort()
            self._by_user.setdefault(which.split(" ", 1)[1], {})[which] = posts

    def of_user(self, user: str) -> Iterator[tuple[str, str]]:
        """Yield the post's key and the reaction's key for each of a user's reactions, in no fixed order."""
        return ((post, which) for which, posts in self._by_user.get(user, {}).items() for post in posts)

    def counts(self, post: str) -> ReactionCounts:
        reactions = self._store.get_all(REACTION, post)
        if post not in self._posts:
            return tuple((emoji, len(names)) for emoji, names in group_reactions(reactions))
        return tuple((group.emoji, len(group.keys)) for group in self._groups(post, reactions))

    def read(self, post: str, summary_for: str) -> tuple[Reactions, ReactionCounts]:
        """Return the names that a reply lists and, if they are a summary, the counts.

        :param summary_for: the reader who accepts a summary, which always has their own reactions; or empty.
        """
        reactions = self._store.get_all(REACTION, post)
        if not summary_for or post not in self._posts:
            return group_reactions(reactions), ()
        summary = []
        for group in self._groups(post, reactions):
            names = [which.split(" ", 1)[1] for which in group.keys[:SUMMARY_NAMES]]
            if any(StoredReaction(emoji, summary_for).which in reactions for emoji in group.spellings):
                names.append(summary_for)
            summary.append((group.emoji, tuple(dict.fromkeys(names))))
        return tuple(summary), self.counts(post)

    def _groups(self, post: str, reactions: Mapping[str, int]) -> list[_EmojiGroup]:
        return sorted(self._posts[post].values(), key=lambda group: reactions[group.keys[0]])

    def _index_by_user(self, post: str, which: str, old: int | None, new: int | None) -> None:
        own = self._by_user.setdefault(which.split(" ", 1)[1], {})
        posts = own.setdefault(which, [])
        if old is not None:
            del posts[bisect_left(posts, post)]
        if new is not None:
            insort(posts, post)
        if not posts:
            del own[which]

    def _index_by_emoji(self, post: str, which: str, old: int | None, new: int | None) -> None:
        reactions = self._store.get_all(REACTION, post)
        if len(reactions) <= FEW_REACTIONS_MAX:
            self._posts.pop(post, None)
        elif post not in self._posts:
            self._add_all(post, reactions)
        else:
            if old is not None:
                self._remove(post, reactions, which, old)
            if new is not None:
                self._add(post, reactions, which, new)

    def _add_all(self, post: str, reactions: Mapping[str, int]) -> None:
        self._posts[post] = {}
        for which, clock in reactions.items():
            self._add(post, reactions, which, clock)

    def _add(self, post: str, reactions: Mapping[str, int], which: str, clock: int) -> None:
        emoji = which.split(" ", 1)[0]
        groups, key = self._posts[post], emoji_key(emoji)
        group = groups[key] = groups.get(key) or _EmojiGroup()
        group.keys.insert(bisect_right(group.keys, clock, key=reactions.__getitem__), which)
        group.spellings[emoji] += 1

    def _remove(self, post: str, reactions: Mapping[str, int], which: str, clock: int) -> None:
        emoji = which.split(" ", 1)[0]
        groups, key = self._posts[post], emoji_key(emoji)
        keys = groups[key].keys
        first = bisect_left(keys, clock, key=lambda each: clock if each == which else reactions[each])
        del keys[keys.index(which, first)]
        groups[key].spellings[emoji] -= 1
        if not keys:
            del groups[key]
