"""The table of operations, compared with the one of the protocol."""

import re
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.wire.envelope import repeatable
from bulletin.core.wire.requests import BY_NAME

PROTOCOL = Path(__file__).parents[3] / "docs/reference/protocol.md"


class Table(SynchronousTestCase):
    def test_every_name_of_the_protocol_and_no_other(self):
        """Native, service, others."""
        _, _, table = PROTOCOL.read_text("utf-8").partition("| operation | native; service; other names |")
        rows = [line.split("|")[2] for line in table.partition("\n\n")[0].splitlines()[2:]]
        documented = {tuple(re.findall("`(.+?)`", names)) for names in rows}
        self.assertEqual({operation.names for operation in BY_NAME.values()}, documented)

    def test_every_name_is_repeated_and_has_no_word_that_clients_search(self):
        for name in BY_NAME:
            self.assertEqual(repeatable(name), name)
            for word in ("erro", "OK", "sucesso"):
                self.assertNotIn(word, name)
