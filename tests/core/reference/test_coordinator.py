from random import Random

import attrs
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core import codec
from bulletin.core.errors import Code, Reason
from bulletin.core.levels import NEWEST_LEVEL
from bulletin.core.log.membership import BootstrapDocument, Membership
from bulletin.core.reference import coordinator
from bulletin.core.reference.registration import NAMES_MAX, ReferenceRecord
from bulletin.core.wire.envelope import Dialect, Encoding
from bulletin.core.wire.reference import (
    ClockRequest,
    ClocksRequest,
    HeartbeatReply,
    HeartbeatRequest,
    ListedServer,
    ListReply,
    ListRequest,
    LogState,
    MemberRow,
    MembersRequest,
    RankReply,
    RankRequest,
    ReferenceMessage,
    ServerHealth,
    encode,
)
from tests.core.reference.coordinator_case import CoordinatorCase, document_of, endpoint, member_id


class RankTests(CoordinatorCase):
    def test_ranks_survive_a_restart(self):
        self.assertEqual([self.rank(name).rank for name in ("a", "b", "a")], [1, 2, 1])
        self.start()
        self.assertEqual([self.rank(name).rank for name in ("b", "c", "a")], [2, 3, 1])

    def test_third_party_server_can_register_with_only_a_name(self):
        self.assertEqual(self.ask(RankRequest("old", "", None, None, None)), RankReply(1, None))
        self.assertEqual(self.ask(HeartbeatRequest("old", None, None)), HeartbeatReply(True, None))
        self.assertEqual(self.ask(ListRequest()), ListReply((ListedServer("old", 1, ""),)))

    def test_new_server_name_is_refused_once_the_maximum_number_of_names_is_registered(self):
        self.disk = ReferenceRecord(tuple((str(number), number) for number in range(1, NAMES_MAX + 1)))
        self.start()
        self.assertIs(self.rank("one more").code, Code.FULL)
        self.assertEqual(self.rank("7").rank, 7)


class ListTests(CoordinatorCase):
    def test_live_servers_are_listed_by_rank_with_their_endpoints(self):
        self.rank("b")
        self.rank("a")
        self.assertEqual(
            self.ask(ListRequest()).servers,
            (ListedServer("b", 1, endpoint("b")), ListedServer("a", 2, endpoint("a"))),
        )

    def test_server_is_unlisted_after_three_silent_seconds_and_keeps_its_rank_when_it_returns(self):
        self.register_and_heartbeat("a", "b")
        self.advance(2)
        self.heartbeat("b")
        self.advance(1)
        self.assertEqual(self.listed(), [("b", 2)])
        self.log_messages.clear()
        self.assertTrue(self.heartbeat("a").known)
        self.advance(0.5)
        self.assertEqual(self.listed(), [("a", 1), ("b", 2)])
        self.assertEqual(len(self.log_messages), 1)

    def test_restarted_reference_asks_servers_to_register_again(self):
        self.register_and_heartbeat("a")
        self.start()
        self.assertFalse(self.heartbeat("a").known)
        self.assertEqual(self.rank("a").rank, 1)
        self.assertTrue(self.heartbeat("a").known)


class BootstrapTests(CoordinatorCase):
    def test_cluster_is_bootstrapped_once_the_expected_servers_are_live(self):
        self.register_and_heartbeat("a", "b")
        self.assertIsNone(self.stored_document())
        self.assertIn("a, b", self.coordinator.status().waiting)
        self.rank("c")
        self.assertIsNone(self.stored_document(), "a server counts from its first heartbeat")
        reply = self.heartbeat("c")
        self.assertEqual(reply.document, self.disk.document)
        expected = attrs.evolve(document_of("a", "b", "c"), level=NEWEST_LEVEL)
        self.assertEqual(attrs.evolve(self.stored_document(), cluster=b"C" * 16), expected)
        self.assertIsNone(self.coordinator.status().waiting)

    def test_all_servers_get_the_same_bootstrap_document(self):
        self.register_and_heartbeat("a", "b", "c")
        documents = {self.heartbeat(name).document for name in "abc"} | {
            self.rank(name).document for name in "abcz"
        }
        self.assertEqual(documents, {self.disk.document})

    def test_restarted_reference_does_not_bootstrap_a_second_cluster(self):
        self.register_and_heartbeat("a", "b", "c")
        first = self.stored_document()
        self.start()
        self.register_and_heartbeat("d", "e", "f")
        self.advance(1)
        self.assertEqual(self.stored_document(), first)
        self.assertEqual(self.heartbeat("d").document, self.disk.document)

    def test_members_are_sorted_by_rank_not_by_arrival(self):
        self.rank("b")
        self.rank("a")
        self.rank("c")
        for name in "cab":
            self.heartbeat(name)
        self.assertEqual([member.name for member in self.stored_document().members], ["b", "a", "c"])

    def test_server_that_stopped_sending_heartbeats_does_not_count_towards_forming_the_cluster(self):
        self.register_and_heartbeat("a")
        self.advance(3)
        self.register_and_heartbeat("b", "c")
        self.assertIsNone(self.stored_document())
        self.heartbeat("a")
        self.assertIsNotNone(self.stored_document())

    def test_bootstrap_waits_while_servers_disagree_on_the_expected_size(self):
        self.register_and_heartbeat("a", "b")
        self.register_and_heartbeat("c", expect=5)
        self.assertIsNone(self.stored_document())
        self.assertIn("a 3, b 3, c 5", self.log_messages[-1])
        self.register_and_heartbeat("c", expect=3)
        self.assertIsNotNone(self.stored_document())

    def test_surplus_servers_are_left_out_of_the_initial_membership(self):
        # All servers register before any sends a heartbeat, as after a restart of the reference.
        for name in "abcd":
            self.rank(name, expect=2)
        for name in "dcba":
            self.heartbeat(name)
        self.assertEqual([member.name for member in self.stored_document().members], ["c", "d"])
        self.advance(1)
        self.assertEqual(len(self.stored_document().members), 2)

    def test_before_bootstrap_a_server_with_a_new_disk_replaces_its_old_registration(self):
        self.register_and_heartbeat("a", "b")
        self.register_and_heartbeat("a", disk=2)
        self.assertFalse(self.heartbeat("a", disk=1).known)
        self.register_and_heartbeat("c")
        self.assertEqual(self.stored_document().members[0].id, member_id("a", 2))

    def test_after_bootstrap_a_server_with_a_new_disk_does_not_replace_the_original_member(self):
        self.register_and_heartbeat("a", "b", "c")
        before = self.stored_document()
        reply = self.rank("a", disk=2)
        self.assertEqual((reply.rank, reply.document), (1, self.disk.document))
        self.assertEqual(self.stored_document(), before)
        # The original member is still the registered one.
        self.assertTrue(self.heartbeat("a", disk=1).known)
        self.assertFalse(self.heartbeat("a", disk=2).known)

    def test_cluster_is_not_formed_while_two_servers_share_a_member_id_or_endpoint(self):
        self.register_and_heartbeat("a", "b")
        self.ask(RankRequest("c", endpoint("c"), member_id("a"), None, 3))
        self.ask(HeartbeatRequest("c", member_id("a"), None))
        self.assertIsNone(self.stored_document())
        self.assertNotIn("--advertise", self.coordinator.status().waiting)
        self.ask(RankRequest("c", endpoint("a"), member_id("c"), None, 3))
        self.heartbeat("c")
        self.assertIsNone(self.stored_document())
        self.assertIn("--advertise", self.coordinator.status().waiting)
        self.register_and_heartbeat("c")
        self.assertIsNotNone(self.stored_document())

    def test_server_without_an_endpoint_blocks_bootstrap(self):
        self.register_and_heartbeat("a", "b")
        self.ask(RankRequest("c", "", member_id("c"), None, 3))
        self.heartbeat("c")
        self.assertIsNone(self.stored_document())

    def test_servers_registered_without_a_member_id_do_not_count_towards_forming_the_cluster(self):
        for name in "abc":
            self.ask(RankRequest(name, endpoint(name), None, None, 3))
            self.ask(HeartbeatRequest(name, None, None))
        self.assertIsNone(self.stored_document())

    def test_server_without_a_member_id_cannot_change_the_endpoint_of_a_registered_name(self):
        self.register_and_heartbeat("a")
        self.assertEqual(
            self.ask(RankRequest("a", "tcp://elsewhere:1", None, None, None)), RankReply(1, None)
        )
        self.assertTrue(self.heartbeat("a").known)
        self.assertEqual(self.ask(ListRequest()).servers[0].endpoint, endpoint("a"))


class LostDiskTests(CoordinatorCase):
    """Tests for a reference that has lost its disk while the servers still have their data."""

    def setUp(self):
        super().setUp()
        self.document = document_of("x", "y", "z")

    def test_heartbeat_from_an_existing_cluster_prevents_forming_a_new_one_even_after_a_restart(self):
        self.assertFalse(self.heartbeat("x", cluster=self.document.cluster).known)
        self.start()
        self.register_and_heartbeat("a", "b", "c")
        self.assertIsNone(self.stored_document())
        self.assertEqual(self.disk.cluster, self.document.cluster)
        self.assertIsNotNone(self.coordinator.status().waiting)
        self.rank("x", document=self.document.encode())
        self.assertIsNone(self.coordinator.status().waiting)

    def test_bootstrap_document_is_adopted_with_its_ranks(self):
        self.register_and_heartbeat("a", "b")
        self.assertEqual(self.rank("z", document=self.document.encode()), RankReply(3, None))
        self.assertEqual(self.stored_document(), self.document)
        # Server a had rank 1, which the document assigns to x.
        self.assertFalse(self.heartbeat("a").known)
        self.assertEqual(self.rank("a").rank, 4)
        self.assertEqual(self.rank("x").rank, 1)
        self.assertTrue(self.heartbeat("z", cluster=self.document.cluster).known)

    def test_server_ranks_stay_unique_when_a_bootstrap_document_overrides_those_already_assigned(self):
        """Names whose ranks don't collide with the document's keep them."""
        for names in ("", "yabc", "abcdzyx", "zyxa"):
            self.disk = ReferenceRecord()
            self.start()
            before = {name: self.rank(name).rank for name in names}
            self.rank("x", document=self.document.encode())
            after = dict(self.disk.ranks)
            self.assertEqual({name: after[name] for name in "xyz"}, {"x": 1, "y": 2, "z": 3})
            self.assertEqual((len({*after.values()}), {*after}), (len(after), {*names, *"xyz"}))
            kept = {name: rank for name, rank in before.items() if name not in "xyz" and rank > 3}
            self.assertEqual(kept, {name: after[name] for name in kept})

    def test_server_without_data_receives_the_bootstrap_document_that_another_server_registered_with(self):
        self.rank("z", document=self.document.encode())
        self.assertEqual(self.rank("y").document, self.document.encode())

    def test_server_of_another_cluster_is_refused(self):
        self.rank("x", document=self.document.encode())
        foreign = document_of("x", cluster=b"D" * 16)
        refusal = (Code.INVALID_FIELD, "cluster", Reason.UNKNOWN_VALUE)
        self.assertEqual(self.refusal_of(RankRequest("x", "", member_id("x"), foreign.encode(), 3)), refusal)
        self.assertEqual(self.refusal_of(HeartbeatRequest("x", member_id("x"), foreign.cluster)), refusal)
        self.assertEqual(self.stored_document(), self.document)
        self.assertEqual(len([message for message in self.log_messages if "refused" in message]), 1)

    def test_registration_is_refused_if_its_bootstrap_document_differs_from_the_clusters_stored_one(self):
        self.rank("x", document=self.document.encode())
        other = document_of("x", "y").encode()
        self.assertEqual(
            self.refusal_of(RankRequest("x", "", member_id("x"), other, 3)),
            (Code.INVALID_FIELD, "documento", Reason.UNKNOWN_VALUE),
        )

    def test_invalid_bootstrap_document_is_refused(self):
        members = self.document.members
        for data in (
            b"junk",
            attrs.evolve(self.document, members=tuple(attrs.evolve(m, rank=1) for m in members)).encode(),
            attrs.evolve(self.document, members=(attrs.evolve(members[0], rank=-1),)).encode(),
            attrs.evolve(self.document, members=(attrs.evolve(members[0], endpoint="e" * 300),)).encode(),
        ):
            self.assertEqual(
                self.refusal_of(RankRequest("x", "", member_id("x"), data, 3)),
                (Code.INVALID_FIELD, "documento", Reason.NOT_DECODABLE),
            )
        self.assertEqual(self.disk, ReferenceRecord())


class LamportTests(CoordinatorCase):
    def test_reference_accepts_a_huge_lamport_clock_jump_only_from_a_server_of_its_cluster(self):
        """The cluster may have run for a long time while the reference was down."""
        document = document_of("x", "y").encode()
        self.send(RankRequest("x", endpoint("x"), member_id("x"), document, 2), clock=7)
        self.send(ListRequest(), clock=2**40)
        self.send(HeartbeatRequest("z", member_id("z"), None), clock=2**40)
        self.assertLess(self.clock.value, 2**20)
        self.send(HeartbeatRequest("x", member_id("x"), b"C" * 16), clock=2**40)
        self.assertGreater(self.clock.value, 2**40)


class AddressChangeTests(CoordinatorCase):
    """Tests for members that come back with a different endpoint."""

    def setUp(self):
        super().setUp()
        self.document = document_of("x", "y")
        self.register("x", endpoint("x"))

    def register(self, name, address, disk=1):
        return self.ask(RankRequest(name, address, member_id(name, disk), self.document.encode(), 2))

    def endpoints(self):
        """Return the endpoints that member x receives in reply to a heartbeat."""
        return {server.name: server.endpoint for server in self.heartbeat_of_x().members}

    def heartbeat_of_x(self):
        return self.heartbeat("x", cluster=self.document.cluster)

    def test_heartbeat_reply_has_the_current_endpoint_of_each_member(self):
        self.register("y", endpoint("y"))
        self.assertEqual(
            self.heartbeat_of_x().members,
            tuple(
                ListedServer(name, rank, endpoint(name), member_id(name)) for rank, name in enumerate("xy", 1)
            ),
        )
        self.register("y", "tcp://elsewhere:7")
        self.assertEqual(self.endpoints(), {"x": endpoint("x"), "y": "tcp://elsewhere:7"})

    def test_heartbeat_reply_has_no_endpoint_for_a_member_that_has_not_registered(self):
        self.assertEqual(self.endpoints(), {"x": endpoint("x")})

    def test_silent_member_keeps_its_last_endpoint(self):
        self.register("y", "tcp://elsewhere:7")
        self.advance(10)
        self.register("x", endpoint("x"))
        self.assertEqual(self.endpoints()["y"], "tcp://elsewhere:7")

    def test_registration_must_match_a_members_name_and_id_to_change_its_endpoint(self):
        self.register("y", endpoint("y"))
        self.register("y", "tcp://elsewhere:7", disk=2)
        self.ask(RankRequest("y", "tcp://elsewhere:7", None, None, None))
        self.ask(RankRequest("stranger", "tcp://elsewhere:7", member_id("y"), None, None))
        self.assertEqual(self.endpoints(), {"x": endpoint("x"), "y": endpoint("y")})

    def test_member_ids_are_not_revealed_in_server_lists_or_in_heartbeat_replies_to_non_members(self):
        self.rank("stranger")
        self.assertEqual(self.heartbeat("stranger").members, ())
        self.assertEqual({server.member for server in self.ask(ListRequest()).servers}, {None})


class EnvelopeTests(CoordinatorCase):
    def test_reply_uses_the_envelope_format_and_encoding_of_its_request(self):
        for dialect in Dialect:
            for encoding in Encoding:
                self.replies.clear()
                self.send(ListRequest(), dialect=dialect, encoding=encoding, nonce=4)
                ((_, reply),) = self.replies
                self.assertEqual((reply.dialect, reply.encoding, reply.nonce), (dialect, encoding, 4))

    def test_reply_carries_the_lamport_clock_and_the_time(self):
        self.coordinator.receive(
            (b"r",), [encode(ReferenceMessage(ClockRequest(), Dialect.NATIVE, 40, 1.0))], self.now()
        )
        self.drain()
        ((_, reply),) = self.replies
        self.assertEqual((reply.clock, reply.timestamp), (41, 1_000_100.0))

    def test_board_time_is_reported_as_correct_while_the_references_clock_slews_back(self):
        for change in (86400.0, -86400.0):
            self.coordinator.rounds.clock.steer(change, self.now())
        self.assertEqual(self.ask(ClocksRequest()).time, self.now().wall)

    def test_every_malformed_request_is_answered_and_counted_but_only_one_per_minute_is_logged(self):
        for parts in ([b""], [], [b"a", b"b"], [b"\xc1"], [codec.pack({"service": "drop", "data": {}})]):
            self.coordinator.receive((b"r",), parts, self.now())
        self.drain()
        self.assertEqual([reply.body.code for _, reply in self.replies][-1], Code.UNKNOWN_OPERATION)
        self.assertEqual(len(self.replies), 5)
        self.assertEqual(self.coordinator.status().malformed, 5)
        self.assertEqual(len(self.log_messages), 1)
        self.seconds += 61
        self.coordinator.receive((b"r",), [], self.now())
        self.drain()
        self.assertEqual(len(self.log_messages), 2)

    def test_memory_for_rate_limiting_log_messages_stays_bounded_with_many_distinct_senders(self):
        self.rank("x", document=document_of("x").encode())
        for number in range(2 * coordinator.LOG_KEYS_MAX):
            self.heartbeat(f"s{number}", cluster=b"D" * 16)
        self.assertLessEqual(len(self.coordinator._logged_at), coordinator.LOG_KEYS_MAX)


class BootstrapPropertyTests(SynchronousTestCase):
    """Random schedules in which servers register, send heartbeats and lose disks, and the reference restarts."""

    def test_at_most_one_cluster_is_formed_under_any_of_200_random_event_orders(self):
        reached = {self.schedule(Random(seed)) for seed in range(200)}
        self.assertEqual(reached, {0, 1}, "schedules with and without a cluster were seen")

    def schedule(self, rng):
        case = CoordinatorCase("setUp")
        case.setUp()
        documents = set()
        disks = dict.fromkeys("abcd", 1)
        for _ in range(rng.randint(5, 80)):
            step = rng.choice(("rank", "rank", "beat", "beat", "wait", "restart", "wipe"))
            name = rng.choice("abcd")
            member = member_id(name, disks[name])
            if step == "rank":
                case.send(RankRequest(name, endpoint(name), member, None, 3))
            elif step == "beat":
                case.send(HeartbeatRequest(name, member, None))
            elif step == "wait":
                case.advance(rng.choice((0.5, 1.5)))
            elif step == "restart" and rng.random() < 0.3:
                case.start()
            elif step == "wipe":
                disks[name] += rng.random() < 0.3
            documents |= {getattr(reply.body, "document", None) for _, reply in case.replies}
        documents -= {None}
        self.assertLessEqual(len(documents), 1)
        for document in documents:
            self.assertEqual(len(BootstrapDocument.decode(document).members), 3)
        return len(documents)


class MembersTests(CoordinatorCase):
    def members(self):
        return self.ask(MembersRequest()).members

    def heartbeat_with(self, name, log, condition=None):
        self.ask(HeartbeatRequest(name, member_id(name, 1), b"C" * 16, log, condition))

    def test_learners_and_servers_on_etcd_do_not_vote(self):
        document = document_of("a", "b")
        a, b = document.members
        self.rank("a", document=document.encode())
        for membership, votes in (
            (Membership((a,), (b,)), [True, False]),
            (Membership((), (a, b)), [False] * 2),
        ):
            self.ask(
                HeartbeatRequest("a", a.id, b"C" * 16, LogState(2, 9, 8, "a"), None, membership.encode())
            )
            self.assertEqual([row.votes for row in self.members()], votes)

    def test_dead_members_are_listed_with_their_last_reported_state(self):
        document = document_of("a", "b", "c").encode()
        self.rank("a", document=document)
        self.rank("b", document=document)
        self.heartbeat_with("a", LogState(2, 9, 8, "a"))
        self.heartbeat_with("b", LogState(2, 7, 7, "a"))
        self.advance(2.5)
        self.heartbeat_with("b", LogState(3, 8, 7), ServerHealth("0.2", "The disk is full.", 5, 9))
        self.advance(1.0)
        self.assertEqual(
            self.members(),
            (
                MemberRow("a", 1, alive=False, age=3.5, beats=1, log=LogState(2, 9, 8, "a")),
                MemberRow(
                    "b",
                    2,
                    True,
                    1.0,
                    2,
                    LogState(3, 8, 7),
                    ServerHealth("0.2", "The disk is full.", 5, 9),
                ),
                MemberRow("c", 3, alive=False),
            ),
        )

    def test_member_is_listed_as_dead_while_a_server_with_another_data_directory_uses_its_name(self):
        self.disk = ReferenceRecord((("a", 1),), document_of("a", "b").encode(), b"C" * 16)
        self.start()
        self.register_and_heartbeat("a", disk=2)
        self.assertEqual(self.members()[0], MemberRow("a", 1, alive=False))

    def test_member_list_before_bootstrap_contains_the_live_servers(self):
        self.assertEqual(self.members(), ())
        self.ask(RankRequest("old", "", None, None, None))
        self.ask(HeartbeatRequest("old", None, None))
        self.assertEqual(self.members(), (MemberRow("old", 1, alive=True, age=0.0, beats=1),))
        self.advance(3.0)
        self.assertEqual(self.members(), ())
