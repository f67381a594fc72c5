"""Runs fixed seeds, the races and the full lists, and checks that planted bugs are found."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.errors import Refusal
from bulletin.core.operations.table import WRITE_NAMES
from tests.generated import bugs
from tests.generated.board import AwkwardBoard
from tests.generated.campaign import play_script, run_seed, scripted_board
from tests.generated.full_lists import FILLERS, anonymous_question_that_grows
from tests.generated.races import race_with_removals
from tests.generated.restoring import check_restore
from tests.generated.script import DAY, founding

SEEDS = range(4)


def run_races(examples):
    with AwkwardBoard().explaining_failure() as board:
        founding(board)
        race_with_removals(board, examples)


class CampaignTests(SynchronousTestCase):
    def check_seed(self, seed):
        board = run_seed(seed)
        self.assertGreater(len(board.succeeded), board.request_count / 4, "too many requests are refused")

    def check_full_lists(self, fill):
        with AwkwardBoard().explaining_failure() as board:
            founding(board)
            fill(board)
            for example in scripted_board().succeeded:
                if example.operation.encode() not in WRITE_NAMES:
                    board.send(example)
            check_restore(board)

    def test_invariants_hold_while_a_requests_post_is_removed(self):
        run_races(scripted_board().succeeded)

    def test_restore_stops_a_waiting_post_but_not_a_reminder(self):
        founding(board := AwkwardBoard())
        for destination in {"channel": "geral"}, {"dst": "ana"}:
            board.do("ana", "schedule", message="oi", at=board.cluster.now.wall + DAY, **destination)
        check_restore(board)


for _seed in SEEDS:
    setattr(CampaignTests, f"test_seed_{_seed}", lambda self, seed=_seed: self.check_seed(seed))
for _fill in FILLERS:
    setattr(
        CampaignTests, f"test_full_{_fill.__name__}", lambda self, fill=_fill: self.check_full_lists(fill)
    )


class PlantedBugTests(SynchronousTestCase):
    def test_unreadable_report_of_a_webhooks_post_is_found(self):
        board = AwkwardBoard()
        with bugs.webhook_report(), self.assertRaisesRegex(AssertionError, "can't be read.*denuncia"):
            play_script(board)
        self.assertEqual(board.succeeded[-1].operation, "report")

    def test_oversized_anonymous_question_is_found(self):
        founding(board := AwkwardBoard())
        with bugs.growing_question(), self.assertRaises(Refusal):
            anonymous_question_that_grows(board)

    def test_answer_accepted_during_its_deletion_is_found(self):
        examples = [each for each in scripted_board().succeeded if each.operation == "accept"]
        with bugs.overtaking_deletion(), self.assertRaisesRegex(AssertionError, "accepted answer"):
            run_races(examples)

    def test_stale_index_is_found(self):
        with bugs.stale_index(), self.assertRaisesRegex(AssertionError, "differs from the reloaded"):
            play_script(AwkwardBoard())
