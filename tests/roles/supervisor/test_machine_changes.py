"""Tests of what the supervisor says and does when the board's machines change."""

import tempfile
from pathlib import Path

import attrs
from twisted.trial.unittest import SynchronousTestCase

from bulletin.roles.machine.topology import Machine, Stage, Topology
from bulletin.roles.supervisor.machine_changes import describe, has_moved_away, move_retired_servers_aside
from bulletin.storage.disk.server_directory import RETIRED_SUFFIX

OWN, NEW = (
    Machine("1", 1, "one", 5555, (1,), Stage.SETTLED, retired=(2, 3, 5)),
    Machine("4", 4, "two", 6000, (4,)),
)
ALONE = Topology("board", "1", (OWN,))
JOINING = ALONE.with_machine(NEW)
SETTLED = JOINING.with_machine(attrs.evolve(NEW, stage=Stage.SETTLED, version=2))


class ChangeTests(SynchronousTestCase):
    def test_each_change_is_told_once_in_its_own_words(self):
        told = set()
        for before, after, named in (
            (None, ALONE, ""),
            (ALONE, JOINING, "two:6000"),
            (JOINING, SETTLED, "two:6000"),
            (SETTLED, SETTLED.without(["4"]), "two:6000"),
            (SETTLED, SETTLED.without(["1"]), ""),
            (SETTLED, SETTLED.with_own(host="copy"), "copy"),
        ):
            (message,) = describe(before, after)
            self.assertIn(named, message)
            self.assertEqual(has_moved_away(before, after), named == "copy")
            told.add(message)
        self.assertEqual((len(told), len([*describe(ALONE, SETTLED)])), (6, 2))
        removed = SETTLED.without(["4"])
        for before, after in ((JOINING, JOINING), (removed, removed), (ALONE, ALONE.with_own(host="moved"))):
            self.assertEqual([*describe(before, after)], [])

    def test_only_retired_servers_are_moved_aside_and_a_failure_spares_the_others(self):
        data = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in ("server1", "server2", f"server2{RETIRED_SUFFIX}/older", "server3"):
            (data / name).mkdir(parents=True)
        failed, moved = move_retired_servers_aside(data, ALONE)
        self.assertIn(str(data / "server2"), failed)
        self.assertIn(str(data / f"server3{RETIRED_SUFFIX}"), moved)
        left = {"server1", "server2", f"server2{RETIRED_SUFFIX}", f"server3{RETIRED_SUFFIX}"}
        self.assertEqual({path.name for path in data.iterdir()}, left)
