"""What the broker's probe and the timeline make of clients' messages, without sockets."""

import json
from math import inf
from types import SimpleNamespace

import msgpack
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.errors import Code, Refusal
from bulletin.core.log.messages import AppendAccepted, AppendEntries
from bulletin.core.operations import replies, request_codec, table
from bulletin.core.wire import peers, refusals
from bulletin.roles.laboratory.descriptions import GROUPS, Describer
from bulletin.roles.laboratory.probe import BrokerProbe, Session
from bulletin.roles.laboratory.timeline import GROUP_EVENTS, Timeline
from bulletin.transport import tap


class BrokerCase(SynchronousTestCase):
    """A broker's client port with a probe. The channel ``geral`` is public."""

    def setUp(self):
        self.time = 100.0
        self.socket_type = "REQ"
        session = Session("the-secret", Describer(b"salt"), lambda: self.time)
        self.probe = BrokerProbe("broker", session)
        frame = SimpleNamespace(get=lambda _: self.socket_type)
        self.socket = SimpleNamespace(_send=lambda *_, **__: None, messageReceived=list, _frame=frame)
        tap.install_tap(self.socket, self.probe.tap_for("clients", self.socket))
        self.timeline = Timeline(session.describer)
        self.timeline.set_public_channels(["geral"])

    def request(self, service="publish", client=b"\x001", **fields):
        self.time += 0.01
        data = {"user": "ana", "channel": "geral", "message": "oi"} | fields
        body = msgpack.packb({"service": service, "data": data})
        self.socket.messageReceived([client, b"", body])
        return request_codec.read(body).header

    def reply(self, header, clock, refusal=None, client=b"\x001"):
        self.time += 0.01
        if refusal is None:
            posted = replies.Posted(header.id or "a", 1, replies.Receipt(7, 2, bytes(32)))
            body = replies.write(header, posted, clock, self.time)
        else:
            body = refusals.refuse(header, Refusal(refusal), clock, self.time)
        self.socket._send(client, b"", body)

    def events(self, polled_at=inf):
        self.timeline.add(json.loads(self.probe.answer(b'{"secret": "the-secret"}'))["events"], polled_at)
        return json.loads(self.timeline.since(0, GROUPS, GROUP_EVENTS)[0])

    def rules(self):
        self.events()
        return [each["rule"] for client in self.timeline.verdicts() for each in client["findings"]]


class PrivacyTests(BrokerCase):
    def test_a_public_post_is_on_its_clients_line_without_its_text(self):
        self.reply(self.request(clock=7, message="the-text"), 9)
        events = self.events()
        ends = [
            (event.get("name", event["process"]), event["type"], event["clock"], event["carried"])
            for event in events
        ]
        self.assertEqual(
            ends,
            [
                ("ana", "send", 1, 7),
                ("broker", "receive", 1, 7),
                ("broker", "send", 2, 9),
                ("ana", "receive", 2, 9),
            ],
        )
        self.assertEqual(events[0]["channel"], "geral")
        self.assertNotIn("the-text", json.dumps(events))

    def test_no_operation_reveals_a_field_other_than_its_sender(self):
        names = "channel dst with message password new_password invite token segredo id text value setting"
        fields = {name: f"hidden-{name}" for name in names.split()}
        for name in (*table.OPERATIONS_BY_NAME, "hidden-operation"):
            self.reply(self.request(name, clock=1, **fields), 2, Code.NO_LEADER)
        events = self.events()
        self.assertEqual(len(events), 4 * (len(table.OPERATIONS_BY_NAME) + 1))
        self.assertNotIn("hidden", json.dumps(events))
        self.assertLessEqual(
            {event.get("operation") for event in events}, {None, "login", "users", "channels"}
        )

    def test_private_requests_of_a_known_client_cannot_be_traced_to_it(self):
        self.reply(self.request(clock=1), 2)
        known = len(self.events())
        for service, fields in (
            ("message", {"src": "ana", "dst": "bia"}),
            ("publish", {"channel": "private"}),
            ("history", {"channel": "private"}),
            ("history", {"channel": None}),
        ):
            self.reply(self.request(service, clock=777, **fields), 778, Code.NO_LEADER)
        events = self.events()[known:]
        self.assertEqual({event["process"] for event in events}, {"others", "broker"})
        for event in events:
            self.assertEqual(event.keys() & {"name", "user", "channel", "carried", "error"}, set())
        self.assertEqual([event["clock"] for event in events if event["process"] == "others"][:3], [1, 3, 4])

    def test_a_wrong_password_is_not_shown_with_its_user(self):
        self.reply(self.request(clock=1, id="a", token="bib_" + "a" * 32), 2)
        known = len(self.events())
        self.reply(self.request("login", clock=3, password="a-wrong-password"), 4, Code.NO_LEADER)
        self.assertNotIn('"ana"', json.dumps(self.events()[known:]))

    def test_a_message_between_servers_without_a_description_reveals_nothing(self):
        frame = peers.Frame(*[bytes(16)] * 3, 5, False, 0, b"", [peers.AdminRequest(1, b"hidden")])
        described = self.probe.describer.between_servers(peers.encode(frame), {})
        self.assertEqual(described, {"kind": "other", "group": "reads", "carried": 5})

    def test_events_need_the_secret(self):
        for body in (b"", b"[]", b"{}", b'{"secret": "wrong"}', '{"secret": "é"}'.encode(), b"[" * 100_000):
            self.assertIsNone(self.probe.answer(body))


class NameTests(BrokerCase):
    def test_refused_requests_show_no_name_and_replace_no_verdict(self):
        self.reply(self.request(clock=1, id="a", token="bib_" + "a" * 32), 2)
        known, verdicts = len(self.events()), self.timeline.verdicts()
        for code in (Code.NOT_AUTHORIZED, Code.ID_REUSED, Code.NO_LEADER):
            self.reply(self.request(client=b"\x002", id="a"), 2, code, client=b"\x002")
        self.assertNotIn('"ana"', json.dumps(self.events()[known:]))
        self.assertEqual((len(verdicts), self.timeline.verdicts()), (1, verdicts))

    def test_the_reply_to_another_request_confirms_no_name(self):
        self.socket_type = "DEALER"
        self.request(user="prof")
        self.reply(self.request(), 2)
        self.assertNotIn("prof", json.dumps([self.events(), self.timeline.verdicts()]))

    def test_a_first_request_gets_its_name_from_a_reply_in_the_next_poll(self):
        header = self.request(clock=1)
        self.events(self.time + 0.005)
        self.reply(header, 2)
        first = self.events(self.time + 0.005)[0]
        self.assertEqual((first["name"], first["user"]), ("ana", "ana"))


class TimelineTests(BrokerCase):
    def test_bytes_that_are_no_request_are_still_delivered(self):
        self.socket.messageReceived([b"1", b"", b"\xc1 junk"])
        self.assertEqual([event["process"] for event in self.events()], ["others", "broker"])

    def test_only_news_between_servers_is_not_a_heartbeat(self):
        acknowledged = {}

        def kind(*messages):
            frame = peers.encode(peers.Frame(*[bytes(16)] * 3, 5, False, 0, b"", list(messages)))
            return self.probe.describer.between_servers(frame, acknowledged)["kind"]

        empty, full = (AppendEntries(2, 4, 2, 4, 4, 0, records) for records in ([], [b"entry"]))
        kinds = [
            kind(empty),
            kind(empty, full),
            kind(AppendAccepted(2, 5)),
            kind(AppendAccepted(2, 5)),
            kind(),
        ]
        self.assertEqual(kinds, ["heartbeat", "append", "accepted", "heartbeat", "heartbeat"])

    def test_a_flood_is_cut_short_and_displaces_no_election(self):
        groups = ["elections", *["posts"] * 3 * GROUP_EVENTS]
        self.timeline.add(
            [
                {"process": "a", "type": "send", "message": "m", "time": at, "group": group}
                for at, group in enumerate(groups)
            ]
        )
        body, skipped = self.timeline.since(0, GROUPS, 2)
        self.assertEqual([event["n"] for event in json.loads(body)], [1, len(groups) - 1, len(groups)])
        self.assertGreater(skipped, 0)

    def test_the_endless_pre_votes_of_a_lone_server_do_not_displace_the_story(self):
        types = ["local", *["send"] * GROUP_EVENTS]
        self.timeline.add(
            [
                {"process": "a", "type": each, "message": "m", "time": at, "group": "elections"}
                for at, each in enumerate(types)
            ]
        )
        self.assertEqual(self.events()[0]["type"], "local")


class ClientCheckTests(BrokerCase):
    def test_each_mistake_breaks_its_own_rule(self):
        for number, (second, rules) in enumerate(
            (
                (51, []),
                (50, ["clockNotIncremented"]),
                (1, ["clockNotIncremented"]),
                (2, ["replyIgnored"]),
                (None, ["clockMissing"]),
                ("51", ["clockMissing"]),
            )
        ):
            client = bytes([0, number])  # each run is a new connection, and replaces the verdict
            self.reply(self.request(client=client, clock=1), 50, client=client)
            self.request(client=client, clock=second)
            self.assertEqual(self.rules(), rules, second)

    def test_an_invalid_request_is_not_blamed_for_its_clock(self):
        self.reply(self.request(clock=1), 2)
        self.request("unknown")
        self.assertEqual(self.rules(), [])

    def test_a_reused_id_is_reported_when_the_board_refuses_it(self):
        self.reply(
            self.request(client=b"\x000", clock=1, id="a", message="an earlier run"), 9, client=b"\x000"
        )
        self.reply(self.request(clock=1, id="a"), 50, Code.ID_REUSED)
        self.assertEqual(self.rules(), ["idReused"])

    def test_a_retry_may_repeat_its_clock(self):
        for _ in range(2):
            self.reply(self.request(clock=1, id="a"), 50)
        self.assertEqual(self.rules(), [])

    def test_a_pipelining_client_gets_time_to_read_a_reply(self):
        self.socket_type = "DEALER"
        self.reply(self.request(clock=1), 50)
        self.request(clock=2)
        self.assertEqual(self.rules(), [])
        self.time += 1.5
        self.request(clock=3)
        self.assertEqual(self.rules(), ["clockBehind"])

    def test_a_pipelining_client_is_blamed_only_for_a_repeated_clock(self):
        self.socket_type = "DEALER"
        self.reply(self.request(clock=5, id="b"), 50)
        self.request(clock=4, id="a")  # a retry of a request that was sent on an earlier connection
        self.assertEqual(self.rules(), [])
        self.request(clock=5, id="c")
        self.assertEqual(self.rules(), ["clockNotIncremented"])

    def test_a_client_with_a_fixed_routing_id_may_start_again(self):
        for _ in range(2):
            self.reply(self.request(client=b"ana", clock=1), 50, client=b"ana")
            self.reply(self.request(client=b"ana", clock=51), 60, client=b"ana")
        self.assertEqual(self.rules(), [])
