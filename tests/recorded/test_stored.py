"""Today's version opens what an earlier one stored, and its users see the same as before."""

import json
import tempfile
from pathlib import Path

from twisted.trial.unittest import SkipTest, SynchronousTestCase

from bulletin.torture import etcd
from tests.processes import terminal
from tests.recorded.opening import Opened
from tests.recorded.stored import without_news

RECORDINGS = Path(__file__).parent
VERSIONS = ("2834dba", "format-8", "format-9", "format-10")


class StoredTests(SynchronousTestCase):
    timeout = 300
    maxDiff = None

    def check(self, name, version):
        folder = tempfile.TemporaryDirectory(prefix="bulletin-stored-")
        self.addCleanup(folder.cleanup)
        opened = Opened(RECORDINGS / version / f"{name}.tar.xz", Path(folder.name) / name)
        self.addCleanup(opened.close)
        seen = opened.look()
        recorded = json.loads((RECORDINGS / version / f"{name}.json").read_text())
        self.assertEqual(seen.keys(), recorded.keys())
        for part, before in recorded.items():
            self.assertEqual(without_news(seen[part], before), before, part)

    def test_servers_that_were_killed(self):
        """One of them had replaced another.  The last posts were in their logs only, and a session had unsent messages."""
        why = terminal.missing()
        if why is not None:
            raise SkipTest(why)
        for version in VERSIONS:
            self.check("board", version)

    def test_a_log_in_etcd(self):
        if not etcd.installed():
            raise SkipTest(etcd.WITHOUT)
        self.check("etcd", "2834dba")

    def test_a_backup(self):
        for version in VERSIONS:
            self.check("backup", version)
