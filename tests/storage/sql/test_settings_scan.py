"""Scanning all settings gives the same values and errors as reading each row."""

import zlib

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.handlers.sso import NONCES_PER_SHARD_MAX
from bulletin.core.board.reading.seq_ranges import RANGES_MAX
from bulletin.core.board.rows import GroupedSettings
from bulletin.core.limits import MENTIONS_MAX
from bulletin.core.store import settings_scan
from bulletin.core.store.records import SEEDS, RowDamaged, RowUnreadable, decode_setting, encode_row
from bulletin.core.store.settings_scan import decode_settings, verify_settings

VALUES = (1, True, 1.0, 1, "membro", "membro", b"\0\n", [1, [2]], 0, "", [], 2**53, "x" * 300)
KEYS = [
    f"{name}\n{subject}\n{which}"
    for name in "ab"
    for subject in ("", "é 1")
    for which in ("", "w\nv\nu", *"xy👍")
]
ROWS = [(key, encode_row("settings", key, (VALUES[at % len(VALUES)],))) for at, key in enumerate(KEYS)]
KEY = "c\ngeral\nana"


def with_checksum(key, packed):
    return key, zlib.crc32(key.encode() + packed, SEEDS["settings"]).to_bytes(4) + packed


def decode_all(rows, *options):
    return list(GroupedSettings(decode_settings(((key.encode(), body) for key, body in rows), *options)))


def verify_all(rows):
    verify_settings((key.encode(), body) for key, body in rows)


class SettingsScanTests(SynchronousTestCase):
    def test_rows_equal_those_of_the_plain_decoder_whether_values_are_shared_or_not(self):
        expected = [decode_setting(*row) for row in ROWS]
        for size in (0, 3, 100):
            self.patch(settings_scan, "SHARED_VALUES_MAX", size)
            verify_all(ROWS)
            self.assertEqual(repr(decode_all(ROWS)), repr(expected))  # tells True from 1
        self.assertEqual(decode_all([]), [])

    def assert_named(self, read, row):
        for at in (0, 5, len(ROWS)):
            error = self.assertRaises(RowDamaged, read, [*ROWS[:at], row, *ROWS[at:]])
            self.assertEqual(str(error), f"row {row[0]} of table settings")

    def test_a_row_with_a_wrong_checksum_is_named(self):
        sound = encode_row("settings", KEY, (7,))
        flipped = [sound[:at] + bytes([sound[at] ^ 1]) + sound[at + 1 :] for at in range(len(sound))]
        for body in (*flipped, sound[:-1], b"", None, 7, "some text", ROWS[0][1]):
            self.assert_named(verify_all, (KEY, body))
            self.assert_named(decode_all, (KEY, body))

    def test_an_invalid_row_with_a_correct_checksum_is_unreadable_and_hides_no_other(self):
        invalid = b"", b"\x90", b"\x91", b"\x92\1\2", b"\xa1x", b"\x91\1\x91", b"\x91\x81\xa1x\1"
        rows = [with_checksum(KEY, packed) for packed in (*invalid, b"\x91\xdd\x7f\xff\xff\xff")]
        for row in (*rows, with_checksum("c", b"\x91\1"), with_checksum("c\nd", b"\x91\1")):
            for at in (0, 5, len(ROWS)):
                mixed, skipped = [*ROWS[:at], row, *ROWS[at:]], []
                self.assertEqual(self.assertRaises(RowUnreadable, decode_all, mixed).key, row[0])
                self.assertEqual(decode_all(mixed, skipped.append), decode_all(ROWS))
                self.assertEqual([error.key for error in skipped], [row[0]])

    def test_only_the_size_of_a_row_bounds_its_arrays(self):
        for length in (501, 100_000):
            first, *rest = decode_all([(KEY, encode_row("settings", KEY, ([0] * length,))), *ROWS])
            self.assertEqual((first.value, rest), ([0] * length, decode_all(ROWS)))

    def test_the_longest_stored_arrays_stay_readable_for_earlier_versions(self):
        self.assertLessEqual(max(RANGES_MAX, MENTIONS_MAX, NONCES_PER_SHARD_MAX), 500)
