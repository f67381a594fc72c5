"""Tests backups of one board whose histories differ."""

import os
from contextlib import closing
from pathlib import Path

import apsw
from twisted.trial.unittest import SynchronousTestCase

from bulletin.storage.backup_directory import back_up_to, compare_renamed, list_backups, most_complete
from bulletin.storage.backup_file import set_committed
from tests.storage.harness import SqliteHarness
from tests.storage.test_backup import ignore_progress


class HistoryTests(SynchronousTestCase):
    def setUp(self):
        self.patch(os, "fsync", lambda _: None)
        self.target = Path(self.mktemp()).absolute()

    def back_up(self, *terms, uncommitted=""):
        """Back up a stopped server. Each term is a string with one letter for each post."""
        disk = SqliteHarness.unsynced(self, Path(self.mktemp()))
        core = disk.begin()
        disk.write(core.persist([core.channel("geral")]), core.apply())
        for posts in terms:
            core.term += 1
            for text in posts:
                disk.write(core.persist([core.post("geral", text)]), core.apply())
        for text in uncommitted:
            disk.write(core.persist([core.post("geral", text)]), None)
        disk.stop()
        return back_up_to(disk.directory, self.target, ignore_progress, keep=1)

    def test_board_that_was_set_back_displaces_no_backup_however_far_it_gets(self):
        good = self.back_up("abcd").file
        for posts in ("x", "xyz", "xyzxyz"):
            result = self.back_up("a", posts)
            self.assertEqual((result.behind, result.dropped), (good, ()))
            self.assertEqual(most_complete(list_backups(self.target)), good)
        renamed = good.rename(self.target / "good")
        self.assertEqual(compare_renamed(result.file), (renamed, []))

    def test_backups_are_complete_again_once_the_newest_data_is_back(self):
        self.back_up("abcd")
        self.back_up("a", "xyzxyz").file.rename(self.target / "diverged")
        result = self.back_up("abcd", "e")
        self.assertIsNone(result.behind)
        self.assertEqual(compare_renamed(result.file), (result.file, []))

    def test_damaged_older_backup_does_not_block_an_intact_one(self):
        old, new = self.back_up("abcd").file, self.back_up("a", "xyzxyz").file
        with closing(apsw.Connection(str(old))) as tables:
            tables.execute("UPDATE posts SET body = zeroblob(length(body))")
        self.assertEqual(most_complete([old, new]), new)

    def test_entries_that_were_never_committed_are_not_missed(self):
        old = self.back_up("a", uncommitted="bcd").file
        self.assertEqual(self.back_up("a", "x").dropped, [old])

    def test_backup_of_an_earlier_version_is_compared_by_term_and_index(self):
        old = self.back_up("ab", uncommitted="cd").file
        with closing(apsw.Connection(str(old))) as tables:
            set_committed(tables, None)
        self.assertEqual(self.back_up("a").behind, old)
        self.assertIsNone(self.back_up("ab", "x").behind)
