"""The trash, and deletion in batches. The permission matrix checks that nobody reads a trashed channel."""

from bulletin.core.board import settings as declared
from bulletin.core.board.batches import Budget
from bulletin.core.board.handlers import bulk_deletion, channel_deletion, leftovers, retention, trash
from bulletin.core.board.rows import SettingRow
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.server import dates, deletions
from tests.core.server.case import PHOTO, AttachmentTestCase
from tests.support.board_size import on_three_servers

SPACE, FORUM, CHAT = "turma", "turma-duvidas", "turma-conversa"
WHOLE_SPACE = {"channel": SPACE, "whole_space": True}
JOIN_KEY = "j" * 22
EMOJIS = "👍🎉🔥😀😎🙏👀🚀"


class ClassTestCase(AttachmentTestCase):
    """Ana owns a space, in whose forum Bia and Caio have posted, reacted, voted and read."""

    def setUp(self):
        super().setUp()
        self.ana, self.bia, self.caio, self.root = (
            {"user": user, "token": self.token(user)} for user in ("ana", "bia", "caio", "root")
        )
        self.administer("set", setting="administrador", which="root", value=True)
        self.done("create_space", space=SPACE, members=["bia", "caio"], **self.ana)
        self.done("create_link", kind="join", space=SPACE, key=JOIN_KEY, **self.ana)
        self.upload(PHOTO, b"foto", **self.bia)
        self.post(PHOTO, channel=FORUM, **self.bia)
        self.done("poll", channel=FORUM, question="Quando?", options=["hoje", "nunca"], **self.caio)
        for pupil in self.bia, self.caio:
            self.done("vote", channel=FORUM, seq=2, options=[1], **pupil)
            self.done("mark_thread", channel=FORUM, thread=2, seq=2, **pupil)
            self.done("set", setting="lido", which=FORUM, value=1, **pupil)
            self.done("set", setting="avisos", which=FORUM, value="nada", **pupil)
            for emoji in EMOJIS:
                self.done("react", channel=FORUM, seq=1, emoji=emoji, **pupil)

    @property
    def settings(self):
        return self.cluster.leader.replica.board.settings

    def stored(self):
        """Return all values but those that record the passing of events."""
        return {
            (setting, subject, which): value
            for setting in declared.RULES.keys() - {declared.AUDIT_LOG, declared.TRUSTED_DATE}
            for subject, values in self.settings.by_subject(setting).items()
            for which, value in values.items()
        }

    def trashed(self, who):
        return {item["name"]: item for item in self.done("list_trash", **who)["items"]}

    def refused_for(self, reason, service, **data):
        answer = self.ask(service, **data)
        self.assertEqual(answer.get("motivo"), reason, (service, answer))


class TrashTests(ClassTestCase):
    def test_restoring_brings_back_every_value(self):
        self.done("channel", channel="mural", announcements=True, **self.ana)
        self.done("set", setting="arquivado", value=True, channel=CHAT, **self.ana)
        before, posts = self.stored(), self.page(channel=FORUM, **self.bia)
        for target in WHOLE_SPACE, {"channel": FORUM}, {"channel": CHAT}, {"channel": "mural"}:
            self.done("trash", **target, **self.ana)
            self.assertNotIn(target["channel"], self.done("channels", **self.ana)["channels"])
            self.done("restore", channel=target["channel"], **self.ana)
            self.assertEqual(self.stored(), before)
        self.assertEqual(self.page(channel=FORUM, **self.bia), posts)

    def test_authors_do_not_find_trashed_posts_among_those_they_left_behind(self):
        self.done("set", setting="anonimas", value=True, channel=FORUM, **self.ana)
        self.done("ask_anonymously", channel=FORUM, message="Vale nota?", **self.bia)
        self.done("set_roles", space=SPACE, remove=["bia"], **self.ana)
        for service, counts in ("trash", [0, 0]), ("restore", [2, 0]):
            self.done(service, **WHOLE_SPACE, **self.ana)
            found = [self.done("left_posts", **pupil)["messages"] for pupil in (self.bia, self.caio)]
            self.assertEqual(list(map(len, found)), counts, service)

    def test_trashed_space_refuses_even_an_administrator_and_keeps_its_names(self):
        self.done("set", setting="titulo_espaco", value="Física", channel=SPACE, **self.ana)
        self.done("channel", channel="anexo", private=True, **self.root)
        self.done("trash", **WHOLE_SPACE, **self.ana)
        for service, fields in (
            ("channel", {"channel": FORUM}),
            ("create_space", {"space": SPACE}),
            ("create_space", {"space": "Física"}),
            ("history", {"channel": FORUM}),
            ("publish", {"channel": CHAT, "message": "oi"}),
            ("set_roles", {"space": SPACE, "members": ["root"]}),
            ("space_members", {"space": SPACE}),
            ("set", {"setting": "espaco", "value": SPACE, "channel": "anexo"}),
            ("set", {"setting": "removido", "value": True, "channel": FORUM}),
            ("trash", WHOLE_SPACE),
        ):
            self.refused_for("na_lixeira", service, **fields, **self.root)
        self.refused("link_invalido", "join_space", key=JOIN_KEY, **self.root)
        self.refused("sem_permissao", "download", file=PHOTO, **self.bia)
        self.assertEqual(self.done("spaces", all=True, **self.root)["spaces"], [])
        item = self.trashed(self.ana)[SPACE]
        self.assertEqual(
            [item[key] for key in ("title", "member_count", "posts", "file_bytes")], ["Física", 3, 2, 4]
        )

    def test_channel_that_was_trashed_alone_is_hidden_in_its_space_and_stays_in_the_trash(self):
        self.done("trash", channel=FORUM, **self.root)
        self.assertEqual(self.done("spaces", **self.bia)["spaces"][0]["channels"], [SPACE, CHAT])
        for text in "olhem", f"in:{SPACE} olhem", "in:tur olhem":
            self.assertEqual(self.done("search", text=text, **self.bia)["messages"], [])
        self.refused_for("na_lixeira", "add_space_channel", space=SPACE, title="Dúvidas", **self.ana)
        self.done("trash", **WHOLE_SPACE, **self.ana)
        self.refused_for("espaco_na_lixeira", "restore", channel=FORUM, **self.root)
        self.refused_for("lixeira_administrador", "delete_trashed", channel=SPACE, **self.ana)
        self.done("restore", channel=SPACE, **self.ana)
        self.assertFalse(self.trashed(self.ana)[FORUM]["may_restore"])
        self.done("set", setting="removido", value=True, channel=CHAT, **self.ana)
        deletion = {"setting": "removido", "value": True, "channel": SPACE}
        self.refused_for("lixeira_administrador", "set", **deletion, **self.ana)
        self.refused_for("lixeira_administrador", "restore", channel=FORUM, **self.ana)
        self.done("set", **deletion, **self.root)
        self.assertEqual(self.trashed(self.root), {})

    def test_members_hear_that_the_channels_went_and_returned(self):
        for service, is_gone in ("trash", True), ("restore", False):
            cursor = self.done("changes", **self.bia)["cursor"]
            self.done(service, **WHOLE_SPACE, **self.ana)
            deliveries = self.done("changes", cursor=cursor, **self.bia)["deliveries"]
            events = [event for each in deliveries for event in each["events"]]
            gone = {event["channel"]: "deleted" in event for event in events if event["event"] == "channel"}
            self.assertEqual(gone, dict.fromkeys((SPACE, FORUM, CHAT), is_gone))
            self.assertIn({"event": "account"}, events)
        # A page has dropped the notification level, and a public channel's readers have no role.
        self.done("channel", channel="mural", **self.ana)
        self.done("set", setting="avisos", which="mural", value="nada", **self.bia)
        self.done("trash", channel="mural", **self.ana)
        cursor = self.done("changes", **self.bia)["cursor"]
        self.done("restore", channel="mural", **self.ana)
        deliveries = self.done("changes", cursor=cursor, **self.bia)["deliveries"]
        self.assertIn({"event": "account"}, [event for each in deliveries for event in each["events"]])

    def test_members_of_a_trashed_space_look_like_graduates_only_if_it_was_archived(self):
        for is_archived, expected in (None, 3), (True, 0):
            self.done("set", setting="arquivado", value=is_archived, **WHOLE_SPACE, **self.ana)
            self.done("trash", **WHOLE_SPACE, **self.ana)
            accounts = self.administer("accounts")["accounts"]
            self.assertEqual(sum(each.get("enrolled", False) for each in accounts), expected)
            self.done("restore", channel=SPACE, **self.ana)

    def test_restoring_checks_the_channel_limit_and_the_bots_but_keeps_the_links(self):
        self.done("add_bot", name="robo", key="bib_" + "r" * 32, **self.root)
        self.done("set_roles", space=SPACE, owners=["robo"], **self.root)
        self.done("trash", **WHOLE_SPACE, **self.ana)
        self.administer("set", setting="administrador", which="root")
        self.done("create_space", space="outra", **self.ana)  # A new role has Ana's links checked.
        self.administer("set", setting="limite_canais", value=7)
        self.refused("cheio", "restore", channel=SPACE, **self.ana)
        self.administer("set", setting="limite_canais", value=8)
        self.done("restore", channel=SPACE, **self.ana)
        self.assertEqual(self.done("space_members", space=SPACE, **self.ana)["bots"], [])
        self.done("join_space", key=JOIN_KEY, **self.root)

    def test_erasure_reaches_into_the_trash(self):
        self.done("publish", channel=FORUM, message="da dona", **self.ana)
        self.done("trash", **WHOLE_SPACE, **self.ana)
        self.assertIn("da dona", str(self.administer("user_posts", which="ana")))
        self.administer("erase_user", which="ana", posts=[[FORUM, 3]])
        while self.administer("erase_user", which="ana").get("more"):
            pass
        self.assertEqual(self.trashed(self.root)[SPACE]["trashed_by"], "(erased)")
        self.assertEqual(self.done("settings", **self.root)["settings"]["sem_dono"], [])
        self.done("restore", channel=SPACE, **self.root)
        self.assertEqual(self.done("settings", **self.root)["settings"]["sem_dono"], [SPACE])
        self.assertNotIn("da dona", self.texts(channel=FORUM, **self.bia))

    def test_retention_pauses_until_the_item_is_due(self):
        self.patch(trash, "TRASH_SECONDS", 20)
        self.patch(dates, "CLOCK_STABLE_SECONDS", 0.0)
        self.done("set", setting="guardar_posts", value=1, channel=FORUM, **self.ana)
        self.done("trash", **WHOLE_SPACE, **self.ana)
        self.cluster.run(19)
        self.assertEqual(self.trashed(self.ana)[SPACE]["posts"], 2)
        self.cluster.until(lambda: self.settings.channels.is_deleted(SPACE))
        self.done("create_space", space=SPACE, **self.bia)

    def test_retention_continues_while_the_operator_has_switched_the_trashs_expiry_off(self):
        self.patch(trash, "TRASH_SECONDS", -60)
        self.patch(dates, "CLOCK_STABLE_SECONDS", 0.0)
        server = self.cluster.leader
        server.kill()
        server.settings["refused_commands"] = frozenset({"expire-trashed"})
        self.cluster.form()
        self.done("trash", channel=CHAT, **self.ana)
        self.cluster.run(12)
        self.done("set", setting="guardar_posts", value=1, channel=FORUM, **self.ana)
        self.cluster.until(lambda: self.settings.posts.purged_seq(FORUM) == 1)
        self.assertIn(CHAT, self.trashed(self.ana))


class BatchTests(ClassTestCase):
    """A budget covers only two rows here."""

    def setUp(self):
        super().setUp()
        self.patch(deletions, "BATCH_COST", 10)
        for module in bulk_deletion, channel_deletion, leftovers, retention:
            self.patch(module, "Budget", lambda board, cost=10: Budget(board, cost))
        self.most_reactions_removed, apply = 0, StateMachine.apply

        def watch(*arguments):
            outcome = apply(*arguments)
            rows = [row for row in outcome.rows if isinstance(row, SettingRow) and row.value is None]
            removed = sum(row.setting == declared.REACTION for row in rows)
            self.most_reactions_removed = max(self.most_reactions_removed, removed)
            return outcome

        self.patch(StateMachine, "apply", watch)

    def assert_nothing_left_of(self, name):
        left = {address[0] for address, value in self.stored().items() if name in str((address, value))}
        self.assertEqual(left, {declared.REMOVED, declared.PURGED})
        self.assertIn(self.most_reactions_removed, (1, 2))

    def test_released_deletion_answers_after_its_last_batch_and_spares_the_journal(self):
        cursor = self.done("changes", **self.bia)["cursor"]
        self.done("set", setting="removido", value=True, channel=FORUM, **self.ana)
        self.assert_nothing_left_of(FORUM)
        deliveries = self.done("changes", cursor=cursor, **self.bia)["deliveries"]
        self.assertEqual(
            {one["event"] for each in deliveries for one in each["events"]}, {"channel", "account"}
        )

    @on_three_servers
    def test_new_leader_finishes_the_deletion_and_answers_the_retry(self):
        self.done("trash", **WHOLE_SPACE, **self.ana)
        self.cluster.peer_delay = 0.02
        self.cluster.send("delete_trashed", channel=SPACE, id="once", **self.ana)
        self.cluster.until(lambda: self.most_reactions_removed)
        self.refused_for("sendo_apagado", "restore", channel=SPACE, **self.root)
        leader = self.cluster.leader
        self.assertTrue(self.settings.trash.is_deleting(FORUM))
        leader.kill()
        self.cluster.until(lambda: self.cluster.leader is not None)
        self.done("delete_trashed", channel=SPACE, id="once", **self.ana)
        self.assert_nothing_left_of(SPACE)
        self.assertIsNone(self.settings.get(declared.USAGE, "", "cota_itens ana"))
        self.cluster.start(leader)
        self.cluster.settle()
        self.assertEqual(len(self.cluster.digests()), 1)

    @on_three_servers
    def test_popular_post_goes_at_once_and_a_new_leader_removes_its_reactions_and_votes(self):
        self.patch(leftovers, "ROWS_AT_ONCE_MAX", 2)
        used = self.settings.get(declared.USAGE, "", "cota_itens caio")
        cursor = self.done("changes", **self.bia)["cursor"]
        self.cluster.peer_delay = 0.02
        for seq in 1, 2:
            self.done("delete", channel=FORUM, seq=seq, **self.ana)
        self.assertIn("erro", self.ask("vote", channel=FORUM, seq=2, options=[1], **self.ana))
        self.assertNotIn(EMOJIS[-1], str(self.done("history", channel=FORUM, **self.ana)))
        self.assertTrue(self.settings.by_subject(declared.VOTE))
        self.cluster.leader.kill()
        self.cluster.until(lambda: self.cluster.leader and not self.settings.get_all(declared.LEFTOVERS))
        self.assertFalse(any(map(self.settings.by_subject, (declared.REACTION, declared.VOTE))))
        self.assertEqual(self.most_reactions_removed, 2)
        refund = used - self.settings.get(declared.USAGE, "", "cota_itens caio")
        self.assertEqual(refund, len(EMOJIS) + 1)
        deliveries = self.done("changes", cursor=cursor, **self.bia)["deliveries"]
        self.assertEqual({one["event"] for each in deliveries for one in each["events"]}, {"edit"})

    def test_retention_divides_one_posts_reactions(self):
        self.done("set", setting="guardar_posts", value=1, channel=FORUM, **self.ana)
        self.cluster.until(lambda: self.settings.posts.purged_seq(FORUM) == 1)
        self.assertEqual(
            (len(self.settings.by_subject(declared.REACTION)), self.most_reactions_removed), (0, 2)
        )

    def test_delete_recent_divides_one_posts_reactions(self):
        while self.done("delete_recent", which="bia", **self.root).get("more"):
            pass
        self.assertNotIn("olhem", self.texts(channel=FORUM, **self.ana))
        self.assertEqual(
            (len(self.settings.by_subject(declared.REACTION)), self.most_reactions_removed), (0, 2)
        )

    def test_leader_finishes_the_deletion_of_an_abandoned_group(self):
        group = self.done("group", members=["bia", "caio"], **self.ana)["channel"]
        self.done("publish", channel=group, message="oi", **self.ana)
        for emoji in EMOJIS:
            self.done("react", channel=group, seq=1, emoji=emoji, **self.bia)
        for member in self.ana, self.bia, self.caio:
            self.done("set", setting="papel", channel=group, which=member["user"], **member)
        self.cluster.until(lambda: self.settings.channels.is_deleted(group))
        self.assertIn(self.most_reactions_removed, (1, 2))
