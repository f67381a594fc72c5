"""Random interleavings of clients, servers that die, return, repeat themselves and are late, and a transport that refuses.

What must hold whatever happens: every request is answered exactly once and by its deadline; nothing is held past the
bounds; attempts rise; and who is told *definitely not* is not lied to.
"""

from hypothesis import settings, strategies as st
from hypothesis.stateful import (
    RuleBasedStateMachine,
    initialize,
    invariant,
    precondition,
    rule,
    run_state_machine_as_test,
)
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.broker import PATIENCE, Bounds, Dispatcher
from bulletin.core.clocks import Instant
from bulletin.core.wire import broker as wire
from tests.support.fake_broker_peers import PREFIX, WALL, body, opened

BOUNDS = Bounds(requests=12)
SERVERS = [b"A", b"B", b"C"]
STEP = 0.1
SUCCESS, DEFINITE, INDEFINITE = b"success", b"definitely not", b"unknown"


class FakeServer:
    """One server: what it was given in this session, and what it can still say."""

    def __init__(self):
        self.session = 0
        self.speaking = False
        self.accepts = True
        self.term = 0
        self.given = []


class Interleavings(RuleBasedStateMachine):
    @initialize(reach=st.sets(st.sampled_from(SERVERS)))
    def start(self, reach):
        self.now = Instant(50.0, WALL)
        self.dispatcher = Dispatcher(PREFIX, self.now, self.send, self.answered, BOUNDS)
        self.servers = {identity: FakeServer() for identity in SERVERS}
        self.refusing = []  # servers whose connection refuses the next frame
        self.asked = {}  # client -> when
        self.answers = {}  # client -> body
        self.client_of = {}  # id -> client
        self.attempts = {}  # id -> the newest that was sent
        self.may_act = {}  # id -> attempts that some server has, or had, and has not let go of
        self.effects = set()  # ids that took effect
        self.replies = []  # (identity, session, reply): everything ever said
        for identity in reach:
            self.arrive(identity)

    # -- what happens ---------------------------------------------------------------------------------------------

    @rule()
    def ask(self):
        client = b"c%d" % len(self.asked)
        self.asked[client] = self.now.monotonic
        self.dispatcher.client((client, b""), [body(id=client.decode())], self.now)
        self.dispatcher.turn_ended()

    @rule(identity=st.sampled_from(SERVERS))
    def arrive(self, identity):
        """A server starts, or starts again, or begins a new session: it has nothing of what it had."""
        server = self.servers[identity]
        server.session += 1
        server.speaking = True
        server.accepts = True
        server.given = []
        self.beat(identity)

    @rule(identity=st.sampled_from(SERVERS))
    def fall_silent(self, identity):
        """Dead, paused or cut off: nobody knows; what it has it may still carry out."""
        self.servers[identity].speaking = False

    @precondition(lambda self: any(server.session for server in self.servers.values()))
    @rule(identity=st.sampled_from(SERVERS))
    def speak_again(self, identity):
        if self.servers[identity].session:
            self.servers[identity].speaking = True

    @rule(identity=st.sampled_from(SERVERS))
    def drain_server(self, identity):
        server = self.servers[identity]
        if server.speaking:
            server.accepts = False
            self.beat(identity)

    @rule(identity=st.sampled_from(SERVERS))
    def lead(self, identity):
        """Another server leads, so the broker asks for everything once more."""
        server = self.servers[identity]
        if server.speaking:
            server.term = 1 + max(other.term for other in self.servers.values())
            self.beat(identity)

    @rule(identity=st.sampled_from(SERVERS), choice=st.data())
    def reply(self, identity, choice):
        """One attempt ends.  A server that has let go of a request never carries it out later."""
        server = self.servers[identity]
        if not server.given:
            return
        request = server.given.pop(choice.draw(st.integers(0, len(server.given) - 1)))
        result = choice.draw(st.sampled_from([wire.SUCCESS, wire.REFUSAL, wire.LATER]))
        if result == wire.SUCCESS:
            self.effects.add(request.id)
            content = SUCCESS
        else:
            self.may_act[request.id].discard(request.attempt)
            content = DEFINITE if request.attempt == 1 else INDEFINITE
        row = wire.Reply(request.id, request.attempt, result, content)
        self.replies.append((identity, row))
        if choice.draw(st.booleans()):
            identity = b"another"  # such as the leader
        self.say(identity, wire.Replies((row,), 1, WALL))

    @precondition(lambda self: self.replies)
    @rule(choice=st.data())
    def repeat(self, choice):
        """A reply comes again, or late, perhaps from a session or a connection that is no more."""
        identity, row = choice.draw(st.sampled_from(self.replies))
        if choice.draw(st.booleans()):
            identity = b"another"
        self.say(identity, wire.Replies((row,), 1, WALL))

    @rule(choice=st.data())
    def late_success(self, choice):
        """What a silent server had proposed took effect after all; its reply comes under whatever name."""
        live = [(id_, attempt) for id_, attempts in self.may_act.items() for attempt in attempts]
        if live:
            id_, attempt = choice.draw(st.sampled_from(sorted(live)))
            self.effects.add(id_)
            row = wire.Reply(id_, attempt, wire.SUCCESS, SUCCESS)
            self.say(choice.draw(st.sampled_from([*SERVERS, b"another"])), wire.Replies((row,), 1, WALL))

    @rule(identity=st.sampled_from(SERVERS))
    def refuse_next_frame(self, identity):
        self.refusing.append(identity)

    @rule(others=st.booleans())
    def lose(self, others):
        """The server that was given most falls silent for longer than the broker's patience; perhaps the others, too."""
        most = max(self.servers.values(), key=lambda server: len(server.given))
        for server in self.servers.values():
            if others or server is most:
                server.speaking = False
        self.pass_time(7)

    @rule(steps=st.integers(1, 12))
    def pass_time(self, steps):
        for _ in range(steps):
            self.now = Instant(self.now.monotonic + STEP, self.now.wall + STEP)
            for identity, server in self.servers.items():
                if server.speaking:
                    self.beat(identity)
            self.dispatcher.tick(self.now)
            self.dispatcher.turn_ended()

    # -- how it is carried out ------------------------------------------------------------------------------------

    def say(self, identity, message):
        self.dispatcher.server(identity, wire.TO_BROKER.encode(message), self.now)
        self.dispatcher.turn_ended()

    def beat(self, identity):
        server = self.servers[identity]
        self.say(identity, wire.ServerHeartbeat("s", server.session, server.accepts, server.term, 1, WALL))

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
                self.client_of.setdefault(request.id, opened(request.body)["dados"]["id"].encode())
                if message.session == server.session:
                    server.given.append(request)
        return True

    def answered(self, envelope, content):
        client = envelope[0]
        assert client in self.asked
        assert client not in self.answers, "one answer"
        self.answers[client] = content
        request_id = next((id_ for id_, asker in self.client_of.items() if asker == client), None)
        if content == SUCCESS:
            assert request_id in self.effects
            return
        definite = content == DEFINITE
        if content not in (DEFINITE, INDEFINITE):
            definite = opened(content)["dados"]["definitivo"]
            assert definite == (request_id is None), "the broker's own refusal"
        if definite:
            assert request_id not in self.effects
            assert not self.may_act.get(request_id), "somebody may still carry it out"

    # -- what must hold -------------------------------------------------------------------------------------------

    @invariant()
    def in_time(self):
        for client, asked in self.asked.items():
            assert client in self.answers or self.now.monotonic - asked < PATIENCE + STEP, client

    @invariant()
    def bounded(self):
        dispatcher = self.dispatcher
        assert len(dispatcher.pending) == len(self.asked) - len(self.answers)
        assert len(dispatcher.pending) <= BOUNDS.requests
        assert dispatcher.size == sum(request.size for request in dispatcher.pending.values())
        assert len(dispatcher.clients) <= len(dispatcher.pending)
        assert len(dispatcher.servers) <= len(SERVERS)

    def teardown(self):
        """Whatever state it was left in: everything is answered in the end."""
        if hasattr(self, "dispatcher"):
            self.pass_time(int(PATIENCE / STEP) + 2)
            assert set(self.answers) == set(self.asked)
            assert not self.dispatcher.pending


class Random(SynchronousTestCase):
    def test_interleavings(self):
        """Without a database and with fixed choices, every run tries the same interleavings."""
        run_state_machine_as_test(
            Interleavings,
            settings=settings(
                max_examples=80, stateful_step_count=40, deadline=None, derandomize=True, database=None
            ),
        )
