"""Tests for parsing the timestamps that clients send."""

from datetime import UTC, datetime

from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.wire.timestamps import parse_first_timestamp, parse_timestamp
from tests.support.properties import given, settings

NOON = 1_704_110_400.0
"""The timestamp of 2024-01-01 12:00 UTC."""


class ParseTimestampTests(SynchronousTestCase):
    def test_number_up_to_1e11_is_read_as_seconds(self):
        for value in (0, 0.0, -1.5, 1_700_000_000, 1_700_000_000.25, 1e11):
            self.assertEqual(parse_timestamp(value), value)
            self.assertIs(type(parse_timestamp(value)), float)

    def test_number_above_1e11_is_read_as_milliseconds(self):
        self.assertEqual(parse_timestamp(1_700_000_000_250), 1_700_000_000.25)
        self.assertEqual(parse_timestamp(1_700_000_000_250.0), 1_700_000_000.25)

    def test_iso_8601_variants_are_parsed(self):
        for text in (
            "2024-01-01T12:00:00Z",
            "2024-01-01T12:00:00",
            "2024-01-01 12:00:00",
            "2024-01-01T12:00:00.000+00:00",
            "2024-01-01T09:00:00-03:00",
            "2024-01-01T09:00:00.000000-0300",
            "20240101T120000Z",
        ):
            self.assertEqual(parse_timestamp(text), NOON, text)
        self.assertEqual(parse_timestamp("2024-01-01"), NOON - 43_200)
        self.assertEqual(parse_timestamp("2024-01-01T12:00:00.250Z"), NOON + 0.25)
        self.assertIs(type(parse_timestamp("2024-01-01")), float)

    def test_invalid_timestamp_is_read_as_none(self):
        for value in (
            *(None, True, False, "", "agora", "12:00", "2024-13-01", "2024-01-01T25:00:00", "1700000000"),
            *(float("nan"), float("inf"), -float("inf"), 1e300, -1e300, 2**64, -(2**63), 10**64, 1e15),
            *([], {}, [1.5], b"2024-01-01", "2024-01-01\ud80012:00:00", "2024-01-01\x0012:00:00", "9" * 100),
        ):
            self.assertIsNone(parse_timestamp(value), repr(value))


class FirstTimestampTests(SynchronousTestCase):
    def test_only_years_1_to_9999_are_valid(self):
        for inside in ("0001-01-01", "9999-12-31T23:59:59", "9999-12-31T23:59:59-00:00", 253_402_300_799_000):
            self.assertIsNotNone(datetime.fromtimestamp(parse_timestamp(inside), UTC))
        for outside in (
            "9999-12-31T23:59:59.999999",  # rounds up to year 10000 as a float
            "9999-12-31T23:59:59-01:00",
            "0001-01-01T00:00:00+01:00",
            253_402_300_800_000,
            253_402_300_799_999.99999,
        ):
            self.assertIsNone(parse_timestamp(outside), outside)

    def test_parse_first_timestamp_skips_invalid_arguments_and_returns_the_first_valid_one(self):
        self.assertEqual(parse_first_timestamp(None, "agora", 1.5, 2.5), (1.5, None))
        self.assertEqual(parse_first_timestamp(), (None, None))
        self.assertEqual(parse_first_timestamp(None, "agora", True), (None, None))

    def test_integer_millisecond_and_iso_timestamps_are_returned_both_parsed_and_as_given(self):
        for value in (1_700_000_000, 1_700_000_000_250, 1_700_000_000_250.0, "2024-01-01T12:00:00Z"):
            self.assertEqual(parse_first_timestamp(value), (parse_timestamp(value), value))
            self.assertIs(parse_first_timestamp(value)[1], value)

    @given(
        st.none()
        | st.booleans()
        | st.integers()
        | st.floats()
        | st.text(max_size=70)
        | st.binary()
        | st.datetimes().map(str)
    )
    @settings(max_examples=200)
    def test_every_parsed_timestamp_converts_to_a_datetime(self, value):
        seconds, sent = parse_first_timestamp(value)
        if seconds is None:
            self.assertIsNone(sent)
        else:
            datetime.fromtimestamp(seconds, UTC)
            self.assertTrue(sent is None or sent is value)

    @given(st.datetimes(timezones=st.just(UTC)))
    def test_iso_8601_timestamp_survives_a_round_trip(self, moment):
        self.assertEqual(
            parse_timestamp(moment.isoformat()), (moment - datetime(1970, 1, 1, tzinfo=UTC)).total_seconds()
        )
