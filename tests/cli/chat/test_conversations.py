"""Tests threads, polls and group conversations in the terminal chat, against the real server logic."""

from bulletin.cli.chat.line_parser import complete
from bulletin.cli.chat.session import LOAD_SETTINGS_INTERVAL_SECONDS
from bulletin.core.board.model import StreamKind
from bulletin.core.operations.channels import ListMentions
from bulletin.core.wire.publications import ChangeNotice, Head, write, write_heads
from tests.cli.chat.unread_case import UnreadTestCase


class ConversationTests(UnreadTestCase):
    def setUp(self):
        super().setUp()
        self.caio = {"user": "caio", "token": self.board.account("caio")}
        self.begin()
        self.set_password()
        self.type("/create geral", seconds=0.5)

    def post(self, author, text, channel="geral", **fields):
        """Post as somebody else, announce it as the proxy does, and return whether the bell rang."""
        bells, seq = (
            self.screen.bells,
            self.board.do("publish", **author, channel=channel, message=text, **fields)["seq"],
        )
        self.sockets.publish(*write_heads([Head(StreamKind.CHANNEL, channel, seq)], 1, 0.0))
        self.pass_time(1.5)
        return self.screen.bells > bells

    def open_group(self):
        return self.board.do("group", **self.bia, members=["ana", "caio"])["channel"]

    def test_new_group_arrives_like_a_private_message_and_never_becomes_the_current_channel_by_itself(self):
        channel = self.open_group()
        self.assertTrue(self.post(self.bia, "oi", channel))
        self.assertRegex(self.lines[-1], "^@ana, bia, caio #1 ")
        self.type("/leave", seconds=11)
        self.assertEqual(self.session.prompt, "ana> ")
        self.stop_session()
        self.board.do("publish", **self.bia, channel=channel, message="depois")
        self.begin()
        self.pass_time(1)
        self.assertEqual((self.texts(), self.session.prompt), (["depois"], "ana> "))

    def test_bell_is_silent_on_a_quiet_day(self):
        for days, rings in (("1234567 UTC", False), ("off", True)):
            self.type(f"/quiet days {days}", seconds=1)
            self.assertEqual(self.post(self.bia, "@ana oi"), rings)

    def test_group_post_whose_announcement_was_lost_arrives_later(self):
        self.board.do("publish", **self.bia, channel=self.open_group(), message="oi")
        self.pass_time(LOAD_SETTINGS_INTERVAL_SECONDS + 1)
        self.assertEqual(self.texts(), ["oi"])

    def test_user_opens_lists_and_leaves_a_group(self):
        self.type("/group bia zeca", "segredo", "/poll Bolo? | sim | não", seconds=1)
        self.assertRegex(self.errors[0], "^zeca: ")
        self.assertEqual(self.board.texts(), [])
        for names in ("bia caio", "caio,\nBia", '"bia", "caio"'):
            self.type("/join geral", f"/group {names}", "oi", seconds=1)
        self.assertEqual(self.board.texts(self.open_group(), **self.bia), ["oi"] * 3)
        self.assertEqual(self.session.prompt, "ana@ana, bia, caio> ")
        self.type("/channels")
        self.assertIn("ana, bia, caio", self.lines[-1])
        self.type("/leave-group", "/leave-group", seconds=1)
        self.assertEqual(
            list(self.board.do("settings", **self.bia)["settings"]["grupos"].values()), [["bia", "caio"]]
        )
        self.assertEqual(self.board.settings.get("papel", "geral", "ana"), "dono")

    def test_no_two_conversations_have_the_same_prompt(self):
        dani = {"user": "dani", "token": self.board.account("dani")}
        for user in ("eva", "prof"):
            self.board.account(user)
        self.board.do("group", **self.bia, members=["ana", "eva"])
        prompts = []
        for line in (
            "/group bia eva",
            "/create ana, bia, eva",
            "/group bia caio dani eva",
            "/group bia caio dani eva prof",
            "/group bia caio dani eva",
        ):
            self.type(line, seconds=1)
            prompts.append(self.session.prompt)
        self.assertNotEqual(prompts[0], prompts[1])
        self.assertEqual(["prof" in each for each in prompts[3:]], [True, False])
        other = self.board.do("group", **dani, members=["ana", "bia", "eva"])["channel"]
        self.board.do("set", **dani, setting="papel", channel=other, which="dani", value=None)
        self.type("/channels", f"/join {other}", seconds=1)
        self.assertIn(other, self.session.prompt)

    def test_vote_takes_several_texts(self):
        self.type("/poll --multiple Quando? | sexta | sábado | outro dia", seconds=1)
        for choices, counts in (
            ("sexta sábado", [1, 1, 0]),
            ("outro dia", [0, 0, 1]),
            ('sexta "outro dia"', [1, 0, 1]),
        ):
            self.type(f"/vote #1 {choices}", seconds=1)
            self.assertEqual(self.board.posts()[0]["enquete"]["contagens"], counts)

    def test_long_option_does_not_pass_for_a_post(self):
        self.screen.width = 80
        self.type(f"/poll Quando? | sexta | {'palavra ' * 25}", seconds=1)
        lines = [line for line in self.lines if "palavra" in line]
        self.assertGreater(len(lines), 1)
        self.assertTrue(all(line.startswith("    ") and len(line) <= 80 for line in lines))

    def test_every_name_of_a_list_is_completed(self):
        self.type("/member bia caio")
        self.assertEqual(len(self.board.settings.get_all("papel", "geral")), 3)
        for line in ("/group ca", "/group bia ca", '/member "ana maria", ca'):
            (completion,) = complete(line, self.session.board.names, self.session.show.language)
            self.assertEqual((completion.text, completion.start), ("caio ", -2))

    def test_replies_ring_while_their_thread_is_followed(self):
        self.assertFalse(self.post(self.bia, "pergunta"))
        self.assertFalse(self.post(self.caio, "a", reply=1))
        self.type("/reply #1 b", seconds=1)
        self.assertTrue(self.post(self.caio, "c", reply=2))
        self.type("/unfollow #2")
        self.assertFalse(self.post(self.caio, "d", reply=3))
        self.type("/follow #1")
        self.assertTrue(self.post(self.caio, "e", reply=1))

    def test_replies_for_others_cost_few_requests_and_ones_own_still_rings(self):
        self.post(self.bia, "pergunta")
        self.type("minha pergunta", seconds=1)
        for _ in range(20):
            self.post(self.caio, "para bia", reply=1)
        self.assertLess(sum(isinstance(each.request, ListMentions) for each in self.board.seen), 10)
        self.post(self.caio, "para ana", reply=2)
        self.pass_time(8)
        self.assertEqual(self.screen.bells, 1)

    def test_resolved_thread_is_shown_again_and_is_not_open(self):
        self.post(self.bia, "um")
        self.post(self.bia, "dois")
        self.type("/threaded", "/resolve #1")
        for _ in range(2):
            self.sockets.publish(write(ChangeNotice((Head(StreamKind.CHANNEL, "geral", 1),), 1, 0.0)))
            self.pass_time(0.2)
        self.type("/threads open", "/reopen #1", "/threads open")
        self.assertEqual((self.texts(), self.errors), (["um", "dois", "um", "dois", "um", "dois"], []))

    def test_poll_that_was_typed_offline_is_posted_by_the_next_session(self):
        self.set_connected(False)
        self.type("/poll --multiple Que dia? | sexta | sábado")
        self.crash()
        self.begin()
        self.pass_time(1)
        self.type(
            "/join geral",
            "/vote #1 1 2",
            '/poll "Que hora?" 9 "10 e meia"',
            "/poll Que dia? sexta",
            seconds=1,
        )
        first, second = (post["enquete"] for post in self.board.posts())
        self.assertEqual((first["contagens"], second["opcoes"]), ([1, 1], ["9", "10 e meia"]))
        self.assertEqual(self.unsent_texts, ["Que dia? sexta"])

    def test_session_does_not_undo_a_mark_as_unread(self):
        for text in "abc":
            self.post(self.bia, text)
        self.type("/unread #2", "/status", seconds=11)
        self.assertEqual(self.position("geral"), 1)
        self.type("/read all")
        self.assertEqual(self.position("geral"), 3)


class AnonymousAskerTests(UnreadTestCase):
    """While her chat is open, ``ana`` asks #1 on another device. #2 is a poll in that thread, and #3 is not."""

    def setUp(self):
        super().setUp()
        teacher = self.bia | {"channel": "geral"}
        self.board.do("channel", **teacher, threads=True)
        self.board.do("set", **teacher, setting="anonimas", value=True)
        self.begin()
        self.set_password()
        self.type("/join geral", seconds=1)
        self.ana = {"token": self.board.account("ana", "segredos"), "channel": "geral"}
        self.board.do("ask_anonymously", **self.ana, message="Como?")
        for reply in 1, 0:
            self.board.do("poll", **teacher, question="Qual?", options=["a", "b"], reply=reply)

    def posts_with_her_name(self):
        return [post["seq"] for post in self.board.posts() if "'ana'" in repr(post)]

    def test_no_action_in_her_thread_shows_her_name(self):
        for line in "/react 1 👍", "/react 2 👍", "/vote 2 1", "/reply 2 Obrigada":
            self.type(line, seconds=1)
        self.assertEqual(sum("anonymously" in error for error in self.errors), 4)
        self.type("/edit #1 Por quê?", "/resolve 1", "/reopen 1", "/follow 1", "/delete #1", seconds=1)
        self.assertTrue(self.board.posts()[0]["deleted"])
        self.type("/react 2 👍", seconds=1)
        self.assertEqual(self.posts_with_her_name(), [])

    def test_she_can_take_her_name_back_and_act_in_other_threads(self):
        self.board.do("react", **self.ana, seq=1, emoji="👍")
        self.board.do("vote", **self.ana, seq=2, options=[1])
        self.type("/react 1 👍", "/vote 2 -", "/react 3 👍", "/vote 3 1", seconds=1)
        self.assertEqual((self.posts_with_her_name(), self.errors), ([3], []))
