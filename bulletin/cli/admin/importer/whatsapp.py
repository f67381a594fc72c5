"""Reads a chat that WhatsApp has exported: one text file, perhaps with the media beside it.

::

    25/12/2024 19:02 - Ana: text            Android. A notice has no author
    [25/12/2024, 19:02:05] Ana: text        iPhone. A notice has an author, and its text begins with a direction mark
    [12/25/24, 7:02:05 PM] Ana: <image omitted> text        a computer, which writes markers instead

A line without such a beginning continues the message. The words of notices and placeholders are translated, so the rules
rely on punctuation and marks wherever they can.
"""

import io
import re
import unicodedata
from collections.abc import Callable, Iterator
from datetime import date, tzinfo
from itertools import islice
from typing import Final, NamedTuple

from bulletin.cli.admin.importer import whatsapp_phrases as phrases
from bulletin.cli.admin.importer.model import Message, Omission, Omissions, Person
from bulletin.cli.admin.importer.names import Namer
from bulletin.cli.admin.importer.phone_numbers import replace_phone_numbers
from bulletin.cli.admin.importer.text_files import file_encoding
from bulletin.cli.admin.importer.whatsapp_authors import AuthorSplitter
from bulletin.cli.admin.importer.whatsapp_dates import (
    MARKS,
    DateOrder,
    Stamp,
    parse_stamp,
    possible_orders,
    without_marks,
)
from bulletin.cli.admin.importer.whatsapp_members import ChatMembers
from bulletin.cli.admin.importer.whatsapp_people import ChatPeople, identity, without_card_numbers
from bulletin.cli.archive import Archive, check_listed
from bulletin.client.outgoing_files import decode_file_name
from bulletin.core.errors import N_
from bulletin.core.limits import KIB, MIB
from bulletin.i18n import UserError
from bulletin.roles.web.slack.mrkdwn import with_double_tildes, without_language_labels
from bulletin.runtime.text_input import EXPORTS, decode, normalize_text

CHAT_BYTES_MAX: Final = 10**9
_ENTRY_BYTES_MAX: Final = 2 * MIB
"""WhatsApp itself allows 65,536 characters."""

_FIRST_MESSAGE_LINE_MAX: Final = 20
_IPHONE_NAME: Final = "_chat.txt"

_HEADER: Final = re.compile(
    rf"[\s{MARKS}]{{0,8}}(?:\[(?P<iphone>[^\]]{{9,60}})\]\s?|(?P<android>.{{9,60}}?)\s[-–]\s)"
)
_EARLY_IPHONE_HEADER: Final = re.compile(rf"[{MARKS}]*(?P<early_iphone>.{{9,40}}?):\s")
_IPHONE_OMITTED: Final = re.compile(
    "(?:• [\u200e\u200f][^\u200e\u200f]*+)?[\u200e\u200f][^\u200e\u200f]++[\u200e\u200f]*+$"
)
"""Matches an iPhone's placeholder for a file, with a document's number of pages. A caption may have marks too."""

_IPHONE_FILE: Final = re.compile(rf"<[^<>:：]{{1,40}}[:：]\s*(?P<name>[^<>]{{1,300}}?)\s*>[\s{MARKS}]*$")
_ANDROID_FILE: Final = re.compile(r"(?P<name>.{1,300}?)\s?[(<（](?P<words>[^()<>]{2,40})[)>）]")
_FILE_NAME: Final = re.compile(r".{1,300}\.\w{1,8}")
_MEDIA_NAME: Final = re.compile(r"[A-Z]{3}-\d{8}-WA\d+\.?\w*|\d{8}-.+\.\w+")
_MARKER: Final = re.compile(rf"[{MARKS}]*+([<\[][^<>\[\]]{{3,40}}[>\]])\s*")
_TITLE: Final = re.compile(
    r".*?whatsapp.*?[\s_](?:-|–|with|com|con|avec|mit|met)[\s_](.+?)(?:\s\(\d+\))?", re.IGNORECASE
)


class _Entry(NamedTuple):
    """A message or a notice.

    :param is_marked: whether its first line begins with a direction mark, as an iPhone writes for a file.
    :param marks: the direction marks with which the phone begins its own words. Android has none.
    """

    line: int
    stamp: Stamp
    author: str
    lines: list[str]
    is_marked: bool
    marks: tuple[str, ...]


def find_chat(archive: Archive) -> str | None:
    """Return the path of the chat, or None if this is no export from WhatsApp."""
    paths = [path for path in archive.sizes if path.lower().endswith(".txt") or len(archive.sizes) == 1]
    named = [path for path in paths if path.lower().rpartition("/")[2] == _IPHONE_NAME]
    named = named or [path for path in paths if "whatsapp" in path.lower().rpartition("/")[2]]
    for candidates in (named, paths):
        chats = list(islice((path for path in sorted(candidates) if _begins_like_a_chat(archive, path)), 10))
        if len(chats) > 1:
            template = N_("{file} has several chats. Import them one at a time: {names}")
            raise UserError(template, file=archive.path, names=", ".join(chats))
        if chats:
            return chats[0]
    return None


def _begins_like_a_chat(archive: Archive, path: str) -> bool:
    with archive.open(path) as file:
        start = decode(file.read(16 * KIB), EXPORTS, "replace")
    return any(map(_header, start.split("\n")[:_FIRST_MESSAGE_LINE_MAX]))


def _header(line: str) -> tuple[str, Stamp, str] | None:
    """Return the kind of phone, the stamp and the rest of a line that begins an entry."""
    for pattern in (_HEADER, _EARLY_IPHONE_HEADER):
        match = pattern.match(line)
        if match is not None and match.lastgroup and (stamp := parse_stamp(match[match.lastgroup])):
            return match.lastgroup, stamp, line[match.end() :]
    return None


def channel_name(archive: Archive, path: str) -> str:
    """Derive a channel's name from the chat's file, such as ``turma-a`` from ``Conversa do WhatsApp com Turma A.txt``."""
    parts = *archive.path.parts[-2:], *path.split("/")
    names = [decode_file_name(part.encode(errors="surrogateescape")) for part in parts]
    stems = [re.sub(r"\.(?:txt|zip)$", "", name, flags=re.IGNORECASE) for name in reversed(names)]
    stem = unicodedata.normalize("NFC", next((stem for stem in stems if stem.lower() != "_chat"), ""))
    title = match[1] if (match := _TITLE.fullmatch(stem)) else stem
    return _as_channel(title)


def default_name(channel: str) -> str:
    """Return a result of `channel_name` without phone numbers, which title a chat with an unsaved contact."""
    return _as_channel(replace_phone_numbers(channel, " "))


def _as_channel(title: str) -> str:
    return "-".join(re.findall(r"[^\W_]+", title.lower())) or "whatsapp"


class WhatsAppChat:
    """One chat.

    :param path: the result of `find_chat`.
    """

    def __init__(self, archive: Archive, path: str) -> None:
        archive.check_size(path, CHAT_BYTES_MAX)
        self._archive: Final = archive
        self._path: Final = path
        self._people: Final[dict[str, Person]] = {}
        self._by_identity: Final[dict[str, Person]] = {}
        self.members: Final = ChatMembers(self._by_identity)
        """The chat's current members. The list is complete once `date_orders` has read the whole file."""
        folder = path[: path.rfind("/") + 1]
        # Anybody in the chat can name a file. WhatsApp writes neither subfolders nor hidden files, so these are not its own.
        self._files: Final = {
            name.casefold(): each
            for each in archive.sizes
            if each.startswith(folder) and each != path
            if "/" not in (name := each.removeprefix(folder)) and not name.startswith(".")
        }
        self.encoding: Final = file_encoding(archive, path)
        with archive.open(path) as file:
            text = self._as_text(file)
            while block := text.read(_ENTRY_BYTES_MAX):
                if len(block) == _ENTRY_BYTES_MAX and "\n" not in block:
                    raise self._too_long()
        self._authors: Final = AuthorSplitter(self._iphone_lines())

    def _as_text(self, file: io.BufferedReader) -> io.TextIOWrapper:
        return io.TextIOWrapper(file, self.encoding, "replace")

    def _lines(self, file: io.BufferedReader) -> Iterator[str]:
        # Chats that were joined into one file have a byte order mark in the middle.
        return (normalize_text(line.removesuffix("\n")) for line in self._as_text(file))

    def _iphone_lines(self) -> Iterator[tuple[str, bool]]:
        """Yield what `AuthorSplitter` learns from. For speed, only the first date is parsed."""
        phone = None
        with self._archive.open(self._path) as file:
            for line in self._lines(file):
                if phone is None and (header := _header(line)):
                    phone = header[0]
                if phone == "android":
                    return
                match = (_HEADER if phone == "iphone" else _EARLY_IPHONE_HEADER).match(line)
                if match and match.lastgroup == phone:
                    yield line[match.end() :], line.startswith("\u200e")

    def date_orders(
        self, today: date, chosen: DateOrder | None, progress: Callable[[int, int], object]
    ) -> list[DateOrder]:
        """Return the orders of day and month that fit best; see `possible_orders`."""
        return possible_orders(self._survey(progress), today, chosen)

    def _survey(self, progress: Callable[[int, int], object]) -> Iterator[tuple[int, Stamp, bool]]:
        """Yield each entry's line and stamp, and whether it is a message. Collect the people on the way."""
        for entry in self._entries(progress):
            name, is_message = entry.author, not _is_notice(entry)
            if is_message and name not in self._people:
                person = Person(name, name, is_unnamed=name in phrases.EXPORTER_NAMES)
                self._people[name] = self._by_identity.setdefault(identity(name), person)
                check_listed(len(self._people), self._path)
            if is_message:
                self.members.note_message(self._people[name])
            else:
                self.members.note_notice(entry.lines[0], name)
            yield entry.line, entry.stamp, is_message

    def messages(
        self,
        order: DateOrder,
        zone: tzinfo | None,
        namer: Namer,
        omissions: Omissions,
        progress: Callable[[int, int], object],
    ) -> Iterator[Message]:
        """Yield the messages in the file's order, though their times may step back. Call `date_orders` first.

        :param zone: the phone's time zone, or None for this machine's.
        """
        people = ChatPeople(namer, self._people, self._path)
        unnamed = self._archive.sizes.keys() - {self._path}
        for key, entry in enumerate(self._entries(progress)):
            people.advance(entry.stamp)
            if key == 0:
                omissions[Omission.LEADING_LINES] += entry.line - 1
            if omission := _omission(entry):
                omissions[omission] += 1
                omissions[Omission.UNKNOWN_CONTENT] += len(entry.lines) > 1
                continue
            lines, name = self._split_file(entry)
            path = None if name is None else self._find(name)
            if name is not None and path is None:
                omissions[Omission.MISSING_FILES] += 1
                lines += [] if name in lines else [name]
            elif name is not None and path is not None:
                unnamed.discard(path)
                if "." not in name[:-1] and lines and _FILE_NAME.fullmatch(lines[0]) and "/" not in lines[0]:
                    name = lines.pop(0)  # the name under which it was sent
            author, text = people.convert(
                entry.author,
                "\n".join(lines).strip(),
                has_file=name is not None,
                is_by_phone=entry.lines[0].startswith(entry.marks),
            )
            if name == "" and not text:
                continue
            moment = entry.stamp.moment(order)
            assert moment is not None, "date_orders has checked every date"
            yield Message(
                key,
                author,
                moment.replace(tzinfo=zone).timestamp(),
                without_language_labels(with_double_tildes(text)).strip(MARKS),
                files=() if path is None or name is None else ((path, without_card_numbers(name), ""),),
            )
        omissions[Omission.UNNAMED_FILES] += len(unnamed)

    def _find(self, name: str) -> str | None:
        # Android ends some names with a dot, which Windows drops when it unpacks them.
        key = unicodedata.normalize("NFC", name).casefold()
        return self._files.get(key) or self._files.get(key.rstrip("."))

    def _split_file(self, entry: _Entry) -> tuple[list[str], str | None]:
        """Return the lines that the author wrote, and the name of the entry's file: None without one, empty if unknown."""
        first, *rest = entry.lines
        first, is_omitted = _without_markers(first) if entry.marks else (first, False)
        lines = [first, *rest]
        if match := _IPHONE_FILE.search(lines[-1][-400:]):
            name = without_marks(match["name"])
            if entry.is_marked or self._find(name) or _MEDIA_NAME.fullmatch(name):
                caption = lines[-1].removesuffix(match[0]).strip(MARKS + " ")
                # A document's caption is its name, and perhaps its number of pages.
                is_title = caption and name.endswith(without_marks(caption).partition(" • ")[0])
                return [*lines[:-1], "" if is_title else caption], name
        if match := _ANDROID_FILE.fullmatch(without_marks(first).strip()):
            name = match["name"]
            signs = self._find(name), phrases.ATTACHED.fullmatch(match["words"])
            if _MEDIA_NAME.fullmatch(name) or (any(signs) if _FILE_NAME.fullmatch(name) else all(signs)):
                return [line for line in rest if line != name], name
        if phrases.OMITTED.fullmatch(without_marks(first).strip()):
            return rest, ""
        if is_omitted:
            return (rest, first) if _FILE_NAME.fullmatch(first) and self._find(first) else (lines, "")
        if entry.is_marked and entry.marks and (match := _IPHONE_OMITTED.search(lines[-1])):
            return [*lines[:-1], lines[-1][: match.start()].rstrip(MARKS + " •")], ""
        return lines, None

    def _entries(self, progress: Callable[[int, int], object]) -> Iterator[_Entry]:
        entry, layout, length = None, None, 0
        with self._archive.open(self._path) as file:
            for number, line in enumerate(self._lines(file), 1):
                header = _header(line)
                if header is not None and layout in (None, (header[0], header[1].layout)):
                    layout, length = (header[0], header[1].layout), 0
                    if entry is not None:
                        yield _trimmed(entry)
                    entry = _entry(self._authors, number, line, header)
                    if number % 256 == 0:
                        progress(file.tell(), self._archive.sizes[self._path])
                elif entry is not None:
                    entry.lines.append(line)
                    length += len(line) + 1
                    if length > _ENTRY_BYTES_MAX:
                        raise self._too_long()
        if entry is not None:
            yield _trimmed(entry)

    def _too_long(self) -> UserError:
        template = N_(
            "{file} has a message of more than {most} MiB, so it is no chat as WhatsApp exports it."
        )
        return UserError(template, file=self._path, most=_ENTRY_BYTES_MAX // MIB)


def _entry(authors: AuthorSplitter, number: int, line: str, header: tuple[str, Stamp, str]) -> _Entry:
    phone, stamp, rest = header
    author, text = authors.split(rest)
    is_right_to_left = "\u200f" in line[: len(line) - len(rest)]
    marks = () if phone == "android" else ("\u200e", "\u200f") if is_right_to_left else ("\u200e",)
    return _Entry(number, stamp, author, [text], line.startswith(marks), marks)


def _trimmed(entry: _Entry) -> _Entry:
    while len(entry.lines) > 1 and not entry.lines[-1].strip():
        entry.lines.pop()
    entry.lines[:] = phrases.EDITED.sub("", "\n".join(entry.lines).rstrip()).split("\n")
    return entry


def _without_markers(line: str) -> tuple[str, bool]:
    """Remove a computer's leading markers. Return the rest, and whether one stood for a file."""
    position, is_omitted = 0, False
    while marker := _MARKER.match(line, position):
        if phrases.OMITTED.fullmatch(marker[1]):
            is_omitted = True
        elif not phrases.FORWARDED.fullmatch(marker[1]):
            break
        position = marker.end()
    return line[position:], is_omitted


def _omission(entry: _Entry) -> Omission | None:
    """Return why an entry is left out as a whole, or None."""
    if _is_notice(entry):
        return Omission.NOTICES
    text = without_marks(_without_markers(entry.lines[0])[0]).strip() if len(entry.lines) == 1 else ""
    text = unicodedata.normalize("NFC", text)
    # Android writes "null" for view-once media, and for some calls.
    if phrases.DELETED.fullmatch(text) or (text == "null" and not entry.marks):
        return Omission.DELETED_MESSAGES
    return Omission.NOTICES if phrases.STATUS.fullmatch(text) else None


def _is_notice(entry: _Entry) -> bool:
    """Return whether the phone wrote an entry. Locations and polls are marked like notices, but have content."""
    first = entry.lines[0]
    has_content = (
        entry.is_marked or len(entry.lines) > 1 or "://" in first or _IPHONE_FILE.search(first[-400:])
    )
    return not entry.author or (first.startswith(entry.marks) and not has_content)
