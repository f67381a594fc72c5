"""One post under a wrong date leaves the times of later posts right."""

from bulletin.core.server import dates, retention
from bulletin.core.server.writing import post_inspection
from tests.core.server.set_up_case import SetUpBoardTestCase
from tests.support.board_size import on_three_servers

YEAR = 365 * retention.DAY


@on_three_servers
class WrongDateTests(SetUpBoardTestCase):
    def setUp(self):
        super().setUp()
        self.say(self.bia, "under the wrong date")
        self.cluster.settle()
        for server in self.cluster.servers:
            server.replica.board.streams.by_name["geral"].received += YEAR
        self.done("publish", user="dora", channel="geral", message="later", secret="a long enough secret")

    def test_later_post_has_its_real_time(self):
        first, later = self.page()
        self.assertNotIn("hora_corrigida", first)
        self.assertEqual(later["recebido"], first["recebido"] + YEAR)
        self.assertApproximates(later["hora_corrigida"], self.cluster.now.wall, 5)

    def test_secret_expires_by_the_real_time(self):
        self.patch(post_inspection, "SECRET_VALID_SECONDS", 5)
        edit = {"user": "dora", "channel": "geral", "seq": 2, "secret": "a long enough secret"}
        self.done("edit", **edit, message="in time")
        self.cluster.run(6)
        self.assertEqual(self.ask("edit", **edit, message="too late")["status"], "erro")

    def test_retention_goes_by_the_later_time(self):
        self.patch(retention, "DAY", 1.0)
        self.patch(dates, "CLOCK_STABLE_SECONDS", 1.0)
        self.change(self.ana, "guardar_dias", 1, channel="geral")
        self.cluster.run(20)
        self.assertEqual([post["message"] for post in self.page()], ["later"])
