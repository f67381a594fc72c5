"""A legacy client from the course still works: it reads only outer fields and uses old operation names."""

from tests.interop.base import BoardTestCase
from tests.interop.plain_client import MSGPACK, REQ, SERVICE, WireFormat, unique_name


class LegacyClientTests(BoardTestCase):
    """Each test sends the requests of one entry in the legacy client's menu."""

    def setUp(self):
        super().setUp()
        self.legacy_client = self.client(WireFormat(REQ, MSGPACK, SERVICE))
        self.ana, self.bia, self.channel_ = unique_name("ana"), unique_name("bia"), unique_name("geral")
        for user in (self.ana, self.bia):
            self.assertIs(self.call("login", user=user)["success"], True)

    def call(self, service, **data):
        return self.legacy_client.call(service, {**data, "timestamp": 1764000001.5, "clock": 3}).outer

    def test_channel_post_appears_in_history_channel(self):
        self.assertIs(self.call("channel", channel=self.channel_, user=self.ana)["success"], True)
        post = {"user": self.ana, "channel": self.channel_, "message": "Bom dia!"}
        self.assertIs(self.call("publish", **post)["success"], True)
        (shown,) = self.call("history_channel", channel=self.channel_)["publications"]
        self.assertEqual(
            {key: shown[key] for key in ("user", "message", "timestamp")},
            {"user": self.ana, "message": "Bom dia!", "timestamp": 1764000001.5},
        )

    def test_private_message_has_from_and_to_fields(self):
        subscriber = self.subscriber(self.bia)
        sent = {"from": self.ana, "to": self.bia, "message": "Oi"}
        self.assertIs(self.call("message", **sent)["success"], True)
        (shown,) = self.call("history_messages", user=self.bia)["messages"]
        published = subscriber.next_on_topic(self.bia.encode())
        for message in (shown, published):
            self.assertEqual({key: message[key] for key in sent}, sent)

    def test_error_has_success_false_and_a_message_in_the_outer_map(self):
        refused = self.call("publish", user=self.ana, channel=self.channel_, message="Oi")
        self.assertEqual((refused["success"], refused["message"]), (False, refused["data"]["description"]))
