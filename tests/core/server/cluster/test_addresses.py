from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.log.membership import BootstrapDocument, Member, Membership
from bulletin.core.server.cluster.addresses import Addresses
from bulletin.core.server.interfaces import PeerAddress
from bulletin.core.server.reporting.notices import Notices
from bulletin.core.wire.reference import ListedServer

ME, BETA, GAMMA = (letter * 16 for letter in (b"m", b"b", b"g"))
DOCUMENT = BootstrapDocument(
    b"k" * 16,
    tuple(
        Member(member, name, f"tcp://{name}:1", rank)
        for rank, (member, name) in enumerate(((ME, "alfa"), (BETA, "beta"), (GAMMA, "gama")), 1)
    ),
)


def listed(member, name, endpoint):
    return ListedServer(name, 1, endpoint, member)


NEW = Member(b"n" * 16, "nova", "tcp://nova:1", 4)


class AddressesTests(SynchronousTestCase):
    def make(self):
        self.notices = Notices()
        addresses = Addresses(ME, self.notices)
        addresses.update_from_membership(Membership.initial(DOCUMENT))
        return addresses

    def test_initial_addresses_come_from_the_bootstrap_document(self):
        addresses = self.make()
        self.assertEqual(
            addresses.drain_changes(),
            (PeerAddress(BETA, "beta", "tcp://beta:1"), PeerAddress(GAMMA, "gama", "tcp://gama:1")),
        )
        self.assertEqual(addresses.drain_changes(), ())

    def test_moved_peer_is_reported_once_with_its_new_address(self):
        addresses = self.make()
        addresses.drain_changes()
        for _ in range(2):
            addresses.update_from_reference(
                [listed(BETA, "beta", "tcp://b:2"), listed(GAMMA, "gama", "tcp://gama:1")]
            )
        self.assertEqual(addresses.drain_changes(), (PeerAddress(BETA, "beta", "tcp://b:2"),))
        self.assertEqual(len(self.notices.drain()), 1)

    def test_membership_change_leaves_the_addresses_of_unaffected_members_alone(self):
        addresses = self.make()
        addresses.drain_changes()
        moved = Membership.initial(DOCUMENT).with_member(Member(BETA, "beta", "tcp://b:2", 2), as_voter=True)
        addresses.update_from_membership(moved)
        self.assertEqual(addresses.drain_changes(), (PeerAddress(BETA, "beta", "tcp://b:2"),))
        addresses.update_from_reference([listed(BETA, "beta", "tcp://b:3")])
        addresses.update_from_membership(moved.with_member(NEW))
        self.assertEqual(addresses.endpoint(BETA), "tcp://b:3", "the reference knows it better")

    def test_two_peers_can_swap_addresses(self):
        addresses = self.make()
        addresses.drain_changes()
        addresses.update_from_reference(
            [listed(BETA, "beta", "tcp://gama:1"), listed(GAMMA, "gama", "tcp://beta:1")]
        )
        self.assertEqual(
            [address.endpoint for address in addresses.drain_changes()], ["tcp://gama:1", "tcp://beta:1"]
        )

    def test_servers_own_new_address_is_stored_without_a_peer_change_or_an_operator_notice(self):
        addresses = self.make()
        self.assertEqual(addresses.endpoint(ME), "tcp://alfa:1")
        addresses.drain_changes()
        addresses.update_from_reference([listed(ME, "alfa", "tcp://m:2")])
        self.assertEqual((addresses.endpoint(ME), addresses.drain_changes()), ("tcp://m:2", ()))
        self.assertEqual(self.notices.drain(), ())

    def test_address_from_the_reference_is_ignored_if_empty_or_if_its_server_id_or_name_is_wrong(self):
        addresses = self.make()
        addresses.drain_changes()
        addresses.update_from_reference(
            [
                listed(None, "beta", "tcp://b:2"),
                listed(BETA, "gama", "tcp://b:2"),
                listed(BETA, "beta", ""),
            ]
        )
        self.assertEqual(addresses.drain_changes(), ())

    def test_joining_peer_is_added_and_departed_peer_is_removed(self):
        addresses = self.make()
        addresses.drain_changes()
        initial = [listed(BETA, "beta", "tcp://beta:1")]
        addresses.update_from_reference([*initial, listed(NEW.id, "nova", "tcp://nova:1")])
        self.assertEqual(addresses.drain_changes(), (PeerAddress(NEW.id, "nova", "tcp://nova:1"),))
        addresses.update_from_membership(Membership.initial(DOCUMENT).with_member(NEW))
        addresses.update_from_reference(initial)
        self.assertEqual(addresses.drain_changes(), ())
        addresses.update_from_membership(Membership.initial(DOCUMENT))
        self.assertEqual(addresses.drain_changes(), (PeerAddress(NEW.id, "nova", ""),))
        self.assertEqual(addresses.endpoint(NEW.id), "")
