"""How many people ``check_mentions`` counts for ``@all``."""

from tests.core.server.access.joining_case import JoiningCase


class EveryoneCountTests(JoiningCase):
    """The board also has the account "imported", which finds its mentions once it is claimed."""

    switches_on = False

    def count(self, text="@here", user="bia", channel="project"):
        return self.do(user, "check_mentions", channel=channel, text=text).get("all_count")

    def test_public_channel_counts_the_other_members_and_its_own_guests(self):
        self.add_bot("ana", "helper")
        self.invite_guest("gil", "project")
        self.invite_guest("gus", "salaries")
        self.choose("ana", "nada")
        self.assertEqual(self.count(), 5)
        self.do("root", "set", setting="banido", which="caio", value=True)
        self.assertEqual(self.count(), 4)

    def test_guest_counts_until_the_end_of_their_access(self):
        before = self.count()
        self.invite_guest("gil", "project", guest_until=self.in_days(1))
        self.assertEqual(self.count(), before + 1)
        self.skip_days(1.1)
        self.assertEqual(self.count(), before)

    def test_removed_person_is_not_reached_by_name(self):
        self.do("root", "set", setting="banido", which="caio", value=True)
        self.assertEqual(
            self.do("bia", "check_mentions", channel="project", text="@ana @caio")["reached"], ["ana"]
        )

    def test_private_channel_counts_its_members(self):
        self.add("bia", "ana")
        self.change("bia", "privado")
        self.assertEqual(self.count(), 1)

    def test_joinable_channel_counts_those_whom_the_post_reaches(self):
        self.switch(is_on=True)
        self.assertEqual(self.count(), 0)
        self.enter("ana")
        self.choose("caio", "mencoes")
        self.choose("root", "nada")
        self.say("@here")
        reached = [user for user in ("ana", "caio", "root") if self.unread(user)[1]]
        self.assertEqual((self.count(), reached), (2, ["ana", "caio"]))
        self.choose("ana", "nada")
        self.assertEqual(self.count(), 2)
        self.change("root", "para_todos")
        self.assertEqual(self.count(), 4)

    def test_no_count_without_a_permitted_mention_of_everyone(self):
        self.assertEqual([self.count("@ana `@all`"), self.count(user="caio")], [None, None])
