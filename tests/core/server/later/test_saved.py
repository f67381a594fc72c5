"""Tests of saved posts and reminders."""

from bulletin.core.board.handlers import saved_posts
from bulletin.core.board.handlers.dates import DAY
from bulletin.core.board.text.validation import ERASED_NAME
from bulletin.core.limits import MESSAGE_BYTES_MAX
from tests.core.server.later.case import HERE, HOUR, LaterCase


class SavedTests(LaterCase):
    def say(self, text, **place):
        return self.done("message" if place else "publish", **self.ana, **place or HERE, message=text)["seq"]

    def saved(self, user, **fields):
        items = self.done("saved", **user, **fields)["saved"]
        return [(item["seq"], item.get("post", {}).get("message")) for item in items]

    def test_saved_post_stays_as_a_row_when_it_is_deleted_unreadable_or_expired(self):
        for text in "um", "dois", "três":
            self.done("save", **self.bia, **HERE, seq=self.say(text))
        self.done("delete", **self.ana, **HERE, seq=2)
        self.assertEqual(self.saved(self.bia), [(3, "três"), (2, None), (1, "um")])
        self.change("privado", **HERE)
        self.assertEqual(self.saved(self.bia), [(3, None), (2, None), (1, None)])
        self.change("removido", **HERE)
        self.done("channel", **self.ana, **HERE)
        self.done("save", **self.bia, **HERE, seq=2, remove=True)
        self.assertEqual((self.saved(self.bia), self.saved(self.ana)), ([(3, None), (1, None)], []))

    def test_the_settings_tell_only_their_owner_that_there_is_something_to_list(self):
        def told(user):
            return "depois" in self.done("settings", **user)["settings"]

        self.done("save", **self.bia, **HERE, seq=self.say("um"))
        self.assertEqual([told(self.bia), told(self.ana), told({"user": "bia"})], [True, False, False])
        self.done("save", **self.bia, **HERE, seq=1, remove=True)
        self.assertFalse(told(self.bia))

    def test_both_parties_save_a_private_message_and_an_erased_recipient_is_masked(self):
        self.say("oi", dst="bia")
        for user in self.ana, self.bia:
            self.done("save", **user, dst="bia", seq=1)
            self.assertEqual(self.saved(user), [(1, "oi")])
        while self.administer("erase_user", which="bia").get("more"):
            pass
        self.assertNotIn("bia", str([self.done(query, **self.ana) for query in ("saved", "later")]))
        self.done("save", **self.ana, dst=ERASED_NAME, seq=1, remove=True)
        self.assertEqual(self.saved(self.ana), [])

    def test_one_of_two_messages_to_erased_people_is_removed_by_its_number(self):
        for name in "bia", "caio":
            self.token(name)
            self.done("remind", **self.ana, dst=name, seq=self.say(f"oi {name}", dst=name), at=self.now + DAY)
            while self.administer("erase_user", which=name).get("more"):
                pass
        removal = self.ana | {"dst": ERASED_NAME, "seq": 1, "remove": True}
        self.assertEqual(self.reason("save", **removal), "salva_ambigua")
        earlier = self.done("later", **self.ana)["saved"][1]["number"]
        for _ in range(2):
            self.done("save", **removal, number=earlier)
            self.assertEqual((self.saved(self.ana), len(self.waiting(self.ana))), ([(1, "oi caio")], 1))

    def test_editing_a_reminders_note_keeps_its_link_once(self):
        post = HERE | {"seq": self.say("prova")}
        number = self.done("remind", **self.bia, **post, at=self.now + HOUR, message="Ler")["number"]
        link = "Reminder: #sala/1"
        for sent, stored in (
            ("Estudar", f"Estudar\n{link}"),
            (link, link),
            (f"Rever\n{link}", f"Rever\n{link}"),
            (f"{link}\nAmanhã", f"Amanhã\n{link}"),
            ("Ver #sala/12", f"Ver #sala/12\n{link}"),
        ):
            self.done("reschedule", **self.bia, number=number, message=sent)
            self.assertEqual([each["message"] for each in self.waiting(self.bia)], [stored])

    def test_edited_note_must_leave_room_for_the_reminders_link(self):
        post = HERE | {"seq": self.say("prova")}
        number = self.done("remind", **self.bia, **post, at=self.now + HOUR)["number"]
        ending = "\nReminder: #sala/1"
        longest = "a" * (MESSAGE_BYTES_MAX - len(ending))
        self.done("reschedule", **self.bia, number=number, message=longest)
        self.assertEqual(self.reason("reschedule", **self.bia, number=number, message=longest + "a"), "longo")
        self.skip_to(self.now + HOUR)
        self.assertEqual([note["message"] for note in self.notes(self.bia)], [longest + ending])

    def test_waiting_reminders_lose_an_erased_partners_name(self):
        self.say("oi", dst="bia")
        self.done("message", **self.bia, dst="ana", message="oi")
        for inbox in "ana", "bia":
            self.done("remind", **self.ana, dst=inbox, seq=1, at=self.now + HOUR, message="Responder")
        while self.administer("erase_user", which="bia").get("more"):
            pass
        self.assertNotIn("bia", str(self.waiting(self.ana)))
        self.skip_to(self.now + 2 * HOUR)
        notes = [note["message"] for note in self.notes(self.ana) if "Responder" in note["message"]]
        self.assertEqual(["bia" in note for note in notes], [False, False])

    def test_reminder_that_an_erasure_has_lengthened_is_listed_within_the_size_limit(self):
        seq = self.say("oi", dst="bia")
        number = self.done("remind", **self.ana, dst="bia", seq=seq, at=self.now + HOUR)["number"]
        self.done("reschedule", **self.ana, number=number, message="#@bia/" * (MESSAGE_BYTES_MAX // 7))
        while self.administer("erase_user", which="bia").get("more"):
            pass
        [text] = (post["message"] for post in self.waiting(self.ana))
        self.assertNotIn("bia", text)
        self.assertLessEqual(len(text.encode()), MESSAGE_BYTES_MAX)

    def test_those_with_a_reminder_are_listed_without_the_others(self):
        for text in "um", "dois", "três", "quatro":
            self.done("save", **self.bia, **HERE, seq=self.say(text))
        for user, seq in (self.bia, 1), (self.ana, 2), (self.bia, 3):
            self.done("remind", **user, **HERE, seq=seq, at=self.now + HOUR)
        self.assertCountEqual(self.saved(self.bia, reminded=True), [(1, "um"), (3, "três")])

    def test_pages_of_long_posts_skip_none(self):
        for _ in range(12):
            self.done("save", **self.bia, **HERE, seq=self.say("x" * 60_000))
        seqs, page = [], {"more": True, "saved": [{"number": None}]}
        while page["more"]:
            page = self.done("saved", **self.bia, before=page["saved"][-1]["number"])
            seqs += [item["post"]["seq"] for item in page["saved"]]
        self.assertEqual(seqs, [*range(12, 0, -1)])

    def test_limit_refuses_a_further_post_and_evicts_none(self):
        self.patch(saved_posts, "SAVED_PER_USER_MAX", 1)
        for seq in [self.say("um")] * 2:
            self.done("save", **self.bia, **HERE, seq=seq)
        self.assertEqual(self.reason("save", **self.bia, **HERE, seq=self.say("dois")), "salvas_demais")

    def unread_notes(self):
        conversations = self.done("unread", **self.bia, final=True)["conversations"]
        return sum(each.get("count", 0) for each in conversations if each["name"] == "bia")

    def test_reminder_arrives_unread_however_late_with_a_link_and_no_quote(self):
        self.change("pagina", "https://board.example.org")
        self.done("message", **self.bia, dst="bia", message="uma nota")
        self.done("remind", **self.bia, **HERE, seq=self.say("prova"), at=self.now + HOUR, message="Estudar")
        self.change("silenciado", 1e7, which="bia")
        self.assertEqual(self.unread_notes(), 0)
        self.skip_to(self.now + 2 * DAY)
        typed, reminder = self.notes(self.bia)
        self.assertEqual((typed.get("mencoes"), reminder["mencoes"]), (None, ["bia"]))
        self.assertRegex(reminder["message"], r"^Estudar\n.* https://board.example.org/#sala/1$")
        self.assertEqual((self.unread_notes(), self.saved(self.bia)), (1, [(1, "prova")]))
        self.done("set", **self.bia, setting="lido", which="bia", value=reminder["seq"])
        self.assertEqual(self.unread_notes(), 0)

    def test_second_reminder_replaces_the_first_and_unsaving_cancels_it(self):
        post = HERE | {"seq": self.say("prova")}
        for after in HOUR, DAY:
            number = self.done("remind", **self.bia, **post, at=self.now + after)["number"]
        [reminder] = self.waiting(self.bia)
        self.assertEqual((reminder["number"], reminder["about"]["seq"]), (number, 1))
        self.done("save", **self.bia, **post, remove=True)
        self.assertEqual(self.waiting(self.bia), [])


class ClosedPollTests(LaterCase):
    def test_closed_poll_takes_no_vote_and_returns_none_until_it_is_reopened(self):
        self.done("poll", **self.bia, **HERE, question="Quando?", options=["hoje", "nunca"])
        poll, caio = HERE | {"seq": 1}, {"user": "caio"}
        self.done("vote", **caio, **poll, options=[1])
        self.refused("sem_permissao", "close_poll", **caio, **poll)
        self.done("close_poll", **self.bia, **poll)
        for options in [2], []:
            self.assertEqual(self.reason("vote", **caio, **poll, options=options), "enquete_encerrada")
        shown = self.done("history", **HERE)["messages"][0]["enquete"]
        self.assertEqual((shown["encerrada"], shown["contagens"]), (True, [1, 0]))
        self.done("close_poll", **self.ana, **poll, reopen=True)
        self.done("vote", **caio, **poll, options=[2])

    def test_only_the_staff_reopen_what_the_staff_have_closed(self):
        self.done("poll", **self.bia, **HERE, question="Quando?", options=["hoje", "nunca"])
        poll = HERE | {"seq": 1}
        for closers in [self.ana], [self.ana, self.bia], [self.bia, self.ana]:
            for closer in closers:
                self.done("close_poll", **closer, **poll)
            self.assertTrue(self.done("history", **HERE)["messages"][0]["enquete"]["travada"])
            self.assertEqual(self.reason("close_poll", **self.bia, **poll, reopen=True), "enquete_travada")
            self.done("close_poll", **self.ana, **poll, reopen=True)
            self.done("close_poll", **self.bia, **poll)
            self.done("close_poll", **self.bia, **poll, reopen=True)

    def test_only_a_poll_is_closed(self):
        self.done("publish", **self.ana, **HERE, message="oi")
        self.assertEqual(self.reason("close_poll", **self.ana, **HERE, seq=1), "sem_enquete")
