"""Tests for the caller's retries, failover and timeouts, with scripted brokers."""

import itertools

import attrs
from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.client.caller import CALLS_MAX, RESEND_TIMEOUT_SECONDS, Caller, FinishedCall, Unreachable
from bulletin.core.clocks import Instant
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.levels import NEWEST_LEVEL, SERVED_LEVEL
from bulletin.core.limits import CLOCK_MAX
from bulletin.core.operations import basics as requests, replies, request_codec, table
from bulletin.core.operations.basics import CreateChannel, Login, Publish
from bulletin.core.operations.replies import ChannelCreated, LoggedIn
from bulletin.core.wire import refusals
from tests.support.properties import given

WALL = 1_700_000_000.0
TIMEOUT_SECONDS = 5.0


class Harness:
    """A caller with a fake clock, and brokers whose replies the test scripts."""

    def __init__(self, brokers=1, timeout=TIMEOUT_SECONDS):
        self.now = Instant(10.0, WALL)
        self.sent = []
        self.finished = []
        self.caller = Caller(
            "00ff", brokers, timeout, lambda: self.now, lambda broker, body: self.sent.append((broker, body))
        )

    def call(self, request=None, id_=None):
        self.caller.call(request or Login("ana"), self.finished.append, id=id_)

    def advance(self, seconds, step=0.05):
        end = self.now.monotonic + seconds
        while self.now.monotonic < end - 1e-9:
            moment = min(step, end - self.now.monotonic)
            self.now = Instant(self.now.monotonic + moment, self.now.wall + moment)
            self.caller.tick()

    def answer(self, outcome=None, *, broker=0, body=None, clock=7):
        """Deliver a broker's reply to ``body``, or by default to the last request sent."""
        header = request_codec.read(body or self.sent[-1][1]).header
        outcome = LoggedIn(existing=False) if outcome is None else outcome
        write = refusals.refuse if isinstance(outcome, Refusal) else replies.write
        self.caller.receive(broker, [write(header, outcome, clock, WALL)])

    @property
    def brokers(self):
        return [broker for broker, _ in self.sent]

    @property
    def outcomes(self):
        return [finished.outcome for finished in self.finished]


class MixedVersionTests(SynchronousTestCase):
    def test_old_servers_refusal_of_a_new_operation_names_the_upgrade(self):
        harness = Harness()
        for level in (SERVED_LEVEL, NEWEST_LEVEL):
            self.patch(Login, "operation", attrs.evolve(Login.operation, first_level=level))
            harness.call()
            harness.answer(Refusal(Code.UNKNOWN_OPERATION))
        self.assertEqual([each.reason for each in harness.outcomes], [None, Reason.UPGRADE_PENDING])

    def test_only_refusals_that_an_old_server_explains_are_blamed_on_the_upgrade(self):
        harness = Harness()
        self.patch(Login, "operation", attrs.evolve(Login.operation, first_level=NEWEST_LEVEL))
        for field, reason, reported in (
            ("ajuste", Reason.UNKNOWN_VALUE, Reason.UPGRADE_PENDING),
            ("ajuste", Reason.EMPTY, Reason.EMPTY),
            ("user", Reason.UNKNOWN_VALUE, Reason.UNKNOWN_VALUE),
            ("user", Reason.EMPTY, Reason.EMPTY),
        ):
            harness.call()
            harness.answer(Refusal(Code.INVALID_FIELD, field=field, reason=reason))
            self.assertIs(harness.outcomes[-1].reason, reported)


class TransportTests(SynchronousTestCase):
    def test_request_that_waits_for_a_removed_broker_is_resent_at_the_next_tick(self):
        harness = Harness(brokers=2)
        harness.call()
        for brokers, attempts in ((0, 1), [0]), ((1, 0), [0]), ((2, 1), [0, 2]):
            harness.caller.use_brokers(brokers)
            harness.advance(0.05)
            self.assertEqual((harness.brokers, harness.caller.resent), (attempts, len(attempts) - 1))

    def test_only_unanswered_requests_of_a_reconnected_broker_are_sent_again(self):
        harness = Harness()
        harness.call()
        harness.answer(Refusal(Code.OVERLOADED))
        harness.call()
        for broker in (1, 0):
            harness.caller.resend_to(broker)
        self.assertEqual(harness.sent[2:], harness.sent[1:2])

    def test_undeliverable_request_is_in_doubt_only_if_an_attempt_may_have_arrived(self):
        harness = Harness()
        for id_ in ("0a:1", "0a:2"):
            harness.call(id_=id_)
        harness.caller.note_doubt("0a:2")
        for id_ in ("0a:1", "0a:2", "0a:1"):
            harness.caller.refuse(id_, Refusal(Code.FORBIDDEN))
        self.assertEqual([outcome.definite for outcome in harness.outcomes], [True, False])


class RequestIdTests(SynchronousTestCase):
    def test_request_can_be_resent_with_the_same_id(self):
        harness = Harness()
        first = "0a:1"
        harness.call(id_=first)
        self.assertEqual(request_codec.read(harness.sent[-1][1]).header.id, first)
        harness.answer()
        harness.call(id_=first)
        harness.answer(LoggedIn(existing=True))
        self.assertEqual(harness.outcomes, [LoggedIn(existing=False), LoggedIn(existing=True)])

    def test_allocated_id_is_not_used_for_another_request(self):
        harness = Harness()
        allocated = [harness.caller.next_id(), harness.caller.next_id()]
        harness.call()
        self.assertNotIn(request_codec.read(harness.sent[-1][1]).header.id, allocated)

    def test_second_request_with_an_id_in_flight_is_refused(self):
        """The first request is not affected."""
        harness = Harness()
        harness.call()
        id_ = request_codec.read(harness.sent[0][1]).header.id
        harness.call(Login("bia"), id_=id_)
        self.assertEqual(harness.outcomes, [Refusal(Code.TIMED_OUT)])
        harness.answer()
        self.assertEqual(len(harness.finished), 2)

    def test_explicit_request_id_is_refused_if_the_client_would_later_generate_the_same_id(self):
        harness = Harness()
        for wrong in ("00ff:1", "00ff:4"):
            harness.call(id_=wrong)
            self.assertEqual(harness.finished.pop().outcome, Refusal(Code.ID_REUSED))
        harness.call()
        self.assertEqual(len(harness.sent), 1)


class ReplyTests(SynchronousTestCase):
    def test_reply_finishes_the_call_and_stops_retries(self):
        harness = Harness()
        harness.call()
        harness.answer()
        self.assertEqual(harness.outcomes, [LoggedIn(existing=False)])
        harness.advance(10)
        self.assertEqual(len(harness.sent), 1)
        self.assertEqual(len(harness.caller), 0)

    def test_request_carries_clock_timestamp_and_an_increasing_id(self):
        harness = Harness()
        for expected in ("00ff:1", "00ff:2"):
            harness.call(Publish("ana", "geral", "oi"))
            incoming = request_codec.read(harness.sent[-1][1])
            self.assertEqual(incoming.request, Publish("ana", "geral", "oi"))
            self.assertEqual((incoming.header.id, incoming.timestamp), (expected, WALL))
        self.assertEqual(incoming.clock, 2)

    def test_reply_advances_the_callers_lamport_clock(self):
        harness = Harness()
        harness.call()
        harness.answer(clock=41)
        harness.call()
        self.assertEqual(request_codec.read(harness.sent[-1][1]).clock, 42)

    def test_lamport_clock_makes_a_large_jump_only_for_a_reply_to_a_pending_request(self):
        """The board may be far ahead, for example after the client slept. An unsolicited reply cannot cause such a jump."""
        harness = Harness()
        harness.call()
        body = harness.sent[-1][1]
        stray = request_codec.write(Login("ana"), clock=1, timestamp=WALL, id="other")
        harness.answer(clock=2**40, body=stray)
        self.assertEqual(harness.caller.clock.value, 1)
        harness.answer(clock=2**30, body=body)
        self.assertEqual(harness.caller.clock.value, 2**30)
        harness.call()
        harness.answer(clock=2**40)
        self.assertEqual(harness.caller.clock.value, 2**40)

    def test_client_does_not_adopt_the_largest_legal_lamport_clock_from_a_reply(self):
        """The next request would carry a clock above the maximum, and be refused."""
        harness = Harness()
        harness.call()
        harness.answer(clock=CLOCK_MAX)
        self.assertEqual(harness.caller.clock.value, 1)

    def test_permanent_refusal_finishes_the_call_with_the_servers_message(self):
        harness = Harness()
        harness.call()
        harness.answer(Refusal(Code.NAME_IN_USE, "user"))
        (finished,) = harness.finished
        self.assertEqual(finished.outcome, Refusal(Code.NAME_IN_USE, "user"))
        self.assertEqual(finished.message, Refusal(Code.NAME_IN_USE).sentence())

    def test_invalid_request_is_refused_locally(self):
        """The client validates by the server's rules, and sends nothing."""
        harness = Harness()
        harness.call(Publish("ana", "geral", message=""))
        harness.call(Login("servers"))
        harness.call(Publish("ana", "geral", "x" * 70_000))
        self.assertEqual(harness.sent, [])
        self.assertEqual(
            harness.outcomes,
            [
                Refusal(Code.INVALID_FIELD, "message", Reason.EMPTY),
                Refusal(Code.RESERVED_NAME, "user"),
                Refusal(Code.INVALID_FIELD, "message", Reason.TOO_LONG),
            ],
        )

    def test_request_beyond_the_in_flight_limit_is_refused_as_overloaded(self):
        harness = Harness()
        for _ in range(CALLS_MAX + 1):
            harness.call()
        self.assertEqual(len(harness.caller), CALLS_MAX)
        self.assertEqual(harness.outcomes, [Refusal(Code.OVERLOADED)])


class TimeoutTests(SynchronousTestCase):
    def test_unanswered_request_is_resent_with_the_same_bytes(self):
        harness = Harness()
        harness.call()
        harness.advance(RESEND_TIMEOUT_SECONDS + 0.1)
        self.assertEqual(len(harness.sent), 2)
        self.assertEqual(harness.sent[0], harness.sent[1])
        harness.answer()
        self.assertEqual(len(harness.finished), 1)
        self.assertEqual(harness.caller.resent, 1)

    def test_retries_rotate_through_the_brokers(self):
        """A new call starts at the broker that was tried last, not at a silent one."""
        harness = Harness(3)
        harness.call()
        harness.advance(2 * RESEND_TIMEOUT_SECONDS + 0.1)
        self.assertEqual(harness.brokers, [0, 1, 2])
        harness.call()
        self.assertEqual(harness.brokers, [0, 1, 2, 2])

    def test_wait_before_resending_an_unanswered_request_grows_with_each_resend(self):
        harness = Harness(timeout=100.0)
        harness.call()
        times = []
        for _ in range(4):
            before, sent = harness.now.monotonic, len(harness.sent)
            while len(harness.sent) == sent:
                harness.advance(0.05)
            times.append(harness.now.monotonic - before)
        self.assertTrue(all(later > 1.3 * sooner for sooner, later in itertools.pairwise(times)), times)

    def test_next_request_goes_to_the_broker_that_answered(self):
        harness = Harness(3)
        harness.call()
        harness.advance(RESEND_TIMEOUT_SECONDS + 0.1)
        harness.answer(broker=1)
        harness.call()
        self.assertEqual(harness.brokers, [0, 1, 1])

    def test_call_without_any_reply_times_out_as_unreachable(self):
        harness = Harness(2)
        harness.call()
        harness.advance(TIMEOUT_SECONDS - 0.1)
        self.assertEqual(harness.finished, [])
        harness.advance(0.2)
        self.assertEqual(harness.finished, [FinishedCall(Unreachable())])
        harness.advance(5)
        self.assertEqual(harness.brokers, [0, 1, 0, 1])

    def test_reply_after_the_timeout_is_dropped(self):
        harness = Harness()
        harness.call()
        harness.advance(TIMEOUT_SECONDS + 0.1)
        harness.answer(body=harness.sent[0][1])
        self.assertEqual(len(harness.finished), 1)

    def test_closed_caller_sends_nothing_and_calls_no_callback(self):
        harness = Harness()
        harness.call()
        harness.caller.close()
        harness.answer()
        harness.call()
        harness.advance(TIMEOUT_SECONDS + 1)
        self.assertEqual((harness.finished, len(harness.sent)), ([], 1))


class TransientRefusalTests(SynchronousTestCase):
    def test_transient_refusal_is_retried_at_another_broker_immediately(self):
        harness = Harness(2)
        harness.call()
        harness.answer(Refusal(Code.NO_SERVERS))
        self.assertEqual(harness.brokers, [0, 1])
        harness.answer(broker=1)
        self.assertEqual(len(harness.finished), 1)

    def test_client_waits_before_retrying_once_every_broker_has_refused_the_request(self):
        harness = Harness(2)
        harness.call()
        harness.answer(Refusal(Code.NO_SERVERS))
        harness.answer(Refusal(Code.NO_SERVERS), broker=1)
        self.assertEqual(harness.brokers, [0, 1])
        harness.advance(0.9)
        self.assertEqual(harness.brokers, [0, 1])
        harness.advance(0.2)
        self.assertEqual(harness.brokers, [0, 1, 0])
        self.assertEqual(harness.finished, [])

    def test_receiving_the_same_refusal_twice_causes_only_one_retry(self):
        """Otherwise each duplicate would cause a retry, each retry two more replies, and so on."""
        harness = Harness(brokers=2)
        harness.call()
        for broker in (0, 0, 1, 1, 0, 1):
            harness.answer(Refusal(Code.NO_LEADER), broker=broker)
        self.assertEqual(harness.brokers, [0, 1])

    def test_retries_continue_for_hours_without_overflowing_the_backoff(self):
        harness = Harness(timeout=7200.0)
        harness.call()
        for _ in range(2000):
            harness.answer(Refusal(Code.NO_LEADER))
            harness.advance(3.0, step=3.0)
        self.assertEqual(len(harness.sent), 2001)

    def test_call_ends_with_the_last_refusal_when_there_is_no_time_left_for_another_retry(self):
        harness = Harness()
        harness.call()
        for _ in range(20):
            if harness.finished:
                break
            harness.answer(Refusal(Code.NO_LEADER))
            harness.advance(1.05)
        self.assertEqual(harness.outcomes, [Refusal(Code.NO_LEADER)])
        self.assertLess(harness.now.monotonic, 10.0 + TIMEOUT_SECONDS + 1.1)
        self.assertEqual(len(harness.sent), 5)

    def test_no_leader_error_says_the_request_may_have_run_if_an_earlier_attempt_timed_out(self):
        harness = Harness(timeout=2.0)
        harness.call()
        harness.answer(Refusal(Code.TIMED_OUT))
        harness.advance(1.1)
        harness.answer(Refusal(Code.NO_LEADER))
        harness.advance(2.0)
        (finished,) = harness.finished
        self.assertEqual((finished.outcome.code, finished.outcome.definite), (Code.NO_LEADER, False))

    def test_no_servers_error_says_the_request_may_have_run_if_another_attempt_is_unanswered(self):
        harness = Harness(2)
        harness.call()
        harness.advance(RESEND_TIMEOUT_SECONDS + 0.1)
        for _ in range(4):
            harness.answer(Refusal(Code.NO_SERVERS), broker=1)
        harness.advance(TIMEOUT_SECONDS)
        (finished,) = harness.finished
        self.assertEqual((finished.outcome.code, finished.outcome.definite), (Code.NO_SERVERS, False))

    def test_final_error_guarantees_no_effect_if_the_refusal_of_every_attempt_guaranteed_it(self):
        harness = Harness(2, timeout=0.5)
        harness.call()
        harness.answer(Refusal(Code.NO_SERVERS))
        harness.answer(Refusal(Code.OVERLOADED), broker=1)
        self.assertEqual(harness.outcomes, [Refusal(Code.OVERLOADED)])


class OverloadTests(SynchronousTestCase):
    READ = requests.ListUsers(table.ReadLevel.LINEARIZABLE)

    def pause_after_overload(self, harness):
        harness.answer(Refusal(Code.OVERLOADED))
        before, sent = harness.now.monotonic, len(harness.sent)
        while len(harness.sent) == sent:
            harness.advance(0.05)
        return harness.now.monotonic - before

    def test_pauses_after_overload_double_up_to_a_limit_and_are_random(self):
        harness = Harness(timeout=100.0)
        harness.call()
        factors = [self.pause_after_overload(harness) / least for least in (1, 2, 4, 8, 8, 8)]
        self.assertTrue(all(1 <= factor <= 1.55 for factor in factors), factors)
        self.assertGreater(max(factors) - min(factors), 0.1)

    def test_call_for_somebody_who_retries_ends_at_the_first_overload_but_survives_an_outage(self):
        harness = Harness(2)
        harness.caller.call(self.READ, harness.finished.append, retries_overload=False)
        harness.answer(Refusal(Code.NO_SERVERS))
        harness.answer(Refusal(Code.OVERLOADED), broker=1)
        self.assertEqual((harness.outcomes, harness.brokers), ([Refusal(Code.OVERLOADED)], [0, 1]))

    def test_reads_and_writes_have_separate_limits(self):
        harness = Harness()
        for _ in range(CALLS_MAX + 1):
            harness.call(self.READ)
        harness.call()
        self.assertEqual((len(harness.sent), len(harness.finished)), (CALLS_MAX + 1, 1))
        harness.answer(Refusal(Code.NOT_AUTHORIZED), body=harness.sent[0][1])
        harness.call(self.READ)
        self.assertEqual(len(harness.sent), CALLS_MAX + 2)

    def answer_slowly(self, harness, seconds):
        """Make a request each second, which the broker answers after that second."""
        for _ in range(seconds):
            harness.call()
            body = harness.sent[-1][1]
            harness.advance(1.0)
            harness.answer(body=body)

    def test_request_is_not_resent_while_its_broker_works_through_a_backlog(self):
        harness = Harness(2, timeout=10.0)
        harness.call()
        self.answer_slowly(harness, 2)
        harness.advance(RESEND_TIMEOUT_SECONDS - 0.1)
        self.assertEqual(harness.caller.resent, 0)
        harness.advance(0.2)
        self.assertEqual(harness.sent[-1], (1, harness.sent[0][1]), "the broker has fallen silent")

    def test_request_that_a_busy_broker_has_lost_is_resent(self):
        harness = Harness(timeout=10.0)
        harness.call()
        self.answer_slowly(harness, 6)
        self.assertEqual(harness.caller.resent, 1)

    def test_quick_replies_to_other_requests_do_not_delay_a_resend(self):
        """The broker may have restarted."""
        harness = Harness()
        harness.call()
        harness.advance(1.0)
        harness.call()
        harness.answer()
        harness.advance(RESEND_TIMEOUT_SECONDS - 0.9)
        self.assertEqual(harness.caller.resent, 1)


class InvalidReplyTests(SynchronousTestCase):
    def test_reply_that_does_not_match_the_request_is_ignored(self):
        """The replies are for another operation, for another session, or in two frames."""
        harness = Harness()
        harness.call()
        other = request_codec.write(CreateChannel(user="", channel="x"), clock=1, timestamp=1.0, id="00ff:1")
        harness.answer(ChannelCreated(existing=False), body=other)
        harness.answer(body=request_codec.write(Login("ana"), clock=1, timestamp=1.0, id="abcd:1"))
        header = request_codec.read(harness.sent[0][1]).header
        harness.caller.receive(0, [replies.write(header, LoggedIn(existing=False), 7, WALL), b""])
        self.assertEqual(harness.finished, [])

    @given(st.binary(max_size=100))
    def test_random_bytes_do_not_finish_a_call(self, body):
        harness = Harness()
        harness.call()
        harness.caller.receive(0, [body])
        self.assertEqual(harness.finished, [])
