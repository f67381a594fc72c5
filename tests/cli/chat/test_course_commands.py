"""Tests what a student of the course looks for first: the six operations, the login and the servers."""

import json

import attrs
import urllib3
from twisted.internet.defer import execute

from bulletin.cli.chat import servers
from bulletin.client.cluster_status import REFERENCE_TIMEOUT_SECONDS
from bulletin.client.web.session import WebSession
from bulletin.core.wire import reference as wire
from bulletin.core.wire.reference import (
    ClockRow,
    ClocksReply,
    ClocksRequest,
    LogState,
    MemberRow,
    MembersReply,
)
from tests.support.fake_board import WALL_TIME
from tests.support.fake_terminal import SessionTestCase

REFERENCE = "tcp://127.0.0.1:6"
LOG = LogState(2, 9, 9, "b")
MEMBERS = MembersReply(
    (MemberRow("a", 1, True, log=LOG), MemberRow("b", 2, True, log=LOG), MemberRow("c", 3, False))
)
CLOCKS = ClocksReply(WALL_TIME, 4, (ClockRow("a", 1, 0.0015), ClockRow("b", 2, -0.25), ClockRow("c", 3, 0.5)))


class HelpTests(SessionTestCase):
    def test_help_begins_with_the_six_operations(self):
        self.begin()
        self.type("/help")
        first = self.lines.index("/help") + 2
        self.assertEqual(
            [line.split()[0] for line in self.lines[first : first + 6]],
            ["/login", "/users", "/create", "/channels", "/say", "/msg"],
        )

    def test_login_says_how_to_change_the_user(self):
        self.begin()
        self.type("/login", "/login ana")
        self.assertEqual((self.errors, sum("--user" in line for line in self.lines)), ([], 2))
        self.type("/login ana maria")
        self.assertIn("--user 'ana maria'", self.errors[0])

    def test_script_that_tries_to_change_the_user_fails(self):
        self.assertEqual(self.run_script("/login bia"), 1)


class ServersTests(SessionTestCase):
    def setUp(self):
        super().setUp()
        self.patch(servers, "local_keys", lambda _: None)
        self.begin()

    def answer_as_reference(self, frame):
        request = wire.read_request(frame)
        return wire.encode(attrs.evolve(request, body=CLOCKS if request.body == ClocksRequest() else MEMBERS))

    def table(self):
        return [line.split() for line in self.lines[self.lines.index("/servers") + 2 :]]

    def test_each_server_has_its_rank_state_and_offset_even_without_the_broker(self):
        self.set_connected(False)
        self.patch(self.board, "answer", self.answer_as_reference)
        self.type("/servers")
        self.assertEqual(
            self.table(),
            [
                ["a", "1", "running", "+1.500"],
                ["b", "2", "leader", "-250.000"],
                ["c", "3", "no", "answer", "-"],
            ],
        )

    def test_silent_reference_is_an_error_and_repeating_opens_no_further_socket(self):
        self.sockets.silent = {REFERENCE}
        self.type("/servers", "/servers", seconds=3 * REFERENCE_TIMEOUT_SECONDS)
        self.assertEqual(len(self.errors), 2)
        self.assertEqual([each.endpoint for each in self.sockets.dealers].count(REFERENCE), 1)

    def test_over_http_the_first_web_role_that_answers_is_shown(self):
        state = {
            "reference": True,
            "leader": "a",
            "clocks": [],
            "servers": [{"name": "a", "rank": 7, "alive": True}],
        }
        bodies = {"https://down": b"<h1>502</h1>", "https://up": json.dumps(state).encode()}
        self.patch(WebSession, "request", lambda session, *_: urllib3.HTTPResponse(bodies[session.address]))
        self.patch(self.client, "wait_in_thread", execute)
        link = self.client.link
        self.patch(link, "settings", attrs.evolve(link.settings, brokers=tuple(bodies)))
        self.type("/servers")
        self.assertEqual(self.table(), [["a", "7", "leader", "-"]])
        bodies["https://up"] = b"[]"
        self.type("/servers")
        self.assertIn("https://down/cluster", self.errors[0])
