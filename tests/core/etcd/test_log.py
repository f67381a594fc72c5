"""Tests for clusters whose log is in etcd: servers converge despite faults, and stop if etcd has a wrong log."""

import json
from base64 import b64decode, b64encode
from pathlib import Path

import attrs
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.etcd import backend, keys, node
from bulletin.core.etcd.keys import LATE_AFTER_ENTRIES, TXN_PATH, WATCH_PATH, EtcdKeys
from bulletin.core.log.interface import EntryKind, encode_batch
from bulletin.core.server import replica
from bulletin.core.server.config import JOIN_ONLY
from tests.support.fake_etcd import Key
from tests.support.memory_cluster import ClientCall, MemoryCluster
from tests.support.memory_etcd_cluster import MEMBERS, EtcdCluster, EtcdServer

RECORDED = Path(__file__).with_name("log_2834dba.json")


class LogCase(SynchronousTestCase):
    def cluster(self, seed: int = 1, cls: type[MemoryCluster] = EtcdCluster, **arguments) -> MemoryCluster:
        """Return a bootstrapped cluster with one user and one channel."""
        cluster = cls(seed, **arguments)
        cluster.form()
        self.assertFalse(
            [message for server in cluster.servers for message in server.events if "can't" in message]
        )
        self.assertEqual(cluster.ask("login", user="ana")["status"], "sucesso")
        self.assertEqual(cluster.ask("channel", channel="geral")["status"], "sucesso")
        return cluster

    def post(self, cluster: MemoryCluster, id_: str) -> ClientCall:
        return cluster.send("publish", channel="geral", user="ana", message=id_, id=id_)

    def publish(self, cluster: MemoryCluster, count: int, tag: str) -> None:
        """Publish ``count`` posts, and wait for each to be acknowledged."""
        for number in range(count):
            call = self.post(cluster, f"{tag}{number}")
            cluster.until(lambda call=call: call.answered_at is not None, 6.0)
            self.assertTrue(call.ok, call.data)

    def assert_converged(self, cluster: MemoryCluster, posts: int) -> None:
        """Assert that all servers have the same state, with exactly ``posts`` posts."""
        cluster.settle()
        self.assertEqual(len(cluster.digests()), 1)
        for server in cluster.alive:
            page = cluster.through(server, "history", canal="geral", limite=500)
            self.assertEqual([post["seq"] for post in page["messages"]], list(range(1, posts + 1)))

    def trim_often(self, late: int = 8) -> None:
        self.patch(replica, "TRIM_SECONDS", 0.5)
        self.patch(keys, "LATE_AFTER_ENTRIES", late)


class FailureTests(LogCase):
    def test_posts_are_written_once_when_an_etcd_member_dies(self) -> None:
        cluster = self.cluster()
        leader, before = cluster.leader, len(cluster.etcd.keys_with_prefix(b"board/log/"))
        for member in (0, 1, 2, 0):
            cluster.silent = {member}
            self.publish(cluster, 5, f"{member}{cluster.time}-")
        self.assertIs(cluster.leader, leader)
        self.assertEqual(len(cluster.etcd.keys_with_prefix(b"board/log/")), before + 20)
        self.assert_converged(cluster, 20)

    def test_dead_leader_is_replaced_before_its_lease_expires(self) -> None:
        cluster = self.cluster()
        for number in range(3):
            victim = cluster.leader
            victim.kill()
            started_at = cluster.time
            self.publish(cluster, 1, f"{number}-")
            self.assertLess(cluster.time - started_at, 1.5)
            victim.start()
            cluster.settle()
        self.assert_converged(cluster, 3)
        self.assertEqual([server.installs for server in cluster.servers], [0, 0, 0])

    def test_concurrent_posts_are_applied_once_when_the_leader_dies(self) -> None:
        """There are enough posts for several batches."""
        cluster = self.cluster()
        calls = [self.post(cluster, f"{number}") for number in range(300)]
        cluster.run(0.004)
        cluster.leader.kill()
        cluster.until(lambda: all(call.answered_at for call in calls))
        self.assertEqual({call.data["seq"] for call in calls}, {*range(1, 301)})
        self.assert_converged(cluster, 300)

    def test_single_surviving_server_accepts_posts(self) -> None:
        cluster = self.cluster()
        for victim in cluster.servers[:2]:
            victim.kill()
        self.publish(cluster, 3, "x")
        self.assert_converged(cluster, 3)

    def test_leader_with_a_nearly_full_disk_transfers_leadership(self) -> None:
        cluster = self.cluster()
        victim = cluster.leader
        victim.input(victim.core.update_disk_space, 1, 1)
        cluster.until(lambda: cluster.leader not in {None, victim})
        self.publish(cluster, 3, "x")
        cluster.run(0.5)
        self.assertEqual(len(cluster.digests()), 1)

    def test_leader_with_a_hung_disk_steps_down_and_does_not_fill_etcd(self) -> None:
        self.trim_often()
        self.patch(node, "DISK_STALL_SECONDS", 2.0)
        self.patch(node, "BUDGET_BYTES", 64 * 200)
        self.patch(node, "UNAPPLIED_BYTES_MAX", 4000)
        cluster = self.cluster(retained=16)
        victim = cluster.leader
        victim.hang_disk()
        victim.store.backlog = 2**40
        cluster.until(lambda: cluster.leader not in {None, victim})
        for number in range(10):
            self.publish(cluster, 20, f"{number}-")
            cluster.run(0.6)
        # The log grows between trims, so only its length after one is predictable.
        cluster.until(lambda: len(cluster.etcd.keys_with_prefix(b"board/log/")) < 80, 3.0)
        victim.store.backlog = 0
        victim.free_disk()
        self.assert_converged(cluster, 200)

    def test_servers_partitioned_from_each_other_still_accept_posts(self) -> None:
        """They only need to reach etcd."""
        cluster = self.cluster()
        cluster.cut = {
            frozenset((one.name, other.name)) for one in cluster.servers for other in cluster.servers
        }
        cluster.run(2.0)
        for server in cluster.servers:
            self.assertTrue(
                cluster.through(server, "publish", channel="geral", user="ana", message="x")["seq"]
            )
        self.assert_converged(cluster, 3)

    def test_etcd_outage_refuses_writes_but_allows_local_reads(self) -> None:
        """The health check also tells the operator that etcd is the cause."""
        cluster = self.cluster()
        self.publish(cluster, 1, "x")
        cluster.settle()
        cluster.silent = set(range(MEMBERS))
        call = self.post(cluster, "lost")
        cluster.until(lambda: call.answered_at is not None, 6.0)
        self.assertIn(call.data["erro"], {"sem_lider", "tempo_esgotado"})
        call = self.post(cluster, "refused")
        cluster.until(lambda: call.answered_at is not None, 6.0)
        self.assertEqual((call.data["erro"], call.data["motivo"]), ("sem_lider", "etcd_indisponivel"))
        for reason in cluster.unready():
            self.assertIn("can't use etcd at", reason)
        self.assertEqual(len(cluster.ask("history", canal="geral", leitura="local")["messages"]), 1)
        cluster.silent = set()
        cluster.until(lambda: not cluster.unready())
        self.publish(cluster, 1, "y")

    def test_servers_converge_under_random_faults(self) -> None:
        self.trim_often(late=30)
        self.patch(keys, "PAGE_BATCHES", 5)
        for seed in range(8):
            cluster = self.cluster(seed, size=2 + seed % 3, retained=24)
            calls: dict[str, ClientCall] = {}
            for _ in range(40):
                for _ in range(cluster.rng.randint(0, 12)):
                    calls[f"p{len(calls)}"] = self.post(cluster, f"p{len(calls)}")
                self.inject_fault(cluster)
                cluster.run(cluster.rng.uniform(0.1, 1.5))
            cluster.silent, cluster.cut_off_from_etcd, cluster.cut, cluster.delay_probability = (
                set(),
                set(),
                set(),
                0.0,
            )
            for server in cluster.servers:
                self.assertIsNone(server.fatal, seed)
                if server.paused:
                    server.resume()
                if not server.running:
                    server.start()
            cluster.run(20.0)
            posts = [self.retry(cluster, id_, call) for id_, call in calls.items()]
            cluster.settle()
            self.assertEqual(len(cluster.digests()), 1, seed)
            self.assertEqual(sorted(call.data["seq"] for call in posts), list(range(1, len(posts) + 1)))

    def retry(self, cluster: MemoryCluster, id_: str, call: ClientCall) -> ClientCall:
        """Resend a post until it is acknowledged."""
        while not call.ok:
            call = self.post(cluster, id_)
            cluster.until(lambda call=call: call.answered_at is not None, 8.0)
        return call

    def inject_fault(self, cluster: MemoryCluster) -> None:
        """Start or end one random fault."""
        rng = cluster.rng
        server = rng.choice(cluster.servers)
        match rng.randrange(9):
            case 0 if server.running:
                server.kill()
            case 0 | 1 if not server.running:
                server.start()
            case 2 if server.running:
                (server.resume if server.paused else server.pause)()
            case 3:
                cluster.silent = set(rng.sample(range(MEMBERS), rng.randint(0, MEMBERS)))
            case 4:
                cluster.cut_off_from_etcd ^= {server.name}
            case 5:
                cluster.etcd.compact()
            case 6:
                cluster.delay_probability = rng.choice((0.0, 0.0, 0.2))
            case 7:
                cluster.cut ^= {frozenset(rng.sample([*cluster.names], 2))}
            case _:
                cluster.silent, cluster.cut_off_from_etcd = set(), set()


class LeadershipTests(LogCase):
    def restart_with_backlog(self, cluster: MemoryCluster, server: EtcdServer, bandwidth: float) -> None:
        server.kill()
        for number in range(100):
            cluster.ask("publish", channel="geral", user="ana", message=f"{number}" + "x" * 60_000)
        server.bandwidth = bandwidth
        server.start()

    def followers(self, cluster: MemoryCluster) -> list[EtcdServer]:
        """Return the followers in the order in which they would take over."""
        servers = [cluster.names[member.name] for member in cluster.leader.replica.membership.learners]
        return [server for server in servers if not server.is_leader]

    def test_restarted_follower_does_not_depose_the_leader(self) -> None:
        """It may return before or after its lease expires, and at any moment between the leader's polls."""
        cluster = self.cluster(size=2)
        leader, term = cluster.leader, cluster.leader.replica.log.term
        (follower,) = self.followers(cluster)
        self.publish(cluster, 5, "x")
        cluster.run(12.0)
        for downtime in (0.1, 7.0, 7.2, 7.4, 7.6, 7.8):
            follower.kill()
            cluster.run(downtime)
            follower.start()
            cluster.run(5.0)
            self.assertEqual((cluster.leader, follower.replica.log.term), (leader, term))

    def test_distant_follower_catches_up_on_large_posts(self) -> None:
        for bandwidth in (1.5e6, 3e5):
            cluster = self.cluster()
            leader, far = cluster.leader, self.followers(cluster)[0]
            self.restart_with_backlog(cluster, far, bandwidth)
            cluster.until(lambda far=far: far.core.not_ready_reason() is None, 300.0)
            self.assertEqual((cluster.leader, far.installs), (leader, 0))

    def test_follower_that_is_catching_up_is_passed_over_as_successor(self) -> None:
        for is_killed in (True, False):
            cluster = self.cluster()
            leader, (far, near) = cluster.leader, self.followers(cluster)
            self.restart_with_backlog(cluster, far, 1e6)
            cluster.run(1.5)
            if is_killed:
                leader.kill()
            else:
                leader.input(leader.core.update_disk_space, 1, 1)
            cluster.run(1.5)
            self.assertIs(cluster.leader, near)
            self.publish(cluster, 1, "x")

    def test_leader_that_cannot_read_the_log_steps_down(self) -> None:
        cluster = self.cluster()
        leader, send = cluster.leader, cluster.reaches
        cluster.reaches = lambda server, request: (
            send(server, request)
            and not (server is leader and (request.path == WATCH_PATH or "sort_target" in str(request.body)))
        )
        self.post(cluster, "x")
        cluster.until(lambda: cluster.leader not in {None, leader}, 10.0)
        self.publish(cluster, 1, "y")


class ReadingTests(LogCase):
    def test_batch_of_commands_that_reaches_etcd_too_many_entries_late_is_ignored(self) -> None:
        """Such a batch could run twice, because the servers may have forgotten the ids of its commands."""
        self.patch(keys, "LATE_AFTER_ENTRIES", 4)
        cluster = self.cluster()
        self.publish(cluster, 10, "x")
        cluster.settle()
        stray = EtcdKeys("board").write(3, "stray", EntryKind.OPERATIONS, encode_batch([b"anything"]))
        cluster.etcd.ask(TXN_PATH, stray)
        cluster.run(0.5)
        cluster.servers[0].kill()
        cluster.servers[0].start()
        self.publish(cluster, 1, "y")
        self.assert_converged(cluster, 11)

    def test_server_catches_up_past_pages_that_have_only_late_batches(self) -> None:
        self.patch(keys, "LATE_AFTER_ENTRIES", 4)
        self.patch(keys, "PAGE_BATCHES", 3)
        cluster = self.cluster()
        self.publish(cluster, 10, "x")
        cluster.settle()
        victim = next(server for server in cluster.servers if not server.is_leader)
        victim.kill()
        seen, body = cluster.leader.replica.log.commit - 4, encode_batch([b"anything"])
        for number in range(8):
            cluster.etcd.ask(
                TXN_PATH, EtcdKeys("board").write(seen, f"s{number}", EntryKind.OPERATIONS, body)
            )
        self.publish(cluster, 2, "y")
        victim.start()
        self.assert_converged(cluster, 12)
        self.assertEqual(victim.installs, 0)

    def test_restarted_server_catches_up_on_a_backlog_of_several_pages(self) -> None:
        """Meanwhile, more posts are written and etcd is compacted."""
        self.patch(keys, "PAGE_BATCHES", 7)
        for late in (LATE_AFTER_ENTRIES, 5):
            self.patch(keys, "LATE_AFTER_ENTRIES", late)
            cluster = self.cluster(seed=late)
            victim = cluster.servers[1]
            victim.kill()
            self.publish(cluster, 40, "away")
            cluster.etcd.compact()
            victim.start()
            self.publish(cluster, 20, "back")
            self.assert_converged(cluster, 60)
            self.assertEqual(victim.installs, 0)

    def test_watch_that_replays_old_batches_causes_no_duplicate_posts(self) -> None:
        """Some versions of etcd do this after a member has received a snapshot."""
        cluster = self.cluster()
        self.publish(cluster, 8, "x")
        cluster.etcd.watch_rewind = 5
        for member in range(MEMBERS):
            cluster.silent = {member}  # its watchers fail over to another member
            self.publish(cluster, 4, f"y{member}-")
            cluster.run(2.0)
        cluster.silent = set()
        self.assert_converged(cluster, 20)

    def test_log_recorded_by_an_earlier_version_is_still_readable(self) -> None:
        """Posts keep their positions in the log, and a retried request still gets its original receipt."""
        recorded = json.loads(RECORDED.read_text())
        cluster = EtcdCluster(1)
        cluster.etcd.revision = recorded["revision"]
        for name, (created, modified, value) in recorded["keys"].items():
            cluster.etcd.keys[name.encode()] = Key(created, modified, b64decode(value), "0")
        cluster.form()
        for number, post in enumerate(recorded["posts"]):
            reply = cluster.ask("publish", channel="geral", user="ana", message=f"{number}", id=f"{number}")
            self.assertEqual({name: reply[name] for name in post}, post)
        self.publish(cluster, 1, "new")
        self.assert_converged(cluster, len(recorded["posts"]) + 1)


class TrimmingTests(LogCase):
    def test_old_batches_are_trimmed_and_a_new_server_gets_a_snapshot(self) -> None:
        """The entries that servers need stay, plus a margin for late batches."""
        self.trim_often()
        cluster = self.cluster(retained=16)
        max_keys = 0
        for number in range(10):
            self.publish(cluster, 20, f"{number}-")
            cluster.run(1.5)
            max_keys = max(max_keys, len(cluster.etcd.keys_with_prefix(b"board/log/")))
        self.assertLess(max_keys, 100)
        newcomer = cluster.add()
        self.assert_converged(cluster, 200)
        self.assertEqual(newcomer.installs, 1)

    def test_server_that_was_down_while_a_post_was_deleted_catches_up_without_a_snapshot(self) -> None:
        cluster = self.cluster()
        absent = next(server for server in cluster.servers if not server.is_leader)
        absent.kill()
        seq = cluster.ask("publish", user="ana", canal="geral", message="x", segredo="s")["seq"]
        self.assertEqual(cluster.ask("delete", user="ana", canal="geral", seq=seq, segredo="s")["seq"], seq)
        cluster.run(60.0)
        cluster.leader.kill()
        cluster.run(60.0)
        absent.start()
        cluster.settle()
        self.assertEqual(absent.installs, 0)

    def test_log_compaction_in_small_batches_completes_although_some_etcd_requests_are_lost(self) -> None:
        self.patch(node, "TRIM_ENTRIES_MAX", 8)
        self.patch(keys, "LATE_AFTER_ENTRIES", 5)
        cluster = self.cluster(retained=1)
        self.publish(cluster, 100, "x")
        lost = iter([True, False] * 5)
        trim = EtcdKeys.trim
        self.patch(EtcdKeys, "trim", lambda *arguments: {} if next(lost, False) else trim(*arguments))
        cluster.until(lambda: len(cluster.etcd.keys_with_prefix(b"board/log/")) < 15, 90.0)

    def test_server_without_disk_space_for_a_snapshot_does_not_block_log_compaction(self) -> None:
        self.patch(MemoryCluster, "retain_seconds", 5.0)
        self.patch(keys, "LATE_AFTER_ENTRIES", 5)
        cluster = self.cluster(retained=1)
        self.publish(cluster, 20, "a")
        cluster.run(30.0)
        newcomer = cluster.add()
        newcomer.core.update_disk_space(1, 0)
        cluster.until(lambda: newcomer.core.replica and newcomer.replica.log.snapshot_source)
        self.publish(cluster, 50, "b")
        cluster.until(lambda: len(cluster.etcd.keys_with_prefix(b"board/log/")) < 15, 60.0)
        newcomer.core.update_disk_space(2**40, 0)
        self.assert_converged(cluster, 70)

    def test_log_is_compacted_once_large_posts_exceed_its_size_limit(self) -> None:
        """Attachments would fill etcd long before the usual number of retained entries is reached."""
        self.trim_often()
        self.patch(replica, "RETAINED_BYTES", 2**19)
        cluster = self.cluster()
        for number in range(40):
            text = f"{number}" + "x" * 60_000
            self.assertTrue(
                cluster.ask("publish", channel="geral", user="ana", message=text, id=f"{number}")["seq"]
            )
            cluster.run(0.2)
        self.assertLess(sum(len(key.value) for key in cluster.etcd.keys.values()), 2**21)

    def test_server_fetches_a_snapshot_if_the_log_is_trimmed_while_it_reads(self) -> None:
        self.patch(keys, "PAGE_BATCHES", 7)
        self.patch(keys, "LATE_AFTER_ENTRIES", 5)
        cluster = self.cluster()
        victim = next(server for server in cluster.servers if not server.is_leader)
        victim.kill()
        self.publish(cluster, 60, "x")
        victim.start()
        before = victim.replica.applied
        cluster.until(lambda: victim.replica.applied > before)
        beginning = keys.log_start_of(cluster.etcd.ask(TXN_PATH, EtcdKeys("board").poll()), 2)
        cluster.etcd.ask(TXN_PATH, EtcdKeys("board").trim(beginning, cluster.leader.replica.applied - 20))
        self.assert_converged(cluster, 60)
        self.assertEqual(victim.installs, 1)

    def test_new_server_is_not_ready_while_all_servers_that_could_send_it_a_snapshot_are_down(self) -> None:
        self.trim_often()
        cluster = self.cluster(retained=16)
        self.publish(cluster, 60, "x")
        cluster.run(3.0)
        old = list(cluster.servers)
        for server in old:
            server.kill()
        cluster.run(4.0)
        newcomer = cluster.add()
        cluster.run(4.0)
        self.assertEqual(newcomer.core.not_ready_reason(), backend.NO_DATA_MESSAGE)
        self.assertFalse(newcomer.core.brokers.is_accepting)
        old[0].start()
        self.assert_converged(cluster, 60)

    def test_leader_warns_if_etcd_is_never_compacted(self) -> None:
        """Without compaction, etcd eventually fills up."""
        self.patch(backend, "COMPACTION_CHECK_SECONDS", 5.0)
        cluster = self.cluster()
        cluster.until(lambda: backend.NO_COMPACTION_MESSAGE in cluster.leader.events, 6.0)
        cluster.run(3.0)
        warned = [server for server in cluster.servers if backend.NO_COMPACTION_MESSAGE in server.events]
        self.assertEqual(warned, [cluster.leader])
        warned[0].events.clear()
        cluster.run(1.0)
        cluster.etcd.compact()
        cluster.run(4.0)
        self.assertNotIn(backend.NO_COMPACTION_MESSAGE, warned[0].events)


class ErasureTests(LogCase):
    def post_and_delete(self, cluster: MemoryCluster) -> None:
        seq = cluster.ask("publish", user="ana", canal="geral", message="regrettable", segredo="s")["seq"]
        self.assertEqual(cluster.ask("delete", user="ana", canal="geral", seq=seq, segredo="s")["seq"], seq)

    def keys_with_text(self, cluster: MemoryCluster) -> list[bytes]:
        return [name for name, key in cluster.etcd.keys.items() if b"regrettable" in key.value]

    def test_deleted_text_leaves_an_idle_etcd_and_a_delayed_write_does_not_bring_it_back(self) -> None:
        self.trim_often(LATE_AFTER_ENTRIES)
        cluster = self.cluster()
        self.post_and_delete(cluster)
        (name,) = self.keys_with_text(cluster)
        *_, seen, ticket = name.decode().split("/")
        body = cluster.etcd.keys[name].value[2:]
        cluster.until(lambda: not self.keys_with_text(cluster), 10.0)
        commit = cluster.leader.replica.log.commit
        cluster.etcd.ask(TXN_PATH, EtcdKeys("board").write(int(seen, 16), ticket, EntryKind.OPERATIONS, body))
        for server in cluster.servers:
            server.kill()
            server.start()
        cluster.run(10.0)
        self.assertEqual((self.keys_with_text(cluster), cluster.leader.replica.log.commit), ([], commit))
        self.publish(cluster, 1, "x")
        self.assertEqual([(each.installs, each.fatal) for each in cluster.servers], [(0, None)] * 3)

    def test_batch_that_the_anchor_overtook_is_kept(self) -> None:
        etcd, layout = EtcdCluster(1).etcd, EtcdKeys("board")
        etcd.ask(TXN_PATH, layout.write(9, "anchor", EntryKind.NOOP, b""))
        anchor = keys.Batch(etcd.revision, 9, "anchor", EntryKind.NOOP, b"")
        etcd.ask(TXN_PATH, layout.write(8, "overtaken", EntryKind.NOOP, b""))
        etcd.ask(TXN_PATH, layout.delete_before(anchor))
        self.assertEqual(len(etcd.keys_with_prefix(b"board/log/")), 2)


class MigrationTests(LogCase):
    """Tests for moving a cluster's log from Raft to etcd."""

    def moved(self, size: int) -> EtcdCluster:
        """Return an etcd cluster whose only server has the disk of one server of a Raft cluster."""
        old = self.cluster(cls=MemoryCluster, size=size)
        self.publish(old, 5, "old")
        old.run(12.0)
        old.servers[0].kill()
        new = EtcdCluster(7, size=1)
        new.time = old.time
        new.servers[0].disk = old.servers[0].disk
        return new

    def test_single_server_cluster_can_move_its_log_to_etcd(self) -> None:
        new = self.moved(1)
        new.form()
        self.publish(new, 5, "new")
        newcomer = new.add()
        self.assert_converged(new, 10)
        self.assertEqual(newcomer.installs, 1)

    def test_empty_server_of_an_existing_board_waits_for_the_one_with_the_data(self) -> None:
        new = self.moved(1)
        new.size = JOIN_ONLY
        empty = new.add()
        new.run(5.0)
        self.assertEqual(new.etcd.keys, {})
        new.servers[0].start()
        new.until(lambda: empty.installs)
        self.assert_converged(new, 5)

    def test_server_cannot_move_the_log_to_etcd_while_there_are_other_voters(self) -> None:
        """The other voters may have entries that it lacks."""
        new = self.moved(3)
        new.start()
        new.run(3.0)
        self.assertEqual(new.servers[0].fatal, node.OTHER_VOTERS_MESSAGE)


class WrongEtcdTests(LogCase):
    def fatal(self, cluster: MemoryCluster) -> set[str | None]:
        return {server.fatal for server in cluster.servers}

    def test_server_stops_if_etcd_has_the_log_of_another_cluster(self) -> None:
        cluster, other = self.cluster(size=1), self.cluster(seed=2, size=1)
        cluster.servers[0].kill()
        cluster.etcd = other.etcd
        cluster.servers[0].start()
        cluster.run(3.0)
        self.assertEqual(self.fatal(cluster), {node.OTHER_BOARD_MESSAGE})

    def test_server_cannot_join_while_another_with_its_name_is_running(self) -> None:
        """The running server may belong to another board, which would then receive this board's posts."""
        cluster = self.cluster(size=1)
        (first,) = cluster.servers
        second = cluster.add(first.name)
        cluster.run(4.0)
        self.assertEqual(second.core.not_ready_reason(), backend.NAME_TAKEN_MESSAGE)
        first.kill()
        cluster.until(lambda: second.core.replica)

    def test_servers_stop_if_the_board_is_deleted_from_etcd(self) -> None:
        cluster = self.cluster()
        cluster.etcd.keys.clear()
        cluster.run(3.0)
        self.assertEqual(self.fatal(cluster), {node.missing_log_message("bulletin")})

    def test_servers_stop_if_etcd_is_restored_from_an_older_backup(self) -> None:
        """This holds whether they are running during the restore or start afterwards."""
        self.trim_often(LATE_AFTER_ENTRIES)
        for runs, later in ((True, 0), (True, 40), (False, 0), (False, 40)):
            cluster = self.cluster(seed=3 + runs)
            self.publish(cluster, 5, "before")
            backup = {name: attrs.evolve(key) for name, key in cluster.etcd.keys.items()}
            revision = cluster.etcd.revision
            self.publish(cluster, 5, "lost")
            cluster.run(1.0)
            if not runs:
                for server in cluster.servers:
                    server.kill()
            cluster.silent = set(range(MEMBERS))
            cluster.run(1.5)
            cluster.etcd.keys, cluster.etcd.revision = backup, revision + later  # others write, too
            cluster.etcd.compact()
            cluster.silent = set()
            if not runs:
                cluster.start()
            cluster.run(10.0)
            self.assertEqual(self.fatal(cluster), {node.outdated_etcd_message("bulletin")})

    def test_full_etcd_is_reported_and_writes_resume_once_it_has_space(self) -> None:
        cluster = self.cluster()
        cluster.etcd.write_error = "etcdserver: mvcc: database space exceeded"
        call = self.post(cluster, "x")
        cluster.run(6.0)
        self.assertFalse(call.ok)
        for server in cluster.servers:
            self.assertIn("space exceeded", server.core.not_ready_reason())
        cluster.etcd.write_error = ""
        cluster.until(lambda: not cluster.unready())
        self.publish(cluster, 1, "x")
        self.assert_converged(cluster, 1)

    def test_full_etcd_is_named_to_clients_and_allows_local_reads_even_after_a_restart(self) -> None:
        cluster = self.cluster()
        self.publish(cluster, 1, "x")
        cluster.run(12.0)
        cluster.etcd.write_error = "etcdserver: mvcc: database space exceeded"
        for _ in range(2):
            for call in (cluster.send("history", canal="geral"), self.post(cluster, "y")):
                cluster.until(lambda call=call: call.answered_at is not None, 3.0)
                self.assertEqual((call.data["erro"], call.data["motivo"]), ("disco_cheio", "etcd_cheio"))
            self.assertEqual(len(cluster.ask("history", canal="geral", leitura="local")["messages"]), 1)
            for server in cluster.servers:
                server.kill()
            cluster.run(6.0)
            cluster.start()
            cluster.run(4.0)

    def test_server_that_missed_the_repair_of_a_full_etcd_fails_no_reads(self) -> None:
        cluster = self.cluster()
        self.publish(cluster, 1, "x")
        cluster.etcd.write_error = "etcdserver: mvcc: database space exceeded"
        for server in cluster.servers:
            server.kill()
        cluster.run(6.0)
        cluster.start()
        cluster.until(lambda: all(server.replica.log.is_out_of_space for server in cluster.servers))
        cluster.cut_off_from_etcd, cluster.etcd.write_error = {cluster.servers[0].name}, ""
        cluster.run(10.0)
        self.assertEqual({cluster.ask("history", canal="geral").get("erro") for _ in range(6)}, {None})

    def put(self, cluster: MemoryCluster, name: str, content: bytes) -> None:
        put = {"key": b64encode(name.encode()).decode(), "value": b64encode(content).decode()}
        cluster.etcd.ask(TXN_PATH, {"success": [{"request_put": put}]})

    def test_servers_stop_when_they_read_a_batch_written_by_a_newer_version(self) -> None:
        for content in (b"\x09\x01", b"\x00\x63"):
            cluster = self.cluster()
            self.put(cluster, "board/log/0000000000000003/x", content)
            cluster.run(1.0)
            self.assertEqual(self.fatal(cluster), {keys.NEWER_VERSION_MESSAGE})

    def test_server_registration_in_etcd_is_ignored_if_its_format_is_unknown(self) -> None:
        cluster = self.cluster()
        self.put(cluster, "board/servers/ff", b"\x92\x02\x01")
        cluster.run(2.0)
        self.publish(cluster, 1, "x")
        self.assertEqual(len(cluster.servers[0].replica.membership.members), 3)
