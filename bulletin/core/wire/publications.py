"""The topics and bodies that servers publish: posts, head beacons, changes, presence and elections.

The body of a post has its fields twice, because existing clients read either form: flat, and again under
``service`` and ``data``. History items have only the flat form.

The topics of all other publications start with a zero byte, which no name can contain. The exception is the
announcement of a new leader, whose topic existing clients rely on.

A *head beacon* lists the last ``seq`` of each recently changed stream, so that readers notice if they missed
its last post. It is sent in chunks under one topic, which keeps frames small however many streams there are.

A *wake-up* says that something has happened which a stranger may not read. For a post, it is a head named
:data:`WAKE_UP_NAME`. For any other change, it is an empty change notice.
"""

from collections.abc import Iterator, Sequence
from operator import attrgetter
from typing import Annotated, Any, Final

import attrs

from bulletin.core.board.model import File, Poll, Post, ReactionCounts, Reactions, StreamKind, Votes
from bulletin.core.board.text import validation
from bulletin.core.codec import pack, unpack
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.formatting.captions import split_attachment_lines
from bulletin.core.limits import (
    CLOCK_MAX,
    HEADS_PER_FRAME_MAX,
    MESSAGE_BYTES_MAX,
    NESTING_MAX,
    PUBLICATION_BYTES_MAX,
    PUBLICATION_ITEMS_MAX,
)
from bulletin.core.utf8 import decode_prefix
from bulletin.core.value_class import value
from bulletin.core.wire.envelope import parse_clock
from bulletin.core.wire.fields import (
    FLAG,
    Field,
    Fields,
    Integer,
    Real,
    fields_of,
    from_fields,
    list_of,
    of_type,
    string,
    to_fields,
)
from bulletin.core.wire.timestamps import parse_timestamp

HEADS_TOPIC: Final = b"\0heads"
CHANGES_TOPIC: Final = b"\0changes"
PRESENCE_TOPIC: Final = b"\0present"
ELECTION_TOPIC: Final = b"servers"

WAKE_UP_NAME: Final = "servers"
"""The inbox that stands for all restricted streams. Its number is the latest such post's Lamport clock.

Nobody can register this name.
"""

DELETED_TEXT: Final = "(mensagem apagada)"
"""The placeholder text of a deleted post. Some clients reject a page that has an empty text."""

UNREADABLE_TEXT: Final = "(mensagem ilegível / unreadable message)"
"""The text of the placeholder for a post that fails validation."""

_PLACEHOLDER_VALUES: Final = {"user": "(?)", "src": "(?)", "id": "?", "timestamp": 0.0, "recebido": 0.0}
"""A placeholder's defaults for required fields that are invalid."""

_CUT_MARK: Final = "…"
_CHARACTERS_THAT_ALWAYS_FIT: Final = MESSAGE_BYTES_MAX // 4

Frames = tuple[bytes, bytes]
"""The two frames of a publication: topic and body."""


# Field validators.


def _clock(raw: object, field: str) -> int:
    clock = parse_clock(raw)
    if clock is None:
        raise Refusal(Code.INVALID_FIELD, field, Reason.MISSING)
    return clock


def _is_set(raw: object, _field: str) -> bool:
    return raw is True


def _original_timestamp(raw: object, _field: str) -> object:
    return None if parse_timestamp(raw) is None else raw


def _file(raw: object, field: str) -> File:
    file = of_type(dict, raw, field)
    return File(*(part.read(file) for _, part in FILE_FIELDS))


def _reactions(raw: object, field: str) -> Reactions:
    read = list_of(validation.name)
    return tuple(
        (string(emoji, field), read(users, field)) for emoji, users in of_type(dict, raw, field).items()
    )


def _reaction_counts(raw: object, field: str) -> ReactionCounts:
    return tuple(
        (string(emoji, field), _COUNT(count, field)) for emoji, count in of_type(dict, raw, field).items()
    )


def _poll(raw: object, field: str) -> Poll:
    poll = of_type(dict, raw, field)
    return Poll(*(part.read(poll) for _, part in POLL_FIELDS))


def _votes(raw: object, field: str) -> Votes:
    read = list_of(_COUNT)
    return tuple(
        (validation.name(user, field), read(choices, field))
        for user, choices in of_type(dict, raw, field).items()
    )


def _pack_votes(votes: Votes) -> dict[str, list[int]]:
    return {user: list(choices) for user, choices in votes}


_COUNT: Final = Integer(1, CLOCK_MAX)
_TIME: Final = Real(-1e18, 1e18)
_CLOCK: Final = Field("clock", _clock)
_TIMESTAMP: Final = Field("timestamp", _TIME)
_SIZE: Final = Integer(0, CLOCK_MAX)
FILE_FIELDS: Final = (
    ("id", Field("id", string)),
    ("name", Field("nome", string, english="name")),
    ("type", Field("tipo", string, "", english="type")),
    ("size", Field("tamanho", _SIZE, english="size")),
    ("width", Field("largura", _SIZE, 0, english="width")),
    ("height", Field("altura", _SIZE, 0, english="height")),
    ("description", Field("descricao", string, "", english="description")),
)
POLL_FIELDS: Final = (
    ("question", Field("pergunta", validation.message, english="question")),
    ("options", Field("opcoes", list_of(validation.message), english="options", pack=list)),
    ("multiple", Field("varias", FLAG, english="multiple")),
    ("counts", Field("contagens", list_of(_SIZE), english="counts", pack=list)),
    ("voters", Field("votantes", _SIZE, english="voters")),
    ("votes", Field("votos", _votes, english="votes", pack=_pack_votes)),
    ("closed", Field("encerrada", FLAG, english="closed", default=False)),
    ("locked", Field("travada", FLAG, english="locked", default=False)),
)


class _HeadsField(Field):
    """A field that encodes stream heads as two maps from name to ``seq``: one for channels, one for inboxes."""

    def __init__(self) -> None:
        super().__init__("", lambda raw, _: raw, pack=self._pack)

    @staticmethod
    def _pack(heads: tuple[Head, ...]) -> dict[str, dict[str, int]]:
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
    """A post as a client receives it. :class:`~bulletin.core.board.model.Post` describes the other fields.

    :param kind: whether it is in a channel or in an inbox.
    :param id: the id of the request that created it.
    :param message: the text, or None if the client has to fetch the post by its ``seq``.
    :param deleted: whether the post was deleted, in which case the text is a placeholder.
    :param mentions: the users whom the text mentions by name. It is None in a private message, and in a text
        without ``@``. A reminder mentions its author.
    :param edited: the time of the last edit, or None.
    :param files: the attachments.
    :param reactions: pairs of an emoji and the users who reacted with it.
    :param bot: whether a bot or a webhook posted it.
    :param imported: whether it was imported from another service.
    :param poll: its poll, or None.
    :param anonymous: whether ``user`` is the pseudonym of the person who asked its thread's question.
    :param unreadable: whether the board sent an invalid post, in which case the text is a placeholder.
    """

    kind: StreamKind
    stream: str
    seq: Annotated[int, Field("seq", _COUNT)]
    id: Annotated[str, Field("id", validation.operation_id)]
    user: str
    message: Annotated[str | None, Field("message", validation.message, None)]
    timestamp: Annotated[float, _TIMESTAMP]
    sent: Annotated[int | float | str | None, Field("enviado", _original_timestamp, None, english="sent")]
    clock: Annotated[int, _CLOCK]
    received: Annotated[float, Field("recebido", _TIME, english="received")]
    uncertainty: Annotated[float | None, Field("incerteza", _TIME, None, english="uncertainty", always=True)]
    edited: Annotated[float | None, Field("editada edited", _TIME, None)] = None
    deleted: Annotated[bool, Field("removida deleted", _is_set, default=False)] = False
    reply: Annotated[int, Field("responde", _COUNT, 0, english="reply")] = 0
    files: Annotated[
        tuple[File, ...],
        Field(
            "arquivos", list_of(_file), (), english="files", pack=lambda files: list(map(_pack_file, files))
        ),
    ] = ()
    reactions: Annotated[Reactions, Field("reacoes", _reactions, (), english="reactions", pack=dict)] = ()
    may_mention_all: Annotated[bool, Field("todos", _is_set, english="may_mention_all", default=False)] = (
        False
    )
    bot: Annotated[bool, Field("bot", _is_set, default=False)] = False
    by_administrator: Annotated[bool, Field("administrador administrator", _is_set, default=False)] = False
    mentions: Annotated[
        tuple[str, ...] | None,
        Field("mencoes", list_of(validation.name), None, english="mentions", pack=list),
    ] = None
    imported: Annotated[bool, Field("importada imported", _is_set, default=False)] = False
    thread: Annotated[int, Field("fio thread", _COUNT, 0)] = 0
    resolved: Annotated[bool, Field("resolvido resolved", _is_set, default=False)] = False
    poll: Annotated[
        Poll | None,
        Field("enquete", _poll, None, english="poll", pack=lambda poll: to_fields(poll, POLL_FIELDS)),
    ] = None
    reaction_counts: Annotated[
        ReactionCounts, Field("contagens_reacoes", _reaction_counts, (), english="reaction_counts", pack=dict)
    ] = ()
    owner: Annotated[str, Field("dono", validation.name, "", english="owner")] = ""
    bulk_deleted: Annotated[bool, Field("em_massa", FLAG, english="bulk_deleted", default=False)] = False
    corrected_time: Annotated[
        float | None, Field("hora_corrigida", _TIME, None, english="corrected_time")
    ] = None
    reply_mention: Annotated[str, Field("mencao_resposta", string, "", english="reply_mention")] = ""
    accepted: Annotated[int, Field("aceita accepted", _COUNT, 0)] = 0
    anonymous: Annotated[bool, Field("anonima anonymous", FLAG, default=False)] = False
    unreadable: Annotated[bool, Field("ilegivel unreadable", FLAG, default=False)] = False
    by_teacher: Annotated[bool, Field("professor teacher", FLAG, default=False)] = False
    accepted_by: Annotated[str, Field("aceita_por accepted_by", string, "")] = ""
    by_staff: Annotated[bool, Field("equipe staff", FLAG, default=False)] = False

    @property
    def text(self) -> str:
        """What people see: `message` without attachment lines, `reply_mention` and trailing whitespace.

        Of a poll, it is the question. Of a deleted post, it is empty.
        """
        return visible_text(self).rstrip()  # phone keyboards add a blank after a word

    @property
    def channel(self) -> str | None:
        """The post's channel, or None for a private message."""
        return self.stream if self.kind is StreamKind.CHANNEL else None

    @property
    def written(self) -> float:
        """The time to show: when the board received the post, or the original time of an imported one."""
        return self.timestamp if self.imported else self.corrected_time or self.received


def visible_text(post: Published) -> str:
    """Return `Published.text` with its trailing whitespace, which may be the last cells of a pasted table."""
    if post.deleted:
        return ""
    typed, _ = split_attachment_lines(post.poll.question if post.poll else post.message or "", post.files)
    rest = typed.removeprefix(post.reply_mention)
    return rest if rest.strip() or post.files else typed


@value
class Head:
    """The ``seq`` of a stream's last post."""

    kind: StreamKind
    stream: str
    seq: int


@value
class Heads:
    """A publication that lists the last ``seq`` of recently changed channels and inboxes.

    It lets subscribers notice that they missed a post. A long list is split over several publications.
    """

    heads: Annotated[tuple[Head, ...], _HeadsField()]
    clock: Annotated[int, _CLOCK]
    timestamp: Annotated[float, _TIMESTAMP]


@value
class Election:
    """The announcement of a new leader."""

    coordinator: Annotated[str, Field("coordinator", validation.name)]
    clock: Annotated[int, _CLOCK]
    timestamp: Annotated[float, _TIMESTAMP]


@value
class ChangeNotice:
    """A publication that tells subscribers to fetch changed posts, settings or people again.

    :param heads: the edited or deleted posts, by stream and ``seq``.
    :param settings: the channels whose settings have changed.
    :param people: the users who have registered, or whose details have changed.
    :param board: whether the board's name, its policy or a period of expiry has changed.
    """

    heads: Annotated[tuple[Head, ...], _HeadsField()]
    clock: Annotated[int, _CLOCK]
    timestamp: Annotated[float, _TIMESTAMP]
    settings: Annotated[tuple[str, ...], Field("settings", list_of(validation.name), ())] = ()
    people: Annotated[tuple[str, ...], Field("people", list_of(validation.name), ())] = ()
    board: Annotated[bool, Field("board", _is_set, default=False)] = False

    @property
    def is_wake_up(self) -> bool:
        return not (self.heads or self.settings or self.people or self.board)


@value
class Presence:
    """A notification that a user is online. The client repeats it periodically."""

    user: Annotated[str, Field("user", validation.name)]
    clock: Annotated[int, _CLOCK]
    timestamp: Annotated[float, _TIMESTAMP]


Publication = Published | Heads | ChangeNotice | Presence | Election

_EVENTS: Final[dict[bytes, tuple[str, type[Publication]]]] = {
    HEADS_TOPIC: ("heads", Heads),
    CHANGES_TOPIC: ("changes", ChangeNotice),
    PRESENCE_TOPIC: ("present", Presence),
    ELECTION_TOPIC: ("election", Election),
}
"""The service name and class of every publication other than a post, by topic."""

_TOPICS: Final = {cls: (topic, service) for topic, (service, cls) in _EVENTS.items()}

_COMMON_FIELDS: Final = tuple(
    (name, field) for name, field in fields_of(Published) if field.always or name == "message"
)
_RARE_FIELDS: Final = tuple(row for row in fields_of(Published) if row not in _COMMON_FIELDS)
"""The fields that most posts do not have."""

_rare_values: Final = attrgetter(*(name for name, _ in _RARE_FIELDS))
_RARE_DEFAULT_VALUES: Final = tuple(field.default for _, field in _RARE_FIELDS)


def topic_of(stream: str) -> bytes:
    return stream.encode("utf-8")


def to_flat_fields(post: Post | Published) -> dict[str, Any]:
    """Return a post's fields as one flat map, as used in history pages and at the top level of a publication."""
    stream, user = post.stream, post.user
    fields: dict[str, Any]
    if post.kind is StreamKind.CHANNEL:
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
    elif len(post.message) > _CHARACTERS_THAT_ALWAYS_FIT:
        fields["message"] = within_limit(post.message)
    rare = _rare_values(post)
    if rare != _RARE_DEFAULT_VALUES:
        for (_, field), rare_value in zip(_RARE_FIELDS, rare, strict=True):
            if rare_value != field.default:
                packed = rare_value if field.pack is None else field.pack(rare_value)
                fields |= dict.fromkeys(field.names, packed)
    return fields


def within_limit(text: str) -> str:
    """Visibly shorten a text that is over the limit, which clients would reject.

    Version 1.1.0 could store one. The excess is in its attachment lines, so the author's words are kept.
    An erasure can also lengthen a reminder, by replacing the name in its link.
    """
    encoded = text.encode()
    if len(encoded) <= MESSAGE_BYTES_MAX:
        return text
    return decode_prefix(encoded, MESSAGE_BYTES_MAX - len(_CUT_MARK.encode())) + _CUT_MARK


def _pack_file(file: File) -> dict[str, Any]:
    fields: dict[str, Any] = {"id": file.id, "nome": file.name, "tipo": file.type, "tamanho": file.size}
    if file.width and file.height:
        fields["largura"], fields["altura"] = file.width, file.height
    if file.description:
        fields["descricao"] = file.description
    return fields


_DATA_OF_CHANNEL: Final = ("user", "channel", "message", "timestamp", "clock")
_DATA_OF_USER: Final = ("src", "user", "dst", "message", "timestamp", "clock")


def write_post(post: Post | Published, *, flat_only: bool = False) -> Frames:
    """Encode a post as a publication.

    :param flat_only: whether to omit ``service`` and ``data`` (``--publications flat``).
    """
    fields = to_flat_fields(post)
    if not flat_only:
        in_channel = post.kind is StreamKind.CHANNEL
        names = _DATA_OF_CHANNEL if in_channel else _DATA_OF_USER
        fields["service"] = "publish" if in_channel else "message"
        fields["data"] = {name: fields[name] for name in names if name in fields}
    return topic_of(post.stream), pack(fields)


def write(event: Heads | ChangeNotice | Presence | Election) -> Frames:
    """Encode a publication other than a post."""
    topic, service = _TOPICS[type(event)]
    outer_fields = {"timestamp": event.timestamp, "clock": event.clock}
    return topic, pack({"service": service, "data": to_fields(event), **outer_fields})


def write_heads(heads: Sequence[Head], clock: int, timestamp: float) -> Iterator[Frames]:
    """Encode a head beacon, in chunks of at most :data:`~bulletin.core.limits.HEADS_PER_FRAME_MAX` streams."""
    for start in range(0, len(heads), HEADS_PER_FRAME_MAX):
        yield write(Heads(tuple(heads[start : start + HEADS_PER_FRAME_MAX]), clock, timestamp))


def read_flat(fields: object) -> Published:
    """Decode the flat form of a post. Unknown fields are ignored.

    :raises Refusal: the fields are not a valid post.
    """
    if not isinstance(fields, dict):
        raise Refusal(Code.MALFORMED, reason=Reason.NOT_A_MAP)
    post_type = _POST_TYPES.get(fields.get("type"))
    if post_type is None:
        raise Refusal(Code.INVALID_FIELD, "type", Reason.UNKNOWN_VALUE)
    kind, sender, stream = post_type
    name, user = validation.name(fields.get(stream), stream), validation.name(fields.get(sender), sender)
    values = {name: field.read(fields) for name, field in _COMMON_FIELDS}
    values["sent"] = None  # It is the only rare field for which the class has no default.
    values |= {name: field.read(fields) for name, field in _RARE_FIELDS if field.name in fields}
    return Published(kind=kind, stream=name, user=user, **values)


def read_flat_or_placeholder(fields: object) -> Published:
    """Like `read_flat`, but return a placeholder for an invalid post, so that it hides no other post.

    The placeholder keeps the valid fields, such as the author and the thread. So paging and deletion work.

    :raises Refusal: the post has no valid stream, ``seq`` or ``clock``.
    """
    try:
        return read_flat(fields)
    except Refusal:
        if not isinstance(fields, dict):
            raise
    place = {name: fields.get(name) for name in ("type", "channel", "dst", "seq", "clock")}
    kept = {**_PLACEHOLDER_VALUES, **place}
    for name in ("user", "src", *(field.name for _, field in fields_of(Published))):
        if name in fields and _is_valid_post(kept | {name: fields[name]}):
            kept[name] = fields[name]
    return attrs.evolve(
        read_flat(kept), message=UNREADABLE_TEXT, poll=None, reply_mention="", unreadable=True
    )


def _is_valid_post(fields: Fields) -> bool:
    try:
        read_flat(fields)
    except Refusal:
        return False
    return True


_POST_TYPES: Final[dict[object, tuple[StreamKind, str, str]]] = {
    "channel": (StreamKind.CHANNEL, "user", "channel"),
    "user": (StreamKind.INBOX, "src", "dst"),
}
"""Maps each post type on the wire to (stream kind, field naming the sender, field naming the stream)."""


def read(topic: bytes, body: bytes) -> Publication:
    """Decode a publication. This is the inverse of the ``write`` functions.

    :raises Refusal: the frames are not a valid publication, or the post is under another stream's topic.
    """
    fields = unpack(
        body, bytes_max=PUBLICATION_BYTES_MAX, nesting_max=NESTING_MAX, items_max=PUBLICATION_ITEMS_MAX
    )
    if not isinstance(fields, dict):
        raise Refusal(Code.MALFORMED, reason=Reason.NOT_A_MAP)
    event = _EVENTS.get(topic)
    if event is not None:
        service, cls = event
        if fields.get("service") != service:
            raise Refusal(Code.INVALID_FIELD, "service", Reason.UNKNOWN_VALUE)
        return from_fields(cls, of_type(dict, fields.get("data"), "data"))
    post = read_flat(fields)
    if topic_of(post.stream) != topic:
        raise Refusal(Code.INVALID_FIELD, "topic", Reason.UNKNOWN_VALUE)
    return post
