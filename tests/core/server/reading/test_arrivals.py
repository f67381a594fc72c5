"""What is unread for somebody who gets access to a private channel, and who has seen an announcement."""

from tests.core.server.case import AccountsTestCase
from tests.support.memory_cluster import MemoryCluster

HERE = {"channel": "turma"}


class ClassCase(AccountsTestCase):
    def setUp(self):
        self.cluster = MemoryCluster(7, size=1)
        self.cluster.form()
        self.prof, self.ana, self.bia = (
            {"user": user, "token": self.token(user)} for user in ("prof", "ana", "bia")
        )
        self.done("channel", **self.prof, **HERE, private=True)
        self.change("papel", "membro", "ana")

    def change(self, setting, value, which=None):
        self.done("set", **self.prof, **HERE, setting=setting, value=value, which=which)

    def post(self, count=1):
        for _ in range(count):
            self.done("publish", **self.prof, **HERE, message="@todos prova")

    def read(self, reader, seq, **fields):
        self.done("set", **reader, setting="lido", which="turma", value=seq, **fields)


class UnreadTests(ClassCase):
    def unread(self, reader):
        """Return the count and the mentions, on which the final and the older query must agree."""
        (final,) = self.done("unread", **reader, final=True)["conversations"]
        (older,) = self.done("unread", **reader)["channels"] or [{"unread": 0, "mentions": []}]
        self.assertEqual(
            (final.get("count", 0), final.get("mentions", [])), (older["unread"], older["mentions"])
        )
        return older["unread"], older["mentions"]

    def test_earlier_posts_are_neither_unread_nor_mentions(self):
        self.post(3)
        self.change("papel", "membro", "bia")
        self.assertEqual(self.unread(self.bia), (0, []))
        self.post()
        self.change("papel", "moderador", "bia")
        self.assertEqual(self.unread(self.bia), (1, [4]))
        self.assertEqual([post["seq"] for post in self.done("mentions", **self.bia)["messages"]], [4])
        self.assertEqual(self.unread(self.ana), (4, [1, 2, 3, 4]))

    def test_last_announcements_are_unread(self):
        self.change("anuncios", True)
        self.post(7)
        self.change("papel", "membro", "bia")
        self.assertEqual(self.unread(self.bia), (5, []))

    def test_new_account_gets_no_backlog_of_archived_announcements(self):
        self.change("privado", None)
        self.change("anuncios", True)
        self.post(2)
        caio = {"user": "caio", "token": self.token("caio")}
        for is_archived, count in ((None, 2), (True, 0)):
            self.change("arquivado", is_archived)
            (state,) = self.done("unread", **caio, final=True)["conversations"]
            self.assertEqual(state.get("count", 0), count)

    def test_returning_member_starts_again_and_can_mark_older_posts(self):
        self.post(2)
        self.read(self.ana, 1, generation=3)
        self.change("papel", None, "ana")
        self.post(2)
        self.change("papel", "membro", "ana")
        self.assertEqual(self.unread(self.ana), (0, []))
        self.read(self.ana, 2, generation=4)
        self.assertEqual(self.unread(self.ana), (2, []))

    def test_role_in_a_public_channel_is_no_new_access(self):
        self.change("privado", None)
        self.post()
        self.change("papel", "membro", "bia")
        self.change("privado", True)
        self.assertEqual(self.unread(self.bia), (1, [1]))

    def test_moves_affect_only_those_who_gain_access(self):
        self.post()
        self.done("create_space", **self.prof, space="7A", members=["ana", "bia"])
        for space in ("7A", None):
            self.change("espaco", space)
            self.assertEqual((self.unread(self.ana), self.unread(self.bia)), ((1, [1]), (0, [])))

    def test_joining_a_space_by_link_covers_its_other_channels(self):
        self.done("create_space", **self.prof, space="7A")
        self.change("espaco", "7A")
        self.post()
        self.done("create_link", **self.prof, kind="join", space="7A", key="k" * 22)
        self.done("join_space", **self.bia, key="k" * 22)
        self.assertEqual(self.unread(self.bia), (0, []))


class SeenByTests(ClassCase):
    def setUp(self):
        super().setUp()
        self.post()
        self.change("anuncios", True)
        self.post()

    def seen(self, seq):
        reply = self.done("seen_by", **self.prof, **HERE, seq=seq)
        return reply["seen"], reply["unseen"], reply["joined_later"]

    def first_covered(self):
        return self.done("settings", **self.ana, **HERE)["settings"]["vistos_desde"]

    def test_only_reading_by_people_who_were_members_counts(self):
        self.done("add_bot", **self.prof, name="robo", key="bib_" + "a" * 32)
        for user in ("bia", "robo"):
            self.change("papel", "membro", user)
        self.post()
        self.assertEqual(self.seen(2), (0, ["ana"], ["bia"]))
        self.read(self.ana, 2)
        self.read(self.bia, 3)
        self.assertEqual((self.seen(2), self.seen(3)), ((1, [], ["bia"]), (1, ["ana"], [])))

    def test_post_that_was_opened_or_reacted_to_counts_although_earlier_ones_were_skipped(self):
        self.change("papel", "membro", "bia")
        self.post(3)
        self.done("mark_thread", **self.ana, **HERE, thread=4, seq=4)
        self.assertEqual(self.seen(4), (1, ["bia"], []))
        self.done("react", **self.bia, **HERE, seq=4, emoji="👍")
        self.assertEqual(self.seen(4), (2, [], []))
        for other in (3, 5):
            self.assertEqual(self.seen(other), (0, ["ana", "bia"], []))

    def test_position_beyond_the_last_post_does_not_cover_later_ones(self):
        self.read(self.ana, 1000)
        self.post()
        self.assertEqual((self.seen(2), self.seen(3)), ((1, [], []), (0, ["ana"], [])))

    def test_posts_from_before_the_members_were_told_are_not_covered(self):
        self.assertEqual(self.first_covered(), 2)
        self.refused("sem_permissao", "seen_by", **self.prof, **HERE, seq=1)
        for ending, beginning in ((("privado", None), "privado"), (("fios", True), "anuncios")):
            self.change(*ending)
            self.assertIsNone(self.first_covered())
            self.refused("sem_permissao", "seen_by", **self.prof, **HERE, seq=2)
            self.change(beginning, True)
            self.assertEqual(self.first_covered(), 3)

    def test_only_moderators_who_can_read_the_channel_may_ask(self):
        self.administer("set", setting="administrador", which="bia", value=True)
        for asker in (self.ana, self.bia, {"user": "prof"}):
            self.assertIn("erro", self.ask("seen_by", **asker, **HERE, seq=2))
        self.change("papel", "moderador", "ana")
        self.assertEqual(self.done("seen_by", **self.ana, **HERE, seq=2)["unseen"], [])
