"""A refused summary is sent later, and only a mailbox that stays closed is suspended."""

from bulletin.core.board.handlers.mail_rounds import (
    ADVANCE_MAIL_ROUND,
    OPEN_MAIL_ROUND,
    NewRound,
    RoundProgress,
)
from bulletin.core.board.settings import MAIL_OWED, MAIL_ROUND
from bulletin.core.server.mail import marks, strikes
from bulletin.core.server.mail.gateway import Delivery, Stage, Status
from bulletin.core.server.request_steps import internal_request
from tests.core.server.mail.summary_case import SummaryCase
from tests.support.mail_gateway import REJECTED, THROTTLED

EVERYBODY = "ana", "p0", "p1", "p2"


class RefusalTests(SummaryCase):
    def setUp(self):
        super().setUp()
        self.add_people(3)

    def refuse(self, answer, *users):
        self.mail.statuses = {f"{user}@school.invalid": answer for user in users}

    def received(self, announcement=None):
        """Run a round, and return each recipient's quotes."""
        if announcement:
            self.post(announcement)
        self.operate("mail_send")
        self.cluster.until(lambda: not self.status().is_sending)
        return {mail.content.user: self.quoted([mail]) for mail in self.mail.take(0)}

    def status(self):
        return self.cluster.leader.core.mailer.status()

    def test_quota_that_outlasts_rounds_loses_only_what_was_read(self):
        self.patch(marks, "MARKS_PER_COMMAND_MAX", 2)
        self.refuse(THROTTLED, "ana", "p0")
        self.assertEqual(self.received("first"), {"p1": ["first"], "p2": ["first"]})
        self.refuse(THROTTLED, *EVERYBODY)
        self.assertEqual((self.received("second"), self.problems()), ({}, ["mail_failing"]))
        self.assertEqual(self.status().deferred, 4)
        self.done("set", token=self.ana, setting="lido", which="avisos", value=2)
        self.refuse(None)
        self.assertEqual(self.received(), {"p0": ["first", "second"], "p1": ["second"], "p2": ["second"]})
        self.assertEqual((self.status().deferred, self.problems(), self.received()), (0, [], {}))

    def test_only_temporary_failures_are_retried_within_a_round_and_none_blocks_it(self):
        self.mail.statuses = {
            "ana@school.invalid": Delivery(Status.BUSY, "421", Stage.RCPT),
            "p0@school.invalid": REJECTED,
            "p1@school.invalid": Delivery(Status.REFUSED, "554", Stage.DATA, is_permanent=True),
        }
        self.assertEqual([*self.received("first")], ["p2"])
        self.refuse(None)
        self.assertEqual([mail.content.user for mail in self.mail.take(65)], ["ana"])
        self.assertEqual([*self.received()], ["p0", "p1"])

    def test_closed_mailboxes_raise_no_alarm_wherever_they_are_in_the_round(self):
        for closed in EVERYBODY[1:], EVERYBODY[:3]:
            self.refuse(REJECTED, *closed)
            self.assertEqual((len(self.received("news")), self.problems()), (1, []))
            self.assertEqual((self.received(), self.problems()), ({}, []))

    def test_known_closed_mailboxes_raise_no_alarm_when_everybody_else_has_read_the_post(self):
        self.refuse(REJECTED, *EVERYBODY[1:])
        self.received("first")
        self.done("set", token=self.ana, setting="lido", which="avisos", value=self.post("second")["seq"])
        self.assertEqual((self.received(), self.problems()), ({}, []))

    def test_retries_of_full_mailboxes_raise_no_alarm_until_they_have_worked_again(self):
        self.refuse(Delivery(Status.REFUSED, "452 4.2.2", Stage.RCPT), "ana", "p1", "p2")
        self.assertEqual(([*self.received("first")], self.received(), self.problems()), (["p0"], {}, []))
        self.refuse(None)
        self.received()
        self.refuse(THROTTLED, *EVERYBODY)
        self.assertEqual((self.received("second"), self.problems()), ({}, ["mail_failing"]))

    def test_dead_domains_raise_no_alarm_while_relaying_works_but_a_rejected_common_one_does(self):
        for name in "abcdef":
            self.add_address(self.token(name), f"home@{name}.invalid")
        self.mail.statuses = {f"home@{name}.invalid": REJECTED for name in "ace"}
        self.assertEqual((len(self.received("first")), self.problems()), (7, []))
        self.refuse(REJECTED, *EVERYBODY)
        self.assertEqual((len(self.received("second")), self.problems()), (6, ["mail_failing"]))

    def test_quota_that_rejects_the_rest_of_each_round_is_reported_and_suspends_nobody(self):
        self.patch(strikes, "EXCUSED_IN_A_ROW_MAX", 2)
        self.refuse(REJECTED, *EVERYBODY[1:])
        for _ in range(3):
            self.skip_days(2)
            self.assertEqual(([*self.received("news")], self.problems()), (["ana"], ["mail_failing"]))
        self.assertEqual(self.status().suspended, 0)

    def test_refused_codes_raise_an_alarm_only_if_three_people_have_asked(self):
        self.mail.status = REJECTED
        for number, user in enumerate(("ana", "ana", "ana", "p0", "p1")):
            self.assertEqual(self.problems(), [])
            self.ask_for_code(self.token(user), f"typo{number}@school.invalid")
            self.mail.take()
        self.assertEqual(self.problems(), ["mail_failing"])

    def test_mailbox_is_suspended_after_three_days_without_a_delivery(self):
        for closed in ("ana", "p0"), ("ana",), ("ana", "p0"):
            self.assertEqual(self.status().suspended, 0)
            self.skip_days(1.6)
            self.refuse(REJECTED, *closed)
            self.received("news")
        self.assertEqual((self.email(self.ana)["suspended"], self.status().suspended), (True, 1))
        self.refuse(None)
        self.assertEqual([*self.received("more")], ["p0", "p1", "p2"])
        for is_on in False, True:
            self.operate("mail_set", on=is_on)
            self.assertEqual(self.done("about").get("mail", False), is_on)
        self.assertFalse(self.email(self.ana)["suspended"])

    def test_forbidden_relaying_is_reported_and_suspends_nobody(self):
        self.add_address(self.ana, "ana@local.invalid")
        self.refuse(REJECTED, *EVERYBODY)
        for text in "too old", "second", "third":
            self.skip_days(2)
            self.assertEqual((self.received(text), self.problems()), ({"ana": [text]}, ["mail_failing"]))
        self.assertEqual((self.received(), self.problems()), ({}, ["mail_failing"]))
        self.refuse(REJECTED, "p0", "p1")  # The mail server is repaired in the middle of a round.
        self.assertEqual((self.received(), self.problems()), ({"p2": ["second", "third"]}, []))
        self.refuse(None)
        self.assertEqual([*self.received()], ["p0", "p1"])

    def test_erasure_and_switching_mail_off_end_what_is_owed(self):
        self.refuse(REJECTED, "ana", "p0")
        self.received("before")
        self.operate("erase_user", which="ana")
        self.assertEqual([*self.settings.by_subject(MAIL_OWED)], ["p0"])
        self.refuse(None)
        for is_on in False, True:
            self.operate("mail_set", on=is_on)
        self.assertEqual((self.mail.take(), self.status().deferred, self.received()), ([], 0, {}))

    def test_users_whom_an_old_level_listed_as_refused_lose_nothing(self):
        self.post("first")
        server, board = self.cluster.leader, self.cluster.leader.replica.board

        def apply(draft):
            request = internal_request()
            step = server.core.requests.command(request, self.cluster.now, draft, deduplicate=False)
            server.core.router.run_step(request, step, self.cluster.now)
            self.cluster.run(0.1)

        apply(OPEN_MAIL_ROUND.draft("", NewRound(delay=60.0)))
        ana, last = (board.streams.by_name[user].number for user in ("ana", "p2"))
        apply(
            ADVANCE_MAIL_ROUND.draft(
                "", RoundProgress(self.settings.get(MAIL_ROUND).last, last, [ana], False)
            )
        )
        mails = self.mail.take(120)
        self.assertEqual([(mail.content.user, self.quoted([mail])) for mail in mails], [("ana", ["first"])])
