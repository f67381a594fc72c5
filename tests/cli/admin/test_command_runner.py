"""Tests of how the outcome of an admin command becomes its output and exit status."""

import errno
import io
import json
import os
from pathlib import Path
from types import SimpleNamespace

from twisted.internet.defer import Deferred, succeed
from twisted.internet.task import Clock
from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli.admin import votes
from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.admin.control_client import UnavailableError
from bulletin.cli.output import Console, Printer
from bulletin.core.server.cluster.membership_messages import VoterChangeOutcome
from bulletin.core.store.errors import StoreError
from bulletin.i18n import Language, UserError
from tests.support.no_sockets import NO_SOCKETS


class ExitStatusTests(SynchronousTestCase):
    def start(self, command, *, json=False):
        self.out, self.err, self.statuses = io.BytesIO(), io.BytesIO(), []
        show = Printer(Console(self.out, self.err), Language("pt"), json)
        admin = Admin(SimpleNamespace(boards=(), run=command), show, sockets=NO_SOCKETS, reactor=Clock())
        admin.done.addCallback(self.statuses.append)
        admin.startService()
        return admin

    def test_each_error_type_has_its_exit_status(self):
        for error, status in ((UserError("gone"), 1), (StoreError("gone"), 1), (UnavailableError("gone"), 3)):

            async def command(_admin, error=error):
                raise error

            self.start(command)
            self.assertEqual((self.statuses, self.err.getvalue()), ([status], b"gone\n"))

    def test_change_that_the_leader_never_completes_is_announced_and_times_out(self):
        async def command(admin):
            admin.options = {"timeout": 5.0, "data": Path("data")}
            admin.now = lambda: SimpleNamespace(monotonic=admin.reactor.seconds())
            await votes.reserve_server_number(admin, 3)

        for outcome in (VoterChangeOutcome.WAIT, VoterChangeOutcome.BEHIND):
            self.patch(votes, "ask_leader", lambda *_, outcome=outcome: succeed({"outcome": outcome}))
            clock = self.start(command).reactor
            clock.pump([1] * 5)
            self.assertEqual((self.statuses, bool(self.err.getvalue())), ([], True))
            clock.advance(votes.CATCH_UP_TIMEOUT_SECONDS)
            self.assertEqual(self.statuses, [3])

    def test_internal_error_is_logged_and_reported_in_one_line(self):
        async def command(_admin):
            raise ZeroDivisionError

        self.start(command)
        self.assertEqual(self.statuses, [1])
        self.assertEqual(len(self.err.getvalue().splitlines()), 1)
        self.assertEqual(len(self.flushLoggedErrors(ZeroDivisionError)), 1)

    def test_lack_of_memory_is_named(self):
        async def command(_admin):
            raise MemoryError

        self.start(command)
        self.assertEqual(self.statuses, [1])
        self.assertIn(os.strerror(errno.ENOMEM), self.err.getvalue().decode())
        self.assertEqual(len(self.flushLoggedErrors(MemoryError)), 1)

    def test_interrupt_cancels_the_command_and_exits_with_130(self):
        cleaned_up = []

        async def command(_admin):
            try:
                await Deferred()
            finally:
                cleaned_up.append(True)

        self.start(command).stopService()
        self.assertEqual((self.statuses, cleaned_up), ([130], [True]))

    def test_results_are_printed_as_text_or_as_json(self):
        async def command(admin):
            admin.show.say("{n} servers", n=3)
            admin.show.record(servers=3)
            return 0

        self.start(command)
        self.assertEqual(self.out.getvalue(), b"3 servers\n")
        self.start(command, json=True)
        self.assertEqual(json.loads(self.out.getvalue()), {"servers": 3})
        self.assertEqual(self.statuses, [0])
