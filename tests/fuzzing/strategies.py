"""Hypothesis strategies for every value that an encoder accepts, used by the round-trip tests."""

from hypothesis import strategies as st

from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.dedup import pack_operations, pack_sessions
from bulletin.core.board.model import Post, StreamKind
from bulletin.core.board.rows import AppliedState, OperationRow, SessionsRow
from bulletin.core.clocks import SECONDS_MAX
from bulletin.core.limits import CLOCK_MAX, RANK_MAX
from bulletin.core.log.membership import BootstrapDocument, Member
from bulletin.core.reference.registration import ReferenceRecord
from bulletin.core.store.snapshots import SnapshotChunk
from bulletin.core.wire import peers, reference
from bulletin.core.wire.envelope import Dialect, Encoding
from bulletin.core.wire.publications import Election, Head, Heads, Published
from tests.core.wire.strategies import messages

Numbers = st.SearchStrategy[int]

NUMBERS = st.integers(0, 2**63 - 1) | st.sampled_from((0, 1, 2**63 - 1))
CLOCKS = st.integers(0, CLOCK_MAX)
TIMES = st.floats(allow_nan=False, allow_infinity=False)
BOUNDS = st.floats(0.0, SECONDS_MAX)
SEQS = st.integers(1, CLOCK_MAX)
IDS = st.binary(min_size=16, max_size=16)
HASHES = st.binary(min_size=32, max_size=32)
BODIES = st.binary(max_size=60)
NAMES = (
    st.text(st.characters(exclude_categories=["Cc", "Cs"]), min_size=1, max_size=15)
    .filter(str.strip)
    .filter(lambda name: len(name.encode()) <= 60)
)
TEXTS = st.text(
    st.characters(exclude_categories=["Cc", "Cs"]) | st.sampled_from("\t\r\n"), min_size=1, max_size=40
)
FLAGS = st.booleans()


def tuples(values: st.SearchStrategy, max_size: int = 4) -> st.SearchStrategy:
    return st.lists(values, max_size=max_size).map(tuple)


# Messages between servers.

_FIELDS = {int: NUMBERS, bytes: BODIES, bool: st.booleans()}
_HASHES = st.binary(min_size=32, max_size=32)
_ITEMS = {
    "append": BODIES,
    "blobs": BODIES,
    "offer": _HASHES,
    "fetch": _HASHES,
    "report": NUMBERS,
    "online": NAMES,
}


def _messages(kind: str, types: tuple[type, ...]) -> st.SearchStrategy[peers.PeerMessage]:
    """Return a strategy for peer messages of one kind."""
    items = _ITEMS.get(kind, st.tuples(BODIES, NUMBERS, NUMBERS, BODIES).map(list))
    fields = [st.lists(items, max_size=3) if each is list else _FIELDS[each] for each in types]
    return st.builds(peers.KINDS[kind], *fields)


PEER_MESSAGES = st.one_of([_messages(kind, types) for kind, types in peers.FIELD_TYPES.items()])
PEER_FRAMES = st.builds(
    peers.Frame,
    IDS,
    IDS,
    IDS,
    CLOCKS,
    FLAGS,
    NUMBERS,
    HASHES | st.just(b""),
    st.lists(PEER_MESSAGES, max_size=6),
    FLAGS,
)

# Messages to and from the reference.

_ENDPOINTS = st.just("") | st.from_regex(r"tcp://[a-z]{1,20}:[1-9][0-9]{0,3}", fullmatch=True)
_MEMBERS = st.none() | IDS
_RANKS = st.integers(1, RANK_MAX)
REFERENCE_REQUESTS = st.one_of(*map(messages, reference.REQUESTS.values()))
REFERENCE_REPLIES = st.one_of(*map(messages, reference.REPLIES.values()))


def addressed(bodies: st.SearchStrategy) -> st.SearchStrategy:
    """Return a strategy that wraps the bodies in every dialect and encoding."""
    return st.builds(
        reference.ReferenceMessage,
        bodies,
        st.sampled_from(Dialect),
        st.none() | CLOCKS,
        st.none() | st.floats(0, 1e11),
        st.none() | st.integers(0, reference.COUNT_MAX),
        st.sampled_from(Encoding),
    )


# Publications.

_SENT = st.none() | st.integers(0, 10**11) | st.floats(0, 1e11) | st.just("2026-01-01T00:00:00Z")
_CLOSE = st.floats(-1e17, 1e17)
PUBLISHED = st.builds(
    Published,
    st.sampled_from((StreamKind.CHANNEL, StreamKind.INBOX)),
    NAMES,
    SEQS,
    NAMES,
    NAMES,
    st.none() | TEXTS,
    _CLOSE,
    _SENT,
    CLOCKS,
    _CLOSE,
    st.none() | _CLOSE,
)
_HEADS = st.lists(
    st.builds(Head, st.sampled_from((StreamKind.CHANNEL, StreamKind.INBOX)), NAMES, SEQS),
    max_size=6,
    unique_by=lambda head: (head.kind, head.stream),
).map(lambda heads: tuple(sorted(heads, key=lambda head: head.kind)))
PUBLICATIONS = st.one_of(
    PUBLISHED,
    st.builds(Heads, _HEADS.filter(bool), CLOCKS, _CLOSE),
    st.builds(Election, NAMES, CLOCKS, _CLOSE),
)

# The log and stored records.


@st.composite
def documents(draw: st.DrawFn) -> BootstrapDocument:
    """Draw a bootstrap document whose members have unique ids, names and ranks."""
    count = draw(st.integers(1, 5))
    ids = draw(st.lists(IDS, min_size=count, max_size=count, unique=True))
    names = draw(st.lists(NAMES, min_size=count, max_size=count, unique=True))
    ranks = draw(st.lists(st.integers(1, RANK_MAX // 2), min_size=count, max_size=count, unique=True))
    members = tuple(
        Member(id_, name, draw(_ENDPOINTS), rank) for id_, name, rank in zip(ids, names, ranks, strict=True)
    )
    limits = st.integers(1, CLOCK_MAX)
    return BootstrapDocument(draw(IDS), members, draw(limits), draw(limits), draw(limits), draw(CLOCKS))


@st.composite
def rank_records(draw: st.DrawFn) -> ReferenceRecord:
    """Draw a record of the reference's persistent state."""
    names = draw(st.lists(NAMES, max_size=5, unique=True))
    ranks = draw(st.lists(_RANKS, min_size=len(names), max_size=len(names), unique=True))
    document = draw(st.none() | documents())
    cluster = draw(_MEMBERS) if document is None else document.cluster
    return ReferenceRecord(
        tuple(zip(names, ranks, strict=True)), None if document is None else document.encode(), cluster
    )


POSTS = st.builds(
    Post,
    st.sampled_from((StreamKind.CHANNEL, StreamKind.INBOX)),
    NAMES,
    st.integers(1, 2**40 - 1),
    NUMBERS,
    NAMES,
    NAMES,
    TEXTS,
    IDS,
    TIMES,
    _SENT | st.integers(0, 2**64 - 1),
    CLOCKS,
    TIMES,
    st.none() | BOUNDS,
    HASHES,
    st.sampled_from(AuthMethod),
)
OPERATIONS = st.lists(st.tuples(IDS, BODIES), min_size=1, max_size=32).map(
    lambda packed: pack_operations(None, [OperationRow(33 + at, *one) for at, one in enumerate(packed)])[0]
)
SESSIONS = st.builds(
    SessionsRow, NAMES | st.just(""), st.lists(st.tuples(NAMES, CLOCKS, SEQS), min_size=1).map(pack_sessions)
)
MARKS = st.builds(AppliedState, NUMBERS, CLOCKS, NUMBERS, HASHES)

# Snapshot transfer.

PIECES = st.builds(
    lambda snapshot_id, index, hash_, offset, data, more: SnapshotChunk(
        snapshot_id, index, offset + len(data) + more, hash_, offset, data
    ),
    IDS,
    st.integers(1, 2**47),
    HASHES,
    st.integers(0, 2**40),
    st.binary(min_size=1, max_size=40),
    st.integers(0, 2**40),
)
