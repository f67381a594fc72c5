"""When a queue of reads sheds its excess, and when a worker thread counts as hung."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.operations.feed import ListChanges
from bulletin.core.operations.table import Query, ReadLevel
from bulletin.core.raft.node import TICK_SECONDS
from bulletin.core.server.reading.read_queue import LANE_READS_MIN, WINDOW_TICKS, ReadQueue, WorkerSlots
from tests.core.server.fakes import request


def add(queue, *reads, user=""):
    for read in reads:
        one = request(Query(ReadLevel.LOCAL))
        one.user = user
        queue.add(one, read)


def tick(part, count):
    for _ in range(count):
        part.tick()


class ReadQueueTests(SynchronousTestCase):
    def test_queue_that_stays_busy_keeps_what_it_served_in_the_last_window(self):
        queue = ReadQueue()
        add(queue, *range(20))
        tick(queue, WINDOW_TICKS)
        self.assertEqual(([queue.take() for _ in range(5)], queue.shed()), ([0, 1, 2, 3, 4], []))
        queue.tick()
        queue.take()  # The current tick is not over, so it doesn't count yet.
        self.assertEqual((queue.shed(), list(queue)), (list(range(19, 10, -1)), [6, 7, 8, 9, 10]))
        tick(queue, WINDOW_TICKS + 1)
        queue.shed()
        self.assertEqual(len(queue), LANE_READS_MIN)

    def test_idle_time_is_not_overload(self):
        queue = ReadQueue()
        tick(queue, 2 * WINDOW_TICKS)
        add(queue, *range(20))
        tick(queue, WINDOW_TICKS)
        self.assertEqual(queue.shed(), [])

    def test_users_take_turns(self):
        queue = ReadQueue()
        add(queue, 1, 2, user="ana")
        add(queue, 3, user="bia")
        self.assertEqual([queue.take() for _ in range(3)], [1, 3, 2])

    def test_web_roles_poll_does_not_wait_for_all_woken_clients(self):
        queue = ReadQueue()
        for number in range(5):
            queue.add(request(ListChanges(ReadLevel.LOCAL, unpublished=True)), number)
        queue.add(request(ListChanges(ReadLevel.LOCAL, listeners=("@ana",))), "poll")
        self.assertEqual([queue.take() for _ in range(3)], [0, "poll", 1])

    def test_thread_hangs_only_if_it_has_work_and_finishes_none(self):
        worker = WorkerSlots(4, 3 * TICK_SECONDS)
        tick(worker, 10)
        add(worker.queue, "running", "waiting")
        self.assertEqual((worker.start(), len(worker)), (["running"], 2))
        for ticks, stuck in (3, []), (1, ["running", "waiting"]):
            tick(worker, ticks)
            self.assertEqual(worker.stuck(), stuck)
        worker.finish("running")
        self.assertEqual(worker.start(), ["waiting"])
        tick(worker, 3)
        self.assertEqual(worker.stuck(), [])
