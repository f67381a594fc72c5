"""Tests of the machine agent, and of a new machine that joins through it."""

import json
import tempfile
from pathlib import Path

import attrs
from twisted.internet.defer import fail, succeed
from twisted.internet.error import ConnectError
from twisted.internet.task import Clock
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.codec import pack
from bulletin.monitoring import http_client
from bulletin.roles.machine.invitations import JOIN_REPLIES, Rejected, Rejection, invite
from bulletin.roles.machine.service import GOSSIP_INTERVAL_SECONDS, STEP_INTERVAL_SECONDS, Agent
from bulletin.roles.machine.topology import Machine, Stage, Topology
from bulletin.roles.machine.topology_file import (
    TOPOLOGY_FILE,
    load_shared_options,
    load_topology,
    save_shared_options,
    save_topology,
)
from bulletin.roles.supervisor import layout
from bulletin.roles.supervisor.join import is_join_unfinished, join
from bulletin.runtime.errors import UsageError
from bulletin.runtime.key_options import read_key_file
from bulletin.runtime.option_types import HostPort
from bulletin.transport import blocking
from tests.support.key_files import any_key_file
from tests.support.memory_sockets import Router, Sockets

FIRST = Machine("first", 1, "10.0.0.1", 5555, (1, 2, 3), Stage.SETTLED)
SECOND = Machine("second", 4, "10.0.0.2", 6000, (4,), Stage.SETTLED)
ENVELOPE = (b"peer",)


class EncryptedRouter(Router):
    def listen_encrypted(self, endpoints):
        self.encrypted = endpoints


class AgentCase(SynchronousTestCase):
    def start(self, *machines, seed=None):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.keys, self.clock, self.sockets = any_key_file(self.folder / "keys"), Clock(), Sockets()
        self.sockets.Router = EncryptedRouter
        self.state, self.asked = None, []
        self.patch(http_client, "send_request", self.ask_server)
        save_topology(self.folder, Topology("board", machines[0].id, machines))
        options = {"http": None, "keys": self.keys, "machines": self.folder / TOPOLOGY_FILE, "seed": seed}
        options |= {"gossip": ("tcp://127.0.0.1:1",), "joining": ("tcp://127.0.0.1:2",)}
        self.agent = Agent(options, sockets=self.sockets, reactor=self.clock)
        self.agent.startService()
        self.addCleanup(self.agent.stopService)
        self.clock.advance(GOSSIP_INTERVAL_SECONDS)
        self.gossip, self.joining = self.sockets.routers

    def ask_server(self, _reactor, directory, request, _seconds, bytes_max):
        self.asked.append((directory, request))
        return (
            succeed(http_client.Response(200, (), json.dumps(self.state)))
            if self.state
            else fail(ConnectError())
        )

    @property
    def topology(self):
        return load_topology(self.folder)

    def peers(self):
        return {
            each.connect[0]: each for each in self.sockets.transport.sockets if each.connect and each.open
        }


class GossipTests(AgentCase):
    def test_topologies_of_one_board_are_merged_and_passed_on(self):
        self.start(FIRST, seed=HostPort("seed", 7000))
        self.assertEqual((self.peers(), self.gossip.listen), ({}, ("tcp://127.0.0.1:1",)))
        theirs = Topology("board", SECOND.id, (SECOND,))
        for foreign in (b"{}", attrs.evolve(theirs, board="other").encode()):
            self.gossip.deliver((ENVELOPE, [foreign]))
        self.assertEqual((self.gossip.take(), self.topology.peers), ([], ()))

        self.gossip.deliver((ENVELOPE, [theirs.encode()]))
        merged = Topology("board", FIRST.id, (FIRST, SECOND))
        self.assertEqual((self.topology, self.gossip.take()), (merged, [(ENVELOPE, merged.encode())]))
        self.assertEqual(self.peers().keys(), {"tcp://10.0.0.2:6102", "tcp://seed:7102"})
        peer, seed = (self.peers()[name] for name in sorted(self.peers()))
        self.assertEqual(peer.take(), [(merged.encode(),)])
        seed.full = True
        self.clock.advance(GOSSIP_INTERVAL_SECONDS)
        self.assertEqual({*peer.take()}, {(merged.encode(),)})

        peer.deliver(theirs.without([SECOND.id]).encode())
        self.assertEqual((self.topology.machines, self.peers()), ((FIRST,), {}))

    def test_last_gossip_tells_of_the_own_removal(self):
        self.start(FIRST, SECOND)
        (peer,) = self.peers().values()
        save_topology(self.folder, self.topology.without([FIRST.id]))
        self.agent.stopService()
        self.assertEqual(Topology.decode(*peer.sent[-1]).removed, {FIRST.id})

    def test_agent_is_not_ready_while_it_cannot_store_a_change(self):
        self.start(FIRST)
        stored, theirs = self.topology, Topology("board", SECOND.id, (SECOND,)).encode()
        (self.folder / TOPOLOGY_FILE).unlink()
        self.gossip.deliver((ENVELOPE, [theirs]))
        self.assertFalse(self.agent.health().ready)
        self.assertIn(TOPOLOGY_FILE, self.agent.health().reason)
        save_topology(self.folder, stored)
        self.gossip.deliver((ENVELOPE, [theirs]))
        self.assertTrue(self.agent.health().ready)


class FollowingTests(AgentCase):
    def step(self, voters, placed, *, ready=True, pinned=(), missing=None):
        """Let the local server report, and return the running and the retired servers."""
        self.state = {
            "servers": [{"name": f"server{n}", "member": str(n), "votes": n in voters} for n in range(1, 6)],
            "placed": [f"server{n}" for n in placed],
            "pinned": [f"server{n}" for n in pinned],
            "ready": ready,
            "files_missing": missing,
        }
        self.clock.advance(STEP_INTERVAL_SECONDS)
        return self.topology.own.servers, self.topology.own.retired

    def test_server_retires_once_its_vote_has_moved_unless_it_is_pinned_or_the_last(self):
        self.start(FIRST, SECOND)
        for voters, placed, options in (
            ((1, 2, 4), (1, 2, 3), {"ready": False}),
            ((1, 2, 4), (1, 3), {}),
            ((1, 2, 4), (1, 2), {"pinned": (3,)}),
            ((4,), (1, 2, 3), {}),
        ):
            self.assertEqual(self.step(voters, placed, **options), ((1, 2, 3), ()))
        self.assertEqual(self.step((1, 2, 4), (1, 2, 3)), ((1, 2), (3,)))
        self.assertEqual(self.step((1, 4, 5), (1, 2)), ((1,), (3, 2)))
        self.assertEqual({*self.asked}, {(self.folder / "server1", "GET /state")})
        self.asked.clear()
        self.step((1,), (1,))
        self.assertEqual(self.asked, [])

    def test_with_etcd_a_server_retires_only_if_the_others_have_all_attachments(self):
        self.start(FIRST, SECOND)
        complete = dict.fromkeys("1234", 2)
        for missing in ({}, complete | {"4": 3}, complete | {"2": 3}):
            self.assertEqual(self.step((), (1, 2, 3), missing=missing), ((1, 2, 3), ()))
        self.assertEqual(self.step((), (1, 2, 3), missing=complete), ((1, 2), (3,)))

    def test_new_machine_settles_and_removes_the_one_at_its_address_once_that_has_no_vote(self):
        new = Machine("new", 5, SECOND.host, SECOND.base_port, (5,), replaces=(SECOND.id,))
        self.start(new, FIRST, SECOND)
        self.step((1, 4, 5), (5,))
        self.assertEqual((self.topology.own.stage, self.topology.removed), (Stage.SETTLED, set()))
        self.step((1, 2, 5), (5,))
        self.assertEqual(self.topology.removed, {SECOND.id})


class JoinTests(AgentCase):
    def setUp(self):
        self.start(FIRST)
        self.new = self.folder / "new"
        self.new.mkdir()
        self.secret = invite(self.folder, self.keys.public, 4, expires=1e11)
        self.in_transit = lambda replies: replies
        self.patch(blocking, "ask", self.ask_agent)

    def ask_agent(self, targets, body, *, ipv6, timeout):
        self.assertEqual(([*targets], ipv6), (["tcp://10.0.0.1:5656"], False))
        self.joining.deliver((ENVELOPE, body))
        yield from self.in_transit([reply for envelope, reply in self.joining.take() if envelope == ENVELOPE])

    def join(self, secret=None, host="10.0.0.2", base_port=6000):
        join(self.new, HostPort("10.0.0.1", 5555), secret or self.secret, host, base_port)

    def failure(self, *arguments, **options):
        return str(self.assertRaises(UsageError, self.join, *arguments, **options))

    def test_join_is_repeated_after_a_lost_reply_and_stores_what_the_machine_needs(self):
        save_shared_options(self.folder, {"open": "yes", "metrics": "9000"})
        self.in_transit = lambda _: []
        self.assertRegex(self.failure(), "10.0.0.1.* 5656")
        self.assertTrue(is_join_unfinished(self.new))
        self.in_transit = lambda replies: replies
        self.join()
        theirs, keys = load_topology(self.new), read_key_file(self.new / layout.KEYS_FILE)
        self.assertEqual((theirs.peers, self.topology.peers), ((FIRST,), (theirs.own,)))
        self.assertEqual((theirs.own.address, [*self.peers()]), ("10.0.0.2:6000", ["tcp://10.0.0.2:6102"]))
        self.assertEqual((keys.public, keys.secret), (self.keys.public, self.keys.secret))
        self.assertEqual(
            (load_shared_options(self.new), layout.load_layout(self.new)), ({"open": "yes"}, (1, 6000))
        )
        self.assertEqual(
            (is_join_unfinished(self.new), self.joining.encrypted), (False, ("tcp://127.0.0.1:2",))
        )

    def test_rejection_names_its_cause_and_leaves_nothing(self):
        self.assertIn("10.0.0.1", self.failure(attrs.evolve(self.secret, token=bytes(18))))
        self.assertIn("expired", self.failure(invite(self.folder, self.keys.public, 5, expires=1.0)))
        self.assertIn("--advertise", self.failure(host="10.0.0.1", base_port=5555))
        (self.folder / "invitations.json").write_text("damaged")
        self.assertIn("doctor", self.failure())
        self.in_transit = lambda _: [JOIN_REPLIES.encode(Rejected(Rejection.VERSION, "0.0.7"))]
        self.assertIn("0.0.7", self.failure())
        self.in_transit = lambda _: [None]
        self.assertIn("secret", self.failure())
        self.assertEqual(([*self.new.iterdir()], self.topology.peers), ([], ()))
        self.joining.deliver((ENVELOPE, [b"malformed"]))
        self.assertEqual(JOIN_REPLIES.decode(self.joining.take()[0][1]), Rejected(Rejection.WRONG))

    def test_rejections_of_a_released_version_are_understood(self):
        for reason in "wrong", "used", "expired", "other version", "full", "same address", "failed":
            self.assertIn(JOIN_REPLIES.decode(pack(["rejected", reason, ""])).reason, [*Rejection])

    def test_machine_that_was_removed_during_its_join_needs_only_a_new_secret(self):
        self.in_transit = lambda _: [b"malformed"]
        self.assertRegex(self.failure(), "10.0.0.1.*version")
        save_topology(self.folder, self.topology.without([self.topology.peers[0].id]))
        self.in_transit = lambda replies: replies
        self.assertIn("used", self.failure())
        self.join(invite(self.folder, self.keys.public, 5, expires=1e11))
        self.assertEqual(load_topology(self.new).own.servers, (5,))
