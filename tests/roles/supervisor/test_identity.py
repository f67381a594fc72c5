"""Tests of the check that a data directory is no copy of a running machine."""

from pathlib import Path
from unittest.mock import Mock

import attrs
from twisted.trial.unittest import SynchronousTestCase

from bulletin.roles.machine.topology import Machine, Port, Topology
from bulletin.roles.supervisor import identity
from bulletin.runtime.errors import UsageError

OWN, OTHER = Machine("own", 1, "elsewhere", 5555, (1,)), Machine("other", 2, "other", 5555, (2,))
TOPOLOGY = Topology("board", "own", (OWN, OTHER))


class CopyTests(SynchronousTestCase):
    def check(self, topology, *replies):
        self.patch(identity, "blocking", Mock())
        identity.blocking.ask.return_value = (reply for reply in replies)
        identity.refuse_copy_of_running_machine(
            Path("the-copy"), topology, Mock(connect_options=lambda: "keys")
        )

    def test_start_is_refused_only_if_this_machine_answers_at_another_address(self):
        self.patch(identity, "has_address", lambda host: host != "elsewhere")
        error = self.assertRaises(UsageError, self.check, TOPOLOGY, None, TOPOLOGY.encode())
        self.assertRegex(str(error), "the-copy.*elsewhere")
        identity.blocking.ask.assert_called_once_with(
            {OWN.endpoint(Port.GOSSIP): "keys"},
            [TOPOLOGY.encode()],
            ipv6=False,
            timeout=identity.PROBE_TIMEOUT_SECONDS,
        )
        for replies in ([], [b"another program"], [attrs.evolve(TOPOLOGY, own_id="other").encode()]):
            self.check(TOPOLOGY, *replies)
        for topology in (Topology("board", "own", (OWN,)), TOPOLOGY.with_own(host="here")):
            self.check(topology)
            identity.blocking.ask.assert_not_called()
