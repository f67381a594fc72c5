"""The base class of the tests of saved and scheduled posts."""

from bulletin.core.board.handlers.dates import DAY
from bulletin.core.board.settings import TRUSTED_DATE
from bulletin.core.server import dates
from tests.core.server.case import AccountsTestCase

HOUR, WEEK = 3600, 7 * DAY
HERE = {"channel": "sala"}
WEEKLY = {"weekly": True, "time_zone": "UTC"}


class LaterCase(AccountsTestCase):
    """``ana`` owns the channel ``sala``. The clock counts as stable at once."""

    def setUp(self):
        super().setUp()
        self.patch(dates, "CLOCK_STABLE_SECONDS", 0.0)
        self.ana, self.bia = ({"user": user, "token": self.token(user, days=3000)} for user in ("ana", "bia"))
        self.done("channel", **self.ana, **HERE)
        self.cluster.until(lambda: self.settings.get(TRUSTED_DATE))

    @property
    def settings(self):
        return self.cluster.leader.replica.board.settings

    @property
    def now(self):
        return self.cluster.now.wall

    def skip_to(self, time):
        self.cluster.ahead += time - self.now
        self.cluster.run(15)

    def change(self, setting, value=True, **fields):
        answer = self.administer("set", setting=setting, value=value, **fields)
        self.assertEqual(answer["status"], "sucesso", answer)

    def schedule(self, user, message="bom dia", after=HOUR, **fields):
        fields = {"at": self.now + after} | ({} if "dst" in fields else HERE) | fields
        return self.done("schedule", **user, message=message, **fields)["number"]

    def waiting(self, user):
        return self.done("later", **user)["scheduled"]

    def posts(self):
        return self.texts(**self.ana, **HERE)

    def notes(self, user):
        return self.done("history", **user, com=user["user"])["messages"]

    def reason(self, service, **fields):
        answer = self.ask(service, **fields)
        self.assertIn("erro", answer)
        return answer.get("motivo") or answer["erro"]
