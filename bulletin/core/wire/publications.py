"""The publications of the servers: topic and body of posts, bells, head beacons and elections.

The body of a post has its fields twice, since readers were written for either form: flat, and again under ``service``
and ``data``.  Items of a history have the flat form only.  A *bell* is a post without its text: the reader fetches it
by ``seq``.

All other publications have a topic that begins with a zero byte, which no name can have, except for the announcement
of a new leader, whose topic readers know.  A *head beacon* has the last ``seq`` of each stream that changed lately, so
that readers notice if they missed its last post.  It is sent in chunks under one topic, so that neither many quiet
streams nor many busy ones make a large frame.
"""

from collections.abc import Iterator, Sequence
from operator import attrgetter
from typing import Annotated, Any, Final

from bulletin.core.board import validation
from bulletin.core.board.outcome import File, Post, Reactions, StreamKind
from bulletin.core.codec import pack, unpack
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import (
    CLOCK_MAX,
    HEADS_PER_FRAME_MAX,
    NESTING_MAX,
    PUBLICATION_BYTES_MAX,
    PUBLICATION_ITEMS_MAX,
)
from bulletin.core.value import value
from bulletin.core.wire.envelope import clock_of
from bulletin.core.wire.fields import (
    Field,
    Fields,
    Integer,
    Real,
    each,
    fields_of,
    make,
    of_type,
    sent,
    string,
)
from bulletin.core.wire.texts import seconds_of

_CHANNEL: Final = StreamKind.CHANNEL

HEADS_TOPIC: Final = b"\0heads"
CHANGES_TOPIC: Final = b"\0changes"
PRESENCE_TOPIC: Final = b"\0present"
ELECTION_TOPIC: Final = b"servers"

DELETED_TEXT: Final = "(mensagem apagada)"
"""The text of a deleted post.  Some clients refuse a page with an empty text."""

Frames = tuple[bytes, bytes]
"""Topic and body."""


# The kinds of fields.


def _clock(given: object, field: str) -> int:
    clock = clock_of(given)
    if clock is None:
        raise Refusal(Code.INVALID_FIELD, field, Reason.MISSING)
    return clock


def _sent(given: object, _field: str) -> object:
    return None if seconds_of(given) is None else given


def _file(given: object, field: str) -> File:
    file = of_type(dict, given, field)
    return File(*(part.read(file) for _, part in _FILE))


def _reactions(given: object, field: str) -> Reactions:
    read = each(validation.name)
    return tuple((emoji, read(users, field)) for emoji, users in of_type(dict, given, field).items())


_COUNT: Final = Integer(1, CLOCK_MAX)
_TIME: Final = Real(-1e18, 1e18)
_CLOCK: Final = Field("clock", _clock)
_TIMESTAMP: Final = Field("timestamp", _TIME)
_SIZE: Final = Integer(0, CLOCK_MAX)
_FILE: Final = (
    ("id", Field("id", string)),
    ("name", Field("nome", string)),
    ("type", Field("tipo", string, "")),
    ("size", Field("tamanho", _SIZE)),
    ("width", Field("largura", _SIZE, 0)),
    ("height", Field("altura", _SIZE, 0)),
)


class _Heads(Field):
    """Streams and their numbers, in two maps."""

    def __init__(self) -> None:
        super().__init__("", lambda given, _: given, pack=self._pack)

    @staticmethod
    def _pack(heads: tuple["Head", ...]) -> dict[str, dict[str, int]]:
        packed: dict[str, dict[str, int]] = {"channels": {}, "users": {}}
        for head in heads:
            packed["channels" if head.kind is StreamKind.CHANNEL else "users"][head.stream] = head.seq
        return packed

    def read(self, fields: Fields) -> Any:
        heads = []
        for kind, field in ((StreamKind.CHANNEL, "channels"), (StreamKind.INBOX, "users")):
            streams = of_type(dict, fields.get(field), field)
            heads += [
                Head(kind, validation.name(name, field), _COUNT(seq, "seq")) for name, seq in streams.items()
            ]
        return tuple(heads)


# Publications.


@value
class Published:
    """A post as a reader gets it; the fields are those of :class:`~bulletin.core.board.outcome.Post`.

    :param message: None if the reader has to fetch the post by its number.
    :param deleted: whether it was deleted; then the text says so.
    """

    kind: StreamKind
    stream: str
    seq: Annotated[int, Field("seq", _COUNT)]
    id: Annotated[str, Field("id", validation.operation_id)]
    user: str
    message: Annotated[str | None, Field("message", validation.message, None)]
    timestamp: Annotated[float, _TIMESTAMP]
    sent: Annotated[int | float | str | None, Field("enviado", _sent, None)]
    clock: Annotated[int, _CLOCK]
    received: Annotated[float, Field("recebido", _TIME)]
    uncertainty: Annotated[float | None, Field("incerteza", _TIME, None, always=True)]
    edited: Annotated[float | None, Field("editada edited", _TIME, None)] = None
    deleted: Annotated[bool, Field("removida deleted", lambda given, _: given is True, absent=False)] = False
    reply: Annotated[int, Field("responde", _COUNT, 0)] = 0
    files: Annotated[
        tuple[File, ...], Field("arquivos", each(_file), (), pack=lambda files: list(map(_packed, files)))
    ] = ()
    reactions: Annotated[Reactions, Field("reacoes", _reactions, (), pack=dict)] = ()


@value
class Head:
    """The last ``seq`` of one stream."""

    kind: StreamKind
    stream: str
    seq: int


@value
class Heads:
    """A head beacon, or one chunk of it."""

    heads: Annotated[tuple[Head, ...], _Heads()]
    clock: Annotated[int, _CLOCK]
    timestamp: Annotated[float, _TIMESTAMP]


@value
class Election:
    """The servers' leader changed."""

    coordinator: Annotated[str, Field("coordinator", validation.name)]
    clock: Annotated[int, _CLOCK]
    timestamp: Annotated[float, _TIMESTAMP]


@value
class Changes:
    """A post was edited or deleted, or a channel's settings have changed: readers should fetch them again.

    :param heads: the post, by its ``seq``.
    :param settings: the channel.
    """

    heads: Annotated[tuple[Head, ...], _Heads()]
    clock: Annotated[int, _CLOCK]
    timestamp: Annotated[float, _TIMESTAMP]
    settings: Annotated[tuple[str, ...], Field("settings", each(validation.name), ())] = ()


@value
class Presence:
    """A user is present.  The client repeats this from time to time."""

    user: Annotated[str, Field("user", validation.name)]
    clock: Annotated[int, _CLOCK]
    timestamp: Annotated[float, _TIMESTAMP]


Publication = Published | Heads | Changes | Presence | Election

_EVENTS: Final[dict[bytes, tuple[str, type[Publication]]]] = {
    HEADS_TOPIC: ("heads", Heads),
    CHANGES_TOPIC: ("changes", Changes),
    PRESENCE_TOPIC: ("present", Presence),
    ELECTION_TOPIC: ("election", Election),
}
"""All publications but posts, by their topics."""

_TOPICS: Final = {made: (topic, service) for topic, (service, made) in _EVENTS.items()}

_OFTEN: Final = tuple(
    (name, field) for name, field in fields_of(Published) if field.always or name == "message"
)
_RARE: Final = tuple(row for row in fields_of(Published) if row not in _OFTEN)
"""Fields that most posts do not have."""

_rare_values: Final = attrgetter(*(name for name, _ in _RARE))
_WITHOUT_RARE: Final = {name: field.absent for name, field in _RARE}
_NONE_RARE: Final = tuple(_WITHOUT_RARE.values())


def topic_of(stream: str) -> bytes:
    return stream.encode("utf-8")


def flat(post: Post | Published) -> dict[str, Any]:
    """The flat form of a post: an item of a history, and the first half of a publication."""
    stream, user = post.stream, post.user
    fields: dict[str, Any]
    if post.kind is _CHANNEL:
        fields = {"type": "channel", "topic": stream, "user": user, "channel": stream, "canal": stream}
    else:
        fields = {"type": "user", "topic": stream, "src": user, "user": user, "from": user}
        fields |= {"dst": stream, "receptor": stream, "to": stream}
    fields |= {
        "message": post.message,
        "timestamp": post.timestamp,
        "clock": post.clock,
        "seq": post.seq,
        "id": post.id,
        "recebido": post.received,
        "incerteza": post.uncertainty,
    }
    if post.deleted:
        fields["message"] = DELETED_TEXT
    elif post.message is None:
        del fields["message"]
    rare = _rare_values(post)
    if rare != _NONE_RARE:
        for (_, field), given in zip(_RARE, rare, strict=True):
            if given != field.absent:
                packed = given if field.pack is None else field.pack(given)
                fields |= dict.fromkeys(field.names, packed)
    return fields


def _packed(file: File) -> dict[str, Any]:
    fields: dict[str, Any] = {"id": file.id, "nome": file.name, "tipo": file.type, "tamanho": file.size}
    if file.width and file.height:
        fields["largura"], fields["altura"] = file.width, file.height
    return fields


_DATA_OF_CHANNEL: Final = ("user", "channel", "message", "timestamp", "clock")
_DATA_OF_USER: Final = ("src", "user", "dst", "message", "timestamp", "clock")


def write_post(post: Post | Published, *, flat_only: bool = False, bell: bool = False) -> Frames:
    """A post's two frames.

    :param flat_only: leave ``service`` and ``data`` out (``--publications flat``).
    :param bell: leave the text out.
    """
    fields = flat(post)
    if bell:
        fields.pop("message", None)
    if not flat_only:
        in_channel = post.kind is StreamKind.CHANNEL
        names = _DATA_OF_CHANNEL if in_channel else _DATA_OF_USER
        fields["service"] = "publish" if in_channel else "message"
        fields["data"] = {name: fields[name] for name in names if name in fields}
    return topic_of(post.stream), pack(fields)


def write(event: Heads | Changes | Presence | Election) -> Frames:
    """The two frames of a publication that is no post."""
    topic, service = _TOPICS[type(event)]
    beside = {"timestamp": event.timestamp, "clock": event.clock}
    return topic, pack({"service": service, "data": sent(event), **beside})


def write_heads(heads: Sequence[Head], clock: int, timestamp: float) -> Iterator[Frames]:
    """A head beacon, in chunks of at most :data:`~bulletin.core.limits.HEADS_PER_FRAME_MAX` streams."""
    for start in range(0, len(heads), HEADS_PER_FRAME_MAX):
        yield write(Heads(tuple(heads[start : start + HEADS_PER_FRAME_MAX]), clock, timestamp))


def read_flat(fields: object) -> Published:
    """A post from its flat form, in a publication or a history; unknown fields are ignored.

    :raises Refusal: :func:`flat` cannot have made these fields.
    """
    if not isinstance(fields, dict):
        raise Refusal(Code.MALFORMED, reason=Reason.NOT_A_MAP)
    places = _PLACES.get(fields.get("type"))
    if places is None:
        raise Refusal(Code.INVALID_FIELD, "type", Reason.UNKNOWN_VALUE)
    kind, sender, stream = places
    name, user = validation.name(fields.get(stream), stream), validation.name(fields.get(sender), sender)
    values = _WITHOUT_RARE | {name: field.read(fields) for name, field in _OFTEN}
    values |= {name: field.read(fields) for name, field in _RARE if field.name in fields}
    return Published(kind=kind, stream=name, user=user, **values)


_PLACES: Final[dict[object, tuple[StreamKind, str, str]]] = {
    "channel": (StreamKind.CHANNEL, "user", "channel"),
    "user": (StreamKind.INBOX, "src", "dst"),
}
"""By the type of a post: the fields of its sender and its stream."""


def read(topic: bytes, body: bytes) -> Publication:
    """A publication from its two frames; the inverse of the ``write`` functions.

    :raises Refusal: those functions cannot have made the frames, or the post is under another stream's topic.
    """
    fields = unpack(
        body, bytes_max=PUBLICATION_BYTES_MAX, nesting_max=NESTING_MAX, items_max=PUBLICATION_ITEMS_MAX
    )
    if not isinstance(fields, dict):
        raise Refusal(Code.MALFORMED, reason=Reason.NOT_A_MAP)
    event = _EVENTS.get(topic)
    if event is not None:
        service, made = event
        if fields.get("service") != service:
            raise Refusal(Code.INVALID_FIELD, "service", Reason.UNKNOWN_VALUE)
        return make(made, of_type(dict, fields.get("data"), "data"))
    post = read_flat(fields)
    if topic_of(post.stream) != topic:
        raise Refusal(Code.INVALID_FIELD, "topic", Reason.UNKNOWN_VALUE)
    return post
