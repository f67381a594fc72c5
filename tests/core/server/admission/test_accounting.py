"""The arithmetic of the rate limit, the traffic counts and the disk's reserve."""

from math import inf

import msgpack
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.operations.request_codec import read
from bulletin.core.operations.traffic import AccountTraffic
from bulletin.core.server.admission import rate_limit, traffic
from bulletin.core.server.admission.disk_space import DiskSpace
from bulletin.core.server.admission.rate_limit import (
    ANONYMOUS_FACTOR,
    FILE_BYTES_PER_UNIT,
    READ_BYTES_PER_UNIT,
    WAIT_SECONDS,
    RateLimit,
)
from bulletin.core.server.admission.traffic import PERIOD_SECONDS, WRITE_COST, WRITTEN_BYTES_PER_UNIT, Traffic
from bulletin.core.server.reporting.notices import Notices
from bulletin.core.server.request_steps import Request
from tests.core.server.case import PHOTO
from tests.core.server.fakes import at

BURST = 8
READ, POST, UPLOAD, DOWNLOAD, MALFORMED = (
    read(msgpack.packb({"service": service, "data": {"user": "ana", **fields}}))
    for service, fields in (
        ("channels", {}),
        ("publish", {"channel": "geral", "message": "oi"}),
        ("upload", {"file": PHOTO, "size": 1, "part": 1, "data": b"x"}),
        ("download", {"file": PHOTO}),
        ("publish", {}),
    )
)


def request(incoming=READ, size=0):
    return Request(b"id", 1, inf, incoming, incoming.request, size=size)


class RateLimitTests(SynchronousTestCase):
    def setUp(self):
        self.patch(rate_limit, "UNITS_PER_SECOND", BURST // 2)
        self.patch(rate_limit, "BURST_SECONDS", 2)
        self.limit, self.settings, self.now = RateLimit(), BoardSettings((), []), 100.0

    def admit(self, one, name="ana"):
        return self.limit.admit(one, name, bool(name), self.settings, at(self.now))

    def reads_left(self, name="ana"):
        """Send reads until one has to wait, and return how many were admitted."""
        return next(count for count in range(1000) if not self.admit(request(), name))

    def tick(self, seconds):
        self.now += seconds
        return self.limit.tick(self.now)

    def test_each_kind_of_request_and_reply_has_its_cost(self):
        for incoming, size, reply_size, cost in (
            (READ, 5000, 0, 1),
            (READ, 0, 2 * READ_BYTES_PER_UNIT, 3),
            (POST, 2 * WRITTEN_BYTES_PER_UNIT, 0, WRITE_COST + 2),
            (MALFORMED, 0, 0, WRITE_COST),
            (UPLOAD, 2 * FILE_BYTES_PER_UNIT, 0, 3),
            (DOWNLOAD, 0, 2 * FILE_BYTES_PER_UNIT, 3),
        ):
            self.limit = RateLimit()
            self.assertTrue(self.admit(one := request(incoming, size)))
            self.limit.charge_reply(one, reply_size)
            self.assertEqual(self.reads_left(), BURST - cost, incoming)

    def test_strangers_share_a_larger_bucket_and_no_bucket_grows_beyond_its_burst(self):
        self.admit(request())
        self.now += 60
        self.assertEqual([self.reads_left(), self.reads_left("")], [BURST, ANONYMOUS_FACTOR * BURST])

    def test_waiting_requests_are_admitted_at_the_rate_and_refused_when_their_time_is_up(self):
        self.reads_left()
        waiting = [request() for _ in range(5)]
        self.now += 0.25
        self.assertFalse(any(map(self.admit, waiting)))  # The credit is for the request that came first.
        start = self.now
        self.assertEqual([len(each) for each in self.tick(0)], [1, 0])
        self.assertEqual(self.tick(0.5), (waiting[:2], []))
        self.assertEqual(self.limit.tick(start + WAIT_SECONDS), (waiting[2:4], waiting[4:]))

    def test_throttled_accounts_share_the_room_for_waiting(self):
        self.patch(rate_limit, "WAITING_MAX", 4)
        last = {}
        for name in "ana", "bia":
            self.reads_left(name)
            for _ in range(2):
                last[name] = request()
                self.admit(last[name], name)
        self.assertEqual(self.tick(0), ([], list(last.values())))

    def test_debt_survives_idle_ticks_and_a_huge_reply_only_delays_the_next_request(self):
        self.admit(one := request())
        self.limit.charge_reply(one, 1000 * READ_BYTES_PER_UNIT)
        self.tick(0)
        self.assertFalse(self.admit(following := request()))
        self.assertEqual(
            [self.tick(WAIT_SECONDS / 2 + each) for each in (-0.01, -0.4)], [([], []), ([following], [])]
        )


class TrafficTests(SynchronousTestCase):
    def test_counts_cover_two_periods_and_reads_are_scaled_to_all_servers(self):
        counts = Traffic()
        for time in 0, PERIOD_SECONDS, 2 * PERIOD_SECONDS - 1, 2 * PERIOD_SECONDS:
            counts.tick(time)
            counts.count("ana", True, 100, is_limited=True)
            counts.count("ana", True, 0, is_limited=False)
        self.assertEqual(counts.busiest(servers=5).accounts, (AccountTraffic("ana", 3, 15, 300, 3),))

    def test_invented_names_beyond_the_limit_count_together(self):
        self.patch(traffic, "NAMES_MAX", 2)
        counts = Traffic()
        for name in "abcda":
            counts.count(name, False, 0, is_limited=False)
        counts.count("ana", True, 0, is_limited=False)
        reads = {each.name: each.reads for each in counts.busiest(servers=1).accounts}
        self.assertEqual(reads, {"a": 2, "b": 1, "": 2, "ana": 1})

    def test_costliest_accounts_come_first(self):
        self.patch(traffic, "LISTED_MAX", 3)
        counts = Traffic()
        for name, sizes in (
            ("light", [0] * (WRITE_COST - 1)),
            ("writer", [1]),
            ("reader", [0] * (WRITE_COST + 1)),
            ("wordy", [2 * WRITTEN_BYTES_PER_UNIT]),
        ):
            for size in sizes:
                counts.count(name, True, size, is_limited=False)
        self.assertEqual([each.name for each in counts.busiest(1).accounts], ["wordy", "reader", "writer"])

    def test_handover_moves_the_writes_and_leaves_the_reads(self):
        old, new = Traffic(), Traffic()
        for counts in old, old, new:
            counts.count("ana", True, 100, is_limited=True)
            counts.count("ana", True, 0, is_limited=False)
        new.take_over(old.hand_over())
        self.assertEqual(old.busiest(1).accounts, (AccountTraffic("ana", 0, 2, 0, 0),))
        self.assertEqual(new.busiest(1).accounts, (AccountTraffic("ana", 3, 1, 300, 3),))


class DiskSpaceTests(SynchronousTestCase):
    def setUp(self):
        self.notices = Notices()
        self.disk = DiskSpace(100, self.notices)

    def test_full_disk_needs_twice_the_minimum_and_reusable_pages_count_only_above_a_floor(self):
        for free, reusable, is_full in (
            (100, 0, False),
            (75, 25, False),
            (74, 500, True),
            (199, 0, True),
            (200, 0, False),
        ):
            self.disk.update(free, 7, reusable)
            self.assertEqual((self.disk.is_full, self.disk.free, self.disk.used), (is_full, free, 7))
        self.assertEqual([each.urgent for each in self.notices.drain()], [True, False])

    def test_last_quarter_of_the_reserve_is_kept_for_a_restart(self):
        self.assertEqual((self.disk.room_for_snapshot(), self.disk.has_reserve(1)), (inf, False))
        for free, shares in (500, [0.5, 1]), (63, [0.5, 1]), (62, [1]), (25, [1]), (24, []):
            self.disk.update(free, 0)
            self.assertEqual(list(filter(self.disk.has_reserve, (0, 0.5, 1))), shares)
            self.assertEqual(self.disk.room_for_snapshot(), free - 25)
