"""Tests of the commands for a user's own notifications, blocks, bots and read positions."""

from bulletin.cli import quiet
from bulletin.runtime.errors import CommandLineError
from tests.cli.conversation_case import ConversationTestCase


class PersonalCommandTests(ConversationTestCase):
    def check(self, line, records, *named, user="ana"):
        """Run an idempotent command twice: compare its JSON output, and find the values in its text."""
        self.assertEqual(self.records(user, line), records, line)
        printed = "\n".join(self.run_as(user, line) + self.screen.stderr_lines)
        self.assertTrue(printed, line)
        for value in named:
            self.assertIn(value, printed)

    def test_quiet_hours_and_pauses(self):
        self.patch(quiet, "local_zone", lambda: "Europe/Lisbon")
        for words, hours in (
            ("22:00-07:00", "22:00-07:00 Europe/Lisbon"),
            ("23:00-06:00 America/Sao_Paulo", "23:00-06:00 America/Sao_Paulo"),
            ("", "23:00-06:00 America/Sao_Paulo"),
            ("OFF", None),
        ):
            self.check(
                f"quiet {words}",
                [{"quiet_hours": hours, "quiet_days": None, "paused_until": None}],
                hours or "",
            )
        for words, seconds in (("pause", 3600), ("pausar 30 min", 1800)):
            (until,) = self.values("paused_until", "ana", f"quiet {words}")
            self.assertApproximates(until, self.board.now.wall + seconds, 5)
        self.assertEqual(len(self.run_as("ana", "quiet")), 2)
        self.check("quiet resume", [{"quiet_hours": None, "quiet_days": None, "paused_until": None}])

    def test_quiet_days(self):
        self.patch(quiet, "local_zone", lambda: "Europe/Lisbon")
        for words, days, named in (
            ("days 7,6", "67 Europe/Lisbon", "Saturday, Sunday"),
            ("dias 5 America/Sao_Paulo", "5 America/Sao_Paulo", "Friday"),
            ("days off", None, ""),
        ):
            self.check(
                f"quiet {words}", [{"quiet_hours": None, "quiet_days": days, "paused_until": None}], named
            )
        for wrong in ("days", "days 8", "days weekend"):
            self.run_as("ana", f"quiet {wrong}", status=1)

    def test_blocks_and_muted_conversations(self):
        for line, user in (("block @CAIO", "caio"), ("block bia", "bia")):
            self.check(line, [{"user": user, "blocked": True}], user)
        self.check("block", [{"user": user, "blocked": True} for user in ("bia", "caio")], "bia\ncaio")
        self.run_as("bia", "send ana oi", status=1)
        for user in ("bia", "caio"):
            self.check(f"unblock {user}", [{"user": user, "blocked": False}], user)
        self.check("block", [])
        for typed, level in (("", "all"), ("none", "none"), ("", "none"), ("all", "all"), ("", "all")):
            self.check(f"notify @BIA {typed}", [{"user": "bia", "level": level}], "@bia", level)
        self.run_as("ana", "notify @bia mentions", status=2)

    def test_bot_is_added_listed_and_revoked(self):
        self.check("bot", [])
        (added,) = self.records("ana", "bot add", "Robô 1")
        self.tokens["Robô 1"] = added["token"]
        self.assertIn(f'"tcp://127.0.0.1:1", token="{added["token"]}"', added["snippet"])
        compile(added["snippet"], "bot.py", "exec")
        self.run_as("Robô 1", "publish geral oi")
        self.check("bot LIST", [{"name": "Robô 1", "owner": "ana", "revoked": False}], "Robô 1", "ana")
        self.assertEqual(self.records("ana", "bot revoke", "Robô 1"), [{"name": "Robô 1"}])
        self.check("bot", [{"name": "Robô 1", "owner": "ana", "revoked": True}], "Robô 1", "ana")
        self.run_as("Robô 1", "publish geral oi", status=1)
        self.board.configure("administrador", True, "ana")
        for action, status in (("reserve", 1), ("allow", 0)):
            self.check(f"bot {action}", [{"reserved": bool(status)}])
            self.run_as("bia", "bot add outro", status=status)
        self.assertRaises(CommandLineError, self.run_as, "ana", "bot add")

    def test_one_channel_is_marked_as_read_and_its_moderators_see_who_has_not(self):
        for line in ("create --private --announcements avisos", "channel avisos member bia caio"):
            self.run_as("ana", line)
        for channel in ("avisos", "geral"):
            self.run_as("ana", f"publish {channel} oi")
        self.check("unread AVISOS --clear", [{"channel": "avisos"}], "avisos", user="bia")
        self.assertEqual(self.values("channel", "bia", "unread"), ["geral"])
        self.check("seen avisos 1", [{"seen": 1, "unseen": ["caio"], "joined_later": []}], "1", "2", "caio")

    def test_posts_in_a_conversation_that_was_left_are_listed_in_pages(self):
        self.check("left-posts", [], user="bia")
        for line in ("create --private nosso", "channel nosso member bia"):
            self.run_as("ana", line)
        for text in "abc":
            self.run_as("bia", f"publish nosso {text}")
        self.board.do(
            "set",
            user="ana",
            token=self.tokens["ana"],
            channel="nosso",
            setting="papel",
            which="bia",
            value=None,
        )
        self.assertEqual(self.values("message", "bia", "left-posts --limit 3"), [*"cba"])
        *posts, more = self.records("bia", "left-posts --limit 2")
        self.assertEqual(more, {"type": "more", "before": posts[-1]["clock"]})
        (oldest,) = self.run_as("bia", f"left-posts --before {more['before']}")
        self.assertRegex(oldest, "^nosso #1 .* bia: a$")
