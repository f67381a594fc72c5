"""Detects diverged data by comparing digests between servers.

Every server computes a digest of its data at each entry whose index is a multiple of :data:`DIGEST_INTERVAL_ENTRIES`, and sends it to its
peers. A server stops if a majority agrees on a different digest. If only a minority differs, those servers stop by themselves.
"""

from collections import Counter
from typing import Final

from bulletin.core.log.membership import Membership

DIGEST_INTERVAL_ENTRIES: Final = 1024

DIGESTS_KEPT: Final = 64


class Digests:
    """The most recent digests of all servers.

    :param member: the id of this server.
    """

    def __init__(self, member: bytes) -> None:
        self._member: Final = member
        self._digests: dict[int, dict[bytes, bytes]] = {}
        """The digests by entry index and member id."""

    def record(self, entry: int, member: bytes, digest: bytes) -> None:
        self._digests.setdefault(entry, {})[member] = digest
        while len(self._digests) > DIGESTS_KEPT:
            del self._digests[min(self._digests)]

    def find_mismatch(self, membership: Membership) -> tuple[int, bool] | None:
        """Find a log index at which a peer's digest (a hash of its data) differs from this server's.

        :returns: None if no digest differs. Otherwise the index, and whether a majority of the servers share
            one digest that differs from this server's.
        """
        voters = {member.id for member in membership.voters or membership.members}
        mismatch = None
        for entry, digests in self._digests.items():
            own = digests.get(self._member)
            others = Counter(
                digest
                for member, digest in digests.items()
                if own is not None and digest != own and member in voters
            )
            if others:
                mismatch = entry, max(others.values()) > len(voters) // 2
                if mismatch[1]:
                    break
        return mismatch
