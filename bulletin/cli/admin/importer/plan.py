"""Turns the messages of an export into posts within the board's limits, and sums up what the import will write."""

import re
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from hashlib import blake2b
from itertools import filterfalse, zip_longest
from math import inf
from typing import Final

import attrs

from bulletin.cli.admin.importer.model import Channel, Message, Omission, Omissions, Person
from bulletin.cli.admin.importer.names import Namer, clean_name, suits_person
from bulletin.cli.admin.importer.phone_numbers import replace_phone_numbers
from bulletin.cli.archive import Archive
from bulletin.core.board.content.reactions import EMOJIS_MAX
from bulletin.core.board.handlers.marks import PINS_MAX
from bulletin.core.board.settings import TOPIC_BYTES_MAX
from bulletin.core.board.subjects.users import BOT_SUFFIX
from bulletin.core.board.text.validation import CONTROL_IN_TEXT, is_blank, visible_form
from bulletin.core.errors import N_
from bulletin.core.limits import (
    FILE_NAME_BYTES_MAX,
    FILES_PER_POST,
    MESSAGE_BYTES_MAX,
    PROFILE_LINE_BYTES_MAX,
)
from bulletin.core.utf8 import decode_prefix, normalize_line_breaks
from bulletin.i18n import UserError
from bulletin.storage.import_spool import Spool, SpooledPost

AUTHORS_MAX: Final = 10_000
REACTIONS_MAX: Final = 1_000_000
"""Half of the settings that a board can hold."""

REACTIONS_PER_POST_MAX: Final = 700
"""This many fit into one request, beside the other fields of a post."""

_FILE_NAME_BYTES_MAX: Final = 255
_SURROGATE: Final = re.compile("[\ud800-\udfff]")


@attrs.define
class Author:
    """Somebody who needs an account: a colleague, or anybody who wrote a post or reacted to one.

    :param people: who that is in the export. There are several if the file of names has merged them.
    :param has_left: whether they are neither a colleague nor in any channel. They get no link.
    """

    name: str
    people: list[Person] = attrs.Factory(list)
    posts: int = 0
    file_bytes: int = 0
    has_left: bool = True

    @property
    def original(self) -> str:
        """The name in the export."""
        return self.people[0].name

    @property
    def is_guest(self) -> bool:
        return any(person.is_guest for person in self.people)

    @property
    def is_inactive(self) -> bool:
        return all(person.is_inactive for person in self.people)

    @property
    def title(self) -> str:
        return "" if self.is_inactive else clean_name(self.people[0].title, PROFILE_LINE_BYTES_MAX)

    @property
    def display_name(self) -> str:
        name = clean_name(replace_phone_numbers(visible_form(self.people[0].display_name), " "))
        return name if name != self.name and suits_person(name) else ""


@attrs.define
class PlannedChannel:
    """A channel to create.

    :param original: its name in the export.
    :param source: a digest of everything that is written to it. Only an import with the same digest can resume it.
    :param first: the time of its oldest post, like ``last`` for the newest.
    :param members: the keys in the export of the people who are in it, like ``creator``.
    :param pins: the numbers of its pinned posts.
    :param authors: the names of those who wrote in it. ``participants`` also has those who reacted.
    """

    name: str
    original: str
    topic: str
    is_archived: bool
    is_private: bool
    members: frozenset[str]
    creator: str
    is_for_everybody: bool
    pins: frozenset[int] = frozenset()
    source: str = ""
    posts: int = 0
    replies: int = 0
    reactions: int = 0
    files: int = 0
    first: float = inf
    last: float = -inf
    authors: set[str] = attrs.Factory(set)
    participants: set[str] = attrs.Factory(set)


class Plan:
    """Everything that an import writes.

    :param file_bytes_max: the board's limit for one file. Larger files are left out.
    :param is_private: whether all channels become private, and not only those that were.
    """

    def __init__(
        self, archive: Archive, spool: Spool, namer: Namer, file_bytes_max: int, *, is_private: bool
    ) -> None:
        self.archive: Final = archive
        self.spool: Final = spool
        self.namer: Final = namer
        self.file_bytes_max: Final = file_bytes_max
        self.is_private: Final = is_private
        self.omissions: Final[Omissions] = Counter()
        self.encodings: Final[dict[str, str]] = {}
        self.channels: Final[list[PlannedChannel]] = []
        self.authors: Final[dict[str, Author]] = {}
        self._by_key: Final[dict[str, tuple[Person, Author]]] = {}
        """The people who get an account, by their keys in the export."""
        self._export_digests: Final[dict[bool, blake2b]] = {}
        """A digest of the export's private channels under the key True, and one of the others under False."""

    @property
    def export(self) -> str:
        """A digest that identifies the export. It covers the channels that are not skipped.

        It doesn't depend on the chosen names or the time zone. Private channels count only if no public one
        has a message, so a later export that adds the private channels has the same digest.
        """
        return self._export_digests.get(False, self._export_digests.get(True, _new_digest())).hexdigest()

    def mark(self, author: Author) -> str:
        """Return the text that is stored with an author's new account, so that a later run recognizes it."""
        person = author.people[0]
        id_ = blake2b(person.key.encode(errors="replace"), digest_size=8).hexdigest()
        mark = f"{self.export}-{id_}" if person.has_id else self.export
        return mark + BOT_SUFFIX if all(each.is_bot for each in author.people) else mark

    def members_of(self, channel: PlannedChannel) -> list[tuple[Person, Author]]:
        """Return a channel's members in the export, except those who get no account."""
        return [self._by_key[key] for key in channel.members if key in self._by_key]

    def add(self, channels: Sequence[Channel], progress: Callable[[int, int], object]) -> None:
        """Read all messages.

        :param progress: is told how many posts of a channel are sorted, and their total.
        :raises UserError: the export is damaged, or exceeds a limit.
        """
        # Users and channels share one namespace, and the channels keep their names.
        names = [self.namer.channel(channel.name, channel.default_name) for channel in channels]
        for name, channel in zip(names, channels, strict=True):
            if name is None:
                self.omissions[Omission.SKIPPED_CHANNELS] += 1
                continue
            topic = clean_name(channel.topic, TOPIC_BYTES_MAX)
            is_private = self.is_private or channel.is_private
            planned = PlannedChannel(
                name, channel.name, topic, channel.is_archived, is_private,
                channel.members, channel.creator, channel.is_for_everybody,
            )  # fmt: skip
            digest, pins = _new_digest(f"{is_private} {topic}"), set(channel.pins)
            for message in channel.messages:
                if self.spool.has(name, message.key):
                    continue  # Slack lists some messages on two days.
                self._add_to_export_digest(channel, message)
                self._add_message(planned, message, digest)
                if message.is_pinned:
                    pins.add(message.key)
            if joined := self.spool.join_orphans(name):
                digest.update(f"{joined} joined".encode())
            planned.source = digest.hexdigest()
            self._link_replies(planned, progress)
            self._pin(planned, pins)
            self.channels.append(planned)
        if sum(channel.reactions for channel in self.channels) > REACTIONS_MAX:
            template = N_("The export has more than the limit of {most} reactions. Export a shorter period.")
            raise UserError(template, most=REACTIONS_MAX)

    def add_colleagues(self, colleagues: Sequence[Person]) -> None:
        """Add accounts for those who never wrote. Call this once, after the last `add`."""
        listed = {person.key for person in colleagues}
        members = {key for channel in self.channels for key in channel.members}
        silent = [
            person
            for person in colleagues
            if not (person.key in self._by_key or person.is_inactive or self.namer.is_skipped(person))
        ]
        # A large community has mostly onlookers. Keep only those who need an account to read a private
        # channel.
        if len(self.authors) + len(silent) > AUTHORS_MAX:
            readers = {key for channel in self.channels if channel.is_private for key in channel.members}
            silent = [person for person in silent if person.key in readers]
        for person in silent:
            self._author(person)
        for key in self._by_key.keys() & (listed | members):
            self._by_key[key][1].has_left = False
        self.omissions[Omission.PEOPLE] = len(listed - self._by_key.keys())

    def _add_to_export_digest(self, channel: Channel, message: Message) -> None:
        if channel.is_private not in self._export_digests:
            self._export_digests[channel.is_private] = _new_digest()
        line = f"{message.key} {message.author.key}\n"
        self._export_digests[channel.is_private].update(line.encode(errors="replace"))

    def _add_message(self, channel: PlannedChannel, message: Message, digest: blake2b) -> None:
        if self.namer.is_skipped(message.author):
            self.omissions[Omission.SKIPPED_MESSAGES] += 1
            return
        lines, files = [self._clean(message.text)], []
        for path, original, description in message.files:
            name = clean_name(original.replace("/", "_"), _FILE_NAME_BYTES_MAX)
            name = name if name.strip(".") else "_"
            if self.archive.sizes[path] > self.file_bytes_max:
                self.omissions[Omission.LARGE_FILES] += 1
                lines.append(name)
            else:
                self.archive.verify(path)
                files.append((path, name, clean_name(description, FILE_NAME_BYTES_MAX - len(name.encode()))))
        parts = list(_parts("\n".join(filter(None, lines)), files))
        if not parts:
            self.omissions[Omission.EMPTY_MESSAGES] += 1
            return
        author, reactions = self._author(message.author), self._reactions(message)
        author.posts += len(parts)
        author.file_bytes += sum(self.archive.sizes[path] for path, *_ in files)
        channel.authors.add(author.name)
        channel.participants.update([author.name], *reactions.values())
        channel.posts += len(parts)
        channel.files += len(files)
        channel.reactions += sum(map(len, reactions.values()))
        channel.first, channel.last = min(channel.first, message.time), max(channel.last, message.time)
        for part, (text, attached) in enumerate(parts):
            post = SpooledPost(author.name, message.time, text, attached, {} if part else reactions)
            self.spool.add(channel.name, message.key, part, message.parent, post)
            # Files count by their sizes, since their paths change if the export is repacked.
            sizes = [self.archive.sizes[path] for path, *_ in attached]
            digest.update(f"{message.key} {message.parent} {post._replace(files=[])!a} {sizes}".encode())

    def _clean(self, text: str) -> str:
        text, damaged = _SURROGATE.subn("\ufffd", text)
        self.omissions[Omission.DAMAGED_CHARACTERS] += damaged
        return CONTROL_IN_TEXT.sub("", normalize_line_breaks(text)).rstrip()

    def _author(self, person: Person) -> Author:
        name = self.namer.user(person)
        if name not in self.authors:
            if len(self.authors) == AUTHORS_MAX:
                template = N_(
                    "The export has more than the limit of {most} authors. Export a shorter period."
                )
                raise UserError(template, most=AUTHORS_MAX)
            self.authors[name] = Author(name)
        author = self.authors[name]
        if person not in author.people:
            author.people.append(person)
            self._by_key[person.key] = person, author
        return author

    def _reactions(self, message: Message) -> dict[str, list[str]]:
        reactions: dict[str, list[str]] = {}
        count = 0
        for emoji, people in message.reactions:
            for person in filterfalse(self.namer.is_skipped, people):
                if count == REACTIONS_PER_POST_MAX or (
                    emoji not in reactions and len(reactions) == EMOJIS_MAX
                ):
                    self.omissions[Omission.REACTIONS] += 1
                elif (name := self._author(person).name) not in reactions.setdefault(emoji, []):
                    reactions[emoji].append(name)
                    count += 1
        return reactions

    def _link_replies(self, channel: PlannedChannel, progress: Callable[[int, int], object]) -> None:
        self.spool.number(channel.name)
        for number, reply, _ in self.spool.rows(channel.name):
            progress(number, channel.posts)
            channel.replies += bool(reply)
            self.omissions[Omission.THREAD_LINKS] += reply is None

    def _pin(self, channel: PlannedChannel, keys: set[int]) -> None:
        numbers = sorted(filter(None, (self.spool.number_of(channel.name, key) for key in keys)))
        channel.pins = frozenset(numbers[-PINS_MAX:])
        self.omissions[Omission.PINS] += len(keys) - len(channel.pins)


def _new_digest(text: str = "") -> blake2b:
    return blake2b(text.encode(), digest_size=16)


def _parts(text: str, files: list[tuple[str, str, str]]) -> Iterator[tuple[str, list[tuple[str, str, str]]]]:
    """Split a message into posts. The text of each ends with the names of its files, as clients write them."""
    room = MESSAGE_BYTES_MAX - min(len(files), FILES_PER_POST) * (_FILE_NAME_BYTES_MAX + 1)
    texts, rest = [], text.encode()
    while rest:
        piece = decode_prefix(rest, room)
        rest = rest[len(piece.encode()) :]
        texts += [] if is_blank(piece) else [piece]
    groups = [files[start : start + FILES_PER_POST] for start in range(0, len(files), FILES_PER_POST)]
    for piece, group in zip_longest(texts, groups):
        attached = group or []
        yield "\n".join(filter(None, (piece, *(name for _, name, _ in attached)))), attached
