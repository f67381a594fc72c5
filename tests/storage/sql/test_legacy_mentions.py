"""Tests that posts from before revision 3 keep their mentions, and that a rebuilt index has the same mentions."""

from attrs import evolve
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.attention import Viewer
from bulletin.core.board.change_rules import SettingChange
from bulletin.core.board.commands import AuthMethod, Findings
from bulletin.core.board.handlers.posts import PostExtras
from bulletin.core.board.handlers.setting_changes import SET
from bulletin.core.board.model import StreamKind
from bulletin.core.board.reading.history import PageQuery
from bulletin.core.board.reading.selections import ForUser
from bulletin.core.board.settings import BANNED, DISPLAY_NAME
from bulletin.storage.disk.server_directory import SEARCH_INDEX_FILE
from tests.storage.harness import SqliteHarness
from tests.support.fake_server_core import FakeServerCore


class LegacyMentionTests(SynchronousTestCase):
    def setUp(self):
        self.disk = SqliteHarness.unsynced(self)
        self.disk.tuning["search"] = True
        self.core = self.disk.begin()
        self.addCleanup(self.disk.stop)
        self.write(2, *map(self.core.login, ("zoe", "bia", "caio")), self.core.channel("geral"))

    def write(self, revision, *commands):
        record = self.core.persist([evolve(command, revision=revision) for command in commands])
        self.disk.write(record, self.core.apply())
        self.assertEqual({answer.code for _, answer in self.core.answers}, {""})

    def post(self, text):
        return self.core.post("geral", text, user="zoe")

    def set(self, *change):
        payload = SettingChange(*change).pack()
        return evolve(self.core.login(""), kind=SET.kind, auth=AuthMethod.ADMINISTRATOR, payload=payload)

    def rebuild_index(self):
        self.disk.stop()
        (self.disk.directory / SEARCH_INDEX_FILE).unlink()
        self.core = FakeServerCore(self.disk.start(), seed=self.core.last_index)

    def mentions(self, user):
        """Return the numbers of the posts for a user, on which the list and the unread count must agree."""
        listed = [post.seq for post in self.disk.search("", selection=ForUser(Viewer(user))).posts]
        counts = self.disk.search("", selection=ForUser(Viewer(user), frozenset())).counts
        self.assertEqual([seq for _, seq, _ in counts], listed)
        return listed

    def history(self):
        page = self.disk.page(PageQuery(StreamKind.CHANNEL, "geral", None, None, None, 500))
        return [(post.mentions, post.may_mention_all) for post in page.posts]

    def test_names_after_the_upgrade_change_nothing(self):
        texts = "@Beatriz", "@dora", "@todos", "@allan", "plain"
        self.write(2, self.set(DISPLAY_NAME, "bia", "", "Beatriz"), *map(self.post, texts))
        self.write(2, self.core.login("todos"), self.set(BANNED, "", "todos", True))

        def check():
            found = [self.mentions(user) for user in ("bia", "caio", "dora")]
            self.assertEqual(found, [[3, 1], [3], [3]])
            nobody = ((), False)
            self.assertEqual(self.history(), [(("bia",), False), nobody, ((), True), nobody, (None, False)])
            self.assertEqual([post.mentions for post in self.disk.search("beatriz").posts], [("bia",)])

        check()
        self.write(
            3, self.set(DISPLAY_NAME, "bia", "", "Bia L."), self.set(DISPLAY_NAME, "caio", "", "Beatriz")
        )
        self.write(3, self.core.login("dora"), self.set(BANNED, "", "todos", None))
        check()
        self.rebuild_index()
        self.write(3, self.core.login("eva"))
        check()

    def test_server_that_upgrades_before_the_last_old_command_gets_the_same_mentions(self):
        self.write(2, self.set(DISPLAY_NAME, "bia", "", "Beatriz"), self.post("@Beatriz"))
        self.assertEqual((self.mentions("bia"), self.history()), ([1], [(("bia",), False)]))
        self.write(2, self.set(DISPLAY_NAME, "bia", "", None), self.set(DISPLAY_NAME, "caio", "", "Beatriz"))
        self.write(3, self.set(DISPLAY_NAME, "caio", "", None))
        self.assertEqual((self.mentions("bia"), self.mentions("caio")), ([], [1]))
        self.assertEqual(self.history(), [(("caio",), False)])

    def test_old_posts_keep_the_old_grammar_until_they_are_edited(self):
        self.write(2, *map(self.post, ("@bia.doces", "> @bia", "@all-hands", "@all")))
        self.write(2, self.core.edit("geral", 4, "@all!", user="zoe"))
        self.write(3, self.post("@bia.doces"))
        self.assertEqual(self.mentions("bia"), [4, 3, 2, 1])
        edit = self.core.edit("geral", 3, "@all-hands @caio", user="zoe")
        self.write(3, evolve(edit, findings=Findings(author="zoe", mentions=("caio",)).pack()))
        self.assertEqual((self.mentions("bia"), self.mentions("caio")), ([4, 2, 1], [4, 3]))

    def test_reply_to_a_purged_post_is_for_nobody_with_or_without_a_rebuild(self):
        self.write(2, self.core.post("geral", "question", user="bia"))
        self.write(2, *(evolve(self.post(text), payload=PostExtras(1).pack()) for text in ("yes", "@bia no")))
        self.assertEqual(self.mentions("bia"), [3, 2])
        self.write(3, self.core.remove("geral", 1))
        self.assertEqual(self.mentions("bia"), [3])
        self.rebuild_index()
        self.assertEqual(self.mentions("bia"), [3])
