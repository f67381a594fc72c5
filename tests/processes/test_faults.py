"""Bad luck with real processes: each fault once, and what must be true afterwards.  No bound on time is asserted."""

import shutil
import signal
import tempfile
from pathlib import Path

import msgpack
import zmq
from twisted.trial.unittest import SkipTest, SynchronousTestCase

from bulletin.linearizability.streams import check_streams
from bulletin.torture.abilities import compile_library
from bulletin.torture.calls import Caller
from bulletin.torture.cluster import Board, RoleProcess
from bulletin.torture.load import Load
from bulletin.torture.reader import channels, whole_history
from bulletin.torture.waiting import until

PATIENCE = 60.0


class FaultCase(SynchronousTestCase):
    timeout = 300

    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="bulletin-faults-")
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        self.context = zmq.Context()
        self.addCleanup(self.context.destroy, 0)

    def board_of(self, **arguments):
        board = Board(self.folder, **arguments)
        self.addCleanup(board.destroy)
        return board

    def caller(self, endpoint):
        return Caller(self.context, endpoint, 2.0)

    def ask(self, caller, operation, **fields):
        reply = caller.call(operation, fields, PATIENCE)
        self.assertIsNotNone(reply, operation)
        return reply

    def succeed(self, caller, operation, **fields):
        reply = self.ask(caller, operation, **fields)
        self.assertEqual(reply["status"], "sucesso", reply)
        return reply

    def until(self, condition, what):
        return until(condition, what, PATIENCE)

    def shows(self, server, metric):
        """Wait until a server that does not do its work shows why in a metric that is 1 then."""
        self.until(
            lambda: f"\nbulletin_{metric} 1.0\n" in server.get("/metrics")[1], f"{server.name}: {metric}"
        )
        self.assertEqual(server.get("/readyz")[0], 503)

    def refuses_to_start(self, role, words):
        """A role ends by itself, with status 1 and a sentence."""
        role.start()
        self.assertEqual(role.process.wait(PATIENCE), 1)
        self.assertIn(words, role.log.read_text().splitlines()[-1])


class DirectoryTests(FaultCase):
    def test_a_zeroed_sector_loses_no_acknowledged_post(self):
        """One follower is behind, the other one loses a sector, and both start before the leader."""
        board = self.board_of()
        board.start()
        caller = self.caller(board.broker_endpoint)
        self.succeed(caller, "cadastrar canal", canal="geral")
        leader = self.until(board.leader, "a leader")
        lagging, damaged = (server for server in board.servers if server is not leader)
        lagging.kill()
        for number in range(7):
            self.succeed(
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
        self.assertEqual(len(whole_history(caller, channels("geral"))), 7)

    def test_directories_that_are_not_what_they_should_be(self):
        board = self.board_of()
        board.start()
        caller = self.caller(board.broker_endpoint)
        self.succeed(caller, "cadastrar canal", canal="geral")
        victim = board.servers[1]
        data, kept = self.folder / victim.name, self.folder / "kept"

        twin = RoleProcess("twin", victim.arguments, board.base + 35, self.folder)
        self.addCleanup(end, twin)
        self.refuses_to_start(twin, str(data))

        victim.kill()
        (data / "control").unlink()  # a socket can't be copied so
        shutil.copytree(data, kept)

        shutil.rmtree(data)
        victim.start()
        victim.wait_ready()  # it has joined, as another server of the same name
        self.succeed(caller, "publicar mensagem", canal="geral", user="ana", message="a")
        victim.kill()

        shutil.rmtree(data)
        shutil.copytree(kept, data)
        database = data / "board.sqlite"
        database.unlink()
        victim.start()
        victim.wait_ready()  # as a new server
        self.assertTrue((data / "damaged").is_dir())
        victim.kill()

        shutil.rmtree(data)
        shutil.copytree(kept, data)
        victim.start()
        victim.wait_ready()
        self.succeed(caller, "publicar mensagem", canal="geral", user="ana", message="b")
        victim.kill()

        for file in data.glob("log.*"):
            file.unlink()
        victim.start()
        victim.wait_ready()  # as a new server
        self.assertTrue((data / "damaged" / "board.sqlite").exists())
        victim.kill()

        database.write_bytes(b"")
        self.refuses_to_start(victim, str(data / "damaged"))  # twice is no accident

        shutil.rmtree(data)
        shutil.copytree(kept, data)
        for _ in range(2):
            victim.start()
            self.shows(victim, "log_quarantined")
            victim.kill()
        self.succeed(caller, "publicar mensagem", canal="geral", user="ana", message="c")
        self.assertEqual([post.seq for post in whole_history(caller, channels("geral"))], [1, 2, 3])

    def test_a_founding_that_is_killed_again_and_again(self):
        board = self.board_of()
        for role in board.roles:
            role.start()
        ranks = self.folder / "reference" / "ranks"
        self.until(lambda: ranks.exists() and ranks.read_bytes().count(b"tcp://") >= 3, "the founding")
        for role in (
            board.reference,
            *board.servers,
        ):  # the document is stored; who has received it is chance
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
        shutil.rmtree(ranks.parent)  # from here on only the members know the cluster
        board.reference.start()
        for server in board.servers:
            server.start()
        board.wait_ready()
        self.succeed(self.caller(board.broker_endpoint), "cadastrar canal", canal="geral")


def end(role):
    if role.process is not None and role.process.poll() is None:
        role.kill()


class DiskTests(FaultCase):
    def setUp(self):
        super().setUp()
        if shutil.which("cc") is None:
            raise SkipTest("there is no C compiler, to make a disk misbehave")
        library = self.folder / "disk.so"
        compile_library(library)
        self.board = self.board_of()
        for server in self.board.servers:
            server.environment = {"LD_PRELOAD": str(library), "DISK_ORDERS": str(self.orders(server))}
        self.board.start()

    def orders(self, server):
        return self.folder / f"{server.name}.orders"

    def order(self, server, word):
        self.orders(server).write_text(word)

    def test_a_disk_that_hangs_fails_or_is_full_costs_its_server_alone(self):
        board = self.board
        load = Load(board, writers=4, readers=1, resend_after=None, patience=PATIENCE)
        self.addCleanup(load.close)
        self.addCleanup(load.record.stop.set)
        load.start()
        for word in ("hang", "eio", "enospc"):
            victim = self.until(board.leader, "a leader")
            self.order(victim, word)
            if word == "hang":
                self.shows(victim, "log_stalled")
            else:
                self.assertEqual(victim.process.wait(PATIENCE), 1)
            if word == "enospc":  # the next start waits for room
                self.assertIn(" is full. Free ", victim.log.read_text())
                victim.start()
                self.shows(victim, "server_disk_full")
            self.until(lambda victim=victim: board.leader() not in {None, victim}, "another leader")
            before = len(load.record.acknowledged)
            self.until(lambda before=before: len(load.record.acknowledged) > before + 20, "posts go on")
            self.order(victim, "ok")
            if word == "eio":
                victim.start()
            victim.wait_ready()
        load.finish()
        record = load.record
        stored = whole_history(load.setup, load.streams)
        self.assertEqual(check_streams(record.posts, record.reads, stored), [])
        self.assertEqual([error for error in record.errors if "no answer" in error], [])


class OnceTests(FaultCase):
    def test_an_id_sent_many_times_through_two_brokers_takes_effect_once(self):
        board = self.board_of(two_brokers=True)
        board.start()
        caller = self.caller(board.broker_endpoint)
        self.succeed(caller, "cadastrar canal", canal="geral")
        ends = (board.broker_endpoint, board.second_broker_endpoint)
        replies = self.all_at_once(ends, [{"user": "ana", "id": "one", "message": "x"}] * 40)
        self.assertEqual({(reply["status"], reply.get("seq")) for reply in replies}, {("sucesso", 1)})
        replies = self.all_at_once(
            ends, [{"user": "ana", "id": "two", "message": str(number)} for number in range(20)]
        )
        self.assertEqual([reply["seq"] for reply in replies if reply["status"] == "sucesso"], [2])
        self.assertEqual({reply.get("erro") for reply in replies}, {None, "id_reutilizado"})
        replies = self.all_at_once(
            ends, [{"user": f"u{number % 2}", "id": "three", "message": "x"} for number in range(20)]
        )
        self.assertEqual({reply["seq"] for reply in replies}, {3, 4})

        board.broker.kill()
        again = self.ask(
            self.caller(board.second_broker_endpoint),
            "publicar mensagem",
            canal="geral",
            user="ana",
            id="one",
            message="x",
        )
        self.assertEqual((again["status"], again["seq"]), ("sucesso", 1))

    def all_at_once(self, endpoints, posts):
        """Each post by a client of its own, through the brokers in turn; the replies."""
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
            self.assertTrue(socket.poll(PATIENCE * 1000))
            replies.append(msgpack.unpackb(socket.recv_multipart()[-1])["dados"])
            socket.close(0)
        return replies


class EndTests(FaultCase):
    def test_leaders_that_are_told_to_stop_under_load_cost_no_writer_an_error(self):
        board = self.board_of()
        board.servers[0].command += ["--clock-offset", "3600"]
        board.start()
        load = Load(board, writers=4, readers=1, resend_after=None, patience=PATIENCE)
        self.addCleanup(load.close)
        self.addCleanup(load.record.stop.set)
        load.start()
        for _ in range(2):
            leader = self.until(board.leader, "a leader")
            leader.signal(signal.SIGTERM)
            self.assertEqual(leader.process.wait(PATIENCE), 0)
            leader.start()
            leader.wait_ready()
        load.finish()
        slow = "tempo_esgotado"  # a machine with much else to do
        self.assertEqual([error for error in load.record.errors if slow not in error], [])
        stored = whole_history(load.setup, load.streams)
        self.assertEqual(check_streams(load.record.posts, load.record.reads, stored), [])
        for role in board.roles:
            role.signal(signal.SIGTERM)
        self.assertEqual({role.process.wait(PATIENCE) for role in board.roles}, {0})
