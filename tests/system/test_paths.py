from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from bulletin.system.paths import exists, is_directory


class PathTests(SynchronousTestCase):
    def test_only_a_missing_path_counts_as_missing(self):
        file = Path(__file__)
        paths = file.parent, file, file / "below", file.with_name("missing")
        self.assertEqual([*map(exists, paths)], [True, True, False, False])
        self.assertEqual([*map(is_directory, paths)], [True, False, False, False])
        for check in (exists, is_directory):
            self.assertRaises(OSError, check, file.with_name("long" * 100))
