"""Tests of what the probes record at the sockets of a server, the reference, the proxy and the web role."""

import json
from types import SimpleNamespace
from unittest.mock import ANY, Mock

from twisted.internet.task import Clock
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.log.messages import TimeoutNow
from bulletin.core.reference.clock_sync import Round
from bulletin.core.wire import broker, peers, reference
from bulletin.core.wire.envelope import Dialect
from bulletin.roles.laboratory.descriptions import CLOCKS, ELECTIONS, HEARTBEATS, POSTS, Describer
from bulletin.roles.laboratory.probe import (
    BrokerProbe,
    ProxyProbe,
    ReferenceProbe,
    Session,
    WebProbe,
    remember,
)
from bulletin.roles.laboratory.server_probe import DELAY_SECONDS, Fault, ServerProbe
from tests.support.core_backed_board import CoreBoard

SESSION = Session("the-secret", Describer(b"salt"), lambda: 100.0)

TO_PEER = peers.encode(peers.Frame(b"c" * 16, b"a" * 16, b"b" * 16, 7, False, 0, b"", [TimeoutNow(2)]))
FROM_BROKER = broker.TO_SERVER.encode(broker.BrokerHeartbeat(b"broker 1", 7, 1.0))


def reference_frame(body):
    return reference.encode(reference.ReferenceMessage(body, Dialect.SERVICE, 7, 1.0, 1))


def adjustment(seconds, margin=0.001):
    return reference_frame(reference.Adjustment(1.0, seconds, margin, 1))


def tap_of(probe, socket):
    return probe.tap_for(socket, Mock())


def events_of(probe, *fields):
    events = json.loads(probe.answer(b'{"secret": "the-secret"}'))["events"]
    return [tuple(map(event.get, fields)) for event in events] if fields else events


class ServerTests(SynchronousTestCase):
    def setUp(self):
        role = SimpleNamespace(
            core=None, now=Mock(), reactor=Clock(), options={"clock-offset": 3, "clock-drift": 0}
        )
        self.clock, self.probe = role.reactor, ServerProbe("server1", SESSION, role, frozenset())

    def test_server_that_is_cut_off_loses_only_the_messages_of_its_peers(self):
        self.probe.faults, passed = {Fault.CUT}, []
        tap_of(self.probe, "to-server2").sending([TO_PEER], lambda: passed.append("to a peer"))
        tap_of(self.probe, "peers").receiving([b"route", TO_PEER], lambda: passed.append("from a peer"))
        tap_of(self.probe, "broker0").receiving([FROM_BROKER], lambda: passed.append("from the broker"))
        self.assertEqual(passed, ["from the broker"])
        own = {"process": "server1", "time": 100.0, "skew": 3, "carried": 7}
        peer = own | {
            "kind": "timeoutNow",
            "group": ELECTIONS,
            "term": 2,
            "message": SESSION.describer.key(TO_PEER),
        }
        self.assertEqual(
            events_of(self.probe),
            [
                peer | {"type": "send", "to": "server2"},
                peer | {"type": "lost", "to": "server2"},
                peer | {"type": "lost"},
                own | {"type": "receive", "kind": "heartbeat", "group": HEARTBEATS, "message": ANY},
            ],
        )

    def test_slow_server_sends_late_and_in_order_even_after_its_repair(self):
        tap, sent = tap_of(self.probe, "to-server2"), []
        self.probe.faults = {Fault.SLOW}
        tap.sending([TO_PEER], lambda: sent.append(1))
        self.clock.advance(DELAY_SECONDS / 2)
        self.probe.faults = set()
        tap.sending([TO_PEER], lambda: sent.append(2))
        self.assertEqual(sent, [])
        self.clock.advance(DELAY_SECONDS / 2)
        self.assertEqual(tap.sending([TO_PEER], lambda: [*sent, 3]), [1, 2, 3])
        self.assertEqual(events_of(self.probe, "type", "to", "time"), [("send", "server2", 100.0)] * 3)

    def test_clock_is_reported_once_as_wrong_beyond_doubt_and_once_as_right(self):
        tap = tap_of(self.probe, "reference")
        for seconds, margin, kinds in (
            (0.001, 0.0, []),
            (-5.0, 3.0, []),
            (0.0, 3.0, ["clockRight"]),
            (-5.0, 2.0, ["clockWrong"]),
            (4.0, 0.0, []),
            (0.002, 0.5, ["clockRight"]),
        ):
            tap.receiving([adjustment(seconds, margin)], list)
            self.assertEqual(
                events_of(self.probe, "type", "kind", "group", "by"),
                [
                    ("receive", "adjust", CLOCKS, seconds),
                    *(("local", kind, ELECTIONS, -seconds) for kind in kinds),
                ],
            )


class HubTests(SynchronousTestCase):
    def test_reference_records_named_servers_and_each_round_before_its_first_adjustment(self):
        latest = Round((), 0.5, 0.25)
        probe = ReferenceProbe("reference", SESSION, lambda: latest)
        tap = tap_of(probe, "requests")
        tap.sending([b"route", adjustment(1.0)], list)
        tap.receiving(
            [b"route", reference_frame(reference.RankRequest("server1", "", b"m" * 16, None, 1))], list
        )
        for frame in (reference_frame(reference.Probe(1, 1)), adjustment(1.0), adjustment(2.0)):
            tap.sending([b"route", frame], list)
        result = {"readings": [], "median": 0.5, "change": 0.25, "time": 100.0}
        self.assertEqual(
            events_of(probe, "type", "kind", "group", "to", "round"),
            [
                ("receive", "other", HEARTBEATS, None, None),
                ("send", "probe", CLOCKS, "server1", None),
                ("local", "round", CLOCKS, None, result),
                *[("send", "adjust", CLOCKS, "server1", None)] * 2,
            ],
        )
        self.assertEqual(probe.report({})["round"]["median"], 0.5)

    def test_only_sockets_of_the_diagram_are_tapped(self):
        for probe in (
            ReferenceProbe("reference", SESSION, Mock()),
            BrokerProbe("broker", SESSION),
            WebProbe("web", SESSION),
        ):
            self.assertIsNone(tap_of(probe, "gossip"))

    def test_table_forgets_the_key_that_was_stored_longest_ago(self):
        table = {}
        for key in "abac":
            remember(table, key, key.upper(), 2)
        self.assertEqual(table, {"a": "A", "c": "C"})


class PostTests(SynchronousTestCase):
    def test_post_is_recorded_at_the_web_role_and_the_proxy_without_its_text(self):
        board, web = CoreBoard(), WebProbe("web", SESSION)
        board.do("login", user="bob")
        (publication,) = board.write("geral", "the text")
        request = (
            b'{"service": "publish", "data": {"user": "bob", "channel": "geral", "message": "the text"}}'
        )
        tap_of(web, "broker0").sending([b"", request], list)
        tap_of(web, "broker0").receiving([b"", board.answer(request)], list)
        channel = SESSION.describer.key(b"geral")
        self.assertEqual(
            events_of(web, "type", "kind", "to", "claim"),
            [
                ("send", "write", "broker", {"operation": "publish", "user": "bob", "channel": channel}),
                ("receive", "reply", None, None),
            ],
        )
        for probe in (web, ProxyProbe("proxy", SESSION)):
            tap = tap_of(probe, "publications")
            tap.receiving([b"\x01a subscription"], list)
            tap.sending(publication, list)
            tap.receiving(publication, list)
            event = {
                "kind": "publication",
                "group": POSTS,
                "claim": {"channel": channel, "seq": 1},
                "process": probe.name,
            }
            event |= {"time": 100.0, "carried": ANY, "message": SESSION.describer.key(publication[1])}
            self.assertEqual(events_of(probe), [event | {"type": "send"}, event | {"type": "receive"}])
