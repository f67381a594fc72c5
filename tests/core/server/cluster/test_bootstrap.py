from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.clocks import Instant
from bulletin.core.errors import Code, Refusal
from bulletin.core.log.membership import BootstrapDocument, Member
from bulletin.core.server.cluster.bootstrap import (
    BOOTSTRAP_POLL_SECONDS,
    NAME_CONFLICT_SECONDS,
    NAME_TAKEN,
    REFUSED,
    REREGISTER_INTERVAL_SECONDS,
    WAITING_NOTICE_SECONDS,
    Bootstrap,
)
from bulletin.core.server.reporting.notices import Notices
from bulletin.core.wire.envelope import Dialect
from bulletin.core.wire.reference import (
    HEARTBEAT_INTERVAL_SECONDS,
    HEARTBEAT_TIMEOUT_SECONDS,
    ClockReply,
    HeartbeatReply,
    HeartbeatRequest,
    ListedServer,
    RankReply,
    RankRequest,
    ReferenceMessage,
    ReferenceReply,
)

ME, OTHER = b"m" * 16, b"o" * 16
ENDPOINT = "tcp://127.0.0.1:5561"


def document(*members: bytes, cluster: bytes = b"k" * 16) -> BootstrapDocument:
    return BootstrapDocument(
        cluster,
        tuple(Member(member, f"s{rank}", ENDPOINT, rank) for rank, member in enumerate(members, 1)),
    )


class BootstrapTests(SynchronousTestCase):
    def make(self, known: BootstrapDocument | None = None) -> None:
        self.time = 10.0
        self.notices = Notices()
        self.bootstrap = Bootstrap("s1", ENDPOINT, ME, 3, known, self.notices)

    def setUp(self) -> None:
        self.make()

    @property
    def now(self) -> Instant:
        return Instant(self.time, 0.0)

    def next_request(self) -> ReferenceMessage | None:
        request = self.bootstrap.tick(self.now)
        self.time += HEARTBEAT_INTERVAL_SECONDS
        return None if request is None else self.bootstrap.wrap(request, 7, 5.0)

    def answer(self, request: ReferenceMessage | None, reply: ReferenceReply | Refusal) -> None:
        assert request is not None
        self.bootstrap.receive(ReferenceMessage(reply, Dialect.SERVICE, 1, 1.0, request.nonce), self.now)

    def test_server_registers_until_it_has_a_rank_and_then_sends_heartbeats(self) -> None:
        first, second = self.next_request(), self.next_request()
        assert first is not None
        self.assertEqual(first.body, RankRequest("s1", ENDPOINT, ME, None, 3))
        self.answer(second, RankReply(2, None))
        third = self.next_request()
        assert third is not None
        self.assertEqual(third.body, HeartbeatRequest("s1", ME, None))
        self.assertEqual(self.bootstrap.rank, 2)

    def test_requests_to_the_reference_are_rate_limited(self) -> None:
        self.assertIsNotNone(self.bootstrap.tick(self.now))
        self.time += BOOTSTRAP_POLL_SECONDS / 2
        self.assertIsNone(self.bootstrap.tick(self.now))

    def test_server_registers_again_if_the_reference_does_not_know_it(self) -> None:
        self.answer(self.next_request(), RankReply(1, None))
        self.answer(self.next_request(), HeartbeatReply(False, None))
        request = self.next_request()
        assert request is not None
        self.assertIsInstance(request.body, RankRequest)

    def test_server_registers_immediately_after_a_reference_restart_but_does_not_flood_it(
        self,
    ) -> None:
        self.make(document(ME, OTHER))
        self.answer(self.next_request(), RankReply(1, None))
        self.answer(self.next_request(), HeartbeatReply(True, None))
        request = self.bootstrap.wrap(self.bootstrap.tick(self.now), 7, 5.0)  # type: ignore[arg-type]
        self.answer(request, HeartbeatReply(False, None))
        request = self.bootstrap.wrap(self.bootstrap.tick(self.now), 7, 5.0)  # type: ignore[arg-type]
        self.assertIsInstance(request.body, RankRequest)
        self.answer(request, RankReply(1, None))
        request = self.bootstrap.wrap(self.bootstrap.tick(self.now), 7, 5.0)  # type: ignore[arg-type]
        self.assertIsInstance(request.body, HeartbeatRequest)
        self.answer(request, HeartbeatReply(False, None))
        self.assertIsNone(self.bootstrap.tick(self.now))

    def test_server_keeps_reregistering_while_the_reference_lists_its_id_at_another_address(self) -> None:
        """A server running on a copy of the data directory causes this. Peers would keep connecting to the copy."""
        self.make(document(ME, OTHER))

        def listed(endpoint: str) -> HeartbeatReply:
            return HeartbeatReply(
                True, None, (ListedServer("s1", 1, endpoint, ME), ListedServer("s2", 2, "tcp://o:1", OTHER))
            )

        self.answer(self.next_request(), RankReply(1, None))
        self.answer(self.next_request(), listed(ENDPOINT))
        self.answer(self.next_request(), listed("tcp://copy:1"))
        request = self.next_request()
        assert request is not None
        self.assertEqual(request.body, RankRequest("s1", ENDPOINT, ME, document(ME, OTHER).encode(), 3))
        self.answer(request, RankReply(1, None))
        (notice,) = self.notices.drain()
        for name in ("s1", "tcp://copy:1", ENDPOINT):
            self.assertIn(name, notice.text)
        registered_again = []
        for _ in range(int(2 * REREGISTER_INTERVAL_SECONDS / HEARTBEAT_INTERVAL_SECONDS)):
            request = self.next_request()
            assert request is not None
            if isinstance(request.body, RankRequest):
                registered_again.append(self.time)
                self.answer(request, RankReply(1, None))
            else:
                self.answer(request, listed("tcp://copy:1"))
        self.assertEqual(len(registered_again), 2)

    def test_bootstrap_document_is_accepted_only_once(self) -> None:
        expected = document(OTHER, ME)
        self.answer(self.next_request(), RankReply(1, None))
        self.assertIsNone(self.bootstrap.pop_document())
        self.answer(self.next_request(), HeartbeatReply(True, expected.encode()))
        self.assertEqual(self.bootstrap.pop_document(), expected)
        self.answer(self.next_request(), HeartbeatReply(True, expected.encode()))
        self.assertIsNone(self.bootstrap.pop_document())
        self.bootstrap.mark_stored(expected)
        self.answer(self.next_request(), HeartbeatReply(True, document(ME, cluster=b"z" * 16).encode()))
        self.assertIsNone(self.bootstrap.pop_document())
        self.assertEqual(self.bootstrap.document, expected)

    def test_server_accepts_an_initial_cluster_configuration_that_does_not_list_it_as_a_member(self) -> None:
        self.bootstrap = Bootstrap("s9", ENDPOINT, ME, 3, None, self.notices)
        for _ in range(3):
            self.answer(self.next_request(), RankReply(1, document(OTHER).encode()))
        self.assertEqual(self.bootstrap.pop_document(), document(OTHER))
        self.assertEqual(self.notices.drain(), ())

    def test_server_without_data_joins_but_logs_a_warning_if_a_voter_already_has_its_name(self) -> None:
        self.answer(self.next_request(), RankReply(1, document(OTHER).encode()))
        self.assertEqual(self.bootstrap.pop_document(), document(OTHER))
        self.assertEqual([notice.urgent for notice in self.notices.drain()], [True])

    def test_corrupt_bootstrap_document_is_rejected(self) -> None:
        self.answer(self.next_request(), RankReply(1, b"\x93abc"))
        self.assertIsNone(self.bootstrap.pop_document())
        self.assertEqual(len(self.notices.drain()), 1)

    def test_replies_with_an_unknown_nonce_are_dropped(self) -> None:
        request = self.next_request()
        assert request is not None
        reply = RankReply(1, document(ME).encode())
        for nonce in (None, 0, -1, 2, 10**9):
            self.bootstrap.receive(ReferenceMessage(reply, Dialect.SERVICE, 1, 1.0, nonce), self.now)
        self.assertIsNone(self.bootstrap.pop_document())
        self.assertFalse(self.bootstrap.is_reference_up(self.now))

    def test_duplicate_name_is_reported_until_the_reference_recognizes_the_server(self) -> None:
        begin = self.time
        while self.time - begin < NAME_CONFLICT_SECONDS:
            self.assertIsNone(self.bootstrap.refusal)
            self.answer(self.next_request(), RankReply(2, None))
            self.answer(self.next_request(), HeartbeatReply(known=False, document=None))
        self.answer(self.next_request(), RankReply(2, None))
        self.answer(self.next_request(), HeartbeatReply(known=False, document=None))
        self.assertEqual(self.bootstrap.refusal, NAME_TAKEN)
        self.answer(self.next_request(), RankReply(2, None))
        self.answer(self.next_request(), HeartbeatReply(known=True, document=None))
        self.assertIsNone(self.bootstrap.refusal)

    def test_server_retries_registration_if_the_reference_refuses_it_or_sends_the_wrong_reply_type(
        self,
    ) -> None:
        self.answer(self.next_request(), Refusal(Code.INVALID_FIELD, "user"))
        self.assertIn("campo_invalido", self.notices.drain()[0].text)
        self.assertEqual(self.bootstrap.refusal, REFUSED)
        self.answer(self.next_request(), ClockReply(5.0))
        request = self.next_request()
        assert request is not None
        self.assertIsInstance(request.body, RankRequest)

    def test_server_with_data_registers_with_its_own_boards_configuration_and_rejects_any_other(self) -> None:
        expected = document(ME, OTHER)
        self.make(expected)
        request = self.next_request()
        assert request is not None
        self.assertEqual(request.body, RankRequest("s1", ENDPOINT, ME, expected.encode(), 3))
        self.answer(request, RankReply(1, expected.encode()))
        self.assertEqual(self.notices.drain(), ())
        self.answer(self.next_request(), HeartbeatReply(True, document(ME, cluster=b"z" * 16).encode()))
        self.assertIsNone(self.bootstrap.pop_document())
        (notice,) = self.notices.drain()
        self.assertTrue(notice.urgent)
        request = self.next_request()
        assert request is not None
        self.assertEqual(request.body, HeartbeatRequest("s1", ME, expected.cluster))

    def test_empty_server_logs_what_it_is_waiting_for(self) -> None:
        self.next_request()
        self.assertEqual(self.notices.drain(), ())
        self.time += WAITING_NOTICE_SECONDS
        request = self.next_request()
        self.assertIn("--reference", self.notices.drain()[0].text)
        self.answer(request, RankReply(1, None))
        self.time += 20
        self.answer(request, RankReply(1, None))
        self.next_request()
        self.assertIn("3 servers", self.notices.drain()[0].text)

    def test_reference_counts_as_down_after_the_heartbeat_timeout(self) -> None:
        self.answer(self.next_request(), RankReply(1, None))
        self.assertTrue(self.bootstrap.is_reference_up(self.now))
        self.time += HEARTBEAT_TIMEOUT_SECONDS
        self.assertFalse(self.bootstrap.is_reference_up(self.now))
