"""Tests of what ``servers`` and ``doctor`` say about a board's machines."""

import attrs
from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli.admin.cluster_view import ClusterView, ServerRow
from bulletin.cli.admin.doctor import diagnose
from bulletin.cli.admin.machines import find_machine
from bulletin.cli.admin.tolerance import describe_tolerance
from bulletin.core.errors import ENGLISH
from bulletin.core.wire.reference import ClocksReply
from bulletin.i18n import Language
from bulletin.roles.machine.roster import Machine, Port, Roster, Stage


def cluster(*hosts, down=""):
    """Return a view of voters on these hosts. The first one leads."""
    servers = [
        ServerRow(str(n), f"server{n}", f"tcp://{host}:{5560 + n}", True, n == 1, host != down)
        for n, host in enumerate(hosts, 1)
    ]
    return ClusterView([], "", ClocksReply(0.0, 1, ()), servers)


class ToleranceTests(SynchronousTestCase):
    def test_sentence_depends_on_where_the_running_voters_are(self):
        for view, part in (
            (cluster("127.0.0.1", "localhost", "127.0.0.2"), "1 server, but not of its only machine"),
            (cluster("b", "a", "a"), "stops without a"),
            (cluster(*"abc"), "any 1 machine"),
            (cluster(*"abcde"), "any 2 machines"),
            (cluster(*"abc", down="c"), "no loss now"),
        ):
            self.assertIn(part, describe_tolerance(view, Language(ENGLISH)))

    def test_lost_machine_is_one_finding_that_suggests_removing_it(self):
        machines = tuple(Machine(host, n, host, 5555, (n,), Stage.SETTLED) for n, host in enumerate("abc", 1))
        roles = [
            {"role": role, "address": machines[2].endpoint(port), "connected": False, "wrong_key": False}
            for role, port in (("broker", Port.SERVERS), ("proxy", Port.PUBLISHERS))
        ]
        view = attrs.evolve(
            cluster(*"abc", down="c"),
            roster=Roster("board", "a", machines),
            local_servers=[{"name": "server1", "roles": roles}],
        )
        (finding,) = diagnose(view, [])
        self.assertEqual((finding.code, finding.command), ("machine_silent", ("remove-machine", "c")))

    def test_of_two_machines_with_one_address_the_silent_one_is_removed(self):
        old, new = (Machine(str(n), n, "b", 5555, (n,)) for n in (2, 3))
        roster = Roster("board", "1", (Machine("1", 1, "a", 5555, (1,)), old, new))
        for down, expected in (("b", old), ("c", new)):
            view = attrs.evolve(cluster(*"abc", down=down), roster=roster)
            self.assertEqual(find_machine(view, "b"), expected)
