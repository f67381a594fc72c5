"""Tests of three servers, a broker and a reference on a simulated network, disk and clock."""

from itertools import pairwise
from typing import Any

import msgpack
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.model import StreamKind
from bulletin.core.limits import FRAME_BYTES_MAX, MIB
from bulletin.core.server import replica
from bulletin.core.wire import publications
from bulletin.core.wire.broker import (
    SUCCESS,
    TO_BROKER,
    TO_SERVER,
    BrokerHeartbeat,
    ForwardedRequest,
    Replies,
    Requests,
)
from bulletin.core.wire.envelope import Dialect
from bulletin.core.wire.publications import HEADS_TOPIC, ChangeNotice, Election, Head, Heads, Published, read
from bulletin.core.wire.reference import (
    MemberRow,
    MembersReply,
    MembersRequest,
    ReferenceMessage,
    decode_reply,
    encode,
)
from tests.support.memory_cluster import ClientCall, MemoryCluster


def seqs(page: dict[str, Any]) -> list[int]:
    return [post["seq"] for post in page["messages"]]


class BootstrapTests(SynchronousTestCase):
    def test_three_empty_servers_bootstrap_one_board_and_elect_a_leader(self) -> None:
        cluster = MemoryCluster(1)
        cluster.form()
        documents = {server.core.bootstrap.document for server in cluster.servers}
        self.assertEqual(len(documents), 1)
        self.assertEqual(sum(server.is_leader for server in cluster.servers), 1)

    def test_two_servers_wait_for_the_expected_third_and_log_why(self) -> None:
        cluster = MemoryCluster(2)
        cluster.start(*cluster.servers[:2])
        cluster.run(8.0)
        self.assertTrue(all(server.core.bootstrap.document is None for server in cluster.alive))
        self.assertTrue(any("3" in text for server in cluster.alive for text in server.events))
        self.assertEqual(len(cluster.unready()), 2)
        cluster.start(cluster.servers[2])
        cluster.until(lambda: not cluster.unready())

    def test_servers_with_data_restart_without_the_reference(self) -> None:
        cluster = MemoryCluster(4)
        cluster.form()
        cluster.ask("channel", canal="geral")
        cluster.reference_up = False
        for server in cluster.servers:
            server.kill()
        cluster.start()
        cluster.until(lambda: not cluster.unready())
        self.assertEqual(cluster.ask("channels")["channels"], ["geral"])

    def test_board_recovers_when_all_servers_restart_with_different_addresses(self) -> None:
        cluster = MemoryCluster(6)
        cluster.form()
        cluster.ask("channel", canal="geral")
        endpoints = [server.endpoint for server in cluster.servers]
        for server in cluster.servers:
            server.kill()
        for server, endpoint in zip(cluster.servers, (*endpoints[1:], "tcp://servidor:5561"), strict=True):
            server.endpoint = endpoint
        cluster.start()
        cluster.until(lambda: not cluster.unready())
        self.assertEqual(cluster.ask("channels")["channels"], ["geral"])

        moved = {server.endpoint for server in cluster.servers}
        cluster.until(
            lambda: {member.endpoint for member in cluster.leader.replica.membership.members} == moved
        )
        cluster.until(lambda: cluster.leader.replica.log.is_membership_committed)
        cluster.settle()
        cluster.reference_up = False
        for server in cluster.servers:
            server.kill()
        cluster.start()
        cluster.until(lambda: not cluster.unready())  # The addresses are in the log now.
        self.assertEqual(cluster.ask("channels")["channels"], ["geral"])

    def test_peer_that_restarts_at_a_new_address_is_found_again(self) -> None:
        cluster = MemoryCluster(7)
        cluster.form()
        victim = cluster.servers[1]
        victim.kill()
        cluster.run(2.0)
        victim.endpoint = "tcp://10.0.0.9:5561"
        cluster.start(victim)
        cluster.until(lambda: not cluster.unready())
        notified = [
            server for server in cluster.servers if any(victim.endpoint in text for text in server.events)
        ]
        self.assertEqual(notified, [server for server in cluster.servers if server is not victim])

    def test_single_server_board_serves_requests(self) -> None:
        cluster = MemoryCluster(5, size=1)
        cluster.form()
        self.assertEqual(cluster.ask("login", user="ana")["status"], "sucesso")
        self.assertEqual(cluster.ask("users")["users"], ["ana"])


class RequestTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.cluster = MemoryCluster(10)
        self.cluster.form()
        self.cluster.ask("login", user="ana")
        self.cluster.ask("login", user="bia")
        self.cluster.ask("channel", canal="geral")

    def test_every_operation_works_through_every_server(self) -> None:
        for number, server in enumerate(self.cluster.servers, 1):
            posted = self.cluster.through(
                server, "publish", user="ana", canal="geral", message=f"m{number}", id=f"x{number}"
            )
            self.assertEqual((posted["status"], posted["seq"], posted["id"]), ("OK", number, f"x{number}"))
            sent = self.cluster.through(server, "message", src="ana", dst="bia", message=f"p{number}")
            self.assertEqual((sent["status"], sent["seq"]), ("OK", number))
        for server in self.cluster.servers:
            page = self.cluster.through(server, "history", canal="geral")
            self.assertEqual([post["message"] for post in page["messages"]], ["m1", "m2", "m3"])
            self.assertEqual(seqs(self.cluster.through(server, "history", user="bia")), [1, 2, 3])
            talk = self.cluster.through(server, "history", user="bia", com="ana")
            self.assertEqual([post["message"] for post in talk["messages"]], ["p1", "p2", "p3"])
            self.assertEqual(self.cluster.through(server, "users")["users"], ["ana", "bia"])
            self.assertEqual(self.cluster.through(server, "channels")["channels"], ["geral"])
            self.assertTrue(self.cluster.through(server, "login", user="ana")["existente"])

    def test_follower_relays_the_reply_to_a_broker_that_is_not_connected_to_the_leader(
        self,
    ) -> None:
        follower = next(server for server in self.cluster.servers if not server.is_leader)
        self.cluster.cut.add(frozenset((follower.name, "broker")))
        replies = []

        def note(server: Any, frame: bytes) -> None:
            message = TO_BROKER.decode(frame)
            if isinstance(message, Replies):
                replies.extend((server, reply.id, reply.result) for reply in message.replies)

        self.patch(self.cluster, "to_broker", note)
        prefix = b"another!"
        data = {"user": "ana", "channel": "geral", "message": "oi"}
        request = ForwardedRequest(
            prefix + bytes(8), 1, 4000, msgpack.packb({"service": "publish", "data": data})
        )
        session = follower.core.brokers.session
        for message in (BrokerHeartbeat(prefix, 1, 1.0), Requests(session, (request,), 1, 1.0)):
            follower.input(follower.core.from_broker, 0, [TO_SERVER.encode(message)])
        self.cluster.run(0.5)
        self.assertEqual(replies, [(follower, request.id, SUCCESS)])

    def test_retried_write_takes_effect_once_and_gets_the_original_result(self) -> None:
        request = {"user": "ana", "canal": "geral", "message": "um", "id": "c0ffee:1"}
        answers = [self.cluster.through(server, "publish", **request) for server in self.cluster.servers]
        first = {name: answers[0][name] for name in ("id", "seq", "recibo")}
        for answer in answers[1:]:
            self.assertEqual({name: answer[name] for name in first}, first)
        other = self.cluster.ask("publish", **{**request, "message": "dois"})
        self.assertEqual((other["erro"], other["definitivo"]), ("id_reutilizado", True))
        self.assertEqual(seqs(self.cluster.ask("history", canal="geral")), [1])
        posts = [frames for server in self.cluster.servers for frames in server.published]
        self.assertEqual(sum(topic == b"geral" for topic, _ in posts), 1, "published once")

    def test_invalid_requests_get_their_error_code_and_are_marked_as_having_had_no_effect(self) -> None:
        for service, data, code in (
            ("publish", {"user": "ana", "canal": "nada", "message": "x"}, "canal_inexistente"),
            ("message", {"src": "ana", "dst": "nada", "message": "x"}, "usuario_inexistente"),
            ("history", {"canal": "nada"}, "canal_inexistente"),
            ("history", {"user": "nada"}, "usuario_inexistente"),
            ("history", {"user": "ana", "com": "nada"}, "usuario_inexistente"),
            ("login", {"user": "geral"}, "nome_em_uso"),
            ("publish", {"user": "ana", "canal": "geral", "message": ""}, "campo_invalido"),
            ("dance", {}, "operacao_desconhecida"),
        ):
            answer = self.cluster.ask(service, **data)
            self.assertEqual((answer["erro"], answer["definitivo"]), (code, True), service)

    def test_read_from_any_server_reflects_all_acknowledged_writes(self) -> None:
        for number in range(1, 11):
            self.cluster.ask("publish", user="ana", canal="geral", message=str(number))
            self.assertEqual(seqs(self.cluster.ask("history", canal="geral", limite=1)), [number])

    def test_only_the_leader_publishes_posts_and_the_latest_sequence_numbers(self) -> None:
        for number in range(6):
            self.cluster.ask("publish", user="ana", canal="geral", message=str(number))
        self.cluster.run(1.5)
        heard = [(server, read(*frames)) for server in self.cluster.servers for frames in server.published]
        posts = [(server, post) for server, post in heard if isinstance(post, Published)]
        self.assertEqual(sorted(post.seq for _, post in posts), [1, 2, 3, 4, 5, 6])
        self.assertEqual({server.name for server, _ in posts}, {self.cluster.leader.name})
        self.assertEqual(
            [event.coordinator for _, event in heard if isinstance(event, Election)],
            [self.cluster.leader.name],
        )
        heads = {(server.name, event.heads[0].seq) for server, event in heard if isinstance(event, Heads)}
        self.assertEqual(heads, {(self.cluster.leader.name, 6)})

    def test_local_reads_work_without_a_quorum(self) -> None:
        (lonely, *others) = self.cluster.servers
        self.cluster.settle()
        for other in others:
            other.kill()
        self.cluster.run(3.0)
        answer = self.cluster.ask("history", canal="geral", leitura="local")
        self.assertEqual(answer["status"], "sucesso")
        self.assertEqual(self.cluster.ask("channels", leitura="local")["channels"], ["geral"])
        self.assertIn("no leader", lonely.core.not_ready_reason())

    def test_lamport_clocks_of_posts_increase_and_match_on_all_servers(self) -> None:
        posts = [
            self.cluster.ask("publish", user="ana", canal="geral", message="x", clock=clock)
            for clock in (5, 1000, 7)
        ]
        page = self.cluster.ask("history", canal="geral")["messages"]
        clocks = [post["clock"] for post in page]
        self.assertEqual(clocks, sorted(set(clocks)))
        self.assertGreater(clocks[1], 1000)
        self.assertEqual([post["seq"] for post in posts], [1, 2, 3])
        self.cluster.settle()
        self.assertEqual(len(self.cluster.digests()), 1)


class FailureTests(SynchronousTestCase):
    def form(self, seed: int, **arguments: Any) -> MemoryCluster:
        cluster = MemoryCluster(seed, **arguments)
        cluster.form()
        cluster.ask("login", user="ana")
        cluster.ask("channel", canal="geral")
        return cluster

    def load(self, cluster: MemoryCluster, seconds: float, *, answered: bool = True) -> list[ClientCall]:
        """Send a post every 20 ms for the given time, and return the calls."""
        calls: list[ClientCall] = []
        end = cluster.time + seconds
        while cluster.time < end:
            number = len(calls)
            calls.append(
                cluster.send("publish", user="ana", canal="geral", message=str(number), id=f"n{number}")
            )
            cluster.run(0.02)
        if answered:
            cluster.until(lambda: all(call.answered_at is not None for call in calls), 6.0)
        return calls

    def check_history(self, cluster: MemoryCluster, calls: list[ClientCall]) -> None:
        """Check that every acknowledged post is stored once under its ``seq``, without gaps."""
        posts: list[dict[str, Any]] = []
        while True:
            page = cluster.ask("history", canal="geral", desde=len(posts), limite=500)
            posts += page["messages"]
            if not page["mais"]:
                break
        self.assertEqual([post["seq"] for post in posts], list(range(1, len(posts) + 1)))
        self.assertEqual(len({post["id"] for post in posts}), len(posts))
        clocks = [post["clock"] for post in posts]
        self.assertEqual(clocks, sorted(set(clocks)))
        received = [post["recebido"] for post in posts]
        self.assertEqual(received, sorted(received))
        by_id = {post["id"]: post["seq"] for post in posts}
        for number, call in enumerate(calls):
            if call.ok:
                self.assertEqual(by_id[f"n{number}"], call.data["seq"])

    def check_pause(self, calls: list[ClientCall], seconds: float) -> None:
        times = sorted(call.answered_at for call in calls if call.answered_at is not None)
        longest = max(later - earlier for earlier, later in pairwise(times))
        self.assertLess(longest, seconds)

    def test_no_request_fails_when_the_leader_is_killed_under_load(self) -> None:
        for seed in range(20, 23):
            cluster = self.form(seed)
            victim = cluster.leader
            assert victim is not None
            cluster.after(0.5, victim.kill)
            calls = self.load(cluster, 1.5)
            self.assertTrue(all(call.ok for call in calls), [call.data for call in calls if not call.ok][:3])
            self.check_pause(calls, 2.0)
            self.check_history(cluster, calls)
            victim.start()
            cluster.settle()
            self.assertEqual(len(cluster.digests()), 1)

    def test_reference_reports_the_log_state_of_dead_and_live_servers(self) -> None:
        cluster = self.form(25)
        cluster.run(1.5)
        before = self.members(cluster)
        self.assertEqual([member.alive for member in before], [True] * 3)
        victim = cluster.leader
        assert victim is not None
        self.assertEqual({member.log.leader for member in before if member.log}, {victim.name})
        self.assertEqual({member.log.commit for member in before if member.log}, {victim.replica.log.commit})
        victim.kill()
        self.load(cluster, 4.5)
        cluster.run(1.5)
        after = {member.name: member for member in self.members(cluster)}
        dead = after.pop(victim.name)
        self.assertFalse(dead.alive)
        assert dead.log is not None
        for member in after.values():
            assert member.log is not None and cluster.leader is not None
            self.assertEqual(member.log.leader, cluster.leader.name)
            self.assertGreater(member.log.term, dead.log.term)
            self.assertGreater(member.log.commit, dead.log.last)

    def members(self, cluster: MemoryCluster) -> tuple[MemberRow, ...]:
        frame = encode(ReferenceMessage(MembersRequest(), Dialect.SERVICE, None, None))
        cluster.reference.receive((b"page",), [frame], cluster.now)
        replies = dict(cluster.reference.ready(cluster.now).replies)
        body = decode_reply(replies[(b"page",)]).body
        assert isinstance(body, MembersReply)
        return body.members

    def test_no_request_fails_when_a_follower_is_killed(self) -> None:
        cluster = self.form(30)
        victim = next(server for server in cluster.servers if not server.is_leader)
        cluster.after(0.5, victim.kill)
        calls = self.load(cluster, 1.5)
        self.assertTrue(all(call.ok for call in calls))
        self.check_history(cluster, calls)

    def test_no_request_fails_when_frames_between_servers_are_lost(self) -> None:
        cluster = self.form(40)
        cluster.loss = 0.05
        calls = self.load(cluster, 2.0)
        self.assertTrue(all(call.ok for call in calls))
        cluster.loss = 0.0
        self.check_history(cluster, calls)

    def test_leader_that_was_paused_registers_with_the_broker_again_when_it_resumes(self) -> None:
        for seed in (50, 51):
            cluster = self.form(seed)
            victim = cluster.leader
            assert victim is not None
            before = victim.core.brokers.session
            cluster.after(0.4, victim.pause)
            cluster.after(2.4, victim.resume)
            calls = self.load(cluster, 3.0)
            self.assertTrue(all(call.ok for call in calls), [call.data for call in calls if not call.ok][:3])
            self.check_pause(calls, 2.0)
            self.check_history(cluster, calls)
            self.assertGreater(victim.core.brokers.session, before)
            cluster.settle()
            self.assertEqual(len(cluster.digests()), 1)

    def test_slow_disks_block_no_reads_and_cause_no_election(self) -> None:
        """Each fsync takes 0.2 s, as on an SD card. Only a server that lacks an acknowledged entry waits for its disk before a read."""
        cluster = self.form(54)
        terms = [server.replica.log.term for server in cluster.servers]
        calls = []
        for number in range(30):
            for server in cluster.servers:
                server.hang_disk()
            calls.append(cluster.send("publish", user="ana", canal="geral", message="x", id=f"n{number}"))
            cluster.run(0.1)
            reads = [cluster.send("channels") for _ in cluster.servers]
            cluster.run(0.1)
            self.assertGreaterEqual(sum(read.ok for read in reads), 2)
            for server in cluster.servers:
                server.free_disk()
            cluster.run(0.03)
            self.assertTrue(all(read.ok for read in reads))
        cluster.until(lambda: all(call.ok for call in calls))
        self.assertEqual([server.replica.log.term for server in cluster.servers], terms)
        self.check_history(cluster, calls)

    def test_server_with_a_hung_disk_steps_down_and_accepts_no_requests(self) -> None:
        for seed, leads in ((55, True), (56, False)):
            cluster = self.form(seed)
            victim = next(server for server in cluster.servers if server.is_leader is leads)
            cluster.after(0.4, victim.hang_disk)
            calls = self.load(cluster, 3.0)
            self.assertTrue(all(call.ok for call in calls), [call.data for call in calls if not call.ok][:3])
            self.check_pause(calls, 2.5)
            self.assertFalse(victim.is_leader)
            self.assertIn("disk", victim.core.not_ready_reason())
            reads = [cluster.send("history", canal="geral") for _ in range(6)]
            cluster.until(lambda reads=reads: all(read.answered_at is not None for read in reads), 1.0)
            self.assertTrue(all(read.ok for read in reads))
            victim.free_disk()
            cluster.settle()
            self.check_history(cluster, calls)
            self.assertEqual(len(cluster.digests()), 1)

    def test_edit_is_published_even_if_the_leader_dies_after_applying_it(self) -> None:
        """The broker resends the request to the next leader."""
        cluster = self.form(70)
        token = cluster.ask("login", user="ana", password="segredo")["token"]
        cluster.ask("publish", user="ana", canal="geral", message="oi", token=token)
        edit = {"user": "ana", "canal": "geral", "seq": 1, "message": "olá", "id": "1", "token": token}
        victim = cluster.leader
        assert victim is not None
        self.patch(victim, "publish", lambda _: None)
        self.patch(victim, "to_brokers", lambda _: None)
        call = cluster.send("edit", **edit)
        cluster.run(0.1)
        victim.kill()
        cluster.until(lambda: call.ok)
        leader = cluster.leader
        assert leader is not None
        publications = [read(*frames) for frames in leader.published]
        heads = [each.heads for each in publications if isinstance(each, ChangeNotice)]
        self.assertEqual(heads, [(Head(StreamKind.CHANNEL, "geral", 1),)])

    def test_no_write_is_refused_when_the_disk_of_the_leader_fills_up(self) -> None:
        cluster = self.form(60)
        victim = cluster.leader
        assert victim is not None
        cluster.after(0.5, victim.input, victim.core.update_disk_space, 0, 0)
        calls = self.load(cluster, 1.5)
        self.assertTrue(all(call.ok for call in calls), [call.data for call in calls if not call.ok][:3])
        self.assertFalse(victim.is_leader)
        self.check_history(cluster, calls)

    def test_requests_in_progress_on_a_server_with_a_hung_disk_are_answered_by_its_peers(self) -> None:
        for seed, leads in ((57, True), (58, False)):
            cluster = self.form(seed)
            victim = next(server for server in cluster.servers if server.is_leader is leads)
            victim.hang_disk()
            calls = [
                cluster.send("publish", user="ana", canal="geral", message="x", id=f"h{n}") for n in range(9)
            ]
            calls += [cluster.send("history", canal="geral") for _ in range(9)]
            cluster.until(lambda calls=calls: all(call.answered_at is not None for call in calls), 2.5)
            self.assertTrue(all(call.ok for call in calls), [call.data for call in calls if not call.ok][:3])

    def test_acknowledged_posts_survive_when_all_servers_are_killed_at_once(self) -> None:
        cluster = self.form(60)
        calls = self.load(cluster, 0.5, answered=False)
        for server in cluster.servers:
            server.kill()
        cluster.start()
        cluster.until(lambda: not cluster.unready())
        self.check_history(cluster, calls)

    def test_write_is_refused_promptly_without_a_quorum_and_succeeds_once_it_returns(self) -> None:
        cluster = self.form(70)
        for server in cluster.servers[:2]:
            server.kill()
        call = cluster.send("publish", user="ana", canal="geral", message="x", id="n0")
        cluster.until(lambda: call.answered_at is not None, 5.0)
        self.assertIn(call.data["erro"], {"sem_lider", "tempo_esgotado"})
        self.assertGreater(call.data["tente_em"], 0)
        again = cluster.send("publish", user="ana", canal="geral", message="x")
        cluster.until(lambda: again.answered_at is not None, 5.0)
        self.assertEqual(again.data["erro"], "sem_lider")
        read = cluster.send("history", canal="geral")
        cluster.until(lambda: read.answered_at is not None, 5.0)
        self.assertEqual((read.data["erro"], read.data["definitivo"]), ("sem_lider", True))
        cluster.servers[0].start()
        call = cluster.send("publish", user="ana", canal="geral", message="x", id="n0")
        cluster.until(lambda: call.answered_at is not None, 5.0)
        self.assertTrue(call.ok, call.data)

    def test_forwarded_requests_are_split_to_fit_the_frame_size_limit(self) -> None:
        cluster = MemoryCluster(9)
        cluster.form()
        sizes: list[int] = []
        to_peer = cluster.to_peer

        def count(sender: Any, endpoint: str, frame: bytes) -> None:
            sizes.append(len(frame))
            to_peer(sender, endpoint, frame)

        self.patch(cluster, "to_peer", count)
        follower = next(server for server in cluster.servers if not server.is_leader)
        ids = [bytes(8) + number.to_bytes(8, "big") for number in range(12)]
        body = msgpack.packb({"service": "login", "data": {"user": "bia"}, "other": bytes(MIB - 100)})
        for id_ in ids:
            message = Requests(follower.core.brokers.session, (ForwardedRequest(id_, 1, 4000, body),), 1, 1.0)
            follower.input(follower.core.from_broker, 0, [TO_SERVER.encode(message)])
        cluster.run(1.0)
        self.assertGreater(sum(sizes), 12 * (MIB - 100))
        self.assertLess(max(sizes), FRAME_BYTES_MAX)

    def test_no_request_fails_when_a_server_is_partitioned_from_its_peers(self) -> None:
        cluster = self.form(80)
        for victim in cluster.servers:
            lines = {frozenset((victim.name, other.name)) for other in cluster.servers if other is not victim}
            cluster.cut |= lines
            calls = self.load(cluster, 2.5)
            self.assertTrue(all(call.ok for call in calls), [call.data for call in calls if not call.ok][:3])
            cluster.cut -= lines
            cluster.settle()

    def test_draining_leader_transfers_leadership_and_finishes_its_requests(self) -> None:
        for seed in (90, 91):
            cluster = self.form(seed)
            leaving = cluster.leader
            assert leaving is not None
            cluster.after(0.3, lambda leaving=leaving, cluster=cluster: leaving.core.drain())
            calls = self.load(cluster, 1.0)
            self.assertTrue(all(call.ok for call in calls))
            self.check_pause(calls, 0.5)
            self.assertTrue(leaving.core.is_drained(cluster.now))
            self.assertFalse(leaving.is_leader)
            self.assertIn("stopping", leaving.core.not_ready_reason())
            leaving.kill()
            self.check_history(cluster, calls)

    def test_returning_server_catches_up_before_it_accepts_requests(self) -> None:
        cluster = self.form(100)
        away = cluster.servers[0]
        away.kill()
        calls = self.load(cluster, 4.0)
        away.start()
        cluster.until(lambda: away.core.not_ready_reason() is None)
        self.assertEqual(away.replica.applied, cluster.leader.replica.applied)
        page = cluster.through(away, "history", canal="geral", leitura="local", limite=1)
        self.assertEqual(seqs(page), [len(calls)])

    def test_server_stops_if_its_digest_differs_from_the_majority(self) -> None:
        self.patch(replica, "DIGEST_INTERVAL_ENTRIES", 16)
        cluster = self.form(110)
        victim = next(server for server in cluster.servers if not server.is_leader)
        victim.replica.board._digest = b"\1" * 32
        for _ in range(20):
            cluster.ask("login", user="ana")
        cluster.run(1.0)
        self.assertIsNotNone(victim.fatal)
        self.assertEqual([server.fatal for server in cluster.alive], [None, None])

    def test_new_leader_continues_to_publish_the_latest_sequence_number_of_each_stream(self) -> None:
        cluster = self.form(120)
        cluster.ask("login", user="bia")
        for _ in range(3):
            cluster.ask("publish", user="ana", channel="geral", message="oi")
        for _ in range(2):
            cluster.ask("message", user="ana", to="bia", message="oi")
        latest = {"geral": 3, "bia": 2}
        first = cluster.leader
        assert first is not None
        first.kill()
        cluster.until(lambda: cluster.leader is not None)
        cluster.run(1.2)
        beacons = [publications.read(*each) for each in cluster.leader.published if each[0] == HEADS_TOPIC]
        self.assertEqual({head.stream: head.seq for each in beacons for head in each.heads}, latest)

    def test_same_seed_gives_the_same_run(self) -> None:
        digests = []
        for _ in range(2):
            cluster = self.form(130)
            self.load(cluster, 0.3)
            cluster.leader.kill()
            self.load(cluster, 0.1, answered=False)
            cluster.run(2.0)
            digests.append((cluster.digests(), [server.core.lamport.value for server in cluster.alive]))
        self.assertEqual(digests[0], digests[1])
