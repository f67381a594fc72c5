"""Measure the processor time of the queries behind ``unread`` and ``mentions``, on boards of several sizes.

    python -m benchmarks.mentions [--posts 30000 300000] [--legacy] [DIRECTORY]

Of the channel posts, 12 % mention one of 17 users whose names begin with "ana.", and 0.1 % mention everyone.
``--legacy`` stores them as before revision 3, without their mentions. The queries are for one of those users.
"""

import argparse
import statistics
import tempfile
import time
from functools import partial
from pathlib import Path

import attrs

from benchmarks.search import SEARCHES, TextFiller, build
from bulletin.core.board.attention import Viewer
from bulletin.core.board.commands import Findings
from bulletin.core.board.gates import REVISION, Gate
from bulletin.core.board.reading.search import SearchQuery
from bulletin.core.board.reading.selections import ForUser, UnreadChannel, UnreadState
from bulletin.core.formatting.mentions import find_mentions
from bulletin.core.limits import PAGE_POSTS_DEFAULT
from bulletin.core.server.reading.channel_queries import COUNTED_MAX
from bulletin.storage.indexes import search
from bulletin.storage.store import StoreTuning
from tests.equipment.linearizability.command_kinds import CommandKind

NAMESAKES = ["ana.silva", *(f"ana.{number}" for number in range(16))]
UNREAD_POSTS = 10_000


class MentionFiller(TextFiller):
    """Fills the database with posts that mention users."""

    revision = REVISION

    def register_namesakes(self):
        self.fill(0)
        self.write([self._command(CommandKind.LOGIN, name, "") for name in NAMESAKES])

    def post(self):
        command, chance = attrs.evolve(super().post(), revision=self.revision), self._random.random()
        if command.kind != CommandKind.PUBLISH or chance > 0.121:
            return command
        text = f"@{'all' if chance > 0.12 else self._random.choice(NAMESAKES)} {command.message}"
        found = find_mentions(text, self.board.names)
        findings = Findings(mentions=found.stored, mentions_all=found.everyone).pack()
        return attrs.evolve(
            command, message=text, findings=findings if self.revision >= Gate.MENTIONS_STORED else b""
        )


def fill(directory, posts, *, legacy):
    """Fill a database, and return the read positions of a user who is behind and of one who is not."""
    filler = MentionFiller(directory, tuning=StoreTuning(search=False))
    filler.revision = 2 if legacy else REVISION
    filler.register_namesakes()
    positions = []
    for size in (posts - UNREAD_POSTS, posts):
        filler.fill(size)
        positions.append({head.number: head.seq for head in filler.board.heads()})
    filler.revision = REVISION
    filler.fill(posts + 1)  # freezes the names
    filler.close()
    return positions


def unread_state(board, positions):
    """Return the selection of an ``unread`` request with ``final``, which pages and the chat send."""
    user = NAMESAKES[0]
    channels = tuple(
        UnreadChannel(head.name, head.number, head.seq, (0, positions.get(head.number, 0)), 0, 0, 0, ())
        for head in board.heads()
    )
    return UnreadState(
        ForUser(Viewer(user)), 0, channels, {}, {user: board.streams.by_name[user].number}, {}, ()
    )


def measure(directory, behind, current):
    """Print the median processor time of each query."""
    filler = TextFiller(directory)
    for label, selection, limit in (
        ("mentions", ForUser(Viewer(NAMESAKES[0])), PAGE_POSTS_DEFAULT),
        ("unread, everything read", unread_state(filler.board, current), COUNTED_MAX),
        (f"unread, {UNREAD_POSTS} posts behind", unread_state(filler.board, behind), COUNTED_MAX),
        ("unread, nothing read", unread_state(filler.board, {}), COUNTED_MAX),
    ):
        query = SearchQuery(
            "", None, filler.board.settings.channels.readable_by(""), "", None, limit, selection=selection
        )
        costs = []
        for _ in range(SEARCHES):
            started_at = time.process_time()
            page = filler.wait(partial(filler.store.search, query))
            costs.append((time.process_time() - started_at) * 1e3)
        results = len(page.posts) + sum(len(each.mentions) for each in getattr(page, "conversations", ()))
        print(f"{label:34} {statistics.median(costs):10.1f} ms; {results} results", flush=True)
    filler.close()


def main():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("directory", nargs="?")
    parser.add_argument("--posts", type=int, nargs="+", default=[30_000, 300_000])
    parser.add_argument("--legacy", action="store_true")
    options = parser.parse_args()
    search.PAUSE_FACTOR = 0  # no posts compete with the index here
    for posts in options.posts:
        print(f"{posts} posts")
        with tempfile.TemporaryDirectory(dir=options.directory) as root:
            directory = Path(root) / "server1"
            positions = fill(directory, posts, legacy=options.legacy)
            build(directory)
            measure(directory, *positions)


if __name__ == "__main__":
    main()
