"""Tests of the commands that show, examine and change a board's servers and machines."""

import shlex
from types import SimpleNamespace
from unittest.mock import AsyncMock

import attrs

from bulletin.cli.admin import busiest, leftovers, machines, servers, votes
from bulletin.cli.admin.cluster_view import ServerRow, inspect_cluster
from bulletin.cli.admin.control_client import NoServerError
from bulletin.core.limits import MIB
from bulletin.roles.machine.invitations import JoinRequest, Secret, admit, version_with_levels
from bulletin.roles.machine.topology import Machine, Stage, Topology
from bulletin.roles.machine.topology_file import load_topology, save_shared_options, save_topology
from bulletin.roles.supervisor import layout
from bulletin.runtime.key_options import read_key_file
from tests.cli.admin.case import AdminCase
from tests.cli.answers import answer_with


class MembershipCase(AdminCase):
    def add_learner(self, name):
        self.cluster.add(name)
        self.cluster.settle()

    def stop(self, *names):
        for name in names:
            self.cluster.names[name].kill()
        self.cluster.run(6)

    def votes(self):
        """Return the votes that were requested since the last call, without their members and repetitions."""
        asked = dict.fromkeys(line for line in self.requests if line.startswith("POST /vote"))
        self.requests.clear()
        return [line.partition("&")[2] for line in asked]

    def assert_refused(self, words, *causes, status=1):
        self.assert_names(self.run_command(*words.split(), status=status), *causes)
        self.assertEqual(self.votes(), [])


class ServerTests(MembershipCase):
    def test_board_grows_from_one_voter_and_replaces_it(self):
        self.start()
        self.assert_refused("remove server1", "server1")
        self.assert_refused("replace server1", "server1")
        self.assert_refused("add nada", "nada", "server1")
        for name in ("Server B", "server3"):
            self.add_learner(name)
        self.assert_refused("replace server1", "server1", "Server B, server3")
        self.assert_refused("replace server3 server1", "server3")
        self.assertEqual(self.records("add", " server b"), [{"voters": ["Server B", "server1"], "spare": 0}])
        self.assert_names(self.run_command("add", "server3"), "Server B, server1, server3", " 2 ")
        self.assertEqual(self.votes(), ["votes=yes&pins=no"] * 2)
        self.assert_refused("replace server1 server3", "server3", "server1", "remove server1")
        self.add_learner("server4")
        voters = ["Server B", "server3", "server4"]
        self.assertEqual(self.records("replace", "server1"), [{"voters": voters, "spare": 1}])
        self.assertEqual(self.votes(), ["votes=yes&pins=no", "votes=no&pins=yes"])
        self.assertEqual(self.records("remove", "server3"), [{"voters": voters[::2], "spare": 0}])
        self.assertEqual(self.votes(), ["votes=no&pins=yes"])

    def test_lost_server_is_listed_and_replaced_under_its_name(self):
        self.start(3)
        self.stop("server3")
        leader = self.cluster.leader.name
        rows = self.records("servers")
        self.assertEqual(
            [
                [row[key] for key in ("name", "address", "votes", "leads", "answers", "problem")]
                for row in rows
            ],
            [
                [each.name, each.endpoint, True, each.name == leader, each.running, None]
                for each in self.cluster.servers
            ],
        )
        self.assertEqual([(row["behind"], row["files_missing"]) for row in rows[:2]], [(0, 0)] * 2)
        self.assertGreater(rows[2]["silent"], 5)
        self.run_command("servers")
        ranks = {row["name"]: row["rank"] for row in rows}
        self.assertEqual(sorted(ranks.values()), [1, 2, 3])
        table = [line.split() for line in self.screen.lines[1:4]]
        self.assertEqual(
            [row[:4] for row in table],
            [[f"server{n}", str(ranks[f"server{n}"]), f"127.0.0.1:556{n}", "yes"] for n in "123"],
        )
        self.assertEqual(len({row[-1] for row in table}), 3)
        self.run_command("remove", "server2", status=1)
        self.votes()
        self.add_learner("server3")
        self.assertEqual(
            self.records("replace", "server3"), [{"voters": ["server1", "server2", "server3"], "spare": 1}]
        )
        self.assertEqual(self.votes(), ["votes=yes&pins=no", "votes=no&pins=no"])
        self.assertEqual(self.records("servers")[2]["address"], self.cluster.servers[3].endpoint)

    def test_change_waits_for_a_leader_no_longer_than_the_timeout(self):
        self.start(2)
        self.stop("server2")
        self.cluster.reference_up = False
        self.assert_names(
            self.run_command("servers"), "server1", "server2", "- server1: ", "tcp://127.0.0.1:2"
        )
        self.run_command("--timeout", "2", "remove", "server2", status=3)
        self.assertApproximates(self.seconds, 3.5, 0.75)
        self.stop("server1")
        self.assert_names(self.run_command("servers", status=1), self.data)

    def test_change_waits_longer_for_a_server_that_is_catching_up(self):
        self.start()
        self.patch(votes, "CHANGE_TIMEOUT_SECONDS", 5.0)
        self.patch(votes, "CATCH_UP_TIMEOUT_SECONDS", 8.0)
        for outcome, seconds, mentions in (
            (votes.VoterChangeOutcome.BEHIND, 8, 1),
            (votes.VoterChangeOutcome.WAIT, 5, 0),
        ):

            async def ask_leader(*_, outcome=outcome):
                return {"outcome": outcome}

            self.patch(votes, "ask_leader", ask_leader)
            printed = self.run_command("add", "server1", status=3)
            self.assertApproximates(self.seconds, seconds, 0.5)
            self.assert_names(printed, f" {seconds - 3} s ", "doctor")
            self.assertEqual((printed.count("server1"), len(printed.splitlines())), (mentions, mentions + 2))


class MachineTests(MembershipCase):
    def test_first_invitation_switches_on_encryption_and_each_admits_a_new_server(self):
        self.start()
        self.patch(machines, "is_port_free", lambda port: port != 2101)
        self.assert_refused("add-machine --advertise 127.0.0.1", "start")
        layout.save_layout(self.data, (1, 2000))
        self.assert_refused("add-machine --advertise 10.0.0.1", "--open")
        self.assert_refused("add-machine --advertise 127.0.0.1", 2101)
        self.assert_refused("remove-machine 127.0.0.1:2000")
        self.assertIsNone(load_topology(self.data))

        layout.save_layout(self.data, (1, 3000))
        self.patch(machines, "is_port_free", lambda _: True)
        self.cluster.after(20, setattr, self, "keys", SimpleNamespace(file=self.data / layout.KEYS_FILE))
        (first,) = self.records("add-machine", "--advertise", "127.0.0.1", "--minutes", "7")
        self.assertApproximates(first["expires"], self.cluster.now.wall + 420, 0.01)
        command = ["bulletin", "start", "--join", "127.0.0.1:3000", "--secret", first["secret"]]
        self.assertEqual((shlex.split(first["command"]), first["join"]), (command, command[3]))
        topology, cluster = load_topology(self.data), self.cluster.leader.replica.cluster
        own = Machine(topology.own_id, 1, "127.0.0.1", 3000, (1,), Stage.SETTLED)
        self.assertEqual(topology, Topology(cluster.hex(), own.id, (own,), cluster=cluster))

        save_shared_options(self.data, {"log": "etcd://127.0.0.1:1"})
        self.assert_names(
            self.run_command("add-machine", "--advertise", "127.0.0.1"), 60, "--join 127.0.0.1:3000"
        )
        keys = read_key_file(self.keys.file)
        for number, text in enumerate((first["secret"], self.screen.lines[-1].split()[-1]), 2):
            secret = Secret.parse(text)
            request = JoinRequest(secret.token, f"m{number}", f"10.0.0.{number}", 3000, version_with_levels())
            admitted = admit(self.data, request, keys, self.cluster.now.wall)
            self.assertEqual((secret.board_key, admitted.topology.own.servers), (keys.public, (number,)))
        self.assert_refused("add-machine --advertise 10.0.0.9", "127.0.0.1", "--advertise")

    def spread(self, count):
        found = [Machine(f"m{n}", n, f"10.0.0.{n}", 5555, (n,), Stage.SETTLED) for n in range(1, count + 1)]
        save_topology(self.data, Topology("board", "m1", tuple(found)))

    def test_machine_is_removed_only_if_a_quorum_remains_and_a_spare_gets_its_vote(self):
        self.start(3)
        self.spread(4)
        self.stop("server3")
        self.assert_refused("remove-machine 10.0.0.9", "10.0.0.9", "10.0.0.1, 10.0.0.2, 10.0.0.3, 10.0.0.4")
        self.assert_refused("remove-machine 10.0.0.2", "quorum")
        self.add_learner("server4")
        removed = [{"removed": "10.0.0.3", "voters": ["server1", "server2", "server4"]}]
        self.assertEqual(self.records("remove-machine", "10.0.0.3"), removed)
        self.assertEqual(self.votes(), ["votes=yes&pins=no", "votes=no&pins=yes"])
        self.assertEqual(load_topology(self.data).removed, {"m3"})
        self.assert_names(self.run_command("remove-machine", "10.0.0.3"), "10.0.0.3")
        self.assertEqual((self.votes(), self.seconds < 1), ([], True))
        self.stop("server2", "server4")
        self.assert_refused("remove-machine 10.0.0.2", status=3)

    def test_running_replacement_is_removed_only_after_a_confirmation(self):
        self.start(3)
        self.spread(3)
        *others, last = load_topology(self.data).machines
        replacement = attrs.evolve(last, replaces=("lost",))
        save_topology(self.data, Topology("board", "m1", (*others, replacement)))
        answer_with(self)
        self.assert_refused("remove-machine 10.0.0.3", "--yes")
        self.assertEqual(self.records("remove-machine", "10.0.0.3", "--yes")[0]["removed"], "10.0.0.3")

    def test_removal_succeeds_although_it_stops_the_local_server(self):
        async def inspect_until_removed(admin):
            if load_topology(self.data).removed:
                raise NoServerError("no server is running")
            return await inspect_cluster(admin)

        self.start(3)
        self.spread(3)
        self.patch(machines, "inspect_cluster", inspect_until_removed)
        removed = [{"removed": "10.0.0.1", "voters": ["server2", "server3"]}]
        self.assertEqual(self.records("remove-machine", "10.0.0.1"), removed)

    def test_on_etcd_only_a_stopped_server_is_forgotten_and_the_best_copy_stays(self):
        self.start()
        self.spread(3)
        rows = [ServerRow("", f"server{n}", "", False, False, True, files_missing=3 - n) for n in (1, 2, 3)]

        async def without_voters(admin):
            return attrs.evolve(await inspect_cluster(admin), servers=rows)

        for module in (machines, servers):
            self.patch(module, "inspect_cluster", without_voters)
        self.patch(
            servers, "request_probe", AsyncMock(return_value={"known_servers": ["server2", "Velho 1"]})
        )
        self.patch(votes, "ask_leader", ask := AsyncMock(return_value={"outcome": "done"}))
        self.assert_refused("remove server2", "server2")
        self.assertEqual(self.records("remove", "velho 1"), [{"removed": "Velho 1"}])
        self.assert_refused("remove-machine 10.0.0.3")
        self.assertEqual(self.records("remove-machine", "10.0.0.2"), [{"removed": "10.0.0.2", "voters": []}])
        self.assertEqual([call.args[1] for call in ask.call_args_list], ["POST /forget?name=Velho%201"])


class DoctorTests(MembershipCase):
    def test_board_that_any_machine_could_join_is_a_problem(self):
        self.start()
        self.patch(leftovers, "read_recovery", lambda _: (0.0, []))
        self.keys = None
        self.assertIn("no_keys", [each["code"] for each in self.records("doctor", status=1)])

    def test_healthy_board_is_described_and_a_stopped_server_is_a_problem(self):
        self.start(3)
        self.run_command("page", "https://board.example.org")
        self.patch(leftovers, "read_recovery", lambda _: (0.0, []))  # The server's disk is in memory.
        self.patch(busiest, "WRITES_MIN", 3)
        ana = self.account("Ana Lú")
        for number in range(3):
            self.done("channel", channel=f"c{number}", **ana)
        self.account("bia")
        while self.cluster.ask("login", user="bia", password="wrong")["erro"] == "senha_errada":
            pass
        for server in self.cluster.servers:
            server.core.addresses.connected |= {*server.peer_endpoints}  # A real transport reports that.
        self.cluster.run(2)
        printed = self.run_command("doctor")
        self.assert_names(
            printed, "server1, server2, server3", "https://board.example.org", "Ana Lú", " 4 ", "bia (1x)"
        )
        self.assertEqual(self.records("doctor"), [])
        self.assertEqual(
            [each["code"] for each in self.records("doctor", "--expect-servers", "4", status=1)],
            ["servers_missing"],
        )
        self.stop("server3")
        (finding,) = self.records("doctor", status=1)
        self.assertEqual((finding["code"], finding["about"]), ("server_silent", "server3"))
        self.assert_names(self.run_command("doctor", status=1), f"- {finding['description']}")
        self.stop("server2")
        self.assertEqual(self.records("doctor", status=1)[0]["code"], "no_leader")

    def test_advice_on_room_grows_as_the_disk_fills(self):
        self.start()
        self.patch(leftovers, "read_recovery", lambda _: (0.0, []))
        (self.data / "server9.old").mkdir()
        (server,) = self.cluster.servers
        # Old data is always named once, as a copy that never expires.
        for free_mib, status, named, suggests_muting in (9000, 0, 1, 0), (500, 1, 2, 0), (150, 1, 2, 1):
            server.core.disk.update(free_mib * MIB, MIB)
            self.cluster.run(3)
            printed = self.run_command("doctor", status=status)
            self.assertEqual(
                [*map(printed.count, ("server9.old", "--delete-recent"))], [named, suggests_muting]
            )
