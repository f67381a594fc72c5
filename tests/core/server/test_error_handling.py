"""Tests of how a server handles malformed messages, unexpected exceptions and disk failures."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.server.server import INTERNAL_ERROR
from bulletin.core.store.errors import StoreError
from bulletin.core.wire.broker import TO_BROKER, Replies
from tests.support.memory_cluster import MemoryCluster


class InputTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.cluster = MemoryCluster(3, size=1)
        self.cluster.form()
        (self.server,) = self.cluster.servers
        self.core = self.server.core
        self.reports: list[str] = []
        self.patch(self.server, "log_malformed", self.reports.append)

    def test_malformed_messages_are_counted_and_dropped(self) -> None:
        before = self.server.replica.applied
        for parts in (
            [],
            [b""],
            [b"\xc1"],
            [b"a", b"b"],
            [TO_BROKER.encode(Replies((), 1, 1.0))],
        ):
            self.core.from_broker(0, parts)
        for parts in ([], [b""], [b"{}"], [b"a", b"b"]):
            self.core.from_peer(parts)
            self.core.from_reference(parts)
        self.core.report_unexpected_message([b"hello"])
        self.assertEqual(self.core.counters.malformed, {"brokers": 5, "peers": 5, "reference": 4})
        self.assertEqual(len(self.reports), 14)
        self.cluster.run(0.5)
        self.assertEqual(self.server.replica.applied, before)

    def check_exception_stops_server(self, owner: object, name: str) -> None:
        """Make a method raise, and check that the server stops without answering."""

        def broken(*_arguments: object) -> None:
            raise AssertionError("an invariant")

        reasons: list[str] = []
        self.patch(self.server, "log_exception", lambda: reasons.append("broken"))
        self.patch(owner, name, broken)
        call = self.cluster.send("login", user="ana")
        self.cluster.run(1.0)
        self.assertEqual((reasons, self.server.fatal), (["broken"], INTERNAL_ERROR))
        self.assertIsNone(call.answered_at)
        self.assertTrue(self.core.is_stopped)

    def test_exception_in_an_input_handler_stops_the_server(self) -> None:
        self.check_exception_stops_server(self.core.router, "accept")

    def test_exception_in_a_reactor_turn_stops_the_server(self) -> None:
        self.check_exception_stops_server(self.core, "_turn")

    def test_disk_failure_stops_the_server_before_its_next_reactor_turn(self) -> None:
        call = self.cluster.send("login", user="ana")
        self.core.disk_failed(StoreError("The disk is gone."))
        self.core.disk_failed(StoreError("Again."))
        self.cluster.run(1.0)
        self.assertEqual(self.server.fatal, "The disk is gone.")
        self.assertIsNone(call.answered_at)
