"""The events in the reply of ``changes``. They are plain dictionaries at run time, since the feed is a hot path.

A text in ``Annotated`` is the key's English name. A class there describes the keys of a nested map.
"""

from typing import Annotated, Any, Literal, NotRequired, Required, TypedDict

from bulletin.core.operations.directory import Profile
from bulletin.core.operations.people_replies import Person
from bulletin.core.operations.settings_replies import AccountSettings, ChannelSettings
from bulletin.core.operations.threads import ThreadSummary
from bulletin.core.wire.publications import Published


class PostEvent(TypedDict):
    """A new or changed post."""

    event: Literal["post", "edit"]
    post: Annotated[dict[str, Any], Published]
    attention: NotRequired[int]
    """The flags for a reader with default settings."""
    quoted: NotRequired[Annotated[dict[str, Any], Published]]
    summary: NotRequired[Annotated[dict[str, Any], ThreadSummary]]
    question: NotRequired[Annotated[dict[str, Any], Published]]
    """With an asker's follow-up: an excerpt of the question. ``summary`` counts the follow-up."""
    outdated: NotRequired[bool]
    """A busy board could not find out whether this is a follow-up."""
    people: NotRequired[list[Annotated[dict[str, Any], Profile]]]


class AttentionEvent(TypedDict):
    """Replaces the flags of the posts with these clocks."""

    event: Literal["attention"]
    attention: int
    clocks: list[int]


class ReactionsEvent(TypedDict):
    """The users whose reactions to a post have changed, by emoji."""

    event: Literal["reactions"]
    channel: str
    seq: int
    added: dict[str, list[str]]
    removed: dict[str, list[str]]
    counts: NotRequired[dict[str, int]]


class VotesEvent(TypedDict):
    """A poll's result, and the votes that have changed."""

    event: Literal["votes"]
    channel: str
    seq: int
    counts: list[int]
    voters: int
    votes: dict[str, list[int]]


class ThreadEvent(TypedDict):
    """The user's state of the thread that begins at ``seq``. 0 stands for the list of threads."""

    event: Literal["thread"]
    channel: str
    seq: int
    following: int | None
    read: int | None
    marked: NotRequired[bool]
    """The user has marked the thread as unread, at ``marked_reply`` or else at its first post."""
    marked_reply: NotRequired[int]


class ChannelEvent(TypedDict, total=False):
    """A channel has changed. Those who may not read it get only its name."""

    event: Required[Literal["channel"]]
    channel: Required[str]
    deleted: bool
    seq: int
    apagado_ate: int
    importado_ate: Annotated[int, "imported_up_to"]
    """The last imported post. Those come without events of their own."""
    em_massa: list[int]
    settings: Annotated[dict[str, Any], ChannelSettings]


class CreatedEvent(TypedDict):
    """New private channels, for those who may list them."""

    event: Literal["created"]
    channels: list[str]


class StaleEvent(TypedDict):
    """The reply omits posts of a channel, or without one, private messages."""

    event: Literal["stale"]
    channel: NotRequired[str]
    seq: NotRequired[int]


class PeopleEvent(TypedDict):
    """New or changed people. Listeners that cache people get profiles."""

    event: Literal["people"]
    people: list[Annotated[dict[str, Any], Profile, Person]]


class StrangersEvent(TypedDict):
    """Only the ``name`` of new or changed people who are not near the listener."""

    event: Literal["strangers"]
    people: list[Annotated[dict[str, Any], Profile]]


class ErasedEvent(TypedDict):
    """People were erased. Only those who know a name recognise its hash."""

    event: Literal["erased"]
    fingerprints: list[int]


class BoardSettingsEvent(TypedDict):
    """The board's settings have changed."""

    event: Literal["board"]
    settings: Annotated[dict[str, Any], AccountSettings]


class AccountEvent(TypedDict):
    """The user's own settings or permissions have changed."""

    event: Literal["account"]


class ReadEvent(TypedDict):
    """One of the user's read positions has changed."""

    event: Literal["read"]
    conversation: str
    seq: int
    generation: NotRequired[int]


Event = (
    PostEvent | AttentionEvent | ReactionsEvent | VotesEvent | ThreadEvent | ChannelEvent | CreatedEvent
    | StaleEvent | PeopleEvent | StrangersEvent | ErasedEvent | BoardSettingsEvent | AccountEvent | ReadEvent
)  # fmt: skip
