"""Finds where a URL begins and ends, and checks the label of a link written as ``[label](URL)``."""

import re
import unicodedata
from ipaddress import IPv6Address
from typing import Final

from bulletin.core.board.text.mentions import UNSPACED
from bulletin.core.board.text.validation import NORMALIZED_CHARACTERS_MAX, visible_form

_SCHEME: Final = re.compile("https?://", re.IGNORECASE)
_URL_START: Final = re.compile(rf"{_SCHEME.pattern}|(?<![a-z0-9_])www\.(?=[^\W_])", re.IGNORECASE)

_BARE_HOST: Final = (
    r"(?:[a-zA-Z0-9][a-zA-Z0-9-]{0,62}\.){1,8}(?:(?:com|edu|gle|gov|org)(?:\.[a-z]{2})?/"
    r"|(?:ai|app|ar|au|be|br|ca|ch|cl|cn|co|de|dev|ee|es|eu|fr|gg|gl|info|io|it|jp|kr|ly|me|ms|mx|net|nl|nz|pt|tv|uk|us)"
    r"/(?![0-9]{1,4}(?![a-zA-Z0-9/-])))"
)
"""Matches a host and its slash, without a scheme.

Only common domains count, since many others are also file types or attributes: ``main.py/``, ``np.pi/2``. After
the more doubtful ones, a small number is a divisor: ``t.ms/1000``.
"""

_DOMAIN_END: Final = re.compile(r"\.[a-z]{2,4}/")
"""Rules out most texts much faster than the next pattern does."""

_BARE_START: Final = re.compile(
    r"(?:^|[^a-zA-Z0-9_.@/\\\xc0-\u0dff\u1e00-\u1eff-])_*"
    rf"(?={_BARE_HOST})(?![^\[\]\n]{{0,512}}\]\()"
)
"""Matches up to the start of a URL without a scheme, unless that is in a label."""

_LABEL_END: Final = re.compile(rf"\]\((?:{_URL_START.pattern}|{_BARE_HOST})", re.IGNORECASE)

_INSIDE: Final = re.compile("[!#-;=?-_a-~·’–\u200c\u200d]")
"""Matches the characters of a URL, other than the letters, accents and digits of all scripts."""

_AFTER_HOST: Final = re.compile(r"[!$&'()*,;=^{|}~’–]|\.\.")
"""Matches the punctuation that ends a URL without a path, as in ``www.a.org,www.b.org``."""

_SIGNS: Final = "\xa1-\xa9\xac\xae-\xb1\xb4\xb6\xbf\xd7\xf7\u02c2-\u02df\u2010\u2011\u2032\u2033\u20a0-\u20bf\u2100-\u214f\u2200-\u22ff\u30fb"
_SIGN: Final = re.compile(f"[{_SIGNS}]")
"""Matches the signs that a path may have too, such as °, §, € and ×."""

_REST_OF_NAME: Final = re.compile(
    rf"[\w{_SIGNS}\u0300-\u036f–—\u2600-\u27bf\ufe0f\U0001f300-\U0001faff-]{{1,100}}"
    rf"(?=\.(?:[a-z][a-z0-9]{{1,3}}|[A-Z][A-Z0-9]{{2,3}})(?![a-zA-Z0-9/]|\.[a-z0-9]))"
    rf"|{UNSPACED.pattern}{{1,100}}(?=/)"
)
"""Matches up to a file's extension or a folder's slash, which show that the URL has not ended."""

_DATE_UNIT: Final = re.compile("[0-9][年月日년월일]")
"""Matches the start of a date in Chinese, Japanese or Korean, such as ``2024年``."""

_TRAILING: Final = ".,;:!?'’*~|"
"""The characters at the end of a URL that belong to the sentence, quotation or emphasis around it."""

_OPENING_BRACKETS: Final = {")": "(", "]": "[", "}": "{"}

_AUTHORITY: Final = re.compile(r"[/\\]+([^/\\?#]*)")
_HOST_PART: Final = r"(?:[^.:%\[\]\u0590-\u08ff\u200c\u200d]+|[\u05d0-\u05f2\u0620-\u064a\u0671-\u06d3](?:-*[\u0590-\u08ff0-9])*)"
"""Matches a name between a host's dots. It can't mix Arabic or Hebrew with other scripts."""

_HOST: Final = re.compile(
    r"(\[[0-9a-f:.]+\]|(?:(?:25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])(?:\.|(?=:|\Z))){4}"
    rf"|(?!(?:.*\.)?(?:[0-9]+|0x[0-9a-f]*)\.?(?::|\Z))(?:{_HOST_PART}(?:\.|(?=:|\Z)))+)(?::([0-9]{{0,5}}))?"
)
"""Matches a host and its port. A browser takes a host that ends in a number for an IP address."""

_PORT_MAX: Final = 65535

_HOST_CHARACTERS_MAX: Final = 512
"""Includes the port. DNS allows fewer, and a browser may take quadratic time to convert a host to ASCII."""

_BIDI_CONTROL: Final = re.compile("[\u202a-\u202e\u2066-\u2069]")
_DOT: Final = re.compile("[\xb7\u0660\u06d4\u06f0\u0701\u0702\u2219\u22c5\u2e31\u3002\u30fb\ua4f8\ua60e]")
"""Matches what looks like a full stop after NFKC normalization."""

_LABEL_WORD: Final = re.compile(r"(?:[^\W_]|[.-])+")
_LIKE_HOST: Final = re.compile(r"[^\W_]\.[^\W\d_][^\W_]|\d\.\d{1,3}\.\d{1,3}\.\d")
"""Matches in ``example.org`` and ``10.0.0.1``, but not in ``v1.2.3`` or ``e.g.``."""


def may_have_url(text: str) -> bool:
    """Rule out most texts without a URL, much faster than :func:`url_starts`."""
    if "w." in text or "W." in text:
        return True
    return "/" in text and ("://" in text or _DOMAIN_END.search(text) is not None)


def url_starts(text: str, *, bare: bool = True) -> list[int]:
    """Return the offsets at which a URL may begin.

    :param bare: whether to include those like ``forms.gle/abc``.
    """
    starts = {match.start() for match in _URL_START.finditer(text)}
    if bare and _DOMAIN_END.search(text):
        starts.update(match.end() for match in _BARE_START.finditer(text))
    return sorted(starts)


def url_at(text: str, start: int, *, enclosed: bool = False, italic: bool = False) -> str:
    """Return the URL that begins at an offset.

    :param enclosed: whether a bracket ends the URL, so that it keeps its final punctuation and may mix scripts.
    :param italic: whether italics are open, so that a final underscore is their mark.
    """
    brackets: list[str] = []
    end = start
    host_start = scheme.end() if (scheme := _SCHEME.match(text, start)) else start
    in_path = is_unspaced_word = False
    while end < len(text):
        if not in_path and _AFTER_HOST.match(text, end):
            break
        character = text[end]
        category = unicodedata.category(character)
        is_inside = _INSIDE.match(character) or category[0] in "LMN" or (in_path and _SIGN.match(character))
        # Some languages have no spaces between words. Prose follows in …/abcを見て, but not in …/第2次.
        # Arabic, Hebrew and the Indic scripts have spaces, but a host can't mix them with Latin letters.
        is_unspaced = category == "Lo" and character >= ("\u0e00" if in_path else "\u0100")
        previous = text[end - 1]
        is_prose = (
            is_unspaced and not (enclosed or is_unspaced_word) and previous.isascii() and previous.isalnum()
        )
        if (is_prose and not (in_path and _DATE_UNIT.match(text, end - 1))) or not is_inside:
            if not (in_path and (rest := _REST_OF_NAME.match(text, end))):
                break
            end = rest.end()
            continue
        if character in _OPENING_BRACKETS and not (
            brackets and brackets.pop() == _OPENING_BRACKETS[character]
        ):
            break
        # Labelled links don't nest. Otherwise each unclosed one would scan all that follow it.
        if enclosed and _LABEL_END.match(text, end):
            break
        if character in "([{":
            brackets.append(character)
        in_path = in_path or (end >= host_start and character in "/?#")
        is_unspaced_word = is_unspaced or (is_unspaced_word and character not in "/?#.=&")
        end += 1
    return text[start:end] if enclosed else text[start:end].rstrip(_TRAILING + "_" * italic)


def with_scheme(url: str) -> str:
    return url if _SCHEME.match(url) else f"https://{url}"


def host_of(url: str) -> str | None:
    """Return a URL's host in lower case, or None if the URL is invalid."""
    authority = _AUTHORITY.search(url)
    host = authority[1].rpartition("@")[2] if authority else ""
    if len(host) > _HOST_CHARACTERS_MAX:
        return None
    match = _HOST.fullmatch(unicodedata.normalize("NFKC", host).lower())
    return match[1] if match and int(match[2] or 0) <= _PORT_MAX and _is_decodable(match[1]) else None


def _is_decodable(host: str) -> bool:
    """Check an IPv6 address, or the Punycode and the accents in a name, as the page's browser does."""
    if any(unicodedata.category(part[0])[0] == "M" for part in host.split(".") if part):
        return False
    try:
        if host.startswith("["):
            IPv6Address(host[1:-1])
        if host.isascii():  # Browsers pass such a name to DNS without decoding it.
            return True
        names = [part[4:].encode().decode("punycode") for part in host.split(".") if part.startswith("xn--")]
    except ValueError:
        return False
    return all(name.isprintable() and not name.isascii() for name in names)


def label_start(before: str) -> int | None:
    """Return the offset of the bracket that opens a label, or None if the text doesn't end with ``[label](``."""
    if not before.endswith("]("):
        return None
    depth = 0
    for offset in range(len(before) - 2, before.rfind("\n"), -1):
        depth += (before[offset] == "]") - (before[offset] == "[")
        if depth == 0:
            return offset
    return None


def is_honest_label(label: str, host: str) -> bool:
    """Return whether a label is visible, and names no host other than its link's."""
    if len(label) > NORMALIZED_CHARACTERS_MAX:
        return False
    letters = unicodedata.normalize("NFKC", visible_form(label))
    visible = _DOT.sub(".", "".join(each for each in letters if unicodedata.category(each)[0] != "M")).lower()
    if _BIDI_CONTROL.search(label) or not visible.strip() or "//" in visible:
        return False
    hosts = filter(_LIKE_HOST.search, _LABEL_WORD.findall(visible))
    return all(each.removeprefix("www.") == host.removeprefix("www.") for each in hosts)
