"""The web role accepts the address that ``bulletin page`` has set."""

from bulletin.core.board.settings import INVITE_ONLY, PAGE_URL, POLICY
from bulletin.roles.web.page_origin import REFRESH_SECONDS
from tests.support.core_backed_board import CoreBoard
from tests.support.fake_browser import WebTestCase


class PageOriginTests(WebTestCase):
    make_board = CoreBoard

    def setUp(self):
        super().setUp()
        self.board.configure(POLICY, INVITE_ONLY)
        self.board.configure(PAGE_URL, "https://novo.test")

    def status(self, host):
        return self.request("/", Host=host).status

    def test_new_host_is_accepted_at_once_as_browsers_spell_it(self):
        for url, host in (
            ("http://outro.test:5559", "outro.test:5559"),
            ("https://Escola.Test./board", "escola.test"),
            ("http://my_pc.test", "my_pc.test"),
            ("https://colégio.test", "xn--colgio-dva.test"),
        ):
            self.assertEqual(self.status(host), 421)
            self.board.configure(PAGE_URL, url)
            self.assertEqual((self.status(host), self.status(f"x.{host}")), (200, 421))

    def test_origin_is_accepted_behind_a_proxy_that_rewrites_the_host(self):
        for origin, status in (
            ("https://novo.test", 200),
            ("http://novo.test", 403),
            ("https://novo.test:8", 403),
        ):
            self.assertEqual(self.request("/api/about", Origin=origin).status, status)

    def test_earlier_host_expires(self):
        self.assertEqual(self.status("novo.test"), 200)
        self.board.configure(PAGE_URL, "https://outro.test")
        self.pass_time(REFRESH_SECONDS + 1)
        self.status("novo.test")  # starts the refresh
        self.assertEqual(self.status("novo.test"), 421)

    def test_known_host_does_not_wait_for_the_board(self):
        self.status("novo.test")
        self.sockets.turn = lambda: None
        for _ in range(2):
            self.pass_time(REFRESH_SECONDS + 1)
            self.assertEqual(self.status("novo.test"), 200)

    def test_unknown_host_is_refused_at_once_after_the_board_has_failed(self):
        self.status("novo.test")
        self.sockets.turn = lambda: None
        first = self.request("/", Host="outro.test")
        self.pass_time(6)
        self.assertEqual((first.status, self.status("outro.test")), (421, 421))

    def test_client_may_retry_if_the_board_has_never_answered(self):
        self.sockets.turn = lambda: None
        response = self.request("/api/about", Host="novo.test")
        self.pass_time(6)
        self.assertEqual(response.status, 504)
