"""Tests three servers with slow worker threads under ten times the load that they can serve."""

from functools import partial
from itertools import count

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.reading.history import HistoryPage, InterruptedSearch
from tests.support.memory_cluster import MemoryCluster, MemoryServer

SECONDS = 4

READS = {"history": {"channel": "geral", "limit": 1}, "search": {"text": "oi"}}


class SlowServer(MemoryServer):
    """Its thread for pages and its thread for searches each take ``read_seconds`` for a read."""

    read_seconds = 0.0

    def start(self, expect=3):
        super().start(expect)
        self.store.page = partial(self._read, "pages", self.store.page)
        self.store.search = partial(self._read, "searches", lambda _, done: done(HistoryPage((), more=False)))
        self._free_at = {}

    def _read(self, thread, read, query, done):
        now = self.cluster.time
        self._free_at[thread] = max(now, self._free_at.get(thread, now)) + self.read_seconds
        self.cluster.after(self._free_at[thread] - now, self.input, read, query, done)


class SlowCluster(MemoryCluster):
    make_server = SlowServer


class OverloadTests(SynchronousTestCase):
    def setUp(self):
        self.cluster = SlowCluster(seed=1)
        self.cluster.form()
        self.cluster.ask("login", user="ana")
        self.cluster.ask("channel", channel="geral")
        self.cursor = self.cluster.ask("changes", user="ana")["cursor"]
        self.cluster.ask("publish", user="ana", channel="geral", message="oi")
        self.numbers = count(1)
        self.slow_down(0.15)

    def slow_down(self, seconds):
        self.capacity = len(self.cluster.servers) / seconds
        for server in self.cluster.servers:
            server.read_seconds = seconds

    def at_rate(self, rate, operation, *, session="web", seconds=SECONDS, **fields):
        """Schedule requests, and return the list to which they are added. Without a session, each has its own."""
        calls, fields = [], {"user": "ana", **READS.get(operation, {}), **fields}

        def send():
            number = next(self.numbers)
            calls.append(self.cluster.send(operation, id=f"{session or number}:{number}", **fields))

        for step in range(round(rate * seconds)):
            self.cluster.after(step / rate, send)
        return calls

    def assert_served(self, calls, seconds):
        self.assertEqual([call.reply for call in calls if not call.ok], [])
        self.assertLess(max(call.answered_at - call.at for call in calls), seconds)

    def assert_survives(self, operation, seconds=SECONDS):
        cluster, start = self.cluster, self.cluster.time
        term, dispatched = cluster.leader.replica.log.term, cluster.dispatcher.counters.handed_out
        flood = self.at_rate(10 * self.capacity, operation, seconds=seconds)
        posts = self.at_rate(2, "publish", channel="geral", message="oi")
        cluster.run(seconds + 5)
        served = [call for call in flood if call.ok and seconds / 2 <= call.answered_at - start < seconds]
        self.assertGreaterEqual(len(served), 0.8 * self.capacity * seconds / 2)
        self.assertEqual({call.data["erro"] for call in flood if not call.ok}, {"sobrecarregado"})
        self.assertLess(cluster.dispatcher.counters.handed_out - dispatched, 1.25 * len(flood + posts))
        self.assert_served(posts, 0.1)
        self.assertEqual(cluster.leader.replica.log.term, term)
        after = self.at_rate(self.capacity / 2, operation, seconds=2)
        cluster.run(4)
        self.assert_served(after, 0.1 + cluster.leader.read_seconds)

    def test_interrupted_search_is_refused_and_not_retried(self):
        searches = []

        def interrupt(query, done):
            searches.append(query)
            self.cluster.after(0.1, done, InterruptedSearch((), more=False))

        for server in self.cluster.servers:
            server.store.search = interrupt
        reply = self.cluster.ask("search", text="oi")
        self.assertEqual((reply["erro"], reply["motivo"]), ("campo_invalido", "busca_demorada"))
        self.assertNotIn("tente_em", reply)
        self.assertEqual(len(searches), 1)

    def test_flood_of_history_reads_keeps_the_throughput_and_delays_no_post_or_search(self):
        searches = self.at_rate(2, "search")
        self.assert_survives("history")
        self.assert_served(searches, 0.25)

    def test_flood_of_searches_keeps_the_throughput_and_delays_no_post_or_history_read(self):
        pages = self.at_rate(2, "history")
        self.assert_survives("search")
        self.assert_served(pages, 0.25)

    def test_throughput_is_kept_if_one_read_takes_as_long_as_the_brokers_retry_timeout(self):
        self.slow_down(1.0)
        self.assert_survives("search", seconds=20)

    def assert_poll_is_served(self):
        polls = self.at_rate(2, "changes", session="poll", user="", cursor=self.cursor, listeners="@ana")
        self.cluster.run(SECONDS + 2)
        self.assert_served(polls, 1.0)
        self.assertTrue(all(call.data["deliveries"] for call in polls))

    def test_poll_is_served_during_a_flood_from_many_clients(self):
        self.at_rate(10 * self.capacity, "history", session=None)
        self.assert_poll_is_served()

    def test_visitors_who_flood_changes_starve_neither_the_poll_nor_history(self):
        pages = self.at_rate(2, "history")
        for number in range(10):
            token = self.cluster.ask("login", user=f"user{'abcdefghij'[number]}", password="a password")[
                "token"
            ]
            self.at_rate(self.capacity, "changes", user="", token=token, cursor=self.cursor, listeners="@ana")
        self.assert_poll_is_served()
        self.assert_served(pages, 1.0)

    def test_flood_of_one_visitor_leaves_another_visitor_of_the_same_web_role_a_turn(self):
        token = self.cluster.ask("login", user="bia", password="a password")["token"]
        self.at_rate(10 * self.capacity, "history")
        pages = self.at_rate(2, "history", user="bia", token=token)
        self.cluster.run(SECONDS + 2)
        self.assert_served(pages, 1.0)

    def test_burst_that_can_be_served_within_a_second_is_not_refused(self):
        self.slow_down(0.005)
        burst = self.at_rate(40_000, "history", seconds=0.01)
        self.cluster.run(2)
        self.assert_served(burst, 1.0)

    def test_other_servers_take_the_reads_of_one_whose_thread_hangs(self):
        self.slow_down(0.005)
        self.cluster.servers[0].read_seconds = 60
        pages = self.at_rate(30, "history")
        self.cluster.run(SECONDS + 2)
        self.assert_served(pages, 1.3)

    def test_posts_survive_the_loss_of_the_leader_during_a_flood(self):
        self.at_rate(10 * self.capacity, "history")
        posts = self.at_rate(5, "publish", channel="geral", message="oi")
        self.cluster.after(2, self.cluster.leader.kill)
        self.cluster.run(SECONDS + 5)
        self.assert_served(posts, 3.0)
