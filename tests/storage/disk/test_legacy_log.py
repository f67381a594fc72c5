"""Tests reading an earlier version's Raft log that was overwritten, torn or truncated."""

import struct
import zlib

import msgpack
from twisted.trial.unittest import SynchronousTestCase

from bulletin.storage.disk.legacy_log import HARD_STATE_FILE, LegacyLog, read_legacy_log

TERM, VOTE, KIND = 7, b"voted-for", 1


def hard_state(number, last, trusted_from=0, vote=VOTE):
    return msgpack.packb([None, None, number, None, TERM, vote, last, None, trusted_from, None])


def record(number, last, *bodies, **state):
    rows = [struct.pack(">QHHH32s", TERM, KIND, 9, 9, b"hash") + body for body in bodies]
    lengths, entries = [len(row) for row in rows], b"".join(rows)
    header = msgpack.packb([number - 1, last, lengths, [number, hard_state(number, last, **state), None, []]])
    return struct.pack(">III", len(header), len(entries), zlib.crc32(header + entries)) + header + entries


def slot(number, magic=b"BBhs", **state):
    packed = hard_state(number, 0, **state)
    body = (struct.pack(">4sHH", magic, 1, len(packed)) + packed).ljust(4092, b"\0")
    return body + zlib.crc32(body).to_bytes(4, "big")


def read(slots, **journals):
    files = {name.replace("_", "."): data for name, data in journals.items()} | {HARD_STATE_FILE: slots}
    return read_legacy_log(files.__getitem__, sorted(files))


def entries(first, *bodies):
    return {index: (TERM, bytes([KIND]) + body) for index, body in enumerate(bodies, first)}


class LegacyLogTests(SynchronousTestCase):
    def test_files_are_read_by_number_and_later_records_overwrite_the_log(self):
        log = read(
            slot(3) + slot(2),
            journal_9=record(1, 4, b"a", b"bb", b"lost", b"lost too") + bytes(100),
            journal_10=record(2, 3, b"ccc") + record(3, 3),
            journal_bak=record(4, 9, b"an operator's copy"),
        )
        self.assertEqual(log, LegacyLog(3, TERM, VOTE, 3, True, entries(1, b"a", b"bb", b"ccc")))

    def test_record_without_entries_truncates_the_log(self):
        log = read(slot(2), journal_1=record(1, 2, b"a", b"b") + record(2, 1, vote=None))
        self.assertEqual(log, LegacyLog(2, TERM, b"", 1, True, entries(1, b"a")))

    def test_entries_before_a_missing_record_are_dropped(self):
        log = read(slot(3), journal_1=record(1, 1, b"a"), journal_3=record(3, 3, b"c"))
        self.assertEqual(log.entries, entries(3, b"c"))

    def test_reading_stops_at_a_torn_record(self):
        second = record(2, 2, b"b")
        for torn in (second[:5], second[:-1], second[:-1] + b"?" + record(3, 3, b"c")):
            log = read(slot(1), journal_1=record(1, 1, b"a") + torn)
            self.assertEqual(log, LegacyLog(1, TERM, VOTE, 1, True, entries(1, b"a")))

    def test_log_is_complete_only_if_it_reaches_the_latest_intact_hard_state(self):
        damaged = slot(3)[:-1] + b"?"
        for number, (slots, is_complete) in enumerate(
            (
                (slot(1) + slot(2), True),
                (damaged + slot(2), True),
                (slot(2) + slot(3)[:-1], True),
                (slot(2) + slot(3, magic=b"else"), True),
                (slot(2) + slot(3), False),
                (slot(3) + slot(2), False),
                (slot(2, trusted_from=5), False),
                (damaged, False),
                (b"", False),
            )
        ):
            self.assertIs(read(slots, journal_1=record(1, 0) + record(2, 0)).is_complete, is_complete, number)
        self.assertFalse(read(slot(1), journal_1=record(1, 0) + record(2, 0, trusted_from=5)).is_complete)
