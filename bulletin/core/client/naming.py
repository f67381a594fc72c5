"""Names as people type and paste them."""

import re
import unicodedata
from typing import Final

from bulletin.core.board.validation import UNSEEN

_AROUND: Final = re.compile(rf"\A[{UNSEEN}]+|[{UNSEEN}]+\Z")


def tidy(name: str) -> str:
    """A typed name as our clients send it: composed characters (NFC), no blanks or invisible characters around it."""
    return _AROUND.sub("", unicodedata.normalize("NFC", name))
