"""Tests of the contact that the board gives to push services."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.server.push.contact import vapid_contact

PUBLIC = "https://board.example.org/turma/"


class ContactTests(SynchronousTestCase):
    def test_first_public_address_is_the_contact(self):
        self.assertEqual(vapid_contact(PUBLIC, "https://other.example.org"), PUBLIC)

    def test_address_that_no_push_service_can_reach_is_skipped(self):
        hosts = ("localhost:5559", "a.localhost", "Board.LOCAL.", "a.invalid", "a.home.arpa", "board")
        addresses = ("192.168.0.2", "[::1]", "[::ffff:10.0.0.1]", "[", "")
        for page in ("", "http://board.example.org", *(f"https://{host}/" for host in hosts + addresses)):
            self.assertEqual(vapid_contact(page, PUBLIC), PUBLIC, page)
            self.assertEqual(vapid_contact(page), "mailto:postmaster@example.com", page)
