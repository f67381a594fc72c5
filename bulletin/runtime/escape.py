"""Other people's words for a terminal, or for a log, which is read at one."""

import re
from typing import Final

_CONTROLS: Final = "\x00-\x1f\x7f-\x9f\u2028-\u202e\u2066-\u2069\ud800-\udfff"

_HARMFUL: Final = re.compile(
    f"([\u202a\u202b][^{_CONTROLS}]*\u202c|[\u2066-\u2068][^{_CONTROLS}]*\u2069)|[{_CONTROLS}]"
)
"""Characters that control the terminal, and those that turn the direction of a line.

Editors and messengers put a direction mark before and one behind what is copied from them: such a pair (the group) stays, since it
affects only what it encloses.  A mark without its partner would also turn what we print after the text.  Overrides, which show letters
backwards, never stay.
"""


def harmless(text: str) -> str:
    """The text as it was written, but with those characters escaped that could control the terminal."""
    return _HARMFUL.sub(
        lambda found: found[1] or found[0].encode("unicode_escape", "surrogatepass").decode(), text
    )
