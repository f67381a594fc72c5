"""Tests the ``channel`` command, and what a muted user is told."""

import json
import sys

from bulletin.core.board.settings import (
    KEEP_DAYS,
    KEEP_POSTS,
    MUTED,
    PRIVATE,
    REMOVED,
    ROLE,
    TITLE,
    TOPIC,
)
from bulletin.core.operations import settings as setting_requests
from bulletin.core.operations.english import english_settings
from bulletin.core.operations.replies import SettingsShown
from tests.support.command_test_case import CommandTestCase, CoreCommandTestCase
from tests.support.fake_board import WALL_TIME


class ModerationTests(CoreCommandTestCase):
    def setUp(self):
        super().setUp()
        self.owner = {**self.log_in(), "channel": "geral"}
        self.board.do("channel", **self.owner)
        self.board.account("bia")

    def test_each_subcommand_sends_its_setting(self):
        for words, change in (
            ("topic Bom dia", (TOPIC, "", "Bom dia")),
            ("topic ''", (TOPIC, "", None)),
            ("private", (PRIVATE, "", True)),
            ("PUBLIC", (PRIVATE, "", None)),
            ("member bia", (ROLE, "bia", "membro")),
            ("moderator bia", (ROLE, "bia", "moderador")),
            ("owner bia", (ROLE, "bia", "dono")),
            ("remove bia", (ROLE, "bia", None)),
            ("mute bia 2h", (MUTED, "bia", 7200)),
            ("ban bia", (MUTED, "bia", 10**10)),
            ("unmute bia", (MUTED, "bia", None)),
            ("mute bia 30min", (MUTED, "bia", 1800)),
            ("unban bia", (MUTED, "bia", None)),
            ("keep-days 30", (KEEP_DAYS, "", 30)),
            ("keep-posts 0", (KEEP_POSTS, "", None)),
        ):
            with self.subTest(words=words):
                self.run_command("channel", "geral", *words.replace("''", " ").split(" "))
                what, which, value = change
                self.assertEqual(
                    self.last_request(setting_requests.SetSetting),
                    setting_requests.SetSetting("ana", what, "geral", which, value),
                )

    def test_muted_user_is_told_the_expiry_unless_banned(self):
        self.environment = {"BULLETIN_USER": "bia", "BULLETIN_TOKEN": self.board.account("bia")}
        for seconds, lines in ((7200, 2), (10**10, 1)):
            self.board.do("set", **self.owner, setting=MUTED, which="bia", value=seconds)
            self.run_command("publish", "geral", "oi", status=1)
            self.assertEqual(len(self.screen.stderr_lines), lines)

    def test_deleting_a_channel_needs_confirmation_but_setting_its_title_does_not(self):
        self.run_command("channel", "geral", "title", "Turma", "A")
        self.assertEqual(
            self.last_request(setting_requests.SetSetting),
            setting_requests.SetSetting("ana", TITLE, "geral", value="Turma A"),
        )
        self.patch(sys, "stdin", None)
        self.run_command("channel", "geral", "delete", status=1)
        self.assertEqual(self.last_request(setting_requests.SetSetting).what, TITLE)
        (line,) = self.run_command("--json", "channel", "geral", "delete", "--yes")
        self.assertEqual(json.loads(line), {"channel": "geral", REMOVED: True})


class ChannelDetailsTests(CommandTestCase):
    def test_channel_command_shows_topic_roles_and_active_mutes(self):
        settings = {
            TOPIC: "Avisos\x1b",
            PRIVATE: True,
            ROLE: {"ana": "dono", "bia": "membro", "caio": "membro"},
            MUTED: {"eva": WALL_TIME + 60, "ivo": WALL_TIME - 60, "leo": WALL_TIME + 1e10},
            KEEP_DAYS: 30,
        }
        self.board.canned[setting_requests.ShowSettings] = SettingsShown(settings)
        lines = self.run_command("channel", "geral")
        self.assertIn("Avisos\\x1b", lines[0])
        self.assertIn("bia, caio", " ".join(lines))
        self.assertIn("30", " ".join(lines))
        self.assertEqual([name in " ".join(lines) for name in ("eva", "ivo", "leo")], [True, False, True])
        (line,) = self.run_command("channel", "geral", "--json")
        self.assertEqual(json.loads(line), {"channel": "geral", **english_settings(settings)})
        del settings[ROLE]["ana"]  # the line about a missing owner replaces the list of owners
        self.assertEqual(len(self.run_command("channel", "geral")), len(lines))
