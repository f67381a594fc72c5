"""Tests that history readers record their reads and detect wrong content."""

from unittest import mock

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.model import StreamKind
from bulletin.core.client.streams import Stream
from tests.equipment.torture import reader
from tests.equipment.torture.reader import (
    HistoryReader,
    UnreadableError,
    channel_streams,
    check_page,
    read_full_history,
    read_full_listing,
)
from tests.equipment.torture.recording import Change, Recording
from tests.equipment.torture.registrar import USERS
from tests.equipment.torture.writer import text_digest, text_of
from tests.torture.fake_caller import FakeCaller

NEWEST_DRAW = reader.OLDER_SHARE
"""A random value for which the reader fetches the newest page."""


def post(place):
    seq, id_ = place
    return {"seq": seq, "id": id_, "message": text_of(id_)}


class PageCheckTests(SynchronousTestCase):
    def wrong(self, *messages, ids=None):
        return list(check_page("geral", list(messages), {} if ids is None else ids))

    def test_page_that_matches_the_writes_passes(self):
        self.assertEqual(self.wrong(), [])
        self.assertEqual(self.wrong(post((7, "a")), post((8, "b"))), [])

    def test_gap_in_a_page_is_reported(self):
        self.assertEqual(self.wrong(post((7, "a")), post((9, "b"))), ["a page of geral has gaps: [7, 9]"])

    def test_text_that_was_never_written_is_reported(self):
        changed = post((7, "a")) | {"message": text_of("a")[:-1] + "y"}
        self.assertEqual(self.wrong(changed), ["a page has a text of geral 7 (a) that was never written"])

    def test_edited_and_deleted_posts_pass_the_check_unless_the_edited_text_is_wrong(self):
        edited = post((7, "a")) | {"message": text_of("a", 3), "editada": 5.0}
        self.assertEqual(self.wrong(edited, post((8, "b")) | {"message": "x", "removida": True}), [])
        self.assertEqual(len(self.wrong(edited | {"message": "b 3"})), 1)

    def test_different_post_at_a_known_sequence_number_is_reported(self):
        ids = {}
        self.assertEqual(self.wrong(post((7, "a")), ids=ids), [])
        self.assertEqual(self.wrong(post((7, "b")), ids=ids), ["a page has b as geral 7, which was a"])


class ReadingTests(SynchronousTestCase):
    def test_read_of_the_newest_page_records_its_posts_and_last_sequence_number(self):
        record, caller = self.read(NEWEST_DRAW, [(3, "a"), (4, "b")])
        (read,) = record.reads
        self.assertEqual((read.stream, read.head, read.shown), ("w0", 4, ((3, "a"), (4, "b"))))
        self.assertEqual((record.wrong, record.pages), ([], 1))
        self.assertEqual(record.ids, {("w0", 3): "a", ("w0", 4): "b"})
        self.assertEqual(caller.calls, [("listar historico", {"user": "w0", "limite": 3})])

    def test_read_that_misses_an_acknowledged_edit_is_recorded_as_a_violation(self):
        for returned, wrong in ((0.0, 1), (float("inf"), 0)):
            record = Recording()
            record.changes["w0", 4] = Change(returned, 2, text_of("b", 2))
            self.read(NEWEST_DRAW, [(3, "a"), (4, "b")], record)
            self.assertEqual(len(record.wrong), wrong)

    def test_failed_read_is_counted_as_a_failure_and_not_as_a_completed_read(self):
        record, _ = self.read(NEWEST_DRAW, None)
        self.assertEqual((record.reads, len(record.failures), record.pages), ([], 1, 0))

    def test_page_of_older_posts_is_checked_but_not_recorded_as_a_read_of_the_latest_state(self):
        record, caller = self.read(0.0, [(1, "a"), (2, "b")])
        self.assertEqual((record.wrong, record.reads, record.pages), ([], [], 1))
        self.assertEqual(caller.calls[0][1]["desde"], 0)

    def test_page_that_starts_at_the_wrong_post_is_reported(self):
        record, _ = self.read(0.0, [(2, "b")])
        self.assertEqual(record.wrong, ["a page of w0 after 0 starts at the wrong post"])

    def read(self, draw, posts, record=None):
        """Make one read, which fetches an older page if ``draw`` is low."""
        record = record or Recording()
        record.stop.set()
        caller = FakeCaller(
            None if posts is None else {"status": "sucesso", "messages": list(map(post, posts))}
        )
        one = HistoryReader(record, caller, "r0", (Stream(StreamKind.INBOX, "w0"),), 1.0)
        with mock.patch.object(one.rng, "random", lambda: draw):
            one.step()
        return record, caller

    def test_full_history_is_read_page_by_page(self):
        def post(seq):
            return {"seq": seq, "id": f"i{seq}", "clock": seq, "recebido": float(seq), "message": f"m{seq}"}

        caller = FakeCaller(
            {"status": "sucesso", "messages": [post(1), post(2)], "mais": True},
            {"status": "sucesso", "messages": [post(3)], "mais": False},
        )
        stored = read_full_history(caller, channel_streams("geral"))
        self.assertEqual(
            [(row.seq, row.text) for row in stored], [(n, text_digest(f"m{n}")) for n in (1, 2, 3)]
        )
        self.assertEqual([fields["desde"] for _, fields in caller.calls], [0, 2])

    def test_full_listing_is_read_page_by_page(self):
        caller = FakeCaller(
            {"status": "sucesso", "lista": ["a", "b"], "mais": True},
            {"status": "sucesso", "lista": ["c"], "mais": False},
        )
        self.assertEqual(read_full_listing(caller, USERS), ["a", "b", "c"])
        self.assertEqual(caller.calls, [("listar usuarios", {}), ("listar usuarios", {"desde": "b"})])
        self.assertRaises(UnreadableError, read_full_listing, FakeCaller(None), USERS)

    def test_unanswered_history_page_raises(self):
        self.assertRaises(UnreadableError, read_full_history, FakeCaller(None), channel_streams("geral"))
