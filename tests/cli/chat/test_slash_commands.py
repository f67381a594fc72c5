"""Tests slash commands for passwords, edits, replies and moderation, and read positions and presence."""

import re
import unicodedata

from bulletin.cli.chat.presence import PRESENCE_TIMEOUT_SECONDS
from bulletin.cli.moderation import BAN_SECONDS
from bulletin.cli.output import format_time
from bulletin.core.board.model import StreamKind
from bulletin.core.board.settings import (
    ADMINISTRATOR,
    INVITE_ONLY,
    MUTED,
    POLICY,
    PRIVATE,
    READ_POSITION,
    ROLE,
    TOPIC,
)
from bulletin.core.client.reader import REVISION_PAUSE_SECONDS
from bulletin.core.errors import Code, Refusal
from bulletin.core.operations import basics as requests, settings
from bulletin.core.operations.basics import PRESENCE_INTERVAL_SECONDS
from bulletin.core.wire.publications import ChangeNotice, Head, Presence, write
from tests.support.core_backed_board import CoreBoard
from tests.support.fake_board import WALL_TIME
from tests.support.fake_terminal import SessionTestCase


class PasswordTests(SessionTestCase):
    def setUp(self):
        super().setUp()
        self.board = self.sockets.board = CoreBoard()

    def test_new_password_is_validated_and_its_token_logs_in_the_next_session(self):
        """The password needs eight characters, and must be typed twice."""
        self.begin()
        self.assertTrue(any("/password" in notice for notice in self.notices))
        self.type("/password")
        self.answer("segredo", "segredos", "other", "segredos", "segredos")
        self.assertEqual((self.board.has_password("ana", "segredos"), len(self.errors)), (True, 2))
        self.begin()
        self.assertEqual((self.screen.questions, self.errors), ([], []))
        (path,) = self.folder.glob("bulletin/token-*")
        self.assertEqual(path.stat().st_mode & 0o077, 0)

    def test_login_prompts_until_the_password_is_correct(self):
        self.board.account("ana", "segredo")
        self.begin()
        self.answer("wrong")
        self.assertEqual(len(self.errors), 1)
        self.answer("segredo")
        self.assertEqual(len(self.screen.questions), 2)
        self.board.write("geral", "um")
        self.type("/join geral", "oi", seconds=1)
        self.assertEqual(self.texts(), ["um", "oi"])

    def test_new_user_of_an_invite_only_board_needs_the_code_and_a_password(self):
        token = self.board.account("root")
        self.board.configure(ADMINISTRATOR, True, "root")
        for setting, value in (("convite", "abre-te sésamo"), (POLICY, INVITE_ONLY)):
            self.board.do("set", user="root", token=token, setting=setting, value=value)
        self.begin()
        self.answer("?", "wrong", "segredos", "segredos", "abre-te sésamo")
        self.assertEqual((self.board.has_password("ana", "segredos"), len(self.errors)), (True, 2))
        self.begin("bia")
        self.answer("?", "", "")
        self.assertEqual(self.status, 1)

    def test_invite_only_board_shows_members_and_strangers_the_same_after_a_failed_login(self):
        self.board.account("Vitória Conceição")
        self.board.configure(POLICY, INVITE_ONLY)
        transcripts = []
        for name in ("vitoria", "Vitória Conceição"):
            self.begin(name)
            self.answer("a guess", "")
            transcripts.append([line.replace(name, "") for line in (*self.errors, *self.screen.questions)])
        self.assertEqual(*transcripts)
        self.answer("a password")
        self.assertTrue(self.session.show.is_authenticated)

    def test_revoked_token_causes_a_password_prompt(self):
        self.begin()
        self.type("/password")
        self.answer("segredos", "segredos")
        self.board.account("ana", "segredos", new_password="another")
        self.begin()
        self.answer("another")
        self.assertIsNone(self.status)
        self.assertEqual(len(self.screen.questions), 1)

    def test_password_change_prompts_until_the_current_password_is_correct(self):
        """The prompt must repeat, or the user's second attempt would become a post."""
        self.begin()
        self.type("/password")
        self.answer("segredos", "segredos")
        self.type("/password")
        self.answer("wrong", "segredos", "outro segredo", "outro segredo")
        self.assertEqual(len(self.errors), 1)
        self.assertTrue(self.board.has_password("ana", "outro segredo"))
        self.type("/password")
        self.answer("")
        self.assertEqual((self.board.has_password("ana", "outro segredo"), len(self.errors)), (True, 2))
        self.type("/password")
        self.answer("outro segredo", "as maçãs", unicodedata.normalize("NFD", "as maçãs"))
        self.assertTrue(self.board.has_password("ana", "as maçãs"))

    def test_cancelled_password_change_keeps_the_user_logged_in(self):
        self.begin()
        self.type("/create geral", "/password")
        self.answer("segredos", "segredos")
        self.type("/password")
        self.answer("wrong", "")
        self.type("oi", seconds=1)
        self.assertEqual(self.texts(), ["oi"])


class AuthenticatedTestCase(SessionTestCase):
    """Starts a session in which ana has a password and a second device, and has joined her channel geral."""

    is_first_post_own = False

    def setUp(self):
        super().setUp()
        self.board = self.sockets.board = CoreBoard()
        self.ana = {"user": "ana", "token": self.board.account("ana", "segredos", device="celular")}
        self.board.do("login", user="bob")
        self.begin()
        self.answer("segredos")
        self.board.do("channel", **self.ana, channel="geral")
        self.board.write("geral", "um", **self.ana if self.is_first_post_own else {})
        self.type("/join geral")
        del self.lines[:]

    def inbox(self, user):
        return self.board.do("history", user=user)["messages"]


class DeviceTests(AuthenticatedTestCase):
    def test_another_device_can_be_listed_and_logged_out(self):
        self.type("/devices")
        self.assertEqual(len(self.lines), 3)  # includes the echoed command
        self.type("/logout celular")
        self.assertEqual(len(self.board.settings.logins.tokens("ana")), 1)
        self.assertNotIn("seq", self.board.ask("publish", **self.ana, channel="geral", message="oi"))

    def test_logout_makes_the_next_session_prompt_for_the_password(self):
        self.type("/logout")
        self.begin()
        self.answer("segredos")
        self.assertIsNone(self.status)


class EditAndDeleteTests(AuthenticatedTestCase):
    is_first_post_own = True

    def change_post(self, operation, seq, **data):
        """Change a post outside the session, and publish the change."""
        self.board.do(operation, channel="geral", seq=seq, **data)
        self.sockets.publish(write(ChangeNotice((Head(StreamKind.CHANNEL, "geral", seq),), 200, WALL_TIME)))
        self.pass_time(0.2)

    def test_delete_removes_the_last_message_or_a_numbered_one(self):
        self.type("ops", "/delete", seconds=1)
        self.assertTrue(self.board.posts()[1].get("deleted"))
        self.type("/delete 1", seconds=1)
        self.assertTrue(self.board.posts()[0].get("deleted"))
        self.assertEqual(self.errors, [])
        self.type("/apagar #9", "/delete", seconds=1)
        self.assertEqual(len(self.errors), 2)  # there is no #9, and the last message is already deleted

    def test_edit_applies_a_given_text_or_prefills_the_input_line(self):
        self.type("Bom dai", "/edit Bom dia", seconds=1)
        self.assertEqual(self.board.texts()[1], "Bom dia")
        self.type("/editar #1 2 vezes", "/edit", seconds=1)
        self.assertEqual(self.board.texts()[0], "2 vezes")
        self.assertEqual(self.screen.prefilled, ["/edit #2 Bom dia"])

    def test_ambiguous_edit_command_changes_nothing_and_suggests_two_unambiguous_commands(self):
        """In ``/edit 1 Nova hora``, the 1 may be the number of a post or the start of the new text."""
        self.type("dois", seconds=1)
        for line in (
            "/edit 1 Nova hora",
            "/editar 1 Nova hora",
            "/edit 1",
            "/edit 1: Nova hora",
            "/edit 1\nNova hora",
            "/edit 1 - Nova hora",
            "/edit # 1 Nova hora",
            "/edit nº 1, Nova hora",
        ):
            shown = len(self.errors)
            self.type(line, seconds=1)
            one, last = re.findall("/edit #.*", "\n".join(self.errors[shown:]))
            self.assertRegex(one, "^/edit #1( (- )?Nova hora)?$")
            self.assertIn(f"/edit #0 {line.split(maxsplit=1)[1].splitlines()[0]}", last)
        for name in ("geral", "GERAL", "ana"):
            shown = len(self.errors)
            self.type(f"/edit {name} 1 Nova hora", seconds=1)
            self.assertIn(f"/edit #0 {name} 1 Nova hora", "\n".join(self.errors[shown:]))
        self.assertEqual(self.board.texts(), ["um", "dois"])
        self.type("/edit #1 Nova hora", "/edit #0 1 Nova hora", seconds=1)
        self.assertEqual(self.board.texts(), ["Nova hora", "1 Nova hora"])
        for text in ("10h na sala 3", "1,5 kg"):
            self.type(f"/edit {text}", seconds=1)
            self.assertEqual(self.board.texts()[1], text)

    def test_edit_without_arguments_after_a_private_message_edits_that_message_and_no_channel_post(self):
        self.type("/msg bob 1 quilo", "/edit", seconds=1)
        (prefilled,) = self.screen.prefilled
        self.type(prefilled + " e meio", seconds=1)
        self.assertEqual(self.inbox("bob")[0]["message"], "1 quilo e meio")
        self.assertEqual(self.board.texts()[0], "um")
        self.type("/delete", seconds=1)
        self.assertTrue(self.inbox("bob")[0].get("deleted"))

    def test_delete_is_refused_while_the_last_message_is_unsent(self):
        """It must not fall back to the message before."""
        self.type("um", seconds=1)
        self.set_connected(False)
        self.type("dois", "/delete", seconds=6)
        self.set_connected(True)
        self.pass_time(6)
        self.assertFalse(any(post.get("deleted") for post in self.board.posts()))
        self.assertIn("/discard", self.errors[0])

    def test_edits_and_deletions_by_others_are_shown(self):
        bob = {"user": "bob", "token": self.board.account("bob")}
        self.sockets.publish(*self.board.write("geral", "dios", **bob))
        self.pass_time(0.2)
        del self.lines[:]
        self.change_post("edit", 2, **bob, message="dois")
        self.assertTrue(self.texts()[-1].startswith("dois "))
        self.change_post("delete", 2, **bob)
        self.pass_time(REVISION_PAUSE_SECONDS)
        self.assertNotIn("dois", self.texts()[-1])
        self.assertEqual(len(self.texts()), 2)

    def test_user_without_a_password_can_change_only_own_recent_messages(self):
        self.begin("bia")
        self.type("/join geral", "Bom dai", "/edit Bom dia", seconds=1)
        self.assertEqual((self.board.texts()[1], self.errors), ("Bom dia", []))
        self.type("/delete 1", seconds=1)
        self.assertIn("/password", self.errors[0])

    def test_revoked_login_is_reported_and_the_user_can_log_in_again(self):
        self.board.account("ana", "segredos", new_password="another")
        self.type("dois", seconds=1)
        self.assertIn("/password", self.errors[-1])
        self.type("/password")
        self.answer("another")
        self.type("três", seconds=1)
        self.assertEqual(self.texts(), ["três"])


class ReplyReactionAndFileTests(AuthenticatedTestCase):
    def test_reply_written_offline_is_sent_by_the_next_session(self):
        self.set_connected(False)
        self.type("/reply #1 Sim", "/responder 1 2 vezes", seconds=6)
        self.crash()
        self.begin()
        self.pass_time(1)
        self.assertEqual(
            [(post["responde"], post["message"]) for post in self.board.posts()[1:]],
            [(1, "Sim"), (1, "2 vezes")],
        )

    def test_repeating_a_reaction_removes_it(self):
        for reactions in ({"👍": ["ana"]}, None):
            self.type("/react 1 👍", seconds=1)
            self.assertEqual(self.board.posts()[0].get("reacoes"), reactions)
            self.assertEqual("👍" in self.lines[-1], bool(reactions))
        self.type("/react 1 :our_logo:", "/react 👍", seconds=1)
        self.assertEqual(len(self.errors), 2)

    def test_short_codes_become_emoji_outside_code_and_links(self):
        literal = "$(1):x:(2)$ `:x:` a[:100:] 1:100: https://a.example/:x:/b :our_logo:"
        self.type("/react 1 :+1:", f":thinking_face: {literal}", "/reply 1 :festa::tada:", seconds=1)
        first, *others = self.board.posts()
        self.assertEqual(first.get("reacoes"), {"👍": ["ana"]})
        self.assertEqual([post["message"] for post in others], [f"🤔 {literal}", "🎉🎉"])

    def test_file_is_posted_with_its_text_and_missing_files_are_reported(self):
        file = self.folder / "o plano.txt"
        file.write_text("Plano")
        self.type(f'/file "{file}" Leiam', f"/arquivo {file.parent}/nada", seconds=1)
        self.assertEqual(self.board.file_bytes, len("Plano"))
        self.assertEqual(self.board.texts()[1], "Leiam\no plano.txt")
        self.assertEqual(len(self.errors), 1)
        self.type("/download 1", seconds=1)  # a post without files
        self.assertEqual(len(self.errors), 2)

    def test_file_is_posted_with_a_description(self):
        (file := self.folder / "map.png").write_text("x")
        self.type(f"/describe {file} A map of the school", seconds=1)
        posted = self.board.do("history", channel="geral")["messages"][-1]
        self.assertEqual(posted["arquivos"][0]["descricao"], "A map of the school")

    def test_path_may_be_written_as_terminals_paste_a_dropped_file(self):
        for name, typed in (
            ("a b (1)\u202fPM", "{}/a\\ b\\ \\(1\\)\u202fPM"),
            ("d'a b", r"'{}/d'\''a b'"),
            ("d'a", "{}/d'a"),
        ):
            (self.folder / name).write_text("Plano")
            self.type(f"/file {typed.format(self.folder)} it's a\\b", seconds=1)
            self.assertEqual(self.board.texts()[-1], f"it's a\\b\n{name}")


class RecipientTests(AuthenticatedTestCase):
    def test_ambiguous_recipient_sends_nothing_and_shows_a_command_for_each_user(self):
        for user in ("bia", "Bia Maria"):
            self.board.do("login", user=user)
        self.type("/users", "/msg bia mAria chegou?", seconds=1)
        first, second = re.findall('/msg [@"].*', "\n".join(self.errors))
        for name in ("bia", "Bia Maria"):
            self.assertEqual(self.inbox(name), [])
        self.type(first, second, "/msg bia mariana chegou", seconds=1)
        texts = {name: [post["message"] for post in self.inbox(name)] for name in ("bia", "Bia Maria")}
        self.assertEqual(texts, {"bia": ["mAria chegou?", "mariana chegou"], "Bia Maria": ["chegou?"]})


class ModerationTests(AuthenticatedTestCase):
    def test_topic_can_be_set_and_cleared_and_is_shown_on_joining(self):
        self.type("/topic Prova na sexta", seconds=1)
        self.assertEqual(self.board.settings.get(TOPIC, "geral", ""), "Prova na sexta")
        self.assertIn("geral: Prova na sexta", self.lines)
        self.type("/leave", "/join geral", seconds=1)
        self.assertTrue(any("Prova na sexta" in line for line in self.notices))
        self.type("/topic -", seconds=1)
        self.assertIsNone(self.board.settings.get(TOPIC, "geral", ""))
        self.type("/topic " + "x" * 600, "/leave", "/topic", seconds=1)
        self.assertEqual(len(self.errors), 2)

    def test_mute_needs_an_existing_user_and_a_valid_duration(self):
        for user in ("bob", "Ana Maria"):
            self.board.do("login", user=user)
        self.type("/mute bob 30s", '/silenciar "ana maria" 2h', seconds=1)
        for user, seconds in (("bob", 30), ("Ana Maria", 7200)):
            until = self.board.settings.get(MUTED, "geral", user)
            self.assertApproximates(until, self.board.now.wall + seconds, 1)
        self.assertTrue(any("Ana Maria" in line for line in self.lines))
        self.type("/unban bob", seconds=1)
        self.assertIsNone(self.board.settings.get(MUTED, "geral", "bob"))
        self.type("/mute bbo 1m", "/mute bob never", "/mute bob", "/leave", "/private", seconds=1)
        self.assertEqual(len(self.errors), 4)
        self.assertIn("bob", self.errors[0])

    def test_muted_user_is_told_when_the_mute_ends_but_a_banned_user_gets_no_end_time(self):
        self.begin("bob")
        self.type("/join geral")
        for seconds, notice_count in ((7200, 1), (BAN_SECONDS, 0)):
            self.board.do("set", **self.ana, channel="geral", setting=MUTED, which="bob", value=seconds)
            until = self.board.settings.get(MUTED, "geral", "bob")
            self.type("oi", seconds=1)
            self.assertEqual(sum(format_time(until) in notice for notice in self.notices), notice_count)
        self.assertEqual(len(self.errors), 2)

    def test_commands_change_channel_privacy_and_roles(self):
        self.board.account("bob")
        self.type("/private", "/invite bob", seconds=1)
        self.assertEqual(self.board.settings.get(PRIVATE, "geral", ""), True)
        self.assertEqual(self.board.settings.get(ROLE, "geral", "bob"), "membro")
        self.board.do("channel", user="eva", token=self.board.account("eva"), channel="alheio", private=True)
        self.type("/channels", seconds=1)
        self.assertTrue(any("geral (private)" in line for line in self.lines[-2:]))
        self.assertNotIn("alheio", "".join(self.lines))
        self.type("/moderador bob", seconds=1)
        self.assertEqual(self.board.settings.get(ROLE, "geral", "bob"), "moderador")
        self.type("/remove bob", "/public --yes", seconds=1)
        self.assertIsNone(self.board.settings.get(ROLE, "geral", "bob"))
        self.assertIsNone(self.board.settings.get(PRIVATE, "geral", ""))


class ReadPositionTests(AuthenticatedTestCase):
    def positions(self):
        return self.board.do("settings", **self.ana)["settings"][READ_POSITION]

    def test_shown_posts_are_marked_read_after_the_next_input(self):
        self.board.do("message", user="bob", dst="ana", message="psst")
        self.sockets.publish(*self.board.take_publications())
        self.publish("geral", "dois")
        self.pass_time(30)
        self.assertNotIn("bob", self.positions())
        self.type("/status", seconds=11)
        self.assertEqual(self.positions(), {"geral": 2, "bob": 1})

    def test_posts_that_arrive_after_the_user_last_typed_are_shown_again_in_the_next_session(self):
        self.type("oi", seconds=11)
        self.publish("geral", "três")
        self.pass_time(11)
        self.begin()
        self.assertEqual(self.texts(), ["três"])
        self.type("/status", seconds=11)
        self.begin()
        self.assertEqual(self.texts(), [])

    def test_new_device_shows_all_unread_posts_and_at_least_the_last_ten(self):
        self.board.do("set", **self.ana, setting=READ_POSITION, which="geral", value=1)
        self.board.write("avisos", *(f"{number}" for number in range(40)))
        self.board.do("set", **self.ana, setting=READ_POSITION, which="avisos", value=10)
        self.begin()
        self.type("/join avisos", seconds=1)
        self.assertEqual(self.texts(), [f"{number}" for number in range(10, 40)])
        self.type("/leave")
        self.board.write("novo", *(f"{number}" for number in range(40)))
        self.board.do("set", **self.ana, setting=READ_POSITION, which="novo", value=38)
        self.begin()
        self.type("/join novo", seconds=1)
        self.assertEqual(self.texts(), [f"{number}" for number in range(30, 40)])

    def test_session_works_although_settings_and_presence_are_refused(self):
        optional = settings.ShowSettings | settings.SetSetting | requests.Present
        self.board.refuses = lambda request: isinstance(request, optional) and Refusal(Code.FORBIDDEN)
        self.begin("bia")
        self.type("/join geral", "oi", seconds=30)
        self.assertEqual((self.texts(), self.errors), (["um", "oi"], []))


class PresenceAndDisplayTests(SessionTestCase):
    def setUp(self):
        super().setUp()
        self.board.write("geral", "um")

    def sent_heartbeats(self):
        return [one.request.user for one in self.board.seen if isinstance(one.request, requests.Present)]

    def publish_heartbeats(self, *users):
        self.sockets.publish(*(write(Presence(user, 9, WALL_TIME)) for user in users))

    def test_who_command_lists_users_who_are_online_and_users_who_posted_recently(self):
        self.begin()
        self.pass_time(2 * PRESENCE_INTERVAL_SECONDS + 1)
        self.assertEqual(self.sent_heartbeats(), ["ana"] * 3)
        self.publish_heartbeats("bia", "Caio")
        self.type("/who")
        self.assertTrue(any("ana, bia, Caio" in line for line in self.lines))
        self.pass_time(PRESENCE_TIMEOUT_SECONDS - 5)
        self.publish_heartbeats("bia")
        self.pass_time(10)
        self.type("/who")
        self.assertTrue(any(line.endswith("ana, bia") for line in self.lines))
        self.type("/join geral", "/quem", seconds=1)
        self.assertTrue(any(line.startswith("bob ") for line in self.lines))  # a recent author

    def test_session_sends_one_extra_presence_heartbeat_when_another_user_comes_online(self):
        self.begin()
        self.pass_time(5)
        for _ in range(2):
            self.publish_heartbeats("bia")
            self.pass_time(1)
            self.assertEqual(len(self.sent_heartbeats()), 2)

    def test_only_a_newly_arrived_mention_rings_the_bell(self):
        self.board.write("geral", "@ana?")
        self.begin()
        self.type("/join geral")
        self.assertEqual(self.screen.bells, 0)
        self.publish("geral", "ana", "oi @Ana!")
        self.assertEqual(self.screen.bells, 1)

    def test_ignored_user_stays_hidden_across_sessions_until_the_ignore_command_is_repeated(self):
        self.board.users.append("bob")
        self.begin()
        self.type("/join geral", "/ignore bob", seconds=1)
        self.publish("geral", "@ana!")
        self.begin()
        self.publish("geral", "@ana!!")
        self.assertEqual((self.texts(), self.screen.bells), ([], 0))
        self.type("/ignore", "/ignorar bob", seconds=1)
        self.assertTrue(any(line.endswith("bob") for line in self.lines))
        self.publish("geral", "oi")
        self.assertEqual(self.texts(), ["oi"])

    def test_search_shows_matching_posts_or_a_notice(self):
        self.board = self.sockets.board = CoreBoard()
        self.board.write("geral", "prova na sexta", "nada", "prova adiada")
        self.begin()
        self.type("/search prova", seconds=1)
        self.assertEqual(self.texts(), ["prova na sexta", "prova adiada"])
        before = len(self.notices)
        self.type("/buscar xyz", seconds=1)
        self.assertEqual(len(self.notices), before + 1)
        self.type("/search -adiada prova", seconds=1)
        self.assertEqual(self.texts()[2:], ["prova na sexta"])

    def test_lamport_clocks_are_shown_on_request_and_always_to_scripts(self):
        self.begin()
        self.type("/join geral")
        self.assertNotIn(" L101 ", self.lines[-1])
        self.type("/clocks", "/history", seconds=1)
        self.assertIn(" L101 ", self.lines[-1])
        self.run_script("/join geral")
        self.assertIn(" L101 ", self.output.lines[0])
