"""Tests for the simulated network."""

from random import Random

from twisted.trial.unittest import SynchronousTestCase

from tests.equipment.simulation.network import Network, NetworkQuality, Packet
from tests.equipment.simulation.time import SimulatedTime


class NetworkTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.time = SimulatedTime()
        self.arrived = []
        self.network = Network(self.time, Random(1), self.arrived.append)

    def test_cut_link_drops_packets_in_one_direction_only(self) -> None:
        self.network.cut.add(("a", "b"))
        there, back = Packet("a", "b"), Packet("b", "a")
        self.network.dispatch(there)
        self.network.dispatch(back)
        self.time.run_until(1.0)
        self.assertEqual((self.arrived, self.network.lost), ([back], 1))

    def test_packets_are_duplicated_and_lost_as_configured(self) -> None:
        self.network.quality = NetworkQuality(duplication=1.0)
        self.network.dispatch(Packet("a", "b"))
        self.time.run_until(1.0)
        self.assertEqual(len(self.arrived), 2)
        self.network.quality = NetworkQuality(duplication=1.0, loss=1.0)
        self.network.dispatch(Packet("a", "b"))
        self.time.run_until(2.0)
        self.assertEqual((len(self.arrived), self.network.lost), (2, 2))

    def test_all_delayed_packets_have_arrived_by_the_time_given_by_latest_arrival(self) -> None:
        self.network.quality = NetworkQuality(straggling=1.0, straggling_delay_max=5.0)
        for _ in range(20):
            self.network.dispatch(Packet("a", "b"))
        self.assertGreater(self.network.latest_arrival, 1.0)
        self.time.run_until(self.network.latest_arrival)
        self.assertEqual(len(self.arrived), 20)

    def test_healed_network_delivers_packets_again(self) -> None:
        self.network.quality = NetworkQuality(loss=1.0)
        self.network.cut.add(("a", "b"))
        self.network.heal()
        self.network.dispatch(Packet("a", "b"))
        self.time.run_until(1.0)
        self.assertEqual(len(self.arrived), 1)
