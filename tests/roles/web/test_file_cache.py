"""Downloads share the bytes of a file, but not the permission to read it."""

from twisted.internet.defer import Deferred
from twisted.trial.unittest import SynchronousTestCase

from bulletin.client.connection import Refused
from bulletin.core.errors import Code, Refusal
from bulletin.core.limits import PIECE_BYTES
from bulletin.core.operations.files import Download
from bulletin.roles.rendering.process import PictureProcess, WorkerFailed
from bulletin.roles.web import previews
from bulletin.roles.web.file_access import PERMISSION_SECONDS
from bulletin.roles.web.file_cache import UNUSED_SECONDS_MAX, FileCache, FileKey
from tests.core.server.case import BYTES, PHOTO, PLAN
from tests.roles.web.feed_case import FeedTestCase
from tests.support.fake_browser import FakeTransport

JPEG = b"\xff\xd8\xff" + BYTES
FILE = FileKey(PHOTO, "board", 1)


class FileCacheTests(SynchronousTestCase):
    def setUp(self):
        self.now, self.loads = 0, []
        self.cache = FileCache(3 * PIECE_BYTES, lambda: self.now)

    def get(self, number):
        def load():
            self.loads.append(Deferred())
            return self.loads[-1]

        return Deferred.fromCoroutine(self.cache.get(FILE, number, load))

    def test_least_recently_used_and_unused_parts_are_dropped(self):
        self.get(0)
        self.loads.pop().callback([bytes(PIECE_BYTES)] * 2)
        self.get(0)
        self.get(2)
        self.loads.pop().callback([bytes(PIECE_BYTES)])
        self.assertEqual([self.get(number).called for number in range(3)], [True, False, True])
        self.now = UNUSED_SECONDS_MAX
        self.get(0)
        self.cache.expire()
        self.assertEqual([self.get(number).called for number in range(3)], [True, False, False])

    def test_waiters_share_an_outage_and_a_result_but_not_a_refusal_of_one_user(self):
        results = [self.get(0) for _ in range(3)]
        self.loads.pop().errback(Refused(Refusal(Code.TIMED_OUT), ""))
        for result in results:
            self.failureResultOf(result, Refused)
        first, *others = (self.get(0) for _ in range(3))
        self.loads.pop().errback(Refused(Refusal(Code.FORBIDDEN), ""))
        self.failureResultOf(first, Refused)
        self.loads.pop().callback([b"a"])
        self.assertEqual(([*map(self.successResultOf, others)], self.loads), ([[b"a"]] * 2, []))


class CachedDownloadTests(FeedTestCase):
    def setUp(self):
        super().setUp()
        self.private_channel("nosso", "bia")
        self.upload(PHOTO, JPEG, **self.bia)
        self.post(PHOTO, **self.bia, channel="nosso")
        self.jobs = []
        self.patch(PictureProcess, "scale", self.start_job)

    def start_job(self, pieces, _box):
        self.assertEqual(b"".join(pieces), JPEG)
        self.jobs.append(Deferred())
        return self.jobs[-1]

    def get(self, who, size="", file=PHOTO, **headers):
        self.board.operations.clear()
        return self.request(
            f"/api/file/{file}/a?size={size}", Authorization=f"Bearer {who['token']}", **headers
        )

    def warm_up(self):
        responses = [self.get(who, 960) for who in (self.ana, self.bia)]
        self.jobs.pop().callback(b"small")
        self.assertEqual(([each.body for each in responses], self.jobs), ([b"small"] * 2, []))

    def remove_bia(self):
        self.change(self.ana, "papel", None, channel="nosso", which="bia")

    def assert_gone(self):
        self.assertEqual([self.get(self.ana, size).status for size in (960, "")], [404, 404])
        self.assertEqual([cache.bytes_used for cache in self.web.downloads.caches.values()], [0, 0])

    def test_cached_file_costs_one_request_until_it_is_unused_for_an_hour(self):
        for wait, requests in ((0, 2), (3000, 1), (3000, 1), (UNUSED_SECONDS_MAX + 1, 2)):
            self.reactor.advance(wait)
            self.assertEqual(
                (self.get(self.bia).body, self.board.operations.count(Download)), (JPEG, requests)
            )

    def test_warm_caches_refuse_a_removed_member_and_a_deleted_file(self):
        self.warm_up()
        self.remove_bia()
        self.assertEqual([self.get(self.bia, size).status for size in (960, "")], [403, 403])
        self.done("delete", **self.ana, channel="nosso", seq=1)
        self.assert_gone()

    def test_warm_caches_refuse_the_file_of_an_erased_person(self):
        self.warm_up()
        self.administer("erase_user", which="bia", posts=[["nosso", 1]])
        self.assert_gone()

    def test_warm_caches_refuse_a_trashed_channel_until_it_is_restored(self):
        self.warm_up()
        for operation, status in (("trash", 403), ("restore", 200)):
            self.done(operation, **self.ana, channel="nosso")
            responses = [self.get(who, size) for who in (self.ana, self.bia) for size in (960, "")]
            self.assertEqual({each.status for each in responses}, {status})
            self.assertEqual(self.request(f"/api/file/{PHOTO}/a?size=960").status, 401)

    def test_only_administrators_get_the_cached_file_of_a_kept_report(self):
        self.done("set", **self.ana, setting="provas_dias", value=2)
        self.done("report", **self.ana, channel="nosso", seq=1)
        self.warm_up()
        self.done("delete", **self.ana, channel="nosso", seq=1)
        self.assertEqual(len(self.done("kept_reports", **self.ana)["reports"]), 1)
        self.assertEqual([self.get(self.ana, size).body for size in (960, "")], [b"small", JPEG])
        self.assertEqual([self.get(self.bia, size).status for size in (960, "")], [404, 404])

    def test_removal_ends_a_slow_download_and_the_wait_for_a_preview(self):
        waiting = self.get(self.bia, 960)
        write = FakeTransport.write
        self.patch(FakeTransport, "write", lambda to, data: (write(to, data), to.producer.pauseProducing()))
        slow = self.get(self.bia)
        self.remove_bia()
        self.reactor.advance(PERMISSION_SECONDS)
        slow.transport.producer.resumeProducing()
        self.jobs.pop().callback(b"small")
        self.sockets.turn()
        self.assertEqual((slow.closed, len(slow.body), waiting.status), (True, PIECE_BYTES, 403))

    def test_restored_board_shares_no_entry(self):
        self.get(self.bia)
        self.cluster.leader.replica.journal.board_id = "restored"
        self.assertEqual((self.get(self.bia).body, self.board.operations.count(Download)), (JPEG, 2))

    def test_preview_has_its_own_type_validator_and_ranges(self):
        self.warm_up()
        self.assertIn("image/webp", self.get(self.bia, 960, If_None_Match=f'"{PHOTO}"').head)
        self.assertEqual(self.get(self.bia, 960, If_None_Match=f'"{PHOTO}-960"').status, 304)
        self.assertEqual(self.get(self.bia, 960, Range="bytes=2-").body, b"all")

    def test_dead_worker_is_not_restarted_before_the_pause_ends_even_for_a_waiting_request(self):
        for _ in range(2):  # each failure begins a pause
            responses = [self.get(self.bia, 960), self.get(self.bia, 128)]
            self.jobs.pop().errback(WorkerFailed())
            self.reactor.advance(previews.RESTART_DELAY_SECONDS - 1)
            responses.append(self.get(self.bia, 960))
            self.assertEqual(([each.body for each in responses], self.jobs), ([JPEG] * 3, []))
            self.reactor.advance(1)
        response = self.get(self.bia, 960)
        self.jobs.pop().callback(b"small")
        self.sockets.turn()
        self.assertEqual(response.body, b"small")

    def test_rejected_picture_begins_no_pause(self):
        self.get(self.bia, 960)
        self.jobs.pop().callback(b"")
        self.get(self.bia, 128)
        self.assertEqual(len(self.jobs), 1)
        self.jobs.pop().callback(b"")

    def test_original_is_served_after_a_failure_and_only_a_rejection_is_remembered(self):
        responses = [self.get(self.bia, 960)]
        self.jobs.pop().errback(WorkerFailed())
        responses.append(self.get(self.bia, 960))
        self.reactor.advance(previews.RESTART_DELAY_SECONDS)
        responses.append(self.get(self.bia, 960))
        self.jobs.pop().callback(b"")
        responses += self.get(self.bia, 960), self.get(self.bia, "other")
        self.assertEqual({each.body for each in responses}, {JPEG})
        self.upload(PLAN, **self.ana)
        self.post(PLAN, **self.ana, channel="nosso")
        self.assertEqual((self.get(self.bia, 960, PLAN).body, self.jobs), (BYTES, []))

    def test_original_is_served_when_the_worker_stays_busy(self):
        self.upload(PLAN, JPEG, **self.ana)
        self.post(PLAN, **self.ana, channel="nosso")
        *_, last = (self.get(self.bia, size, file) for file in (PHOTO, PLAN) for size in previews.BOXES)
        self.reactor.advance(previews.WAIT_SECONDS)
        self.sockets.turn()
        self.assertEqual((last.body, len(self.jobs)), (JPEG, 1))

    def test_weak_and_listed_validators_match(self):
        for tags, status in ((f'W/"{PHOTO}"', 304), (f'"a","{PHOTO}"', 304), ("*", 304), ('"a"', 200)):
            self.assertEqual(self.get(self.bia, If_None_Match=tags).status, status)
