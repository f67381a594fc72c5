"""The format-independent data model of an export."""

from collections import Counter
from collections.abc import Iterable, Sequence
from enum import StrEnum, auto

import attrs


class Omission(StrEnum):
    """The kinds of skipped items, which an import counts. The values are keys of the JSON output."""

    PRIVATE_CONVERSATIONS = auto()
    UNLISTED_FOLDERS = auto()
    SKIPPED_CHANNELS = auto()
    SKIPPED_MESSAGES = auto()
    NOTICES = auto()
    DELETED_MESSAGES = auto()
    LEADING_LINES = auto()
    EMPTY_MESSAGES = auto()
    MISSING_FILES = auto()
    UNNAMED_FILES = auto()
    LARGE_FILES = auto()
    REACTIONS = auto()
    THREAD_LINKS = auto()
    DAMAGED_CHARACTERS = auto()
    LINK_PREVIEWS = auto()
    PINS = auto()
    DESCRIPTIONS = auto()
    UNKNOWN_CONTENT = auto()
    CANVASES = auto()
    PEOPLE = auto()
    UNLISTED_MEMBERS = auto()
    MEMBERSHIPS = auto()
    OWNERS = auto()
    ADMINISTRATORS = auto()
    TITLES = auto()
    EMAIL_ADDRESSES = auto()
    TIME_ZONES = auto()
    PROFILE_DETAILS = auto()


Omissions = Counter[Omission]


@attrs.frozen
class Person:
    """Somebody in an export.

    :param key: identifies the person within the export.
    :param name: the name that the person has there.
    :param is_inactive: whether this is a bot or a deactivated account, for which nobody will log in.
    :param is_unnamed: whether ``name`` is only a word such as "You".
    :param seed: the text from which a neutral name for the person is derived, if that is not ``key``. It
        never contains a phone number.
    :param is_guest: whether the person could read only the channels of which they were a member.
    :param has_id: whether ``key`` is an id that the service has given, and so neither a name nor a phone number.
    :param title: what the person does, such as "Designer".
    """

    key: str
    name: str
    display_name: str = ""
    is_inactive: bool = False
    is_unnamed: bool = False
    seed: str = attrs.field(default="", eq=False)
    is_guest: bool = False
    is_bot: bool = False
    has_id: bool = False
    title: str = ""


@attrs.frozen
class Message:
    """A message, in the board's markup.

    :param key: identifies it within its channel. Messages are posted in the order of their keys.
    :param time: when it was written, in seconds since the epoch.
    :param parent: the key of the message that it replies to, or None.
    :param files: the path in the archive, the name and the description of each attachment.
    :param reactions: each emoji with the people who chose it.
    """

    key: int
    author: Person
    time: float
    text: str
    parent: int | None = None
    files: tuple[tuple[str, str, str], ...] = ()
    reactions: tuple[tuple[str, tuple[Person, ...]], ...] = ()
    is_pinned: bool = False


@attrs.frozen
class Channel:
    """A conversation. Its messages are read from the archive while they are iterated.

    :param default_name: its name on the board unless the operator chooses one, if that differs from ``name``.
    :param members: the keys of the people who are in it.
    :param is_for_everybody: whether nobody can leave it.
    :param is_private: whether it stays private, whatever the options say.
    :param creator: the key of the person who created it.
    :param pins: the keys of pinned messages, besides those that say so themselves.
    """

    name: str
    messages: Iterable[Message]
    topic: str = ""
    is_archived: bool = False
    default_name: str = ""
    members: frozenset[str] = frozenset()
    is_for_everybody: bool = False
    is_private: bool = False
    creator: str = ""
    pins: frozenset[int] = frozenset()


@attrs.frozen
class Part:
    """A part of an export. A reader yields the next one only after all messages of this one were read.

    Names that look alike are numbered in the order in which they appear. So adding a later part changes no
    name in an earlier one.

    :param colleagues: the people who belong to the workspace, even if they never wrote.
    """

    channels: Sequence[Channel]
    colleagues: Sequence[Person] = ()
