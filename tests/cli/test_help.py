"""What ``--help`` shows for a role, and for one action of a command."""

import re
from contextlib import redirect_stdout
from io import StringIO

from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli.admin import Options as AdminOptions
from bulletin.cli.client_options import Options as ClientOptions
from bulletin.runtime.errors import CommandLineError
from bulletin.runtime.option_groups import GROUPS
from twisted.plugins import bulletin_plugins

ROLES = [
    each.options
    for each in vars(bulletin_plugins).values()
    if isinstance(each, bulletin_plugins.LinuxServiceMaker) and each.options is not AdminOptions
]


def listed_options(text):
    return [name for name in re.findall(r"(?m)^  --([\w-]+)", text) if name not in {"help", "version"}]


class RoleHelpTests(SynchronousTestCase):
    def test_purpose_and_a_valid_example_precede_all_options(self):
        for role in ROLES:
            options, table = role({}), {each.name: each for each in role.table}
            start = " ".join(options.help().partition("\n  --")[0].split())
            self.assertTrue(role.purpose and role.purpose in start and role.example in start, role)
            self.assertCountEqual(listed_options(options.help()), table)
            values, rest = options.split(role.example.split(), role.table)
            self.assertEqual(rest, [])
            for name, text in values.items():
                self.assertIsNotNone(table[name].parse(text))

    def test_programs_with_commands_begin_alike(self):
        for program in AdminOptions, ClientOptions:
            start = " ".join(program({}).help().partition("\n  --")[0].split())
            self.assertTrue(program.purpose and program.purpose in start and program.example in start)
            program({}).parseOptions(program.example.split())

    def test_groups_name_only_existing_options(self):
        existing = {option.name for role in ROLES for option in role.table}
        self.assertEqual(set(" ".join(GROUPS.values()).split()) - existing, set())


class ActionHelpTests(SynchronousTestCase):
    def test_action_lists_only_its_own_options(self):
        for parser, line, expected in (
            (AdminOptions, "sso off", ["yes"]),
            (AdminOptions, "mail test", []),
            (AdminOptions, "mail on", ["times", "zone", "sso-addresses"]),
            (AdminOptions, "users ana reset", []),
            (AdminOptions, "users mute", ["delete-recent", "everything"]),
            (AdminOptions, "users ana erase", ["discard-evidence", "keep-invitations", "yes"]),
            (AdminOptions, "users --latest-space", ["latest-space"]),
            (AdminOptions, "webhooks revoke", ["channel"]),
            (ClientOptions, "bot add", []),
            (ClientOptions, "channel geral topic", []),
            (ClientOptions, "channel delete ban", ["delete-recent"]),
        ):
            with redirect_stdout(StringIO()) as shown:
                self.assertRaises(SystemExit, parser({}).parseOptions, [*line.split(), "--help"])
            self.assertEqual(listed_options(shown.getvalue()), expected, line)

    def test_option_may_precede_its_action_but_not_another(self):
        options = AdminOptions({"BULLETIN_DRY_RUN": "1"})
        options.parseOptions(["sso", "--label", "School", "require"])
        self.assertEqual((options.subcommand.name, options.parameters["label"]), ("require", "School"))
        self.assertRaises(
            CommandLineError, AdminOptions({}).parseOptions, ["sso", "--label", "School", "off"]
        )

    def test_option_without_its_action_names_those_that_take_it(self):
        error = self.assertRaises(CommandLineError, AdminOptions({}).parseOptions, ["sso", "--label", "A"])
        self.assertIn("setup, require, optional", str(error))
