"""A request that only serves a hint or a warning may be refused or time out, without harm to the command."""

from itertools import product
from unittest import mock

from bulletin.client.connection import BoardConnection, NoAnswer, Refused
from bulletin.core.errors import Code, Refusal
from bulletin.core.operations.directory import FindPeople
from bulletin.core.operations.settings import ShowSettings
from bulletin.core.operations.spaces import ListSpaces
from tests.support.command_test_case import CoreCommandTestCase
from tests.support.core_backed_board import CoreBoard
from tests.support.fake_terminal import SessionTestCase

ERRORS = Refused(Refusal(Code.FULL), ""), NoAnswer(write=False)


def failing(kinds, error):
    """Return a context manager in which requests of these types raise an error."""
    ask = BoardConnection.ask

    async def ask_or_fail(link, request, *arguments, **options):
        if isinstance(request, kinds):
            raise error
        return await ask(link, request, *arguments, **options)

    return mock.patch.object(BoardConnection, "ask", ask_or_fail)


class CommandTests(CoreCommandTestCase):
    def test_unknown_channel_is_reported_without_a_suggestion(self):
        self.log_in()
        for error in ERRORS:
            with failing(ListSpaces, error):
                lines = self.run_command("--json", "--exact", "history", "7A/avisos", status=1)
            self.assertIn(Refusal(Code.NO_SUCH_CHANNEL).word, lines[0])


class ChatTests(SessionTestCase):
    def test_session_starts_joins_and_posts(self):
        self.board = self.sockets.board = CoreBoard()
        self.board.write("geral")
        for number, (kind, error) in enumerate(product((ShowSettings, FindPeople), ERRORS)):
            with failing(kind, error):
                self.begin(f"ana{number}")
                self.type("/join geral", f"@zeca {number}", seconds=0.3)
            self.assertEqual((self.board.texts()[-1:], self.errors), ([f"@zeca {number}"], []), (kind, error))
