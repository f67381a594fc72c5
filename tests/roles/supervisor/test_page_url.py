"""Tests that a guessed URL of the web UI follows the machine, and that a chosen one stays."""

from bulletin.core.board.settings import GUESSED, GUESSED_PAGE_URL, PAGE_URL, PAGE_URL_SOURCE
from bulletin.roles.machine.topology import Machine, Topology
from bulletin.roles.server.configured_settings import ConfiguredSettings
from bulletin.roles.supervisor import banner
from bulletin.roles.supervisor.page_url import PageUrlGuesser
from tests.core.server.case import AccountsTestCase

HOME, SCHOOL, VPN = "192.0.2.1", "192.0.2.2", "192.0.2.3"
OPTIONS = {"open": True, "web-port": 5559}


def url(host):
    return f"http://{host}:5559"


class PageUrlTests(AccountsTestCase):
    def setUp(self):
        super().setUp()
        self.settings = self.cluster.leader.replica.board.settings

    async def request(self, change):
        self.administer("set", setting=change.what, value=change.value)

    def connect(self, *hosts):
        routed = [host for host in hosts if host != VPN]
        self.patch(banner, "external_addresses", lambda routed_only=False: routed if routed_only else hosts)

    def url_at(self, *hosts, topology=None):
        self.connect(*hosts)
        stored = self.settings.get(PAGE_URL) or "", self.settings.get(PAGE_URL_SOURCE)
        self.successResultOf(PageUrlGuesser(OPTIONS, self.request).update(*stored, topology))
        return self.settings.get(PAGE_URL)

    def test_guess_follows_the_network(self):
        for hosts, expected in (
            ((), "127.0.0.1"), ((HOME,), HOME), ((), HOME), ((SCHOOL, HOME), HOME),
            ((VPN,), VPN), ((SCHOOL, VPN), SCHOOL),
        ):  # fmt: skip
            self.assertEqual(self.url_at(*hosts), url(expected), hosts)

    def test_choice_outlasts_restarts_and_late_guesses_until_it_is_given_up(self):
        self.administer("set", setting=PAGE_URL, value=self.url_at(HOME))
        self.administer("set", setting=GUESSED_PAGE_URL, value=url(SCHOOL))
        self.assertEqual(self.url_at(SCHOOL), url(HOME))
        self.administer("set", setting=PAGE_URL_SOURCE, value=GUESSED)
        self.assertEqual(self.url_at(SCHOOL), url(SCHOOL))
        ConfiguredSettings(url(SCHOOL)).tick(self.cluster.leader.core)
        self.cluster.run(0.5)
        self.assertEqual(self.url_at(HOME), url(SCHOOL))

    def test_joining_machine_guesses_only_once_the_older_one_is_removed(self):
        self.url_at(HOME)
        machines = Machine("old", 1, VPN, 5555, (1,)), Machine("new", 2, SCHOOL, 5555, (2,))
        self.assertEqual(self.url_at(HOME, VPN, topology=Topology("board", "old", machines)), url(HOME))
        self.assertEqual(self.url_at(SCHOOL, topology=Topology("board", "new", machines)), url(HOME))
        alone = Topology("board", "new", machines, removed=frozenset({"old"}))
        self.assertEqual(self.url_at(SCHOOL, topology=alone), url(SCHOOL))

    def test_url_without_a_source_is_replaced_only_if_it_looks_guessed(self):
        self.connect(SCHOOL)
        for stored, expected in (url(HOME), url(SCHOOL)), (url("board.example"),) * 2:
            guesser = PageUrlGuesser(OPTIONS, self.request)
            self.assertEqual(self.successResultOf(guesser.update(stored, None, None)), expected)
