import os
from pathlib import Path

from twisted.logger import Logger
from twisted.trial.unittest import SynchronousTestCase

from bulletin.runtime import log_file


class ExplicitLogTests(SynchronousTestCase):
    def setUp(self):
        self.path = Path(self.mktemp(), "role.log")
        self.file = log_file.LogFile(self.path, is_bounded=False)
        self.addCleanup(self.file.close)
        self.log = Logger(observer=self.file).info

    def last_words(self):
        """Return each line's last word, for each file from the newest to the oldest."""
        files = sorted(self.path.parent.iterdir())
        return [[line.split()[-1] for line in file.read_text().splitlines()] for file in files]

    def test_small_file_is_rotated_only_on_request_and_nothing_is_deleted(self):
        self.patch(log_file, "FILE_BYTES_MAX", 1)
        for word in "abcdef":
            self.log(word)
            self.log(word)
            self.file.rotate()
        self.assertEqual(self.last_words(), [[], *([word, word] for word in "fedcba")])

    def test_bounded_log_rotates_once_it_is_exactly_full_and_drops_its_oldest_file(self):
        bounded = log_file.LogFile(self.path, is_bounded=True)
        self.addCleanup(bounded.close)
        log = Logger(observer=bounded).info
        log("a")
        self.patch(log_file, "FILE_BYTES_MAX", 2 * self.path.stat().st_size)
        for word in "bcdefghijklm":
            log(word)
        self.assertEqual([*map("".join, self.last_words())], ["m", "kl", "ij", "gh", "ef"])

    def test_file_that_nobody_rotates_has_a_limit(self):
        self.log("a")
        os.truncate(self.path, log_file.UNBOUNDED_FILE_BYTES_MAX)
        self.log("b")
        self.assertEqual(self.path.stat().st_size, 0)
        Path(f"{self.path}.1").unlink()

    def test_requests_work_again_after_the_file_was_deleted(self):
        self.log("a")
        self.path.unlink()
        self.log("b")
        self.file.rotate()
        self.file.rotate()
        self.assertEqual(self.last_words(), [[], ["b"]])

    def test_bounded_log_is_rotated_even_if_it_is_a_link(self):
        self.patch(log_file, "FILE_BYTES_MAX", 1)
        self.path.parent.mkdir()
        self.path.symlink_to("target")
        bounded = log_file.LogFile(self.path, is_bounded=True)
        self.addCleanup(bounded.close)
        for word in "ab":
            Logger(observer=bounded).info(word)
        self.assertEqual(self.path.with_name("target").read_text().split()[-1], "a")

    def test_linked_file_keeps_its_owner(self):
        self.path.parent.mkdir()
        target = self.path.with_name("target")
        target.touch()
        for link in (os.symlink, os.link):
            link(target.absolute(), self.path)
            self.file.give_to(os.getuid() + 1)
            self.assertEqual(target.stat().st_uid, os.getuid())
            self.path.unlink()

    def test_only_its_owner_can_read_a_new_file(self):
        self.addCleanup(os.umask, os.umask(0o022))
        self.log("a")
        self.assertEqual(self.path.stat().st_mode & 0o777, 0o600)

    def test_rotation_keeps_the_permissions(self):
        self.log("a")
        self.path.chmod(0o640)
        self.file.rotate()
        self.assertEqual(self.path.stat().st_mode & 0o777, 0o640)

    def test_request_after_an_external_rotation_moves_nothing(self):
        self.log("old")
        self.path.rename(f"{self.path}.1")
        self.log("early")
        self.file.rotate()
        self.log("late")
        self.assertEqual(self.last_words(), [["early", "late"], ["old"]])

    def test_truncated_file_gets_no_hole(self):
        self.log("old")
        os.truncate(self.path, 0)
        self.log("new")
        self.assertNotIn("\0", self.path.read_text())
        self.assertEqual(self.last_words(), [["new"]])

    def test_moved_file_is_kept_until_the_path_can_be_opened(self):
        self.log("a")
        self.path.rename(f"{self.path}.1")
        self.path.mkdir()
        self.log("b")
        self.path.rmdir()
        self.log("c")
        self.assertEqual(self.last_words(), [["c"], ["a", "b"]])

    def test_link_is_not_rotated(self):
        self.path.parent.mkdir()
        self.path.symlink_to("target")
        self.log("a")
        self.file.rotate()
        self.assertTrue(self.path.is_symlink())
