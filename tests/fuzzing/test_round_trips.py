"""Round-trip tests for wire messages, stored records and snapshot chunks."""

from types import NoneType

from attrs import evolve
from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.log.membership import BootstrapDocument
from bulletin.core.reference.registration import ReferenceRecord
from bulletin.core.store import records
from bulletin.core.store.snapshots import SnapshotChunk
from bulletin.core.wire import peers, publications, reference
from bulletin.core.wire.publications import Election, Heads, Published
from tests.fuzzing import strategies
from tests.support.properties import given, settings

SETTINGS = settings(max_examples=60)


class WireRoundTripTests(SynchronousTestCase):
    @SETTINGS
    @given(strategies.PEER_FRAMES)
    def test_peer_frames_round_trip(self, frame):
        self.assertEqual(peers.decode(peers.encode(frame)), frame)

    @SETTINGS
    @given(strategies.addressed(strategies.REFERENCE_REQUESTS))
    def test_reference_requests_round_trip(self, message):
        self.assert_same(reference.read_request(reference.encode(message)), message)

    @SETTINGS
    @given(strategies.addressed(strategies.REFERENCE_REPLIES))
    def test_reference_replies_round_trip(self, message):
        self.assert_same(reference.decode_reply(reference.encode(message)), message)

    def assert_same(self, read, written):
        """Compare all fields except the operation's name, which only a decoded message has."""
        for field in ("body", "dialect", "clock", "timestamp", "nonce", "encoding"):
            self.assertEqual(getattr(read, field), getattr(written, field), field)

    @SETTINGS
    @given(strategies.PUBLICATIONS)
    def test_publications_round_trip(self, publication):
        match publication:
            case Published():
                frames = publications.write_post(publication)
            case Heads(heads, clock, timestamp):
                (frames,) = publications.write_heads(heads, clock, timestamp)
            case Election(coordinator, clock, timestamp):
                frames = publications.write(publications.Election(coordinator, clock, timestamp))
        self.assertEqual(publications.read(*frames), publication)


class StorageRoundTripTests(SynchronousTestCase):
    @SETTINGS
    @given(strategies.documents())
    def test_bootstrap_document_round_trips(self, document):
        self.assertEqual(BootstrapDocument.decode(document.encode()), document)
        self.assertEqual(records.decode_bootstrap(records.encode_bootstrap(document)), document)

    @SETTINGS
    @given(strategies.rank_records())
    def test_stored_record_of_the_reference_decodes_to_what_was_encoded(self, record):
        self.assertEqual(ReferenceRecord.decode(record.encode()), record)

    @SETTINGS
    @given(strategies.POSTS, st.integers(1, 2**22 - 1))
    def test_stored_post_decodes_unchanged_but_counts_as_damaged_under_another_row_key(self, post, number):
        row = records.encode_post(number, post)
        key = records.post_key(number, post.seq)
        self.assertEqual(records.decode_post(post.kind, post.stream, key, row), post)
        self.assertRaises(records.RowDamaged, records.decode_post, post.kind, post.stream, key + 1, row)
        head = records.decode_head(number, records.encode_head(number, post))
        self.assertEqual(head, (post.seq, post.chain, post.received))

    @SETTINGS
    @given(strategies.POSTS)
    def test_each_field_of_a_post_is_stored(self, post):
        others = {str: "x", bytes: b"x", int: 7, bool: True, NoneType: 1.5}
        key = records.post_key(1, post.seq)
        for name in records.POST_FIELDS[records.POST_FIELDS.index("reply") :]:
            changed = evolve(
                post, **{name: ("ana",) if name == "mentions" else others[type(getattr(post, name))]}
            )
            row = records.encode_post(1, changed)
            self.assertEqual(records.decode_post(post.kind, post.stream, key, row), changed)
            if name not in {"edited", "deleted", "mentions"}:
                row = records.replace_post_text(key, row, "new", 2.5)
                edited_post = records.decode_post(post.kind, post.stream, key, row)
                self.assertEqual(getattr(edited_post, name), getattr(changed, name))

    @SETTINGS
    @given(strategies.OPERATIONS, strategies.SESSIONS, strategies.MARKS, strategies.NUMBERS)
    def test_operation_session_and_state_rows_round_trip(self, block, sessions, applied_state, number):
        self.assertEqual(records.decode_operations(block.number, records.encode_operations(block)), block)
        key = records.sessions_key(sessions.user)
        self.assertEqual(records.decode_sessions(key, records.encode_sessions(sessions)), sessions)
        self.assertEqual(
            records.decode_applied_state(records.encode_applied_state(applied_state)), applied_state
        )
        self.assertEqual(records.decode_last_entry(records.encode_last_entry(number, 7)), (number, 7))


class SnapshotRoundTripTests(SynchronousTestCase):
    @SETTINGS
    @given(strategies.PIECES)
    def test_snapshot_chunks_round_trip(self, chunk):
        self.assertEqual(SnapshotChunk.decode(chunk.encode()), chunk)
