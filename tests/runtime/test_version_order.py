"""Tests comparing the versions of builds."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.runtime.version_order import BuildVersion, are_different_builds, version_order


class VersionTests(SynchronousTestCase):
    def test_invalid_version_sorts_first(self):
        versions = ["1.10.0", "1.10.0.dev0", "1.9.0", "0", "unknown"]
        self.assertEqual(sorted(versions, key=version_order), versions[::-1])

    def test_builds_are_ordered_or_told_apart_only_if_their_versions_prove_it(self):
        for first, second, is_older, differ in (
            ("1.9.0+50.gaaaaaaa", "1.10.0+7.gaaaaaaa", True, True),
            ("1.4.0+1.gaaaaaaa", "1.4.0+10.gbbbbbbb", True, True),
            ("1.4.0+9.gaaaaaaa", "1.4.0+9.gaaaaaaa1", False, False),
            ("1.4.0+gaaaaaaa", "1.4.0+9.gbbbbbbb", False, True),
            ("1.4.0", "1.4.0+9.gbbbbbbb", False, False),
        ):
            one, other = BuildVersion.parse(first), BuildVersion.parse(second)
            found = one.is_older_than(other), other.is_older_than(one), are_different_builds([first, second])
            self.assertEqual(found, (is_older, False, differ), (first, second))
