"""The campus benchmark builds its commands without a server, so a change of the rules can break it."""

import io
from contextlib import redirect_stdout
from functools import partial
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from benchmarks.campus import extremes, filler
from benchmarks.campus.population import STUDENT
from benchmarks.database_filler import DatabaseFiller
from bulletin.core.board.reading.search import SearchQuery
from bulletin.core.board.settings import (
    FILE,
    FOLLOWING,
    PUSH,
    REACTION,
    READ_GENERATION,
    READ_POSITION,
    THREAD_READ,
    VOTE,
)


class FillerTests(SynchronousTestCase):
    def filled_server(self, *, with_extremes=False):
        folder = Path(self.mktemp())
        self.patch(filler, "PUBLIC_POSTS", 20)
        with redirect_stdout(io.StringIO()):
            filler.fill(folder, people=80, semesters=2)
        if with_extremes:
            self.patch(extremes, "BUSY_POSTS", 5)
            self.patch(extremes, "SPAM_POSTS", 5)
            filled, folder = folder, Path(self.mktemp())
            extremes.copy_with_extremes(filled, folder, "https://push.test")
        server = DatabaseFiller(folder / "server2", ("server2",))
        self.addCleanup(server.close)
        return server

    def test_a_filled_board_has_every_bulky_kind_and_nothing_marked_as_unread(self):
        settings = self.filled_server(with_extremes=True).board.settings
        for setting in (READ_POSITION, THREAD_READ, FOLLOWING, REACTION, VOTE, FILE, PUSH):
            self.assertTrue(settings.by_subject(setting), setting)
        self.assertFalse(settings.by_subject(READ_GENERATION))
        self.assertFalse(settings.files.unattached)

    def test_a_filled_board_opens_with_the_earlier_semester_archived_and_searchable(self):
        server = self.filled_server()
        settings = server.board.settings
        archived = frozenset(filter(settings.spaces.is_archived, settings.roles.channels_of(STUDENT)))
        self.assertEqual(len(archived), 5 * 3)  # five spaces of three channels
        for channel in archived:
            query = SearchQuery(filler.COMMON_WORD, None, frozenset({channel}), "", None, 100)
            found = server.wait(partial(server.store.search, query))
            self.assertEqual({post.stream for post in found.posts}, {channel})
