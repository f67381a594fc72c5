"""Tests the setup link that the supervisor prints."""

import re

from twisted.internet.defer import Deferred, fail
from twisted.logger import capturedLogs
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.settings import INVITE_ONLY, POLICY
from bulletin.core.errors import Code, Refusal
from bulletin.core.operations import replies, request_codec
from bulletin.core.operations.settings import SetSetting
from bulletin.roles.supervisor.setup_link import announcement
from tests.support.core_backed_board import BOARD_URL, CoreBoard


class SetupLinkTests(SynchronousTestCase):
    def setUp(self):
        self.board = CoreBoard()

    async def control_request(self, request):
        answers, server = [], self.board.leader
        body = request_codec.write(request, clock=0, timestamp=1.0, id=f"request {self.board.now.monotonic}")
        server.input(server.core.admin_request, body, answers.append)
        self.board.until(lambda: answers)
        return replies.read(answers[0]).result

    def output(self, request):
        return self.announce(request).text

    def announce(self, request):
        return self.successResultOf(Deferred.fromCoroutine(announcement(request, f"{BOARD_URL}/")))

    def test_link_is_printed_but_not_logged_until_the_board_has_an_administrator(self):
        with capturedLogs() as events:
            key = re.search(rf"{BOARD_URL}/#setup=(\S+)", self.output(self.control_request))[1]
        self.assertNotIn(key, repr(events))
        self.board.do("setup", key=key, user="ana", password="a password", board_name="A", policy="aberto")
        self.assertEqual(self.output(self.control_request), "")

    def test_announcement_says_whether_the_board_is_closed(self):
        self.assertFalse(self.announce(self.control_request).is_closed)
        self.successResultOf(
            Deferred.fromCoroutine(self.control_request(SetSetting(user="", what=POLICY, value=INVITE_ONLY)))
        )
        self.assertTrue(self.announce(self.control_request).is_closed)

    def test_failure_names_the_command_that_issues_a_link(self):
        self.assertIn("'setup'", self.output(lambda _: fail(Refusal(Code.NO_LEADER))))
        self.assertEqual(len(self.flushLoggedErrors(Refusal)), 1)
