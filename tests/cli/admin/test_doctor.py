"""Tests of the problems that ``doctor`` reports, identified by their codes."""

from pathlib import Path
from types import SimpleNamespace

import attrs
from twisted.internet.defer import Deferred, succeed
from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli.admin import cluster_view
from bulletin.cli.admin.cluster_view import ClusterView
from bulletin.cli.admin.diagnosis.evidence import Evidence
from bulletin.cli.admin.diagnosis.report import diagnose
from bulletin.cli.admin.diagnosis.room import check_room
from bulletin.cli.admin.health_check import HealthReport
from bulletin.cli.admin.tolerance import LAG_ENTRIES_MAX
from bulletin.client.connection import NO_ANSWER_MESSAGE
from bulletin.core.clocks import RoundResult, SyncState
from bulletin.core.limits import MIB
from bulletin.core.server.cluster.bootstrap import NAME_TAKEN
from bulletin.core.server.status import DISK_TOO_SLOW
from bulletin.core.wire.machines import MachineList
from bulletin.core.wire.reference import (
    NO_BROKER,
    ClockRow,
    ClocksReply,
    MemberRow,
    MembersReply,
    ServerHealth,
)
from bulletin.i18n import Language, UserError
from bulletin.roles.machine.topology import Machine, Topology
from bulletin.runtime.option_types import HostPort
from tests.cli.admin.sample_clusters import CLOCKS, LOCAL_STATE, SERVERS


def servers_with(name, **changes):
    return [attrs.evolve(server, **changes) if server.name == name else server for server in SERVERS]


def state(**roles):
    """Return the state of a local server with these connections. None stands for a key mismatch."""
    rows = [
        {"role": role, "address": "tcp://b:1", "connected": connected, "wrong_key": connected is None}
        for role, connected in roles.items()
    ]
    return LOCAL_STATE | {"name": "a", "roles": rows, "servers": list("abc")}


class FindingTests(SynchronousTestCase):
    def findings(self, servers=SERVERS, clocks=CLOCKS, local=(), reports=()):
        findings, _ = diagnose(
            Evidence(ClusterView(list(local), "tcp://r:5560", clocks, list(servers)), reports)
        )
        for finding in findings:
            # Raises KeyError if a placeholder has no value.
            finding.template.format(**{"server": "", "role": "", "command": "", **finding.values})
        return [(finding.code, finding.about) for finding in findings]

    def test_healthy_board_has_no_findings(self):
        local = [state(broker=True, proxy=True, reference=True)]
        reports = [HealthReport("web", HostPort("h", 1), answers=True, version="0.2")]
        self.assertEqual(self.findings(local=local, reports=reports), [])

    def test_each_server_problem_is_reported_with_its_code(self):
        for changes, code in (
            ({"answers": False}, "server_silent"),
            ({"problem": "It is ill."}, "server_not_ready"),
            ({"password_failure": "MemoryError()"}, "password_hashing"),
            ({"used": 901 * MIB}, "disk_space"),
            ({"free": 511 * MIB}, "disk_space"),
            ({"behind": LAG_ENTRIES_MAX + 1}, "behind"),
        ):
            self.assertEqual(self.findings(servers_with("b", **changes)), [(code, "b")])
        self.assertEqual(self.findings(servers_with("b", version="0.1")), [("versions", "board")])

    def test_servers_that_keep_attachments_in_different_places_are_reported(self):
        for place, expected in (("s3://one", []), ("", [("files_locations", "board")])):
            local = state() | {"files_locations": {"a": "s3://one", "b": place}}
            self.assertEqual(self.findings(local=[local]), expected)

    def test_server_that_has_yet_to_join_says_nothing_about_the_founding_members(self):
        founders = [attrs.evolve(server, leads=False, answers=False) for server in SERVERS]
        local = state() | {"ready": False, "reason": "It waits.", "servers": [*map(attrs.asdict, founders)]}
        self.assertIn(("no_leader", "board"), self.findings(founders, local=[local]))
        self.assertEqual(self.findings(founders, local=[local | {"name": "d"}]), [("server_not_ready", "d")])

    def test_claim_of_another_copy_is_reported(self):
        local = state() | {"foreign_claim": "s3://one/ab/claim"}
        self.assertEqual(self.findings(local=[local]), [("files_claimed", "board")])

    def test_neglected_reports_are_reported(self):
        cluster = ClusterView([state()], "tcp://r:5560", CLOCKS, list(SERVERS))
        for unreviewable, overdue, expected in (
            (0, {}, []),
            (1, {}, [("reports_unreviewable", "board", 1)]),
            (0, {"": 2}, [("reports_overdue", "administrators", 2)]),
            (0, {"7A": 1, "7B": 2}, [("reports_overdue", "moderators", 3)]),
        ):
            probe = {"reports": {"unreviewable": unreviewable, "overdue": overdue}}
            findings, _ = diagnose(Evidence(cluster, (), probe=probe))
            self.assertEqual([(each.code, each.about, each.values["number"]) for each in findings], expected)

    def test_failing_bucket_is_reported(self):
        local = state() | {"files_failure": {"reason": "ExpiredToken", "hint": "Renew it."}}
        self.assertEqual(self.findings(local=[local]), [("files_unavailable", local["name"])])

    def test_uploads_to_a_bucket_need_no_disk_space(self):
        local = state() | {"files_locations": dict.fromkeys("abc", "s3://one")}
        self.assertEqual(self.findings(servers_with("b", free=511 * MIB), local=[local]), [])

    def test_server_with_the_wrong_keys_is_reported_first(self):
        self.assertEqual(self.findings(local=[state(broker=None)])[0], ("wrong_key", "a"))

    def test_inspect_cluster_raises_wrong_keys_error_if_the_only_local_server_has_mismatched_keys(self):
        """With the wrong encryption keys the server cannot join, so there is no cluster to inspect."""

        async def states_here(_admin):
            return [state(broker=None) | {"servers": [], "reason": "no board yet"}]

        self.patch(cluster_view, "fetch_local_states", states_here)
        error = self.failureResultOf(
            Deferred.fromCoroutine(cluster_view.inspect_cluster(None)), UserError
        ).value
        self.assertEqual(error.template, cluster_view.WRONG_KEYS)

    def test_non_voting_servers_get_a_no_vote_finding_if_the_cluster_has_too_few_voters(self):
        """A restored board has one voter, and servers that join it are learners."""
        servers = [attrs.evolve(server, votes=server.leads) for server in SERVERS]
        self.assertEqual(self.findings(servers), [("no_vote", "b"), ("no_vote", "c")])
        self.assertEqual(self.findings(SERVERS[:1]), [])

    def test_second_vote_is_not_suggested_unless_a_third_can_follow(self):
        first, second, third = (attrs.evolve(server, votes=server.leads) for server in SERVERS)
        self.assertEqual(self.findings([first, second]), [])
        silent = attrs.evolve(third, answers=False)
        self.assertEqual(self.findings([first, second, silent]), [("server_silent", "c")])
        copying = attrs.evolve(third, problem="It is receiving a snapshot.")
        self.assertEqual(self.findings([first, second, copying]), [("server_not_ready", "c")])
        self.assertEqual(self.findings(SERVERS[:2]), [])

    def test_lack_of_space_comes_before_the_missing_vote_that_it_causes(self):
        servers = servers_with("b", votes=False, free=100 * MIB)
        self.assertEqual(self.findings(servers), [("disk_space", "b"), ("no_vote", "b")])

    def test_dead_server_gets_a_server_silent_finding_until_its_replacement_becomes_a_voter(self):
        new = attrs.evolve(SERVERS[1], member="new", votes=False)
        self.assertEqual(self.findings([*servers_with("b", answers=False), new]), [("server_silent", "b")])
        replaced = [*servers_with("b", answers=False, votes=False), attrs.evolve(new, votes=True)]
        self.assertEqual(self.findings(replaced), [])

    def test_local_server_that_cannot_join_the_cluster_gets_a_single_server_not_ready_finding(self):
        local = [state() | {"name": "d", "ready": False, "reason": "It is alone.", "servers": []}]
        page = HealthReport("d", HostPort("h", 1), answers=True, problem="It is alone.")
        self.assertEqual(self.findings(local=local, reports=[page]), [("server_not_ready", "d")])

    def inspect_cluster(self, silence_by_name, rows, *local):
        """Run `inspect_cluster` on canned replies, and return its server rows."""
        listed = [
            {"member": name, "name": name, "address": "", "votes": True, "leads": name == "a", "behind": 0}
            | {"silent": silent}
            for name, silent in silence_by_name.items()
        ]
        first = state(reference=True) | {"ready": True, "reason": "", "version": "1", "keys": None}
        states = [first | {"servers": listed}, *(first | {"servers": []} | overrides for overrides in local)]
        self.patch(cluster_view, "fetch_local_states", lambda _admin: succeed(states))
        replies = succeed((CLOCKS, MembersReply(tuple(rows))))
        self.patch(cluster_view, "ClusterStatus", lambda *_, **__: SimpleNamespace(fetch=lambda: replies))
        return self.successResultOf(
            Deferred.fromCoroutine(
                cluster_view.inspect_cluster(SimpleNamespace(options={"data": Path(self.mktemp())}))
            )
        ).servers

    def test_unresponsive_server_that_gives_a_reason_is_reported_as_not_ready_instead_of_silent(self):
        """Typical reasons are a full disk and a stale data directory."""
        unhealthy, healthy = ServerHealth("1", "It is ill."), ServerHealth("1", None)
        not_ready = {"name": "b", "ready": False, "reason": "It is ill."}
        for rows, local in (([MemberRow("b", 2, alive=True, condition=unhealthy)], ()), ((), (not_ready,))):
            servers = self.inspect_cluster({"a": 0.0, "b": 9.0}, rows, *local)
            self.assertEqual(self.findings(servers), [("server_not_ready", "b")])
        for row in (
            MemberRow("b", 2, alive=False, condition=unhealthy),
            MemberRow("b", 2, alive=True, condition=healthy),
        ):
            self.assertEqual(
                self.findings(self.inspect_cluster({"a": 0.0, "b": 9.0}, [row])), [("server_silent", "b")]
            )

    def test_no_leader_finding_is_listed_before_the_findings_about_silent_servers(self):
        servers = [attrs.evolve(server, leads=False, answers=server.name == "b") for server in SERVERS]
        self.assertEqual(
            self.findings(servers), [("no_leader", "board"), ("server_silent", "a"), ("server_silent", "c")]
        )

    def test_never_synchronized_clock_is_a_finding_only_if_the_server_answered_a_time_query_too_slowly(self):
        for standing, expected in (
            (None, []),
            (RoundResult.COUNTED, []),
            (RoundResult.SLOW, [("clock", "b")]),
        ):
            row = ClockRow("b", 1, standing=standing)
            self.assertEqual(self.findings(clocks=ClocksReply(1.7e9, 1, (row,))), expected)

    def test_unsynchronized_clock_is_reported_unless_the_server_is_down(self):
        for row in (
            ClockRow("b", 1, state=SyncState.FREE),
            ClockRow("b", 1, left=-3.0, state=SyncState.IN_STEP),
            ClockRow("b", 1, machine=-3600.0, state=SyncState.IN_STEP),
            ClockRow("b", 1, machine=3600.0),
        ):
            self.assertEqual(self.findings(clocks=ClocksReply(1.7e9, 9, (row,))), [("clock", "b")])
            silent = servers_with("b", answers=False)  # the clock finding would be redundant
            self.assertEqual(self.findings(silent, ClocksReply(1.7e9, 9, (row,))), [("server_silent", "b")])

    def test_jump_of_most_machines_dates_is_reported_once(self):
        rows = tuple(ClockRow(each.name, 1, machine=3e7, state=SyncState.IN_STEP) for each in SERVERS)
        self.assertEqual(self.findings(clocks=ClocksReply(1.7e9, 9, rows)), [("date_jump", "board")])

    def test_unreachable_role_is_reported_once(self):
        expected = [("role_silent", "broker"), ("role_silent", "reference")]
        local = [state(broker=False, proxy=True, reference=False)]
        self.assertEqual(self.findings(local=local, clocks=None), expected)
        reports = [HealthReport("broker", HostPort("h", 1)), HealthReport("reference", HostPort("h", 2))]
        self.assertEqual(self.findings(local=local, clocks=None, reports=reports), expected)

    def test_problems_that_roles_report_have_translations(self):
        for message in (NO_BROKER, NO_ANSWER_MESSAGE, DISK_TOO_SLOW, NAME_TAKEN):
            self.assertNotEqual(Language("pt").translate(message), message)

    def test_broker_that_is_down_is_reported_instead_of_the_servers_that_cannot_reach_it(self):
        servers = servers_with("b", problem=NO_BROKER)
        self.assertEqual(self.findings(servers), [("server_not_ready", "b")])
        local = [state(broker=False)]
        self.assertEqual(self.findings(servers, local=local), [("role_silent", "broker")])

    def test_role_that_is_not_ready_is_reported(self):
        reports = [HealthReport("web", HostPort("h", 1), answers=True, problem="The board does not answer.")]
        self.assertEqual(self.findings(reports=reports), [("role_not_ready", "web")])

    def test_expiring_certificate_is_reported(self):
        reports = [HealthReport("web", HostPort("h", 1), answers=True, is_certificate_expiring=True)]
        self.assertEqual(self.findings(reports=reports), [("certificate_expiring", "web")])

    def test_failing_worker_is_reported(self):
        reports = [HealthReport("web", HostPort("h", 1), answers=True, failing_workers=("previews",))]
        self.assertEqual(self.findings(reports=reports), [("worker_failing", "web")])


class EvidenceTests(SynchronousTestCase):
    """What is hard to bring about on the real boards of ``tests.processes.doctor_table``."""

    def verdict(self, rows=None, view=None, **changes):
        """Return the findings' codes and the number of unchecked promises for a changed healthy board."""
        servers = [attrs.evolve(each, **{"files_missing": 0} | (rows or {})) for each in SERVERS]
        clocks = attrs.evolve(CLOCKS, clocks=tuple(attrs.evolve(each, machine=0.0) for each in CLOCKS.clocks))
        local = [state(broker=True) | {"ready": True}]
        cluster = ClusterView(local, "tcp://r:5560", clocks, servers, commits=dict.fromkeys("abc", 7))
        limits = dict.fromkeys(("users", "channels", "groups", "files", "items", "shared_quota"), (1, 10))
        healthy = Evidence(attrs.evolve(cluster, **view or {}), probe={"limits": limits}, commit=7)
        findings, unchecked = diagnose(attrs.evolve(healthy, **changes))
        return [each.code for each in findings], len(unchecked)

    def limit_commands(self, **percentages):
        cluster = ClusterView([{}], "tcp://r:5560", CLOCKS, [])
        limits = {name: (used, 100) for name, used in percentages.items()}
        return [" ".join(each.command) for each in check_room(Evidence(cluster, probe={"limits": limits}))]

    def test_nearly_reached_limit_comes_with_the_command_that_raises_it(self):
        self.assertEqual(
            self.limit_commands(users=70, channels=69, groups=70, account_channels=70),
            ["limits --board-groups 200", "limits --account-channels 200"],
        )

    def test_board_is_well_only_with_evidence_for_each_promise(self):
        etcd = {"votes": False}
        for changes, expected in (
            ({}, ([], 0)),
            ({"rows": {"answers": None}}, ([], 3)),
            ({"rows": {"free": None}}, ([], 3)),
            ({"rows": {"files_missing": None}}, ([], 3)),
            ({"view": {"clocks": CLOCKS}}, ([], 3)),
            ({"view": {"commits": {"a": 7, "b": 6}}}, (["behind"], 1)),
            ({"probe": {}}, ([], 1)),
            ({"free_inodes": 5}, (["inodes"], 0)),
            ({"expected_machines": 4}, (["machines_missing"], 0)),
            ({"rows": etcd}, ([], 1)),
            ({"rows": etcd, "expected_servers": 3}, ([], 0)),
            ({"rows": etcd, "stopped": [Path("d")]}, (["server_silent"], 1)),
            ({"rows": etcd | {"leads": False}}, (["no_leader"], 1)),
        ):
            self.assertEqual(self.verdict(**changes), expected, changes)

    def test_board_on_etcd_needs_its_known_servers_and_room_below_the_quota(self):
        healthy = {
            "limits": {"users": (1, 10)},
            "etcd": {"e": None},
            "etcd_space": {"e": (79, 100)},
            "known_servers": [*"abc"],
        }
        view = {"local_servers": [state(broker=True) | {"ready": True}]}
        for changes, expected in (
            ({}, ([], 0)),
            ({"known_servers": [*"abcde"]}, (["server_silent"] * 2, 0)),
            ({"known_servers": None}, ([], 1)),
            ({"etcd_space": {"e": (80, 100)}}, (["etcd_space"], 0)),
            ({"etcd_space": {"e": (80, -1)}}, ([], 0)),
            ({"etcd_space": {"e": None}}, ([], 1)),
            ({"etcd": dict.fromkeys("ef", "mvcc: database space exceeded")}, (["etcd_full"], 0)),
        ):
            self.assertEqual(self.verdict({"votes": False}, view, probe=healthy | changes), expected, changes)

    def test_missing_machine_is_reported_by_what_answers_at_its_address(self):
        machines = Machine("1", 1, "one", 5555, (1,)), Machine("4", 4, "two", 5555, (4,))
        view = {"topology": Topology("board", "4", machines)}
        for answer, code in (
            (None, "machine_silent"),
            (MachineList("board", "tcp://one:5555"), "machine_silent"),
            (MachineList("board"), "stray_machine"),
            (MachineList("other"), "stray_machine"),
        ):
            self.assertEqual(self.verdict(view=view, brokers={"one": answer}), ([code], 0))
        local = state(broker=True) | {"ready": True}
        local["roles"][0]["address"] = (
            "tcp://one:5556"  # its broker works, but the leader has dropped its learner
        )
        self.assertEqual(self.verdict(view=view | {"local_servers": [local]}), (["server_silent"], 0))

    def test_board_on_a_stray_machine_is_reported_once(self):
        topology = Topology(
            "board", "4", (Machine("1", 1, "one", 5555, (1,)), Machine("4", 4, "two", 5555, (4,)))
        )
        for host, codes in (("one", ["stray_machine"]), ("third", ["stray_machine", "other_board"])):
            met = {"board": "ab01", "address": f"tcp://{host}:5556", "server": ""}
            view = {"topology": topology, "local_servers": [state() | {"ready": True, "other_boards": [met]}]}
            self.assertEqual(self.verdict(view=view, brokers={"one": MachineList("other")}), (codes, 0))

    def test_stray_machine_is_not_reported_as_having_the_wrong_keys(self):
        """Giving it the board's keys would let its broker mix the two histories."""
        machines = Machine("1", 1, "one", 5555, (1,)), Machine("4", 4, "two", 5555, (4,))
        local = state(broker=None) | {"ready": True}
        local["roles"][0]["address"] = "tcp://one:5556"
        view = {"topology": Topology("board", "4", machines), "local_servers": [local]}
        for answer, codes in (
            (MachineList("board"), ["stray_machine"]),
            (MachineList("board", "tcp://one:5555"), ["wrong_key", "machine_silent"]),
        ):
            self.assertEqual(self.verdict(view=view, brokers={"one": answer}), (codes, 0))
