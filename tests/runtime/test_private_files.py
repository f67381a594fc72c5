"""Tests writing the files that hold tokens and keys."""

import errno
import os
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from bulletin.runtime.private_files import replace_private
from tests.storage.system_calls import failing, path_of


class ReplacePrivateTests(SynchronousTestCase):
    def setUp(self):
        self.path = Path(self.mktemp()).resolve()
        self.path.write_bytes(b"old")

    def test_private_draft_is_synced_whole_before_the_rename_and_the_directory_after_it(self):
        draft, seen = self.path.with_name(self.path.name + ".new"), []

        def fsync(descriptor):
            seen.append((path_of(descriptor), draft.exists() and draft.read_bytes()))

        self.patch(os, "fsync", fsync)
        replace_private(self.path, b"new")
        self.assertEqual(seen, [(draft, b"new"), (self.path.parent, False)])
        self.assertEqual((self.path.read_bytes(), self.path.stat().st_mode & 0o777), (b"new", 0o600))

    def test_failed_sync_keeps_the_old_content(self):
        self.patch(os, "fsync", failing(errno.EIO))
        self.assertRaises(OSError, replace_private, self.path, b"new")
        self.assertEqual(self.path.read_bytes(), b"old")
