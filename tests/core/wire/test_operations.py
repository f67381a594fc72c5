"""Tests that the table of operations matches the protocol's documentation."""

import re
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.wire.envelope import echoable_name
from bulletin.core.wire.requests import OPERATIONS_BY_NAME

PROTOCOL = Path(__file__).parents[3] / "docs/reference/protocol.md"


class OperationTableTests(SynchronousTestCase):
    def test_operation_names_match_the_protocol_documentation(self):
        _, _, table = PROTOCOL.read_text("utf-8").partition("| operation | native; service; other names |")
        rows = [line.split("|")[2] for line in table.partition("\n\n")[0].splitlines()[2:]]
        documented = {tuple(re.findall("`(.+?)`", names)) for names in rows}
        self.assertEqual({operation.names for operation in OPERATIONS_BY_NAME.values()}, documented)

    def test_operation_names_are_safe_to_echo(self):
        for name in OPERATIONS_BY_NAME:
            self.assertEqual(echoable_name(name), name)
            for word in ("erro", "OK", "sucesso"):
                self.assertNotIn(word, name)
