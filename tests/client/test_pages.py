"""Tests that the lists of `Board` are whole however they are paged, and on a board that is too old for them."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.client import Board
from tests.client.direct_link import DirectLink
from tests.support.core_backed_board import CoreBoard
from tests.support.small_pages import NAMES, page_sizes


class ListTests(SynchronousTestCase):
    def setUp(self):
        self.core, self.now = CoreBoard(), self.successResultOf
        self.eva, *self.others = (Board(DirectLink(self.core), name) for name in ("eva", *NAMES))
        for board in (self.eva, *self.others):
            self.now(board.login("segredos"))
        self.core.configure("administrador", True, "eva")

    def test_every_list_is_whole_at_every_page_size(self):
        eva, now = self.eva, self.now
        bots, spaces, trash = ([f"{kind} {name}" for name in NAMES] for kind in ("bot", "space", "old"))
        for other, bot, space, old in zip(self.others, bots, spaces, trash, strict=True):
            now(eva.add_bot(bot))
            now(eva.create_space(space, {"Mural": "chat"}))
            now(eva.create(old))
            now(eva.trash_channel(old))
            now(eva.report("eva", now(other.send("eva", other.user)).seq))
        for size in page_sizes(self):
            for listing, expected in (
                (eva.people(), ["eva", *NAMES, *bots]),
                (eva.bots(), bots),
                (eva.spaces(), spaces),
                (eva.spaces(everything=True), spaces),
                (eva.spaces(reversed(spaces)), spaces),
                (eva.trashed(), trash),
            ):
                self.assertEqual([each.name for each in now(listing)], expected, size)
            self.assertEqual(now(eva.partners()), [*NAMES], size)
            self.assertEqual([*now(eva.people_named(*NAMES, "nobody"))], [*NAMES], size)
            self.assertEqual(len({report.id for report in now(eva.reports())}), len(NAMES), size)

    def test_marking_everything_as_read_reaches_the_last_message_of_each_sender(self):
        for size in page_sizes(self):
            last = {other.user: self.now(other.send("eva", "oi")).seq for other in self.others}
            self.now(self.eva.mark_read())
            states = self.now(self.eva.unread_state()).conversations
            self.assertEqual(
                {each.name: (each.read, each.count) for each in states},
                {name: (seq, 0) for name, seq in last.items()},
                size,
            )

    def test_people_are_found_by_word_by_whole_name_and_from_a_list(self):
        eva, now = self.eva, self.now
        now(eva.set_display_name("Beatriz Lima", "bia"))
        now(eva.send("bia", "oi"))
        now(self.others[0].send("eva", "oi"))
        now(eva.remove_user("Ana Lú"))

        self.assertEqual([each.name for each in now(eva.find_people("an"))], ["Ana"])
        self.assertEqual([each.name for each in now(eva.find_people("ce"))], ["Çé"])
        self.assertEqual([each.name for each in now(eva.people_called("beatriz lima"))], ["bia"])
        self.assertEqual([*now(eva.people_named("Çé", "ce"))], ["Çé"])
        self.assertEqual(now(eva.partners()), ["Ana", "bia"])
        entries = now(eva.read_class_list("Beatriz Lima\nZeca\nçé"))
        self.assertEqual([each.users for each in entries], [("bia",), (), ("Çé",)])
