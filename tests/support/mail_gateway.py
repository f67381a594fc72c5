"""A mail server for an in-memory board."""

from bulletin.core.server.mail.gateway import Delivery, Status


class ScriptedMail:
    """Accepts every mail, unless ``statuses`` has another answer for its address, or ``status`` for all."""

    location = "mail.invalid:587"
    mails_per_minute = 60_000

    def __init__(self, cluster):
        self.cluster = cluster
        self.status, self.statuses = Status.ACCEPTED, {}
        self.accepted = []

    def send(self, mail, done):
        status = self.statuses.get(mail.address, self.status)
        if status is Status.ACCEPTED:
            self.accepted.append(mail)
        self.cluster.after(0.001, done, Delivery(status))

    def take(self, seconds=1.0):
        """Let some time pass, and return the mails that were accepted since the last call."""
        self.cluster.run(seconds)
        taken, self.accepted = self.accepted, []
        return taken
