"""A base class for tests of a team's board where people join their channels."""

from tests.core.server.access.guest_case import MEMBER_KEY, GuestCase

HERE = {"channel": "project"}


class JoiningCase(GuestCase):
    """``bia`` owns "project". ``ana``, ``caio`` and the administrator ``root`` have not joined it."""

    switches_on = True

    def setUp(self):
        super().setUp()
        self.do("root", "create_link", kind="invite", key=MEMBER_KEY)
        self.sign_up("caio", MEMBER_KEY)
        if self.switches_on:
            self.switch(is_on=True)

    def switch(self, *, is_on):
        self.do("root", "set", setting="adesao", value=is_on)

    def change(self, user, setting, value=True, **fields):
        self.do(user, "set", **HERE | fields, setting=setting, value=value)

    def add(self, sender, *users, channel="project"):
        return self.do(sender, "set_roles", space=channel, members=list(users))

    def enter(self, user, channel="project"):
        self.add(user, user, channel=channel)

    def leave(self, user, channel="project"):
        self.change(user, "papel", None, which=user, channel=channel)

    def choose(self, user, level, channel="project"):
        self.change(user, "avisos", level, which=channel)

    def say(self, text, user="bia", **fields):
        return self.do(user, "publish", **HERE | fields, message=text)["seq"]

    def add_bot(self, owner, name):
        self.tokens[name] = f"bib_{name:x<32}"
        self.do(owner, "add_bot", name=name, key=self.tokens[name])

    def roster(self, channel="project"):
        return dict(self.cluster.leader.replica.board.settings.roles.stored_roles_in(channel))

    def own(self, user):
        return self.do(user, "settings")["settings"]

    def unread(self, user, channel="project"):
        """Return the count and the mentions, on which the final and the older query must agree."""
        final, older = (
            next((each for each in states if channel in (each.get("name"), each.get("channel"))), {})
            for states in (
                self.do(user, "unread", final=True)["conversations"],
                self.do(user, "unread")["channels"],
            )
        )
        found = final.get("count", 0), final.get("mentions", [])
        self.assertEqual((older.get("unread", 0), older.get("mentions", [])), found)
        return found
