"""Tests that clients record calls that miss the reply deadline."""

from unittest import mock

from twisted.internet.task import Clock
from twisted.trial.unittest import SynchronousTestCase

from tests.equipment.torture import workload_client
from tests.equipment.torture.recording import UNANSWERED, LateCall, Recording
from tests.equipment.torture.workload_client import WorkloadClient


class SlowCaller:
    """A fake connection whose calls take a scripted time."""

    def __init__(self, clock, resend_after, *calls):
        self.clock, self.resend_after, self.calls = clock, resend_after, list(calls)

    def call(self, operation, fields, timeout):
        seconds, reply = self.calls.pop(0)
        self.clock.advance(seconds)
        return reply


class Idle(WorkloadClient):
    def step(self):
        """Do nothing, since the test makes the calls."""


class LateTests(SynchronousTestCase):
    def late(self, resend_after, *calls):
        clock, record = Clock(), Recording()
        with mock.patch.object(workload_client, "monotonic", clock.seconds):
            one = Idle(record, SlowCaller(clock, resend_after, *calls), "w0")
            for number, _ in enumerate(calls):
                one.call(f"w0-{number}", "publicar mensagem", {}, 8.0)
        return record.late

    def test_only_calls_that_miss_the_deadline_are_recorded(self):
        refusal = {"status": "erro", "erro": "sem_lider"}
        success = {"status": "sucesso"}
        late = self.late(None, (4.9, success), (5.5, success), (1.0, None), (5.25, refusal), (8.0, None))
        self.assertEqual(
            late,
            [
                LateCall("w0-1", 4.9, 10.4, "sucesso", repeats=False),
                LateCall("w0-3", 11.4, 16.65, "sem_lider", repeats=False),
                LateCall("w0-4", 16.65, 24.65, UNANSWERED, repeats=False),
            ],
        )
        self.assertEqual(str(late[1]), "w0-3 returned sem_lider after 5.25 s")

    def test_record_of_a_call_that_missed_its_deadline_says_whether_the_client_resends_requests(self):
        (late,) = self.late(1.5, (6.0, {"status": "sucesso"}))
        self.assertTrue(late.repeats)
        self.assertEqual(str(late), "w0-0 (retried) returned sucesso after 6.00 s")
