"""The queue of pushes at its limits, and after each kind of answer."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.notifications.recipients import StoredSubscription
from bulletin.core.server.push import outbox
from bulletin.core.server.push.gateway import NO_ANSWER, PushResponse
from bulletin.core.server.push.outbox import (
    OCCASION_VALID_SECONDS,
    RETRY_AFTER_SECONDS_MAX,
    RETRY_DELAYS_SECONDS,
    Occasion,
    Outbox,
    Push,
)
from bulletin.core.server.push.services import Endpoint, Origin

ACCEPTED, DOWN = PushResponse(201), PushResponse(503)


def push(user="ana", service="one", occasion=None):
    """Return the notice of an expired login, or with an occasion that of new reports."""
    subscription = StoredSubscription("token", f"{service}/{user}", "", "", "", "")
    endpoint = Endpoint(service, Origin("https", "push.test", 443), user)
    return Push(user, subscription, endpoint, occasion, is_expiry_notice=occasion is None)


class OutboxTests(SynchronousTestCase):
    def setUp(self):
        self.outbox, self.now = Outbox(), 0.0

    def take(self, seconds=0):
        self.now += seconds
        self.outbox.tick(self.now)
        return list(self.outbox.take(self.now, lambda _: True))

    def send(self, first):
        self.outbox.add(first)
        self.assertEqual(self.take(), [first])
        return first

    def test_each_delay_is_kept_and_then_the_push_is_given_up(self):
        notice = self.send(push())
        for delay in RETRY_DELAYS_SECONDS:
            self.assertTrue(self.outbox.finish(notice, DOWN, self.now))
            self.assertEqual((len(self.outbox), self.outbox.is_sending), (1, False))
            self.assertEqual([self.take(delay - 0.25), self.take(0.25)], [[], [notice]])
        self.assertFalse(self.outbox.finish(notice, DOWN, self.now))
        self.assertEqual((len(self.outbox), self.outbox.in_flight_count), (0, 0))

    def test_only_temporary_failures_with_a_bearable_pause_are_retried(self):
        for response, is_retried in (
            *((PushResponse(status), True) for status in (NO_ANSWER, 406, 429, 500)),
            *((PushResponse(status), False) for status in (200, 301, 403, 404, 410, 499)),
            (PushResponse(429, retry_after=RETRY_AFTER_SECONDS_MAX), True),
            (PushResponse(429, retry_after=RETRY_AFTER_SECONDS_MAX + 1), False),
        ):
            self.assertEqual(self.outbox.finish(self.send(push()), response, 0), is_retried, response)

    def test_newer_push_replaces_a_waiting_one_and_a_retry(self):
        self.outbox.finish(self.send(push()), DOWN, 0)
        older = self.send(push())
        self.outbox.add(push())
        self.outbox.add(newest := push())
        self.assertTrue(self.outbox.finish(older, DOWN, 0))
        self.assertEqual((len(self.outbox), self.take(60), len(self.outbox)), (1, [newest], 0))

    def test_full_outbox_takes_only_replacements(self):
        self.patch(outbox, "PUSHES_MAX", 2)
        added = [self.outbox.add(push(user)) for user in ("ana", "bia", "caio", "bia")]
        self.assertEqual((added, len(self.outbox)), ([True, True, False, True], 2))

    def test_devices_share_counts_the_pushes_in_flight_waiting_and_to_be_retried(self):
        self.patch(outbox, "PUSHES_PER_DEVICE_MAX", 1)
        reports, notice = push(occasion=Occasion(None, "", 0)), self.send(push())
        self.assertFalse(self.outbox.add(reports))
        self.outbox.finish(notice, DOWN, 0)
        self.assertFalse(self.outbox.add(reports))
        self.outbox.tick(60)
        self.assertFalse(self.outbox.add(reports))
        self.outbox.finish(*self.take(), ACCEPTED, 0)
        self.assertTrue(self.outbox.add(reports))

    def test_each_service_keeps_its_reserved_connections_when_another_has_the_shared_ones(self):
        self.patch(outbox, "IN_FLIGHT_RESERVED", 2)
        self.patch(outbox, "IN_FLIGHT_SHARED", 1)
        for service in "one", "two":
            for user in "abcd":
                self.outbox.add(push(user, service))
        self.assertEqual([each.endpoint.service for each in self.take()], ["one"] * 3 + ["two"] * 2)

    def test_stale_push_waits_for_its_check_without_holding_up_another_service(self):
        occasion = Occasion(None, "", checked_at=0)
        self.outbox.add(reports := push(occasion=occasion))
        self.outbox.add(notice := push(service="two"))
        self.assertEqual(self.outbox.stale_occasions(OCCASION_VALID_SECONDS), [])
        self.assertEqual(self.take(OCCASION_VALID_SECONDS + 0.25), [notice])
        self.assertEqual(self.outbox.stale_occasions(self.now), [occasion])
        occasion.checked_at = self.now
        self.assertEqual(self.take(), [reports])

    def test_each_tick_discards_one_batch_of_unwanted_pushes(self):
        self.patch(outbox, "DISCARDS_PER_TICK", 2)
        for user in "abcd":
            self.outbox.add(push(user))
        for left in 2, 0:
            self.outbox.tick(0)
            self.assertEqual((list(self.outbox.take(0, lambda _: False)), len(self.outbox)), ([], left))
        self.assertFalse(self.outbox.is_sending)
