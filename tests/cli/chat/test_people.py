"""Passwords, changed posts, moderation, presence and what was read: what a session does with them."""

import re
import unicodedata

import attrs

from bulletin.cli.chat.reading import GONE
from bulletin.cli.moderation import FOR_EVER
from bulletin.cli.output import moment
from bulletin.core.board.outcome import StreamKind
from bulletin.core.board.settings import MUTED, PRIVATE, READ, ROLE, TOKEN, TOPIC
from bulletin.core.client.streams import Stream
from bulletin.core.errors import Code, Refusal
from bulletin.core.wire import requests
from bulletin.core.wire.publications import Changes, Head, Presence, write, write_post
from bulletin.core.wire.requests import PRESENT_SECONDS
from tests.support.fake_board import WALL
from tests.support.fake_terminal import SessionTestCase

GERAL = Stream(StreamKind.CHANNEL, "geral")
ANA = Stream(StreamKind.INBOX, "ana")


class Passwords(SessionTestCase):
    def test_choosing_one(self):
        """Asked for twice, with eight characters; the next session needs none, for it has the token."""
        self.begin()
        self.assertTrue(any("/password" in notice for notice in self.notices))
        self.type("/password")
        self.answer("segredo", "segredos", "other", "segredos", "segredos")
        self.assertEqual((self.board.passwords, len(self.errors)), ({"ana": "segredos"}, 2))
        self.begin()
        self.assertEqual((self.screen.questions, self.errors), ([], []))
        (path,) = self.folder.glob("bulletin/token-*")
        self.assertEqual(path.stat().st_mode & 0o077, 0)

    def test_a_name_that_has_one(self):
        """Asked for until it is right; nothing else can be done before."""
        self.board.users.append("ana")
        self.board.passwords["ana"] = "segredo"
        self.begin()
        self.answer("wrong")
        self.assertEqual(len(self.errors), 1)
        self.answer("segredo")
        self.assertEqual(len(self.screen.questions), 2)
        self.board.write("geral", "um")
        self.type("/join geral", "oi", seconds=1)
        self.assertEqual(self.texts(), ["um", "oi"])

    def test_a_board_for_the_invited(self):
        """Somebody new needs the code, and then chooses a password."""
        self.board.invite = "abre"
        self.begin()
        self.answer("?", "wrong", "segredos", "segredos", "abre")
        self.assertEqual((self.board.passwords, len(self.errors)), ({"ana": "segredos"}, 2))
        self.begin("bia")
        self.answer("?", "")
        self.assertEqual(self.status, 1)

    def test_a_token_that_has_ended(self):
        """The password is asked for again."""
        self.begin()
        self.type("/password")
        self.answer("segredos", "segredos")
        self.board.passwords["ana"] = "another"
        self.begin()
        self.answer("another")
        self.assertIsNone(self.status)
        self.assertEqual(len(self.screen.questions), 1)

    def test_another_one(self):
        """The present one is asked for first, until it is right: a second try must not become a post."""
        self.begin()
        self.type("/password")
        self.answer("segredos", "segredos")
        self.type("/password")
        self.answer("wrong", "segredos", "outro segredo", "outro segredo")
        self.assertEqual(len(self.errors), 1)
        self.assertEqual(self.board.passwords, {"ana": "outro segredo"})
        self.type("/password")
        self.answer("")
        self.assertEqual((self.board.passwords, len(self.errors)), ({"ana": "outro segredo"}, 2))
        self.type("/password")
        self.answer("outro segredo", "as maçãs", unicodedata.normalize("NFD", "as maçãs"))
        self.assertEqual(self.board.passwords, {"ana": "as maçãs"})

    def test_a_change_that_is_given_up(self):
        """A wrong password doesn't log out who is logged in."""
        self.begin()
        self.type("/create geral", "/password")
        self.answer("segredos", "segredos")
        self.type("/password")
        self.answer("wrong", "")
        self.type("oi", seconds=1)
        self.assertEqual(self.texts(), ["oi"])


class WithAPassword(SessionTestCase):
    """ana has one, and is in geral."""

    def setUp(self):
        super().setUp()
        self.board.write("geral", "um")
        self.begin()
        self.type("/password")
        self.answer("segredos", "segredos")
        self.type("/join geral")
        del self.lines[:]


class Devices(WithAPassword):
    def setUp(self):
        super().setUp()
        for id_, name in (("aa11", "casa"), ("bb22", "celular")):
            device = {"aparelho": name, "desde": WALL, "ate": WALL + 1e6, "este": name == "casa"}
            self.board.settings[TOKEN, "ana", id_] = device

    def test_a_lost_one(self):
        """The same commands as in a shell."""
        self.type("/devices")
        self.assertEqual(len(self.lines), 3)  # the echo of the command, too
        self.type("/logout celular")
        self.assertIsNone(self.board.settings[TOKEN, "ana", "bb22"])

    def test_this_one(self):
        """The next session asks for the password."""
        self.type("/logout")
        self.begin()
        self.answer("segredos")
        self.assertIsNone(self.status)


class Amending(WithAPassword):
    def changed(self, seq, **changes):
        """Somebody else has changed a post, and the board says so."""
        posts = self.board.posts[GERAL]
        posts[seq - 1] = attrs.evolve(posts[seq - 1], **changes)
        self.sockets.publish(write(Changes((Head(StreamKind.CHANNEL, "geral", seq),), 200, WALL)))
        self.pass_time(0.2)

    def test_delete(self):
        """One's last message, or another one by its number."""
        self.type("ops", "/delete", seconds=1)
        self.assertTrue(self.board.posts[GERAL][1].deleted)
        self.type("/delete 1", seconds=1)
        self.assertTrue(self.board.posts[GERAL][0].deleted)
        self.assertEqual(self.errors, [])
        self.type("/apagar #1", "/delete", seconds=1)
        self.assertEqual(len(self.errors), 2)  # it is gone, and there is none left

    def test_edit(self):
        """At once with a text, else in the line."""
        self.type("Bom dai", "/edit Bom dia", seconds=1)
        self.assertEqual(self.board.posts[GERAL][1].message, "Bom dia")
        self.type("/editar #1 2 vezes", "/edit", seconds=1)
        self.assertEqual(self.board.posts[GERAL][0].message, "2 vezes")
        self.assertEqual(self.screen.offered, ["/edit #2 Bom dia"])

    def test_edit_with_a_doubtful_number(self):
        """A number may mean a post or begin the text: nothing changes, and both spellings are shown."""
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
        self.assertEqual([post.message for post in self.board.posts[GERAL]], ["um", "dois"])
        self.type("/edit #1 Nova hora", "/edit #0 1 Nova hora", seconds=1)
        self.assertEqual([post.message for post in self.board.posts[GERAL]], ["Nova hora", "1 Nova hora"])
        for text in ("10h na sala 3", "1,5 kg"):
            self.type(f"/edit {text}", seconds=1)
            self.assertEqual(self.board.posts[GERAL][1].message, text)

    def test_edit_a_private_message_with_a_number(self):
        """It is offered in a form that changes it, and nothing in the channel."""
        self.type("/msg bob 1 quilo", "/edit", seconds=1)
        (offered,) = self.screen.offered
        self.type(offered + " e meio", seconds=1)
        self.assertEqual(self.board.posts[Stream(StreamKind.INBOX, "bob")][0].message, "1 quilo e meio")
        self.assertEqual(self.board.posts[GERAL][0].message, "um")
        self.type("/delete", seconds=1)
        self.assertTrue(self.board.posts[Stream(StreamKind.INBOX, "bob")][0].deleted)

    def test_before_it_is_sent(self):
        """The message before the last one isn't meant."""
        self.type("um", seconds=1)
        self.link(False)
        self.type("dois", "/delete", seconds=6)
        self.link(True)
        self.pass_time(6)
        self.assertFalse(any(post.deleted for post in self.board.posts[GERAL]))
        self.assertIn("/discard", self.errors[0])

    def test_others_see_it(self):
        """Whoever has read the post is shown what became of it."""
        self.changed(1, message="dois", edited=WALL)
        self.assertTrue(self.texts()[-1].startswith("dois "))
        self.changed(1, deleted=True)
        self.assertNotIn("dois", self.texts()[-1])
        self.assertEqual(len(self.texts()), 2)

    def test_without_a_password(self):
        """One's own messages of this terminal, for a while; for others, the refusal says how to get one."""
        self.begin("bia")
        self.type("/join geral", "Bom dai", "/edit Bom dia", seconds=1)
        self.assertEqual((self.board.posts[GERAL][1].message, self.errors), ("Bom dia", []))
        self.type("/delete 1", seconds=1)
        self.assertIn("/password", self.errors[0])

    def test_a_login_that_has_ended(self):
        """The session says so, and goes on after another one."""
        self.board.passwords["ana"] = "another"
        self.type("dois", seconds=1)
        self.assertIn("/password", self.errors[-1])
        self.type("/password")
        self.answer("another")
        self.type("três", seconds=1)
        self.assertEqual(self.texts(), ["três"])


class Answering(WithAPassword):
    def test_reply(self):
        """It waits for the board, as other messages do."""
        self.link(False)
        self.type("/reply #1 Sim", "/responder 1 2 vezes", seconds=6)
        self.crash()
        self.begin()
        self.pass_time(1)
        self.assertEqual(
            [(post.reply, post.message) for post in self.board.posts[GERAL][1:]], [(1, "Sim"), (1, "2 vezes")]
        )

    def test_react(self):
        """The same command again takes it back."""
        for reactions in ((("👍", ("ana",)),), ()):
            self.type("/react 1 👍", seconds=1)
            self.assertEqual(self.board.posts[GERAL][0].reactions, reactions)
            self.assertEqual("👍" in self.lines[-1], bool(reactions))
        self.type("/react 1 :+1:", "/react 👍", seconds=1)
        self.assertEqual(len(self.errors), 2)

    def test_files(self):
        """Sent with a text or without; those of a post are saved."""
        file = self.folder / "o plano.txt"
        file.write_text("Plano")
        self.type(f'/file "{file}" Leiam', f"/arquivo {file.parent}/nada", seconds=1)
        self.assertEqual(len(self.board.files), 1)
        self.assertEqual(self.board.posts[GERAL][1].message, "Leiam\no plano.txt")
        self.assertEqual(len(self.errors), 1)
        self.type("/download 1", seconds=1)  # a post without files
        self.assertEqual(len(self.errors), 2)


class Names(WithAPassword):
    def test_a_name_that_begins_like_another_one(self):
        """A private message goes to nobody while two may be meant; each spelling that is shown reaches one."""
        self.board.users += ["bia", "Bia Maria"]
        self.type("/users", "/msg bia maria chegou?", seconds=1)
        first, second = re.findall('/msg [@"].*', "\n".join(self.errors))
        for name in ("bia", "Bia Maria"):
            self.assertEqual(self.board.posts.get(Stream(StreamKind.INBOX, name), []), [])
        self.type(first, second, "/msg bia mariana chegou", seconds=1)
        texts = {
            name: [post.message for post in self.board.posts[Stream(StreamKind.INBOX, name)]]
            for name in ("bia", "Bia Maria")
        }
        self.assertEqual(texts, {"bia": ["maria chegou?", "mariana chegou"], "Bia Maria": ["chegou?"]})


class Moderating(WithAPassword):
    def test_topic(self):
        """Shown to whoever enters."""
        self.type("/topic Prova na sexta", seconds=1)
        self.assertEqual(self.board.settings[TOPIC, "geral", ""], "Prova na sexta")
        self.assertIn("geral: Prova na sexta", self.lines)
        self.type("/leave", "/join geral", seconds=1)
        self.assertTrue(any("Prova na sexta" in line for line in self.notices))
        self.type("/topic -", seconds=1)
        self.assertIsNone(self.board.settings[TOPIC, "geral", ""])
        self.type("/topic " + "x" * 600, "/leave", "/topic", seconds=1)
        self.assertEqual(len(self.errors), 2)

    def test_mute(self):
        """For a time; a user who exists."""
        self.board.users += ["bob", "Ana Maria"]
        self.type("/mute bob 30s", '/silenciar "ana maria" 2h', seconds=1)
        self.assertEqual(self.board.settings[MUTED, "geral", "bob"], WALL + 30)
        self.assertEqual(self.board.settings[MUTED, "geral", "Ana Maria"], WALL + 7200)
        self.assertTrue(any("Ana Maria" in line for line in self.lines))
        self.type("/unban bob", seconds=1)
        self.assertIsNone(self.board.settings[MUTED, "geral", "bob"])
        self.type("/mute bbo 1m", "/mute bob never", "/mute bob", "/leave", "/private", seconds=1)
        self.assertEqual(len(self.errors), 4)
        self.assertIn("bob", self.errors[0])

    def test_muted(self):
        """Told until when, if that has an end."""
        for until, told in ((WALL + 7200, 1), (WALL + FOR_EVER, 0)):
            self.board.settings[MUTED, "geral", "ana"] = until
            self.type("oi", seconds=1)
            self.assertEqual(sum(moment(until) in notice for notice in self.notices), told)
        self.assertEqual(len(self.errors), 2)

    def test_private_channels(self):
        self.board.users.append("bob")
        self.type("/private", "/invite bob", seconds=1)
        self.assertEqual(self.board.settings[PRIVATE, "geral", ""], True)
        self.assertEqual(self.board.settings[ROLE, "geral", "bob"], "membro")
        self.type("/channels", seconds=1)
        self.assertTrue(any("geral (private)" in line for line in self.lines[-2:]))
        self.type("/moderador bob", seconds=1)
        self.assertEqual(self.board.settings[ROLE, "geral", "bob"], "moderador")
        self.type("/remove bob", "/public", seconds=1)
        self.assertIsNone(self.board.settings[ROLE, "geral", "bob"])
        self.assertIsNone(self.board.settings[PRIVATE, "geral", ""])


class Reading(WithAPassword):
    def marks(self):
        return {which: value for (what, _, which), value in self.board.settings.items() if what == READ}

    def test_what_was_read(self):
        """What was shown counts as read once the person does something."""
        self.board.post(ANA, "bob", "psst", "b:p")
        self.sockets.publish(write_post(self.board.posts[ANA][-1]))
        self.publish("geral", "dois")
        self.pass_time(30)
        self.assertNotIn("bob", self.marks())
        self.type("/status", seconds=11)
        self.assertEqual(self.marks(), {"geral": 2, "bob": 1})

    def test_shown_to_nobody(self):
        """What came after the person had gone is shown again the next time."""
        self.type("oi", seconds=11)
        self.publish("geral", "três")
        self.pass_time(11)
        self.begin()
        self.assertEqual(self.texts(), ["três"])
        self.type("/status", seconds=11)
        self.begin()
        self.assertEqual(self.texts(), [])

    def test_read_elsewhere(self):
        """What another device has shown is not shown again; what it follows, too, is named with the number of new posts."""
        self.board.write("avisos", *"abc")
        self.leave()
        self.board.write("geral", "dois", "três")
        self.board.settings[READ, "ana", "geral"] = 2
        self.board.settings[READ, "ana", "avisos"] = 1
        self.begin()
        self.assertEqual(self.texts(), ["três"])
        self.assertTrue(any("avisos (2)" in notice for notice in self.notices))
        self.type("/channels", seconds=1)
        self.assertTrue(any("avisos (2)" in line and "geral (" not in line for line in self.lines[-2:]))

    def test_no_news(self):
        """Own posts from another device, and deleted ones, are no news."""
        self.board.write("avisos", "um", "dois", "três")
        self.board.write("avisos", "quatro", user="ana")
        self.board.write("notas", "um", user="ana")
        self.board.amend(Stream(StreamKind.CHANNEL, "avisos"), 2, None)
        for channel in ("avisos", "notas"):
            self.board.settings[READ, "ana", channel] = 0
        self.begin()
        self.assertTrue(any("avisos (2)" in notice and "notas" not in notice for notice in self.notices))

    def test_a_new_device(self):
        """It begins with all that is new, and with some posts before that."""
        self.board.write("avisos", *(f"{number}" for number in range(40)))
        self.board.settings[READ, "ana", "avisos"] = 10
        self.begin()
        self.type("/join avisos", seconds=1)
        self.assertEqual(self.texts(), [f"{number}" for number in range(10, 40)])
        self.type("/leave")
        self.board.write("novo", *(f"{number}" for number in range(40)))
        self.board.settings[READ, "ana", "novo"] = 38
        self.begin()
        self.type("/join novo", seconds=1)
        self.assertEqual(self.texts(), [f"{number}" for number in range(30, 40)])

    def test_a_channel_that_came_after_the_user(self):
        """Its posts are new, though nobody has opened it on any device; those of an older one aren't."""
        for channel in ("antigo", "prova"):
            self.board.write(channel, *"abc")
        self.board.unopened.append("prova")
        self.begin()
        (notice,) = (notice for notice in self.notices if "(3)" in notice)
        self.assertIn("prova (3)", notice)
        self.assertNotIn("antigo", notice)

    def test_a_board_that_knows_nothing_of_it(self):
        """An older one refuses that; all else works."""
        apply = self.board.apply
        self.board.apply = lambda request, id_: (
            Refusal(Code.UNKNOWN_OPERATION)
            if isinstance(request, requests.ShowSettings | requests.Set | requests.Present)
            else apply(request, id_)
        )
        self.begin("bia")
        self.type("/join geral", "oi", seconds=30)
        self.assertEqual((self.texts(), self.errors), (["um", "oi"], []))


class People(SessionTestCase):
    def setUp(self):
        super().setUp()
        self.board.write("geral", "um")

    def heard(self, *users):
        self.sockets.publish(*(write(Presence(user, 9, WALL)) for user in users))

    def test_who(self):
        """Who was heard lately, whether he writes or not."""
        self.begin()
        self.pass_time(2 * PRESENT_SECONDS + 1)
        self.assertEqual(self.board.present, ["ana"] * 3)
        self.heard("bia", "Caio")
        self.type("/who")
        self.assertTrue(any("ana, bia, Caio" in line for line in self.lines))
        self.pass_time(GONE - 5)
        self.heard("bia")
        self.pass_time(10)
        self.type("/who")
        self.assertTrue(any(line.endswith("ana, bia") for line in self.lines))
        self.type("/join geral", "/quem", seconds=1)
        self.assertTrue(any(line.startswith("bob ") for line in self.lines))  # who wrote last

    def test_a_newcomer(self):
        """He learns at once who is there."""
        self.begin()
        self.pass_time(5)
        for _ in range(2):
            self.heard("bia")
            self.pass_time(1)
            self.assertEqual(len(self.board.present), 2)

    def test_calls(self):
        """Only what was written just now rings the bell."""
        self.board.write("geral", "@ana?")
        self.begin()
        self.type("/join geral")
        self.assertEqual(self.screen.bells, 0)
        self.publish("geral", "ana", "oi @Ana!")
        self.assertEqual(self.screen.bells, 1)

    def test_ignore(self):
        """Remembered; the same command ends it."""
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

    def test_search(self):
        self.board.write("geral", "prova na sexta", "nada", "prova adiada")
        self.begin()
        self.type("/search prova", seconds=1)
        self.assertEqual(self.texts(), ["prova na sexta", "prova adiada"])
        before = len(self.notices)
        self.type("/buscar xyz", seconds=1)
        self.assertEqual(len(self.notices), before + 1)

    def test_clocks(self):
        """At a terminal on request; a script always gets them."""
        self.begin()
        self.type("/join geral")
        self.assertNotIn(" L101 ", self.lines[-1])
        self.type("/clocks", "/history", seconds=1)
        self.assertIn(" L101 ", self.lines[-1])
        self.script("/join geral")
        self.assertIn(" L101 ", self.output.lines[0])
