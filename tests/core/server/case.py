"""Tests of whole boards in memory that have a user and a channel, and posts in it."""

from twisted.trial.unittest import SynchronousTestCase

from tests.support.memory_cluster import Cluster


class BoardTestCase(SynchronousTestCase):
    retained = 65_536
    """Entries that the servers keep in their logs."""

    def cluster(self, seed: int = 1, **arguments) -> Cluster:
        """A board that is formed."""
        cluster = Cluster(seed, **{"retained": self.retained, **arguments})
        cluster.form()
        self.assertEqual(cluster.ask("login", user="ana")["status"], "sucesso")
        self.assertEqual(cluster.ask("channel", channel="geral")["status"], "sucesso")
        return cluster

    def publish(self, cluster: Cluster, count: int, tag: str) -> None:
        """So many posts, each acknowledged."""
        for number in range(count):
            answer = cluster.ask(
                "publish", channel="geral", user="ana", message=f"{tag} {number}", id=f"{tag}{number}"
            )
            self.assertEqual(answer["status"], "OK", answer)
