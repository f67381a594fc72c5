"""Which channel a chat opens when there is no session to resume."""

from bulletin.cli.chat.first_channel import obvious_channel
from bulletin.core.board.settings import ARCHIVED, PRIVATE
from bulletin.core.operations.replies import ChannelNames
from tests.support.core_backed_board import CoreBoard
from tests.support.fake_terminal import SessionTestCase


class FirstChannelTests(SessionTestCase):
    joins_obvious_channel = True

    def setUp(self):
        super().setUp()
        self.board = self.sockets.board = CoreBoard()
        self.bia = {"user": "bia", "token": self.board.account("bia")}

    def create(self, channel, *texts):
        self.board.do("channel", **self.bia, channel=channel)
        for text in texts:
            self.board.do("publish", **self.bia, channel=channel, message=text)

    def test_first_line_goes_to_the_only_channel(self):
        self.create('turma "A" 2')
        self.begin(language="pt")
        self.type("oi")
        self.assertEqual(self.board.texts('turma "A" 2'), ["oi"])

    def test_empty_archived_and_unreadable_channels_do_not_count(self):
        self.create("general")
        self.create("geral", "Bom dia!")
        for channel, setting in (("2025", ARCHIVED), ("staff", PRIVATE)):
            self.create(channel, "x")
            self.board.do("set", **self.bia, channel=channel, setting=setting, value=True)
        self.assertEqual((self.begin().prompt, self.texts()), ("ana@geral> ", ["Bom dia!"]))

    def test_several_active_channels_are_listed(self):
        self.create("geral", "um")
        self.create("avisos", "dois")
        self.assertEqual(self.begin().prompt, "ana> ")
        self.assertLessEqual({"avisos", "geral"}, set(self.lines[-1].split()))

    def test_group_conversation_is_never_chosen(self):
        self.assertIsNone(obvious_channel(ChannelNames(("g",), seqs=(1,)), {"g"}))

    def test_no_channel_replaces_one_that_the_user_asked_for(self):
        self.create("geral")
        self.begin(connected=False)
        self.type("/join secreto")
        self.set_connected(True)
        self.pass_time(10)
        self.type("segredo")
        self.assertEqual((self.board.texts(), self.unsent_texts), ([], ["segredo"]))

    def test_channel_that_the_user_has_left_is_only_listed(self):
        self.create("geral", "oi")
        self.begin()
        self.type("/leave")
        self.assertEqual(self.begin().prompt, "ana> ")
        self.assertIn("geral", self.lines[-1])

    def test_script_starts_in_no_channel(self):
        self.create("geral")
        self.assertEqual((self.run_script("oi"), self.board.texts()), (1, []))
