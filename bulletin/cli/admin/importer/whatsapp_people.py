"""Names the people whom a WhatsApp chat shows as authors, in mentions and on contact cards.

The neutral name for a phone number comes from where that number first appears: the times of all entries up to
there, and the words of that message. So it reveals nothing about the number, and later messages don't change it.
Nor do the options, the file of names, or the contacts that the exporter has saved since. A person in another chat
gets another name, whereas counting the people would give two strangers the same one.
"""

import re
from collections.abc import Mapping
from hashlib import blake2b
from typing import Final

import attrs

from bulletin.cli.admin.importer.model import Person
from bulletin.cli.admin.importer.names import REDACTED, Namer, as_mention, without_tilde
from bulletin.cli.admin.importer.phone_numbers import (
    SEPARATOR,
    has_phone_number,
    is_phone_number,
    phone_numbers_in,
    replace_phone_numbers,
)
from bulletin.cli.admin.importer.whatsapp_authors import author_name
from bulletin.cli.admin.importer.whatsapp_dates import MARKS, Stamp
from bulletin.cli.archive import check_listed

_MENTION: Final = re.compile(
    r"https?://\S+|(?<=\w)@\d+\.[a-z]{2}"  # Addresses have no mentions.
    rf"|@[\u200e\u200f\u202a]*+(?:\u2068(?P<name>[^\u2069\n]{{1,100}})\u2069|(?P<number>\+?\d{{8,}}"
    # Once a number has 11 digits, a space ends it. What follows may be a price or an hour.
    rf"|[+(]\+?(?:(?:(?!\n){SEPARATOR}){{0,4}}\d){{7,11}}(?:[.\u2010-\u2015-]?\d)*)\u202c?)"
)
_NO_LETTERS: Final = re.compile(r"[\W\d]+")
_CONTACT_CARD: Final = re.compile(
    rf"^([{MARKS}]*+\d{{8}}-)?(.{{1,300}}\.vcf)\b", re.IGNORECASE | re.MULTILINE
)
"""Matches the name of a contact card, after the counter that an iPhone puts before it."""


def identity(name: str) -> str:
    """Return what tells people apart: a name as it is written, or a phone number's digits."""
    return phone_numbers_in(name)[0] if is_phone_number(name) else name


def without_card_numbers(text: str) -> str:
    """Remove phone numbers from the names of contact cards."""
    if ".vcf" not in text.lower():
        return text
    return _CONTACT_CARD.sub(lambda card: (card[1] or "") + replace_phone_numbers(card[2], REDACTED), text)


class ChatPeople:
    """Follows a chat from its beginning. Call `advance` for each entry, and then `convert` if it is a message.

    :param authors: all of the chat's authors, by each spelling of their names.
    :param path: the chat's file, for errors.
    """

    def __init__(self, namer: Namer, authors: Mapping[str, Person], path: str) -> None:
        self._namer: Final = namer
        self._authors: Final = authors
        self._path: Final = path
        self._times: Final = blake2b(digest_size=16)
        self._mentioned: Final[dict[str, Person]] = {}
        self._numbered: Final = {person for person in authors.values() if has_phone_number(person.name)}
        self._seed = ""
        self._place = 0
        namer.identify(dict.fromkeys(authors.values()))
        # Named in the order of their first messages, so that a mention doesn't change who gets a number.
        for person in authors.values():
            if person not in self._numbered:
                namer.user(person)

    def advance(self, stamp: Stamp) -> None:
        self._times.update(f"{sorted(stamp.numbers)} {stamp.time}\n".encode())

    def convert(self, author: str, text: str, *, has_file: bool, is_by_phone: bool) -> tuple[Person, str]:
        """Return a message's author, and its text with the board's names.

        :param has_file: whether the text is a caption, which an export without media may lack.
        :param is_by_phone: whether the phone may have written the first line, as in a notice with content.
        """
        words = "" if has_file else _NO_LETTERS.sub("", _MENTION.sub("", text))
        self._seed, self._place = f"{self._times.hexdigest()} {words}", 0
        person = self._authors[author]
        if person in self._numbered:
            self._user(person)
        text = _MENTION.sub(self._mention, without_card_numbers(text))
        if is_by_phone:
            notice = text.partition("\n")[0].partition("://")[0]
            text = replace_phone_numbers(notice, self._name_in_notice) + text[len(notice) :]
        return person, text

    def _mention(self, match: re.Match[str]) -> str:
        return match[0] if match.lastgroup is None else as_mention(self._name(match[match.lastgroup]))

    def _name_in_notice(self, number: str) -> str:
        # The phone writes each number with its country code. Other digits may be a poll's.
        return as_mention(self._name(number)).removeprefix("@") if "+" in number else number

    def _name(self, written: str) -> str:
        written = author_name(written)
        self._place += 1
        authors = self._namer.people.called(written)
        if len(authors) == 1:
            return self._user(authors[0])
        if name := self._namer.renames.find(written):
            return name
        if not has_phone_number(written):
            return without_tilde(written)
        person = self._mentioned.setdefault(identity(written), Person(written, written))
        check_listed(len(self._mentioned), self._path)
        return self._user(person)

    def _user(self, person: Person) -> str:
        return self._namer.user(attrs.evolve(person, seed=f"{self._place} {self._seed}"))
