"""Reports what the library can't do as asked, where an exception would stop programs that used to run."""

import logging
import warnings
from collections.abc import Collection, Mapping
from typing import Final

log: Final = logging.getLogger("bulletin.client")
"""For outages and skipped work. Unless the program configures logging, warnings go to standard error."""

_CALLER_OF_METHOD: Final = 3

_NEVER_IGNORED: Final = {
    "at": "Use publish_later or send_later.",
    "anonymous": "Use ask_anonymously, which posts at once.",
}
"""Ignoring one of these would show a post too early, or with its author's name."""


def warn_of_unknown_arguments(given: Mapping[str, object], known: Collection[str]) -> None:
    for name in given.keys() - set(known):
        if given[name] and name in _NEVER_IGNORED:
            raise TypeError(f"The argument {name!r} is unknown, so nothing was done. {_NEVER_IGNORED[name]}")
        warnings.warn(
            f"The argument {name!r} is unknown, and is ignored. Use one of: {', '.join(sorted(known))}.",
            stacklevel=_CALLER_OF_METHOD,
        )


def warn_of_invalid_reply(reply: object) -> None:
    if reply is not None and (type(reply) is not int or reply < 0):
        warnings.warn(
            "The argument 'reply' is not a post's number. Pass post.seq, or use board.reply(post, text).",
            stacklevel=_CALLER_OF_METHOD,
        )
