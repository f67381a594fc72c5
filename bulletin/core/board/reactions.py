"""How emoji reactions are stored and grouped.

Each reaction is one value of a setting::

    setting  subject        which          value
    reacao   "STREAM SEQ"   "EMOJI USER"   the reaction's Lamport clock
"""

from collections.abc import Mapping
from typing import Final

from bulletin.core.board.model import Reactions

EMOJIS_MAX: Final = 20
"""Maximum number of different emojis on one post."""


def reactions_subject(stream: str, seq: int) -> str:
    """Return the key, ``STREAM SEQ``, under which a post's reactions are stored in the board's settings."""
    return f"{stream} {seq}"


def emoji_of(reaction: str) -> str:
    return reaction.split(" ", 1)[0]


def emoji_key(emoji: str) -> str:
    """Normalize an emoji by removing the variation selector U+FE0F, which only some keyboards add."""
    return emoji.replace("\ufe0f", "")


def group_reactions(reactions: Mapping[str, int]) -> Reactions:
    """Group reactions by emoji, in order of first use.

    If an emoji occurs both with and without U+FE0F, the form with it is shown, because that one is coloured.
    """
    spellings: dict[str, str] = {}
    users: dict[str, dict[str, None]] = {}
    for which in sorted(reactions, key=lambda which: reactions[which]):
        emoji, user = which.split(" ", 1)
        key = emoji_key(emoji)
        spellings[key] = max(spellings.get(key, ""), emoji, key=len)
        users.setdefault(key, {})[user] = None
    return tuple((spellings[key], tuple(names)) for key, names in users.items())
