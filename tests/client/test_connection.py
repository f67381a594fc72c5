"""Tests of how a connection reaches its board: encrypted, over the web, and through changing proxies."""

import asyncio
from unittest.mock import ANY, Mock, call

from twisted.internet.defer import Deferred
from twisted.internet.task import Clock
from twisted.trial.unittest import SynchronousTestCase

from bulletin.client import connection, loop_reactor
from bulletin.client.connection import WEB_IDLE_POLL_SECONDS, BoardConnection, connection_settings
from bulletin.client.web import events, pool
from bulletin.core.client.reader import IDLE_POLL_SECONDS
from bulletin.core.clocks import Instant
from bulletin.transport.curve import encrypted_endpoint

BROKER, PROXY, WEB = "tcp://127.0.0.1:5555", "tcp://127.0.0.1:5558", "https://127.0.0.1"


def settings_of(broker, key=None):
    return connection_settings({"broker": (broker,), "proxy": (PROXY,), "board-key": key, "token": "t"}, 7.0)


class ConnectionTests(SynchronousTestCase):
    def setUp(self):
        self.clock = Clock()
        self.clock.callFromThread = Mock()
        self.role = Mock(
            reactor=self.clock, now=lambda: Instant(0.0, 0.0), watch=lambda _name, socket: socket
        )
        self.role.sockets.Subscriber.side_effect = lambda *_, **options: Mock(**options)
        for module, name in ((connection, "BrokerPool"), (pool, "WebPool"), (events, "WebEvents")):
            self.patch(module, name, Mock())

    def open(self, broker):
        self.link, self.changes = BoardConnection(self.role, settings_of(broker)), []
        self.link.open(on_link_change=lambda *change: self.changes.append(change))

    def assert_waits(self, seconds):
        waiting = Deferred.fromCoroutine(self.link.wait_for_activity(self.link.activity.count))
        self.clock.advance(seconds - 1)
        self.assertNoResult(waiting)
        self.clock.advance(1)
        self.successResultOf(waiting)

    def test_key_selects_the_encrypted_ports_except_on_the_web(self):
        for broker, key, brokers, proxies in (
            (BROKER, None, BROKER, PROXY),
            (BROKER, "key", encrypted_endpoint(BROKER), encrypted_endpoint(PROXY)),
            (WEB, "key", WEB, PROXY),
        ):
            self.assertEqual(
                settings_of(broker, key),
                connection.ConnectionSettings((brokers,), (proxies,), 7.0, "t", addresses=(broker,)),
            )

    def test_subscriptions_move_to_the_proxies_that_the_board_names(self):
        self.open(BROKER)
        self.link.on_proxies_change, use_proxies = Mock(), connection.BrokerPool.call_args.args[5]
        made = []
        self.role.watch = lambda _name, socket: made.append(socket) or socket
        self.assert_waits(IDLE_POLL_SECONDS)
        for learned, foreign, changes in (("tcp://b:1", (), 0), ("tcp://c:1", (BROKER,), 1)):
            use_proxies((learned,), foreign)
            self.assertEqual(self.link.on_proxies_change.call_count, changes)
        self.assertEqual(
            [(each.connect, each.method_calls) for each in made],
            [
                ((PROXY,), [call.subscribe(b""), call.close()]),
                (("tcp://b:1",), [call.subscribe(b""), call.close()]),
                (("tcp://c:1",), [call.subscribe(b"")]),
            ],
        )

    def test_event_stream_is_reopened_after_a_login_and_spares_polls_while_it_is_up(self):
        events.WebEvents.side_effect = lambda _, credentials, *__: (
            streams.append(Mock(credentials=credentials)) or streams[-1]
        )
        streams = []
        self.open(WEB)
        pool.WebPool.assert_called_once_with(self.role, self.link.caller, (WEB,), ANY)
        self.assert_waits(IDLE_POLL_SECONDS)
        events.WebEvents.assert_called_once_with((WEB,), ("", "t"), self.clock.callFromThread, ANY, ANY)
        seen, linked = self.link.activity.count, events.WebEvents.call_args.args[-1]
        linked(True)
        self.assertEqual(self.changes, [(None, True)])
        self.successResultOf(self.link.wait_for_activity(seen))
        self.assert_waits(WEB_IDLE_POLL_SECONDS)
        self.link.user, tick = lambda: "ana", self.role.every.call_args.args[1]
        tick()
        tick()
        self.link.close()
        self.assertEqual(
            [(each.credentials, each.close.call_count) for each in streams],
            [(("", "t"), 1), (("ana", "t"), 1)],
        )
        pool.WebPool.return_value.close.assert_called_once_with()

    def test_silence_is_blamed_on_the_servers_the_key_or_the_address(self):
        self.open(BROKER)
        brokers = connection.BrokerPool.return_value
        for brokers.has_sent, brokers.has_wrong_key, hint in (
            (True, True, "servers"),
            (False, True, "'keys'"),
            (False, False, "--open"),
        ):
            self.assertRegex(str(self.link.problem), f"{BROKER}.*{hint}")


class LoopReactorTests(SynchronousTestCase):
    def test_reader_is_watched_by_the_loop_until_its_removal(self):
        loop, reader = Mock(), Mock(fileno=lambda: 7)
        reactor = loop_reactor.LoopReactor(loop)
        reactor.addReader(reader)
        reactor.removeReader(reader)
        self.assertEqual(loop.mock_calls, [call.add_reader(7, reader.doRead), call.remove_reader(7)])

    def test_reader_is_polled_until_its_removal_on_a_loop_that_cannot_watch_it(self):
        clock, reader = Clock(), Mock()
        loop = Mock(call_later=clock.callLater, add_reader=Mock(side_effect=NotImplementedError))
        reactor = loop_reactor.LoopReactor(loop)
        reactor.addReader(reader)
        clock.pump([loop_reactor.POLL_SECONDS] * 2)
        for _ in range(2):
            reactor.removeReader(reader)
        self.assertEqual((reader.doRead.call_count, clock.getDelayedCalls()), (2, []))

    def test_call_from_a_thread_is_dropped_once_the_loop_is_closed(self):
        loop, calls = asyncio.new_event_loop(), []
        reactor = loop_reactor.LoopReactor(loop)
        reactor.callFromThread(calls.append, 1)
        reactor.callFromThread(loop.stop)
        loop.run_forever()
        loop.close()
        reactor.callFromThread(calls.append, 2)
        self.assertEqual(calls, [1])
