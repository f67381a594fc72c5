"""The rule that decides whom a text mentions. ``markup.js`` implements it for the page.

A mention is ``@`` followed by a user's name or display name in any case, outside code, links and quoted
lines. It must not be part of a longer word, such as ``x@bia`` or ``@bia.doces``. Names may contain spaces, so
the longest one wins. ``@all``, ``@todos``, ``@channel`` and ``@here`` mention everyone, unless that is the
name of a user who was not removed. A handle, such as ``@oncall``, is matched separately from the names. So a
longer name that begins with the handle can't prevent the handle's mention.

The server that proposes a post or an edit applies the rule, and the result is stored with the post. It begins in
``core/formatting/mentions.py``, which knows where code and links are.

Both implementations are tested against ``tests/support/mention_cases.json``, and against each other with
random texts.
"""

import re
from collections.abc import Callable, Iterator
from itertools import islice, pairwise
from typing import Final
from unicodedata import category, is_normalized

from bulletin.core.board.text.names import EVERYONE_NAMES, NameIndex
from bulletin.core.board.text.validation import compose_start
from bulletin.core.limits import HANDLE_CHARACTERS_MAX, MENTIONS_MAX, NAME_BYTES_MAX
from bulletin.core.value_class import value

UNSPACED: Final = re.compile(r"[\u0e01-\u0eff\u3041-\u30fa\u30fc\u3400-\u9fff\uac00-\ud7a3]")
"""Matches Thai, Lao, Japanese, Chinese and Korean, which put no spaces around a name, code or emphasis."""

_CODE_OR_WHOLE_LINK: Final = re.compile(
    rf"(`{{3,9}}).+?\1|`(?<!(?!{UNSPACED.pattern})[^\W_]`)(?<!``)[^`\s](?:[^`\n]*[^`\s])?`(?!`)"
    r"|(?:https?://|(?<![a-z0-9_])www\.)[^\s<>\"]+",
    re.DOTALL | re.IGNORECASE,
)
_LEGACY_CODE_OR_LINK: Final = re.compile(
    r"```.+?```|(?<![^\W_])(?<!`)`[^`\s](?:[^`\n]*[^`\s])?`(?!`)|^(?: {2}|\t)(?![ \t]*(?:-|\d+\.) )[^\n]+"
    r"|\b(?:https?://|www\.)[^\s<>\"]+",
    re.DOTALL | re.IGNORECASE | re.MULTILINE,
)
_QUOTED_LINE: Final = re.compile(r"^> .*", re.MULTILINE)
_PATH: Final = re.compile(r"(?<![\w.@-])(?=[\w.-]++[:/])[\w.-]+\.[a-zA-Z]{2,}+(?::[0-9]++)?/[^\s<>\"]*")
"""Matches an address that is not shown as a link, such as ``mastodon.social/@bia``."""

AT_SIGN: Final = re.compile(rf"@(?:(?<![^\W_]@)|(?<={UNSPACED.pattern}@))")
_NAME_END: Final = re.compile(r"(?!(?:[.-]|_*+|@[\w-]++\.)[^\W_])")
"""Matches where a word ends. It goes on in ``bia.doces``, ``all-hands``, ``todos_nos`` and ``bia@example.org``."""

_LEGACY_AT_SIGN: Final = re.compile(r"(?<![^\W_])@")
_LEGACY_NAME_END: Final = re.compile(r"(?![^\W_])")
_WORD: Final = re.compile(r"[^\W_]+(?:(?:[.-]|_+|@(?=[\w-]+\.[^\W_]))[^\W_]+)*")

_LOOKAHEAD: Final = 32
"""This many characters after the longest possible name show whether the word goes on."""


@value
class Mentions:
    """The mentions in a text.

    :param everyone: whether the text has ``@all`` or a synonym. Its author may lack the permission for that.
    :param unknown: the words after an ``@`` that are nobody's name, and no handle.
    :param handles: the handles, in the order of the text. Their people are not among ``users``.
    """

    users: frozenset[str] = frozenset()
    everyone: bool = False
    unknown: tuple[str, ...] = ()
    handles: tuple[str, ...] = ()

    @property
    def stored(self) -> tuple[str, ...]:
        """The users as a post stores them."""
        return tuple(sorted(self.users)[:MENTIONS_MAX])


def mask_quotes(text: str) -> str:
    """Replace each ``@`` in a text's quoted lines."""
    return _QUOTED_LINE.sub(_masked, text)


def without_whole_links(text: str) -> str:
    """Remove a text's code and links quickly, by letting each link go on to the next space."""
    return _CODE_OR_WHOLE_LINK.sub("\n", _PATH.sub(_masked, text))


def find_in_prose(prose: str, names: NameIndex) -> Mentions:
    """Return whom a text mentions that has no code, links or quoted lines."""
    return _find(_PATH.sub(_masked, prose) if "/" in prose else prose, names)


def find_legacy_mentions(text: str, names: NameIndex) -> Mentions:
    """Return whom a text mentioned before revision 3. The result must never change, since old posts depend on it."""
    return _find(_LEGACY_CODE_OR_LINK.sub("\n", text), names, is_legacy=True)


def is_handle_name(name: str) -> bool:
    """Return whether a name is one lowercase word that doesn't mention everyone."""
    is_word = "@" not in name and _first_word(name) == name != ""
    return is_word and name == name.lower() and is_normalized("NFC", name) and name not in EVERYONE_NAMES


def has_namesake(handle: str, names: NameIndex) -> bool:
    """Return whether somebody's name or display name begins with a handle, as a whole word.

    Every mention of that person would then also mention the handle. Removed people, such as imported bots,
    don't count, because nobody needs to mention them.
    """
    return any(
        _is_name_end(name, len(handle)) and not names.removed.issuperset(names.called(name))
        for name in names.mentionable_with_prefix(handle)
    )


def _handle_at(text: str, names: NameIndex) -> str:
    """Return the handle with which a text begins, or an empty string."""
    ends = range(min(len(text), HANDLE_CHARACTERS_MAX), 0, -1) if names.handles else ()
    found = (end for end in ends if text[:end].lower() in names.handles and _is_name_end(text, end))
    return text[: next(found, 0)].lower()


def _masked(match: re.Match[str]) -> str:
    return match[0].replace("@", "#")


def _is_name_end(text: str, end: int) -> bool:
    following = text[end : end + 1]
    if UNSPACED.match(following):
        return not UNSPACED.match(text, end - 1)
    # A vowel sign or a combining accent continues the word. A variation selector doesn't.
    is_mark = following and category(following)[0] == "M" and not "\ufe00" <= following <= "\ufe0f"
    return not is_mark and _NAME_END.match(text, end) is not None


def _overshadowed(text: str, ends: list[int], names: NameIndex) -> Iterator[str]:
    """Yield the users whose mentions a longer name must not capture: one that only adds punctuation, or a removed user's.

    :param ends: the lengths of the names with which the text begins, the longest first.
    """
    for longer, end in pairwise(ends):
        if _WORD.search(text, end, longer) and not names.removed.issuperset(names.called(text[:longer])):
            return
        yield from names.called(text[:end])


def _first_word(text: str) -> str:
    """Return the word with which a text begins, including its vowel signs, as in Thai or Hindi."""
    letters = (
        text
        if text.isascii()
        else "".join("a" if category(c)[0] == "M" and c != "\ufe0f" else c for c in text)
    )
    word = _WORD.match(letters)
    return text[: word.end()] if word else ""


def _find(prose: str, names: NameIndex, *, is_legacy: bool = False) -> Mentions:
    at_signs = _LEGACY_AT_SIGN if is_legacy else AT_SIGN
    is_name_end: Callable[[str, int], object] = _LEGACY_NAME_END.match if is_legacy else _is_name_end

    def name_ends(text: str) -> list[int]:
        return [end for end in names.name_lengths(text[:NAME_BYTES_MAX]) if is_name_end(text, end)]

    users: set[str] = set()
    unknown: dict[str, None] = {}
    handles: dict[str, None] = {}
    everyone, consumed = False, 0
    for at_sign in islice(at_signs.finditer(prose), MENTIONS_MAX):
        start = at_sign.end()
        typed = prose[start : start + NAME_BYTES_MAX + _LOOKAHEAD]
        # Some programs write accents as separate characters.
        rest = typed if is_legacy else compose_start(typed)
        if handle := "" if is_legacy else _handle_at(rest, names):
            handles[handle] = None
        if start < consumed:  # this @ is part of the previous name
            continue
        ends = name_ends(rest)
        if rest != typed and not ends:  # an old name may be stored like that
            ends = [end for end in name_ends(typed) if not is_normalized("NFC", typed[:end])]
            rest = typed if ends else rest
        for end in ends:
            called = names.called(rest[:end])
            if called or rest[:end].lower() in EVERYONE_NAMES:
                users.update(called, _overshadowed(rest, ends, names) if called and not is_legacy else ())
                everyone, consumed = everyone or not called, start + end
                break
        else:
            if _WORD.match(rest) and not handle:
                unknown[_first_word(rest[: NAME_BYTES_MAX + 1])] = None
    return Mentions(frozenset(users), everyone, tuple(unknown), tuple(handles))
