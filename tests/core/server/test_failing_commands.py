"""A server stops at a command that raises, and leaves behind what a rescue needs."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.command_rules import COMMAND_RULES
from bulletin.core.board.failures import format_position
from bulletin.core.errors import Reason
from bulletin.core.log.interface import index_of
from bulletin.core.repairs.command_names import kind_names
from tests.equipment.simulation.store import SimulatedStore
from tests.processes.shared_bugs import FAILING_COMMAND
from tests.support.memory_cluster import MemoryCluster, MemoryServer
from tests.support.memory_etcd_cluster import EtcdCluster


class RaftTests(SynchronousTestCase):
    make_cluster = MemoryCluster

    def setUp(self):
        self.patch(MemoryServer, "log_exception", lambda _server: None)
        self.cluster = self.make_cluster(1, size=1)
        self.cluster.form()
        (self.server,) = self.cluster.servers
        self.cluster.ask("channel", channel="geral")

    def post(self, text):
        call = self.cluster.send("publish", user="ana", channel="geral", message=text)
        self.cluster.until(lambda: call.answered_at is not None or not self.server.running)
        return call

    def restart_until_it_stops(self):
        self.cluster.start()
        self.cluster.until(lambda: not self.server.running)

    def test_acknowledged_posts_reach_the_tables_and_a_corrected_version_continues(self):
        with FAILING_COMMAND.planted():
            self.assertTrue(self.post("acknowledged").ok)
            self.assertFalse(self.post("BOOM").ok)
            failure = self.server.disk.failure
            self.assertEqual((failure.kind, failure.was_new, failure.servers), ("publish", True, ["s1"]))
            self.assertIn(format_position(failure.position), self.server.fatal)
            self.assertNotIn("BOOM", f"{failure} {self.server.fatal}")
            self.assertEqual(self.server.store.written, index_of(failure.position) - 1)
            self.assertEqual(self.server.disk.database.execute("SELECT count(*) FROM posts").get, 1)
            self.restart_until_it_stops()
            self.assertEqual(self.server.disk.failure, failure)
        self.cluster.form()
        self.assertEqual(self.server.replica.board.last_seq("geral"), 2)
        self.assertIsNone(self.server.disk.failure)

    def test_a_failure_on_replay_is_recorded_as_such(self):
        self.assertTrue(self.post("BOOM").ok)
        self.server.kill()
        with FAILING_COMMAND.planted():
            self.restart_until_it_stops()
        self.assertFalse(self.server.disk.failure.was_new)

    def test_only_the_refused_kinds_stay_out_of_the_log(self):
        self.server.kill()
        self.server.settings["refused_commands"] = frozenset({"publish", "set:apelido"})
        self.cluster.form()
        with FAILING_COMMAND.planted():
            self.assertIn(Reason.COMMAND_REFUSED.word, self.post("BOOM").data.values())
        self.cluster.ask("login", user="ana")
        refused = self.cluster.send("set", user="ana", ajuste="apelido", valor="Ana")
        accepted = self.cluster.send("set", user="ana", ajuste="pausa", valor=60)
        self.cluster.until(lambda: refused.answered_at and accepted.answered_at)
        self.assertIn(Reason.COMMAND_REFUSED.word, refused.data.values())
        self.assertTrue(accepted.ok)


class EtcdTests(RaftTests):
    make_cluster = EtcdCluster

    def test_a_restarted_server_saves_the_whole_rest_of_the_log(self):
        texts, saved = ["BOOM", *(f"later {number}" for number in range(5))], []
        for text in texts:
            self.post(text)
        self.server.kill()
        with FAILING_COMMAND.planted():
            self.restart_until_it_stops()
            self.assertTrue(self.server.disk.failure.lacks_entries)
            self.patch(SimulatedStore, "record_failure", lambda _store, *record: saved.extend(record))
            self.restart_until_it_stops()
        failure, entries = saved
        self.assertFalse(failure.was_new or failure.lacks_entries)
        for text in texts:
            self.assertIn(text.encode(), b"".join(entry.body for entry in entries))


class KindNameTests(SynchronousTestCase):
    def test_every_kind_has_a_name_of_its_own(self):
        self.assertEqual(len(set(kind_names().values())), len(COMMAND_RULES))
