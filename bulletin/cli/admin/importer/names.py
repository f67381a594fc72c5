"""Chooses the names that authors and channels get on the board."""

import csv
import re
from collections.abc import Iterable, Set as AbstractSet
from pathlib import Path
from typing import Final, Self

from bulletin.cli.admin.importer.model import Person
from bulletin.core.board.lookalikes import search_form
from bulletin.core.board.names import EVERYONE_NAMES
from bulletin.core.board.validation import CONTROL, RESERVED_NAMES, visible_form, writable_name
from bulletin.core.errors import N_, Refusal
from bulletin.core.limits import MIB, NAME_BYTES_MAX
from bulletin.i18n import UserError
from bulletin.runtime.text_input import decode

SKIP: Final = "-"
"""In a file of names, this in place of a channel's new name leaves the channel out."""

_FILE_BYTES_MAX: Final = 4 * MIB

_PHONE_NUMBER: Final = re.compile(r"(?<!\w)\+?(?:[\s().\u2010-\u2015-]*\d){8,15}")


def is_phone_number(name: str) -> bool:
    return _PHONE_NUMBER.fullmatch(name) is not None


def has_phone_number(name: str) -> bool:
    return _PHONE_NUMBER.search(name) is not None


def without_tilde(name: str) -> str:
    """Remove the tilde that WhatsApp puts before a name that its bearer has chosen, unlike one in the exporter's contacts."""
    return name.removeprefix("~").lstrip()


def shorten(text: str, bytes_max: int) -> str:
    return text.encode()[:bytes_max].decode(errors="ignore").rstrip()


def clean_name(name: str, bytes_max: int = NAME_BYTES_MAX) -> str:
    """Return a name as one line that the board accepts, or an empty text if nothing is left."""
    return shorten(visible_form(CONTROL.sub(" ", name)), bytes_max)


def _lookup_key(name: str) -> str:
    """Return what the spellings of a name have in common. For a phone number, that is its digits."""
    name = clean_name(name, 4 * NAME_BYTES_MAX)
    return re.sub(r"\D", "", name) if is_phone_number(name) else name.casefold().replace("~ ", "~")


class Renames:
    """A file of names: lines such as ``Ana Souza = ana`` and ``#general = geral``, or two columns of a spreadsheet."""

    def __init__(self, pairs: Iterable[tuple[str, str]] = ()) -> None:
        self._pairs: Final = {_lookup_key(old): (old, new) for old, new in pairs}
        self._used: Final[set[str]] = set()

    @classmethod
    def read(cls, path: Path) -> Self:
        try:
            with path.open("rb") as file:
                data = file.read(_FILE_BYTES_MAX + 1)
            text = decode(data)
        except OSError as error:
            raise UserError(N_("Cannot read {file}: {why}"), file=path, why=error.strerror) from None
        except UnicodeDecodeError:
            raise UserError(N_("{file} is not valid text. Save it as UTF-8."), file=path) from None
        if len(data) > _FILE_BYTES_MAX:
            raise UserError(N_("{file} is too large for a file of names."), file=path)
        pairs = []
        for number, line in enumerate(text.split("\n"), 1):
            fields = _split(line)
            if not fields or (len(fields) == 1 and line.lstrip().startswith("#")):
                continue
            if len(fields) != 2 or not _is_valid(new := visible_form(fields[1]).lstrip("#@")):
                template = N_(
                    "Line {line} of {file} is not of the form OLD = NEW, with a valid name of at most {most} "
                    "bytes: {text}"
                )
                raise UserError(template, line=number, file=path, most=NAME_BYTES_MAX, text=line[:200])
            pairs.append((fields[0], new))
        return cls(pairs)

    def find(self, *spellings: str) -> str | None:
        """Return the new name for the first of these spellings that the file has, or None."""
        for key in map(_lookup_key, spellings if self._pairs else ()):
            if key in self._pairs:
                self._used.add(key)
                return self._pairs[key][1]
        return None

    def new_names(self) -> list[str]:
        return [new for _, new in self._pairs.values()]

    def unused(self) -> list[str]:
        return [old for key, (old, _) in self._pairs.items() if key not in self._used]


def _split(line: str) -> list[str]:
    if "=" in line:
        fields = line.rsplit("=", 1)
    else:
        delimiter = next((mark for mark in "\t;" if mark in line), ",")
        fields = next(
            csv.reader([line[: csv.field_size_limit()]], delimiter=delimiter, skipinitialspace=True), []
        )
    return [field.strip() for field in fields if field.strip()]


def _is_valid(name: str) -> bool:
    try:
        writable_name(name, "user")
    except Refusal:
        return False
    return True


class Namer:
    """Gives each author and channel a valid name that looks like no other in the export.

    Names don't depend on what else is on the board, so a repeated import chooses the same ones.

    :param accounts: the board's users. They only correct the case of a name in ``renames``.
    """

    def __init__(self, renames: Renames, accounts: Iterable[str]) -> None:
        self.renames: Final = renames
        self.mapped: Final[set[str]] = set()
        """The user names that the file of names has given."""
        self._exact: Final = set(accounts)
        self._accounts: Final[dict[str, str]] = {name.casefold(): name for name in sorted(self._exact)}
        self._users: Final[dict[str, str]] = {}
        self._taken: Final = {search_form(name) for name in RESERVED_NAMES}
        self._not_for_users: Final = {search_form(name) for name in (*EVERYONE_NAMES, *renames.new_names())}

    def channel(self, name: str) -> str | None:
        """Return the name for the next channel, or None if it is to be left out."""
        new = self.renames.find("#" + name)
        return None if new == SKIP else self._unique(new or name)

    def user(self, person: Person) -> str:
        """Return a person's name. Two people get the same one only if the file of names says so."""
        if person.key not in self._users:
            name = self.renames.find(person.key, person.name, person.display_name or person.name)
            if name is None:
                name = self._unique(without_tilde(person.name), self._not_for_users)
            else:
                name = name if name in self._exact else self._accounts.setdefault(name.casefold(), name)
                self.mapped.add(name)
            self._users[person.key] = name
        return self._users[person.key]

    def _unique(self, name: str, avoided: AbstractSet[str] = frozenset()) -> str:
        """Return a name, with a number if it looks like an earlier one, or if its `search_form` is to be avoided."""
        name = unique = clean_name(name) or "_"
        number = 1
        while search_form(unique) in self._taken or search_form(unique) in avoided:
            number += 1
            unique = f"{shorten(name, NAME_BYTES_MAX - 8)}-{number}"
        self._taken.add(search_form(unique))
        return unique
