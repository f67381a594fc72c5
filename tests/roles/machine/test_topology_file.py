import errno
import os
from pathlib import Path
from unittest import mock

from twisted.trial.unittest import SynchronousTestCase

from bulletin.i18n import UserError
from bulletin.roles.machine.topology import Machine, Topology
from bulletin.roles.machine.topology_file import load_topology, save_topology, update_topology


class FullDiskTests(SynchronousTestCase):
    def test_machine_remembers_its_own_removal_until_it_is_rescued(self):
        data = Path(self.mktemp())
        data.mkdir()
        machines = tuple(Machine(str(n), n, f"10.0.0.{n}", 5555, (n,)) for n in (1, 2))
        save_topology(data, Topology("board", "1", machines))
        with mock.patch.object(os, "fsync", side_effect=OSError(errno.ENOSPC, "full")):
            for removed, expected in (("2", set()), ("1", {"1"})):
                self.assertRaises(UserError, save_topology, data, load_topology(data).without([removed]))
                self.assertEqual(load_topology(data).removed, expected)
        update_topology(data, lambda topology: topology.alone_in("new", bytes(16)))
        self.assertEqual(load_topology(data).removed, {"2"})
