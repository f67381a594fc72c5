"""Tests of parsing and completing the input lines of a chat session."""

import contextlib

from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli.chat import conversation_commands, slash_commands  # noqa: F401 - registers the commands
from bulletin.cli.chat.line_parser import (
    COMMANDS,
    ParsedCommand,
    all_names,
    commands_by_name,
    complete,
    parse_line,
    partial_name,
    quote_name,
    split_pasted,
    usage,
)
from bulletin.client.suggestions import NameCache
from bulletin.i18n import Language, UserError
from tests.support.properties import given, settings

ENGLISH, PORTUGUESE = Language("en"), Language("pt")


def parsed(name, values):
    command = commands_by_name()[name]
    return ParsedCommand(command, {**command.defaults(), **values})


class ParsingTests(SynchronousTestCase):
    def assert_parses_to(self, line, expected):
        self.assertEqual(parse_line(line, ENGLISH), expected)

    def error_for(self, line, language=ENGLISH):
        return language.translate_error(self.assertRaises(UserError, parse_line, line, language))

    def test_text_is_kept_as_typed_including_whitespace(self):
        self.assert_parses_to(" oi  mundo ", " oi  mundo ")
        self.assert_parses_to("a /b", "a /b")
        self.assert_parses_to("//b", "/b")
        self.assert_parses_to("um\n/dois", "um\n/dois")

    def test_pasted_code_keeps_its_leading_slashes(self):
        for text in ("// comment", "  //comment\nint x", "/* c */\nint x", "/**\n */", "/usr/bin/ld: a\nb"):
            self.assertEqual(split_pasted(text), [text])
            self.assert_parses_to(text, text)

    def test_path_is_not_posted_and_the_error_names_the_commands_for_it(self):
        for line in ("/etc/hosts", " /home/ana/notas.pdf ", "/usr/bin/ld: not found\n"):
            self.assertRegex(self.error_for(line), "/say .*/file ")
            self.assertRegex(self.error_for(line, PORTUGUESE), "/dizer .*/arquivo ")
        self.assertNotIn("/say", self.error_for("/mgs/bia segredo"))

    def test_mistyped_private_message_of_several_lines_is_refused(self):
        for start in ("/mgs bia", "/msg/bia", "/mgs/bia", "/*msg bia", "/msg: bia", "/msgbia", "/m/sg bia"):
            self.error_for(f"{start} a\nb")

    def test_trailing_newline_is_removed(self):
        self.assert_parses_to("um\ndois\n", "um\ndois")
        self.assert_parses_to("//b\r\n", "/b")
        self.assert_parses_to("/msg ana oi\n", parsed("msg", {"user": "ana", "text": "oi"}))

    def test_whitespace_before_a_command_is_ignored(self):
        """Pasted text often starts with whitespace, which must not turn a private message into a public post."""
        for blank in (" ", "\t", "\xa0", "\u3000", "\n  ", "\ufeff", "\u200b", "\u202a"):
            self.assert_parses_to(f"{blank}/msg bia oi", parsed("msg", {"user": "bia", "text": "oi"}))
            self.assert_parses_to(f"{blank}//b", "/b")
            self.error_for(f"{blank}/xyzzyx")

    def test_pasted_text_is_split_only_if_it_starts_with_a_command(self):
        self.assertEqual(
            split_pasted("  /join geral\n  oi\nmundo\n  /msg bia um\ndois\n/users\n"),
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
            self.assertEqual(split_pasted(text), [text])

    def test_blank_line_parses_to_none(self):
        for line in ("", "  ", "\t\n"):
            self.assert_parses_to(line, None)

    def test_command_names_match_in_both_languages_ignoring_case_and_accents(self):
        for line in ("/entrar geral", "/join geral", "/JOIN geral", "/canal  geral "):
            self.assert_parses_to(line, parsed("join", {"channel": "geral"}))
        self.assert_parses_to("/histórico geral", parsed("history", {"channel": "geral"}))

    def test_no_two_commands_share_a_name(self):
        self.assertEqual(len(commands_by_name()), sum(len(all_names(command)) for command in COMMANDS))

    def test_name_with_spaces_needs_quotes_only_if_more_arguments_follow(self):
        self.assert_parses_to("/join sala dois", parsed("join", {"channel": "sala dois"}))
        self.assert_parses_to('/join "sala dois"', parsed("join", {"channel": "sala dois"}))
        self.assert_parses_to(
            '/msg "ana maria" oi você', parsed("msg", {"user": "ana maria", "text": "oi você"})
        )
        self.assert_parses_to(
            "/msg 'ana maria' d'água", parsed("msg", {"user": "ana maria", "text": "d'água"})
        )
        self.assert_parses_to("/msg d'água oi", parsed("msg", {"user": "d'água", "text": "oi"}))
        self.assert_parses_to('/msg "a\\"b\\\\" oi', parsed("msg", {"user": 'a"b\\', "text": "oi"}))
        self.assert_parses_to('/msg bia "oi"', parsed("msg", {"user": "bia", "text": '"oi"'}))

    def test_history_reads_a_trailing_number_as_the_post_count_unless_it_is_quoted(self):
        self.assert_parses_to("/history", parsed("history", {}))
        self.assert_parses_to("/history 30", parsed("history", {"number": 30}))
        self.assert_parses_to(
            "/history sala dois 30", parsed("history", {"channel": "sala dois", "number": 30})
        )
        self.assert_parses_to('/history "30"', parsed("history", {"channel": "30"}))

    def test_text_argument_keeps_its_whitespace_and_newlines(self):
        self.assert_parses_to("/say /quit  now ", parsed("say", {"text": "/quit  now "}))
        self.assert_parses_to("/msg bia um\ndois", parsed("msg", {"user": "bia", "text": "um\ndois"}))

    def test_optional_argument_can_be_omitted(self):
        self.assert_parses_to("/leave", parsed("leave", {}))

    def test_mistyped_command_suggests_the_closest_name_or_the_help(self):
        self.assertIn("/join", self.error_for("/jion geral"))
        self.assertIn("/entrar", self.error_for("/entar geral", PORTUGUESE))
        self.assertIn("/help", self.error_for("/ayuda", Language("es")))
        self.assertIn("/usuarios", self.error_for("/usuário", PORTUGUESE))
        self.assertIn("/help", self.error_for("/xyzzyx"))
        self.assertIn("/ajuda", self.error_for("/", PORTUGUESE))

    def test_wrong_arguments_show_the_localized_usage(self):
        self.assertIn("/join CHANNEL", self.error_for("/join"))
        self.assertIn("/msg USUÁRIO TEXTO", self.error_for("/msg bia", PORTUGUESE))
        self.assertIn("/users", self.error_for("/users all"))
        self.assertIn("/delete [#NUMBER]", self.error_for("/delete many"))
        self.assertEqual(usage(commands_by_name()["create"], PORTUGUESE), "/criar CANAL")

    @settings(max_examples=200)
    @given(st.text(min_size=1, max_size=12), st.text(min_size=1, max_size=12))
    def test_quoted_name_parses_back_to_the_same_name(self, name, text):
        if not (name.strip() and text.strip()) or text != text.lstrip().rstrip("\r\n"):
            return
        self.assert_parses_to(f"/msg {quote_name(name)} {text}", parsed("msg", {"user": name, "text": text}))

    @settings(max_examples=300)
    @given(st.text(st.characters() | st.sampled_from('/" \\\n\x1b'), max_size=30))
    def test_arbitrary_input_parses_or_raises_a_user_error(self, line):
        for text in (line, "/msg " + line, "/history " + line):
            with contextlib.suppress(UserError):
                self.assertIsInstance(parse_line(text, PORTUGUESE), str | ParsedCommand | None)


class CompletionTests(SynchronousTestCase):
    def setUp(self):
        self.names = NameCache()
        for channel in ("geral", "gente", "sala dois"):
            self.names.channels.add(channel)
        for user in ("ana", "ana maria", "Bia", "e\u202evil"):
            self.names.users.add(user)

    def completions(self, before, language="en"):
        return [each.text for each in complete(before, self.names, Language(language))]

    def test_command_completion_prefers_the_users_language_and_includes_a_summary(self):
        self.assertEqual(self.completions("/jo"), ["/join "])
        self.assertEqual(
            self.completions("/en", "pt"), ["/entrar ", "/enviar-agora ", "/enquete ", "/encerrar-enquete "]
        )
        self.assertEqual(self.completions("/", "pt")[:3], ["/login ", "/usuarios", "/criar "])
        self.assertEqual(self.completions("  /jo"), ["/join "])
        (join,) = complete("/joi", self.names, PORTUGUESE)
        self.assertEqual(
            (join.help, join.start), (PORTUGUESE.translate(commands_by_name()["join"].summary), -4)
        )

    def test_channel_names_complete_ignoring_case(self):
        self.assertEqual(self.completions("/join ge"), ["gente", "geral"])
        self.assertEqual(self.completions("/entrar sala d"), ["sala dois"])
        self.assertEqual(self.completions("/historico G"), ["gente", "geral"])
        self.assertEqual(self.completions(" /join ge"), ["gente", "geral"])

    def test_recipient_completes_with_a_trailing_space_and_quotes_if_needed(self):
        self.assertEqual(self.completions("/msg a"), ["ana ", '"ana maria" '])
        self.assertEqual(self.completions('/msg "ana m'), ['"ana maria" '])
        self.assertEqual(self.completions("/msg b"), ["Bia "])
        self.assertEqual(self.completions("/msg ana a"), [])

    def test_user_names_in_a_text_complete_only_after_an_at_sign(self):
        self.assertEqual(self.completions("olá @an"), ["ana", "ana maria"])
        self.assertEqual(self.completions("olá an"), [])
        self.assertEqual(self.completions("//en"), [])

    def test_completed_mention_gets_a_sign_that_works_in_any_script(self):
        self.names.set_display_name("wxm", "王小明")
        for typed, expected in {
            "请@小明": "请@wxm", "请＠王": "请@wxm", "@ana请@王": "@ana请@wxm", "(@wx": "(@wxm",
        }.items():  # fmt: skip
            (found,) = complete(typed, self.names, Language("en"))
            self.assertEqual(typed[: found.start] + found.text, expected)
        self.assertEqual(self.completions("me@wx") + self.completions("me＠wx"), [])

    def test_name_that_only_contains_the_typed_letters_comes_last(self):
        for user in "أحمد", "خالد", "داليا":
            self.names.users.add(user)
        found = complete("@د", self.names, Language("en"))
        self.assertEqual([each.text for each in found], ["داليا", "أحمد", "خالد"])

    def test_name_with_a_zero_width_joiner_is_offered(self):
        coder = "\N{WOMAN}\u200d\N{PERSONAL COMPUTER}"
        self.names.users.add(coder)
        self.assertEqual(self.completions("/msg \N{WOMAN}"), [coder + " "])

    def test_name_with_control_characters_is_not_offered(self):
        self.assertEqual(self.completions("/msg e"), [])

    def test_partial_name_is_true_only_while_a_channel_or_user_argument_is_being_typed(self):
        self.assertTrue(partial_name("/join "))
        self.assertTrue(partial_name(" /msg b"))
        for before in ("/jo", " /jo", "oi", "/users ", "/msg bia oi"):
            self.assertFalse(partial_name(before), before)
