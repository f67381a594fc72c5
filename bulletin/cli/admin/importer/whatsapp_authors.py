"""Separates the author of a WhatsApp entry from its text.

The first colon usually does. But a notice without an author can contain one, and so can a name::

    - Gil changed settings: admins only             a computer begins a notice with a dash
    Ana changed the name to "SD: turma 6"           Android marks nothing
    SD: turma 6: <U+200E>Gil added you              an iPhone signs a notice with the group's name
"""

import re
from collections.abc import Iterable
from typing import Final

from bulletin.cli.admin.importer import whatsapp_phrases as phrases
from bulletin.cli.admin.importer.whatsapp_dates import without_marks
from bulletin.cli.archive import LISTED_MAX

_AUTHOR_LENGTH_MAX: Final = 100
_AUTHOR: Final = re.compile(rf"(.{{1,{_AUTHOR_LENGTH_MAX}}}?):(?:[ \xa0]|$)")
_SIGNED_NOTICE: Final = re.compile(rf"(.{{1,{_AUTHOR_LENGTH_MAX}}}?):[ \xa0](?=[\u200e\u200f][^<@+\d])")
"""Matches up to an iPhone's own words. A mark also precedes files, edits, mentions and pasted numbers."""

_LEADING_DASH: Final = re.compile(r"[\u200e\u200f]*[-–]\s")
_QUOTATION_MARK: Final = re.compile('["“”„«»]')


def author_name(written: str) -> str:
    return " ".join(without_marks(written).split())


class AuthorSplitter:
    """Splits the entries of one chat.

    :param entries: for each entry of an iPhone or a computer, its first line after the date, and whether
        that line stands for a file. Android's entries reveal nothing, so pass none of them.
    """

    def __init__(self, entries: Iterable[tuple[str, bool]]) -> None:
        self._signatures: Final[dict[str, str]] = {}
        """The names that sign notices, with their separator, by their part before the first colon."""
        shared_starts: dict[str, str] = {}
        confirmed: set[str] = set()
        opening, has_phone_mark = None, False
        for index, (line, is_file) in enumerate(entries):
            author = _AUTHOR.match(line)
            if author is None or len(shared_starts) > LISTED_MAX:
                continue
            head = author[1]
            has_phone_mark |= is_file or line.startswith("\u200e", author.end())
            shared = shared_starts.get(head, line[: _AUTHOR_LENGTH_MAX + len(": ")])
            while not line.startswith(shared):
                shared = shared[:-1]
            shared_starts[head] = shared
            if not is_file and (notice := _SIGNED_NOTICE.match(line)):
                opening = notice[0] if index == 0 else opening
                if head in self._signatures or phrases.NOTICE_WORD.search(line, notice.end()):
                    confirmed.add(head)
                self._signatures.setdefault(head, notice[0])
        # Pasted text can have a mark after a colon too. But a chat opens with a notice,
        # and any other signature must recur or precede a known phrase.
        for head, signature in list(self._signatures.items()):
            is_consistent = shared_starts[head].startswith(signature)
            if signature != opening and not (is_consistent and head in confirmed):
                del self._signatures[head]
        # On a phone, a dash begins the name of a contact that is meant to sort first.
        self._is_from_computer: Final = bool(shared_starts) and not (self._signatures or has_phone_mark)

    def split(self, line: str) -> tuple[str, str]:
        """Return the author, who is empty for an unsigned notice, and the text."""
        match = _AUTHOR.match(line)
        if match is None or (self._is_from_computer and _LEADING_DASH.match(line)):
            return "", line
        signature = self._signatures.get(match[1], "")
        prefix = signature if signature and line.startswith(signature) else match[0]
        author, text = author_name(prefix.rpartition(":")[0]) or "_", line[len(prefix) :]
        is_colon_quoted = all(len(_QUOTATION_MARK.findall(part)) % 2 for part in (author, text))
        return ("", line) if is_colon_quoted or phrases.GROUP_EVENT.match(author) else (author, text)
