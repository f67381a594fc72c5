"""Handles, such as ``@oncall``: who changes and sees them, and whom their mentions reach."""

from unittest import mock

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.attention import FOR_USER, NOTIFIES
from bulletin.core.errors import Reason
from bulletin.core.levels import SERVED_LEVEL
from tests.core.server.access.joining_case import HERE, JoiningCase
from tests.generated.board import CheckedBoard, Request
from tests.generated.script import founding

HOOK_KEY = "bib_" + "k" * 32


class HandleCase(JoiningCase):
    """``ana`` and ``caio`` are on call. Neither has joined "project"."""

    def setUp(self):
        super().setUp()
        self.put("root", "ana", "caio")

    def put(self, sender, *people, name="oncall"):
        self.do(sender, "set_handle", name=name, members=list(people))

    def people(self, name="oncall"):
        return self.do("bia", "handle", name=name)["members"]

    def mentions(self, channel="project", reader="bia"):
        """Return those of the channel's last post."""
        return self.do(reader, "history", channel=channel)["messages"][-1].get("mencoes", [])

    def check(self, text, user="bia"):
        return self.do(user, "check_mentions", **HERE, text=text)

    def events(self, user, action):
        """Return the events that an action causes for a user."""
        cursor = self.do("bia", "changes")["cursor"]
        action()
        reply = self.done("changes", cursor=cursor, listeners=self.tokens[user], attention=True)
        return [event for each in reply["deliveries"] for event in each["events"]]

    def export(self, user):
        pages = [self.operate("user_data", which=user)]
        while cursor := pages[-1].get("cursor"):
            pages.append(self.operate("user_data", which=user, cursor=cursor))
        return pages

    def log(self):
        entries = self.do("root", "settings", log=True)["settings"]["registro"]
        return [(each["user"], each["ajuste"], each["valor"]) for each in entries if each["qual"] == "oncall"]


class ChangeTests(HandleCase):
    def test_members_and_their_bots_replace_the_people_with_one_audit_entry_each(self):
        self.add_bot("bia", "rota")
        self.put("bia", "bia", "root")
        self.put("rota", "caio", "caio")
        self.put("rota", "caio")
        self.assertEqual(self.people(), ["caio"])
        changes = [(user, "na_mencao_coletiva", True) for user in ("bia", "rota")]
        self.assertCountEqual(self.log(), [("root", "mencoes_coletivas", True), *changes])

    def test_only_administrators_create_and_delete(self):
        self.expect(Reason.NO_SUCH_HANDLE.word, "bia", "set_handle", name="design", members=["bia"])
        self.expect("sem_permissao", "bia", "set_handle", name="oncall", remove=True)
        self.do("root", "set_handle", name="oncall")
        self.assertEqual(self.people(), ["ana", "caio"])
        self.do("root", "set_handle", name="oncall", remove=True)
        self.expect(Reason.NO_SUCH_HANDLE.word, "bia", "handle", name="oncall")
        self.assertEqual(self.check("@oncall")["desconhecidos"], ["oncall"])
        self.do("root", "set_handle", name="oncall")
        self.assertEqual(self.people(), [])
        self.assertEqual(self.log(), [("root", "mencoes_coletivas", each) for each in (True, None, True)])

    def test_name_of_a_webhook_is_no_person_although_somebody_once_used_it(self):
        self.operate("set", setting="politica", value="aberto")
        self.done("login", user="alerts")
        self.operate("set", setting="politica", value="convite")
        self.do("bia", "create_webhook", **HERE, name="alerts", key=HOOK_KEY)
        self.expect("usuario_inexistente", "bia", "set_handle", name="oncall", members=["alerts"])

    def test_full_board_lets_people_swap_turns_but_adds_nothing(self):
        self.operate("set", setting="limite_itens", value=1)
        self.put("bia", "bia", "root")
        self.expect("ajustes_demais", "bia", "set_handle", name="oncall", members=["ana", "bia", "root"])
        self.expect("ajustes_demais", "root", "set_handle", name="design")

    def test_other_boards_leave_the_people_to_administrators(self):
        for setting, value, usual in (("finalidade", "escola", "equipe"), ("politica", "contas", "convite")):
            self.operate("set", setting=setting, value=value)
            self.expect("sem_permissao", "bia", "set_handle", name="oncall", members=["bia"])
            self.assertFalse(self.do("bia", "handle", name="oncall")["may_change"])
            self.put("root", "bia")
            self.operate("set", setting=setting, value=usual)
        self.assertTrue(self.do("bia", "handle", name="oncall")["may_change"])

    def test_name_is_one_lowercase_word_that_begins_nobodys_name(self):
        for name in ("OnCall", "on call", "@oncall", "a@b.c", "all", "here", "x" * 33, "qa-", "e\u0301"):
            self.expect(Reason.NOT_A_HANDLE.word, "root", "set_handle", name=name)
        self.do("bia", "set", setting="apelido", value="Design Lead")
        for name in ("caio", "design"):
            self.expect(Reason.HANDLE_HAS_NAMESAKE.word, "root", "set_handle", name=name)
        for name in ("des", "design-team", "plantão"):
            self.put("root", name=name)

    def test_unknown_or_removed_person_changes_nothing(self):
        self.do("root", "set", setting="banido", which="caio", value=True)
        self.assertEqual(self.people(), ["ana"])
        for user, code in (("nobody", "usuario_inexistente"), ("caio", "usuario_removido")):
            reply = self.send("bia", "set_handle", name="oncall", members=["bia", user])
            self.assertEqual(reply["erro"], code)
            self.assertIn(user, reply.values())
        self.do("root", "set", setting="banido", which="caio", value=None)
        self.assertEqual(self.people(), ["ana"])

    def test_export_names_a_persons_handles_and_erasure_removes_her_from_them(self):
        self.assertEqual(["oncall" in str(self.export(user)) for user in ("caio", "bia")], [True, False])
        while self.operate("erase_user", which="caio").get("more"):
            pass
        self.assertEqual(self.people(), ["ana"])
        self.expect("usuario_inexistente", "bia", "set_handle", name="oncall", members=["caio"])

    def test_limits(self):
        crowd = [f"u{number}" for number in range(101)]
        self.expect(Reason.HANDLE_TOO_LARGE.word, "root", "set_handle", name="oncall", members=crowd)
        for number in range(199):
            self.operate("set_handle", name=f"team{number}")
        self.expect(Reason.TOO_MANY_HANDLES.word, "root", "set_handle", name="another")
        self.put("root", "bia")


class ReachTests(HandleCase):
    def test_mention_counts_as_one_by_name_also_outside_the_channel(self):
        seq = self.say("@OnCall help")
        self.assertEqual(self.mentions(), ["ana", "caio"])
        self.assertEqual([self.unread(user) for user in ("ana", "root")], [(1, [seq]), (0, [])])
        states = self.do("ana", "unread", final=True, named=True)["conversations"]
        self.assertEqual([each["named"] for each in states if each["name"] == "project"], [[seq]])

    def test_mention_notifies_unless_the_channel_is_muted(self):
        def flags():
            events = self.events("ana", lambda: self.say("@oncall"))
            by_kind = {each["event"]: each["attention"] for each in events if "attention" in each}
            return by_kind.get("attention", by_kind["post"])

        self.assertEqual(flags(), FOR_USER | NOTIFIES)
        self.enter("ana")
        self.choose("ana", "nada")
        self.assertEqual(flags(), FOR_USER)

    def test_only_readers_of_the_channel_are_added(self):
        self.add("bia", "ana")
        self.change("bia", "privado")
        self.say("@oncall")
        self.assertEqual(self.mentions(), ["ana"])
        self.put("bia", "caio")
        report = self.check("@oncall")
        self.assertEqual((report["coletivas_vazias"], report["desconhecidos"]), (["oncall"], []))

    def test_removed_namesake_neither_blocks_a_handle_nor_causes_a_warning(self):
        """An import brings such accounts, for bots like "Support Bot" and for deactivated users."""
        self.do("root", "set", setting="banido", which="caio", value=True)
        self.do("root", "set_handle", name="caio", members=["ana"])
        report = self.check("@caio help")
        self.assertEqual((report["alcancados"], report["sem_acesso"]), (["ana"], []))

    def test_later_namesake_is_mentioned_too(self):
        self.do("root", "set", setting="apelido", value="oncall p99")
        self.say("@oncall p99 high")
        self.assertEqual(self.mentions(), ["ana", "caio", "root"])
        self.put("root", "ana")
        self.assertEqual(self.check("@oncall p99")["alcancados"], ["ana", "root"])

    def test_name_that_contains_a_handle_does_not_capture_it(self):
        self.do("root", "set", setting="apelido", value="bia @oncall")
        self.say("@bia @oncall disk full")
        self.assertEqual(self.mentions(), ["ana", "caio", "root"])

    def test_webhook_and_poll_reach_it(self):
        self.do("bia", "create_webhook", **HERE, name="alerts", key=HOOK_KEY)
        self.done("hook", **HERE, user="alerts", token=HOOK_KEY, message="@oncall disk full")
        self.assertEqual(self.mentions(), ["ana", "caio"])
        self.do("bia", "poll", **HERE, question="@oncall who?", options=["me", "you"])
        self.assertEqual(self.mentions(), ["ana", "caio"])

    def test_anonymous_author_stays_among_the_names(self):
        for setting in ("fios", "anonimas"):
            self.change("bia", setting)
        self.do("ana", "ask_anonymously", **HERE, message="@oncall is this normal?")
        self.assertEqual((self.mentions(), self.unread("ana")[1]), (["ana", "caio"], []))

    def test_edit_and_scheduled_post_use_the_list_of_their_time(self):
        seq = self.say("@oncall")
        self.do("bia", "schedule", **HERE, message="@oncall handover", at=self.provider.now() + 120)
        self.put("bia", "root")
        self.assertEqual(self.mentions(), ["ana", "caio"])
        self.do("bia", "edit", **HERE, seq=seq, message="@oncall!")
        self.assertEqual(self.mentions(), ["root"])
        self.put("bia", "caio")
        self.cluster.run(130)
        self.assertEqual(self.mentions(), ["caio"])

    def test_typed_names_come_first_within_a_posts_limit(self):
        with mock.patch("bulletin.core.board.access.reach.MENTIONS_MAX", 2):
            self.say("@oncall @root")
        self.assertEqual(self.mentions(), ["ana", "root"])


class GuestTests(HandleCase):
    def setUp(self):
        super().setUp()
        self.invite_guest("gil", "project")

    def test_guest_uses_a_handle_but_neither_sees_nor_changes_any(self):
        self.say("@oncall", "gil")
        self.assertEqual(self.mentions(), ["ana", "caio"])
        self.assertEqual(self.own("bia")["mencoes_coletivas"], {"oncall": True})
        self.assertNotIn("mencoes_coletivas", self.own("gil"))
        for name in ("oncall", "missing", "caio"):
            for operation in ("handle", "set_handle"):
                self.expect(Reason.NOT_FOR_GUESTS.word, "gil", operation, name=name)
        unnamed = self.ask("set_handle", token=self.tokens["gil"], name="caio")
        self.assertEqual(unnamed["motivo"], Reason.NOT_FOR_GUESTS.word)

    def test_only_members_get_an_event_with_a_new_handle(self):
        for user, name, is_told in ("bia", "design", True), ("gil", "merger", False):
            events = self.events(user, lambda name=name: self.put("root", name=name))
            self.assertEqual(name in str(events), is_told)

    def test_handle_without_readers_looks_like_any_unknown_word(self):
        self.change("bia", "privado", keep_guests=["gil"])
        for text in ("@oncall @missing", "@OnCall @ana", "@missing @oncall"):
            with_handle = self.check(text, "gil")
            self.do("root", "set_handle", name="oncall", remove=True)
            for field in ("alcancados", "sem_acesso", "desconhecidos", "coletivas_vazias"):
                self.assertEqual(with_handle.get(field), self.check(text, "gil").get(field), text)
            self.put("root", "ana", "caio")

    def test_guest_is_told_whom_a_handle_reaches_beside_one_that_is_hidden(self):
        self.put("root", name="merger")
        report = self.check("@oncall @merger", "gil")
        self.assertEqual((report["alcancados"], report["desconhecidos"]), (["ana", "caio"], ["merger"]))
        self.assertFalse(report.get("coletivas_vazias"))

    def test_guest_in_a_handle_is_reached_only_in_their_channels(self):
        self.put("bia", "gil")
        self.say("@oncall")
        self.say("@oncall", "ana", channel="salaries")
        self.assertEqual((self.mentions(), self.mentions("salaries")), (["gil"], []))


class HeldUpgradeTests(SynchronousTestCase):
    def test_handles_are_refused_and_hidden(self):
        board = CheckedBoard(level=SERVED_LEVEL)
        founding(board)
        for operation in "set_handle", "handle":
            [answer] = board.send(Request("root", operation, {"name": "oncall"}))
            self.assertEqual(answer.get("motivo"), Reason.UPGRADE_PENDING.word, answer)
        self.assertNotIn("mencoes_coletivas", board.do("root", "settings")["settings"])
