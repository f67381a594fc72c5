"""Answers and handouts are judged by their author's role at the time of writing."""

import json
from importlib.resources import files

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board import staff_posts
from tests.core.server.questions_case import HERE, QuestionsTestCase
from tests.generated.board import OPERATOR, CheckedBoard
from tests.generated.script import founding, upload


class RoleChangeTests(QuestionsTestCase):
    def waiting(self):
        return [post["seq"] for post in self.done("unanswered", **self.marta, **HERE)["messages"]]

    def test_only_replies_from_the_time_as_staff_are_answers(self):
        questions = []
        for role in "membro", "moderador", "membro", "dono":
            self.give_role("eva", role)
            questions.append(self.write(self.bia))
            [event, *_] = self.events_of(self.rui, lambda: self.write(self.eva, reply=questions[-1]))
            self.assertEqual("staff" in event["post"], role != "membro")
        self.change(self.ana, "banido", True, which="eva")
        self.assertEqual(self.waiting(), questions[::2])
        self.assertEqual(["staff" in self.post_at(seq + 1) for seq in questions], [False, True, False, True])

    def test_a_question_keeps_waiting_after_its_askers_promotion(self):
        named, anonymous = self.write(self.bia), self.ask_anonymously(self.bia)
        self.give_role("bia", "moderador")
        self.write(self.bia, "A notice")
        follow_up = self.ask_anonymously(self.bia, reply=anonymous)
        self.assertNotIn("staff", self.post_at(follow_up))
        self.give_role("bia", "membro")
        self.assertEqual(self.waiting(), [named, anonymous])

    def test_the_summary_and_the_queue_agree_with_the_page(self):
        for case in json.loads((files("tests.support") / "question_cases.json").read_text()):
            root = 0
            for user, *as_staff in map(str.split, case["posts"]):
                self.give_role(user, "moderador" if as_staff else "membro")
                seq = self.write(getattr(self, user), reply=root)
                root = root or seq
            [summary] = self.done("threads", **self.marta, **HERE, limit=1)["threads"]
            since = case["waiting_since"] and case["waiting_since"] + root - 1
            self.assertEqual((summary["answered"], summary["waiting_since"]), (case["answered"], since), case)
            self.assertEqual(root in self.waiting(), since > 0, case)

    def test_the_oldest_period_makes_room(self):
        self.patch(staff_posts, "CHANGES_MAX", 2)
        for role in "moderador", "membro", "moderador":
            self.give_role("eva", role)
            self.write(self.eva)
        self.assertEqual(self.waiting(), [1, 2])


class UpgradeTests(SynchronousTestCase):
    def test_queues_and_handouts_outlast_the_upgrade_and_a_handover(self):
        board, spaces = CheckedBoard(), ("active", "archived", "trashed")
        founding(board)
        for space in spaces:
            board.do("ana", "create_space", space=space, members=["bia", "caio", "root"])
            for user in "ana", "caio", "root":
                place = {"channel": f"{space}-duvidas"}
                seq = board.do("bia", "publish", **place, message=f"To {user}")["seq"]
                board.do(user, "publish", **place, message=user, reply=seq, files=upload(board, user))

        def texts(operation, space, **fields):
            posts = board.do("bia", operation, channel=f"{space}-duvidas", **fields)["messages"]
            return [post["message"].splitlines()[0] for post in posts]

        def check():
            for space in spaces:
                self.assertEqual(texts("unanswered", space), ["To caio"])
                self.assertEqual(texts("files", space, by_staff=True), ["root", "ana"])

        check()
        board.set("ana", "arquivado", channel="archived", whole_space=True)
        board.do("ana", "trash", channel="trashed", whole_space=True)
        board = CheckedBoard(1, level=22, source=board)
        board.do("ana", "restore", channel="trashed")
        check()
        for space in spaces:
            board.do(OPERATOR, "set_roles", space=space, owners=["caio"], remove=["ana", "root"])
        check()
        self.assertEqual(texts("files", "active", staff_only=True), ["caio"])
        board.check()
