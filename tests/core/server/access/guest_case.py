"""A base class for tests of a team's board with guests."""

from tests.core.server.mail.summary_case import SummaryCase

JOIN_KEY, GUEST_KEY, MEMBER_KEY = "j" * 22, "g" * 22, "m" * 22
DAY = 86_400


class GuestCase(SummaryCase):
    """``root`` administers. The members ``ana`` and ``bia`` own "salaries" and "project", and ``ana`` a space."""

    def setUp(self):
        super().setUp()
        self.tokens = {"root": self.root, "ana": self.ana, "bia": self.token("bia")}
        self.operate("set", setting="politica", value="convite")
        self.operate("set", setting="finalidade", value="equipe")
        self.do("ana", "channel", channel="salaries")
        self.do("bia", "channel", channel="project")
        self.do("ana", "create_space", space="course", channels=[{"title": "Questions"}])
        self.do("root", "create_link", kind="join", space="course", key=JOIN_KEY)

    def send(self, sender, operation, **fields):
        return self.ask(operation, user=sender, token=self.tokens[sender], **fields)

    def do(self, sender, operation, **fields):
        return self.done(operation, user=sender, token=self.tokens[sender], **fields)

    def expect(self, refusal, sender, operation, **fields):
        """Check a request's reason, or else its error code."""
        reply = self.send(sender, operation, **fields)
        self.assertEqual(reply.get("motivo") or reply.get("erro"), refusal, reply)

    def sign_up(self, user, key):
        self.tokens[user] = self.token(user, invite=key)

    def invite_guest(self, user, *channels, **fields):
        key = user.ljust(22, "_")
        self.do("root", "create_link", kind="invite", key=key, guest=True, channels=list(channels), **fields)
        self.sign_up(user, key)

    def mark(self, user, *, is_guest=True):
        self.do("root", "set", setting="visitante", which=user, value=is_guest)

    def in_days(self, days):
        return self.provider.now() + days * DAY

    def channels_of(self, user):
        return set(self.do(user, "channels")["channels"])

    def is_guest(self, user):
        return self.do("root", "people", which=user)["people"][0].get("guest", False)
