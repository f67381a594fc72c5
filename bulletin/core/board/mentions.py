"""The rule that decides whom a text mentions. ``markup.js`` implements it for the page.

A mention is ``@`` followed by a user's name or display name in any case, outside code and links, with no letter or
digit directly before or after it. Names may contain spaces, so the longest one wins. ``@all``, ``@todos``,
``@channel`` and ``@here`` mention everyone, unless that is the name of a user who was not removed.

Both implementations are tested against ``tests/support/mention_cases.json``.
"""

import re
from collections.abc import Iterator
from itertools import islice
from typing import Final

from bulletin.core.board.model import Post
from bulletin.core.board.names import EVERYONE_NAMES, NameIndex
from bulletin.core.limits import NAME_BYTES_MAX
from bulletin.core.value_class import value

MENTIONS_MAX: Final = 500
"""Only this many ``@`` signs of a text are examined, which bounds the time that one post can cost."""

_CODE_OR_LINK: Final = re.compile(
    r"```.+?```|(?<![^\W_])(?<!`)`[^`\s](?:[^`\n]*[^`\s])?`(?!`)|^(?: {2}|\t)(?![ \t]*(?:-|\d+\.) )[^\n]+"
    r"|\b(?:https?://|www\.)[^\s<>\"]+",
    re.DOTALL | re.IGNORECASE | re.MULTILINE,
)
_AT_SIGN: Final = re.compile(r"(?<![^\W_])@")
_NAME_END: Final = re.compile(r"(?![^\W_])")
_WORD: Final = re.compile(r"[^\W_]+(?:[._-][^\W_]+)*")
_FIRST_WORD: Final = re.compile(r"[^\W_]+|.?", re.DOTALL)

_EVERYONE_CANDIDATE: Final = re.compile(f"@(?:{'|'.join(sorted(EVERYONE_NAMES))})", re.IGNORECASE | re.ASCII)


@value
class Mentions:
    """The mentions in a text.

    :param everyone: whether the text has ``@all`` or a synonym. Its author may lack the permission for that.
    :param unknown: the words after an ``@`` that are nobody's name.
    """

    users: frozenset[str] = frozenset()
    everyone: bool = False
    unknown: tuple[str, ...] = ()


def find_mentions(text: str, names: NameIndex) -> Mentions:
    """Return whom a text mentions."""
    users: set[str] = set()
    unknown: dict[str, None] = {}
    everyone, consumed = False, 0
    for start, rest in _candidates(text):
        if start < consumed:  # this @ is part of the previous name
            continue
        for end in reversed([match.start() for match in _NAME_END.finditer(rest, 1)]):
            called = names.called(rest[:end])
            if called or rest[:end].lower() in EVERYONE_NAMES:
                users.update(called)
                everyone, consumed = everyone or not called, start + end
                break
        else:
            if word := _WORD.match(rest):
                unknown[word[0]] = None
    return Mentions(frozenset(users), everyone, tuple(unknown))


def _candidates(text: str) -> Iterator[tuple[int, str]]:
    """Yield the offset of each ``@`` that may begin a mention, and enough of the following text for any name."""
    if "@" in text:
        prose = _CODE_OR_LINK.sub("\n", text)
        for match in islice(_AT_SIGN.finditer(prose), MENTIONS_MAX):
            yield match.end(), prose[match.end() : match.end() + NAME_BYTES_MAX + 1]


def first_word(name: str) -> str:
    """Return the key under which the search index finds the posts that may mention a name."""
    match = _FIRST_WORD.match(name)
    assert match is not None
    return match[0].lower()


def mentioned_words(text: str) -> set[str]:
    """Return the :func:`first_word` of every name that a text may mention, whatever names exist."""
    return {first_word(rest) for _, rest in _candidates(text)}


def has_everyone_word(text: str) -> bool:
    """Return whether a text may mention everyone. This needs no Unicode tables, so the state machine can use it."""
    return _EVERYONE_CANDIDATE.search(text) is not None


def is_meant_for(user: str, post: Post, mentions: Mentions, replied_to: str) -> bool:
    """Return whether somebody else's post mentions a user or replies to them.

    :param replied_to: the author of the post that this one replies to, or empty.
    """
    return (
        user != post.user
        and not post.deleted
        and (user in mentions.users or user == replied_to or (mentions.everyone and post.may_mention_all))
    )
