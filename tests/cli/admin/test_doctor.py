"""What the doctor finds, by its codes."""

from types import SimpleNamespace

import attrs
from twisted.internet.defer import Deferred, succeed
from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli.admin import control_client as board_module
from bulletin.cli.admin.control_client import Board, Page, ServerRow
from bulletin.cli.admin.doctor import BEHIND, find
from bulletin.client.connection import NO_BOARD
from bulletin.core.clocks import Standing, State
from bulletin.core.limits import MIB
from bulletin.core.server.reference import NAME_TAKEN
from bulletin.core.server.status import DISK_BEHIND
from bulletin.core.wire.reference import NO_BROKER, ClockRow, ClocksReply, Condition, MemberRow, MembersReply
from bulletin.language import Complaint, Language
from bulletin.runtime.options import HostPort

SERVERS = tuple(
    ServerRow(
        name, name, f"tcp://{name}:5561", True, name == "a", True, 0.5, 0, None, "0.2", 900 * MIB, 500 * MIB
    )
    for name in "abc"
)
CLOCKS = ClocksReply(1.7e9, 9, tuple(ClockRow(name, 1, state=State.IN_STEP) for name in "abc"))


def changed(name, **changes):
    return [attrs.evolve(server, **changes) if server.name == name else server for server in SERVERS]


def state(**roles):
    """What the server of this machine says of its connections."""
    rows = [
        {"role": role, "address": "tcp://b:1", "connected": connected, "wrong_key": connected is None}
        for role, connected in roles.items()
    ]
    return {"name": "a", "roles": rows, "servers": list("abc")}


class FindingTests(SynchronousTestCase):
    def found(self, servers=SERVERS, clocks=CLOCKS, here=(), pages=()):
        findings = find(Board(list(here), "tcp://r:5560", clocks, list(servers)), pages)
        for finding in findings:
            # All places have a value.
            finding.sentence.format(**{"server": "", "role": "", "command": "", **finding.values})
        return [(finding.code, finding.about) for finding in findings]

    def test_all_is_well(self):
        here = [state(broker=True, proxy=True, reference=True)]
        pages = [Page("web", HostPort("h", 1), answers=True, version="0.2")]
        self.assertEqual(self.found(here=here, pages=pages), [])

    def test_servers(self):
        for changes, code in (
            ({"answers": False}, "server_silent"),
            ({"problem": "It is ill."}, "server_not_ready"),
            ({"used": 901 * MIB}, "disk_space"),
            ({"free": 511 * MIB}, "disk_space"),
            ({"behind": BEHIND + 1}, "behind"),
        ):
            self.assertEqual(self.found(changed("b", **changes)), [(code, "b")])
        self.assertEqual(self.found(changed("b", version="0.1")), [("versions", "board")])

    def test_a_server_with_other_keys_than_its_board(self):
        self.assertEqual(self.found(here=[state(broker=None)])[0], ("wrong_key", "a"))

    def test_a_new_server_without_the_keys(self):
        """It can't join, so there is no board to look at."""

        async def states_here(_admin):
            return [state(broker=None) | {"servers": [], "reason": "no board yet"}]

        self.patch(board_module, "states_here", states_here)
        complaint = self.failureResultOf(Deferred.fromCoroutine(board_module.look(None)), Complaint).value
        self.assertEqual(complaint.sentence, board_module.WRONG_KEYS)

    def test_a_board_of_few_votes(self):
        """A restored board has one; the servers that have joined it since have none."""
        servers = [attrs.evolve(server, votes=server.leads) for server in SERVERS]
        self.assertEqual(self.found(servers), [("no_vote", "b"), ("no_vote", "c")])
        self.assertEqual(self.found(SERVERS[:1]), [])

    def test_the_lost_server_of_a_name_still_votes(self):
        new = attrs.evolve(SERVERS[1], member="new", votes=False)
        self.assertEqual(self.found([*changed("b", answers=False), new]), [("server_silent", "b")])
        replaced = [*changed("b", answers=False, votes=False), attrs.evolve(new, votes=True)]
        self.assertEqual(self.found(replaced), [])

    def test_a_server_here_that_does_not_join(self):
        here = [state() | {"name": "d", "ready": False, "reason": "It is alone.", "servers": []}]
        page = Page("d", HostPort("h", 1), answers=True, problem="It is alone.")
        self.assertEqual(self.found(here=here, pages=[page]), [("server_not_ready", "d")])

    def look(self, seen, rows, *here):
        """The board of two servers as `look` finds it, from the leader's list, the reference's rows, and servers on this machine."""
        listed = [
            {"member": name, "name": name, "address": "", "votes": True, "leads": name == "a", "behind": 0}
            | {"silent": silent}
            for name, silent in seen.items()
        ]
        first = state(reference=True) | {"ready": True, "reason": "", "version": "1", "keys": None}
        states = [first | {"servers": listed}, *(first | {"servers": []} | one for one in here)]
        self.patch(board_module, "states_here", lambda _admin: succeed(states))
        asked = succeed((CLOCKS, MembersReply(tuple(rows))))
        self.patch(board_module, "Cluster", lambda *_, **__: SimpleNamespace(ask=lambda: asked))
        return self.successResultOf(Deferred.fromCoroutine(board_module.look(SimpleNamespace()))).servers

    def test_a_server_that_the_leader_does_not_hear_says_why(self):
        """Its disk is full, or it runs with an old copy of its directory."""
        ill, well = Condition("1", "It is ill."), Condition("1", None)
        waits = {"name": "b", "ready": False, "reason": "It is ill."}
        for rows, here in (([MemberRow("b", 2, alive=True, condition=ill)], ()), ((), (waits,))):
            servers = self.look({"a": 0.0, "b": 9.0}, rows, *here)
            self.assertEqual(self.found(servers), [("server_not_ready", "b")])
        for row in (
            MemberRow("b", 2, alive=False, condition=ill),
            MemberRow("b", 2, alive=True, condition=well),
        ):
            self.assertEqual(self.found(self.look({"a": 0.0, "b": 9.0}, [row])), [("server_silent", "b")])

    def test_without_a_leader_that_comes_first(self):
        servers = [attrs.evolve(server, leads=False, answers=server.name == "b") for server in SERVERS]
        self.assertEqual(
            self.found(servers), [("no_leader", "board"), ("server_silent", "a"), ("server_silent", "c")]
        )

    def test_the_first_round_of_a_clock(self):
        for standing, found in ((None, []), (Standing.COUNTED, []), (Standing.SLOW, [("clock", "b")])):
            row = ClockRow("b", 1, standing=standing)
            self.assertEqual(self.found(clocks=ClocksReply(1.7e9, 1, (row,))), found)

    def test_clocks(self):
        for row in (ClockRow("b", 1, state=State.FREE), ClockRow("b", 1, left=-3.0, state=State.IN_STEP)):
            self.assertEqual(self.found(clocks=ClocksReply(1.7e9, 9, (row,))), [("clock", "b")])
            silent = changed("b", answers=False)  # that says it all
            self.assertEqual(self.found(silent, ClocksReply(1.7e9, 9, (row,))), [("server_silent", "b")])

    def test_a_role_is_missed_once(self):
        missed = [("role_silent", "broker"), ("role_silent", "reference")]
        here = [state(broker=False, proxy=True, reference=False)]
        self.assertEqual(self.found(here=here, clocks=None), missed)
        pages = [Page("broker", HostPort("h", 1)), Page("reference", HostPort("h", 2))]
        self.assertEqual(self.found(here=here, clocks=None, pages=pages), missed)

    def test_what_roles_say_of_themselves_is_translated(self):
        for sentence in (NO_BROKER, NO_BOARD, DISK_BEHIND, NAME_TAKEN):
            self.assertNotEqual(Language("pt").say(sentence), sentence)

    def test_a_missing_broker_is_found_once(self):
        servers = changed("b", problem=NO_BROKER)
        self.assertEqual(self.found(servers), [("server_not_ready", "b")])
        here = [state(broker=False)]
        self.assertEqual(self.found(servers, here=here), [("role_silent", "broker")])

    def test_a_role_that_does_not_do_its_work(self):
        pages = [Page("web", HostPort("h", 1), answers=True, problem="The board does not answer.")]
        self.assertEqual(self.found(pages=pages), [("role_not_ready", "web")])
