"""A post changes after the server has prepared a command for it, but before that command is applied."""

from tests.core.server.later.case import WEEKLY, LaterCase


class RaceTests(LaterCase):
    def overtake(self, *requests):
        """Send ``bia``'s requests while the disk hangs, so that the server sees their effects a second later."""
        self.cluster.leader.hang_disk()
        calls = []
        for operation, fields in requests:
            calls.append(self.cluster.send(operation, **self.bia, **fields))
            self.cluster.run(0.1)
        self.cluster.run(1)
        self.assertEqual([call.reply for call in calls], [{}] * len(calls))
        self.cluster.leader.free_disk()
        self.cluster.run(5)
        self.assertTrue(calls[0].ok, calls[0].reply)
        return calls

    def test_post_that_is_cancelled_at_the_last_moment_is_not_sent(self):
        self.overtake(("unschedule", {"number": self.schedule(self.bia, after=0.5)}))
        self.assertEqual((self.posts(), self.waiting(self.bia)), ([], []))

    def test_post_that_is_postponed_at_the_last_moment_waits(self):
        at = self.now + 60
        self.overtake(("reschedule", {"number": self.schedule(self.bia, after=0.5), "at": at}))
        self.assertEqual((self.posts(), [post["at"] for post in self.waiting(self.bia)]), ([], [at]))

    def test_post_that_is_edited_at_the_last_moment_has_the_mentions_of_its_new_text(self):
        number = self.schedule(self.bia, "@ana", after=0.5, **WEEKLY)
        self.overtake(("reschedule", {"number": number, "message": "@caio"}))
        [post] = self.done("history", channel="sala")["messages"]
        self.assertEqual((post["message"], post["mencoes"]), ("@caio", ["caio"]))

    def test_post_that_is_stopped_at_the_last_moment_is_not_sent(self):
        self.schedule(self.bia, after=0.5)
        self.overtake(("end_logins", {}))
        self.assertEqual((self.posts(), self.waiting(self.bia)[0]["problem"]), ([], "logins_ended"))

    def test_sending_now_is_refused_if_an_edit_has_come_first(self):
        post = {"number": self.schedule(self.bia, "@ana")}
        _, sending = self.overtake(("reschedule", post | {"message": "@caio"}), ("send_scheduled", post))
        self.assertEqual((sending.data.get("motivo"), self.posts()), ("agendada_mudou", []))

    def test_author_is_not_told_of_a_stopped_post_that_she_has_already_cancelled_or_resumed(self):
        for operation in "unschedule", "reschedule":
            post = {"number": self.schedule(self.bia)}
            self.cluster.send("end_logins", **self.bia)
            self.cluster.until(self.settings.waiting.untold.keys)
            self.overtake((operation, post))
            self.assertEqual(self.notes(self.bia), [], operation)
