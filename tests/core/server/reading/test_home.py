"""The operation ``home``: questions and announcements across a user's spaces."""

from bulletin.core.board.settings import NOTIFY_NONE
from bulletin.storage.indexes import question_queries
from tests.core.server.questions_case import QuestionsTestCase

CALC, FIS = {"channel": "calc-duvidas"}, {"channel": "fis-duvidas"}


class HomeTests(QuestionsTestCase):
    def setUp(self):
        super().setUp()
        for space in "calc", "fis":
            self.done("create_space", **self.marta, space=space, members=["ana", "bia", "eva", "rui"])
        self.change(self.marta, "anonimas", True, **CALC)

    def section(self, who, name, **fields):
        return [row.get("post", row)["message"] for row in self.done("home", **who, **fields)[name]]

    def counts(self):
        return [(each["waiting"], each["more"]) for each in self.done("home", **self.marta)["channels"]]

    def test_staff_get_the_longest_wait_first_across_spaces(self):
        self.write(self.bia, "outside a space")
        for text, place in ("a", CALC), ("b", FIS), ("c", CALC):
            self.say(self.bia, text, **place)
        self.assertEqual(self.section(self.marta, "waiting"), ["a", "b", "c"])
        self.cluster.run(2)
        for who in self.marta, self.bia:
            self.say(who, "reply", **CALC, reply=1)
        self.assertEqual(self.section(self.marta, "waiting"), ["b", "c", "a"])
        times = [row["since"] for row in self.done("home", **self.marta)["waiting"]]
        self.assertGreater(times[2], times[1] + 1)
        for who in self.ana, self.bia:
            self.assertEqual(self.section(who, "waiting"), [])
        self.patch(question_queries, "WAITING_LISTED_MAX", 1)
        self.assertEqual(self.section(self.marta, "waiting"), ["b"])
        self.assertEqual(self.counts(), [(2, False), (1, False)])

    def test_channels_share_the_examined_threads_but_an_old_one_can_be_kept_waiting(self):
        self.patch(question_queries, "WAITING_MAX", 4)
        self.say(self.bia, "quiet", **FIS)
        for text in "abcde":
            self.say(self.bia, text, **CALC)
        self.assertEqual(self.counts(), [(3, True), (1, False)])
        self.done("keep_waiting", **self.bia, **CALC, seq=1)
        self.assertEqual(self.section(self.marta, "waiting"), ["quiet", *"ade"])

    def test_answered_threads_leave_room_and_a_cut_scan_continues(self):
        self.patch(question_queries, "WAITING_MAX", 2)
        self.patch(question_queries, "SCANNED_MAX", 4)
        self.say(self.bia, "forgotten", **CALC)
        for text in "abcde":
            answer = self.say(self.marta, "reply", **CALC, reply=self.say(self.bia, text, **CALC))
        self.assertEqual(self.counts(), [(0, True), (0, False)])
        self.assertEqual(self.counts(), [(1, False), (0, False)])
        self.done("delete", **self.marta, **CALC, seq=answer)
        self.assertEqual(self.section(self.marta, "waiting"), ["forgotten", "e"])

    def test_own_questions_include_anonymous_ones_and_unresolved_ones_come_first(self):
        self.done("ask_anonymously", **self.bia, **CALC, message="anonymous")
        self.done("ask_anonymously", **self.bia, **CALC, message="follow-up", reply=1)
        self.say(self.bia, "named", **FIS)
        self.say(self.bia, "reply", **FIS, reply=self.say(self.eva, "of eva", **FIS))
        for operation in "resolve", "delete":
            self.done(operation, **self.bia, **CALC, seq=self.say(self.bia, operation, **CALC))
        self.assertEqual(self.section(self.bia, "mine"), ["named", "anonymous", "resolve"])
        self.patch(question_queries, "OWN_LISTED_MAX", 2)
        self.assertTrue(self.done("home", **self.bia)["more_mine"])

    def test_an_own_question_that_waits_is_not_displaced_by_answered_ones(self):
        self.patch(question_queries, "OWN_LISTED_MAX", 2)
        self.say(self.bia, "waits", **FIS)
        for text in "ab":
            self.say(self.marta, "reply", **CALC, reply=self.say(self.bia, text, **CALC))
        self.assertEqual(self.section(self.bia, "mine"), ["b", "waits"])

    def test_announcements_stay_until_read_and_each_space_gets_its_turn(self):
        for text, channel in (
            ("f", "fis"),
            ("a", "calc"),
            ("b", "calc"),
            ("c", "calc"),
            ("x", "calc-conversa"),
        ):
            self.say(self.marta, text, channel=channel)
        self.assertEqual(self.section(self.marta, "announcements"), [])
        self.assertEqual(self.section(self.bia, "announcements"), [*"cfba"])
        self.done("delete", **self.marta, channel="calc", seq=3)
        self.change(self.bia, "lido", 1, which="calc")
        self.assertEqual(self.section(self.bia, "announcements"), [*"bf"])
        self.assertEqual(self.section(self.bia, "announcements", positions="- 0 1 fis"), ["b"])
        self.patch(question_queries, "ANNOUNCEMENTS_LISTED_MAX", 2)
        more = [self.done("home", **who)["more_announcements"] for who in (self.bia, self.eva)]
        self.assertEqual(more, [False, True])

    def test_announcements_outside_spaces_are_listed_unless_muted_archived_or_unreadable(self):
        school = {"channel": "escola"}
        self.done("channel", **self.marta, **school)
        self.change(self.marta, "anuncios", True, **school)
        self.say(self.marta, "Fechada", **school)
        for who, setting, value, place in (
            (self.bia, "avisos", NOTIFY_NONE, {"which": "escola"}),
            (self.marta, "arquivado", True, school),
            (self.marta, "privado", True, school),
        ):
            self.assertEqual(self.section(self.bia, "announcements"), ["Fechada"], setting)
            self.change(who, setting, value, **place)
            self.assertEqual(self.section(self.bia, "announcements"), [], setting)
            self.change(who, setting, None, **place)

    def test_a_newcomer_gets_the_announcements_since_joining_the_board(self):
        school = {"channel": "escola"}
        self.done("channel", **self.marta, **school)
        self.change(self.marta, "anuncios", True, **school)
        for number in range(30):
            self.say(self.marta, f"Antigo {number}", **school)
        newcomer = {"user": "Ana Lú", "token": self.token("Ana Lú")}
        self.say(self.marta, "Novo", **school)
        listed = self.section(newcomer, "announcements")
        self.assertEqual((listed[0], "Antigo 0" in listed), ("Novo", False))

    def test_an_announcement_can_be_read_before_older_ones(self):
        for text, reply in ("a", None), ("b", None), ("c", 1):
            self.say(self.marta, text, channel="calc", reply=reply)
        for seq in 2, 3:
            self.done("mark_thread", **self.bia, channel="calc", thread=seq, seq=seq)
        self.assertEqual(self.section(self.bia, "announcements"), ["a"])

    def test_a_space_that_is_archived_trashed_or_left_is_omitted(self):
        def sizes():
            sections = (self.marta, "waiting"), (self.bia, "mine"), (self.bia, "announcements")
            return [len(self.section(*each)) for each in sections]

        self.say(self.marta, "Prova", channel="calc")
        self.done("ask_anonymously", **self.bia, **CALC, message="?")
        self.done("keep_waiting", **self.marta, **CALC, seq=self.say(self.marta, "Vou ver", **CALC, reply=1))
        for operation, fields, expected in (
            ("set", {"setting": "arquivado", "whole_space": True, "value": True}, [0, 0, 0]),
            ("set", {"setting": "arquivado", "whole_space": True}, [1, 1, 1]),
            ("trash", {"whole_space": True}, [0, 0, 0]),
            ("restore", {}, [1, 1, 1]),
            ("set", {"setting": "papel", "which": "bia"}, [1, 0, 0]),
        ):
            self.done(operation, **self.marta, channel="calc", **fields)
            self.assertEqual(sizes(), expected, (operation, fields))

    def received_by_others(self, name):
        self.setUp()
        asker, received = getattr(self, name), []
        cursor = self.done("changes", **self.rui)["cursor"]
        for who, operation, fields in (
            (asker, "ask_anonymously", {}),
            (self.marta, "publish", {"reply": 1}),
            (asker, "ask_anonymously", {"reply": 2}),
            (asker, "accept", {"seq": 2}),
            (asker, "keep_waiting", {"seq": 1}),
        ):
            self.done(operation, **who, **CALC, **fields, message="?")
            received.append(self.done("changes", **self.rui, cursor=cursor))
            received += [self.done("home", **each | {"user": "bia"}) for each in (self.rui, self.marta)]
        return received

    def test_others_receive_the_same_whoever_asks_anonymously(self):
        self.assertEqual(self.received_by_others("bia"), self.received_by_others("eva"))
