"""What a refusal tells its client: a later Lamport clock, and the role that is missing."""

from tests.core.server.case import BoardTestCase
from tests.support.memory_cluster import MemoryCluster

POST = {"user": "ana", "channel": "geral", "message": "oi"}


class LamportTests(BoardTestCase):
    def assert_refused_after(self, cluster, clock, service, **fields):
        reply = cluster.ask(service, **POST | fields, clock=clock)
        self.assertEqual(reply["status"], "erro")
        self.assertGreater(reply["clock"], clock, reply)

    def test_refusal_of_an_invalid_request_follows_its_clock(self):
        cluster = self.cluster()
        mistakes = {"message": ""}, {"id": ["x"]}, {"replicado": True}, {"channel": "nenhum"}
        for number, fields in enumerate(mistakes, 1):
            self.assert_refused_after(cluster, 70_000 * number, "publish", **fields)
        self.assert_refused_after(cluster, 700_000, "no such operation")

    def test_refusal_during_an_outage_follows_the_clock(self):
        cluster = self.cluster()
        cluster.leader.kill()
        for clock in (70_000, 140_000):
            cluster.alive[0].kill()
            cluster.run(5)
            self.assert_refused_after(cluster, clock, "publish")

    def test_absurd_clock_of_a_refused_request_is_ignored(self):
        self.assertLess(self.cluster().ask("publish", clock=2**52)["clock"], 2**20)


class MissingRoleTests(BoardTestCase):
    def test_refusal_names_what_a_new_board_is_waiting_for(self):
        def refusal():
            reply = cluster.ask("channels")
            return reply.get("erro"), reply.get("motivo")

        cluster = MemoryCluster(1)
        cluster.reference_up = False
        self.assertEqual(refusal(), ("sem_servidores", None))
        cluster.start(*cluster.servers[:2])
        self.assertEqual(refusal(), ("sem_servidores", "sem_referencia"))
        cluster.reference_up = True
        self.assertEqual(refusal(), ("sem_servidores", "poucos_servidores"))
        cluster.start(cluster.servers[2])
        self.assertEqual(refusal(), (None, None))

    def test_refusal_says_that_only_empty_servers_of_an_existing_board_run(self):
        cluster = self.cluster()
        for server in cluster.alive:
            server.kill()
        cluster.add()
        cluster.run(5)
        self.assertEqual(cluster.ask("channels")["motivo"], "servidores_vazios")
