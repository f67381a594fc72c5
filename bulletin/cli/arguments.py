"""The arguments and options that several commands share."""

from pathlib import Path
from typing import Final

import attrs

from bulletin.cli.parser import Argument
from bulletin.client.options import TEXT
from bulletin.core.errors import N_
from bulletin.core.limits import CLOCK_MAX, PAGE_POSTS_MAX
from bulletin.runtime.errors import UsageError
from bulletin.runtime.option_types import FLAG, Option, OptionType, integer
from bulletin.runtime.short_codes import expand_short_codes
from bulletin.transport.endpoints import quote_input

COUNT_MAX: Final = 10**9

REPEATED_TEXT: Final = OptionType(lambda text: tuple(text.split("\0")), repeatable=True)

CHANNEL: Final = Argument(N_("CHANNEL"), "channel")
USER: Final = Argument(N_("USER"), "user")
POST_TEXT: Final = Argument(N_("TEXT"), "text", is_text=True)
NUMBER: Final = Argument(
    N_("NUMBER"), "seq", OptionType(lambda text: integer(1, COUNT_MAX).parse(text.removeprefix("#")))
)
"""The number of a post, with an optional leading ``#``."""


def _parse_emoji(text: str) -> str:
    text = expand_short_codes(text)
    if text.isascii():
        raise UsageError(N_("{given} is not an emoji, such as 👍"), given=quote_input(text))
    return text


EMOJI: Final = Argument("EMOJI", "emoji", OptionType(_parse_emoji))

SINCE: Final = Option("since", integer(0, CLOCK_MAX), N_("show the posts after this number"))
BEFORE: Final = Option("before", integer(0, CLOCK_MAX), N_("show the last posts before this number"))
LOCAL: Final = Option("local", FLAG, N_("read from one server, without a quorum; may miss the newest posts"))
ID: Final = Option(
    "id", TEXT, N_("any unique text that identifies this post; a retry with the same id never posts twice")
)
RECEIPT: Final = Option(
    "receipt", FLAG, N_("also print a receipt, which can later prove that the post is unchanged")
)
REPLY: Final = Option("reply", integer(1, COUNT_MAX), N_("the number of the post to reply to"))
AT: Final = Option(
    "at", TEXT, N_("send it later: after a time such as 2h, at the next 08:00, or at 2027-03-01T08:00")
)
WEEKLY: Final = Option("weekly", FLAG, N_("repeat it every week, at the same local time"))


def _parse_readable_paths(text: str) -> tuple[Path, ...]:
    paths = tuple(Path(each).expanduser() for each in text.split("\0"))
    for path in paths:
        try:
            path.open("rb").close()
        except OSError as error:
            raise UsageError(
                N_("cannot read {file}: {why}"), file=quote_input(str(path)), why=error.strerror
            ) from None
    return paths


FILE: Final = Option(
    "file",
    OptionType(_parse_readable_paths, repeatable=True, path=True),
    N_("a file to attach; may be repeated"),
)
DESCRIPTION: Final = Option(
    "description",
    REPEATED_TEXT,
    N_("describes a file for people who can't see it; give one for each --file, in the same order"),
)


def limit_option(default: int) -> Option:
    """Return the ``--limit`` option with this default."""
    return Option("limit", integer(1, PAGE_POSTS_MAX), N_("the maximum number of posts"), str(default))


OLDER: Final = attrs.evolve(
    BEFORE, doc=N_("show older results; use the value that the previous search printed")
)


CHOICES: Final = Argument(N_("OPTION"), "choices", many=True)

NAME_WORDS: Final = Argument(N_("NAME"), "words", optional=True, many=True)

WHEN: Final = Argument(N_("WHEN"), "words", optional=True, many=True)
