"""Tests the table of operations."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.operations.table import OPERATIONS_BY_NAME
from bulletin.core.wire.envelope import echoable_name


class OperationTableTests(SynchronousTestCase):
    def test_operation_names_are_safe_to_echo(self):
        for name in OPERATIONS_BY_NAME:
            self.assertEqual(echoable_name(name), name)
            for word in ("erro", "OK", "sucesso"):
                self.assertNotIn(word, name)
