"""The grammar of subcommands and options, and the unusual command lines of 2.0.0 that it must keep accepting."""

import re
import shlex

from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli import admin, program
from bulletin.cli.chat.line_parser import parse_line
from bulletin.i18n import Language, UserError
from bulletin.runtime.errors import CommandLineError, UsageError
from tests.support.command_test_case import CoreCommandTestCase

ACCEPTED = (
    # Options that only another subcommand uses
    ("channel geral topic a --yes --only role=x --keep-webhooks", "topic", {"TEXT": ("a",)}),
    ("channel --columns name=x geral", "show", {"channel": "geral"}),
    ("users ana reset --yes --keep-webhooks --skip-lines 2", "reset", {"name": "ana"}),
    ("users ana --dry-run --unless-in-use", "show", {"name": "ana"}),
    ("users --latest-space --delete-recent --dry-run", "--latest-space", {}),
    ("users --everything --names-from f erase", "--names-from", {"action": "erase", "names_from": "f"}),
    # Names that look like subcommands
    ("channel delete", "show", {"channel": "delete"}),
    ("channel delete BAN mute", "ban", {"channel": "delete", "USER": "mute"}),
    ("users erase", "show", {"name": "erase"}),
    ("users erase mute no", "mute", {"name": "erase", "seconds": None}),
    # Empty words, and words with spaces
    ("channel geral topic a 'b c'", "topic", {"TEXT": ("a", "b c")}),
    ("users ana name ' - '", "name", {"value": None}),
    ("users '' reset --latest-space", "--latest-space", {}),
    ("users ''", "show", {"name": ""}),
    ("bot ''", "list", {}),
    ("bot add 'a b'", "add", {"name": "a b"}),
    ("reports ''", "list", {}),
    ("reports 'MUTE 1' 2H", "mute", {"id_": 1, "seconds": 7200}),
    ("webhooks --channel geral", "list", {"channel": "geral"}),
    # Abbreviations that newer options share
    ("channel --keep geral remove ana", "remove", {"keep_webhooks": True}),
    ("users ana remove --k", "remove", {"keep_webhooks": True, "keep_invitations": False}),
    ("users ana remove --keep-i", "remove", {"keep_webhooks": False, "keep_invitations": True}),
    ("bot --p 127.0.0.1:2", "list", {}),
)

REFUSED = """
channel geral ''
channel geral public --keep-guest ana
channel geral topic a --delete-recent
users ana ''
users '' remove
users '' mute 1h
users ana reset now
users ana guest --keep-webhooks
users ana erase --dry-run
users ana erase --everything
users ana mute no --delete-recent
users ana remove --everything
users ana --latest-space
users --latest-space --names-from f remove
users --names-from f ana remove
users --names-from f remove --delete-recent
users --names-from f erase --discard-evidence
users -- ana --latest-space
backup --unschedule f
backup --to d --keep-daily 1
history geral --since 0 --before 0
thread geral 1 --before 0
logout --revoke-all
"""


def parse(line, **variables):
    """Return the subcommand's name and the parameters, after all checks that precede the command's coroutine."""
    words = shlex.split(line)
    parser = admin.Options if words[0] in {"users", "webhooks", "backup"} else program.Options
    options = parser({"BULLETIN_USER": "ana", "BULLETIN_TOKEN": "t", "XDG_CONFIG_HOME": "none", **variables})
    options.parseOptions(words)
    chosen = options.subcommand or options.command
    chosen.check_combination(options.parameters, options.language)
    return chosen.name, options.parameters


class GrammarTests(SynchronousTestCase):
    def test_lines_of_the_last_release_mean_the_same(self):
        for line, expected_name, expected in ACCEPTED:
            name, parameters = parse(line)
            self.assertEqual(
                (name, {key: parameters[key] for key in expected}), (expected_name, expected), line
            )

    def test_contradictory_lines_are_refused(self):
        for line in REFUSED.strip().splitlines():
            with self.assertRaises((CommandLineError, UsageError)):
                self.fail(f"{line} means {parse(line)[0]}")

    def test_variable_can_choose_a_subcommand(self):
        self.assertEqual(parse("users erase", BULLETIN_NAMES_FROM="f")[0], "--names-from")
        self.assertEqual(parse("users erase", BULLETIN_LATEST_SPACE="no")[0], "show")

    def test_variable_that_holds_a_change_back_is_never_ignored(self):
        for variable in "BULLETIN_DRY_RUN", "BULLETIN_UNLESS_IN_USE":
            self.assertRaises(CommandLineError, parse, "users ana erase", **{variable: "yes"})

    def test_rules_name_only_parameters_of_their_own_command(self):
        for parser in admin.Options, program.Options:
            for command in (each for top in parser.load_commands() for each in (top, *top.children)):
                known = {
                    "",
                    *(each.key for each in command.arguments),
                    *(each.name for each in command.options),
                }
                named = {
                    name for each in command.options for name in (each.needs, *each.excludes, *each.idle_with)
                }
                self.assertEqual(named - known, set(), command.name)

    def test_chat_chooses_the_same_subcommands(self):
        values = parse_line("/reports mute 1  2h", Language()).values
        self.assertEqual((values["subcommand"].name, values["id_"], values["seconds"]), ("mute", 1, 7200))
        self.assertRaises(UserError, parse_line, "/reports mute 1", Language())


class IdleOptionTests(CoreCommandTestCase):
    def test_typed_option_without_effect_is_named(self):
        self.log_in()
        self.board.account("bia")
        self.environment["BULLETIN_KEEP_WEBHOOKS"] = "yes"
        self.run_command("create", "geral")
        self.run_command("publish", "geral", "oi")
        for line, expected in (
            ("channel geral topic a --only role=x --yes", ["--only"]),
            ("channel geral member bia --keep-webhooks", []),
            ("webhook geral --list --name ci", ["--name"]),
            ("thread geral 1 --limit 5", ["--limit"]),
            ("thread geral --limit 5", []),
        ):
            self.run_command(*line.split())
            self.assertEqual(re.findall(r"--[\w-]+", " ".join(self.screen.stderr_lines)), expected, line)
