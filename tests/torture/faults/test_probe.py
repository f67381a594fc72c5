"""Tests for the probe that checks the replies of a degraded cluster."""

from types import SimpleNamespace
from unittest import mock

from twisted.internet.task import Clock
from twisted.trial.unittest import SynchronousTestCase

from tests.equipment.torture.faults import probe
from tests.equipment.torture.faults.probe import Probe
from tests.equipment.torture.recording import UNANSWERED, LateCall

REFUSED = {"status": "erro", "erro": "sem_lider", "definitivo": True}


class ProbeTests(SynchronousTestCase):
    def setUp(self):
        board = SimpleNamespace(broker_endpoint="tcp://127.0.0.1:1")
        self.context = SimpleNamespace(board=board, violations=[], late=[])
        self.clock = Clock()
        self.patch(probe, "monotonic", self.clock.seconds)

    def ask(self, seconds, reply, ask=Probe.write):
        def call(caller, operation, fields, timeout):
            self.clock.advance(seconds)
            return reply

        with mock.patch.object(probe.RawClient, "call", call), Probe(self.context) as one:
            return ask(one)

    def test_replies_within_the_deadline_are_recorded_neither_as_late_nor_as_violations(self):
        self.assertEqual(self.ask(4.9, REFUSED), "sem_lider")
        self.ask(0.1, {"status": "sucesso"}, Probe.read)
        self.assertEqual((self.context.violations, self.context.late), ([], []))

    def test_late_reply_is_recorded_as_late_but_not_as_a_violation(self):
        self.assertEqual(self.ask(5.5, REFUSED), "sem_lider")
        what = "a probe, 'cadastrar canal',"
        self.assertEqual(self.context.late, [LateCall(what, 0.0, 5.5, "sem_lider", repeats=False)])
        self.assertEqual(self.context.violations, [])

    def test_unanswered_request_is_recorded_as_a_late_call_but_not_as_a_violation(self):
        self.assertEqual(self.ask(8.0, None), UNANSWERED)
        self.ask(8.0, None, Probe.read)
        self.assertEqual(
            [(call.returned, call.code) for call in self.context.late],
            [(8.0, UNANSWERED), (16.0, UNANSWERED)],
        )
        self.assertEqual(self.context.violations, [])

    def test_refusal_of_a_non_linearizable_read_is_recorded_as_a_violation(self):
        self.ask(0.1, REFUSED, Probe.read)
        self.assertIn("a local read was refused", self.context.violations[0])
