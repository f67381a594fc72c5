"""The base class for tests that need an in-memory board with a user and a channel."""

from twisted.trial.unittest import SynchronousTestCase

from tests.support.memory_cluster import Cluster


class BoardTestCase(SynchronousTestCase):
    retained = 65_536
    """The number of entries that the servers keep in their logs."""

    def cluster(self, seed: int = 1, **arguments) -> Cluster:
        """Return a running board with the user "ana" and the channel "geral"."""
        cluster = Cluster(seed, **{"retained": self.retained, **arguments})
        cluster.form()
        self.assertEqual(cluster.ask("login", user="ana")["status"], "sucesso")
        self.assertEqual(cluster.ask("channel", channel="geral")["status"], "sucesso")
        return cluster

    def publish(self, cluster: Cluster, count: int, tag: str) -> None:
        """Publish ``count`` posts, and check that each is acknowledged."""
        for number in range(count):
            answer = cluster.ask(
                "publish", channel="geral", user="ana", message=f"{tag} {number}", id=f"{tag}{number}"
            )
            self.assertEqual(answer["status"], "OK", answer)
