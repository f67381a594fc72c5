"""Measure how a class opens photos that are kept in a distant S3 store.

    python -m benchmarks.shared_downloads
    python -m benchmarks.shared_downloads --files 30 --mb 1

All downloads start at the same moment, and go through the web role of a board with three servers. The store is an
in-memory one that delays each answer. Needs botocore.
"""

import argparse
import hashlib
import http.client
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest import TestCase

from benchmarks.files import FileBoard
from tests.support.fake_s3 import CREDENTIALS, FakeS3


def post_file(board: FileBoard, mb: int) -> tuple[str, bytes]:
    id_, hash_ = board.upload(mb)
    board.call("publish", channel="geral", message="photo", files=[{"id": id_, "name": "photo.jpg"}])
    return id_, hash_


def download(board: FileBoard, id_: str, hash_: bytes) -> float | None:
    """Return the seconds that a download takes, or None if it fails."""
    started = time.monotonic()
    try:
        content = board.http("GET", f"/api/file/{id_}/photo.jpg?user=ana")
    except AssertionError, OSError, http.client.HTTPException:
        return None
    return time.monotonic() - started if hashlib.sha256(content).digest() == hash_ else None


def measure(board: FileBoard, store: FakeS3, options: argparse.Namespace) -> None:
    files = [post_file(board, options.mb) for _ in range(options.files)]
    store.delay = options.delay
    store.reads.clear()
    with ThreadPoolExecutor(options.people) as pool:
        results = pool.map(lambda person: download(board, *files[person % len(files)]), range(options.people))
        seconds = [each for each in results if each is not None]
    reads = [store.reads[key] for key in store.blobs()]
    print(
        f"{len(seconds)} of {options.people} downloads succeed, the last after {max(seconds, default=0):.1f} s"
    )
    print(f"reads of each piece: {sum(reads) / len(reads):.1f} on average, at most {max(reads)}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--people", type=int, default=30, help="simultaneous downloads")
    parser.add_argument("--files", type=int, default=1, help="different files among them")
    parser.add_argument("--mb", type=int, default=3, help="the size of each file")
    parser.add_argument("--delay", type=float, default=0.15, help="the store's delay, in seconds")
    options = parser.parse_args()
    cleanups = TestCase()
    store = FakeS3(cleanups)
    with tempfile.TemporaryDirectory() as folder:
        board = FileBoard(Path(folder))
        try:
            for server in board.board.servers:
                server.environment |= {"BULLETIN_FILES": str(store.address), **CREDENTIALS}
            board.start()
            measure(board, store, options)
        finally:
            board.close()
            cleanups.doCleanups()


if __name__ == "__main__":
    main()
