from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.history import Page, PageQuery
from bulletin.core.board.outcome import StreamKind
from bulletin.core.board.state_machine import Board
from bulletin.core.errors import Code, Refusal
from bulletin.core.server import reads as module
from bulletin.core.server.reads import ANSWERED_MAX, Reads
from bulletin.core.server.steps import Read, Request
from bulletin.core.wire.replies import ChannelNames, Result, UserNames
from bulletin.core.wire.requests import History, ListChannels, ListUsers, Query, ReadLevel
from tests.core.board.scripts import Driver, create, login
from tests.core.server.fakes import Log, at, request

FRESH, LOCAL = ReadLevel.LINEARIZABLE, ReadLevel.LOCAL
PAGE = Page((), more=False)


def history(stream: str, partner: str | None = None, level: ReadLevel = FRESH) -> History:
    kind = StreamKind.CHANNEL if stream.startswith("#") else StreamKind.INBOX
    return History(level, PageQuery(kind, stream, partner, None, None, 50))


class ReadsTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.log = Log()
        board = Board.empty(9, 9)
        Driver(board).entry(login("1", "ana"), login("2", "bia"), create("3", "#geral"))
        self.finished: list[tuple[Request, Result | Refusal]] = []
        self.reads = Reads(self.log, board, self.finished)

    def begin(self, *queries: Query, deadline: float = 3.0) -> None:
        for query in queries:
            self.reads.begin(request(query, deadline=deadline), Read(query))

    def pass_barrier(self, index: int) -> None:
        self.log.barriers[-1](index)

    def results(self) -> list[object]:
        results = [result for _, result in self.finished]
        self.finished.clear()
        return results

    def test_all_reads_of_a_turn_share_a_barrier(self) -> None:
        self.begin(ListUsers(FRESH), ListChannels(FRESH), ListUsers(FRESH, "ana"))
        self.reads.ask()
        self.reads.ask()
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

    def test_later_reads_gather_for_the_next_barrier(self) -> None:
        for _ in range(3):
            self.begin(ListUsers(FRESH))
            self.reads.ask()
        self.assertEqual(len(self.log.barriers), 1)
        self.pass_barrier(1)
        self.reads.ask()
        self.assertEqual(len(self.log.barriers), 2)
        self.reads.advance(1, 1)
        self.assertEqual(len(self.results()), 1)
        self.pass_barrier(1)
        self.reads.advance(1, 1)
        self.assertEqual(len(self.results()), 2)

    def test_a_page_waits_for_the_tables_too(self) -> None:
        """Otherwise it could lack posts of a name that the memory has."""
        self.begin(history("#geral"), history("bia", "ana"))
        self.reads.ask()
        self.pass_barrier(8)
        self.assertEqual(self.reads.advance(10, 9), [])
        self.assertTrue(self.reads.waits_for_tables)
        first, second = self.reads.advance(11, 10)
        self.assertFalse(self.reads.waits_for_tables)
        self.assertEqual((first[1].stream, second[1].partner), ("#geral", "ana"))
        self.reads.page_read(second[0], PAGE)
        self.reads.page_read(second[0], PAGE)
        self.assertEqual(self.results(), [PAGE])
        self.assertEqual(len(self.reads), 1)

    def test_what_does_not_exist(self) -> None:
        self.begin(history("#nada"), history("nada"), history("ana", "nada"), history("Ana"))
        self.reads.ask()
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

    def test_local_reads_wait_for_nothing(self) -> None:
        self.begin(ListUsers(LOCAL), history("#geral", level=LOCAL), history("#nada", level=LOCAL))
        self.assertEqual(len(self.reads.advance(9, 0)), 1)
        self.assertEqual(len(self.results()), 2)
        self.reads.ask()
        self.assertEqual(self.log.barriers, [])

    def test_a_name_that_is_too_new_for_a_local_read_is_looked_up_after_a_barrier(self) -> None:
        self.log.leader = b"leader"
        self.begin(history("#nada", level=LOCAL))
        self.reads.advance(9, 0)
        self.assertEqual((self.results(), self.reads.more), ([], True))
        self.reads.ask()
        self.pass_barrier(10)
        self.reads.advance(9, 0)
        self.assertEqual(self.results(), [])
        self.reads.advance(10, 0)
        self.assertEqual(self.results(), [Refusal(Code.NO_SUCH_CHANNEL, "canal")])

    def test_only_so_many_pages_are_read_at_once(self) -> None:
        self.begin(*[history("#geral", level=LOCAL)] * (ANSWERED_MAX + 2))
        pages = self.reads.advance(0, 0)
        self.assertEqual((len(pages), self.reads.advance(0, 0)), (ANSWERED_MAX, []))
        self.reads.page_read(pages[0][0], PAGE)
        self.assertEqual(len(self.reads.advance(0, 0)), 1)

    def test_a_turn_answers_its_share_of_long_lists(self) -> None:
        self.patch(module, "ANSWERED_MAX", 3)
        self.begin(*[ListUsers(LOCAL)] * 5)
        counts = []
        while not counts or self.reads.more:
            self.reads.advance(0, 0)
            counts.append(len(self.results()))
        self.assertEqual(counts, [3, 2])

    def test_bound(self) -> None:
        self.patch(module, "READS_MAX", 2)
        self.begin(ListUsers(FRESH), ListUsers(FRESH))
        self.begin(ListUsers(FRESH))
        self.assertEqual(self.results(), [Refusal(Code.OVERLOADED)])

    def test_what_is_overdue_is_refused_wherever_it_waits_and_definitely(self) -> None:
        self.begin(ListUsers(FRESH), deadline=1.0)
        self.reads.ask()
        self.pass_barrier(5)
        self.begin(history("#geral"), deadline=1.0)
        self.reads.ask()
        self.pass_barrier(1)
        self.reads.advance(1, 0)
        self.begin(ListUsers(FRESH), deadline=1.0)
        self.reads.ask()
        self.begin(ListUsers(FRESH), deadline=1.0)
        self.begin(ListUsers(FRESH), deadline=2.0)
        self.reads.expire(at(1.0), leaderless=False)
        self.assertEqual(self.results(), [Refusal(Code.TIMED_OUT, definite=True)] * 4)
        self.assertEqual(len(self.reads), 1)

    def test_a_late_barrier_counts_only_for_the_reads_that_asked_for_it(self) -> None:
        self.begin(ListUsers(FRESH), deadline=1.0)
        self.reads.ask()
        self.reads.expire(at(1.0), leaderless=False)
        self.results()
        self.begin(ListUsers(FRESH))
        self.reads.ask()
        first, second = self.log.barriers
        first(1)
        self.reads.advance(1, 1)
        self.assertEqual(self.results(), [])
        second(2)
        self.reads.advance(2, 2)
        self.assertEqual(len(self.results()), 1)

    def test_without_a_leader_for_long_what_waits_for_a_barrier_is_refused(self) -> None:
        self.begin(ListUsers(FRESH))
        self.reads.ask()
        self.begin(ListUsers(FRESH), history("#geral", level=LOCAL))
        self.reads.expire(at(0.1), leaderless=True)
        self.assertEqual(self.results(), [Refusal(Code.NO_LEADER, definite=True)] * 2)
        self.assertEqual(len(self.reads.advance(0, 0)), 1)
