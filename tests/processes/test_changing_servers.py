"""Replace and remove a server under continuous writes: a short version of `tests.processes.changes`."""

import tempfile
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from tests.equipment.torture.waiting import until
from tests.processes.changes import Operator


class ChangingServersTests(SynchronousTestCase):
    timeout = 300

    def test_no_post_is_lost_or_duplicated_when_a_new_server_replaces_the_leader(self) -> None:
        folder = tempfile.TemporaryDirectory(prefix="bulletin-changes-")
        self.addCleanup(folder.cleanup)
        operator = Operator(Path(folder.name))
        self.addCleanup(operator.close)
        writers = operator.begin(rate=50.0)
        self.addCleanup(writers.end)
        leader = until(operator.board.leader, "a leader")
        assert leader is not None
        new = operator.replace(leader)
        operator.run(new, "remove", new.name)
        writers.end()
        self.assertEqual(writers.failures, [])
        texts = operator.texts(operator.board)
        self.assertEqual(len(texts), len(writers.ack_times))
        self.assertEqual(len(set(texts)), len(texts), "a post is there twice")
