"""A request that a deletion overtakes gets the same answer as one that is sent after the deletion."""

from bulletin.core.board.handlers import posts
from bulletin.core.board.settings import LAST_DELETED
from tests.core.server.questions_case import HERE, QuestionsTestCase

GONE = "mensagem_inexistente"


class OvertakingDeletionTests(QuestionsTestCase):
    def begin_thread(self):
        question = self.write(self.eva)
        return question, self.write(self.rui, "Assim.", reply=question)

    def race(self, *requests):
        """Have all requests inspected before the first is applied, and return their error codes."""
        calls = [self.cluster.send(service, **fields) for service, fields in requests]
        self.cluster.until(lambda: all(call.answered_at for call in calls))
        return [call.data.get("erro") for call in calls]

    def test_only_requests_that_need_the_deleted_post_are_refused(self):
        for service, fields, needed in (
            ("accept", self.eva, ("question", "answer")),
            ("accept", self.eva | {"remove": True}, ("question",)),
            ("resolve", self.eva, ("question",)),
            ("keep_waiting", self.eva, ("question",)),
            ("mark_thread_unread", self.eva, ("question",)),
            ("mark_thread_unread", self.eva | {"remove": True}, ()),
            ("follow", self.eva, ()),
            ("pin", self.marta, ("answer",)),
            ("pin", self.marta | {"remove": True}, ()),
            ("react", self.eva | {"emoji": "👍"}, ("answer",)),
            ("report", self.eva | {"reason": "cola"}, ("answer",)),
            ("edit", self.rui | {"message": "Ou assim."}, ("answer",)),
            ("delete", self.rui, ()),
        ):
            for deleted in "question", "answer":
                question, answer = self.begin_thread()
                deletion = self.marta | HERE | {"seq": answer if deleted == "answer" else question}
                request = fields | HERE | {"seq": answer}
                codes = self.race(("delete", deletion), (service, request))
                expected = GONE if deleted in needed else None
                self.assertEqual(codes, [None, expected], (service, deleted))
                self.assertEqual(self.ask(service, **request).get("erro"), expected, (service, deleted))

    def test_question_stays_open_if_a_reviewer_deletes_the_answer(self):
        question, answer = self.begin_thread()
        self.done("report", **self.bia, **HERE, seq=answer, reason="cola")
        verdict = {"report": self.done("reports", **self.marta)["reports"][0]["id"], "delete": True}
        codes = self.race(
            ("accept", self.eva | HERE | {"seq": answer}), ("close_report", self.marta | verdict)
        )
        self.assertEqual(codes, [GONE, None])  # Closing needs no read, so it reaches the log first.
        self.assertFalse(self.post_at(question).get("resolved"))

    def test_retry_after_the_deletion_gets_its_original_answer(self):
        _, answer = self.begin_thread()
        self.done("accept", **self.eva, **HERE, seq=answer, id="once")
        self.done("delete", **self.rui, **HERE, seq=answer)
        self.done("accept", **self.eva, **HERE, seq=answer, id="once")

    def test_record_is_bounded_and_a_repeated_deletion_does_not_flush_it(self):
        self.patch(posts, "LAST_DELETED_MAX", 2)
        first, second = self.begin_thread()
        third = self.write(self.eva)
        self.done("delete", **self.marta, **HERE, seq=first)
        self.done("delete_recent", **self.ana, which="rui")
        for _ in range(2):
            self.done("delete", **self.marta, **HERE, seq=third)
        settings = self.cluster.leader.replica.board.settings
        self.assertEqual(settings.get(LAST_DELETED, HERE["channel"]), [third, second])
