"""The campus benchmark builds its commands without a server, so a change of the rules can break it."""

import io
from contextlib import redirect_stdout
from functools import partial
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from benchmarks.campus import filler
from benchmarks.campus.population import STUDENT
from benchmarks.database_filler import DatabaseFiller
from bulletin.core.board.reading.search import SearchQuery


class FillerTests(SynchronousTestCase):
    def test_a_filled_board_opens_with_the_earlier_semester_archived_and_searchable(self):
        folder = Path(self.mktemp())
        self.patch(filler, "PUBLIC_POSTS", 20)
        with redirect_stdout(io.StringIO()):
            filler.fill(folder, people=80, semesters=2)
        server = DatabaseFiller(folder / "server2", ("server2",))
        self.addCleanup(server.close)
        settings = server.board.settings
        archived = frozenset(filter(settings.spaces.is_archived, settings.roles.channels_of(STUDENT)))
        self.assertEqual(len(archived), 5 * 3)  # five spaces of three channels
        query = SearchQuery(filler.COMMON_WORD, None, archived, "", None, 100)
        found = server.wait(partial(server.store.search, query))
        self.assertEqual({post.stream for post in found.posts}, archived)
