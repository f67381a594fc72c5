from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.model import StreamKind
from bulletin.core.board.reading.history import HistoryPage, PageQuery
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.errors import Code, Refusal
from bulletin.core.operations.basics import History, ListChannels, ListUsers
from bulletin.core.operations.replies import ChannelNames, Result, UserNames
from bulletin.core.operations.table import Query, ReadLevel
from bulletin.core.server.reading import reads as module
from bulletin.core.server.reading.reads import READ_BATCH_MAX, Reads
from bulletin.core.server.reading.unwritten import UnwrittenOutcomes
from bulletin.core.server.request_steps import Read, Request
from tests.core.board.command_builders import Driver, create, login
from tests.core.server.fakes import FakeLog, at, request

FRESH, LOCAL = ReadLevel.LINEARIZABLE, ReadLevel.LOCAL
PAGE = HistoryPage((), more=False)


def history(stream: str, partner: str | None = None, level: ReadLevel = FRESH) -> History:
    kind = StreamKind.CHANNEL if stream.startswith("#") else StreamKind.INBOX
    return History(level, PageQuery(kind, stream, partner, None, None, 50))


class ReadsTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.log = FakeLog()
        board = StateMachine.empty(9, 9)
        Driver(board).apply_entry(login("1", "ana"), login("2", "bia"), create("3", "#geral"))
        self.finished: list[tuple[Request, Result | Refusal]] = []
        self.reads = Reads(self.log, board, UnwrittenOutcomes(board), self.finished)

    def begin(self, *queries: Query, deadline: float = 3.0) -> None:
        for query in queries:
            self.reads.begin(request(query, deadline=deadline), Read(query))

    def pass_barrier(self, index: int) -> None:
        self.log.barriers[-1](index)

    def results(self) -> list[object]:
        results = [result for _, result in self.finished]
        self.finished.clear()
        return results

    def test_all_reads_of_a_reactor_turn_share_a_read_barrier(self) -> None:
        self.begin(ListUsers(FRESH), ListChannels(FRESH), ListUsers(FRESH, "ana"))
        self.reads.request_barrier()
        self.reads.request_barrier()
        self.assertEqual(len(self.log.barriers), 1)
        self.reads.advance(9, 0)
        self.assertEqual(self.results(), [], "the barrier has not passed")
        self.pass_barrier(10)
        self.reads.advance(9, 0)
        self.assertEqual(self.results(), [], "this server has not come so far")
        self.reads.advance(10, 0)
        self.assertEqual(
            self.results(),
            [
                UserNames(("ana", "bia"), False),
                ChannelNames(("#geral",), False, (0,)),
                UserNames(("bia",), False),
            ],
        )
        self.assertEqual(len(self.reads), 0)

    def test_reads_that_arrive_while_a_read_barrier_is_pending_share_the_next_barrier(self) -> None:
        for _ in range(3):
            self.begin(ListUsers(FRESH))
            self.reads.request_barrier()
        self.assertEqual(len(self.log.barriers), 1)
        self.pass_barrier(1)
        self.reads.request_barrier()
        self.assertEqual(len(self.log.barriers), 2)
        self.reads.advance(1, 1)
        self.assertEqual(len(self.results()), 1)
        self.pass_barrier(1)
        self.reads.advance(1, 1)
        self.assertEqual(len(self.results()), 2)

    def test_history_read_waits_until_the_applied_entries_are_written_to_the_database(self) -> None:
        """Otherwise the page could lack posts of a stream that is known in memory."""
        self.begin(history("#geral"), history("bia", "ana"))
        self.reads.request_barrier()
        self.pass_barrier(8)
        self.assertEqual(self.reads.advance(10, 9), [])
        self.assertTrue(self.reads.waits_for_tables)
        (first,) = self.reads.advance(11, 10)
        self.assertFalse(self.reads.waits_for_tables)
        self.reads.page_read(first[0], PAGE)
        (second,) = self.reads.advance(11, 10)
        self.assertEqual((first[1].stream, second[1].partner), ("#geral", "ana"))
        self.reads.page_read(first[0], PAGE)
        self.assertEqual(self.results(), [PAGE])
        self.assertEqual(len(self.reads), 1)

    def test_unknown_stream_is_refused_only_after_the_read_barrier(self) -> None:
        self.begin(history("#nada"), history("nada"), history("ana", "nada"), history("Ana"))
        self.reads.request_barrier()
        self.assertEqual(self.results(), [], "it may exist by then")
        self.pass_barrier(1)
        self.reads.advance(1, 1)
        self.assertEqual(
            self.results(),
            [
                Refusal(Code.NO_SUCH_CHANNEL, "canal"),
                Refusal(Code.NO_SUCH_USER, "user"),
                Refusal(Code.NO_SUCH_USER, "com"),
                Refusal(Code.NO_SUCH_USER, "user", similar="ana"),
            ],
        )

    def test_local_reads_need_no_read_barrier(self) -> None:
        self.begin(ListUsers(LOCAL), history("#geral", level=LOCAL), history("#nada", level=LOCAL))
        self.assertEqual(len(self.reads.advance(9, 0)), 1)
        self.assertEqual(len(self.results()), 2)
        self.reads.request_barrier()
        self.assertEqual(self.log.barriers, [])

    def test_local_read_of_an_unknown_channel_waits_for_a_read_barrier_before_it_is_refused(self) -> None:
        self.log.leader = b"leader"
        self.begin(history("#nada", level=LOCAL))
        self.reads.advance(9, 0)
        self.assertEqual((self.results(), self.reads.needs_turn), ([], True))
        self.reads.request_barrier()
        self.pass_barrier(10)
        self.reads.advance(9, 0)
        self.assertEqual(self.results(), [])
        self.reads.advance(10, 0)
        self.assertEqual(self.results(), [Refusal(Code.NO_SUCH_CHANNEL, "canal")])

    def test_thread_that_runs_out_of_reads_gets_more_at_a_time_up_to_read_batch_max(self) -> None:
        self.begin(*[history("#geral", level=LOCAL)] * 100)
        counts = []
        for _ in range(7):
            pages = self.reads.advance(0, 0)
            self.assertEqual(self.reads.advance(0, 0), [])
            counts.append(len(pages))
            for reading, _ in pages:
                self.reads.page_read(reading, PAGE)
        self.assertEqual(counts, [1, 2, 4, 8, *[READ_BATCH_MAX] * 3])

    def test_thread_with_slow_reads_gets_only_one_more_in_advance(self) -> None:
        self.begin(*[history("#geral", level=LOCAL)] * 100)
        for _ in range(4):
            for reading, _ in self.reads.advance(0, 0):
                self.reads.page_read(reading, PAGE)
        running = self.reads.advance(0, 0)
        self.assertEqual(len(running), READ_BATCH_MAX)
        for _ in range(2 * READ_BATCH_MAX):
            self.reads.page_read(running.pop(0)[0], PAGE)
            running += self.reads.advance(0, 0)
            self.reads.expire(at(0.0), leaderless=False)
            self.begin(*[history("#geral", level=LOCAL)] * 10)
        self.assertLessEqual(len(running), 2)

    def test_at_most_read_batch_max_list_requests_are_answered_per_reactor_turn(self) -> None:
        self.patch(module, "READ_BATCH_MAX", 3)
        self.begin(*[ListUsers(LOCAL)] * 5)
        counts = []
        while not counts or self.reads.needs_turn:
            self.reads.advance(0, 0)
            counts.append(len(self.results()))
        self.assertEqual(counts, [3, 2])

    def test_read_is_refused_as_overloaded_if_the_maximum_number_of_reads_is_pending(self) -> None:
        self.patch(module, "READS_MAX", 2)
        self.begin(ListUsers(FRESH), ListUsers(FRESH))
        self.begin(ListUsers(FRESH))
        self.assertEqual(self.results(), [Refusal(Code.OVERLOADED)])

    def test_read_is_refused_as_timed_out_at_its_deadline_whatever_it_was_waiting_for(self) -> None:
        self.begin(ListUsers(FRESH), deadline=1.0)
        self.reads.request_barrier()
        self.pass_barrier(5)
        self.begin(history("#geral"), deadline=1.0)
        self.reads.request_barrier()
        self.pass_barrier(1)
        self.reads.advance(1, 0)
        self.begin(ListUsers(FRESH), deadline=1.0)
        self.reads.request_barrier()
        self.begin(ListUsers(FRESH), deadline=1.0)
        self.begin(ListUsers(FRESH), deadline=2.0)
        self.reads.expire(at(1.0), leaderless=False)
        self.assertEqual(self.results(), [Refusal(Code.TIMED_OUT, definite=True)] * 4)
        self.assertEqual(len(self.reads), 1)

    def test_later_read_waits_for_its_own_read_barrier_and_not_for_that_of_a_timed_out_read(self) -> None:
        self.begin(ListUsers(FRESH), deadline=1.0)
        self.reads.request_barrier()
        self.reads.expire(at(1.0), leaderless=False)
        self.results()
        self.begin(ListUsers(FRESH))
        self.reads.request_barrier()
        first, second = self.log.barriers
        first(1)
        self.reads.advance(1, 1)
        self.assertEqual(self.results(), [])
        second(2)
        self.reads.advance(2, 2)
        self.assertEqual(len(self.results()), 1)

    def test_reads_that_need_a_read_barrier_are_refused_after_a_long_time_without_a_leader(self) -> None:
        self.begin(ListUsers(FRESH))
        self.reads.request_barrier()
        self.begin(ListUsers(FRESH), history("#geral", level=LOCAL))
        self.reads.expire(at(0.1), leaderless=True)
        self.assertEqual(self.results(), [Refusal(Code.NO_LEADER, definite=True)] * 2)
        self.assertEqual(len(self.reads.advance(0, 0)), 1)
