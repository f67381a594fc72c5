"""Tests the ``webhook`` command against the real server logic."""

import json
import socket
import sys
from urllib.parse import unquote

from bulletin.core.board.settings import PAGE_URL, TOKEN
from tests.support.command_test_case import CommandTestCase
from tests.support.core_backed_board import BOARD_URL, CoreBoard


class WebhookTests(CommandTestCase):
    def setUp(self):
        super().setUp()
        self.board = self.sockets.board = CoreBoard().with_page()
        self.environment["BULLETIN_TOKEN"] = self.board.account("ana")
        self.run_command("create", "geral")
        self.run_command("channel", "geral", "private")
        self.patch(sys, "stdin", None)

    def can_post_to(self, address):
        channel, name, key = map(unquote, address.removeprefix(f"{BOARD_URL}/hooks/").split("/"))
        return self.board.ask("hook", user=name, channel=channel, token=key, message="oi")["status"] != "erro"

    def test_webhook_is_listed_and_can_post_until_it_is_revoked(self):
        (first,) = self.run_command("webhook", "GERAL", "--name", "a/b")
        (second,) = map(json.loads, self.run_command("--json", "webhook", "geral"))
        self.assertEqual((self.can_post_to(first), self.can_post_to(second["address"])), (True, True))
        listed = [json.loads(line) for line in self.run_command("--json", "webhook", "geral", "--list")]
        self.assertEqual(
            [(each["name"], each["creator"]) for each in listed], [("a/b", "ana"), ("webhook", "ana")]
        )
        self.run_command("webhook", "geral", "--revoke", second["id"])
        self.assertEqual((self.can_post_to(first), self.can_post_to(second["address"])), (True, False))
        (line,) = self.run_command("webhook", "geral", "--list")
        self.assertIn(listed[0]["id"], line)
        self.run_command("webhook", "geral", "--revoke", second["id"], status=1)
        self.run_command("webhook", "geral", "--list", "--revoke", second["id"], status=2)

    def test_empty_id_to_revoke_creates_no_webhook(self):
        self.assertEqual(self.run_command("webhook", "geral", "--revoke", "", status=1), [])
        self.assertEqual(self.run_command("webhook", "geral", "--list"), [])

    def test_webhook_may_take_a_users_name_only_with_confirmation_and_if_that_user_has_no_password(self):
        self.board.do("login", user="bia")
        self.assertEqual(self.run_command("webhook", "geral", "--name", "bia", status=1), [])
        self.run_command("webhook", "geral", "--name", "bia", "--yes")
        self.assertEqual(self.run_command("webhook", "geral", "--name", "ana", "--yes", status=1), [])

    def test_imported_bots_name_needs_no_confirmation_and_a_removed_persons_cannot_be_freed(self):
        for name, source in ("CI", "s-bot"), ("edu", "s"):
            self.board.administer("import_user", user=name, source=source, verifier="01")
            self.board.administer("set", setting="banido", which=name, value=True)
        [address] = self.run_command("webhook", "geral", "--name", "CI")
        self.assertTrue(self.can_post_to(address))
        self.run_command("webhook", "geral", "--name", "edu", status=1)
        [advice] = self.screen.stderr_lines
        self.assertEqual(("edu" in advice, "free" in advice), (True, False))

    def test_login_token_from_a_machine_with_hostname_webhook_is_not_mistaken_for_a_webhook_token(self):
        self.patch(socket, "gethostname", lambda: "webhook")
        del self.environment["BULLETIN_TOKEN"]
        self.environment["BULLETIN_PASSWORD"] = "a password"
        self.run_command("login", "ana", "--password")
        devices = self.board.settings.get_all(TOKEN, "ana")
        self.assertEqual(list(map(self.board.settings.logins.legacy_webhook_user, devices)), [None, None])

    def test_webhook_is_not_created_if_the_page_url_is_unknown(self):
        self.board.configure(PAGE_URL, None)
        self.assertEqual(self.run_command("webhook", "geral", status=1), [])
        self.assertEqual(self.run_command("webhook", "geral", "--list"), [])
