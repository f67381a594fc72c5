"""The pace of mails, the backoff during an outage, and what happens to a queued mail after each answer."""

from types import SimpleNamespace

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.server.mail.gateway import Confirmation, Delivery, Mail, ResetOffer, Stage, Status
from bulletin.core.server.mail.outbox import REFUSAL_RETRY_SECONDS, REFUSALS_REPORTED, Outbox
from bulletin.core.server.reporting.notices import Notices
from tests.core.server.fakes import at
from tests.support.mail_gateway import REJECTED, THROTTLED

ACCEPTED, DOWN = Delivery(Status.ACCEPTED), Delivery(Status.UNREACHABLE, "no route", Stage.SESSION)
CODE, LINK = Confirmation("12345678", 30), ResetOffer("ana", "key", 1)


class OutboxTests(SynchronousTestCase):
    def setUp(self):
        self.now, self.pending, self.notices, self.revoked = 0.0, [], Notices(), set()
        context = SimpleNamespace(
            clock=lambda: at(self.now), dispatch=lambda call, *rest: call(*rest), notices=self.notices
        )
        self.gateway = SimpleNamespace(
            location="mail.invalid:587", mails_per_minute=60_000, send=lambda *call: self.pending.append(call)
        )
        self.outbox = Outbox(context, self.gateway)

    def enqueue(self, user, content=CODE):
        mail = Mail("id", user, "en", "Board", "https://board.invalid", content)
        self.outbox.enqueue(user, mail, lambda: user not in self.revoked)

    def wait(self, seconds):
        """Let time pass, and return the recipients of the mails that are being sent."""
        self.now += seconds
        self.outbox.send_queued()
        return [mail.address for mail, _ in self.pending]

    def answer(self, delivery):
        [(_, done)], self.pending = self.pending, []
        done(delivery)

    def assert_next(self, user, seconds):
        self.assertEqual([self.wait(seconds - 0.25), self.wait(0.25)], [[], [user]])

    def test_mails_go_one_at_a_time_at_the_configured_rate(self):
        self.gateway.mails_per_minute = 30
        for user in "ana", "bia", "caio":
            self.enqueue(user)
        self.answer(ACCEPTED)
        self.assertEqual([self.wait(1.5), self.wait(0.5), self.wait(2)], [[], ["bia"], ["bia"]])
        self.answer(ACCEPTED)
        self.assertEqual((self.wait(0), self.outbox.counts["accepted"]), (["caio"], 2))

    def test_pause_during_an_outage_doubles_up_to_a_minute_and_starts_over_after_a_success(self):
        for number in range(10):
            self.enqueue(f"user {number}")
        for seconds in 1, 2, 4, 8, 16, 32, 60, 60:
            self.answer(DOWN)
            self.assertEqual([len(self.wait(seconds - 0.25)), len(self.wait(0.25))], [0, 1])
        self.assertEqual((self.outbox.failure, self.outbox.counts["failed"]), (DOWN, 8))
        self.answer(ACCEPTED)
        self.assertIsNone(self.outbox.failure)
        self.answer(DOWN)
        self.assertEqual(len(self.wait(1)), 1)

    def test_mail_that_failed_in_an_outage_lets_the_next_one_pass(self):
        self.enqueue("ana")
        self.enqueue("bia")
        self.answer(DOWN)
        self.assert_next("bia", 1)
        self.answer(ACCEPTED)
        self.assert_next("ana", 1)

    def test_temporary_refusal_is_retried_later_unless_the_mail_has_become_invalid(self):
        self.enqueue("ana")
        self.answer(THROTTLED)
        self.assert_next("ana", REFUSAL_RETRY_SECONDS)
        self.answer(THROTTLED)
        self.revoked.add("ana")
        self.assertFalse(self.outbox.release("ana"))
        self.assertEqual((self.wait(REFUSAL_RETRY_SECONDS), self.outbox.queued), ([], {}))

    def test_rejected_code_is_dropped_but_a_rejected_link_waits_to_be_released(self):
        for user, content in ("ana", CODE), ("bia", LINK):
            self.enqueue(user, content)
            self.answer(REJECTED)
        self.assertEqual(self.wait(REFUSAL_RETRY_SECONDS), [])
        self.assertEqual((self.outbox.release("ana"), self.outbox.release("bia")), (False, True))
        self.assertEqual(self.wait(0), ["bia"])

    def test_mail_that_replaces_one_in_flight_is_still_sent(self):
        self.enqueue("ana")
        self.enqueue("ana", LINK)
        self.answer(ACCEPTED)
        self.assertEqual([mail.content for mail, _ in self.pending], [LINK])

    def test_each_kind_of_failure_is_logged_once_and_only_an_outage_is_urgent(self):
        for user, delivery in enumerate((THROTTLED, THROTTLED, DOWN)):
            self.enqueue(user)
            self.answer(delivery)
        refusal, outage = self.notices.drain()
        self.assertEqual((refusal.urgent, outage.urgent), (False, True))
        for part in self.gateway.location, DOWN.detail:
            self.assertIn(part, outage.text)

    def test_refusals_of_several_people_are_a_failure_unless_they_were_explained_in_between(self):
        failures = []
        for user in range(REFUSALS_REPORTED + 2):
            self.enqueue(user)
            self.answer(THROTTLED)
            failures.append(self.outbox.failure)
            if user == 0 or self.outbox.failure:
                self.outbox.forget_isolated_refusals()
        self.assertEqual(failures, [None] * REFUSALS_REPORTED + [THROTTLED] * 2)
