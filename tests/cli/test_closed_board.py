"""What the commands say on a board that awaits its setup."""

from bulletin.core.board.settings import ADMINISTRATOR, INVITE_ONLY, POLICY
from tests.cli.conversation_case import ConversationTestCase


class ClosedBoardTests(ConversationTestCase):
    def setUp(self):
        super().setUp()
        self.board.configure(POLICY, INVITE_ONLY)

    def advice(self, line):
        self.set_stdin("segredo longo\n")
        self.run_as("zeca", line, status=1)
        return " ".join(self.screen.stderr_lines)

    def test_refusals_say_how_to_open_it_until_it_is_set_up(self):
        lines = "login zeca", "login zeca --password", "login zeca --invite abc", "history geral"
        for line in lines:
            self.assertIn("policy open", self.advice(line), line)
        self.board.configure(ADMINISTRATOR, True, "ana")
        for line in lines:
            self.assertNotIn("policy open", self.advice(line), line)
