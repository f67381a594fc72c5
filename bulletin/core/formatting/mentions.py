"""Finds the mentions in a text, outside the code and the links that the page shows."""

from typing import Final

from bulletin.core.board.gates import REVISION, Gate
from bulletin.core.board.text.indentation import LINE_BREAK, mask_indented_code
from bulletin.core.board.text.mentions import Mentions, find_in_prose, mask_quotes, without_whole_links
from bulletin.core.board.text.names import NameIndex
from bulletin.core.formatting.spans import linked_length, prose_pieces

LINKED_CHARACTERS_MAX: Final = 4096
"""If the lines with both a link and an ``@`` have more, each link goes on to the next space.

The leader can do nothing else while it finds a link's exact end, which takes up to 2 µs a character.
"""


def find_mentions(text: str, names: NameIndex, revision: int = REVISION) -> Mentions:
    """Return whom a text mentions."""
    text = LINE_BREAK.sub("\n", text)
    masked = mask_quotes(mask_indented_code(text))
    if revision < Gate.MENTIONS_FOLLOW_LINKS or linked_length(text) > LINKED_CHARACTERS_MAX:
        return find_in_prose(without_whole_links(masked), names)
    # The masks would change where a link ends, so the pieces are found without them.
    return find_in_prose("\n".join(masked[start:end] for start, end in prose_pieces(text)), names)
