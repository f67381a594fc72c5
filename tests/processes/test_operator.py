from tempfile import TemporaryDirectory

from twisted.trial.unittest import SynchronousTestCase

from tests.processes.operator.bugs import BUGS, missing_functions
from tests.processes.operator.ledger import Ledger, Post, Violation
from tests.support.processors import enough_processors
from tests.transport.namespaces import run_in_namespaces

SHORT_FORM = ("--seed=68", "--actions=join-copy,join-two,recover,backup-cut-off,rescue-minority")
"""It finds each of the bugs that can be planted."""


class CampaignTests(SynchronousTestCase):
    @enough_processors()
    def test_no_post_is_lost_to_a_clone_a_backup_without_quorum_or_a_rescue(self):
        with TemporaryDirectory(ignore_cleanup_errors=True) as directory:
            report = run_in_namespaces("tests.processes.operator", f"--inside={directory}", *SHORT_FORM)
        self.assertIn("were kept, on 2 boards", report)

    def test_each_bug_replaces_an_existing_function(self):
        self.assertEqual([function for name in BUGS for function in missing_functions(name)], [])


class LedgerTests(SynchronousTestCase):
    """The new board was rescued from the old one at time 10, when that had one post."""

    def setUp(self):
        self.ledger = Ledger()
        self.old = self.ledger.new_board(0, {})
        self.post("first", 1, at=1)
        self.new = self.ledger.new_board(10, {"first": 1})

    def post(self, text, seq, at, page_of=None):
        self.ledger.posts.append(Post("page" if page_of else "client", text, at, at + 0.1, seq, page_of))

    def check(self, old, new):
        for board, texts in ((self.old, old), (self.new, new)):
            if board.is_alive:
                self.ledger.check_history(board, [*enumerate(texts, 1)], "m1")
        self.ledger.check()

    def test_client_may_switch_boards_once(self):
        self.post("before", 2, at=11)
        self.post("after", 2, at=12)
        self.check(["first", "before"], ["first", "after"])
        self.assertEqual(self.ledger.acknowledged(self.new), {"first": 1, "after": 2})

    def test_post_that_is_retried_at_the_switch_may_be_on_both_boards(self):
        self.post("before", 2, at=11)
        self.post("retried", 2, at=12)
        self.post("after", 3, at=13)
        for _ in range(2):
            self.check(["first", "before", "retried"], ["first", "retried", "after"])
        self.post("again", 4, at=14)
        old, new = ["first", "before", "retried", "again"], ["first", "retried", "after", "again"]
        self.assertRaises(Violation, self.check, old, new)

    def test_client_may_not_return(self):
        self.post("away", 2, at=11)
        self.post("back", 2, at=12)
        self.assertRaises(Violation, self.check, ["first", "back"], ["first", "away"])

    def test_post_of_a_client_must_be_on_some_board(self):
        self.post("lost", 2, at=11)
        self.assertRaises(Violation, self.check, ["first"], ["first"])

    def test_post_must_keep_its_number(self):
        self.post("moved", 2, at=11, page_of=self.new)
        self.assertRaises(Violation, self.check, ["first"], ["first", "other", "moved"])

    def test_page_may_not_write_to_another_board_even_unacknowledged(self):
        self.post("stray", None, at=11, page_of=self.new)
        self.assertRaises(Violation, self.check, ["first", "stray"], ["first"])

    def test_new_board_must_have_what_it_inherited(self):
        self.assertRaises(Violation, self.check, ["first"], [])

    def test_heir_owes_all_posts_of_the_board_that_ended(self):
        self.post("last", 2, at=9, page_of=self.old)
        self.old.ended, self.old.heir = 10, self.new
        self.assertRaises(Violation, self.check, [], ["first"])
        self.check([], ["first", "last"])
