"""Chooses the encoding of a request's body, and of the escapes in a form or a query string."""

import re
from collections.abc import Sequence
from typing import Final

from bulletin.runtime.text_input import detect_encoding, mend_cut_letters

_CHARSET: Final = re.compile(
    r'charset="?(utf-8|iso-8859-(?:1[013-6]|[1-9])|windows-125[0-8]|koi8-[ru]|shift_jis|euc-(?:jp|kr)'
    r"|gb(?:k|2312|18030)|big5)\b",
    re.IGNORECASE | re.ASCII,
)
"""Matches a supported charset in a ``Content-Type`` header. UTF-16 is recognized without one."""

_MEANINGS: Final = {"iso-8859-1": "cp1252", "iso-8859-11": "cp874", "shift_jis": "cp932", "euc-kr": "cp949"}
"""On the web, these labels mean Windows' larger code pages."""


def _declared_charset(content_type: str) -> str:
    return match[1].lower() if (match := _CHARSET.search(content_type)) else ""


def mend_post(parts: Sequence[bytes], content_type: str) -> Sequence[bytes]:
    """Replace UTF-8 letters that were cut in two at the ends of a post's texts; see `mend_cut_letters`.

    Nothing changes if the request declares another charset.
    """
    return mend_cut_letters(*parts) if _declared_charset(content_type) in {"", "utf-8"} else parts


def request_encoding(data: bytes, content_type: str, code_pages: Sequence[str]) -> str:
    """Return the encoding of bytes from a request.

    A declared charset wins over any guess. Only UTF overrules a code page, which some libraries always declare.
    """
    charset = _declared_charset(content_type)
    if charset == "utf-8":
        return "utf-8-sig"
    return detect_encoding(data, code_pages, declared=_MEANINGS.get(charset, charset))
