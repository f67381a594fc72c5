"""How emoji reactions are stored and grouped. Each is one value of the setting ``reacao`` of its post."""

from collections.abc import Mapping
from typing import Final, NamedTuple

from bulletin.core.board.model import ReactionCounts, Reactions
from bulletin.core.limits import KIB

EMOJIS_MAX: Final = 50
"""Maximum number of different emojis on one post."""

EMOJIS_PER_USER_MAX: Final = 20
"""One account's share of those. Names without a password add no emoji to a post that has this many."""

REACTIONS_WITHOUT_PASSWORD_MAX: Final = 5000
"""Names without a password add no reaction to a post that has this many."""

LISTED_BYTES_MAX: Final = 128 * KIB
"""The names in a post's reactions are listed up to this size, so that two posts always fit into a page."""

_NAME_OVERHEAD_BYTES: Final = 8
"""Counted for each name, which also bounds the number of values in a page."""


class StoredReaction(NamedTuple):
    """One user's reaction with one emoji."""

    emoji: str
    user: str

    @property
    def which(self) -> str:
        """The key under which the reaction is stored."""
        return f"{self.emoji} {self.user}"


def emojis_of(reactions: Mapping[str, int]) -> set[str]:
    return {which.split(" ", 1)[0] for which in reactions}


def emoji_key(emoji: str) -> str:
    """Normalize an emoji by removing the variation selector U+FE0F, which only some keyboards add."""
    return emoji.replace("\ufe0f", "")


def group_reactions(reactions: Mapping[str, int]) -> Reactions:
    """Group reactions by emoji, in order of first use.

    If an emoji occurs both with and without U+FE0F, the form with it is shown, because that one is coloured.
    Beyond :data:`LISTED_BYTES_MAX`, the longest lists lose their latest names.
    """
    spellings: dict[str, str] = {}
    users: dict[str, dict[str, None]] = {}
    for which in sorted(reactions, key=lambda which: reactions[which]):
        emoji, user = which.split(" ", 1)
        key = emoji_key(emoji)
        spellings[key] = max(spellings.get(key, ""), emoji, key=len)
        users.setdefault(key, {})[user] = None
    grouped = tuple((spellings[key], tuple(names)) for key, names in users.items())
    while reactions_bytes(grouped) > LISTED_BYTES_MAX:
        kept = max(len(names) for _, names in grouped) * 3 // 4
        grouped = tuple((emoji, names[:kept]) for emoji, names in grouped)
    return grouped


def reactions_bytes(reactions: Reactions) -> int:
    """Return how many bytes a post's reactions count towards the size limit of a page."""
    return sum(
        len(emoji.encode()) + len("".join(names).encode()) + _NAME_OVERHEAD_BYTES * len(names)
        for emoji, names in reactions
    )


def counts_bytes(counts: ReactionCounts) -> int:
    """Return how many bytes a summary's counts add to :func:`reactions_bytes`."""
    return sum(len(emoji.encode()) + _NAME_OVERHEAD_BYTES for emoji, _ in counts)
