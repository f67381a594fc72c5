"""Tests of what ``servers`` and ``doctor`` say about a board's machines."""

import attrs
from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli.admin.diagnosis.evidence import Evidence
from bulletin.cli.admin.diagnosis.report import diagnose
from bulletin.cli.admin.machines import find_machine, is_running_replacement
from bulletin.cli.admin.tolerance import describe_tolerance
from bulletin.core.languages import ENGLISH
from bulletin.core.wire.reference import (
    MemberRow,
    MembersReply,
    ReferenceMessage,
    ServerHealth,
    decode_reply,
    encode,
)
from bulletin.i18n import Language
from bulletin.roles.machine.topology import Machine, Port, Stage, Topology
from tests.cli.admin.sample_clusters import LOCAL_STATE, cluster, machines_at


class ToleranceTests(SynchronousTestCase):
    def test_sentence_counts_only_what_would_work_after_the_next_failure(self):
        for view, part in (
            (cluster(*"abc", problem="The disk is not responding."), "no loss now"),
            (cluster(*"abc", behind=10**6), "no loss now"),
            (cluster(*"abc", unreachable=("server3",)), "no loss now"),
            (cluster(*"abcde", unreachable=("server3",)), "any 2 machines"),
            (cluster(*"abc", brokers="a"), "only broker"),
            (cluster(*"abcde", brokers="ab"), "any 1 machine"),
            (cluster(*"aabbc"), "any 1 machine"),
            (cluster(*"aaabc"), "stops without a"),
            (attrs.evolve(cluster(*"aaa", brokers="abc"), topology=machines_at(*"aaa")), "one computer"),
        ):
            self.assertIn(part, describe_tolerance(view, Language(ENGLISH)))

    def test_nothing_is_promised_while_neither_end_of_a_link_has_reported(self):
        view = cluster(*"abc", unreachable=None)
        self.assertIn("any 1 machine", describe_tolerance(view, Language(ENGLISH)))
        view.servers[2] = attrs.evolve(view.servers[2], unreachable=None)
        self.assertIsNone(describe_tolerance(view, Language(ENGLISH)))

    def test_report_of_unreachable_peers_arrives_through_the_reference(self):
        row = MemberRow("a", 1, alive=True, condition=ServerHealth("1", unreachable=("b", "c d")))
        self.assertEqual(decode_reply(encode(ReferenceMessage(MembersReply((row,))))).body.members, (row,))

    def test_running_voters_without_a_connection_are_a_finding(self):
        (finding,) = diagnose(Evidence(cluster(*"abc", unreachable=("server3",))))[0]
        self.assertEqual((finding.code, finding.about), ("no_connection", "server2"))

    def test_machine_that_lost_its_address_is_not_told_to_rescue_the_board(self):
        view = attrs.evolve(cluster(*"abc"), topology=machines_at("192.0.2.1", "192.0.2.2", "192.0.2.3"))
        view.servers[0] = attrs.evolve(view.servers[0], leads=False)
        view.local_servers[0]["ready"] = False
        findings = diagnose(Evidence(view))[0]
        self.assertEqual([each.code for each in findings], ["address_changed", "no_leader"])
        self.assertNotIn("{command}", findings[1].template)

    def test_rescue_is_suggested_only_if_the_pool_lacks_a_quorum(self):
        for pooled in ({"server1"}, {"server1", "server2"}):
            view = attrs.evolve(cluster(*"abc"), pooled=frozenset(pooled))
            view.servers[0] = attrs.evolve(view.servers[0], leads=False)
            (finding,) = (each for each in diagnose(Evidence(view))[0] if each.code == "no_leader")
            self.assertEqual("{command}" in finding.template, len(pooled) == 1)

    def test_other_board_is_named(self):
        for server in ("", "server4"):
            view = cluster(*"abc")
            view.local_servers[0]["other_boards"] = [
                {"board": "ab01", "address": "tcp://c:5556", "server": server}
            ]
            self.assertEqual(
                [(each.code, each.about) for each in diagnose(Evidence(view))[0]], [("other_board", "ab01")]
            )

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
            topology=Topology("board", "a", machines),
            local_servers=[LOCAL_STATE | {"name": "server1", "ready": True, "roles": roles}],
        )
        (finding,) = diagnose(Evidence(view))[0]
        self.assertEqual((finding.code, finding.command), ("machine_silent", ("remove-machine", "c")))

    def test_only_the_removal_of_a_running_replacement_needs_confirmation(self):
        original = Machine("c", 3, "c", 5555, (3,))
        replacement = attrs.evolve(original, replaces=("lost",))
        self.assertTrue(is_running_replacement(cluster(*"abc"), replacement))
        self.assertFalse(is_running_replacement(cluster(*"abc", down="c"), replacement))
        self.assertFalse(is_running_replacement(cluster(*"abc"), original))

    def test_of_two_machines_with_one_address_the_silent_one_is_removed(self):
        old, new = (Machine(str(n), n, "b", 5555, (n,)) for n in (2, 3))
        topology = Topology("board", "1", (Machine("1", 1, "a", 5555, (1,)), old, new))
        for down, expected in (("b", old), ("c", new)):
            view = attrs.evolve(cluster(*"abc", down=down), topology=topology)
            self.assertEqual(find_machine(view, "b"), expected)
