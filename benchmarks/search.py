"""Measure the latency of full-text search, and the cost of its index.

    python -m benchmarks.search --posts 1000000 [DIRECTORY]

Fills a server's database, builds the index, runs searches, and posts with and without the index. DIRECTORY must be on the disk
that you want to measure (default: the system's temporary directory). Each post has 3 to 24 words from a vocabulary of 60,000, with the
word frequencies of a natural language. One post in 50 has an attachment.

With 1,000,000 posts on a shared machine with two cores (AMD EPYC), posting meanwhile takes 0.45 ms a post with the index and 0.41 ms without it:

    search for                        50 posts within
    the most frequent word            64 ms, in one channel 28 ms
    the beginning of frequent words   52 ms
    a rare word                       1.6 ms
    the index                         187 MB beside a database of 292 MB, built in 5 minutes (46 s of processor time)
"""

import argparse
import random
import statistics
import tempfile
import time
from functools import partial
from itertools import accumulate
from pathlib import Path

import attrs

from benchmarks.database_filler import DatabaseFiller
from bulletin.core.board.handlers.posts import PostExtras
from bulletin.core.board.handlers.uploads import UploadPiece
from bulletin.core.board.reading.search import Exclusions, Filters, SearchQuery
from bulletin.storage.disk.server_directory import DATABASE_FILE, SEARCH_INDEX_FILE
from bulletin.storage.store import StoreTuning
from tests.equipment.linearizability.command_kinds import CommandKind

VOCABULARY = 60_000
FILE_SHARE = 0.02
SEARCHES = 30
ROUNDS = 6
ROUND_SECONDS = 5.0


def vocabulary():
    """Return pronounceable words, most frequent first, and their cumulative Zipf weights."""
    rng = random.Random(1)
    syllables = [
        start + end
        for start in [
            "b",
            "c",
            "d",
            "f",
            "g",
            "j",
            "l",
            "m",
            "n",
            "p",
            "r",
            "s",
            "t",
            "v",
            "z",
            "br",
            "ch",
            "lh",
            "nh",
            "tr",
        ]
        for end in "aeiou"
    ]
    words = {}
    while len(words) < VOCABULARY:
        words["".join(rng.choices(syllables, k=rng.choice((1, 2, 2, 3, 3, 4))))] = None
    return list(words), list(accumulate(1 / (rank + 2.7) for rank in range(VOCABULARY)))


WORDS, WEIGHTS = vocabulary()


class TextFiller(DatabaseFiller):
    """Fills the database with posts made of words from the vocabulary."""

    def text(self, number):
        rng = self._random
        return " ".join(rng.choices(WORDS, cum_weights=WEIGHTS, k=rng.randrange(3, 25)))


class AttachingFiller(TextFiller):
    """Attaches an empty file to some of the posts."""

    _after_upload = None

    def post(self):
        """Return the next command. A post with a file takes two: the upload, and then the post."""
        if waiting := self._after_upload:
            self._after_upload = None
            return waiting
        post = super().post()
        if self._random.random() >= FILE_SHARE:
            return post
        file, name = self._random.randbytes(16).hex(), f"{self._random.choice(WORDS)}.txt"
        extras = PostExtras(files=([file, name, "text/plain", 0, 0],))
        self._after_upload = attrs.evolve(post, payload=extras.pack())
        upload = self._command(CommandKind.UPLOAD, post.user, file)
        return attrs.evolve(upload, payload=UploadPiece(1, 0).pack())


def build(directory):
    """Build the index, and print its build time and size."""
    clock, cpu = time.perf_counter(), time.process_time()
    filler = TextFiller(directory)
    searcher = filler.store._searcher
    while searcher._index is None or searcher._is_behind():
        time.sleep(0.1)
    clock, cpu = time.perf_counter() - clock, time.process_time() - cpu
    filler.close()
    sizes = [(directory / name).stat().st_size / 1e6 for name in (DATABASE_FILE, SEARCH_INDEX_FILE)]
    print(f"build the index                    {clock:10.0f} s, {cpu:.0f} s of them processor time")
    print(
        f"size of the index                  {sizes[1]:10.0f} MB, beside a database of {sizes[0]:.0f} MB",
        flush=True,
    )


def without(*words):
    """Return the fields of a query that excludes these words."""
    return {"filters": Filters(excluded=Exclusions(frozenset(words)))}


def measure_searches(directory):
    """Print the latency of each kind of search."""
    filler = TextFiller(directory)
    rare = WORDS[20_000]
    channel = filler.board.streams.by_name["channel1"]
    pins = Filters(pins=frozenset((channel.number, seq) for seq in range(1, 1001)))
    for label, text, filters in (
        ("the most frequent word", WORDS[0], {}),
        ("  in one channel", WORDS[0], {"channel": "channel1"}),
        ("  with private messages", WORDS[0], {"inbox": "user1"}),
        ("its first three letters", WORDS[0][:3], {}),
        ("its first two letters", WORDS[0][:2], {}),
        ("a rare word", rare, {}),
        ("  in one channel", rare, {"channel": "channel1"}),
        ("a rare and a frequent word", f"{rare} {WORDS[0]}", {}),
        ("frequent, without the next", WORDS[0], without(*WORDS[1:9])),
        ("frequent, without itself", WORDS[0], without(WORDS[0])),
        ("rare, without frequent", rare, without(*WORDS[:8])),
        ("1,000 pins", "", {"filters": pins}),
        ("  with a rare word", rare, {"filters": pins}),
        ("a word that does not occur", "xyz", {}),
    ):
        query = SearchQuery(
            text,
            **{
                "channel": None,
                "readable": filler.board.settings.channels.readable_by(""),
                "inbox": "",
                "before": None,
                "limit": 50,
                **filters,
            },
        )
        latencies = []
        for _ in range(SEARCHES):
            clock = time.perf_counter()
            page = filler.wait(partial(filler.store.search, query))
            latencies.append((time.perf_counter() - clock) * 1e3)
        print(
            f"search {label:27} {statistics.median(latencies):10.1f} ms, at most {max(latencies):.1f}; {len(page.posts)} posts",
            flush=True,
        )
    filler.close()


def measure_close_matches(directory):
    """Print the mean CPU time of close matches. Each search has other words, drawn like those of the posts."""
    filler, rng = TextFiller(directory), random.Random(2)
    readable = filler.board.settings.channels.readable_by("")

    def words(count):
        return rng.choices(WORDS, cum_weights=WEIGHTS, k=count)

    for label, draw in (
        ("one word", lambda: words(1)),
        ("three words", lambda: words(3)),
        ("eight words", lambda: words(8)),
        ("three letters", lambda: [words(1)[0][:3]]),
        ("three times three letters", lambda: [word[:3] for word in words(3)]),
    ):
        cpu = time.process_time()
        for _ in range(SEARCHES):
            query = SearchQuery(" ".join(draw()), None, readable, "user1", None, 10, is_close=True)
            filler.wait(partial(filler.store.search, query))
        cpu = (time.process_time() - cpu) / SEARCHES * 1e3
        print(f"close to {label:25} {cpu:10.1f} ms of processor time", flush=True)
    filler.close()


def measure_posting(directory):
    """Print the time to store a post with and without the index, measured alternately."""
    rates = {True: [], False: []}
    for _ in range(ROUNDS):
        for search, samples in rates.items():
            filler = TextFiller(directory, tuning=StoreTuning(search=search))
            posts, clock, cpu = filler.posts, time.perf_counter(), time.process_time()
            while time.perf_counter() < clock + ROUND_SECONDS:
                filler.fill(filler.posts + 64, entry_posts=8)
            posts = filler.posts - posts
            samples.append(((time.perf_counter() - clock) / posts, (time.process_time() - cpu) / posts))
            filler.close()
    for search, samples in rates.items():
        clock, cpu = (statistics.median(values) * 1e6 for values in zip(*samples, strict=True))
        print(
            f"store a post {'with' if search else 'without'} the index       {clock:10.0f} µs, {cpu:.0f} µs processor time"
        )


def main():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("directory", nargs="?")
    parser.add_argument("--posts", type=int, default=1_000_000)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(dir=options.directory) as root:
        directory = Path(root) / "server1"
        filler = AttachingFiller(directory, tuning=StoreTuning(search=False))
        filler.fill(options.posts)
        filler.close()
        build(directory)
        measure_searches(directory)
        measure_close_matches(directory)
        measure_posting(directory)


if __name__ == "__main__":
    main()
