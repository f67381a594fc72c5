"""Escaping of control characters in untrusted text before it is printed or logged."""

import re
from typing import Final

_CONTROLS: Final = "\x00-\x1f\x7f-\x9f\u2028-\u202e\u2066-\u2069\ud800-\udfff"

_UNSAFE: Final = re.compile(
    f"([\u202a\u202b][^{_CONTROLS}]*\u202c|[\u2066-\u2068][^{_CONTROLS}]*\u2069)|[{_CONTROLS}]"
)
"""Matches control characters, including those that change the text direction.

Editors and messengers wrap copied text in a pair of direction marks. Such a pair (group 1) is kept, since it
affects only the text it encloses. An unpaired mark is escaped, because it would also reverse whatever is
printed next. Overrides, which show letters backwards, are always escaped.
"""


def escape_controls(text: str) -> str:
    """Escape control characters in untrusted text before it is printed or logged."""
    return _UNSAFE.sub(
        lambda match: match[1] or match[0].encode("unicode_escape", "surrogatepass").decode(), text
    )
