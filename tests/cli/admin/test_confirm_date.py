"""Tests of ``bulletin confirm-date``, and of the finding that asks for it."""

import time

from bulletin.core.board.handlers.dates import DAY
from bulletin.monitoring.checks.dates import check_date
from bulletin.roles.server.probes import probe
from tests.cli.admin.importer.case import ImportCase


class ConfirmDateTests(ImportCase):
    def today(self):
        return time.strftime("%Y-%m-%d", time.localtime(self.cluster.now.wall))

    def test_only_the_boards_own_date_ends_the_finding(self):
        earlier = self.today()
        self.assertEqual(self.run_command("confirm-date", earlier), 0, self.err)
        self.cluster.ahead += 365 * DAY
        self.cluster.run(3)
        for date, status, findings in ("YYYY-MM-DD", 2, 1), (earlier, 1, 1), (self.today(), 0, 0):
            self.assertEqual(self.run_command("confirm-date", date), status, self.err)
            probed = self.successResultOf(probe(self.cluster.leader.core, None, None))
            self.assertEqual(len([*check_date(probed)]), findings, date)
