"""Run the clients in examples/ against a real board and against an unreliable proxy.

An example whose toolchain or libraries are missing is skipped, with a hint on what to install.
"""

import contextlib
import itertools
import json
import signal
import statistics
import time
from typing import ClassVar

import attrs
import msgpack
import zmq
from twisted.trial.unittest import SkipTest, SynchronousTestCase

from tests.interop.base import BoardTestCase
from tests.interop.example_clients import EXAMPLES, c, go, javascript, python, shell
from tests.interop.operations import fetch_page
from tests.interop.plain_client import TIMEOUT_SECONDS, PlainClient, UnansweredError, decode_body, unique_name
from tests.interop.program import RunningProgram

LINES_MAX = 80
MIN_RETRY_TIMEOUT_SECONDS = 2.5
"""Examples retry after 5 s without a reply, so a retry sooner than this must have been requested."""

PROGRAMS = ("board.py", "board.js", "go/board.go", "board.c", "board.sh")

TEXT = 'olá, "mundo" \\ },{ ]'
"""A message with characters that need escaping in JSON and would break a naive parser."""


class FakeProxy:
    """A proxy that lets a test duplicate, reorder or drop publications."""

    def __init__(self, context: zmq.Context) -> None:
        self.socket = context.socket(zmq.XPUB)
        self.socket.linger = 0
        self.endpoint = f"tcp://127.0.0.1:{self.socket.bind_to_random_port('tcp://127.0.0.1')}"

    def wait_for_subscription(self, channel: str) -> None:
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while self.socket.poll(max(0, 1000 * (deadline - time.monotonic()))):
            if self.socket.recv() == b"\x01" + channel.encode():
                return
        raise UnansweredError(f"nobody subscribed to {channel}")

    def publish(self, topic: str, post: dict) -> None:
        self.socket.send_multipart([topic.encode(), msgpack.packb(post)])


@attrs.define
class Exchange:
    """The requests and replies that share one id."""

    service: str
    clock: int = 0
    """The Lamport clock of the latest request."""
    attempts: int = 0
    sent_at: float = 0.0
    """The timestamp in the latest request."""
    replies: list[dict] = attrs.Factory(list)

    def final_reply(self) -> dict | None:
        """Return the first final reply. The client may never have read later ones."""
        return next((reply for reply in self.replies if "tente_em" not in reply), None)

    def pop_retry_reply(self) -> dict | None:
        """Remove and return the first reply that asks for a retry."""
        retry_reply = next((reply for reply in self.replies if "tente_em" in reply), None)
        if retry_reply:
            self.replies.remove(retry_reply)
        return retry_reply


class RecordingRelay:
    """A relay that records the traffic between a client and the broker.

    To force retries, it drops the first login reply and answers the first post with a retryable error.
    """

    def __init__(self, context: zmq.Context, broker: str) -> None:
        self.front = context.socket(zmq.ROUTER)
        self.back = context.socket(zmq.DEALER)
        for socket in (self.front, self.back):
            socket.linger = 0
        self.endpoint = f"tcp://127.0.0.1:{self.front.bind_to_random_port('tcp://127.0.0.1')}"
        self.back.connect(broker)
        self.started_at = time.time()
        self.traffic: list[tuple[str, dict]] = []
        """Pairs of "request" or "reply" and the outer map, in the order that the client saw them."""
        self.dropped_login_reply = False
        self.deferred_post = False
        self.routes: dict[str, bytes] = {}
        """The latest routing id for each request id. Clients reconnect after a timeout, board.sh every time."""

    def forward(self) -> None:
        """Forward at most one pending message in each direction."""
        if self.front.poll(0):
            frames = self.front.recv_multipart()
            request = decode_body(frames[-1])
            self.traffic.append(("request", request))
            if request["service"] == "publish" and not self.deferred_post:
                self.deferred_post = True
                self._send_retry_reply(frames, request)
            else:
                self.routes[request["data"]["id"]] = frames[0]
                self.back.send_multipart(frames[1:])
        if self.back.poll(0):
            frames = self.back.recv_multipart()
            reply = decode_body(frames[-1])
            if reply["service"] == "login" and not self.dropped_login_reply:
                self.dropped_login_reply = True
                return
            self.traffic.append(("reply", reply))
            self.front.send_multipart([self.routes[reply["data"]["id"]], *frames])

    def _send_retry_reply(self, frames: list[bytes], request: dict) -> None:
        description = "O resultado não é conhecido a tempo."
        common = {"id": request["data"]["id"], "clock": request["data"]["clock"] + 1000, "timestamp": 1.5}
        refusal = {
            "status": "erro",
            "erro": "tempo_esgotado",
            "description": description,
            "message": description,
        }
        inner = {**refusal, "definitivo": False, "tente_em": 0.2, **common}
        reply = {"service": "publish", "data": inner, "clock": common["clock"], "timestamp": 1.5}
        self.traffic.append(("reply", reply))
        is_json = frames[-1][:1] == b"{"
        body = json.dumps(reply, separators=(",", ":")).encode() if is_json else msgpack.packb(reply)
        self.front.send_multipart([*frames[:-1], body])

    def violations(self) -> list[str]:
        """Return the client's violations of the rules for clocks and ids, whatever the board's latency was."""
        violations: list[str] = []
        exchanges: dict[str, Exchange] = {}
        last = None
        for kind, message in self.traffic:
            service, inner = message["service"], message["data"]
            if kind == "reply":
                exchanges[inner["id"]].replies.append(inner)
                continue
            exchange = exchanges.get(inner["id"])
            if exchange is None:
                last_reply = last and last.final_reply()
                if last and not last_reply:
                    violations.append(f"{service}: asked before {last.service} was answered")
                exchange = exchanges[inner["id"]] = Exchange(service)
            elif inner["timestamp"] - exchange.sent_at >= MIN_RETRY_TIMEOUT_SECONDS:
                last_reply = None
            else:
                last_reply = exchange.pop_retry_reply()
                # Node.js counts a slow start towards the first 5 s timeout.
                if not last_reply and exchange.attempts > 1:
                    violations.append(f"{service}: asked again at once, and nobody had said so")
            clock = max(last.clock if last else 0, last_reply["clock"] if last_reply else 0)
            if type(inner["clock"]) is not int or inner["clock"] <= clock:
                violations.append(f"{service}: clock {inner['clock']} after {clock}")
            if (
                not self.started_at - 1 <= inner["timestamp"] <= time.time() + 1
            ):  # some clients send whole seconds
                violations.append(f"{service}: timestamp {inner['timestamp']}")
            exchange.clock, exchange.sent_at = inner["clock"], inner["timestamp"]
            exchange.attempts += 1
            last = exchange
        order = [exchange.service for exchange in exchanges.values()]
        if order[:4] != ["login", "channel", "publish", "history"] or set(order[4:]) - {"history"}:
            violations.append(f"it asked, each with an id of its own: {order}")
        return violations


class SizeTests(SynchronousTestCase):
    def test_each_example_stays_within_the_line_limit(self):
        lengths = {name: len((EXAMPLES / name).read_text().splitlines()) for name in PROGRAMS}
        self.assertEqual({name: lines for name, lines in lengths.items() if lines > LINES_MAX}, {})

    def test_readme_links_to_each_example(self):
        readme = (EXAMPLES / "README.md").read_text()
        self.assertEqual([name for name in PROGRAMS if f"({name})" not in readme], [])

    def test_go_binding_has_at_most_100_lines(self):
        self.assertLessEqual(len((EXAMPLES / "go/zmq4/zmq4.go").read_text().splitlines()), 100)


class _ExampleTestsMixin:
    """Tests that every example client must pass. There is one subclass for each language."""

    command: ClassVar

    def start(self, user: str, channel: str, text: str, proxy: str = "", broker: str = "") -> RunningProgram:
        endpoints = [broker or self.board.broker_endpoint, proxy or self.board.proxy_endpoint]
        running = RunningProgram([*type(self).command(), user, channel, text, *endpoints], EXAMPLES)
        self.addCleanup(running.end)
        return running

    def post(self, client: PlainClient, channel: str, text: str) -> None:
        client.call("publish", {"user": "bia", "canal": channel, "message": text})

    def test_example_posts_then_prints_history_and_live_posts(self):
        client, channel, user = self.client(), unique_name("praça"), unique_name("ana")
        client.call("channel", {"channel": channel})
        self.post(client, channel, "antes")
        subscriber = self.subscriber(channel)
        running = self.start(user, channel, TEXT)
        running.wait_for("#1 bia: antes (clock ", f"#2 {user}: {TEXT} (clock ")
        published = subscriber.next_on_topic(channel.encode())
        self.assertEqual((published["user"], published["message"], published["seq"]), (user, TEXT, 2))
        self.post(client, channel, TEXT + " depois")
        running.wait_for(f"#3 bia: {TEXT} depois (clock ")
        items, _ = fetch_page(client, "history", {"canal": channel})
        self.assertEqual([item["message"] for item in items], ["antes", TEXT, TEXT + " depois"])
        self.assertIn(user, client.call("users", {})["users"])
        running.end(signal.SIGINT)
        expected = [f"#{i['seq']} {i['user']}: {i['message']} (clock {i['clock']})" for i in items]
        self.assertEqual(running.lines, expected, "each post once, in order, and no word at the end")

    def test_example_prints_each_post_once_and_in_order_despite_an_unreliable_proxy(self):
        client, channel, user = self.client(), unique_name("canal"), unique_name("ana")
        proxy = FakeProxy(self.context)
        running = self.start(user, channel, "um", proxy.endpoint)
        proxy.wait_for_subscription(channel)
        running.wait_for("#1 ")
        for text in ("dois", "três", "quatro"):
            self.post(client, channel, text)
        items, _ = fetch_page(client, "history", {"canal": channel})
        without_text = {key: value for key, value in items[2].items() if key != "message"}
        for post in (items[0], items[3], items[1], without_text, items[3], items[2]):
            proxy.publish(channel, post)
        proxy.publish(
            channel + "2", {**items[0], "seq": 5, "topic": channel + "2", "message": "de outro canal"}
        )
        self.post(client, channel, "cinco, e nada se publica")
        running.wait_for("#5 ")
        running.end(signal.SIGINT)
        items, _ = fetch_page(client, "history", {"canal": channel})
        expected = [f"#{i['seq']} {i['user']}: {i['message']} (clock {i['clock']})" for i in items]
        self.assertEqual(running.lines, expected)

    def test_example_fetches_about_once_a_second_however_many_wake_ups_come(self):
        proxy, relay = FakeProxy(self.context), RecordingRelay(self.context, self.board.broker_endpoint)
        relay.dropped_login_reply = relay.deferred_post = True  # no retries
        self.start(unique_name("ana"), unique_name("canal"), "um", proxy.endpoint, relay.endpoint)
        fetched_at, deadline = [], time.monotonic() + 2 * TIMEOUT_SECONDS
        for number in itertools.count(1):
            heads = {"channels": {}, "users": {"servers": number}}
            proxy.publish("\0heads", {"service": "heads", "data": heads})
            zmq.select([relay.front, relay.back], [], [], 0.02)
            relay.forward()
            fetches = sum(kind == "request" and sent["service"] == "history" for kind, sent in relay.traffic)
            if fetches > len(fetched_at):
                fetched_at.append(time.monotonic())
            if fetches == 6:
                break
            self.assertLess(time.monotonic(), deadline)
        pause = statistics.median(later - earlier for earlier, later in itertools.pairwise(fetched_at))
        self.assertGreater(pause, 0.75, "Each private message on the board wakes every client.")
        self.assertLess(pause, 1.9, "Without wake-ups, an example polls every 2 to 5 s.")

    def test_example_prints_the_error_and_exits_when_refused(self):
        name = unique_name("ana")
        running = self.start(name, name, "Oi")
        running.wait_for("nome")
        self.assertEqual(running.process.wait(TIMEOUT_SECONDS), 1)


class RetryTests(BoardTestCase):
    """Runs all available examples concurrently, because each waits 5 s before it retries."""

    def test_examples_retry_with_the_same_id_and_a_higher_clock(self):
        available = {}
        for command in (python, javascript, go, c, shell):
            with contextlib.suppress(SkipTest):
                available[command.__name__] = command()
        relays, clients, users = {}, {}, {}
        channel = self.channel(self.client())
        for name, command in available.items():
            relays[name] = RecordingRelay(self.context, self.board.broker_endpoint)
            users[name] = unique_name(name)
            endpoints = [relays[name].endpoint, self.board.proxy_endpoint]
            clients[name] = RunningProgram([*command, users[name], channel, "Oi", *endpoints], EXAMPLES)
            self.addCleanup(clients[name].end)
        deadline = time.monotonic() + 2 * TIMEOUT_SECONDS
        while time.monotonic() < deadline and not all(
            any(message["service"] == "history" for kind, message in relay.traffic if kind == "reply")
            for relay in relays.values()
        ):
            for relay in relays.values():
                relay.forward()
            zmq.select(
                [socket for relay in relays.values() for socket in (relay.front, relay.back)], [], [], 0.1
            )
        for client in clients.values():
            client.end()
        self.assertEqual(
            {name: relay.violations() for name, relay in relays.items()}, {name: [] for name in relays}
        )
        items, _ = fetch_page(self.client(), "history", {"canal": channel})
        self.assertEqual(sorted(item["user"] for item in items), sorted(users.values()), "each posted once")


class PythonTests(_ExampleTestsMixin, BoardTestCase):
    command = python


class JavaScriptTests(_ExampleTestsMixin, BoardTestCase):
    command = javascript


class GoTests(_ExampleTestsMixin, BoardTestCase):
    command = go


class CTests(_ExampleTestsMixin, BoardTestCase):
    command = c


class ShellTests(_ExampleTestsMixin, BoardTestCase):
    command = shell
