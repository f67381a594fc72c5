"""Boards whose log is in etcd: whatever fails, all servers come to the same posts, and one stops if etcd has another log."""

import json
from base64 import b64decode, b64encode
from pathlib import Path

import attrs
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.etcd import backend, keys, node
from bulletin.core.etcd.keys import LATE, TXN, Keys
from bulletin.core.log.interface import EntryKind, encode_batch
from bulletin.core.server import replica
from tests.support.fake_etcd import Key
from tests.support.memory_cluster import Asked, Cluster
from tests.support.memory_etcd_cluster import MEMBERS, EtcdCluster

RECORDED = Path(__file__).with_name("log_2834dba.json")


class LogCase(SynchronousTestCase):
    def cluster(self, seed: int = 1, make: type[Cluster] = EtcdCluster, **arguments) -> Cluster:
        """A board that is formed, with a user and a channel."""
        cluster = make(seed, **arguments)
        cluster.form()
        self.assertFalse([said for server in cluster.servers for said in server.events if "can't" in said])
        self.assertEqual(cluster.ask("login", user="ana")["status"], "sucesso")
        self.assertEqual(cluster.ask("channel", channel="geral")["status"], "sucesso")
        return cluster

    def post(self, cluster: Cluster, id_: str) -> Asked:
        return cluster.send("publish", channel="geral", user="ana", message=id_, id=id_)

    def publish(self, cluster: Cluster, count: int, tag: str) -> None:
        """So many posts, each acknowledged."""
        for number in range(count):
            asked = self.post(cluster, f"{tag}{number}")
            cluster.until(lambda asked=asked: asked.answered_at is not None, 6.0)
            self.assertTrue(asked.ok, asked.data)

    def agree(self, cluster: Cluster, posts: int) -> None:
        """All have the same, and all of it."""
        cluster.settle()
        self.assertEqual(len(cluster.digests()), 1)
        for server in cluster.alive:
            page = cluster.through(server, "history", canal="geral", limite=500)
            self.assertEqual([post["seq"] for post in page["messages"]], list(range(1, posts + 1)))

    def trim_often(self, late: int = 8) -> None:
        self.patch(replica, "TRIM_SECONDS", 0.5)
        self.patch(keys, "LATE", late)


class FailureTests(LogCase):
    def test_a_member_of_etcd_dies(self) -> None:
        """What was being written is written once."""
        cluster = self.cluster()
        leader, before = cluster.leader, len(cluster.etcd.under(b"board/log/"))
        for place in (0, 1, 2, 0):
            cluster.silent = {place}
            self.publish(cluster, 5, f"{place}{cluster.time}-")
        self.assertIs(cluster.leader, leader)
        self.assertEqual(len(cluster.etcd.under(b"board/log/")), before + 20)
        self.agree(cluster, 20)

    def test_the_leader_dies(self) -> None:
        """Nobody waits until etcd removes its key."""
        cluster = self.cluster()
        for number in range(3):
            victim = cluster.leader
            victim.kill()
            begun = cluster.time
            self.publish(cluster, 1, f"{number}-")
            self.assertLess(cluster.time - begun, 1.5)
            victim.start()
            cluster.settle()
        self.agree(cluster, 3)
        self.assertEqual([server.installs for server in cluster.servers], [0, 0, 0])

    def test_many_posts_at_once(self) -> None:
        """They are written in several batches, while the leader dies."""
        cluster = self.cluster()
        asked = [self.post(cluster, f"{number}") for number in range(300)]
        cluster.run(0.004)
        cluster.leader.kill()
        cluster.until(lambda: all(one.answered_at for one in asked))
        self.assertEqual({one.data["seq"] for one in asked}, {*range(1, 301)})
        self.agree(cluster, 300)

    def test_one_server_is_enough(self) -> None:
        cluster = self.cluster()
        for victim in cluster.servers[:2]:
            victim.kill()
        self.publish(cluster, 3, "x")
        self.agree(cluster, 3)

    def test_a_leader_hands_over(self) -> None:
        """Its disk is nearly full."""
        cluster = self.cluster()
        victim = cluster.leader
        victim.input(victim.core.measured, 1, 1)
        cluster.until(lambda: cluster.leader not in {None, victim})
        self.publish(cluster, 3, "x")
        cluster.run(0.5)
        self.assertEqual(len(cluster.digests()), 1)

    def test_a_disk_that_hangs(self) -> None:
        """Its server leads no more, holds no more than it can, and does not fill etcd."""
        self.trim_often()
        self.patch(node, "STALL_SECONDS", 2.0)
        self.patch(node, "BUDGET_BYTES", 64 * 200)
        self.patch(node, "UNTAKEN_BYTES", 4000)
        cluster = self.cluster(retained=16)
        victim = cluster.leader
        victim.hang_disk()
        victim.store.backlog = 2**40
        cluster.until(lambda: cluster.leader not in {None, victim})
        for number in range(10):
            self.publish(cluster, 20, f"{number}-")
            cluster.run(0.6)
        self.assertLess(len(cluster.etcd.under(b"board/log/")), 120)
        victim.store.backlog = 0
        victim.free_disk()
        self.agree(cluster, 200)

    def test_servers_that_do_not_reach_each_other(self) -> None:
        """Etcd is enough for all they do."""
        cluster = self.cluster()
        cluster.cut = {
            frozenset((one.name, other.name)) for one in cluster.servers for other in cluster.servers
        }
        cluster.run(2.0)
        for server in cluster.servers:
            self.assertTrue(
                cluster.through(server, "publish", channel="geral", user="ana", message="x")["seq"]
            )
        self.agree(cluster, 3)

    def test_etcd_is_away(self) -> None:
        """Writes are refused in time, local reads work, and the operator reads why."""
        cluster = self.cluster()
        self.publish(cluster, 1, "x")
        cluster.settle()
        cluster.silent = set(range(MEMBERS))
        asked = self.post(cluster, "lost")
        cluster.until(lambda: asked.answered_at is not None, 6.0)
        self.assertIn(asked.data["erro"], {"sem_lider", "tempo_esgotado"})
        for reason in cluster.unready():
            self.assertIn("can't use etcd at", reason)
        self.assertEqual(len(cluster.ask("history", canal="geral", leitura="local")["messages"]), 1)
        cluster.silent = set()
        cluster.until(lambda: not cluster.unready())
        self.publish(cluster, 1, "y")

    def test_weather(self) -> None:
        """Everything at random, from a seed."""
        self.trim_often(late=30)
        self.patch(keys, "PAGE", 5)
        for seed in range(8):
            cluster = self.cluster(seed, size=2 + seed % 3, retained=24)
            asked: dict[str, Asked] = {}
            for _ in range(40):
                for _ in range(cluster.rng.randint(0, 12)):
                    asked[f"p{len(asked)}"] = self.post(cluster, f"p{len(asked)}")
                self.harm(cluster)
                cluster.run(cluster.rng.uniform(0.1, 1.5))
            cluster.silent, cluster.apart, cluster.cut, cluster.stuck = set(), set(), set(), 0.0
            for server in cluster.servers:
                self.assertIsNone(server.fatal, seed)
                if server.paused:
                    server.resume()
                if not server.running:
                    server.start()
            cluster.run(20.0)
            posts = [self.insist(cluster, id_, one) for id_, one in asked.items()]
            cluster.settle()
            self.assertEqual(len(cluster.digests()), 1, seed)
            self.assertEqual(sorted(one.data["seq"] for one in posts), list(range(1, len(posts) + 1)))

    def insist(self, cluster: Cluster, id_: str, asked: Asked) -> Asked:
        """Send it until it is acknowledged."""
        while not asked.ok:
            asked = self.post(cluster, id_)
            cluster.until(lambda asked=asked: asked.answered_at is not None, 8.0)
        return asked

    def harm(self, cluster: Cluster) -> None:
        """Something happens, or ends."""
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
                cluster.apart ^= {server.name}
            case 5:
                cluster.etcd.compact()
            case 6:
                cluster.stuck = rng.choice((0.0, 0.0, 0.2))
            case 7:
                cluster.cut ^= {frozenset(rng.sample([*cluster.names], 2))}
            case _:
                cluster.silent, cluster.apart = set(), set()


class ReadingTests(LogCase):
    def test_a_late_batch_is_none(self) -> None:
        """Etcd may write one long after everybody has given it up, and the board may have forgotten its commands by then."""
        self.patch(keys, "LATE", 4)
        cluster = self.cluster()
        self.publish(cluster, 10, "x")
        cluster.settle()
        stray = Keys("board").write(3, "stray", EntryKind.OPERATIONS, encode_batch([b"anything"]))
        cluster.etcd.ask(TXN, stray)
        cluster.run(0.5)
        cluster.servers[0].kill()
        cluster.servers[0].start()
        self.publish(cluster, 1, "y")
        self.agree(cluster, 11)

    def test_more_than_a_page_to_read(self) -> None:
        """A server that comes back reads several pages, while more is written and somebody compacts etcd."""
        self.patch(keys, "PAGE", 7)
        for late in (LATE, 5):
            self.patch(keys, "LATE", late)
            cluster = self.cluster(seed=late)
            victim = cluster.servers[1]
            victim.kill()
            self.publish(cluster, 40, "away")
            cluster.etcd.compact()
            victim.start()
            self.publish(cluster, 20, "back")
            self.agree(cluster, 60)
            self.assertEqual(victim.installs, 0)

    def test_a_watch_that_begins_too_early(self) -> None:
        """As some versions do, if a member has just got a snapshot: nothing is read twice."""
        cluster = self.cluster()
        self.publish(cluster, 8, "x")
        cluster.etcd.early = 5
        for place in range(MEMBERS):
            cluster.silent = {place}  # those who watch it go on at another one
            self.publish(cluster, 4, f"y{place}-")
            cluster.run(2.0)
        cluster.silent = set()
        self.agree(cluster, 20)

    def test_a_log_of_2834dba(self) -> None:
        """Posts come to the same places in the log, and a repeated request still has its receipt."""
        recorded = json.loads(RECORDED.read_text())
        cluster = EtcdCluster(1)
        cluster.etcd.revision = recorded["revision"]
        for name, (created, modified, value) in recorded["keys"].items():
            cluster.etcd.keys[name.encode()] = Key(created, modified, b64decode(value), "0")
        cluster.form()
        for number, post in enumerate(recorded["posts"]):
            answer = cluster.ask("publish", channel="geral", user="ana", message=f"{number}", id=f"{number}")
            self.assertEqual({name: answer[name] for name in post}, post)
        self.publish(cluster, 1, "new")
        self.agree(cluster, len(recorded["posts"]) + 1)


class TrimmingTests(LogCase):
    def test_old_keys_are_removed(self) -> None:
        """As many stay as servers need; late batches may be as far behind.  A new server copies the tables."""
        self.trim_often()
        cluster = self.cluster(retained=16)
        most = 0
        for number in range(10):
            self.publish(cluster, 20, f"{number}-")
            cluster.run(1.5)
            most = max(most, len(cluster.etcd.under(b"board/log/")))
        self.assertLess(most, 100)
        newcomer = cluster.add()
        self.agree(cluster, 200)
        self.assertEqual(newcomer.installs, 1)

    def test_a_server_that_was_away_during_a_deletion_needs_no_snapshot(self) -> None:
        cluster = self.cluster()
        absent = next(server for server in cluster.servers if not server.leads)
        absent.kill()
        seq = cluster.ask("publish", user="ana", canal="geral", message="x", segredo="s")["seq"]
        self.assertEqual(cluster.ask("delete", user="ana", canal="geral", seq=seq, segredo="s")["seq"], seq)
        cluster.run(60.0)
        cluster.leader.kill()
        cluster.run(60.0)
        absent.start()
        cluster.settle()
        self.assertEqual(absent.installs, 0)

    def test_trimming_goes_on_in_portions_although_requests_get_lost(self) -> None:
        self.patch(node, "TRIM_ENTRIES_MAX", 8)
        self.patch(keys, "LATE", 5)
        cluster = self.cluster(retained=1)
        self.publish(cluster, 100, "x")
        lost = iter([True, False] * 5)
        trim = Keys.trim
        self.patch(Keys, "trim", lambda *arguments: {} if next(lost, False) else trim(*arguments))
        cluster.until(lambda: len(cluster.etcd.under(b"board/log/")) < 15, 90.0)

    def test_a_server_without_room_for_a_snapshot_holds_no_entries(self) -> None:
        self.patch(Cluster, "retain_seconds", 5.0)
        self.patch(keys, "LATE", 5)
        cluster = self.cluster(retained=1)
        self.publish(cluster, 20, "a")
        cluster.run(30.0)
        newcomer = cluster.add()
        newcomer.core.measured(1, 0)
        cluster.until(lambda: newcomer.core.replica and newcomer.replica.log.source)
        self.publish(cluster, 50, "b")
        cluster.until(lambda: len(cluster.etcd.under(b"board/log/")) < 15, 60.0)
        newcomer.core.measured(2**40, 0)
        self.agree(cluster, 70)

    def test_large_posts(self) -> None:
        """Files would fill etcd long before as many entries have come as usually stay."""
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

    def test_the_log_is_trimmed_while_it_is_read(self) -> None:
        """What a server has not read yet may be gone: then it copies the tables."""
        self.patch(keys, "PAGE", 7)
        self.patch(keys, "LATE", 5)
        cluster = self.cluster()
        victim = next(server for server in cluster.servers if not server.leads)
        victim.kill()
        self.publish(cluster, 60, "x")
        victim.start()
        before = victim.replica.applied
        cluster.until(lambda: victim.replica.applied > before)
        beginning = keys.beginning_of(cluster.etcd.ask(TXN, Keys("board").look()), 2)
        cluster.etcd.ask(TXN, Keys("board").trim(beginning, cluster.leader.replica.applied - 20))
        self.agree(cluster, 60)
        self.assertEqual(victim.installs, 1)

    def test_nobody_has_what_is_no_longer_in_etcd(self) -> None:
        """The operator is told, and the board goes on when a server with data is back."""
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
        self.assertEqual(newcomer.core.unready(), backend.NO_DATA)
        self.assertFalse(newcomer.core.brokers.accepting)
        old[0].start()
        self.agree(cluster, 60)

    def test_nobody_compacts_etcd(self) -> None:
        """Then it will be full one day, which the leader says."""
        self.patch(backend, "HISTORY_SECONDS", 5.0)
        cluster = self.cluster()
        cluster.run(6.0)
        told = [server for server in cluster.servers if backend.HISTORY in server.events]
        self.assertEqual(told, [cluster.leader])
        told[0].events.clear()
        cluster.run(1.0)
        cluster.etcd.compact()
        cluster.run(4.0)
        self.assertNotIn(backend.HISTORY, told[0].events)


class MovingTests(LogCase):
    """A board whose servers have the log moves to etcd."""

    def moved(self, size: int) -> EtcdCluster:
        """The disk of a server, in a cluster that uses etcd."""
        old = self.cluster(make=Cluster, size=size)
        self.publish(old, 5, "old")
        old.run(12.0)
        old.servers[0].kill()
        new = EtcdCluster(7, size=1)
        new.time = old.time
        new.servers[0].disk = old.servers[0].disk
        return new

    def test_a_board_of_one_server(self) -> None:
        new = self.moved(1)
        new.form()
        self.publish(new, 5, "new")
        newcomer = new.add()
        self.agree(new, 10)
        self.assertEqual(newcomer.installs, 1)

    def test_one_of_several_voters_may_not(self) -> None:
        """Others may have more than it."""
        new = self.moved(3)
        new.start()
        new.run(3.0)
        self.assertEqual(new.servers[0].fatal, node.NOT_ALONE)


class WrongEtcdTests(LogCase):
    def fatal(self, cluster: Cluster) -> set[str | None]:
        return {server.fatal for server in cluster.servers}

    def test_another_board_is_there(self) -> None:
        cluster, other = self.cluster(size=1), self.cluster(seed=2, size=1)
        cluster.servers[0].kill()
        cluster.etcd = other.etcd
        cluster.servers[0].start()
        cluster.run(3.0)
        self.assertEqual(self.fatal(cluster), {node.OTHER_BOARD})

    def test_a_server_of_this_name_runs(self) -> None:
        """It may be that of another board, which would get the posts of this one."""
        cluster = self.cluster(size=1)
        (first,) = cluster.servers
        second = cluster.add(first.name)
        cluster.run(4.0)
        self.assertEqual(second.core.unready(), backend.NAME_TAKEN)
        first.kill()
        cluster.until(lambda: second.core.replica)

    def test_the_keys_are_deleted(self) -> None:
        cluster = self.cluster()
        cluster.etcd.keys.clear()
        cluster.run(3.0)
        self.assertEqual(self.fatal(cluster), {node.gone()})

    def test_etcd_is_restored_from_a_backup(self) -> None:
        """Servers that have more than it stop, whether they run meanwhile, or start later."""
        self.trim_often(LATE)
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
            self.assertEqual(self.fatal(cluster), {node.old_etcd()})

    def test_it_is_full(self) -> None:
        """It answers, and writes nothing: the operator is told, and the board goes on when it can."""
        cluster = self.cluster()
        cluster.etcd.refuses = "etcdserver: mvcc: database space exceeded"
        asked = self.post(cluster, "x")
        cluster.run(6.0)
        self.assertFalse(asked.ok)
        for server in cluster.servers:
            self.assertIn("space exceeded", server.core.unready())
        cluster.etcd.refuses = ""
        cluster.until(lambda: not cluster.unready())
        self.publish(cluster, 1, "x")
        self.agree(cluster, 1)

    def put(self, cluster: Cluster, name: str, content: bytes) -> None:
        put = {"key": b64encode(name.encode()).decode(), "value": b64encode(content).decode()}
        cluster.etcd.ask(TXN, {"success": [{"request_put": put}]})

    def test_a_batch_of_a_later_version(self) -> None:
        """Servers that can't apply it stop, and say what to do."""
        for content in (b"\x09\x01", b"\x00\x63"):
            cluster = self.cluster()
            self.put(cluster, "board/log/0000000000000003/x", content)
            cluster.run(1.0)
            self.assertEqual(self.fatal(cluster), {keys.NEWER})

    def test_a_server_of_a_later_version(self) -> None:
        """If its key can't be read, it is left out."""
        cluster = self.cluster()
        self.put(cluster, "board/servers/ff", b"\x92\x02\x01")
        cluster.run(2.0)
        self.publish(cluster, 1, "x")
        self.assertEqual(len(cluster.servers[0].replica.roster.members), 3)
