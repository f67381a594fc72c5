"""Random interleavings of client requests, server failures, duplicate and late replies, and failed sends.

The invariants: every request is answered exactly once and by its deadline, the queue stays within its limits,
attempt numbers increase, and a request that is reported as definitely failed never takes effect.
"""

from hypothesis import strategies as st
from hypothesis.stateful import (
    RuleBasedStateMachine,
    initialize,
    invariant,
    precondition,
    rule,
    run_state_machine_as_test,
)
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.broker import REQUEST_TIMEOUT_SECONDS, Dispatcher, QueueLimits
from bulletin.core.clocks import Instant
from bulletin.core.wire import broker as wire
from tests.support.fake_broker_peers import PREFIX, WALL, outer_map_of, request_body
from tests.support.properties import settings

BOUNDS = QueueLimits(requests=12)
SERVERS = [b"A", b"B", b"C"]
STEP = 0.1
SUCCESS, DEFINITE, INDEFINITE = b"success", b"definitely not", b"unknown"


class FakeServer:
    """The state of one fake server, including the requests that it has received in its current session."""

    def __init__(self):
        self.session = 0
        self.is_reachable = False
        self.accepts = True
        self.term = 0
        self.requests = []


class Interleavings(RuleBasedStateMachine):
    @initialize(initial_servers=st.sets(st.sampled_from(SERVERS)))
    def start(self, initial_servers):
        self.now = Instant(50.0, WALL)
        self.dispatcher = Dispatcher(PREFIX, self.now, self.send, self.answered, BOUNDS)
        self.servers = {identity: FakeServer() for identity in SERVERS}
        self.refusing = []  # servers whose connection refuses the next frame
        self.sent_at = {}  # client -> time of its request
        self.answers = {}  # client -> body
        self.client_of = {}  # id -> client
        self.attempts = {}  # id -> the latest attempt that was sent
        self.may_act = {}  # id -> attempts that a server may still carry out
        self.effects = set()  # ids that took effect
        self.replies = []  # (identity, reply) of every reply so far
        for identity in initial_servers:
            self.start_server(identity)

    # Rules

    @rule()
    def send_request(self):
        client = b"c%d" % len(self.sent_at)
        self.sent_at[client] = self.now.monotonic
        self.dispatcher.receive_from_client((client, b""), [request_body(id=client.decode())], self.now)
        self.dispatcher.turn_ended()

    @rule(identity=st.sampled_from(SERVERS))
    def start_server(self, identity):
        """Start a new session on a server, which forgets its requests, as after a restart."""
        server = self.servers[identity]
        server.session += 1
        server.is_reachable = True
        server.accepts = True
        server.requests = []
        self.heartbeat(identity)

    @rule(identity=st.sampled_from(SERVERS))
    def fall_silent(self, identity):
        """Silence a server, as if it were dead, paused or partitioned. It may still carry out its requests."""
        self.servers[identity].is_reachable = False

    @precondition(lambda self: any(server.session for server in self.servers.values()))
    @rule(identity=st.sampled_from(SERVERS))
    def become_reachable(self, identity):
        if self.servers[identity].session:
            self.servers[identity].is_reachable = True

    @rule(identity=st.sampled_from(SERVERS))
    def drain_server(self, identity):
        server = self.servers[identity]
        if server.is_reachable:
            server.accepts = False
            self.heartbeat(identity)

    @rule(identity=st.sampled_from(SERVERS))
    def become_leader(self, identity):
        """Make a server the leader, so that the broker resends all requests."""
        server = self.servers[identity]
        if server.is_reachable:
            server.term = 1 + max(other.term for other in self.servers.values())
            self.heartbeat(identity)

    @rule(identity=st.sampled_from(SERVERS), choice=st.data())
    def reply(self, identity, choice):
        """Reply to one attempt. A server that has refused an attempt never carries it out later."""
        server = self.servers[identity]
        if not server.requests:
            return
        request = server.requests.pop(choice.draw(st.integers(0, len(server.requests) - 1)))
        result = choice.draw(st.sampled_from([wire.SUCCESS, wire.REFUSAL, wire.RETRY_ELSEWHERE]))
        if result == wire.SUCCESS:
            self.effects.add(request.id)
            content = SUCCESS
        else:
            self.may_act[request.id].discard(request.attempt)
            content = DEFINITE if request.attempt == 1 else INDEFINITE
        row = wire.ForwardedReply(request.id, request.attempt, result, content)
        self.replies.append((identity, row))
        if choice.draw(st.booleans()):
            identity = b"another"  # such as the leader
        self.send_from_server(identity, wire.Replies((row,), 1, WALL))

    @precondition(lambda self: self.replies)
    @rule(choice=st.data())
    def repeat_reply(self, choice):
        """Deliver a reply again, possibly from a session or connection that no longer exists."""
        identity, row = choice.draw(st.sampled_from(self.replies))
        if choice.draw(st.booleans()):
            identity = b"another"
        self.send_from_server(identity, wire.Replies((row,), 1, WALL))

    @rule(choice=st.data())
    def late_success(self, choice):
        """Let an attempt that a silent server had proposed take effect, and reply from an arbitrary server."""
        live = [(id_, attempt) for id_, attempts in self.may_act.items() for attempt in attempts]
        if live:
            id_, attempt = choice.draw(st.sampled_from(sorted(live)))
            self.effects.add(id_)
            row = wire.ForwardedReply(id_, attempt, wire.SUCCESS, SUCCESS)
            self.send_from_server(
                choice.draw(st.sampled_from([*SERVERS, b"another"])), wire.Replies((row,), 1, WALL)
            )

    @rule(identity=st.sampled_from(SERVERS))
    def refuse_next_frame(self, identity):
        self.refusing.append(identity)

    @rule(others=st.booleans())
    def lose_busiest_server(self, others):
        """Silence the busiest server, and perhaps the others, until the broker drops it."""
        busiest = max(self.servers.values(), key=lambda server: len(server.requests))
        for server in self.servers.values():
            if others or server is busiest:
                server.is_reachable = False
        self.advance(7)

    @rule(steps=st.integers(1, 12))
    def advance(self, steps):
        for _ in range(steps):
            self.now = Instant(self.now.monotonic + STEP, self.now.wall + STEP)
            for identity, server in self.servers.items():
                if server.is_reachable:
                    self.heartbeat(identity)
            self.dispatcher.tick(self.now)
            self.dispatcher.turn_ended()

    # Helpers

    def send_from_server(self, identity, message):
        self.dispatcher.receive_from_server(identity, wire.TO_BROKER.encode(message), self.now)
        self.dispatcher.turn_ended()

    def heartbeat(self, identity):
        server = self.servers[identity]
        self.send_from_server(
            identity, wire.ServerHeartbeat("s", server.session, server.accepts, server.term, 1, WALL)
        )

    def send(self, identity, frame):
        if identity in self.refusing:
            self.refusing.remove(identity)
            return False
        message = wire.TO_SERVER.decode(frame)
        server = self.servers[identity]
        if isinstance(message, wire.Requests):
            for request in message.requests:
                assert request.attempt == self.attempts.get(request.id, 0) + 1, "attempts count"
                self.attempts[request.id] = request.attempt
                self.may_act.setdefault(request.id, set()).add(request.attempt)
                self.client_of.setdefault(request.id, outer_map_of(request.body)["dados"]["id"].encode())
                if message.session == server.session:
                    server.requests.append(request)
        return True

    def answered(self, envelope, content):
        client = envelope[0]
        assert client in self.sent_at
        assert client not in self.answers, "one answer"
        self.answers[client] = content
        request_id = next((id_ for id_, sender in self.client_of.items() if sender == client), None)
        if content == SUCCESS:
            assert request_id in self.effects
            return
        definite = content == DEFINITE
        if content not in (DEFINITE, INDEFINITE):
            definite = outer_map_of(content)["dados"]["definitivo"]
            assert definite == (request_id is None), "the broker's own refusal"
        if definite:
            assert request_id not in self.effects
            assert not self.may_act.get(request_id), "somebody may still carry it out"

    # Invariants

    @invariant()
    def requests_are_answered_by_their_deadline(self):
        for client, sent_at in self.sent_at.items():
            assert client in self.answers or self.now.monotonic - sent_at < REQUEST_TIMEOUT_SECONDS + STEP, (
                client
            )

    @invariant()
    def queue_stays_within_its_limits(self):
        dispatcher = self.dispatcher
        assert len(dispatcher.pending) == len(self.sent_at) - len(self.answers)
        assert len(dispatcher.pending) <= BOUNDS.requests
        assert dispatcher.size == sum(request.size for request in dispatcher.pending.values())
        assert len(dispatcher.clients) <= len(dispatcher.pending)
        assert len(dispatcher.servers) <= len(SERVERS)

    def teardown(self):
        """Check that every request is eventually answered, whatever state the run ended in."""
        if hasattr(self, "dispatcher"):
            self.advance(int(REQUEST_TIMEOUT_SECONDS / STEP) + 2)
            assert set(self.answers) == set(self.sent_at)
            assert not self.dispatcher.pending


class InterleavingTests(SynchronousTestCase):
    def test_invariants_hold_under_random_interleavings(self):
        """The run is derandomized and uses no database, so it always tries the same interleavings."""
        run_state_machine_as_test(
            Interleavings,
            settings=settings(
                max_examples=80,
                stateful_step_count=40,
            ),
        )
