"""Compares the versions of builds."""

import re
from collections.abc import Iterable
from typing import Self

import attrs
from packaging.version import Version


def version_order(text: str) -> Version:
    """Return the sort key of a version. An invalid one counts as the oldest.

    The order is total, and so arbitrary between builds that `BuildVersion` can't compare.
    """
    try:
        return Version(text)
    except ValueError:
        return Version("0.dev0")


@attrs.frozen
class BuildVersion:
    """A version of the form ``RELEASE`` or ``RELEASE+COUNT.gHASH``. Builds are only partially ordered.

    :param count: the number of commits, or 0 if it is unknown, as in a shallow clone.
    :param commit: the start of the commit's hash, or empty for a build without git.
    """

    release: Version
    count: int
    commit: str

    @classmethod
    def parse(cls, text: str) -> Self:
        parsed = version_order(text)
        release = Version(parsed.public)
        suffix = re.match(r"(?:(\d+)\.)?g([0-9a-f]{7})", parsed.local or "")
        return cls(release, int(suffix[1] or 0), suffix[2]) if suffix else cls(release, 0, "")

    def is_older_than(self, other: Self) -> bool:
        """Return whether this build is known to precede the other."""
        if self.release != other.release:
            return self.release < other.release
        return 0 < self.count < other.count


def are_different_builds(versions: Iterable[str]) -> bool:
    """Return whether the versions are known to come from more than one release or commit."""
    builds = [BuildVersion.parse(text) for text in versions]
    return len({build.release for build in builds}) > 1 or len({build.commit for build in builds} - {""}) > 1
