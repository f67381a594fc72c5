"""Tests ``mark_read``, which saves many read positions at once."""

from random import Random

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.handlers import read_positions
from bulletin.core.board.settings import (
    ITEM_SHARE,
    MARKED_UNREAD,
    READ_GENERATION,
    READ_POSITION,
    THREAD_READ,
)
from bulletin.core.errors import Reason
from bulletin.core.operations.read_positions import POSITIONS_PER_WRITE_MAX
from tests.support.core_backed_board import CoreBoard


class MarkReadTests(SynchronousTestCase):
    def setUp(self):
        self.board = CoreBoard()
        self.prof, self.ana, self.bia = (
            {"user": name, "token": self.board.account(name)} for name in ("prof", "ana", "bia")
        )
        kinds = {"aula 1": {}, "forum": {"threads": True}, "mural": {"private": True, "announcements": True}}
        for channel, kind in kinds.items():
            self.board.do("channel", **self.prof, channel=channel, **kind)
            for user in ("ana", "bia") if "private" in kind else ():
                self.board.do(
                    "set", **self.prof, channel=channel, setting="papel", which=user, value="membro"
                )
            for _ in range(5):
                self.board.do("publish", **self.prof, channel=channel, message="oi")

    def values(self, setting, user="ana"):
        return dict(self.board.settings.get_all(setting, user))

    def test_batch_has_the_effect_of_a_set_for_each_position(self):
        rng, names = Random(1), ("aula 1", "forum", "mural", "prof", "ninguém")
        for round_ in range(40):
            thread = {"channel": rng.choice(names[:3]), "thread": 1, "seq": rng.randrange(6)}
            positions = [
                (rng.randrange(1 + round_ // 4), rng.randrange(9), name) for name in rng.sample(names, 3)
            ]
            for who in self.ana, self.bia:
                self.board.do("mark_thread", **who, **thread)
            lines = "\n".join(f"- {generation} {seq} {name}" for generation, seq, name in positions)
            self.board.do("mark_read", **self.ana, positions=lines)
            for generation, seq, name in positions:
                self.board.do("set", **self.bia, setting="lido", which=name, value=seq, generation=generation)
            for setting in READ_POSITION, READ_GENERATION:
                self.assertEqual(self.values(setting), self.values(setting, "bia"))
            self.assertEqual(self.values(THREAD_READ).keys(), self.values(THREAD_READ, "bia").keys())

    def test_marks_are_removed_only_on_request_and_only_the_users_in_the_named_channels(self):
        for who, channel in (self.ana, "forum"), (self.ana, "aula 1"), (self.bia, "forum"):
            self.board.do("mark_thread_unread", **who, channel=channel, seq=2)
        self.board.do("mark_read", **self.ana, positions="- 0 5 forum")
        self.assertEqual(len(self.values(MARKED_UNREAD)), 2)
        self.board.do("mark_read", **self.ana, positions="- 0 5 forum", unmark=True)
        (kept,) = self.values(MARKED_UNREAD)
        self.assertIn("aula 1", kept)
        self.assertEqual(len(self.values(MARKED_UNREAD, "bia")), 1)

    def test_invalid_line_refuses_the_whole_batch(self):
        too_many = "\n".join(["- 0 1 forum"] * POSITIONS_PER_WRITE_MAX)
        for line in "2 0 1 forum", f"- {2**41} 1 forum", "- 0 1 " + "x" * 65, "- 0 forum", too_many:
            answer = self.board.ask("mark_read", **self.ana, positions=f"- 0 1 mural\n{line}")
            self.assertEqual(answer["status"], "erro", line)
        self.assertEqual(self.values(READ_POSITION), {})

    def test_full_share_refuses_only_a_batch_with_a_new_position(self):
        self.board.do("mark_read", **self.ana, positions="- 0 1 forum")
        self.board.configure(ITEM_SHARE, 1)
        answer = self.board.ask("mark_read", **self.ana, positions="- 0 4 forum\n- 0 4 mural")
        self.assertEqual(
            (answer["motivo"], self.values(READ_POSITION)), (Reason.ITEM_SHARE.word, {"forum": 1})
        )
        self.board.do("mark_read", **self.ana, positions="- 0 4 forum")
        self.assertEqual(self.values(READ_POSITION), {"forum": 4})

    def test_long_list_drops_unknown_names_and_has_a_limit(self):
        for start in 0, 500:
            lines = "\n".join(f"- 0 1 x{number}" for number in range(start, start + 500))
            self.board.do("mark_read", **self.ana, positions=lines)
        self.board.do("mark_read", **self.ana, positions="- 0 1 forum")
        self.assertEqual(self.values(READ_POSITION), {"forum": 1})
        self.patch(read_positions, "CONVERSATIONS_PER_USER_MAX", 2)
        answer = self.board.ask("mark_read", **self.ana, positions="- 0 1 mural\n- 0 1 prof")
        self.assertEqual(answer["motivo"], Reason.TOO_MANY_CONVERSATIONS.word)
