"""A guest can't widen what they see, and loses a public channel that becomes private."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.errors import Reason
from bulletin.core.levels import SERVED_LEVEL
from tests.core.server.access.guest_case import JOIN_KEY, MEMBER_KEY, GuestCase
from tests.generated.board import OPERATOR, PASSWORD, CheckedBoard, Request

BOT_KEY, HOOK_KEY = "bib_" + "b" * 32, "bib_" + "h" * 32


class WideningTests(GuestCase):
    def setUp(self):
        super().setUp()
        self.do("ana", "channel", channel="notes", private=True)
        self.sign_up("eva", JOIN_KEY)

    def people_seen_by(self, user):
        return set(self.do(user, "users")["users"])

    def test_guest_and_her_bot_cannot_make_their_private_channel_public(self):
        self.do("ana", "add_bot", name="robo", key=BOT_KEY)
        self.tokens["robo"] = BOT_KEY
        self.do("ana", "set", setting="papel", channel="notes", which="robo", value="dono")
        self.do("root", "set", setting="removido", channel="salaries", value=True)
        self.mark("ana")
        for user in "ana", "robo":
            self.expect("visitante_abre_canal", user, "set", setting="privado", channel="notes", value=False)
            self.expect("visitante_abre_canal", user, "preview_change", channel="notes", private=False)
        self.assertNotIn("bia", self.people_seen_by("ana"))
        self.do("root", "set", setting="privado", channel="notes", value=False)
        self.assertIn("bia", self.people_seen_by("ana"))

    def test_guest_restores_a_private_channel_but_no_public_one(self):
        for channel in "notes", "salaries":
            self.do("ana", "set", setting="papel", channel=channel, which="eva", value="dono")
            self.do("ana", "trash", channel=channel)
        listed = self.do("eva", "list_trash")["items"]
        self.assertEqual([each["name"] for each in listed if each.get("may_restore")], ["notes"])
        self.assertEqual(
            [each["may_restore"] for each in self.do("ana", "list_trash")["items"]], [True, True]
        )
        self.do("eva", "restore", channel="notes")
        self.expect("visitante_abre_canal", "eva", "restore", channel="salaries")
        self.assertNotIn("bia", self.people_seen_by("eva"))
        self.do("ana", "restore", channel="salaries")

    def test_guest_moves_no_channel_into_a_space(self):
        self.do("ana", "set", setting="papel", channel="notes", which="eva", value="dono")
        self.do("ana", "set_roles", space="course", owners=["eva"])
        self.expect(
            Reason.NOT_FOR_GUESTS.word, "eva", "set", setting="espaco", channel="notes", value="course"
        )

    def test_guest_cannot_find_a_space_by_leaving_it(self):
        self.do("ana", "create_space", space="merger")
        for name in "merger", "notes":
            self.expect("sem_permissao", "eva", "set_roles", space=name, remove=["eva"])

    def test_only_its_own_guests_are_told_that_a_channel_is_in_the_trash(self):
        self.do("ana", "set", setting="papel", channel="notes", which="eva", value="membro")
        for channel in "notes", "salaries":
            self.do("ana", "trash", channel=channel)
        self.expect("na_lixeira", "eva", "history", channel="notes")
        self.expect("sem_permissao", "eva", "history", channel="salaries")

    def test_guessed_name_reveals_no_bot_webhook_or_display_name(self):
        self.do("bia", "set", setting="apelido", value="Beatriz")
        self.do("bia", "add_bot", name="robo", key=BOT_KEY)
        self.do("ana", "set_roles", space="course", owners=["bia", "eva"])
        self.do("bia", "create_webhook", channel="course", name="deploys", key=HOOK_KEY)
        self.do("bia", "set_roles", space="course", remove=["bia"])
        for setting in "bloqueado", "conversa_silenciada", "conversa_favorita":
            self.do("eva", "set", setting=setting, which="bia", value=True)
        self.do("eva", "set", setting="lido", which="bia", value=1)
        self.do("eva", "set", setting="silenciado", channel="course", which="bia", value=60)
        replies = [
            *(self.do("eva", each) for each in ("settings", "partners", "unread", "home", "people")),
            self.do("eva", "settings", channel="course"),
            self.do("eva", "find_people", near=True),
            self.do("eva", "preview_removal", channel="course", members=["bia"]),
            self.ask("settings", user="bia", token=self.tokens["eva"]),
        ]
        self.assertEqual([word for word in ("robo'", "deploys", "Beatriz") if word in str(replies)], [])
        self.assertEqual(replies[0]["settings"]["autores_bloqueados"], ["bia"])

    def test_block_still_covers_the_bots_that_a_guest_sees(self):
        for bot, key in ("robo", BOT_KEY), ("unseen", HOOK_KEY):
            self.do("ana", "add_bot", name=bot, key=key)
        self.do("ana", "set_roles", space="course", members=["robo"])
        self.do("eva", "set", setting="bloqueado", which="ana", value=True)
        self.assertEqual(self.do("eva", "settings")["settings"]["autores_bloqueados"], ["ana", "robo"])


class ClosingTests(GuestCase):
    """The public channel "project" has the member ``ana``, and the guests ``eva`` and ``gil`` with a bot each."""

    def setUp(self):
        super().setUp()
        self.do("root", "create_link", kind="invite", key=MEMBER_KEY)
        for guest, key in ("eva", BOT_KEY), ("gil", HOOK_KEY):
            self.sign_up(guest, MEMBER_KEY)
            self.do(guest, "add_bot", name=f"{guest}-bot", key=key)
            self.do("bia", "set_roles", space="project", members=["ana", guest, f"{guest}-bot"])
            self.mark(guest)

    def close(self, user="bia", **fields):
        self.do(user, "set", setting="privado", channel="project", value=True, **fields)

    def roster(self, user="bia"):
        return set(self.do(user, "settings", channel="project")["settings"]["papel"])

    def test_guests_and_their_bots_lose_the_channel_and_the_audit_log_names_them(self):
        preview = self.do("bia", "preview_change", channel="project", private=True)
        self.assertEqual(preview["dropped_guests"], ["eva", "gil"])
        self.close()
        self.assertEqual(self.roster(), {"ana", "bia"})
        self.expect("sem_permissao", "eva", "history", channel="project")
        entries = self.do("root", "settings", log=True)["settings"]["registro"][-3:]
        self.assertEqual(
            {(each["user"], each["ajuste"], each["qual"], each["valor"]) for each in entries},
            {("bia", "privado", "", True), ("bia", "papel", "eva", None), ("bia", "papel", "gil", None)},
        )

    def test_named_guest_stays_with_her_bot_also_when_the_change_is_repeated(self):
        self.close(keep_guests=["eva"])
        self.close()
        self.assertEqual(self.roster(), {"ana", "bia", "eva", "eva-bot"})
        self.assertEqual(
            self.do("bia", "preview_change", channel="project", private=True)["dropped_guests"], []
        )

    def test_mistyped_name_changes_nothing(self):
        change = {"setting": "privado", "channel": "project", "value": True}
        self.expect("visitante_fora_do_canal", "bia", "set", keep_guests=["eva", "gill"], **change)
        self.assertIn("gil", self.roster())
        self.assertFalse(self.do("bia", "settings", channel="project")["settings"]["privado"])

    def test_guest_who_closes_the_channel_stays(self):
        self.do("bia", "set", setting="papel", channel="project", which="eva", value="dono")
        self.assertEqual(
            self.do("eva", "preview_change", channel="project", private=True)["dropped_guests"], ["gil"]
        )
        self.close("eva")
        self.assertEqual(self.roster(), {"ana", "bia", "eva", "eva-bot"})

    def test_confirming_that_a_channel_is_public_drops_no_guest(self):
        before = self.roster()
        self.do("bia", "set", setting="privado", channel="project", value=False)
        self.assertEqual(self.roster(), before)

    def test_trash_drops_no_guest(self):
        before = self.roster()
        for operation in "trash", "restore":
            self.do("bia", operation, channel="project")
        self.assertEqual(self.roster(), before)

    def test_opening_names_the_guests_who_will_see_every_member(self):
        self.close(keep_guests=["gil"])
        preview = self.do("bia", "preview_change", channel="project", private=False)
        self.assertEqual((preview["exposed_to_guests"], preview["publishes"]), (["gil"], False))


class HeldUpgradeTests(SynchronousTestCase):
    def test_rules_of_the_last_release_stay_and_keeping_guests_is_refused(self):
        board = CheckedBoard(level=SERVED_LEVEL)
        board.do(OPERATOR, "create_link", kind="setup", key=MEMBER_KEY)
        board.do("root", "setup", key=MEMBER_KEY, password=PASSWORD, board_name="Lab", policy="convite")
        board.do("root", "create_link", kind="invite", key=JOIN_KEY, guest=True, channels=["geral"])
        board.do("eva", "login", password=PASSWORD, invite=JOIN_KEY)
        change = {"setting": "privado", "channel": "geral", "value": True}
        [reply] = board.send(Request("root", "set", change | {"keep_guests": ["eva"]}))
        self.assertEqual(reply["motivo"], "atualizacao_pendente")
        board.do("root", "set", **change)
        board.do("eva", "history", channel="geral")
        board.do("root", "set", setting="papel", channel="geral", which="eva", value="dono")
        board.do("eva", "set", **change | {"value": False})
