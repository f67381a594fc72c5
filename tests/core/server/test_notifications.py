"""Tests for the list of mentions, unread counts, notification levels, and the storage of push subscriptions."""

from bulletin.core.board.history import PageQuery
from bulletin.core.board.model import StreamKind
from bulletin.core.board.notifications import recipients, subscriptions
from bulletin.storage import search_queries
from bulletin.storage.history import read_page
from tests.core.server.group_case import GroupTestCase

ENDPOINT = "https://fcm.googleapis.com/fcm/send/"
P256DH = "BI5TO2-gv3tGJbswZnwB-2B--fi4qA_vWzAGKHAxh7Kjc-sdveAzGDZtBp-DpvWQAFPHNjPLBBshxV4ahsH0ALQ"
AUTH = "AAAAAAAAAAAAAAAAAAAAAA"


class MentionTests(GroupTestCase):
    def test_list_has_mentions_and_replies_that_the_user_may_still_read(self):
        self.private_channel("notas", "bia")
        self.change(self.bia, "apelido", "Beatriz Lima")
        own = self.say(self.bia, "a note to @bia")
        self.say(self.caio, "a reply", reply=own)
        self.say(self.caio, "@Beatriz Lima?")
        self.say(self.caio, "@Beatriz Costa, `@bia`")
        self.say(self.ana, "@bia, in private", "notas")
        edited = self.say(self.ana, "@bia by mistake")
        self.done("edit", **self.ana, channel="geral", seq=edited, message="nobody")
        self.assertEqual(self.listed("mentions", self.bia), ["@bia, in private", "@Beatriz Lima?", "a reply"])
        self.change(self.ana, "papel", None, channel="notas", which="bia")
        page = self.done("mentions", **self.bia, limit=1)
        self.assertTrue(page["more"])
        self.assertEqual(self.listed("mentions", self.bia, before=page["messages"][0]["clock"]), ["a reply"])
        self.refused("nao_autorizado", "mentions", user="bia")

    def test_only_moderators_mention_everyone_in_a_channel_with_an_owner(self):
        self.done("channel", channel="livre")
        self.say(self.bia, "@all denied")
        self.say(self.ana, "@todos exam")
        self.say(self.bia, "@here lunch", "livre")
        self.assertEqual([post.get("todos") for post in self.page()], [None, True])
        self.assertEqual(self.listed("mentions", self.caio), ["@here lunch", "@todos exam"])
        self.done("login", user="todos")
        self.assertEqual(self.listed("mentions", self.caio), ["@here lunch"])

    def test_neither_a_display_name_nor_a_removed_user_takes_over_mentions_of_everyone(self):
        self.say(self.ana, "@todos, exam")
        self.change(self.caio, "apelido", "Todos,")
        self.assertEqual(self.listed("mentions", self.bia), ["@todos, exam"])
        self.change(self.caio, "apelido", None)
        self.done("login", user="todos")
        self.change(self.ana, "banido", True, which="todos")
        self.assertEqual(self.listed("mentions", self.bia), ["@todos, exam"])
        self.change(self.ana, "banido", None, which="todos")
        self.assertEqual(self.listed("mentions", self.bia), [])

    def test_posts_full_of_mentions_are_examined_a_few_at_a_time(self):
        self.patch(search_queries, "MENTION_WORK_MAX", 100)
        for _ in range(3):
            self.say(self.caio, "@bia " * 50)
        page = self.done("mentions", **self.bia)
        self.assertEqual(([post["seq"] for post in page["messages"]], page["more"]), ([3, 2], True))
        page = self.done("mentions", **self.bia, before=page["messages"][-1]["clock"])
        self.assertEqual(([post["seq"] for post in page["messages"]], page["more"]), ([1], False))

    def test_writer_learns_which_mentions_reach_nobody(self):
        self.private_channel("notas", "bia")
        report = self.done("check_mentions", **self.bia, channel="notas", text="@ana @caio @dora @all")
        self.assertEqual(
            [report[field] for field in ("reached", "unreachable", "unknown", "all_denied")],
            [["ana"], ["caio"], ["dora"], True],
        )

    def test_unread_counts_separate_mentions_from_posts_and_skip_muted_channels(self):
        def unread():
            channels = self.done("unread", **self.bia)["channels"]
            return [(each["channel"], each["unread"], each["mentions"]) for each in channels]

        self.private_channel("notas")
        self.say(self.ana, "@bia", "notas")
        for text in ("@bia", "a", "@bia", "b"):
            self.say(self.caio, text)
        self.assertEqual(unread(), [("geral", 4, [1, 3])])
        self.change(self.bia, "lido", 1, which="geral")
        self.assertEqual(unread(), [("geral", 3, [3])])
        self.change(self.bia, "avisos", "nada", which="geral")
        self.assertEqual(unread(), [])
        self.assertEqual(self.done("settings", **self.bia)["settings"]["avisos"], {"geral": "nada"})
        self.assertNotIn("avisos", self.done("settings", user="bia")["settings"])


class SubscriptionTests(GroupTestCase):
    def setUp(self):
        super().setUp()
        self.board = self.cluster.leader.core.requests.board

    def subscribe(self, who, device):
        keys = {"p256dh": P256DH, "auth": AUTH}
        self.done("subscribe_push", **who, subscription={"endpoint": ENDPOINT + device, "keys": keys})

    def devices(self, user, time=0.0):
        return [
            each.endpoint.removeprefix(ENDPOINT) for each in subscriptions(self.board.settings, user, time)
        ]

    def notified(self, stream="geral", replied_to=""):
        """Return who is notified of the last post of a channel or an inbox."""
        leader = self.cluster.leader.replica
        self.cluster.until(lambda: leader.written == leader.applied)
        kind = StreamKind.CHANNEL if self.board.has_channel(stream) else StreamKind.INBOX
        numbers = {stream: self.board.head(kind, stream).number}
        page = read_page(
            self.cluster.leader.disk.database, PageQuery(kind, stream, None, None, None, 1), numbers
        )
        return recipients(self.board, page.posts[0], replied_to)

    def test_subscription_follows_its_browser_and_ends_with_its_login(self):
        self.refused("nao_autorizado", "subscribe_push", **self.caio)
        self.subscribe(self.ana, "shared")
        self.subscribe(self.bia, "shared")
        self.assertEqual((self.devices("ana"), self.devices("bia")), ([], ["shared"]))
        self.assertEqual(self.devices("bia", time=1e12), [])
        self.assertNotIn("shared", str(self.audited()))
        self.token("bia", new_password="nova")
        self.assertEqual(self.board.settings.by_subject("push"), {})

    def test_levels_membership_and_read_markers_decide_who_is_notified(self):
        self.subscribe(self.ana, "a")
        self.subscribe(self.bia, "b")
        self.say(self.caio, "plain")
        self.assertEqual((self.notified(), self.notified(replied_to="bia")), (set(), {"bia"}))
        self.change(self.ana, "avisos", "tudo", which="geral")
        self.assertEqual(self.notified(), {"ana"})
        self.change(self.ana, "anuncios", True, channel="geral")
        seq = self.say(self.ana, "exam")
        self.assertEqual(self.notified(), {"bia"})
        self.change(self.bia, "lido", seq, which="geral")
        self.assertEqual(self.notified(), set())
        self.change(self.bia, "avisos", "nada", which="geral")
        self.say(self.ana, "@bia")
        self.assertEqual(self.notified(), set())
        self.private_channel("notas", "bia")
        self.say(self.ana, "@all", "notas")
        self.assertEqual(self.notified("notas"), {"bia"})
        self.change(self.ana, "papel", None, channel="notas", which="bia")
        self.assertEqual(self.notified("notas"), set())
        seq = self.done("message", **self.caio, to="bia", message="oi")["seq"]
        self.assertEqual(self.notified("bia"), {"bia"})
        self.change(self.bia, "lido", seq, which="caio")
        self.assertEqual(self.notified("bia"), set())
