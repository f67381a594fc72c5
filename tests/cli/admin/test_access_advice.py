"""What ``policy`` and ``user remove`` say about the ways in that remain."""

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
        for words in (), ("invite",), ("accounts",), ("open",):
            self.assertNotIn("spy", self.run_command("policy", *words))

    def test_policy_says_how_to_open_a_board_that_awaits_its_setup(self):
        self.cluster.leader.replica.board.settings.set("politica", "", "", "convite")
        self.assertIn("policy open", self.run_command("policy"))
        self.assertNotIn("policy open", self.run_command("policy", "invite"))
