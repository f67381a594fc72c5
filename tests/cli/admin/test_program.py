"""How a command of ``bulletin-admin`` ends, whatever it raises."""

import io
import json
from types import SimpleNamespace

from twisted.internet.defer import Deferred
from twisted.internet.task import Clock
from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli.admin.program import Admin, NoAnswer
from bulletin.cli.output import Console, Show
from bulletin.core.store.errors import StoreError
from bulletin.language import Complaint, Language
from tests.runtime.test_process import NO_SOCKETS


class Ends(SynchronousTestCase):
    def begin(self, command, *, json=False):
        self.out, self.err, self.ended = io.BytesIO(), io.BytesIO(), []
        show = Show(Console(self.out, self.err), Language("pt"), json)
        admin = Admin(SimpleNamespace(run=command), show, sockets=NO_SOCKETS, reactor=Clock())
        admin.done.addCallback(self.ended.append)
        admin.startService()
        return admin

    def test_statuses(self):
        for error, status in ((Complaint("gone"), 1), (StoreError("gone"), 1), (NoAnswer("gone"), 3)):

            async def command(_admin, error=error):
                raise error

            self.begin(command)
            self.assertEqual((self.ended, self.err.getvalue()), ([status], b"gone\n"))

    def test_an_internal_error_is_told(self):
        async def command(_admin):
            raise ZeroDivisionError

        self.begin(command)
        self.assertEqual(self.ended, [1])
        self.assertEqual(len(self.err.getvalue().splitlines()), 1)
        self.assertEqual(len(self.flushLoggedErrors(ZeroDivisionError)), 1)

    def test_interrupted(self):
        """The command is told, so that it can clear up."""
        cleared = []

        async def command(_admin):
            try:
                await Deferred()
            finally:
                cleared.append(True)

        self.begin(command).stopService()
        self.assertEqual((self.ended, cleared), ([130], [True]))

    def test_results_for_a_person_or_for_a_program(self):
        async def command(admin):
            admin.show.say("{n} servers", n=3)
            admin.show.record(servers=3)
            return 0

        self.begin(command)
        self.assertEqual(self.out.getvalue(), b"3 servers\n")
        self.begin(command, json=True)
        self.assertEqual(json.loads(self.out.getvalue()), {"servers": 3})
        self.assertEqual(self.ended, [0])
