"""Finds the mention that the page puts before a reply, and that clients hide again.

Servers apply the rule whenever they send a post, so clients need neither its parent nor a directory. The
page's ``mention.js`` applies it to unsent posts. Both are tested against
``tests/support/reply_mention_cases.json``.

If the author has typed that mention, the page puts a no-break space after it, and shows it. Servers report
it like an inserted one, so that a program still finds its command at the start of the text.
"""

from collections.abc import Callable, Sequence
from typing import Final

_AFTER_TYPED: Final = "\N{NO-BREAK SPACE}"
_SEPARATORS: Final = (" ", "\n", _AFTER_TYPED)


def reply_mention(text: str, author: str, mentions: Sequence[str], display_name: Callable[[str], str]) -> str:
    """Return a reply's leading mention of ``author`` with its separator, or an empty string.

    :param author: the author of the post that it replies to.
    :param mentions: the users whom the reply mentions. Imported posts have none.
    """
    if mentions and author not in mentions:
        return ""
    names = (author, display_name(author))
    own = (
        name for name in names if text.startswith(f"@{name}") and text.startswith(_SEPARATORS, len(name) + 1)
    )
    length = max(map(len, own), default=0)
    # In a reply to ana, "@ana maria" may mention somebody else.
    others = (name for user in mentions if user != author for name in (user, display_name(user)))
    if not length or any(len(name) > length and _starts_with_mention(text, name) for name in others):
        return ""
    has_own_line = text.startswith(f"{_AFTER_TYPED}\n", length + 1)
    return text[: length + (3 if has_own_line else 2)]


def is_only_reply_mention(text: str, user: str, display_name: str) -> bool:
    """Return whether a reply to a user's post names that user only in the mention that was inserted."""
    hidden = reply_mention(text, user, (), lambda _: display_name)
    later = (f"@{part}" for part in text[len(hidden) :].split("@")[1:])
    is_named_again = any(_starts_with_mention(each, name) for each in later for name in (user, display_name))
    return bool(hidden) and _AFTER_TYPED not in hidden and not is_named_again


def _starts_with_mention(text: str, name: str) -> bool:
    end = len(name) + 1
    return text[1:end].lower() == name.lower() and not text[end : end + 1].isalnum()
