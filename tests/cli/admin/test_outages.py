"""Tests that admin commands name the cause of an outage, and don't wait long for its end."""

from io import BytesIO
from pathlib import Path
from types import SimpleNamespace

import attrs
from twisted.internet.defer import Deferred, succeed
from twisted.internet.error import DNSLookupError
from twisted.internet.testing import MemoryReactorClock
from twisted.python.failure import Failure
from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli.admin import cluster_view, machines
from bulletin.cli.admin.cluster_view import ClusterView, ServerRow
from bulletin.cli.admin.control_client import UnavailableError
from bulletin.cli.admin.health_check import check_roles
from bulletin.cli.output import Console, Printer
from bulletin.i18n import Language, UserError
from bulletin.runtime.option_types import HostPort
from tests.cli.admin.sample_clusters import cluster, machines_at

REASON = "etcd is full."
STATE = {"name": "server1", "ready": False, "reason": REASON, "servers": []}


class OutageTests(SynchronousTestCase):
    def setUp(self):
        self.output, self.reactor, self.topology = BytesIO(), MemoryReactorClock(), machines_at("a", "b")
        self.admin = SimpleNamespace(
            options={"data": Path(self.mktemp()), "timeout": 5, "json": True},
            show=Printer(Console(self.output, self.output), Language(), False),
            reactor=self.reactor,
            now=lambda: SimpleNamespace(monotonic=self.reactor.seconds()),
            command=str,
            require_unambiguous_board=lambda: None,
        )
        for module in (machines, cluster_view):
            self.patch(module, "fetch_local_states", lambda _: succeed([STATE]))
        self.patch(machines, "inspect_cluster", self.inspect_cluster)

    async def inspect_cluster(self, _admin):
        server = ServerRow("1", "server1", "", votes=False, leads=False, answers=True, problem=REASON)
        return ClusterView([STATE], "", None, [server], self.admin.options["data"], self.topology)

    def test_add_machine_gives_up_early_with_the_reason(self):
        adding = Deferred.fromCoroutine(machines.add_machine(self.admin, 60, None))
        self.reactor.pump([1] * int(machines.READY_TIMEOUT_SECONDS))
        self.failureResultOf(adding, UnavailableError)
        self.assertIn(REASON, self.output.getvalue().decode())

    def test_first_add_machine_does_not_restart_an_unready_board(self):
        self.topology = None
        self.test_add_machine_gives_up_early_with_the_reason()
        self.assertFalse(self.admin.options["data"].exists())

    def test_remove_machine_names_the_reason(self):
        failure = self.failureResultOf(machines.remove_machine(self.admin, "a"), UserError)
        self.assertIn(REASON, str(failure.value))

    def removal_output(self, stale_view, seconds):
        """Remove the fourth machine, while the servers' reports show ``stale_view`` for some time."""
        before = attrs.evolve(cluster(*"abcd"), topology=machines_at(*"abcd"))
        before.local_servers[0]["pinned"] = ()
        views, current_at = [before], self.reactor.seconds() + seconds

        async def inspect_cluster(_admin):
            if views:
                return views.pop()
            return stale_view if self.reactor.seconds() < current_at else cluster(*"abc")

        self.patch(machines, "inspect_cluster", inspect_cluster)
        self.patch(machines, "change_vote", lambda *_, **__: succeed(None))
        self.patch(machines, "update_topology", lambda *_: None)
        start = self.output.tell()
        removing = Deferred.fromCoroutine(machines.remove_machine(self.admin, "d:8555"))
        self.reactor.pump([1] * 10)
        self.successResultOf(removing)
        return self.output.getvalue()[start:].decode()

    def test_remove_machine_states_the_tolerance_from_after_the_change(self):
        for stale_view in cluster(*"abcd", down="d"), cluster(*"abc", problem="It is catching up."):
            self.assertIn("any 1 machine", self.removal_output(stale_view, seconds=2))
        self.assertIn("no loss", self.removal_output(cluster(*"abc", down="c"), seconds=3600))

    def test_outage_is_explained_with_the_servers_reason(self):
        self.successResultOf(cluster_view.explain_outage(self.admin))
        self.assertIn(REASON, self.output.getvalue().decode())

    def test_role_whose_name_does_not_resolve_does_not_answer(self):
        checking = Deferred.fromCoroutine(check_roles(self.admin, [HostPort("web", 8080)]))
        _, _, factory, *_ = self.reactor.tcpClients[0]
        factory.clientConnectionFailed(None, Failure(DNSLookupError("web")))
        self.reactor.advance(0)
        self.assertEqual([report.answers for report in self.successResultOf(checking)], [False])
