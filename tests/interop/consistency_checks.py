"""The tests of consistency, which run on a board with either kind of log."""

import json

from tests.equipment.torture.cluster import parse_metrics
from tests.equipment.torture.forked import run
from tests.equipment.torture.waiting import until
from tests.interop.operations import call_and_check, fetch_page, make_channel, make_user
from tests.interop.plain_client import TIMEOUT_SECONDS, Reply, unique_name


def without_stamps(reply: Reply) -> dict:
    """Return the inner map of a reply without its timestamp and clock."""
    return {key: value for key, value in reply.inner.items() if key not in {"timestamp", "clock"}}


class ConsistencyChecks:
    def success_counts(self) -> list[float]:
        """Return the number of successful requests of each server."""
        return [
            parse_metrics(server.get("/metrics", TIMEOUT_SECONDS)[1])["bulletin_server_succeeded_total"]
            for server in self.board.servers
        ]

    def test_every_server_sees_a_write_as_soon_as_it_is_acknowledged(self):
        before = self.success_counts()
        for client in self.clients():
            channel, user = make_channel(client), make_user(client)
            for number in range(1, 4):
                client.call("publish", {"user": user, "canal": channel, "message": f"mensagem {number}"})
                pages = [fetch_page(client, "history", {"canal": channel}) for _ in range(12)]
                self.assertEqual([item["seq"] for item in pages[0][0]], list(range(1, number + 1)))
                self.assertEqual(pages, pages[:1] * 12)
        counts = [new - old for old, new in zip(before, self.success_counts(), strict=True)]
        self.assertGreater(min(counts), 0, f"requests answered by each: {counts}")

    def test_every_server_lists_a_new_user_or_channel_immediately(self):
        client = self.client()
        channel, user = make_channel(client), make_user(client)
        for name, created in (("users", user), ("channels", channel)):
            before = created
            replies = [without_stamps(client.call(name, {"desde": before})) for _ in range(12)]
            self.assertEqual(replies, replies[:1] * 12)
            later = make_user(client) if name == "users" else make_channel(client)
            for _ in range(12):
                self.assertEqual(client.call(name, {"desde": before})[name], [*replies[0][name], later])

    def test_every_server_refuses_a_post_to_an_unknown_channel(self):
        client = self.client()
        for _ in range(6):
            reply = client.call("publish", {"user": "ana", "canal": unique_name("nenhum"), "message": "Oi"})
            self.assertEqual(reply["erro"], "canal_inexistente")

    def test_local_read_returns_a_prefix_of_the_history(self):
        client = self.client()
        channel = make_channel(client)
        for number in range(1, 6):
            client.call("publish", {"user": "ana", "canal": channel, "message": str(number)})
        history, _ = fetch_page(client, "history", {"canal": channel})
        for _ in range(6):
            reply = client.call("history", {"canal": channel, "leitura": "local"})
            if reply["status"] == "erro":  # this server has not applied the channel's creation yet
                self.assertEqual(reply["erro"], "canal_inexistente")
            else:
                self.assertEqual(reply["messages"], history[: len(reply["messages"])])

    def test_new_leader_is_announced_to_subscribers(self):
        def all_reach_the_proxy():
            """A server becomes ready without the proxy, but announces its election only once."""
            result = run(
                "bulletin-admin", "--json", "--data", self.board.folder, "doctor", "--expect-servers", "3"
            )
            self.assertEqual(result.stderr, "")
            return all(json.loads(line)["about"] != "proxy" for line in result.stdout.splitlines())

        until(all_reach_the_proxy, "all servers are connected to the proxy")
        subscriber = self.subscriber("servers")
        client = self.client()
        channel = make_channel(client)
        leader = until(self.board.leader, "somebody leads")
        try:
            leader.stop()
            value = subscriber.next_on_topic(b"servers")
            self.assertEqual(set(value), {"service", "data", "timestamp", "clock"})
            self.assertEqual(value["service"], "election")
            self.assertEqual(set(value["data"]), {"coordinator", "timestamp", "clock"})
            others = {server.name for server in self.board.servers} - {leader.name}
            self.assertIn(value["data"]["coordinator"], others)
            call_and_check(
                client,
                "publish",
                {"user": "ana", "canal": channel, "message": "ainda aqui"},
                {"id", "seq", "recibo"},
            )
        finally:
            if not leader.alive:
                leader.start()
            leader.wait_ready()
