"""Follows who leaves a WhatsApp chat, which has no list of members."""

import re
from collections.abc import Iterator, Mapping
from typing import Final

from bulletin.cli.admin.importer import whatsapp_phrases as phrases
from bulletin.cli.admin.importer.model import Person
from bulletin.cli.admin.importer.names import without_tilde
from bulletin.cli.admin.importer.whatsapp_authors import author_name
from bulletin.cli.admin.importer.whatsapp_people import identity

_SEPARATOR: Final = re.compile(r"(, (?:and )?| (?:and|e|y|et|und) )")
_NOTICE_LENGTH_MAX: Final = 2000
_SEPARATORS_PER_NAME_MAX: Final = 3


class ChatMembers:
    """Takes a chat's entries in order. An author is a member from each message until a notice says otherwise.

    :param authors: the authors so far, by their `identity`. The caller adds to it.
    """

    def __init__(self, authors: Mapping[str, Person]) -> None:
        self._authors: Final = authors
        self.keys: Final[set[str]] = set()
        """The keys of the authors who are members."""
        self.has_unknown_exporter_left = False
        """Whether the person who exported the chat has left, and nothing says which author that is."""

    def note_message(self, author: Person) -> None:
        self.keys.add(author.key)

    def note_notice(self, text: str, signature: str) -> None:
        """Apply a notice. An iPhone signs it with the name of the group, or of the person whom it is about."""
        text = author_name(text[:_NOTICE_LENGTH_MAX]).lstrip("-– ")
        for pattern in (phrases.DEPARTURE, phrases.ARRIVAL):
            # A final dot ends the sentence, or a name such as "Ana S.".
            match = pattern.fullmatch(text) or pattern.fullmatch(text.removesuffix("."))
            if match and match.lastindex:
                self._change(match[match.lastindex], signature, leaves=pattern is phrases.DEPARTURE)
                return

    def _change(self, names: str, signature: str, *, leaves: bool) -> None:
        if names.removesuffix(".").lower() in phrases.EXPORTER_PRONOUNS:
            people = list(filter(None, map(self._find, (signature, *phrases.EXPORTER_NAMES))))
            self.has_unknown_exporter_left = leaves and not people
        else:
            people = list(self._named_in(names))
        for person in people:
            (self.keys.discard if leaves else self.keys.add)(person.key)

    def _named_in(self, names: str) -> Iterator[Person]:
        """Yield the authors in a list. The longest name wins, since one may contain a comma or an "and"."""
        pieces, start = _SEPARATOR.split(names), 0
        while start < len(pieces):
            for end in range(min(len(pieces), start + 2 * _SEPARATORS_PER_NAME_MAX + 1), start, -2):
                if person := self._find("".join(pieces[start:end])):
                    yield person
                    break
            start = end + 1

    def _find(self, name: str) -> Person | None:
        bare = without_tilde(name)
        forms = name, bare, f"~ {bare}", f"~{bare}"
        spellings = (spelling for form in forms for spelling in (form, form.removesuffix(".")))
        return next(filter(None, (self._authors.get(identity(each)) for each in spellings)), None)
