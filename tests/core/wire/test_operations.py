"""Tests the table of operations."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.wire.envelope import echoable_name
from bulletin.core.wire.operations import OPERATIONS_BY_NAME


class OperationTableTests(SynchronousTestCase):
    def test_operation_names_are_safe_to_echo(self):
        for name in OPERATIONS_BY_NAME:
            self.assertEqual(echoable_name(name), name)
            for word in ("erro", "OK", "sucesso"):
                self.assertNotIn(word, name)
