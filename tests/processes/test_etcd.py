"""Server failures and migration on real boards that keep their log in etcd."""

import json
import tempfile
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from bulletin.storage.prefixes import recorded_etcd_prefix
from tests.equipment.torture.etcd import EtcdCluster
from tests.equipment.torture.forked import run
from tests.equipment.torture.waiting import until
from tests.processes.changes import Operator, Writers
from tests.support.optional import ETCD, skip_reason

POSTS = 20


class EtcdTests(SynchronousTestCase):
    timeout = 300
    skip = skip_reason(ETCD)

    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory(prefix="bulletin-etcd-")
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)

    def check(self, operator: Operator, writers: Writers) -> None:
        """Assert that no write failed and that each post is stored exactly once."""
        self.assertEqual(writers.failures, [])
        texts = operator.texts(operator.board)
        self.assertEqual(len(texts), len(writers.ack_times))
        self.assertEqual(len(set(texts)), len(texts), "a post is there twice")

    def test_no_write_fails_when_two_of_seven_servers_are_replaced(self) -> None:
        operator = Operator(self.folder, 7, EtcdCluster(self.folder))
        self.addCleanup(operator.close)
        writers = operator.begin(rate=100.0)
        self.addCleanup(writers.end)
        for victim in operator.board.servers[:2]:
            victim.kill()
            operator.add()
        writers.end()
        self.check(operator, writers)

        def admin(*words):
            return run(
                "bulletin-admin", "--data", operator.board.data(operator.board.servers[2]), "--json", *words
            )

        def missed():
            findings = map(json.loads, admin("doctor").stdout.splitlines())
            return {each["about"] for each in findings if each["code"] == "server_silent"}

        first, second, running = (each.name for each in operator.board.servers[:3])
        until(lambda: missed() == {first, second}, "the doctor to miss both", 30.0)
        self.assertEqual([admin("remove", name).returncode for name in (first, running, "nobody")], [0, 1, 1])
        until(lambda: missed() == {second}, "the doctor to miss only one", 30.0)

    def test_board_migrates_to_etcd_through_a_backup(self) -> None:
        """The restored server provides the data, and other servers join it."""
        operator = Operator(self.folder, 1, restored_log=EtcdCluster(self.folder))
        self.addCleanup(operator.close)
        writers = operator.begin(rate=50.0)
        self.addCleanup(writers.end)
        until(lambda: len(writers.ack_times) >= POSTS, "some posts", 60.0)
        writers.end()
        backup = self.folder / "backup"
        operator.run(operator.board.servers[0], "backup", str(backup))
        operator.restore(backup)
        second = operator.restored.add_server()
        second.start()
        second.wait_ready()
        until(lambda: recorded_etcd_prefix(operator.restored.data(second)), "the prefix's record", 10.0)
        operator.restored.servers[0].kill()
        self.assertEqual(operator.texts(operator.restored), operator.texts(operator.board))
