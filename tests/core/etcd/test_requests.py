"""Questions to etcd: one member at a time, and what comes of them."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.etcd.keys import TXN, WATCH, Keys
from bulletin.core.etcd.requests import PATIENCE, PATIENCE_MAX, Line, Unanswered


class LineTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.line = Line(Keys("board"), 0)
        self.came: list[object] = []
        self.line.tick(10)

    def ask(self) -> None:
        self.line.run(self.wait(TXN))

    async def wait(self, path: str) -> None:
        """Ask, and note the answers, or the lack of one."""
        ask = self.line.ask(path, {})
        try:
            self.came.append(await ask)
            while path == WATCH:
                self.came.append(await ask)
        except Unanswered as error:
            self.came.append(type(error))

    def test_an_answer(self) -> None:
        self.ask()
        (ask,) = self.line.take()
        self.line.answered(ask, {"good": 1}, 10.1)
        self.line.answered(ask, {"good": 2}, 10.2)
        self.assertEqual(self.came, [{"good": 1}])
        self.assertEqual(self.line.heard_at, 10.1)

    def test_a_member_that_does_not_answer(self) -> None:
        """All that it was asked is lost, the watch, too; its late answers count for nothing."""
        self.ask()
        self.line.run(self.wait(WATCH))
        first, watch = self.line.take()
        self.line.tick(10 + PATIENCE)
        self.assertEqual(self.came, [Unanswered, Unanswered])
        self.line.tick(20)
        self.ask()
        (second,) = self.line.take()
        self.assertEqual(second.place, first.place + 1)
        for late in (first, watch):
            self.line.answered(late, {"late": 1}, 20)
        self.assertEqual(len(self.came), 2)

    def test_errors(self) -> None:
        """One that another member may do better costs the member its place; the others don't."""
        for code, place in ((14, 1), (8, 1), (5, 1)):
            self.ask()
            (ask,) = self.line.take()
            self.line.answered(ask, {"error": "x", "message": f"code {code}", "code": code}, 11)
            self.assertTrue(issubclass(self.came.pop(), Unanswered))
            self.assertEqual(self.line.trouble, f"code {code}")
            self.line.tick(30)
            self.ask()
            (ask,) = self.line.take()
            self.assertEqual(ask.place, place)
            self.line.answered(ask, {}, 30)
            self.came.pop()

    def test_an_error_says_nothing_of_how_slow_etcd_is(self) -> None:
        """The next member may be dead, and is given up as soon as the first one."""
        for _ in range(3):
            self.ask()
            (ask,) = self.line.take()
            self.line.answered(ask, {"error": "x", "message": "leader changed", "code": 14}, 11)
            self.line.tick(12)
        self.came.clear()
        self.ask()
        self.line.tick(12 + PATIENCE)
        self.assertEqual(self.came, [Unanswered])

    def test_a_busy_etcd_gets_more_time(self) -> None:
        """Else each question would be given up before its answer comes, and the next member asked in vain."""
        now = 10.0
        answered = 0
        for _ in range(8):
            self.ask()
            (ask,) = self.line.take()
            begun = now
            while self.line._out and now < begun + 3.0:
                now += 0.05
                self.line.tick(now)
            if self.line._out:
                self.line.answered(ask, {}, now)
                answered += 1
            now += 1.0
            self.line.tick(now)
        self.assertEqual(answered, 6)
        self.assertLessEqual(self.line._patience, PATIENCE_MAX)
