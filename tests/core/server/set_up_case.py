"""A base class for tests of a board that its founder has set up."""

from tests.core.server.case import AttachmentTestCase

SETUP_KEY, OTHER_KEY, THIRD_KEY = "s" * 22, "o" * 22, "t" * 22
SETUP = {"key": SETUP_KEY, "user": "ana", "password": "segredo", "board_name": "Turma 5", "policy": "aberto"}


class SetUpBoardTestCase(AttachmentTestCase):
    """Has the administrator and channel owner ``ana``, the account ``bia``, and ``caio`` without a password."""

    def setUp(self):
        super().setUp()
        self.administer("create_link", kind="setup", key=SETUP_KEY)
        self.ana = {"user": "ana", "token": self.done("setup", **SETUP)["token"]}
        self.bia = {"user": "bia", "token": self.token("bia")}
        self.caio = {"user": "caio"}

    def say(self, who, message, channel="geral", **fields):
        return self.done("publish", **who, channel=channel, message=message, **fields)["seq"]

    def change(self, who, setting, value, **fields):
        self.done("set", **who, setting=setting, value=value, **fields)

    def listed(self, service, who, **fields):
        return [post["message"] for post in self.done(service, **who, **fields)["messages"]]

    def person(self, name):
        return self.done("people", **self.ana, which=name)["people"][0]

    def audited(self):
        entries = self.done("settings", **self.ana, log=True)["settings"]["registro"]
        return [(entry["user"], entry["ajuste"], entry["qual"], entry["valor"]) for entry in entries]

    def private_channel(self, name, *members):
        self.done("channel", **self.ana, channel=name)
        self.change(self.ana, "privado", True, channel=name)
        for member in members:
            self.change(self.ana, "papel", "membro", channel=name, which=member)
