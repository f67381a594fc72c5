"""Measure the queries for reply counts and threads on a large board.

    python -m benchmarks.reply_queries --posts 1000000 [DIRECTORY]

A fifth of the channel posts reply to one of the channel's 20 latest posts.
"""

import argparse
import statistics
import tempfile
import time
from functools import partial
from pathlib import Path

import attrs

from benchmarks.search import SEARCHES, TextFiller, build
from bulletin.core.board.handlers.posts import PostExtras
from bulletin.core.board.model import StreamKind
from bulletin.core.board.reading.search import SearchQuery
from bulletin.core.board.reading.selections import Thread, ThreadSizes
from bulletin.storage.store import StoreTuning
from tests.equipment.linearizability.command_kinds import CommandKind


class DiscussionFiller(TextFiller):
    """Fills the database with posts that reply to others."""

    def post(self):
        command, rng = super().post(), self._random
        if command.kind != CommandKind.PUBLISH:
            return command
        parent = self.board.last_seq(command.target) - rng.randrange(20)
        is_reply = parent > 0 and rng.random() < 0.2
        return attrs.evolve(command, payload=PostExtras(parent).pack()) if is_reply else command


def measure(directory):
    """Print the latency of each kind of query."""
    filler = TextFiller(directory)
    board = filler.board
    head = board.head(StreamKind.CHANNEL, "channel1")
    for label, selection, limit in (
        ("reply counts of 50 posts", ThreadSizes(head.number, head.seq - 50, None), 1000),
        ("a thread", Thread(head.number, head.seq // 2, 0), 50),
    ):
        query = SearchQuery.of(selection, limit)
        latencies = []
        for _ in range(SEARCHES):
            clock = time.perf_counter()
            page = filler.wait(partial(filler.store.search, query))
            latencies.append((time.perf_counter() - clock) * 1e3)
        results = len(getattr(page, "counts", page.posts))
        print(f"{label:34} {statistics.median(latencies):10.1f} ms; {results} results", flush=True)
    filler.close()


def main():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("directory", nargs="?")
    parser.add_argument("--posts", type=int, default=1_000_000)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(dir=options.directory) as root:
        directory = Path(root) / "server1"
        filler = DiscussionFiller(directory, tuning=StoreTuning(search=False))
        filler.fill(options.posts)
        filler.close()
        build(directory)
        measure(directory)


if __name__ == "__main__":
    main()
