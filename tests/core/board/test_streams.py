"""Tests for creating, restoring and listing streams."""

from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.model import StreamHead, StreamKind
from bulletin.core.board.rows import StreamRow
from bulletin.core.board.streams import NAME_OVERHEAD_BYTES, StreamIndex
from tests.support.properties import given

CHANNEL, INBOX = StreamKind.CHANNEL, StreamKind.INBOX


def streams_of(*names, kind=INBOX):
    streams = StreamIndex(100, 100, ())
    for name in names:
        streams.create(kind, name, 1)
    return streams


class StreamsTests(SynchronousTestCase):
    def test_user_inboxes_and_channels_get_their_numbers_from_the_same_counter(self):
        streams = StreamIndex(2, 2, ())
        self.assertEqual(streams.create(INBOX, "zoe", 5), StreamRow(1, INBOX, "zoe", 5))
        self.assertEqual(streams.create(CHANNEL, "geral", 6), StreamRow(2, CHANNEL, "geral", 6))
        self.assertEqual(streams.create(INBOX, "ana", 7), StreamRow(3, INBOX, "ana", 7))

    def test_maximum_numbers_of_users_and_of_channels_are_enforced_separately(self):
        streams = StreamIndex(1, 2, ())
        streams.create(INBOX, "ana", 1)
        self.assertTrue(streams.is_at_user_limit())
        self.assertLess(streams.count(CHANNEL), streams.channels_max)
        streams.create(CHANNEL, "geral", 2)
        streams.create(CHANNEL, "rust", 3)
        self.assertEqual(streams.count(CHANNEL), streams.channels_max)

    def test_channel_cannot_be_created_with_the_name_of_an_existing_user(self):
        streams = streams_of("ana")
        self.assertRaises(AssertionError, streams.create, CHANNEL, "ana", 2)

    def test_index_built_from_stored_channel_and_inbox_records_returns_the_same_records(self):
        heads = (
            StreamHead(1, INBOX, "ana", 5, 3, b"c" * 32, 9.5),
            StreamHead(2, CHANNEL, "geral", 6),
        )
        streams = StreamIndex(9, 9, heads)
        self.assertEqual((*streams.heads(INBOX), *streams.heads(CHANNEL)), heads)

    def test_loading_stored_streams_fails_on_a_gap_in_their_numbers_or_a_duplicate_name(self):
        def head(number, name):
            return StreamHead(number, INBOX, name, 5, 0, b"", 0.0)

        for heads in ([head(2, "ana")], [head(1, "ana"), head(3, "bia")], [head(1, "ana"), head(2, "ana")]):
            with self.subTest(heads):
                self.assertRaises(ValueError, StreamIndex, 9, 9, heads)


class ListingTests(SynchronousTestCase):
    def test_names_are_listed_in_order_of_registration(self):
        streams = streams_of("zoe", "ana", "mia")
        self.assertEqual(streams.names(INBOX, None, 1000), (("zoe", "ana", "mia"), False))
        self.assertEqual(streams.names(CHANNEL, None, 1000), ((), False))

    def test_listing_of_names_resumes_after_the_name_given_as_cursor(self):
        streams = streams_of("zoe", "ana", "mia")
        self.assertEqual(streams.names(INBOX, "zoe", 1000), (("ana", "mia"), False))
        self.assertEqual(streams.names(INBOX, "mia", 1000), ((), False))

    def test_listing_after_an_unknown_name_is_empty(self):
        streams = streams_of("zoe", "ana")
        streams.create(CHANNEL, "geral", 3)
        self.assertEqual(streams.names(INBOX, "nobody", 1000), ((), False))
        self.assertEqual(streams.names(INBOX, "geral", 1000), ((), False))

    def test_listing_limit_counts_bytes_not_characters(self):
        streams = streams_of("é" * 10, "b", "c")
        first = 20 + NAME_OVERHEAD_BYTES
        second = 1 + NAME_OVERHEAD_BYTES
        self.assertEqual(streams.names(INBOX, None, first + second - 1), (("é" * 10,), True))
        self.assertEqual(streams.names(INBOX, None, first + second), (("é" * 10, "b"), True))

    def test_page_of_names_has_at_least_one_name_even_with_a_byte_limit_of_zero(self):
        streams = streams_of("ana", "bia")
        self.assertEqual(streams.names(INBOX, None, 0), (("ana",), True))
        self.assertEqual(streams.names(INBOX, "ana", 0), (("bia",), False))

    @given(st.lists(st.text("aé€", min_size=1, max_size=8), unique=True, max_size=12), st.integers(0, 60))
    def test_consecutive_pages_list_every_name_once(self, names, bytes_max):
        streams = streams_of(*names, kind=CHANNEL)
        seen = []
        more = bool(names)
        while more:
            page, more = streams.names(CHANNEL, seen[-1] if seen else None, bytes_max)
            size = sum(len(name.encode()) + NAME_OVERHEAD_BYTES for name in page)
            self.assertTrue(len(page) == 1 or size <= bytes_max)
            seen += page
        self.assertEqual(seen, names)
