"""What typed lines mean, and what completes them."""

import contextlib

from hypothesis import given, settings, strategies as st
from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli.chat import slash_commands  # noqa: F401 - has the commands
from bulletin.cli.chat.line_parser import (
    COMMANDS,
    Order,
    begun_name,
    by_name,
    complete,
    names_of,
    quoted,
    separate,
    understand,
    usage,
)
from bulletin.client.suggestions import Directory
from bulletin.language import Complaint, Language

ENGLISH, PORTUGUESE = Language("en"), Language("pt")


def order(name, given):
    command = by_name()[name]
    return Order(command, {**command.defaults(), **given})


class Understood(SynchronousTestCase):
    def means(self, line, meaning):
        self.assertEqual(understand(line, ENGLISH), meaning)

    def wrong(self, line, language=ENGLISH):
        return language.tell(self.assertRaises(Complaint, understand, line, language))

    def test_texts(self):
        """As they were typed, blanks included."""
        self.means(" oi  mundo ", " oi  mundo ")
        self.means("a /b", "a /b")
        self.means("//b", "/b")
        self.means("um\n/dois", "um\n/dois")

    def test_line_ends_at_the_end(self):
        """What is pasted often has one too many."""
        self.means("um\ndois\n", "um\ndois")
        self.means("//b\r\n", "/b")
        self.means("/msg ana oi\n", order("msg", {"user": "ana", "text": "oi"}))

    def test_commands_behind_blanks(self):
        """What was copied has them before it; a private text must not be posted for all to read because of that."""
        for blank in (" ", "\t", "\xa0", "\u3000", "\n  ", "\ufeff", "\u200b", "\u202a"):
            self.means(f"{blank}/msg bia oi", order("msg", {"user": "bia", "text": "oi"}))
            self.means(f"{blank}//b", "/b")
            self.wrong(f"{blank}/xyzzyx")

    def test_pasted_commands(self):
        """Carried out one after the other, with the texts between them; what begins with a text is one text."""
        self.assertEqual(
            separate("  /join geral\n  oi\nmundo\n  /msg bia um\ndois\n/users\n"),
            ["  /join geral", "  oi\nmundo", "  /msg bia um\ndois", "/users", ""],
        )
        for text in (
            "oi\n/msg bia oi",
            "/msg bia oi\nmundo",
            "/msg bia oi\n/etc/hosts",
            "oi",
            "/etc",
            "/join a",
        ):
            self.assertEqual(separate(text), [text])

    def test_nothing(self):
        for line in ("", "  ", "\t\n"):
            self.means(line, None)

    def test_names_of_commands(self):
        """In both languages, whatever the case of letters, with and without accents."""
        for line in ("/entrar geral", "/join geral", "/JOIN geral", "/canal  geral "):
            self.means(line, order("join", {"channel": "geral"}))
        self.means("/histórico geral", order("history", {"channel": "geral"}))

    def test_every_name_once(self):
        self.assertEqual(len(by_name()), sum(len(names_of(command)) for command in COMMANDS))

    def test_names_with_blanks(self):
        """Alone they need no quotes; where more follows they do."""
        self.means("/join sala dois", order("join", {"channel": "sala dois"}))
        self.means('/join "sala dois"', order("join", {"channel": "sala dois"}))
        self.means('/msg "ana maria" oi você', order("msg", {"user": "ana maria", "text": "oi você"}))
        self.means("/msg 'ana maria' d'água", order("msg", {"user": "ana maria", "text": "d'água"}))
        self.means("/msg d'água oi", order("msg", {"user": "d'água", "text": "oi"}))
        self.means('/msg "a\\"b\\\\" oi', order("msg", {"user": 'a"b\\', "text": "oi"}))
        self.means('/msg bia "oi"', order("msg", {"user": "bia", "text": '"oi"'}))

    def test_numbers(self):
        self.means("/history", order("history", {}))
        self.means("/history 30", order("history", {"number": 30}))
        self.means("/history sala dois 30", order("history", {"channel": "sala dois", "number": 30}))
        self.means('/history "30"', order("history", {"channel": "30"}))

    def test_texts_of_commands(self):
        self.means("/say /quit  now ", order("say", {"text": "/quit  now "}))
        self.means("/msg bia um\ndois", order("msg", {"user": "bia", "text": "um\ndois"}))

    def test_optional(self):
        self.means("/leave", order("leave", {}))

    def test_near(self):
        """The near name is suggested, in the language in which it was mistyped."""
        self.assertIn("/join", self.wrong("/jion geral"))
        self.assertIn("/entrar", self.wrong("/entar geral"))
        self.assertIn("/usuarios", self.wrong("/usuário", PORTUGUESE))
        self.assertIn("/help", self.wrong("/xyzzyx"))
        self.assertIn("/ajuda", self.wrong("/", PORTUGUESE))

    def test_usage(self):
        """What is missing, or too much, is answered with how it is typed, in the language."""
        self.assertIn("/join CHANNEL", self.wrong("/join"))
        self.assertIn("/msg USUÁRIO TEXTO", self.wrong("/msg bia", PORTUGUESE))
        self.assertIn("/users", self.wrong("/users all"))
        self.assertIn("/delete [#NUMBER]", self.wrong("/delete many"))
        self.assertEqual(usage(by_name()["create"], PORTUGUESE), "/criar CANAL")

    @settings(deadline=None, max_examples=200, derandomize=True)
    @given(st.text(min_size=1, max_size=12), st.text(min_size=1, max_size=12))
    def test_quoted(self, name, text):
        """What `quoted` makes of a name is read as that name."""
        if not (name.strip() and text.strip()) or text != text.lstrip().rstrip("\r\n"):
            return
        self.means(f"/msg {quoted(name)} {text}", order("msg", {"user": name, "text": text}))

    @settings(deadline=None, max_examples=300, derandomize=True)
    @given(st.text(st.characters() | st.sampled_from('/" \\\n\x1b'), max_size=30))
    def test_anything(self, line):
        """Whatever is typed means something."""
        for text in (line, "/msg " + line, "/history " + line):
            with contextlib.suppress(Complaint):
                self.assertIsInstance(understand(text, PORTUGUESE), str | Order | None)


class Completed(SynchronousTestCase):
    def setUp(self):
        self.names = Directory()
        for channel in ("geral", "gente", "sala dois"):
            self.names.channels.learn(channel)
        for user in ("ana", "ana maria", "Bia", "e\u202evil"):
            self.names.users.learn(user)

    def offers(self, before, language="en"):
        return [each.text for each in complete(before, self.names, Language(language))]

    def test_commands(self):
        """Those of the language first, with a word about each."""
        self.assertEqual(self.offers("/jo"), ["/join "])
        self.assertEqual(self.offers("/en", "pt"), ["/entrar "])
        self.assertEqual(self.offers("/", "pt")[0], "/entrar ")
        self.assertEqual(self.offers("  /jo"), ["/join "])
        (join,) = complete("/joi", self.names, PORTUGUESE)
        self.assertEqual((join.help, join.start), (PORTUGUESE.say(by_name()["join"].phrase), -4))

    def test_channels(self):
        self.assertEqual(self.offers("/join ge"), ["gente", "geral"])
        self.assertEqual(self.offers("/entrar sala d"), ["sala dois"])
        self.assertEqual(self.offers("/historico G"), ["gente", "geral"])
        self.assertEqual(self.offers(" /join ge"), ["gente", "geral"])

    def test_users(self):
        """Followed by a blank, in quotes where they have one; none in the text."""
        self.assertEqual(self.offers("/msg a"), ["ana ", '"ana maria" '])
        self.assertEqual(self.offers('/msg "ana m'), ['"ana maria" '])
        self.assertEqual(self.offers("/msg b"), ["Bia "])
        self.assertEqual(self.offers("/msg ana a"), [])

    def test_mentions(self):
        self.assertEqual(self.offers("olá @an"), ["ana", "ana maria"])
        self.assertEqual(self.offers("olá an"), [])
        self.assertEqual(self.offers("//en"), [])

    def test_names_with_joiners(self):
        """Marks without a width belong to many names."""
        coder = "\N{WOMAN}\u200d\N{PERSONAL COMPUTER}"
        self.names.users.learn(coder)
        self.assertEqual(self.offers("/msg \N{WOMAN}"), [coder + " "])

    def test_harmful_names(self):
        """They are not put into the line."""
        self.assertEqual(self.offers("/msg e"), [])

    def test_begun_name(self):
        """When it is worth looking whether there are new ones."""
        self.assertTrue(begun_name("/join "))
        self.assertTrue(begun_name(" /msg b"))
        for before in ("/jo", " /jo", "oi", "/users ", "/msg bia oi"):
            self.assertFalse(begun_name(before), before)
