"""Indexes reactions by user, and those to popular posts by emoji, so that no request visits them all."""

from bisect import bisect_left, bisect_right
from collections import Counter
from collections.abc import Iterator, Mapping
from typing import Final

from bulletin.core.board.content.reactions import StoredReaction, emoji_key, group_reactions
from bulletin.core.board.model import ReactionCounts, Reactions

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
    """Its methods take a post's key and its stored ``reactions``, which map each reaction's key to its clock."""

    def __init__(self) -> None:
        self._posts: Final[dict[str, dict[str, _EmojiGroup]]] = {}
        self._by_user: Final[dict[str, dict[str, set[str]]]] = {}
        """For each user, the posts that have each of the user's reaction keys."""

    def of_user(self, user: str) -> Iterator[tuple[str, str]]:
        """Yield the post's key and the reaction's key for each of a user's reactions, in no fixed order."""
        return ((post, which) for which, posts in self._by_user.get(user, {}).items() for post in posts)

    def put(self, post: str, reactions: Mapping[str, int], which: str, clock: int | None) -> None:
        """Index a change that is about to be made to ``reactions``. A ``clock`` of None removes the reaction."""
        own = self._by_user.setdefault(which.split(" ", 1)[1], {})
        posts = own.setdefault(which, set())
        (posts.discard if clock is None else posts.add)(post)
        if not posts:
            del own[which]
        if len(reactions) - (which in reactions) + (clock is not None) <= FEW_REACTIONS_MAX:
            self._posts.pop(post, None)
            return
        if post not in self._posts:
            self._posts[post] = {}
            for earlier in reactions.items():
                self._add(post, reactions, *earlier)
        if which in reactions:
            self._remove(post, reactions, which)
        if clock is not None:
            self._add(post, reactions, which, clock)

    def counts(self, post: str, reactions: Mapping[str, int]) -> ReactionCounts:
        if post not in self._posts:
            return tuple((emoji, len(names)) for emoji, names in group_reactions(reactions))
        return tuple((group.emoji, len(group.keys)) for group in self._groups(post, reactions))

    def read(
        self, post: str, reactions: Mapping[str, int], summary_for: str
    ) -> tuple[Reactions, ReactionCounts]:
        """Return the names that a reply lists and, if they are a summary, the counts.

        :param summary_for: the reader who accepts a summary, which always has their own reactions; or empty.
        """
        if not summary_for or post not in self._posts:
            return group_reactions(reactions), ()
        summary = []
        for group in self._groups(post, reactions):
            names = [which.split(" ", 1)[1] for which in group.keys[:SUMMARY_NAMES]]
            if any(StoredReaction(emoji, summary_for).which in reactions for emoji in group.spellings):
                names.append(summary_for)
            summary.append((group.emoji, tuple(dict.fromkeys(names))))
        return tuple(summary), self.counts(post, reactions)

    def _groups(self, post: str, reactions: Mapping[str, int]) -> list[_EmojiGroup]:
        return sorted(self._posts[post].values(), key=lambda group: reactions[group.keys[0]])

    def _add(self, post: str, reactions: Mapping[str, int], which: str, clock: int) -> None:
        emoji = which.split(" ", 1)[0]
        groups, key = self._posts[post], emoji_key(emoji)
        group = groups[key] = groups.get(key) or _EmojiGroup()
        group.keys.insert(bisect_right(group.keys, clock, key=reactions.__getitem__), which)
        group.spellings[emoji] += 1

    def _remove(self, post: str, reactions: Mapping[str, int], which: str) -> None:
        emoji = which.split(" ", 1)[0]
        groups, key = self._posts[post], emoji_key(emoji)
        keys = groups[key].keys
        del keys[keys.index(which, bisect_left(keys, reactions[which], key=reactions.__getitem__))]
        groups[key].spellings[emoji] -= 1
        if not keys:
            del groups[key]
