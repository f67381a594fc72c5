"""Chooses the names that authors and channels get on the board."""

from collections import defaultdict
from collections.abc import Callable, Collection, Iterable, Set as AbstractSet
from typing import Final
from unicodedata import category

from bulletin.cli.admin.importer.model import Person
from bulletin.cli.admin.importer.names_file import NamesFile
from bulletin.cli.admin.importer.phone_numbers import (
    has_phone_number,
    is_phone_number,
    neutral_name,
    phone_numbers_in,
    replace_phone_numbers,
)
from bulletin.core.board.text.confusables import skeleton
from bulletin.core.board.text.lookalikes import search_form
from bulletin.core.board.text.names import EVERYONE_NAMES
from bulletin.core.board.text.validation import CONTROL, RESERVED_NAMES, visible_form
from bulletin.core.errors import N_
from bulletin.core.input_checks.chosen_text import check_name, is_board_voice
from bulletin.core.languages import PORTUGUESE
from bulletin.core.limits import NAME_BYTES_MAX
from bulletin.core.utf8 import shorten
from bulletin.i18n import Language, UserError

SKIP: Final = "-"
"""In a file of names, this in place of a new name leaves the channel or the author out."""

PLACEHOLDER: Final = N_("NEW-NAME")
REDACTED: Final = "[…]"

_AMBIGUOUS: Final = N_("{old} in the file of names fits several people. Write one of these instead: {names}")


def without_tilde(name: str) -> str:
    """Remove the tilde that WhatsApp puts before a name that its bearer has chosen, unlike one in the exporter's contacts."""
    return name.removeprefix("~").lstrip()


def as_mention(name: str) -> str:
    """Return the mention for a result of `Namer.user`."""
    return "@" + (REDACTED if name == SKIP else name)


def clean_name(name: str, bytes_max: int = NAME_BYTES_MAX) -> str:
    """Return a name as one line that the board accepts, or an empty text if nothing is left."""
    return shorten(visible_form(CONTROL.sub(" ", name)), bytes_max)


def _suits_channel(name: str) -> bool:
    return check_name(name, "canal") is None


def suits_person(name: str) -> bool:
    """Return whether a new name has no badge, and passes neither for the board, a channel nor ``@all``."""
    first, _, rest = name.lower().partition(" ")
    captures_everyone = rest and first.rstrip(",:") in EVERYONE_NAMES
    return not (
        check_name(name, "user")
        or is_board_voice(name)
        or skeleton(name).startswith("#")
        or captures_everyone
    )


def _allowed_form(name: str, allows: Callable[[str], bool]) -> str:
    """Return a name as it is if that is allowed, and otherwise only its words, such as ``Eva-admin`` for ``Eva (admin)``."""
    name = clean_name(name)
    for kept in ("LMN", "LN"):  # Many scripts need their marks, so these go only if they are the cause.
        if not allows(name):
            name = "-".join("".join(each if category(each)[0] in kept else " " for each in name).split())
    name = "_" if name in {"", SKIP} else name
    return name if allows(name) else f"{shorten(name, NAME_BYTES_MAX - 2)}-2"


def lookalike_forms(name: str) -> set[str]:
    """Return the forms of which a name shares at least one with each of its look-alikes."""
    return {search_form(name), skeleton(name)}


def _lookup_key(name: str) -> str:
    """Return what the spellings of a name have in common. For a phone number, that is its digits."""
    name = clean_name(name, 4 * NAME_BYTES_MAX)
    return phone_numbers_in(name)[0] if is_phone_number(name) else name.casefold().replace("~ ", "~")


class PeopleIndex:
    """Finds the people of an export whom the left side of a line may mean."""

    def __init__(self, people: Iterable[Person] = ()) -> None:
        self._by_key: Final[defaultdict[str, list[Person]]] = defaultdict(list)
        for person in people:
            for key in set(map(_lookup_key, {person.key, person.name, person.display_name} - {""})):
                self._by_key[key].append(person)

    def called(self, text: str) -> list[Person]:
        """Return those with exactly this id, else name, else full name, else any of them respelled."""
        similar = self._by_key.get(_lookup_key(text), [])
        return (
            [person for person in similar if person.key == text]
            or [person for person in similar if person.name == text]
            or [person for person in similar if person.display_name == text]
            or similar
        )

    def spelling(self, person: Person) -> str:
        """Return a left side that means only this person."""
        name = clean_name(person.name)
        return name if [each.key for each in self.called(name)] == [person.key] else person.key


class Renames:
    """The new names that a file of names gives to authors and channels."""

    def __init__(self, file: NamesFile | None = None) -> None:
        self._pairs, self._titles, _ = file or NamesFile([], {})
        self._by_key: Final[defaultdict[str, list[tuple[str, str]]]] = defaultdict(list)
        for old, new in self._pairs:
            self._by_key[_lookup_key(old)].append((old, new))
        self._used: Final[set[str]] = set()

    def find(self, name: str) -> str | None:
        """Return the new name for a channel, or for somebody who is only mentioned, or None."""
        lines = self._by_key.get(_lookup_key(name), [])
        return self._new_name(name, [line for line in lines if line[0] == name] or lines) if lines else None

    def assign(self, people: PeopleIndex) -> dict[str, str]:
        """Return the new names by `Person.key`.

        :raises UserError: a line fits several people or lacks its new name, or one person gets several.
        """
        for title, error in self._titles.items():
            if people.called(title):
                raise error
        lines: defaultdict[Person, list[tuple[str, str]]] = defaultdict(list)
        for old, new in self._pairs:
            found = people.called(old)
            if len(found) > 1:
                raise UserError(_AMBIGUOUS, old=old, names=", ".join(map(people.spelling, found[:10])))
            if found:
                lines[found[0]].append((old, new))
        return {person.key: self._new_name(person.name, own) for person, own in lines.items()}

    def _new_name(self, name: str, lines: list[tuple[str, str]]) -> str:
        if len({new for _, new in lines}) > 1:
            template = N_("The file of names gives {old} several names. Keep one of these lines: {lines}")
            raise UserError(template, old=name, lines="; ".join(map(" = ".join, lines[:10])))
        self._used.update(old for old, _ in lines)
        return lines[0][1]

    def check(self, accounts: AbstractSet[str]) -> None:
        """Refuse a new name that is not allowed.

        :param accounts: the casefolded names of the board's users, which remain valid whatever they are.
        """
        placeholders = PLACEHOLDER, Language(PORTUGUESE).translate(PLACEHOLDER)
        for old, new in self._pairs:
            allows = _suits_channel if old.startswith("#") else suits_person
            # Left in two lines, the placeholder would merge two people.
            if new in placeholders or (new.casefold() not in accounts and not allows(new)):
                template = N_("The name {new} is not allowed. Choose another for {old} in the file of names.")
                raise UserError(template, old=old, new=new)

    def new_names(self) -> list[str]:
        return [new for _, new in self._pairs if new != SKIP]

    def unused(self) -> list[str]:
        return [*self._titles, *(old for old, _ in self._pairs if old not in self._used)]


def fits_right_side(name: str) -> bool:
    """Return whether a line with this account on its right side would be read as that account."""
    return name == visible_form(name).lstrip("#@") and name != SKIP and "=" not in name


class Namer:
    """Gives each author and channel a valid name that looks like no other in the export.

    Names don't depend on what else is on the board, so a repeated import chooses the same ones.

    :param accounts: the board's users. They only correct the case of a name in ``renames``.
    :param only_channel: the name for the channel of an export that has only one.
    """

    def __init__(self, renames: Renames, accounts: Iterable[str], only_channel: str | None = None) -> None:
        self.renames: Final = renames
        self.mapped: Final[set[str]] = set()
        """The user names that the file of names has given."""
        self.people = PeopleIndex()
        self.neutral: Final[dict[str, Person]] = {}
        """The people whose phone number was replaced, by their new names."""
        self._assigned: dict[str, str | None] = {}
        self._accounts: Final[dict[str, list[str]]] = {}
        for name in sorted(accounts):
            self._accounts.setdefault(name.casefold(), []).append(name)
        renames.check(self._accounts.keys())
        self._only_channel: Final = only_channel
        self._channels: Final[dict[str, str | None]] = {}
        self._users: Final[dict[str, str]] = {}
        self._taken: Final = {search_form(name) for name in RESERVED_NAMES}
        self._last_numbers: Final[dict[tuple[str, bool], int]] = {}
        self._not_for_users: Final = {search_form(name) for name in (*EVERYONE_NAMES, *renames.new_names())}

    def channel(self, name: str, default: str = "") -> str | None:
        """Return a channel's name, or None if it is to be left out."""
        name, default = self._only_channel or name, self._only_channel or default or name
        if name not in self._channels:
            new = self.renames.find("#" + name)
            self._channels[name] = (
                None if new == SKIP else self._unique(_allowed_form(new or default, _suits_channel))
            )
        return self._channels[name]

    def skips_channel(self, name: str) -> bool:
        """Return whether a channel is to be left out. Unlike `channel`, this reserves no name."""
        return self.renames.find("#" + (self._only_channel or name)) == SKIP

    def identify(self, people: Collection[Person]) -> None:
        """Decide whom each line of the names file means. That takes all people, so call it before `user`."""
        self.people = PeopleIndex(people)
        self._assigned = dict.fromkeys(person.key for person in people) | self.renames.assign(self.people)

    def _renamed(self, person: Person) -> str | None:
        return self._assigned[person.key] if person.key in self._assigned else self.renames.find(person.key)

    def is_skipped(self, person: Person) -> bool:
        return self._renamed(person) == SKIP

    def user(self, person: Person) -> str:
        """Return a person's name, or `SKIP`. Two people share one only if the file of names says so."""
        if person.key not in self._users:
            name = self._renamed(person)
            if name is None:
                name = self._default_name(person)
            elif name != SKIP:
                name = self._account(name)
                self.mapped.add(name)
            self._users[person.key] = name
        return self._users[person.key]

    def _default_name(self, person: Person) -> str:
        # Cleaned first, since an invisible character could hide a number. Shortened last, which could cut one.
        name = clean_name(without_tilde(person.name), 16 * NAME_BYTES_MAX)
        if not has_phone_number(name):
            return self._unique(_allowed_form(name, suits_person), self._not_for_users)
        seed = person.seed or replace_phone_numbers(person.key, "")
        name = replace_phone_numbers(name, f" {neutral_name(seed)} ")
        name = self._unique(_allowed_form(name, suits_person), self._not_for_users)
        self.neutral[name] = person
        return name

    def _account(self, name: str) -> str:
        """Return the account that the right side of a line means. It may be new."""
        spellings = self._accounts.setdefault(name.casefold(), [name])
        if name in spellings:
            return name
        if len(spellings) > 1:
            raise UserError(_AMBIGUOUS, old=name, names=", ".join(spellings[:10]))
        return spellings[0]

    def _unique(self, name: str, avoided: AbstractSet[str] = frozenset()) -> str:
        """Return a name, with a number if it looks like an earlier one, or if its `search_form` is to be avoided."""
        unique, stem = name, shorten(name, NAME_BYTES_MAX - 8)
        # Namesakes continue one count, also if they differ in case, accents or emoji.
        namesakes = search_form(f"{stem}-0"), bool(avoided)
        while lookalike_forms(unique) & self._taken or search_form(unique) in avoided:
            number = self._last_numbers[namesakes] = self._last_numbers.get(namesakes, 1) + 1
            unique = f"{stem}-{number}"
        self._taken.update(lookalike_forms(unique))
        return unique
