"""Commands renew the saved login once a week."""

import os
import time
from pathlib import Path

from bulletin.client.config import Config
from bulletin.core.operations.logins import ExtendLogin
from tests.support.command_test_case import CoreCommandTestCase


class RenewalTests(CoreCommandTestCase):
    def setUp(self):
        super().setUp()
        self.folder = Path(self.mktemp()).absolute()
        self.environment["XDG_STATE_HOME"] = str(self.folder)
        Config(self.environment).save_token("ana", ["tcp://127.0.0.1:1"], self.log_in()["token"])

    def age_token(self, days):
        (path,) = self.folder.glob("bulletin/token-*")
        os.utime(path, (time.time() - days * 86_400,) * 2)

    def renewals(self):
        return sum(isinstance(each.request, ExtendLogin) for each in self.board.seen)

    def test_only_the_first_command_after_a_week_renews(self):
        for days, expected in (6, 0), (8, 1):
            self.age_token(days)
            self.run_command("channels")
            self.run_command("channels")
            self.assertEqual(self.renewals(), expected)

    def test_a_command_with_a_board_key_renews_too(self):
        self.age_token(8)
        self.run_command("channels", "--board-key", "Kp4mOYJh0SYqOvSVEtYXRd5WaxAFyI8zE:RVgbwD")
        self.assertEqual(self.renewals(), 1)

    def test_a_command_that_keeps_running_renews_too(self):
        self.board.write("geral", "oi")
        self.begin("tail", "geral")
        self.age_token(8)
        self.clock.advance(3600)
        self.sockets.turn()
        self.assertEqual(self.renewals(), 1)

    def test_a_token_that_is_not_saved_is_renewed_after_each_week_of_running(self):
        self.environment["BULLETIN_TOKEN"] = self.log_in()["token"]
        Config(self.environment).save_token("ana", ["tcp://127.0.0.1:1"], "")
        self.board.write("geral", "oi")
        self.begin("tail", "geral")
        for expected in 0, 1, 1, 2:
            self.clock.advance(4 * 86_400)
            self.sockets.turn()
            self.assertEqual(self.renewals(), expected)
