import json
from pathlib import Path

import attrs
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.levels import NEWEST_LEVEL
from bulletin.i18n import UserError
from bulletin.roles.machine.invitations import (
    JOIN_REPLIES,
    JoinRequest,
    Rejection,
    Secret,
    admit,
    invite,
    version_with_levels,
)
from bulletin.roles.machine.topology import MACHINES_MAX, Machine, Stage, Topology
from bulletin.roles.machine.topology_file import (
    TOPOLOGY_FILE,
    load_topology,
    save_shared_options,
    save_topology,
)
from tests.support.key_files import any_key_file

FIRST = Machine("first", 1, "10.0.0.1", 5555, (1, 2, 3), Stage.SETTLED)


class InvitationTests(SynchronousTestCase):
    def setUp(self):
        self.data = Path(self.mktemp())
        self.data.mkdir()
        self.keys = any_key_file(self.data / "keys")
        save_topology(self.data, Topology("board", FIRST.id, (FIRST,)))
        self.secret = invite(self.data, self.keys.public, 4, expires=100.0)

    def admit(self, machine="second", host="10.0.0.2", token=None, now=0.0, release=None):
        request = JoinRequest(
            token or self.secret.token, machine, host, 5555, release or version_with_levels()
        )
        return JOIN_REPLIES.decode(JOIN_REPLIES.encode(admit(self.data, request, self.keys, now)))

    def test_new_machine_gets_the_keys_the_options_and_the_reserved_server_name(self):
        save_shared_options(self.data, {"open": "yes"})
        reply = self.admit()
        self.assertEqual((reply.secret_key, reply.options), (self.keys.secret, {"open": "yes"}))
        self.assertEqual((reply.topology.own.server_names, reply.topology.peers), (("server4",), (FIRST,)))
        self.assertEqual(load_topology(self.data).peers, (reply.topology.own,))

    def test_used_secret_works_again_only_for_the_same_machine(self):
        first = self.admit()
        self.assertEqual(self.admit("third", "10.0.0.3").reason, Rejection.USED)
        self.assertEqual(self.admit(), first)

    def test_refusal_names_its_reason_and_does_not_use_up_the_secret(self):
        self.assertEqual(self.admit(token=bytes(18)).reason, Rejection.WRONG)
        self.assertEqual(self.admit(now=100.0).reason, Rejection.EXPIRED)
        self.assertEqual(self.admit(host=FIRST.host).reason, Rejection.SAME_ADDRESS)
        self.assertEqual(self.admit(release="0.0.1").reason, Rejection.VERSION)
        self.assertEqual(load_topology(self.data).machines, (FIRST,))
        self.assertEqual(self.admit("third").topology.own_id, "third")

    def test_new_machine_records_its_secret_and_the_machine_that_had_its_address(self):
        self.admit()
        secret = invite(self.data, self.keys.public, 7, expires=100.0)
        own = self.admit("third", token=secret.token).topology.own
        self.assertEqual((own.servers, own.replaces, own.invitation), ((7,), ("second",), secret.digest))

    def test_only_the_holder_of_a_secret_learns_the_version(self):
        self.assertEqual(self.admit(release="0.0.1").version, version_with_levels())
        self.assertEqual(self.admit(release="0.0.1", token=bytes(18)).version, "")

    def test_another_version_is_admitted_only_if_it_supports_the_level(self):
        self.assertEqual(self.admit(release=f"{NEWEST_LEVEL} (levels 98, 99)").reason, Rejection.VERSION)
        self.assertEqual(self.admit(release=f"9.9 (levels {NEWEST_LEVEL}, 99)").topology.own_id, "second")

    def test_full_board_admits_no_machine(self):
        records = tuple(attrs.evolve(FIRST, id=str(n), number=n + 1) for n in range(MACHINES_MAX))
        save_topology(self.data, Topology("board", "0", records))
        self.assertEqual(self.admit().reason, Rejection.FULL)

    def test_files_are_private_and_do_not_hold_the_token(self):
        self.admit()
        paths = list(self.data.iterdir())
        self.assertNotEqual(paths, [])
        for path in paths:
            self.assertEqual(path.stat().st_mode & 0o077, 0)
            self.assertNotIn(self.secret.token.hex(), path.read_text())

    def test_secret_survives_copying_but_a_partial_one_is_refused_without_echo(self):
        text = self.secret.encode()
        self.assertEqual(Secret.parse(f"\ufeff {text[:40].upper()}\r\n{text[40:]} "), self.secret)
        self.assertNotIn(text[:20], str(self.assertRaises(UserError, Secret.parse, text[:-1])))

    def test_damaged_topology_is_named_in_the_error(self):
        good = (self.data / TOPOLOGY_FILE).read_text()
        for text in (
            "",
            "[]",
            "{}",
            good[:-9],
            good.replace("10.0.0.1", "a b"),
            good.replace("first", "x", 1),
        ):
            (self.data / TOPOLOGY_FILE).write_text(text)
            self.assertIn(TOPOLOGY_FILE, str(self.assertRaises(UserError, load_topology, self.data)))

    def test_topology_of_format_11_is_read(self):
        first = {
            "id": "a",
            "number": 1,
            "host": "10.0.0.1",
            "base_port": 5555,
            "servers": [1, 2],
            "version": 2,
        }
        second = first | {"id": "b", "number": 4, "host": "10.0.0.2", "servers": [4], "donors": ["server3"]}
        machines = [first | {"stage": "settled"}, second | {"stage": "moving"}]
        stored = {"board": "x", "own": "b", "machines": machines, "removed": [], "pinned": ["server2"]}
        (self.data / TOPOLOGY_FILE).write_text(json.dumps(stored))
        layout = load_topology(self.data).layout
        self.assertEqual(
            (layout.machines, layout.pinned), ((("server1", "server2"), ("server4",)), {"server2"})
        )
