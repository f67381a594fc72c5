"""Tests for the topics and bodies of publications."""

import msgpack
from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.model import StreamKind
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import CLOCK_MAX, HEADS_PER_FRAME_MAX, MESSAGE_BYTES_MAX, PUBLICATION_BYTES_MAX
from bulletin.core.wire.publications import (
    ELECTION_TOPIC,
    HEADS_TOPIC,
    Election,
    Head,
    Heads,
    read,
    read_flat,
    to_flat_fields,
    write,
    write_heads,
    write_post,
)
from tests.core.wire.sample_posts import CHANNEL, INBOX, NAMES, POSTS, TIMES, post, published
from tests.support.properties import given, settings

PROPERTY_SETTINGS = settings(max_examples=150)


class PostTests(SynchronousTestCase):
    def test_channel_post_has_its_fields_at_the_top_level_and_also_in_a_service_and_data_envelope(self):
        topic, body = write_post(post())
        self.assertEqual(topic, b"geral")
        self.assertEqual(
            msgpack.unpackb(body),
            {
                "type": "channel",
                "topic": "geral",
                "user": "ana",
                "channel": "geral",
                "canal": "geral",
                "message": "olá",
                "timestamp": 1.5,
                "clock": 9,
                "seq": 5,
                "id": "k:1",
                "recebido": 2.5,
                "incerteza": 0.001,
                "service": "publish",
                "data": {"user": "ana", "channel": "geral", "message": "olá", "timestamp": 1.5, "clock": 9},
            },
        )

    def test_private_message_has_its_fields_at_the_top_level_and_also_in_a_service_and_data_envelope(self):
        topic, body = write_post(post(INBOX))
        self.assertEqual(topic, b"bia")
        self.assertEqual(
            msgpack.unpackb(body),
            {
                "type": "user",
                "topic": "bia",
                "src": "ana",
                "user": "ana",
                "from": "ana",
                "dst": "bia",
                "receptor": "bia",
                "to": "bia",
                "message": "olá",
                "timestamp": 1.5,
                "clock": 9,
                "seq": 5,
                "id": "k:1",
                "recebido": 2.5,
                "incerteza": 0.001,
                "service": "message",
                "data": {
                    "src": "ana",
                    "user": "ana",
                    "dst": "bia",
                    "message": "olá",
                    "timestamp": 1.5,
                    "clock": 9,
                },
            },
        )

    def test_post_encoded_with_flat_only_omits_the_service_and_data_fields(self):
        for kind in StreamKind:
            fields = msgpack.unpackb(write_post(post(kind))[1])
            del fields["service"], fields["data"]
            self.assertEqual(msgpack.unpackb(write_post(post(kind), flat_only=True)[1]), fields)
            self.assertEqual(to_flat_fields(post(kind)), fields)

    def test_timestamp_is_a_float_and_its_original_form_is_included(self):
        for sent in (1_700_000_000, 1_700_000_000_250, 1_700_000_000_250.0, "2023-11-14T22:13:20Z"):
            _, body = write_post(post(timestamp=1_700_000_000.0, sent=sent))
            fields = msgpack.unpackb(body)
            self.assertEqual(fields["enviado"], sent)
            self.assertIs(type(fields["timestamp"]), float)
            self.assertIs(type(fields["data"]["timestamp"]), float)
        self.assertNotIn("enviado", msgpack.unpackb(write_post(post())[1]))

    def test_uncertainty_is_null_if_the_clock_was_never_synchronised(self):
        self.assertIsNone(msgpack.unpackb(write_post(post(uncertainty=None))[1])["incerteza"])

    def test_post_without_its_text_is_read_back(self):
        for flat_only in (False, True):
            frames = write_post(published(post(), message=None), flat_only=flat_only)
            self.assertNotIn("olá".encode(), frames[1])
            self.assertEqual(read(*frames), published(post(), message=None))

    def test_topic_is_the_stream_name_in_utf_8(self):
        for name in ("geral", "São Paulo", "日本"):
            self.assertEqual(write_post(post(stream=name))[0], name.encode())

    def test_largest_post_fits_into_a_publication(self):
        largest = post(stream="é" * 32, user="x" * 64, id="x" * 64, message="x" * MESSAGE_BYTES_MAX)
        topic, body = write_post(largest)
        self.assertLess(len(body), PUBLICATION_BYTES_MAX)
        self.assertEqual(read(topic, body), published(largest))


class HeadBeaconTests(SynchronousTestCase):
    def test_topic_for_latest_post_numbers_starts_with_nul_so_no_channel_or_user_name_can_match_it(self):
        self.assertEqual(HEADS_TOPIC[:1], b"\0")

    def test_head_beacon_lists_the_last_seq_of_each_stream(self):
        heads = (Head(CHANNEL, "geral", 7), Head(CHANNEL, "avisos", 1), Head(INBOX, "ana", 3))
        ((topic, body),) = write_heads(heads, 9, 1.5)
        self.assertEqual(topic, HEADS_TOPIC)
        self.assertEqual(
            msgpack.unpackb(body),
            {
                "service": "heads",
                "data": {
                    "channels": {"geral": 7, "avisos": 1},
                    "users": {"ana": 3},
                    "timestamp": 1.5,
                    "clock": 9,
                },
                "timestamp": 1.5,
                "clock": 9,
            },
        )
        self.assertEqual(read(topic, body), Heads(heads, 9, 1.5))

    def test_large_head_beacon_is_split_into_several_frames(self):
        heads = tuple(Head(CHANNEL, f"{n:064}", CLOCK_MAX) for n in range(2 * HEADS_PER_FRAME_MAX + 1))
        frames = list(write_heads(heads, 9, 1.5))
        self.assertEqual(len(frames), 3)
        self.assertLess(max(len(body) for _, body in frames), PUBLICATION_BYTES_MAX)
        self.assertEqual(tuple(head for frame in frames for head in read(*frame).heads), heads)

    def test_nothing_is_published_for_an_empty_list_of_latest_post_numbers(self):
        self.assertEqual(list(write_heads((), 9, 1.5)), [])


class ElectionTests(SynchronousTestCase):
    def test_new_leader_is_announced_in_the_format_that_clients_expect(self):
        topic, body = write(Election("servidor-2", 9, 1.5))
        self.assertEqual(topic, b"servers")
        self.assertEqual(
            msgpack.unpackb(body),
            {
                "service": "election",
                "data": {"coordinator": "servidor-2", "timestamp": 1.5, "clock": 9},
                "timestamp": 1.5,
                "clock": 9,
            },
        )
        self.assertEqual(read(topic, body), Election("servidor-2", 9, 1.5))


class DecodingTests(SynchronousTestCase):
    def assert_refused(self, topic, fields, field=None, reason=None, code=Code.INVALID_FIELD):
        refusal = self.assertRaises(Refusal, read, topic, msgpack.packb(fields))
        self.assertEqual((refusal.code, refusal.field, refusal.reason), (code, field, reason))

    def test_unknown_fields_are_ignored(self):
        self.assertEqual(read_flat({**to_flat_fields(post()), "edita": 3, "x": []}), published(post()))

    def test_post_whose_topic_does_not_match_its_stream_is_refused(self):
        _, body = write_post(post())
        for topic in (b"geral2", b"", b"ger", b"\xff"):
            refusal = self.assertRaises(Refusal, read, topic, body)
            self.assertEqual((refusal.field, refusal.reason), ("topic", Reason.UNKNOWN_VALUE))

    def test_post_with_an_invalid_field_is_refused(self):
        for field, value, reason in (
            ("type", "private", Reason.UNKNOWN_VALUE),
            ("type", None, Reason.UNKNOWN_VALUE),
            ("channel", None, Reason.MISSING),
            ("channel", 5, Reason.WRONG_TYPE),
            ("user", "", Reason.EMPTY),
            ("message", "x" * (MESSAGE_BYTES_MAX + 1), Reason.TOO_LONG),
            ("message", 5, Reason.WRONG_TYPE),
            ("seq", 0, Reason.OUT_OF_RANGE),
            ("seq", CLOCK_MAX + 1, Reason.OUT_OF_RANGE),
            ("seq", 1.0, Reason.WRONG_TYPE),
            ("seq", True, Reason.WRONG_TYPE),
            ("seq", None, Reason.MISSING),
            ("clock", None, Reason.MISSING),
            ("id", "x" * 65, Reason.TOO_LONG),
            ("timestamp", "agora", Reason.WRONG_TYPE),
            ("timestamp", float("nan"), Reason.OUT_OF_RANGE),
            ("recebido", None, Reason.MISSING),
            ("incerteza", float("inf"), Reason.OUT_OF_RANGE),
        ):
            self.assert_refused(b"geral", {**to_flat_fields(post()), field: value}, field, reason)
        self.assert_refused(
            b"geral",
            {**to_flat_fields(post()), "clock": -1},
            "clock",
            Reason.OUT_OF_RANGE,
            Code.INVALID_CLOCK,
        )

    def test_publication_that_is_not_a_map_is_refused(self):
        for value in ([], 1, None, "x"):
            self.assert_refused(b"geral", value, reason=Reason.NOT_A_MAP, code=Code.MALFORMED)
        self.assertRaises(Refusal, read_flat, [])

    def test_malformed_announcement_of_latest_post_numbers_or_of_a_new_leader_is_refused(self):
        for topic, fields, field in (
            (HEADS_TOPIC, {}, "service"),
            (HEADS_TOPIC, {"service": "heads"}, "data"),
            (HEADS_TOPIC, {"service": "heads", "data": {"channels": []}}, "channels"),
            (HEADS_TOPIC, {"service": "heads", "data": {"channels": {}}}, "users"),
            (HEADS_TOPIC, {"service": "heads", "data": {"channels": {"a": 0}}}, "seq"),
            (HEADS_TOPIC, {"service": "heads", "data": {"channels": {"a\n": 1}}}, "channels"),
            (HEADS_TOPIC, {"service": "heads", "data": {"channels": {}, "users": {}}}, "clock"),
            (ELECTION_TOPIC, {"service": "heads", "data": {}}, "service"),
            (ELECTION_TOPIC, {"service": "election", "data": {}}, "coordinator"),
            (b"\0outro", {"service": "heads", "data": {}}, "type"),
        ):
            refusal = self.assertRaises(Refusal, read, topic, msgpack.packb(fields))
            self.assertEqual(refusal.field, field)


class PropertyTests(SynchronousTestCase):
    @given(POSTS, st.booleans())
    @PROPERTY_SETTINGS
    def test_post_survives_a_round_trip(self, post, flat_only):
        self.assertEqual(read(*write_post(post, flat_only=flat_only)), post)

    @given(
        st.dictionaries(
            st.tuples(st.sampled_from((StreamKind.CHANNEL, StreamKind.INBOX)), NAMES),
            st.integers(1, CLOCK_MAX),
            max_size=20,
        ),
        st.integers(0, CLOCK_MAX),
        TIMES,
    )
    @PROPERTY_SETTINGS
    def test_stream_heads_survive_a_round_trip(self, streams, clock, timestamp):
        heads = [Head(kind, stream, seq) for (kind, stream), seq in sorted(streams.items())]
        frames = list(write_heads(heads, clock, timestamp))
        self.assertEqual([head for frame in frames for head in read(*frame).heads], heads)

    @given(
        st.sampled_from((b"geral", HEADS_TOPIC, ELECTION_TOPIC, b"")) | st.binary(max_size=10),
        st.binary(max_size=80),
        st.lists(st.tuples(st.integers(0, 10_000), st.integers(0, 255)), min_size=1, max_size=3),
    )
    @PROPERTY_SETTINGS
    def test_corrupted_publication_raises_only_refusals(self, topic, junk, edits):
        bodies = [junk]
        for _, body in (
            write_post(post()),
            *write_heads([Head(CHANNEL, "geral", 7)], 9, 1.5),
            write(Election("s", 9, 1.5)),
        ):
            mutated = bytearray(body)
            for place, byte in edits:
                mutated[place % len(mutated)] = byte
            bodies += [bytes(mutated), body[: edits[0][0] % len(body)]]
        for body in bodies:
            try:
                read(topic, body)
            except Refusal as refusal:
                self.assertIsInstance(refusal.code, Code)
