"""The events in the reply of ``changes``. They are plain dictionaries at run time, since the feed is a hot path.

In ``Annotated``, a string is the key's English name, and a class describes the keys of a nested map.
``docs/reference/protocol.md`` describes each event for clients.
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
    """Flags that say whether the post is for the reader and notifies them, if they have default settings."""
    quoted: NotRequired[Annotated[dict[str, Any], Published]]
    summary: NotRequired[Annotated[dict[str, Any], ThreadSummary]]
    question: NotRequired[Annotated[dict[str, Any], Published]]
    """An excerpt of the question, if the post is a *follow-up*: a reply by the person who asked it.

    ``summary`` then already counts this reply.
    """
    outdated: NotRequired[bool]
    """The post may be a follow-up, but the board was too busy to add ``question`` and ``summary``."""
    people: NotRequired[list[Annotated[dict[str, Any], Profile]]]


class AttentionEvent(TypedDict):
    """Replaces `PostEvent.attention` of the posts with these clocks, for readers whose flags differ."""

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
    """The user's state of the thread that begins at ``seq``.

    A ``seq`` of 0 means the channel's list of threads.
    """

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
    """The ``seq`` of the last imported post. Imported posts have no events of their own."""
    em_massa: list[int]
    settings: Annotated[dict[str, Any], ChannelSettings]


class CreatedEvent(TypedDict):
    """New private channels, for those who may list them."""

    event: Literal["created"]
    channels: list[str]


class StaleEvent(TypedDict):
    """The reply omits some posts of ``channel``. Without ``channel``, it omits some private messages."""

    event: Literal["stale"]
    channel: NotRequired[str]
    seq: NotRequired[int]


class PeopleEvent(TypedDict):
    """New or changed people.

    Each is a `Profile` if the request has ``caches_people``, and otherwise a `Person`.
    """

    event: Literal["people"]
    people: list[Annotated[dict[str, Any], Profile, Person]]


class StrangersEvent(TypedDict):
    """New or changed people, with only their ``name``.

    On a large board, this replaces ``people`` for newcomers, and for those who share no conversation with the
    listener.
    """

    event: Literal["strangers"]
    people: list[Annotated[dict[str, Any], Profile]]


class ErasedEvent(TypedDict):
    """People were erased. The event has hashes of their names, which only those who know a name recognise."""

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
