"""The dispatcher by scripted schedules: one rule a test.  `test_interleavings` has what must hold in all of them."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core import codec
from bulletin.core.broker import DRAIN, GIVEN_BYTES, GIVEN_MAX, OVERDUE, PATIENCE, Bounds
from bulletin.core.errors import Code, Refusal
from bulletin.core.limits import BATCH_BYTES_MAX, KIB, MIB, REQUEST_BYTES_MAX
from bulletin.core.wire import broker as wire, replies, requests
from tests.support.fake_broker_peers import PREFIX, Bench, body, opened, refused

A, B, C = b"A", b"B", b"C"


class Requests(SynchronousTestCase):
    def setUp(self):
        self.bench = Bench()

    def test_way_of_a_request(self):
        """A request goes to a server as it came, and the reply goes back on the client's envelope."""
        self.bench.heartbeat(A, 7)
        self.bench.ask(b"c1", b"\xc1 neither MessagePack nor JSON")
        (request,) = self.bench.take(A)
        self.assertEqual(request.body, b"\xc1 neither MessagePack nor JSON")
        self.assertEqual((request.attempt, request.milliseconds_left), (1, 4500))
        self.assertEqual(self.bench.answers, [])
        self.bench.reply(A, request, content=b"the reply")
        self.assertEqual(self.bench.answers, [((b"c1", b""), b"the reply")])
        self.assertFalse(self.bench.dispatcher.pending)

    def test_ids(self):
        """Ids are the start's 8 bytes and a counter, so no two starts give the same."""
        self.bench.heartbeat(A)
        for _ in range(3):
            self.bench.ask()
        ids = [request.id for request in self.bench.take(A)]
        self.assertEqual(ids, [PREFIX + number.to_bytes(8, "big") for number in (1, 2, 3)])

    def test_refusal_of_a_server(self):
        self.bench.heartbeat(A)
        self.bench.ask()
        self.bench.reply(A, *self.bench.take(A), result=wire.REFUSAL, content=b"no")
        self.assertEqual(self.bench.answers, [((b"c1", b""), b"no")])
        self.assertEqual(self.bench.counters.refused, {"servidor": 1})

    def test_frames(self):
        """No body, several bodies: a refusal in the envelope that the first one shows."""
        self.bench.heartbeat(A)
        for frames in ([], [body(), body()], [b'{"service":"users","data":{"id":"7"}}', b"", b""]):
            self.bench.dispatcher.client((b"c1", b""), frames, self.bench.now)
        answers = [refused(reply) for _, reply in self.bench.answers]
        self.assertEqual(answers, [("formato_invalido", True)] * 3)
        outer = opened(self.bench.answers[2][1])
        self.assertEqual((outer["service"], outer["data"]["id"]), ("users", "7"))
        self.assertEqual(self.bench.take(A), [])

    def test_large(self):
        """1 MiB passes, one byte more is refused, in JSON where it began like JSON."""
        self.bench.heartbeat(A)
        self.bench.ask(content=bytes(REQUEST_BYTES_MAX))
        self.assertEqual(len(self.bench.take(A)[0].body), REQUEST_BYTES_MAX)
        self.bench.ask(content=b"{" + bytes(REQUEST_BYTES_MAX))
        self.assertEqual(self.bench.answers[0][1][:1], b"{")
        self.assertEqual(refused(self.bench.answers[0][1]), ("grande_demais", True))

    def test_clock(self):
        """A refusal of the broker's own is stamped by its clock, after the request's."""
        self.bench.dispatcher.client((b"c1",), [body(clock=41)] * 2, self.bench.now)
        outer = opened(self.bench.answers[0][1])
        self.assertEqual((outer["clock"], outer["dados"]["clock"]), (42, 42))
        self.assertEqual(outer["timestamp"], self.bench.now.wall)


class Turns(SynchronousTestCase):
    def setUp(self):
        self.bench = Bench()
        for identity in (A, B, C):
            self.bench.heartbeat(identity)

    def test_one_after_the_other(self):
        for _ in range(6):
            self.bench.ask()
        self.assertEqual([len(self.bench.take(identity)) for identity in (A, B, C)], [2, 2, 2])

    def test_one_message_a_turn(self):
        self.bench.messages.clear()
        for _ in range(100):
            self.bench.ask(turn=False)
        self.bench.dispatcher.turn_ended()
        ((_, message),) = self.bench.messages
        self.assertEqual(len(message.requests), 100)

    def test_a_request_comes_to_every_server(self):
        """Even if the servers live, and others ask meanwhile."""
        for others in range(7):
            self.bench.ask(b"waits")
            for _ in range(3):
                self.bench.pass_time(OVERDUE, alive=(A, B, C))
                for _ in range(others):
                    self.bench.ask()
            had = [{row.id for row in self.bench.take(identity)} for identity in (A, B, C)]
            pending = self.bench.dispatcher.pending.values()
            (waits,) = (request.id for request in pending if request.envelope[0] == b"waits")
            self.assertEqual([waits in ids for ids in had], [True] * 3)
            self.bench.pass_time(PATIENCE, alive=(A, B, C))

    def test_a_server_gets_no_more_bytes_than_its_connection_takes(self):
        """It would count as lost."""
        for number in range(40):
            self.bench.ask(b"c%d" % number, bytes(MIB - 100), turn=False)
        self.bench.dispatcher.turn_ended()
        given = {identity: self.bench.take(identity) for identity in (A, B, C)}
        for requests_ in given.values():
            self.assertLess(sum(len(request.body) for request in requests_), GIVEN_BYTES + BATCH_BYTES_MAX)
        for request in given[A]:
            self.bench.reply(A, request)
        self.bench.dispatcher.turn_ended()
        self.assertTrue(self.bench.take(A))
        self.assertFalse(self.bench.take(B))

    def test_who_asks_for_little_does_not_wait_for_others(self):
        """The servers get only so many requests at once, and every connection has its turn."""
        for _ in range(GIVEN_MAX + 100):
            self.bench.ask(b"greedy")
        given = {identity: self.bench.take(identity) for identity in (A, B, C)}
        self.assertEqual(sum(map(len, given.values())), GIVEN_MAX)
        for _ in range(2):
            self.bench.ask(b"modest")
        clients = []
        for request in given[A][:4]:
            self.bench.reply(A, request)
            (row,) = [row for identity in (A, B, C) for row in self.bench.take(identity)]
            clients.append(self.bench.dispatcher.pending[row.id].envelope[0])
        self.assertEqual(clients, [b"greedy", b"modest"] * 2)

    def test_large_requests_are_divided(self):
        self.bench.messages.clear()
        for number in range(9):
            self.bench.ask(b"c%d" % number, bytes(REQUEST_BYTES_MAX), turn=False)
        self.bench.dispatcher.turn_ended()
        sizes = [sum(len(request.body) for request in message.requests) for _, message in self.bench.messages]
        self.assertEqual(sum(sizes), 9 * REQUEST_BYTES_MAX)
        self.assertLessEqual(max(sizes), BATCH_BYTES_MAX)


class Bounded(SynchronousTestCase):
    def codes(self, bench):
        return [refused(reply) for _, reply in bench.answers]

    def test_number(self):
        bench = Bench(bounds=Bounds(requests=3))
        for number in range(4):
            bench.ask(b"c%d" % number)
        self.assertEqual(self.codes(bench), [("sobrecarregado", True)])

    def test_bytes(self):
        bench = Bench(bounds=Bounds(size=2 * MIB))
        for number in range(3):
            bench.ask(b"c%d" % number, bytes(800 * KIB))
        self.assertEqual(self.codes(bench), [("sobrecarregado", True)])

    def test_one_connection(self):
        """It has a quarter; the others have room, and an answer makes room again."""
        bench = Bench(bounds=Bounds(requests=12))
        for _ in range(4):
            bench.ask(b"greedy")
        bench.ask(b"modest")
        self.assertEqual([envelope[0] for envelope, _ in bench.answers], [b"greedy"])
        bench.heartbeat(A)
        bench.reply(A, bench.take(A)[0])
        bench.ask(b"greedy")
        self.assertEqual(len(bench.answers), 2)

    def test_one_connection_in_bytes(self):
        """One request always has room."""
        bench = Bench(bounds=Bounds(size=3 * MIB))
        for _ in range(2):
            bench.ask(content=bytes(REQUEST_BYTES_MAX))
        self.assertEqual(self.codes(bench), [("sobrecarregado", True)])


class HandedOn(SynchronousTestCase):
    """A has a request; B is there."""

    def setUp(self):
        self.bench = Bench()
        self.bench.heartbeat(A)
        self.bench.ask()
        (self.first,) = self.bench.take(A)
        self.bench.heartbeat(B)

    def assert_handed_on(self):
        (again,) = self.bench.take(B)
        self.assertEqual((again.id, again.attempt, again.body), (self.first.id, 2, self.first.body))
        return again

    def test_silent(self):
        self.bench.pass_time(wire.SILENCE - 0.05, alive=[B])
        self.assertEqual(self.bench.take(B), [])
        self.bench.pass_time(0.1, alive=[B])
        self.assert_handed_on()

    def test_gone(self):
        """The next heartbeat to it finds no connection."""
        self.bench.gone.add(A)
        self.bench.pass_time(wire.BEAT + 0.05, alive=[B])
        self.assert_handed_on()

    def test_gone_when_a_request_comes(self):
        """That request was never sent, so it is the first attempt that another server gets."""
        self.bench.gone.add(A)
        for _ in range(2):
            self.bench.ask()
        attempts = sorted(request.attempt for request in self.bench.take(B))
        self.assertEqual(attempts, [1, 1, 2])

    def test_new_session(self):
        """It stood still, and has forgotten what it had."""
        self.bench.heartbeat(A, 2)
        (again,) = self.bench.take(A) + self.bench.take(B)
        self.assertEqual((again.id, again.attempt), (self.first.id, 2))

    def test_one_that_stops(self):
        """It gets nothing new, and still answers what it has."""
        self.bench.heartbeat(A, accepts=False)
        for _ in range(3):
            self.bench.ask()
        self.assertEqual((len(self.bench.take(A)), len(self.bench.take(B))), (0, 3))
        self.bench.reply(A, self.first)
        self.assertEqual(len(self.bench.answers), 1)

    def test_another_leader(self):
        """The one before may have had the request, whoever was asked."""
        self.bench.heartbeat(B, term=2)
        (again,) = self.bench.take(A) + self.bench.take(B)
        self.assertEqual((again.id, again.attempt), (self.first.id, 2))
        self.bench.heartbeat(B, term=2)
        self.assertEqual(self.bench.take(A) + self.bench.take(B), [])

    def test_another_leader_that_takes_no_requests_yet(self):
        self.bench.heartbeat(B, accepts=False, term=2)
        self.assertEqual(self.bench.take(A) + self.bench.take(B), [])
        self.bench.heartbeat(B, term=2)
        (again,) = self.bench.take(B)
        self.assertEqual((again.id, again.attempt), (self.first.id, 2))

    def test_something_was_lost(self):
        """A server that lives may have passed the request on to one that does not."""
        self.bench.pass_time(OVERDUE + 0.05, alive=[A, B])
        (again,) = self.bench.take(A) + self.bench.take(B)
        self.assertEqual((again.id, again.attempt), (self.first.id, 2))

    def test_late_success(self):
        """The first server had done it: that is the answer, and the second one's reply is dropped."""
        self.bench.pass_time(wire.SILENCE + 0.05, alive=[B])
        again = self.assert_handed_on()
        self.bench.reply(A, self.first, content=b"first")
        self.bench.reply(B, again, content=b"second")
        self.assertEqual([reply for _, reply in self.bench.answers], [b"first"])
        self.assertEqual(self.bench.counters.stray, 1)

    def test_a_reply_by_another_server(self):
        """The leader may answer what a follower was asked."""
        self.bench.reply(B, self.first, content=b"done")
        self.assertEqual([reply for _, reply in self.bench.answers], [b"done"])
        self.bench.pass_time(PATIENCE, alive=[B])
        self.assertEqual(self.bench.take(B), [])

    def test_late_refusal(self):
        """A refusal of an earlier attempt says nothing of the newer one, and LATER moves nothing."""
        self.bench.pass_time(wire.SILENCE + 0.05, alive=[B])
        again = self.assert_handed_on()
        for result in (wire.REFUSAL, wire.LATER):
            self.bench.reply(A, self.first, result, b"no")
        self.assertEqual(self.bench.answers, [])
        self.bench.reply(B, again, content=b"second")
        self.assertEqual([reply for _, reply in self.bench.answers], [b"second"])

    def test_attempt_of_the_future(self):
        """A reply to an attempt that was never made is no reply."""
        self.bench.reply(A, self.first, attempt=2)
        self.assertEqual(self.bench.answers, [])


class Later(SynchronousTestCase):
    def setUp(self):
        self.bench = Bench()
        self.bench.heartbeat(A)
        self.bench.heartbeat(B)
        self.bench.ask()

    def decline(self, seconds, refusal):
        """Both servers give everything back for a while; returns how often they were asked."""
        attempts = 0
        end = self.bench.now.monotonic + seconds
        while self.bench.now.monotonic < end:
            for identity in (A, B):
                for request in self.bench.take(identity):
                    attempts += 1
                    self.bench.reply(identity, request, wire.LATER, refusal)
            self.bench.pass_time(0.1, alive=[A, B], step=0.1)
        return attempts

    def test_another_at_once(self):
        (first,), other = (self.bench.take(A), B) if A in self.bench.handed else (self.bench.take(B), A)
        self.bench.reply(A, first, wire.LATER, b"no leader")
        (again,) = self.bench.take(other)
        self.assertEqual((again.id, again.attempt), (first.id, 2))

    def test_no_server_can(self):
        """They are asked a bounded number of times, and the answer is what they said."""
        refusal = replies.refuse(requests.read(b"{}").heading, Refusal(Code.NO_LEADER), 1, 1.0)
        attempts = self.decline(PATIENCE + 0.2, refusal)
        self.assertEqual([reply for _, reply in self.bench.answers], [refusal])
        self.assertEqual(self.bench.counters.refused, {"sem_lider": 1})
        self.assertLess(attempts, 2 * PATIENCE / 0.1 + 3)

    def test_words_are_of_the_last_attempt(self):
        """After a further attempt that nobody answered, an earlier refusal could be wrong."""
        self.decline(0.3, b"definite")
        self.bench.pass_time(0.2, alive=[A, B])
        self.bench.pass_time(PATIENCE + 0.1)
        self.assertEqual(refused(self.bench.answers[0][1]), ("tempo_esgotado", False))


class Deadlines(SynchronousTestCase):
    def setUp(self):
        self.bench = Bench()

    def answers(self):
        return [refused(reply) for _, reply in self.bench.answers]

    def test_no_server(self):
        """It never left the queue: definitely not done."""
        self.bench.ask()
        self.bench.pass_time(PATIENCE - 0.1)
        self.assertEqual(self.bench.answers, [])
        self.bench.pass_time(0.2)
        self.assertEqual(self.answers(), [("sem_servidores", True)])

    def test_a_server_comes(self):
        self.bench.ask()
        self.bench.pass_time(3.0)
        self.bench.heartbeat(A)
        (request,) = self.bench.take(A)
        self.assertEqual((request.attempt, round(request.milliseconds_left, -2)), (1, 1500))

    def test_a_server_has_or_had_it(self):
        """It may still take effect.  A reply that comes later is dropped."""
        self.bench.heartbeat(A)
        for alive in ([A], []):
            self.bench.ask()
            request = self.bench.take(A)[-1]
            self.bench.pass_time(PATIENCE + 0.1, alive=alive)
            self.bench.reply(A, request)
        self.assertEqual(self.answers(), [("tempo_esgotado", False)] * 2)

    def test_in_the_requests_envelope(self):
        """JSON and the service envelope are answered in kind, with the request's id."""
        self.bench.ask(content=b'{"service":"publish","data":{"user":"ana","id":"q:1"}}')
        self.bench.pass_time(PATIENCE + 0.1)
        outer = opened(self.bench.answers[0][1])
        self.assertEqual((outer["service"], outer["data"]["id"]), ("publish", "q:1"))

    def test_latency(self):
        """Times from arrival to answer are summed."""
        self.bench.heartbeat(A)
        self.bench.ask()
        self.bench.pass_time(0.25, alive=[A])
        self.bench.reply(A, *self.bench.take(A))
        self.assertEqual(self.bench.counters.answered, 1)
        self.assertAlmostEqual(self.bench.counters.latency_seconds, 0.25)


class Heartbeats(SynchronousTestCase):
    def test_servers_hear_that_the_broker_knows_them(self):
        """At once, and then in turn."""
        bench = Bench()
        bench.heartbeat(A)
        self.assertEqual(len(bench.messages), 1)
        bench.pass_time(10 * wire.BEAT, alive=[A])
        self.assertTrue(8 <= len(bench.messages) <= 12)

    def test_junk(self):
        """It is counted, and is no sign of life."""
        bench = Bench()
        bench.heartbeat(A)
        junk = [b"", b"\xc1", codec.pack([]), wire.TO_SERVER.encode(wire.Requests(1, (), 1, 1.0))]
        for _ in range(30):
            bench.pass_time(0.05)
            for frame in junk:
                bench.dispatcher.server(A, frame, bench.now)
        self.assertEqual(bench.counters.malformed, 30 * len(junk))
        self.assertFalse(bench.dispatcher.servers)

    def test_clock(self):
        """The broker follows the clock of a board that has run for long, and stamps its messages above it."""
        bench = Bench()
        bench.server(A, wire.ServerHeartbeat("A", 1, True, 0, 2**40, 1.0))
        self.assertEqual(bench.messages[-1][1].clock, 2**40 + 1)


class Drained(SynchronousTestCase):
    def test_replies_are_waited_for(self):
        """Nothing new is taken meanwhile."""
        bench = Bench()
        bench.heartbeat(A)
        bench.ask(b"old")
        bench.dispatcher.drain(bench.now)
        bench.ask(b"new")
        self.assertEqual([envelope[0] for envelope, _ in bench.answers], [b"new"])
        self.assertEqual(refused(bench.answers[0][1]), ("sem_servidores", True))
        bench.reply(A, *bench.take(A))
        self.assertFalse(bench.dispatcher.pending)

    def test_the_rest_is_refused(self):
        """After a while the rest hears that the outcome is unknown."""
        bench = Bench()
        bench.heartbeat(A)
        bench.ask()
        bench.dispatcher.drain(bench.now)
        bench.pass_time(DRAIN - 0.1, alive=[A])
        self.assertEqual(bench.answers, [])
        bench.pass_time(0.2, alive=[A])
        self.assertEqual([refused(reply) for _, reply in bench.answers], [("tempo_esgotado", False)])
