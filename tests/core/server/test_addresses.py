from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.log.membership import FoundingDocument, Roster, Seat
from bulletin.core.server.addresses import Addresses
from bulletin.core.server.interfaces import Reach
from bulletin.core.server.notices import Notices
from bulletin.core.wire.reference import ListedServer

ME, BETA, GAMMA = (letter * 16 for letter in (b"m", b"b", b"g"))
DOCUMENT = FoundingDocument(
    b"k" * 16,
    tuple(
        Seat(member, name, f"tcp://{name}:1", rank)
        for rank, (member, name) in enumerate(((ME, "alfa"), (BETA, "beta"), (GAMMA, "gama")), 1)
    ),
)


def listed(member, name, endpoint):
    return ListedServer(name, 1, endpoint, member)


NEW = Seat(b"n" * 16, "nova", "tcp://nova:1", 4)


class AddressesTests(SynchronousTestCase):
    def make(self):
        self.notices = Notices()
        addresses = Addresses(ME, self.notices)
        addresses.seat(Roster.of(DOCUMENT))
        return addresses

    def test_at_first_all_fellows_are_where_the_document_has_them(self):
        addresses = self.make()
        self.assertEqual(
            addresses.take(), (Reach(BETA, "beta", "tcp://beta:1"), Reach(GAMMA, "gama", "tcp://gama:1"))
        )
        self.assertEqual(addresses.take(), ())

    def test_a_fellow_that_moved_is_reached_elsewhere(self):
        addresses = self.make()
        addresses.take()
        for _ in range(2):
            addresses.hear([listed(BETA, "beta", "tcp://b:2"), listed(GAMMA, "gama", "tcp://gama:1")])
        self.assertEqual(addresses.take(), (Reach(BETA, "beta", "tcp://b:2"),))
        self.assertEqual(len(self.notices.take()), 1)

    def test_a_roster_tells_who_moved(self):
        addresses = self.make()
        addresses.take()
        moved = Roster.of(DOCUMENT).with_server(Seat(BETA, "beta", "tcp://b:2", 2), votes=True)
        addresses.seat(moved)
        self.assertEqual(addresses.take(), (Reach(BETA, "beta", "tcp://b:2"),))
        addresses.hear([listed(BETA, "beta", "tcp://b:3")])
        addresses.seat(moved.with_server(NEW))
        self.assertEqual(addresses.endpoint(BETA), "tcp://b:3", "the reference knows it better")

    def test_two_that_change_places(self):
        addresses = self.make()
        addresses.take()
        addresses.hear([listed(BETA, "beta", "tcp://gama:1"), listed(GAMMA, "gama", "tcp://beta:1")])
        self.assertEqual([reach.endpoint for reach in addresses.take()], ["tcp://gama:1", "tcp://beta:1"])

    def test_its_own_address_is_where_its_fellows_learnt_that_it_is(self):
        addresses = self.make()
        self.assertEqual(addresses.endpoint(ME), "tcp://alfa:1")
        addresses.take()
        addresses.hear([listed(ME, "alfa", "tcp://m:2")])
        self.assertEqual((addresses.endpoint(ME), addresses.take()), ("tcp://m:2", ()))
        self.assertEqual(self.notices.take(), ())

    def test_strangers_move_nobody(self):
        addresses = self.make()
        addresses.take()
        addresses.hear(
            [
                listed(None, "beta", "tcp://b:2"),
                listed(BETA, "gama", "tcp://b:2"),
                listed(BETA, "beta", ""),
            ]
        )
        self.assertEqual(addresses.take(), ())

    def test_who_joins_is_reached_and_who_is_gone_is_left(self):
        addresses = self.make()
        addresses.take()
        founders = [listed(BETA, "beta", "tcp://beta:1")]
        addresses.hear([*founders, listed(NEW.member, "nova", "tcp://nova:1")])
        self.assertEqual(addresses.take(), (Reach(NEW.member, "nova", "tcp://nova:1"),))
        addresses.seat(Roster.of(DOCUMENT).with_server(NEW))
        addresses.hear(founders)
        self.assertEqual(addresses.take(), ())
        addresses.seat(Roster.of(DOCUMENT))
        self.assertEqual(addresses.take(), (Reach(NEW.member, "nova", ""),))
        self.assertEqual(addresses.endpoint(NEW.member), "")
