"""A base class for tests of a class's questions channel."""

from tests.core.server.set_up_case import SetUpBoardTestCase

HERE = {"channel": "duvidas"}
BOT_KEY = "bib_" + "b" * 32


class QuestionsTestCase(SetUpBoardTestCase):
    """``marta`` teaches ``bia``, ``eva`` and ``rui``, who has a bot. They may ask anonymously."""

    def setUp(self):
        super().setUp()
        self.marta, self.eva, self.rui = (
            {"user": name, "token": self.token(name)} for name in ("marta", "eva", "rui")
        )
        self.done("add_bot", **self.rui, name="robo", key=BOT_KEY)
        self.bot = {"user": "robo", "token": BOT_KEY}
        self.done("channel", **self.marta, **HERE, threads=True)
        for name in "bia", "eva", "rui", "robo":
            self.give_role(name, "membro")
        self.change(self.marta, "anonimas", True, **HERE)

    def give_role(self, name, role):
        self.change(self.marta, "papel", role, which=name, **HERE)

    def write(self, who, message="Como?", **fields):
        return self.say(who, message, **HERE, **fields)

    def ask_anonymously(self, who, message="Como?", **fields):
        return self.done("ask_anonymously", **who, **HERE, message=message, **fields)["seq"]

    def post_at(self, seq):
        return self.done("history", **self.marta, **HERE, since=seq - 1, limit=1)["messages"][0]

    def unread_count(self, who):
        states = self.done("unread", **who, final=True)["conversations"]
        return next(state.get("count", 0) for state in states if state["name"] == HERE["channel"])

    def events_of(self, who, action):
        cursor = self.done("changes", **who)["cursor"]
        action()
        deliveries = self.done("changes", **who, cursor=cursor, attention=True)["deliveries"]
        return [event for delivery in deliveries for event in delivery["events"]]
