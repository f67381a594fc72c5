"""Tests the store's worker threads: the order of jobs, stopping with jobs pending, and failures."""

import threading

from twisted.trial.unittest import SynchronousTestCase

from bulletin.storage.disk.environment import StoreEnvironment
from bulletin.storage.disk.worker import Worker


class WorkerTests(SynchronousTestCase):
    def setUp(self):
        self.events = []

    def start(self, **options):
        return Worker(
            "test",
            StoreEnvironment(),
            lambda done, result: done(result),
            lambda error: self.events.append(type(error)),
            **options,
        )

    def finish(self, worker):
        worker.stop(lambda: self.events.append("cleaned up"))
        worker.submit(lambda: "too late", self.events.append)
        worker.join()

    def test_pending_jobs_run_in_order_before_the_worker_stops(self):
        worker, may_go_on = self.start(), threading.Event()
        worker.submit(may_go_on.wait)
        for number in range(3):
            worker.submit(lambda number=number: number, self.events.append)
        worker.stop(lambda: self.events.append("cleaned up"))
        may_go_on.set()
        worker.join()
        self.assertEqual(self.events, [0, 1, 2, "cleaned up"])

    def test_after_a_failed_job_only_the_cleanup_runs(self):
        worker = self.start(idle=lambda: self.events.append("idle") if self.events else None)
        for _ in range(2):
            worker.submit(lambda: 1 / 0, self.events.append)
            worker.submit(lambda: self.events.append("ran"))
        self.finish(worker)
        self.assertEqual(self.events, [ZeroDivisionError, "cleaned up"])

    def test_failure_of_periodic_work_counts_like_that_of_a_job(self):
        worker = self.start(idle=lambda: 1 / 0)
        worker.submit(lambda: self.events.append("ran"))
        self.finish(worker)
        self.assertEqual(self.events, [ZeroDivisionError, "cleaned up"])

    def test_periodic_work_is_repeated_without_jobs(self):
        calls = threading.Semaphore(0)
        worker = self.start(idle=lambda: calls.release() or 0.001)
        self.addCleanup(self.finish, worker)
        self.assertTrue(all(calls.acquire(timeout=30) for _ in range(3)))
