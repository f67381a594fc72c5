"""Tests of read positions with generations, and of the final counts of unread posts."""

from itertools import permutations

from bulletin.storage.indexes import unread_queries
from tests.core.server.case import AWKWARD_CHANNEL
from tests.core.server.set_up_case import SetUpBoardTestCase


class UnreadTestCase(SetUpBoardTestCase):
    def state(self, who, name="geral", **fields):
        found = self.done("unread", **who, final=True, **fields)["conversations"]
        return next((each for each in found if each["name"] == name), {})

    def unread(self, who, name="geral", **fields):
        state = self.state(who, name, **fields)
        bounds = state.get("ranges", [])
        seqs = [
            seq
            for first, last in zip(bounds[::2], bounds[1::2], strict=True)
            for seq in range(first, last + 1)
        ]
        self.assertEqual(state.get("count", 0), len(seqs))
        return seqs

    def fill(self, count, channel="geral"):
        for number in range(count):
            self.say(self.ana, f"n{number}", channel)


class PositionTests(UnreadTestCase):
    def save(self, seq, **fields):
        self.change(self.bia, "lido", seq, which="geral", **fields)
        state = self.state(self.bia)
        return state.get("generation", 0), state["read"]

    def test_order_of_saves_does_not_matter(self):
        self.fill(9)
        for order in permutations([(0, 9), (1, 2), (1, 4)]):
            self.assertEqual(self.save(None), (0, 0))
            self.assertEqual([self.save(seq, generation=generation) for generation, seq in order][-1], (1, 4))

    def test_client_without_generations_starts_one_by_lowering(self):
        self.fill(9)
        self.assertEqual(self.save(7, only_higher=True), (0, 7))
        self.assertEqual(self.save(3, only_higher=True), (0, 7))
        self.assertEqual(self.save(3), (1, 3))
        self.assertEqual(self.save(9, generation=0), (1, 3))
        self.assertEqual(self.save(5), (1, 5))
        self.assertEqual(self.done("settings", **self.bia)["settings"]["lido"], {"geral": 5})

    def test_seen_mention_is_read_until_it_is_marked_as_unread(self):
        self.fill(2)
        for _ in range(2):
            self.say(self.ana, "@bia", reply=1)
        self.done("mark_thread", **self.bia, channel="geral", thread=4, seq=4)
        self.assertEqual((self.unread(self.bia), self.state(self.bia)["mentions"]), ([1, 2, 3], [3]))
        elsewhere = self.say(self.ana, "@bia", AWKWARD_CHANNEL)
        self.done("mark_thread", **self.bia, channel=AWKWARD_CHANNEL, thread=elsewhere, seq=elsewhere)
        self.save(0, generation=1)
        self.assertEqual(self.state(self.bia)["mentions"], [3, 4])
        self.assertEqual(self.unread(self.bia, AWKWARD_CHANNEL), [])

    def test_unsaved_mark_lowers_a_position_in_a_thread(self):
        self.fill(2)
        self.done("mark_thread", **self.bia, channel="geral", thread=1, seq=1)
        self.assertEqual(self.unread(self.bia, positions="1 0 0 geral"), [2])
        self.assertEqual(self.unread(self.bia, positions="1 1 0 geral"), [1, 2])
        self.done("mark_thread", **self.bia, channel="geral", thread=1, seq=0)
        self.assertEqual(self.unread(self.bia), [1, 2])

    def test_unsaved_mark_counts_as_it_will_once_it_is_saved(self):
        self.fill(5)
        for thread, seq in (0, 4), (5, 5):
            self.done("mark_thread", **self.bia, channel="geral", thread=thread, seq=seq)
        self.assertEqual(self.unread(self.bia, positions="- 0 1 geral"), [])
        self.assertEqual(self.unread(self.bia, positions="- 1 1 geral"), [2, 3, 4, 5])
        self.assertEqual(self.unread(self.bia, positions="0 0 2 geral\n- 1 1 geral"), [3, 4, 5])
        self.save(1, generation=1)
        self.assertEqual(self.unread(self.bia), [2, 3, 4, 5])
        self.done("mark_thread", **self.bia, channel="geral", thread=0, seq=3)
        self.assertEqual(self.unread(self.bia, positions="- 1 1 geral"), [4, 5])

    def test_starting_position_is_where_the_user_joined(self):
        self.done("channel", **self.ana, channel="avisos", announcements=True)
        self.fill(7, "avisos")
        newcomers = [{"user": f"pupil {letter * 3}"} for letter in "abcdefghijklm"]
        for who in newcomers:
            self.done("login", **who)
            self.fill(1)
        self.assertEqual([self.state(who)["read"] for who in newcomers], list(range(13)))
        self.assertEqual(self.unread(newcomers[0], "avisos"), [3, 4, 5, 6, 7])

    def test_user_without_a_password_sends_the_positions(self):
        self.fill(5)
        self.assertEqual(self.unread(self.caio, positions="- 0 2 geral\r\n4 0 4 geral\n- 0 1 gone"), [3, 5])
        self.assertEqual(
            self.unread(self.caio, positions=f"- 0 {10**13 - 1} geral\n1 0 {10**13 - 1} geral"), []
        )
        self.fill(2, AWKWARD_CHANNEL)
        self.assertEqual(self.unread(self.caio, AWKWARD_CHANNEL, positions=f"- 0 1 {AWKWARD_CHANNEL}"), [2])
        for wrong in ("geral 2", "- 0 -1 geral", "- 0 1 geral\n" * 2001):
            self.refused("campo_invalido", "unread", **self.caio, final=True, positions=wrong)


class CountTests(UnreadTestCase):
    def test_own_deleted_and_expired_posts_are_not_unread(self):
        self.fill(4)
        self.say(self.bia, "mine")
        self.say(self.caio, "spam @bia")
        self.fill(1)
        self.done("delete", **self.ana, channel="geral", seq=3)
        self.done("delete_recent", **self.ana, which="caio")
        self.change(self.ana, "guardar_posts", 6, channel="geral")
        self.cluster.until(lambda: self.state(self.bia)["read"])
        self.assertEqual(self.unread(self.bia), [2, 4, 7])

    def test_new_thread_counts_beside_a_mention_that_the_list_left_unread(self):
        self.change(self.ana, "fios", True, channel="geral")
        self.say(self.ana, "@bia")
        self.fill(2)
        self.done("mark_thread", **self.bia, channel="geral", thread=0, seq=2)
        self.assertEqual(self.unread(self.bia), [1, 3])

    def test_list_position_skips_the_posts_after_a_mention_in_a_discussion(self):
        self.say(self.ana, "@bia")
        self.fill(3)
        self.done("mark_thread", **self.bia, channel="geral", thread=0, seq=3)
        self.assertEqual(self.unread(self.bia), [1, 4])

    def test_one_sender_who_fills_the_inbox_hides_no_other(self):
        self.patch(unread_queries, "MESSAGES_MAX", 5)
        for who in (self.ana, *[self.caio] * 8):
            self.done("message", **who, dst="bia", message="oi")
        self.assertEqual(self.unread(self.bia, "ana"), [1])
        self.patch(unread_queries, "MESSAGES_PER_SENDER_MAX", 3)
        self.done("message", **self.ana, dst="bia", message="oi")
        self.done("message", **self.ana, dst="bia", message="oi")
        self.assertEqual([self.unread(self.bia, name) for name in ("ana", "caio")], [[1, 10, 11], [8, 9]])
        self.patch(unread_queries, "MESSAGES_MAX", 9)
        self.assertEqual(self.unread(self.bia, "caio"), [7, 8, 9])
        self.patch(unread_queries, "LATEST_MAX", 1)
        self.assertEqual(
            [post["seq"] for post in self.done("unread", **self.bia, final=True)["latest"]], [11]
        )

    def test_reply_has_only_what_the_caller_may_read(self):
        self.private_channel("notas", "bia")
        self.fill(1, "notas")
        self.done("message", **self.bia, dst="caio", message="question")
        self.done("message", **self.caio, dst="bia", message="answer")
        self.assertEqual(self.state(self.caio, "notas", positions="- 0 0 notas"), {})
        for who, text in ((self.caio, "question"), (self.ana | self.caio, None), (self.bia, "answer")):
            reply = self.ask("unread", **who, final=True, positions="- 0 0 bia\n- 0 0 caio")
            texts = [post["message"] for post in reply.get("latest", ())]
            self.assertTrue(texts == [text] if text else "answer" not in texts, reply)
        self.refused("nao_autorizado", "unread", user="bia", final=True)

    def test_old_resolved_thread_with_a_new_reply_is_listed_first(self):
        self.fill(4)
        for root in (1, 3, 2, 1):
            self.say(self.bia, "reply", reply=root)
        self.done("resolve", **self.ana, channel="geral", seq=1)
        query = {"channel": "geral", "by_last_reply": True, "limit": 2}
        self.assertEqual(self.listed("threads", self.ana, **query), ["n0", "n1"])
        self.assertEqual(self.listed("threads", self.ana, **query, before=7), ["n2"])
