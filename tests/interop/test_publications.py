"""A plain SUB socket receives posts with exactly the documented fields."""

import time

from tests.interop.base import BoardTestCase
from tests.interop.operations import fetch_page
from tests.interop.plain_client import TIMEOUT_SECONDS, unique_name
from tests.interop.reply_checks import check_post, check_publication


class PublicationTests(BoardTestCase):
    def test_publication_matches_the_post_in_the_history(self):
        for client in self.clients():
            channel, user = self.channel(client), unique_name("ana")
            subscriber = self.subscriber(channel)
            request = {"user": user, "canal": channel, "message": "Bom dia, ação!", "timestamp": 1764000000.5}
            before = time.time()
            reply = client.call("publish", request)
            value = subscriber.next_on_topic(channel.encode())
            items, _ = fetch_page(client, "history", {"canal": channel})
            check_publication(value, items[0])
            check_post(items[0], user=user, stream=channel, message="Bom dia, ação!", seq=1)
            self.assertEqual(value["timestamp"], 1764000000.5)
            self.assertNotIn("enviado", value)
            self.assertEqual((value["id"], value["seq"]), (reply["id"], reply["seq"]))
            self.assertApproximates(value["recebido"], before, 30)
            self.assertLess(value["clock"], reply["clock"])

    def test_private_message_is_published_under_the_recipients_name(self):
        for client in self.clients():
            receiver, sender = self.user(client), unique_name("bia")
            subscriber = self.subscriber(receiver)
            request = {"src": sender, "dst": receiver, "message": "Oi", "id": unique_name("id")}
            client.call("message", request)
            value = subscriber.next_on_topic(receiver.encode())
            items, _ = fetch_page(client, "history", {"user": receiver})
            check_publication(value, items[0])
            check_post(items[0], user=sender, stream=receiver, message="Oi", seq=1, private=True)
            self.assertEqual(value["id"], request["id"])

    def test_posts_are_published_once_each_with_increasing_clocks(self):
        client = self.client()
        channel = self.channel(client)
        subscriber = self.subscriber(channel)
        for number in range(20):
            client.call("publish", {"user": "ana", "canal": channel, "message": str(number)})
        seen = [subscriber.next_on_topic(channel.encode()) for _ in range(20)]
        self.assertEqual(sorted(value["seq"] for value in seen), list(range(1, 21)))
        seen.sort(key=lambda value: value["seq"])
        self.assertEqual([value["message"] for value in seen], [str(number) for number in range(20)])
        clocks = [value["clock"] for value in seen]
        self.assertEqual(clocks, sorted(set(clocks)))
        received = [value["recebido"] for value in seen]
        self.assertEqual(received, sorted(received))

    def test_subscription_matches_topics_by_prefix(self):
        client = self.client()
        channel = self.channel(client)
        client.call("channel", {"channel": channel + "2"})
        subscriber = self.subscriber(channel)
        client.call("publish", {"user": "ana", "channel": channel + "2", "message": "o outro"})
        value = subscriber.next_on_topic((channel + "2").encode())
        self.assertEqual(value["channel"], channel + "2")

    def test_publication_also_carries_the_timestamp_as_the_client_sent_it(self):
        client = self.client()
        channel = self.channel(client)
        subscriber = self.subscriber(channel)
        request = {"user": "ana", "canal": channel, "message": "Oi", "timestamp": "2025-11-24T16:00:00Z"}
        client.call("publish", request)
        value = subscriber.next_on_topic(channel.encode())
        self.assertEqual((value["timestamp"], value["enviado"]), (1764000000.0, "2025-11-24T16:00:00Z"))
        items, _ = fetch_page(client, "history", {"canal": channel})
        check_publication(value, items[0])

    def test_head_beacon_reports_the_last_seq_of_channels_and_inboxes(self):
        client = self.client()
        channel, receiver = self.channel(client), self.user(client)
        subscriber = self.subscriber("\0heads")
        for _ in range(3):
            client.call("publish", {"user": "ana", "canal": channel, "message": "Oi"})
        client.call("message", {"src": "ana", "dst": receiver, "message": "Oi"})
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while time.monotonic() < deadline:
            value = subscriber.next_on_topic(b"\0heads")
            self.assertEqual(set(value), {"service", "data", "timestamp", "clock"})
            self.assertEqual(value["service"], "heads")
            self.assertEqual(set(value["data"]), {"channels", "users", "timestamp", "clock"})
            heads = value["data"]["channels"].get(channel), value["data"]["users"].get(receiver)
            if heads == (3, 1):
                return
        self.fail("no beacon named the posts")
