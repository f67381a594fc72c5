"""What ``policy`` and ``user … remove`` say about the ways in that remain."""

from unittest.mock import AsyncMock

from bulletin.cli import foreground_job
from bulletin.cli.admin.command_runner import Admin
from tests.cli.admin.case import AdminCase


class AccessAdviceTests(AdminCase):
    def setUp(self):
        self.start()
        self.eva = self.account("eva")
        self.done("channel", channel="geral", **self.eva)
        self.done("create_webhook", channel="geral", name="spy", key="bib_" + "k" * 32, **self.eva)

    def test_stricter_policy_names_the_webhooks_and_how_to_revoke_them(self):
        (hook,) = self.records("webhooks")
        for policy in "accounts", "invite":
            printed = self.run_command("policy", policy)
            self.assert_names(printed, "spy", "geral", "eva", f"webhooks revoke {hook['id']}")
        for words in (), ("invite",), ("accounts", "--yes"), ("open",):
            self.assertNotIn("spy", self.run_command("policy", *words))

    def test_policy_says_how_to_open_a_board_that_awaits_its_setup(self):
        self.cluster.leader.replica.board.settings.set("politica", "", "", "convite")
        self.assertIn("policy open", self.run_command("policy"))
        self.assertNotIn("policy open", self.run_command("policy", "invite"))

    def test_policy_needs_consent_before_it_lets_strangers_read(self):
        self.patch(foreground_job, "can_prompt", lambda: False)
        self.cluster.leader.replica.board.settings.set("politica", "", "", "convite")
        for line, status, expected in (
            ("open", 0, "open"),  # It has only awaited its setup.
            ("invite", 0, "invite"),
            ("accounts", 1, "invite"),
            ("open", 1, "invite"),
            ("accounts --yes", 0, "accounts"),
        ):
            self.run_command("policy", *line.split(), status=status)
            self.assertEqual(self.records("policy"), [{"policy": expected}], line)

    def test_policy_asks_at_a_terminal_before_it_lets_strangers_read(self):
        self.run_command("policy", "invite")
        self.patch(foreground_job, "can_prompt", lambda: True)
        for answer, status, expected in (False, 1, "invite"), (True, 0, "open"):
            self.patch(Admin, "ask_yes_or_no", AsyncMock(return_value=answer))
            self.run_command("policy", "open", status=status)
            self.assertEqual(self.records("policy"), [{"policy": expected}])

    def test_removal_names_the_webhooks_that_it_revokes(self):
        self.assertIn("spy", self.run_command("users", "eva", "remove"))

    def remove_listed(self, *options):
        file = self.data / "left.txt"
        file.write_text("eva\n")
        printed = self.run_command("users", "--names-from", str(file), "remove", *options)
        return "spy" in printed, len(self.records("webhooks"))

    def test_list_names_the_webhooks_that_it_revokes(self):
        self.assertEqual(self.remove_listed("--dry-run"), (True, 1))
        self.assertEqual(self.remove_listed("--yes"), (True, 0))

    def test_list_keeps_them_with_the_option(self):
        self.assertEqual(self.remove_listed("--yes", "--keep-webhooks"), (False, 1))
