"""Reads Slack's export: ``users.json``, ``channels.json``, and ``CHANNEL/YYYY-MM-DD.json`` for each day.

A full export also lists private channels in ``groups.json``. Direct messages are never read.
Some tools add the files as ``__uploads/ID/NAME``.
"""

import re
import unicodedata
from collections import defaultdict
from collections.abc import Callable, Iterator
from contextlib import suppress
from enum import IntEnum, auto
from operator import attrgetter
from statistics import mode
from sys import intern
from typing import Any, Final, NamedTuple

import attrs

from bulletin.cli.admin.importer.json_list import read_objects
from bulletin.cli.admin.importer.model import Channel, Message, Omission, Omissions, Part, Person
from bulletin.cli.admin.importer.names import REDACTED, Namer, as_mention
from bulletin.cli.admin.importer.phone_numbers import has_phone_number, replace_phone_numbers
from bulletin.cli.admin.importer.slack_coverage import lacks_words, loses_content
from bulletin.cli.admin.importer.text_files import file_encoding
from bulletin.cli.archive import Archive, check_listed, damage_error
from bulletin.core.errors import N_
from bulletin.core.formatting.blocks import blocks
from bulletin.i18n import UserError
from bulletin.roles.web.slack.emoji import emoji
from bulletin.roles.web.slack.marks import clean, quiet, quoted
from bulletin.roles.web.slack.message import from_message
from bulletin.roles.web.slack.mrkdwn import from_mrkdwn, link
from bulletin.roles.web.slack.post import to_post

JSON_BYTES_MAX: Final = 100 * 10**6

Node = dict[str, Any]

_CHANNELS: Final = "channels.json"
_USERS: Final = "users.json"
_ORGANIZATION_USERS: Final = "org_users.json"
_CANVASES: Final = "canvases.json"
_DAY: Final = re.compile(r"([^/]+)/\d{4}-\d\d-\d\d\.json", re.IGNORECASE)
_UPLOAD: Final = re.compile(r"__uploads/([^/]+)/[^/]+", re.IGNORECASE)
_TIMESTAMP: Final = re.compile(r"([0-9]{1,10})(?:\.([0-9]*))?")

_NOTICE: Final = re.compile(
    r"(?:channel|group|app_conversation|sh_room|huddle)_\w+|bot_(?:add|remove|enable|disable)|(?:un)?pinned_item"
    r"|reminder_\w+|tombstone|message_(?:changed|deleted|replied)|tabbed_canvas_updated"
)
"""Matches the subtypes of what nobody wrote: joins, changes of topic, and the remains of edits and deletions."""

_LABELLED_ID: Final = re.compile(r"<(?:[@#]|!subteam\^)(\w++)\|[@#]?([^<>]++)>")
"""Matches a mention such as ``<@U1|ana>``. Its name also labels that id in the rich text, which has none."""

_FILE_ADDRESS: Final = re.compile(
    r"https?://(?:(?:[\w-]+\.)*(?:slack(?:-gov)?\.com/files[/-]|files[\w-]*\.slack(?:-gov)?\.com/|slack-files\.com/)"
    r"|[^\s<>()]{0,2000}?(?:=|%3d)xox[a-z][.-])[^\s<>()]*",
    re.IGNORECASE,
)
"""Matches the address of a file at Slack, and any other address with an access token."""

_REDACTED_TARGET: Final = re.compile(
    rf"\[((?>[^\[\]\n]|\[[^\[\]\n]*\])*+)\]\({re.escape(REDACTED)}\)| \({re.escape(REDACTED)}\)"
)
"""Matches a link whose address was removed. Its group is the label, if that is in brackets."""

_EXTERNAL_URL: Final = re.compile(
    r"https?://(?!(?:[^/?#]*[.@])?slack(?:-[a-z]+)?\.(?:com|net)\b)[^\s<>]+", re.IGNORECASE
)

_SLACKBOT: Final = Person("USLACKBOT", "Slackbot", is_inactive=True, is_bot=True, has_id=True)
_GUEST_FLAGS: Final = "is_restricted", "is_ultra_restricted", "is_stranger"
_PROFILE_DETAILS: Final = "image_original", "phone", "skype", "pronouns", "status_text", "fields"
_NAME_LENGTH_MAX: Final = 256
_PASSES: Final = 2
"""The messages are read once for their authors, and once for their content."""


def find_root(archive: Archive) -> str | None:
    """Return the folder with the export, which is empty or ends in ``/``, or None if this is no Slack export."""
    roots = [
        path[: -len(_CHANNELS)] for path in archive.sizes if path.rpartition("/")[2].lower() == _CHANNELS
    ]
    if len(roots) > 1:
        template = N_(
            "{file} has several Slack workspaces. Unpack it, and import one of these folders: {names}"
        )
        raise UserError(
            template, file=archive.path, names=", ".join(sorted(root or "." for root in roots)[:10])
        )
    return roots[0] if roots else None


def _folded(name: str) -> str:
    """Return what a channel's name has in common with the name of its folder."""
    # Slack's ZIP doesn't declare its names as UTF-8, so Windows unpacks "reunião" as "reuni├úo".
    for code_page in ("cp437", "cp850"):
        with suppress(UnicodeError):
            name = name.encode(code_page).decode()
            break
    return unicodedata.normalize("NFKC", name).lower()


def _node(value: object) -> Node:
    return value if isinstance(value, dict) else {}


def _list(value: object) -> list[Any]:
    return value if isinstance(value, list) else []


def _text(node: Node, *fields: str) -> str:
    """Return the first of these fields that has a text."""
    return next((value for field in fields if isinstance(value := node.get(field), str) and value), "")


def _microseconds(timestamp: object) -> int | None:
    match = _TIMESTAMP.fullmatch(str(timestamp).strip())
    return None if match is None else int(match[1] + (match[2] or "").ljust(6, "0")[:6])


def _name(node: Node, *fields: str) -> str:
    """Like `_text`, for what stays in memory until the import ends."""
    return _text(node, *fields)[:_NAME_LENGTH_MAX]


def _person(id_: str, user: Node, profile: Node) -> Person:
    real_name = _name(profile, "real_name", "display_name") or _name(user, "real_name")
    is_bot = id_ == _SLACKBOT.key or user.get("is_bot") is True
    return Person(
        id_,
        _name(user, "name") or real_name or id_,
        real_name,
        is_inactive=is_bot or user.get("deleted") is True,
        is_guest=any(each.get(flag) is True for each in (user, profile) for flag in _GUEST_FLAGS),
        is_bot=is_bot,
        has_id=True,
        title=_name(profile, "title"),
    )


def _unimported_details(user: Node) -> list[Omission]:
    profile = _node(user.get("profile"))
    details = {
        Omission.ADMINISTRATORS: any(map(user.get, ("is_admin", "is_owner", "is_primary_owner"))),
        Omission.EMAIL_ADDRESSES: profile.get("email"),
        Omission.TIME_ZONES: user.get("tz"),
        Omission.PROFILE_DETAILS: any(map(profile.get, _PROFILE_DETAILS)),
    }
    return [kind for kind, value in details.items() if value]


class _Audience(IntEnum):
    """A conversation's visibility in Slack, from the widest to the narrowest."""

    PUBLIC = auto()
    PRIVATE = auto()
    DIRECT = auto()


_LISTS: Final = {
    _CHANNELS: _Audience.PUBLIC,
    "groups.json": _Audience.PRIVATE,
    "dms.json": _Audience.DIRECT,
    "mpims.json": _Audience.DIRECT,
}


class _Listing(NamedTuple):
    """A conversation, as a file such as ``channels.json`` lists it."""

    id: str
    name: str
    folder: str
    topic: str
    purpose: str
    audience: _Audience
    is_archived: bool
    is_general: bool
    creator: str
    members: frozenset[str]
    pins: frozenset[int]


def _listing(entry: Node, audience: _Audience) -> _Listing:
    """Read a conversation's entry in a list such as ``channels.json``.

    :param audience: the usual one in that list. The entry's flags can narrow it.
    """
    id_, name = _name(entry, "id"), _name(entry, "name")
    topic, purpose = (_text(_node(entry.get(field)), "value") for field in ("topic", "purpose"))
    # Slack names a group message "mpdm-ana--bia--caio-1", and a tool may omit its flag.
    if entry.get("is_im") or entry.get("is_mpim") or name.startswith("mpdm-"):
        audience = _Audience.DIRECT
    elif entry.get("is_private") or entry.get("is_group"):
        audience = max(audience, _Audience.PRIVATE)
    is_archived, is_general = (entry.get(flag) is True for flag in ("is_archived", "is_general"))
    members = frozenset(intern(each) for each in _list(entry.get("members")) if isinstance(each, str))
    # A pinned message's id is its time, but a pinned file's is not. A file gets a negative number instead,
    # which matches no message, so that pin is counted as left out.
    pins = frozenset(
        _microseconds(_node(pin).get("id")) or -place for place, pin in enumerate(_list(entry.get("pins")), 1)
    )
    return _Listing(
        id_, name, _folded(name or id_), topic, purpose, audience,
        is_archived, is_general, _name(entry, "creator"), members, pins,
    )  # fmt: skip


def _external_url(file: Node) -> str:
    """Return the address of a document that is stored outside Slack, or an empty string."""
    urls = (
        _text(file, field) for field in ("external_url", "url_private") if file.get("is_external") is True
    )
    return next((url for url in urls if _EXTERNAL_URL.fullmatch(url) and not _FILE_ADDRESS.search(url)), "")


def _is_link_preview(attachment: Node) -> bool:
    return not attachment.get("is_share") and bool(
        _text(attachment, "from_url", "original_url", "app_unfurl_url")
    )


class SlackExport:
    """The channels and the people of a workspace.

    :param root: the result of `find_root`.
    :param omissions: counts what is left out.
    :param encodings: is given the encoding of each file that is read.
    :param namer: gives the names on the board, for mentions of people and channels.
    :param progress: is told the bytes read so far, and the total.
    """

    def __init__(
        self,
        archive: Archive,
        root: str,
        omissions: Omissions,
        encodings: dict[str, str],
        namer: Namer,
        progress: Callable[[int, int], object],
    ) -> None:
        self._archive: Final = archive
        self._omissions: Final = omissions
        self._encodings: Final = encodings
        self._namer: Final = namer
        self._progress: Final = progress
        paths = {path.removeprefix(root): path for path in archive.sizes if path.startswith(root)}
        self._indexes: Final = {name.lower(): path for name, path in paths.items() if "/" not in name}
        self._days: Final[dict[str, list[str]]] = defaultdict(list)
        self._uploads: Final[dict[str, str]] = {}
        for relative, path in sorted(paths.items()):
            if match := _UPLOAD.fullmatch(relative):
                omissions[Omission.UNNAMED_FILES] += match[1].lower() in self._uploads
                self._uploads[match[1].lower()] = path
            elif match := _DAY.fullmatch(relative):
                archive.check_size(path, JSON_BYTES_MAX)
                self._days[_folded(match[1])].append(path)
            elif relative.lower() not in {_USERS, _ORGANIZATION_USERS, _CANVASES, *_LISTS}:
                omissions[Omission.UNNAMED_FILES] += 1
        self._unnamed_uploads: Final = set(self._uploads.values())
        omissions[Omission.UNNAMED_FILES] += len(self._unnamed_uploads)
        self._read_bytes = 0
        self._total_bytes: Final = sum(archive.sizes[path] for days in self._days.values() for path in days)
        self._listed: Final = self._read_users()
        self._people = {_SLACKBOT.key: _SLACKBOT} | self._listed
        self._channel_names: Final[dict[str, str]] = {}
        """The public channels by their ids. A post must not reveal the name of a private one."""

    def parts(self) -> Iterator[Part]:
        """Yield the public channels, and then the private ones, which have no influence on a public post."""
        listings = self._read_listings()
        public, private = (
            [each for each in listings if each.audience is audience]
            for audience in (_Audience.PUBLIC, _Audience.PRIVATE)
        )
        for each in public:
            self._channel_names[each.id] = self._namer.channel(each.name) or each.name
        authors = self._find_authors(public)
        known_in_public = self._people.copy()
        authors = self._find_authors(private) | authors
        self._namer.identify(list((self._people | authors).values()))
        everybody, self._people = self._people, known_in_public
        yield Part(list(map(self._channel, public)))
        self._people = everybody
        members = {
            id_ for each in listings if not self._namer.skips_channel(each.name) for id_ in each.members
        }
        self._omissions[Omission.UNLISTED_MEMBERS] = len(members.difference(everybody, authors))
        colleagues = self._listed or authors
        # An organization's list of users also has the people of its other workspaces.
        if _USERS not in self._indexes and self._listed:
            colleagues = {id_: person for id_, person in colleagues.items() if id_ in members}
        yield Part(list(map(self._channel, private)), list(colleagues.values()))

    def _read_users(self) -> dict[str, Person]:
        people, teams, owners = {}, {}, []
        for user in self._index(_USERS if _USERS in self._indexes else _ORGANIZATION_USERS):
            if id_ := _name(user, "id"):
                people[id_] = _person(id_, user, _node(user.get("profile")))
                self._omissions.update(() if people[id_].is_inactive else _unimported_details(user))
                if (team := _name(user, "team_id")) and "enterprise_user" not in user:
                    teams[id_] = team
                    if user.get("is_primary_owner") is True:
                        owners.append(team)
        # The list may include people of other companies, who could read only the channels shared with them.
        # They can outnumber the staff, so the majority decides only if the workspace's owner is unknown.
        own_team = owners[0] if len(owners) == 1 else mode(teams.values() or [""])
        return people | {
            id_: attrs.evolve(people[id_], is_guest=True)
            for id_, team in teams.items()
            if team != own_team and not people[id_].is_bot
        }

    def _read_listings(self) -> list[_Listing]:
        """Return the channels. Of several entries for one folder, the narrowest audience counts."""
        by_folder: dict[str, _Listing] = {}
        for file, audience in _LISTS.items():
            for entry in self._index(file):
                listing = _listing(entry, audience)
                other = by_folder.get(listing.folder, listing)
                narrowest = max(listing, other, key=attrgetter("audience"))
                # Two conversations have their messages in one folder, so only the members of both may read
                # it.
                if other.id != listing.id:
                    narrowest = narrowest._replace(members=listing.members & other.members)
                by_folder[listing.folder] = narrowest
        direct = {folder for folder, each in by_folder.items() if each.audience is _Audience.DIRECT}
        channels = {folder: each for folder, each in by_folder.items() if each.name and folder not in direct}
        self._omissions[Omission.PRIVATE_CONVERSATIONS] = len(direct)
        self._omissions[Omission.UNLISTED_FOLDERS] = len(self._days.keys() - channels.keys() - direct)
        self._omissions[Omission.CANVASES] = sum(1 for _ in self._index(_CANVASES))
        return list(channels.values())

    def _channel(self, listing: _Listing) -> Channel:
        return Channel(
            listing.name,
            self._messages(self._days[listing.folder]),
            self._topic(listing),
            listing.is_archived,
            members=listing.members,
            is_for_everybody=listing.is_general,
            is_private=listing.audience is _Audience.PRIVATE,
            creator=listing.creator,
            pins=listing.pins,
        )

    def _topic(self, channel: _Listing) -> str:
        self._omissions[Omission.DESCRIPTIONS] += bool(channel.topic) and channel.purpose not in channel.topic
        return self._convert(channel.topic or channel.purpose)

    def _objects(self, path: str) -> Iterator[Node]:
        if path not in self._encodings:
            self._encodings[path] = file_encoding(self._archive, path)
        return read_objects(self._archive, path, self._encodings[path])

    def _index(self, name: str) -> Iterator[Node]:
        if name in self._indexes:
            path = self._indexes[name]
            self._archive.check_size(path, JSON_BYTES_MAX)
            for count, entry in enumerate(self._objects(path), 1):
                check_listed(count, path)
                yield entry

    def _entries(self, days: list[str]) -> Iterator[tuple[str, int | None, Node]]:
        """Yield each entry with its file and its key. A notice has no key."""
        for path in days:
            for number, entry in enumerate(self._objects(path), 1):
                self._progress(self._read_bytes, _PASSES * self._total_bytes)
                if entry.get("type", "message") != "message" or _NOTICE.fullmatch(_text(entry, "subtype")):
                    yield path, None, entry
                elif (key := _microseconds(entry.get("ts"))) is not None:
                    yield path, key, entry
                else:
                    template = N_("Message {number} in {file} has no valid time (ts). Export it again.")
                    raise UserError(template, number=number, file=path)
            self._read_bytes += self._archive.sizes[path]

    def _find_authors(self, channels: list[_Listing]) -> dict[str, Person]:
        """Return the authors by their keys, including the outsiders and bots that only their messages name."""
        imported = (each for each in channels if not self._namer.skips_channel(each.name))
        authors, days = {}, [path for each in imported for path in self._days[each.folder]]
        for path, key, entry in self._entries(days):
            if key is not None:
                author = self._author(entry)
                authors[author.key] = author
                check_listed(len(authors), path)
        return authors

    def _messages(self, days: list[str]) -> Iterator[Message]:
        for path, key, entry in self._entries(days):
            if key is None:
                self._omissions[Omission.NOTICES] += 1
                continue
            try:
                yield self._message(key, entry)
            except RecursionError as error:
                raise damage_error(path, str(error)) from None

    def _message(self, key: int, entry: Node) -> Message:
        author, parent = self._author(entry), _microseconds(entry.get("thread_ts"))
        entry = self._without_link_previews(entry)
        lines, files = [self._body(entry)], []
        self._omissions[Omission.UNKNOWN_CONTENT] += loses_content(entry, lines[0], self._convert)
        shared = [entry["file"]] if "file" in entry and entry.get("subtype") != "file_comment" else []
        for file in map(_node, _list(entry.get("files")) or shared):
            path = self._uploads.get(_text(file, "id").lower())
            if path is None:
                lines.append(self._absent_file(file, lines[0]))
            else:
                self._omissions[Omission.UNNAMED_FILES] -= path in self._unnamed_uploads
                self._unnamed_uploads.discard(path)
                name, description = _name_and_description(file)
                files.append((path, name or path.rpartition("/")[2], description))
        text = "\n".join(filter(None, lines))
        reactions, is_pinned = tuple(self._reactions(entry)), bool(entry.get("pinned_to"))
        parent = None if parent == key else parent
        return Message(key, author, key / 1e6, text, parent, tuple(files), reactions, is_pinned)

    def _absent_file(self, file: Node, body: str) -> str:
        """Return the name, description and link of a file that the export lacks, unless the body has them."""
        url, label = _external_url(file), ": ".join(filter(None, _name_and_description(file)))
        self._omissions[Omission.MISSING_FILES] += not url
        line = self._post(link(clean(label), "" if url in body else clean(url)))
        return "" if line in body else line

    def _author(self, entry: Node) -> Person:
        id_ = _name(entry, "user") or _name(_node(entry.get("comment")), "user")
        bot = _name(entry, "username") or _name(_node(entry.get("bot_profile")), "name")
        if not id_:
            name = bot or self._user(_name(entry, "bot_id") or "Slack").name
            # A gateway for text messages posts under phone numbers. The first one's time stands for an id.
            seed = str(_microseconds(entry.get("ts")))
            return Person(f"bot:{name}", name, is_inactive=True, is_bot=True, seed=seed)
        if id_ not in self._people and (bot or "user_profile" in entry):
            profile = _node(entry.get("user_profile"))
            self._people[id_] = self._outsider(id_, _text(profile, "name") or bot, profile)
        return self._user(id_)

    def _user(self, id_: str) -> Person:
        return self._people.get(id_) or self._outsider(id_, "", {})

    def _outsider(self, id_: str, name: str, profile: Node) -> Person:
        """Return an author whom the list of users lacks: a bot, or a person from another workspace."""
        is_bot = bool(name) and not profile
        user = {"name": name, "is_bot": is_bot, "is_stranger": bool(self._listed) and not is_bot}
        return _person(id_, user, profile)

    def _without_link_previews(self, entry: Node) -> Node:
        attachments = _list(entry.get("attachments"))
        if not (attachments and _text(entry, "text")):
            return entry  # without a text, a preview may be all that remains of the link
        kept = [each for each in attachments if not _is_link_preview(_node(each))]
        self._omissions[Omission.LINK_PREVIEWS] += len(attachments) - len(kept)
        return entry | {"attachments": kept}

    def _body(self, entry: Node) -> str:
        """Return all that a message shows: its text, blocks and attachments."""
        text, parts = _text(entry, "text"), _list(entry.get("blocks"))
        labels = dict(_LABELLED_ID.findall(clean(text)))
        attachments = list(map(_node, _list(entry.get("attachments"))))
        own = entry | {"attachments": [each for each in attachments if not each.get("is_share")]}
        # A typed message comes twice: as ``text``, and as rich text. Prefer the rich text, which says exactly
        # what is code or an emoji. Fall back to ``text`` if the rich text lacks some of its words.
        others = [block for block in parts if _node(block).get("type") != "rich_text"]
        body = self._post(from_message(own | {"text": ""}), labels) if others != parts else ""
        if not body or lacks_words(body, self._convert(text)):
            numbers = {id_: label for id_, label in labels.items() if has_phone_number(label)}
            body = self._post(from_message(own | {"blocks": others}), numbers)
        quotes = [self._quote(each) for each in attachments if each.get("is_share")]
        return "\n".join(filter(None, (body, *quotes)))

    def _quote(self, forwarded: Node) -> str:
        files = map(_node, _list(forwarded.get("files")))
        names = [self._absent_file(file, "") for file in files]
        originals = (_node(_node(each).get("message")) for each in _list(forwarded.get("message_blocks")))
        content = forwarded.get("blocks") or [
            block for each in originals for block in _list(each.get("blocks"))
        ]
        author, body = (
            self._convert(_text(forwarded, "author_name")),
            self._body(forwarded | {"blocks": content}),
        )
        for table in filter(None, (block.table for block in blocks(body))):  # A quote can't contain one.
            body = body.replace(table.source, "\n".join(map(" | ".join, table.rows)))
        return quoted("\n".join(filter(None, (author, body, *names))))

    def _convert(self, text: str) -> str:
        return self._post(from_mrkdwn(clean(text)))

    def _post(self, marked: str, labels: dict[str, str] | None = None) -> str:
        """Convert a marked text to a post. A bare ``@name`` is defused, since real mentions are ids."""

        def name_of(reference: str) -> str | None:
            sign, id_ = reference[0], reference[1:]
            if sign == "@" and id_ in self._people:
                return as_mention(self._namer.user(self._people[id_]))
            name = self._channel_names.get(id_) or (labels or {}).get(id_)
            return name and sign + (replace_phone_numbers(name, REDACTED) if sign == "@" else name)

        return _without_addresses(to_post(quiet(marked), name_of))

    def _reactions(self, entry: Node) -> Iterator[tuple[str, tuple[Person, ...]]]:
        for reaction in map(_node, _list(entry.get("reactions"))):
            users = tuple(
                self._user(id_[:_NAME_LENGTH_MAX])
                for id_ in _list(reaction.get("users"))
                if isinstance(id_, str) and id_
            )
            if isinstance(total := reaction.get("count"), int):  # Slack may list only some of the people
                self._omissions[Omission.REACTIONS] += max(0, total - len(users))
            symbol = emoji(_text(reaction, "name").partition("::")[0])  # without the skin tone
            if symbol.startswith(":"):
                self._omissions[Omission.REACTIONS] += len(users)
            elif users:
                yield symbol, users


def _name_and_description(file: Node) -> tuple[str, str]:
    name, description = _text(file, "name", "title"), _text(file, "alt_txt")
    return _without_addresses(name), "" if description == name else _without_addresses(description)


def _without_addresses(text: str) -> str:
    return _REDACTED_TARGET.sub(r"\1", _FILE_ADDRESS.sub(REDACTED, text)) if "://" in text else text
