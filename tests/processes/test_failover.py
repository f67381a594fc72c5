"""A board of real processes loses its leader."""

from pathlib import Path

import zmq
from twisted.trial.unittest import SynchronousTestCase

from tests.equipment.torture.cluster import ProcessCluster
from tests.equipment.torture.raw_client import RawClient
from tests.equipment.torture.waiting import until


class FailoverTests(SynchronousTestCase):
    def test_board_keeps_and_accepts_posts_after_each_loss_of_its_leader(self):
        board, context = ProcessCluster(Path(self.mktemp()).absolute()), zmq.Context()
        self.addCleanup(board.destroy)
        self.addCleanup(context.destroy, 0)
        board.start()
        client = RawClient(context, board.broker_endpoint, 2.0)

        def post(text):
            client.call("publish", {"channel": "geral", "user": "ana", "message": text, "id": text}, 60)

        client.call("channel", {"channel": "geral"}, 60)
        post("um")
        for text in ("dois", "três"):
            leader = until(board.leader, "a leader")
            leader.kill()
            post(text)
            leader.start()
            leader.wait_ready()
        posts = client.call("history", {"channel": "geral"}, 60)["messages"]
        self.assertEqual([each["message"] for each in posts], ["um", "dois", "três"])
