"""Tests that an everyday action costs the page what it changes, however much else the page holds."""

from tests.browser.base import BrowserCase
from tests.browser.driver import INJECTED
from tests.browser.everyday import LARGE, PHONE, READER, TEACHER, USUAL, GrowingBoard, Visitor

LOADING_OLDER = "loading older posts"
"""This draws more on a large board, because the usual one has no older posts."""

FLOOR = 50
"""A smaller count is taken as this one, since two small redraws may fall into one frame. Twice this is still
less than the large board has channels or posts, so one needless write for each of those fails the test."""


class CostTests(BrowserCase):
    timeout = 600
    maxDiff = None

    def counts(self, visitor):
        """Return the counts of a tour, by action and kind.

        Each is that of the action's largest redraw. A sum would depend on the machine's speed, because the
        page joins the redraws that are due within 50 ms.
        """
        result = {}
        for label, action in visitor.tour():
            if label == "opening":  # It draws more on a large board.
                action()
                continue
            person = visitor.person
            person.run("peaks.writes = peaks.measurements = 0")
            result[label, "restyled elements"] = max(person.driver.restyles(action), default=0)
            result |= {(label, kind): count for kind, count in person.run("return peaks").items()}
        return result

    def test_ten_times_the_size_at_most_doubles_writes_measurements_and_restyled_elements(self):
        board = GrowingBoard(self.board, self.page)
        board.grow_to(USUAL)
        people = [self.person(name, size=PHONE) for name in (READER, TEACHER)]
        for person in people:
            person.inject((INJECTED / "counters.js").read_text())
        visitor = Visitor(board, *people)
        usual = self.counts(visitor)
        board.grow_to(LARGE)
        large = self.counts(visitor)

        for kind in ("writes", "measurements", "restyled elements"):
            self.assertGreater(usual["a post arrives", kind], 0, f"nothing has counted the {kind}")
        # With no posts to add, a high count means that some CSS rule restyles the whole list.
        self.assertLessEqual(usual[LOADING_OLDER, "restyled elements"], 2 * FLOOR)
        grown = {
            key: (usual[key], large[key])
            for key in usual
            if key[0] != LOADING_OLDER and large[key] > 2 * max(usual[key], FLOOR)
        }
        self.assertEqual(grown, {})
