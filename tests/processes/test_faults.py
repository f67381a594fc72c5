"""Inject specific faults into real processes and check the outcome. No latency is asserted."""

import shutil
import signal
import tempfile
from pathlib import Path

import msgpack
import zmq
from twisted.trial.unittest import SynchronousTestCase

from tests.equipment.linearizability.streams import check_streams
from tests.equipment.torture.capabilities import compile_library
from tests.equipment.torture.cluster import ProcessCluster, RoleProcess
from tests.equipment.torture.raw_client import RawClient
from tests.equipment.torture.reader import channel_streams, read_full_history
from tests.equipment.torture.waiting import until
from tests.equipment.torture.workload import Workload
from tests.support.optional import C_COMPILER, require

TIMEOUT_SECONDS = 60.0


class FaultCase(SynchronousTestCase):
    timeout = 300

    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="bulletin-faults-")
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        self.context = zmq.Context()
        self.addCleanup(self.context.destroy, 0)

    def make_board(self, **arguments):
        board = ProcessCluster(self.folder, **arguments)
        self.addCleanup(board.destroy)
        return board

    def caller(self, endpoint):
        return RawClient(self.context, endpoint, 2.0)

    def call(self, caller, operation, **fields):
        reply = caller.call(operation, fields, TIMEOUT_SECONDS)
        self.assertIsNotNone(reply, operation)
        return reply

    def call_ok(self, caller, operation, **fields):
        reply = self.call(caller, operation, **fields)
        self.assertEqual(reply["status"], "sucesso", reply)
        return reply

    def until(self, condition, what):
        return until(condition, what, TIMEOUT_SECONDS)

    def assert_unready_with(self, server, metric):
        """Wait until the server sets this gauge to 1, and assert that it reports itself as not ready."""
        self.until(
            lambda: f"\nbulletin_{metric} 1.0\n" in server.get("/metrics")[1], f"{server.name}: {metric}"
        )
        self.assertEqual(server.get("/readyz")[0], 503)

    def assert_refuses_to_start(self, role, words):
        """Assert that the role exits with status 1 and that its last log line contains `words`."""
        role.start()
        self.assertEqual(role.process.wait(TIMEOUT_SECONDS), 1)
        self.assertIn(words, role.log.read_text().splitlines()[-1])


class DirectoryTests(FaultCase):
    def test_zeroed_log_sector_loses_no_acknowledged_post(self):
        """One follower lags, the other loses a sector, and both restart before the leader."""
        board = self.make_board()
        board.start()
        caller = self.caller(board.broker_endpoint)
        self.call_ok(caller, "cadastrar canal", canal="geral")
        leader = self.until(board.leader, "a leader")
        lagging, damaged = (server for server in board.servers if server is not leader)
        lagging.kill()
        for number in range(7):
            self.call_ok(
                caller, "publicar mensagem", canal="geral", user="ana", message=f"post {number} " * 99
            )
        damaged.kill()
        leader.kill()
        log = board.data(damaged) / "log.1"
        content = bytearray(log.read_bytes())
        start = content.index(b"post 2") // 512 * 512 + 512
        content[start : start + 512] = bytes(512)
        log.write_bytes(content)

        lagging.start()
        damaged.start()
        evidence = board.data(damaged) / "damaged" / "log.1"
        self.until(evidence.exists, "the damage is noticed")
        self.assertTrue(evidence.read_bytes() == content)
        leader.start()
        board.wait_ready()
        self.assertEqual(len(read_full_history(caller, channel_streams("geral"))), 7)

    def test_no_post_is_lost_when_a_server_starts_on_a_missing_outdated_or_damaged_data_directory(self):
        board = self.make_board()
        board.start()
        caller = self.caller(board.broker_endpoint)
        self.call_ok(caller, "cadastrar canal", canal="geral")
        victim = board.servers[1]
        data, saved = self.folder / victim.name, self.folder / "kept"

        twin = RoleProcess("twin", victim.arguments, board.base + 35, self.folder)
        self.addCleanup(kill_if_running, twin)
        self.assert_refuses_to_start(twin, str(data))

        victim.kill()
        (data / "control").unlink()  # copytree cannot copy a socket
        shutil.copytree(data, saved)

        shutil.rmtree(data)
        victim.start()
        victim.wait_ready()  # it joins as a new server with the same name
        self.call_ok(caller, "publicar mensagem", canal="geral", user="ana", message="a")
        victim.kill()

        shutil.rmtree(data)
        shutil.copytree(saved, data)
        database = data / "board.sqlite"
        database.unlink()
        victim.start()
        victim.wait_ready()  # it joins as a new server
        self.assertTrue((data / "damaged").is_dir())
        victim.kill()

        shutil.rmtree(data)
        shutil.copytree(saved, data)
        victim.start()
        victim.wait_ready()
        self.call_ok(caller, "publicar mensagem", canal="geral", user="ana", message="b")
        victim.kill()

        for file in data.glob("log.*"):
            file.unlink()
        victim.start()
        victim.wait_ready()  # it joins as a new server
        self.assertTrue((data / "damaged" / "board.sqlite").exists())
        victim.kill()

        database.write_bytes(b"")
        self.assert_refuses_to_start(victim, str(data / "damaged"))  # repeated damage needs an operator

        shutil.rmtree(data)
        shutil.copytree(saved, data)
        for _ in range(2):
            victim.start()
            self.assert_unready_with(victim, "log_quarantined")
            victim.kill()
        self.call_ok(caller, "publicar mensagem", canal="geral", user="ana", message="c")
        self.assertEqual(
            [post.seq for post in read_full_history(caller, channel_streams("geral"))], [1, 2, 3]
        )

    def test_bootstrap_completes_despite_repeated_kills(self):
        board = self.make_board()
        for role in board.roles:
            role.start()
        ranks = self.folder / "reference" / "ranks"
        self.until(lambda: ranks.exists() and ranks.read_bytes().count(b"tcp://") >= 3, "the founding")
        # The bootstrap document is stored, but some servers may not have received it yet.
        for role in (board.reference, *board.servers):
            role.kill()
        board.reference.start()
        for server in board.servers:
            server.start()
        self.until(
            lambda: any(
                "\nbulletin_server_empty 0.0\n" in server.get("/metrics")[1] for server in board.servers
            ),
            "a member",
        )
        for server in board.servers:
            server.kill()
        board.reference.kill()
        shutil.rmtree(ranks.parent)  # now only the members know the cluster
        board.reference.start()
        for server in board.servers:
            server.start()
        board.wait_ready()
        self.call_ok(self.caller(board.broker_endpoint), "cadastrar canal", canal="geral")


def kill_if_running(role):
    if role.process is not None and role.process.poll() is None:
        role.kill()


class DiskTests(FaultCase):
    def setUp(self):
        super().setUp()
        require(C_COMPILER)
        library = self.folder / "disk.so"
        compile_library(library)
        self.board = self.make_board()
        for server in self.board.servers:
            server.environment = {"LD_PRELOAD": str(library), "DISK_ORDERS": str(self.fault_file(server))}
        self.board.start()

    def fault_file(self, server):
        return self.folder / f"{server.name}.orders"

    def inject_fault(self, server, fault):
        self.fault_file(server).write_text(fault)

    def test_hanging_failing_or_full_disk_affects_only_its_server(self):
        board = self.board
        load = Workload(board, writers=4, readers=1, resend_after=None, timeout=TIMEOUT_SECONDS)
        self.addCleanup(load.close)
        self.addCleanup(load.record.stop.set)
        load.start()
        for fault in ("hang", "eio", "enospc"):
            victim = self.until(board.leader, "a leader")
            self.inject_fault(victim, fault)
            if fault == "hang":
                self.assert_unready_with(victim, "log_stalled")
            else:
                self.assertEqual(victim.process.wait(TIMEOUT_SECONDS), 1)
            if fault == "enospc":  # after a restart, the server waits for free space
                self.assertIn(" is full. Free ", victim.log.read_text())
                victim.start()
                self.assert_unready_with(victim, "server_disk_full")
            self.until(lambda victim=victim: board.leader() not in {None, victim}, "another leader")
            before = len(load.record.acknowledged)
            self.until(lambda before=before: len(load.record.acknowledged) > before + 20, "posts go on")
            self.inject_fault(victim, "ok")
            if fault == "eio":
                victim.start()
            victim.wait_ready()
        load.finish()
        record = load.record
        stored = read_full_history(load.setup, load.streams)
        self.assertEqual(check_streams(record.posts, record.reads, stored), [])
        self.assertEqual([error for error in record.errors if "no answer" in error], [])


class IdempotencyTests(FaultCase):
    def test_request_repeated_through_two_brokers_takes_effect_once(self):
        board = self.make_board(two_brokers=True)
        board.start()
        caller = self.caller(board.broker_endpoint)
        self.call_ok(caller, "cadastrar canal", canal="geral")
        endpoints = (board.broker_endpoint, board.second_broker_endpoint)
        replies = self.post_concurrently(endpoints, [{"user": "ana", "id": "one", "message": "x"}] * 40)
        self.assertEqual({(reply["status"], reply.get("seq")) for reply in replies}, {("sucesso", 1)})
        replies = self.post_concurrently(
            endpoints, [{"user": "ana", "id": "two", "message": str(number)} for number in range(20)]
        )
        self.assertEqual([reply["seq"] for reply in replies if reply["status"] == "sucesso"], [2])
        self.assertEqual({reply.get("erro") for reply in replies}, {None, "id_reutilizado"})
        replies = self.post_concurrently(
            endpoints, [{"user": f"u{number % 2}", "id": "three", "message": "x"} for number in range(20)]
        )
        self.assertEqual({reply["seq"] for reply in replies}, {3, 4})

        board.broker.kill()
        again = self.call(
            self.caller(board.second_broker_endpoint),
            "publicar mensagem",
            canal="geral",
            user="ana",
            id="one",
            message="x",
        )
        self.assertEqual((again["status"], again["seq"]), ("sucesso", 1))

    def post_concurrently(self, endpoints, posts):
        """Send each post from its own socket, alternating between the brokers, and return the replies."""
        sockets = []
        for number, _ in enumerate(posts):
            socket = self.context.socket(zmq.DEALER)
            socket.connect(endpoints[number % len(endpoints)])
            sockets.append(socket)
        for socket, post in zip(sockets, posts, strict=True):
            fields = {"canal": "geral", "timestamp": 0.0, "clock": 0, **post}
            socket.send_multipart([b"", msgpack.packb({"opcao": "publicar mensagem", "dados": fields})])
        replies = []
        for socket in sockets:
            self.assertTrue(socket.poll(TIMEOUT_SECONDS * 1000))
            replies.append(msgpack.unpackb(socket.recv_multipart()[-1])["dados"])
            socket.close(0)
        return replies


class ShutdownTests(FaultCase):
    def test_graceful_leader_shutdown_under_load_causes_no_write_errors(self):
        board = self.make_board()
        board.servers[0].command += ["--clock-offset", "3600"]
        board.start()
        load = Workload(board, writers=4, readers=1, resend_after=None, timeout=TIMEOUT_SECONDS)
        self.addCleanup(load.close)
        self.addCleanup(load.record.stop.set)
        load.start()
        for _ in range(2):
            leader = self.until(board.leader, "a leader")
            leader.signal(signal.SIGTERM)
            self.assertEqual(leader.process.wait(TIMEOUT_SECONDS), 0)
            leader.start()
            leader.wait_ready()
        load.finish()
        slow = "tempo_esgotado"  # timeouts are possible on a busy machine
        self.assertEqual([error for error in load.record.errors if slow not in error], [])
        stored = read_full_history(load.setup, load.streams)
        self.assertEqual(check_streams(load.record.posts, load.record.reads, stored), [])
        for role in board.roles:
            role.signal(signal.SIGTERM)
        self.assertEqual({role.process.wait(TIMEOUT_SECONDS) for role in board.roles}, {0})
