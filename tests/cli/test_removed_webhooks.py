"""The commands that remove somebody name the webhooks that this revokes."""

from tests.cli.conversation_case import ConversationTestCase


class RemovedWebhookTests(ConversationTestCase):
    def setUp(self):
        super().setUp()
        self.board.with_page()
        self.run_as("ana", "space create 7A")
        self.run_as("ana", "create --private clube")
        self.run_as("ana", "space owner 7A bia")
        self.run_as("ana", "channel clube owner bia")
        self.run_as("bia", "webhook 7A --name notas")
        self.run_as("bia", "webhook clube --name agenda")

    def remaining(self):
        return [
            name for each in ("7A", "clube") for name in self.values("name", "ana", f"webhook {each} --list")
        ]

    def check(self, line, *, named, remaining, user="ana"):
        self.run_as(user, line)
        notices = " ".join(self.screen.stderr_lines)
        self.assertEqual([name for name in ("notas", "agenda") if name in notices], named)
        self.assertEqual(self.remaining(), remaining)

    def test_removal_names_and_revokes(self):
        self.check("space remove 7A bia --dry-run", named=["notas"], remaining=["notas", "agenda"])
        self.check("space remove 7A bia", named=["notas"], remaining=["agenda"])
        self.check("channel Clube remove Bia", named=["agenda"], remaining=[])

    def test_leaving_and_the_option_keep_them(self):
        self.check("channel clube remove bia", user="bia", named=[], remaining=["notas", "agenda"])
        self.check("space remove 7A bia --keep-webhooks", named=[], remaining=["notas", "agenda"])
