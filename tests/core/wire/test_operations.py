"""Tests that the table of operations matches the protocol's documentation."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.wire.envelope import echoable_name
from bulletin.core.wire.operations import OPERATIONS_BY_NAME
from tests.operations_page import PAGE, render


class OperationTableTests(SynchronousTestCase):
    def test_reference_is_current(self):
        self.assertEqual(PAGE.read_text("utf-8"), render(), "run: python -m tests.operations_page")

    def test_operation_names_are_safe_to_echo(self):
        for name in OPERATIONS_BY_NAME:
            self.assertEqual(echoable_name(name), name)
            for word in ("erro", "OK", "sucesso"):
                self.assertNotIn(word, name)
