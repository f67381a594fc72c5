"""Tests a learner's switch to a vacant voter, with a real data pool and fake servers."""

import socket
from contextlib import closing
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import Mock

from twisted.application.service import MultiService, Service
from twisted.internet.defer import Deferred, maybeDeferred
from twisted.internet.task import Clock
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.clocks import Instant
from bulletin.core.log.membership import Membership
from bulletin.core.server.server import INTERNAL_ERROR
from bulletin.roles.server import Options, takeover
from bulletin.runtime import shutdown
from bulletin.runtime.service import StartError
from bulletin.storage.data_pool import acquire_slot
from bulletin.storage.disk.filesystem import SYSTEM_FILES
from bulletin.storage.disk.server_directory import DATABASE_FILE
from bulletin.storage.sql.database import create, open_writer
from bulletin.storage.sql.tables import write_bootstrap
from tests.support.fake_server_core import bootstrap_document

VOTER, LEARNER = "servidor-1", "servidor-2"


def member_id(name):
    return name.encode().ljust(16)


def only_voter(name):
    return Membership.initial(bootstrap_document(member_id(name)))


class FakeServer(Service):
    def __init__(self, options, reactor):
        self.options, self.reactor, self.stopped = options, reactor, Deferred()
        replica = SimpleNamespace(membership=only_voter(VOTER))
        self.core = SimpleNamespace(member=member_id(options["name"]), leader=None, replica=replica)

    def now(self):
        return Instant(self.reactor.seconds(), 0)

    def free_state(self):
        self.core = None

    def stopService(self):
        return self.stopped


class TakeoverTests(SynchronousTestCase):
    def setUp(self):
        self.pool, self.clock, self.options = Path(self.mktemp()), Clock(), Options({})
        voter, learner, bystander = map(self.add_server, "abc")
        voter.release()
        self.addCleanup(bystander.release)
        self.patch(socket, "gethostname", lambda: "b")
        self.options.use_slot(learner)
        self.addCleanup(self.options.release)
        self.started, self.failures = [], []
        self.patch(shutdown, "fail", lambda _reactor, message: self.failures.append(message))
        self.patch(takeover, "deferToThread", maybeDeferred)
        self.patch(takeover, "ServerRole", lambda options: FakeServer(options, self.clock))
        self.patch(takeover, "ControlService", lambda *_: Service())
        self.process, self.learner, control = MultiService(), FakeServer(self.options, self.clock), Service()
        self.process.replace_service = lambda server: self.started.append(server.options["name"])
        for service in (self.learner, control, takeover.VoterTakeover(self.process, self.learner, control)):
            service.setServiceParent(self.process)
        self.process.startService()

    def add_server(self, host):
        self.patch(socket, "gethostname", lambda: host)
        slot = acquire_slot(self.pool)
        create(slot.directory / DATABASE_FILE, member_id(slot.name), slot.name, SYSTEM_FILES)
        with closing(open_writer(slot.directory / DATABASE_FILE)) as tables:
            write_bootstrap(tables, bootstrap_document(member_id(VOTER)))
        return slot

    def pass_grace_period(self):
        self.clock.pump([takeover.GRACE_SECONDS] * 2)

    def next_acquire(self):
        slot = acquire_slot(self.pool)
        slot.release()
        return slot.name

    def test_voter_starts_once_the_learner_has_stopped_and_is_acquired_again_after_a_crash(self):
        self.pass_grace_period()
        self.assertEqual(self.started, [])
        self.learner.stopped.callback(None)
        self.assertEqual((self.started, self.learner.core), ([VOTER], None))
        self.options.place.mark_failed()
        self.options.release()
        self.assertEqual(self.next_acquire(), VOTER)

    def test_voter_that_was_retired_while_it_was_down_is_left_alone(self):
        self.learner.core.replica.membership = only_voter("servidor-3")
        self.learner.stopped.callback(None)
        self.pass_grace_period()
        self.assertEqual(self.started, [])

    def test_signal_during_the_switch_waits_for_the_learner_and_releases_the_voter(self):
        self.pass_grace_period()
        stopped = self.process.stopService()
        self.assertNoResult(stopped)
        self.learner.stopped.callback(None)
        self.successResultOf(stopped)
        self.assertEqual((self.started, self.next_acquire()), ([], VOTER))

    def test_voter_that_cannot_start_ends_the_process_with_the_reason(self):
        def refuse(_server):
            raise StartError("port in use")

        self.process.replace_service = refuse
        self.learner.stopped.callback(None)
        self.pass_grace_period()
        self.assertEqual(self.failures, ["port in use"])

    def test_unreadable_pool_is_tried_again_but_an_internal_error_ends_the_process(self):
        self.learner.rate_limited_log, self.learner.log_exception = Mock(), Mock()
        self.patch(takeover.Vacancies, "acquire_voter", Mock(side_effect=[OSError(), ZeroDivisionError()]))
        for failures in ([], [INTERNAL_ERROR]):
            self.clock.advance(takeover.CHECK_INTERVAL_SECONDS)
            self.assertEqual(self.failures, failures)
        self.learner.rate_limited_log.warn.assert_called_once()
        self.learner.log_exception.assert_called_once()

    def test_learner_waits_longer_while_the_board_has_a_leader(self):
        self.learner.core.leader = "servidor-3"
        self.learner.stopped.callback(None)
        self.clock.pump([takeover.OUTAGE_GRACE_SECONDS] * 2)
        self.assertEqual(self.started, [])
        self.learner.core.leader = None
        self.clock.advance(takeover.CHECK_INTERVAL_SECONDS)
        self.assertEqual(self.started, [VOTER])
