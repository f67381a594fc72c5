"""Measure how a follower catches up on a large board, from the log and from a snapshot.

    python -m benchmarks.catch_up --mib 2300 --away 600

A follower is killed, a post is deleted, and the follower starts again while a client goes on posting. The first time, it is away for
``--away`` seconds. The second time, the servers have a short ``--retain-seconds``, so that it needs a snapshot. Prints the time until it
is ready, its peak memory, the peak size of its directory, and the ``/readyz`` responses. Needs five times ``--mib`` of free disk space.
"""

import argparse
import contextlib
import tempfile
import time
from pathlib import Path

import zmq

from benchmarks.database_filler import DatabaseFiller, copy_server_directory
from benchmarks.memory import memory_of
from bulletin.core.limits import MIB
from bulletin.storage.store import StoreTuning
from tests.equipment.torture.cluster import ProcessCluster, parse_metrics
from tests.equipment.torture.raw_client import RawClient

SERVERS = ("server1", "server2", "server3")
POST_BYTES = 60_000
SHORT_RETAIN_SECONDS = 20


class LongPosts(DatabaseFiller):
    def text(self, number):
        return f"{number} ".ljust(POST_BYTES, ".")


def fill(folder, mib):
    filler = LongPosts(folder / SERVERS[0], SERVERS, StoreTuning(search=False))
    filler.fill(mib * MIB // POST_BYTES, entry_posts=2)
    filler.wait(filler.store.sync)
    filler.raft_log.trim(filler.raft_log.last)
    filler.raft_log.sync()
    filler.loop.run(lambda: not filler.raft_log.is_syncing)
    filler.close()
    for member in filler.document.members[1:]:
        copy_server_directory(folder / SERVERS[0], folder / member.name, member.id)


def size_of(directory):
    size = 0
    for path in directory.iterdir():
        with contextlib.suppress(FileNotFoundError):
            size += path.stat().st_size
    return size / MIB


def post_and_delete(caller):
    fields = {"user": "ana", "canal": "channel0", "segredo": "s"}
    posted = caller.call("publicar mensagem", {**fields, "message": "oi"}, 30.0)
    deleted = caller.call("delete", {**fields, "seq": posted["seq"]}, 30.0)
    assert deleted["status"] == "sucesso", deleted


def catch_up(board, caller, away):
    leader = board.leader()
    follower = next(server for server in board.servers if server is not leader)
    directory = board.data(follower)
    follower.kill()
    post_and_delete(caller)
    time.sleep(away)
    before = peak = size_of(directory)
    reasons = {}
    started = time.monotonic()
    follower.start()
    while (response := follower.get("/readyz"))[0] != 200:
        assert follower.alive, follower.log.read_text()
        if response[0]:
            reasons[response[1].partition(" (")[0].strip()] = response[1].strip()
        peak = max(peak, size_of(directory))
        post_and_delete(caller)
        time.sleep(0.1)
    seconds = time.monotonic() - started
    snapshots = parse_metrics(follower.get("/metrics")[1])[
        'bulletin_log_events_total{event="snapshots_installed"}'
    ]
    print(
        f"away for {away:g} s: ready after {seconds:.1f} s, {snapshots:.0f} snapshots, peak memory"
        f" {memory_of(follower.running.pid)[1]:.0f} MiB, directory {before:.0f} MiB, at most {peak:.0f} MiB",
        *reasons.values(),
        sep="\n  ",
        flush=True,
    )


def main():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--mib", type=int, default=200, help="size of the database")
    parser.add_argument("--away", type=float, default=85.0, help="seconds of the first absence")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="bulletin-catch-up-") as name:
        fill(Path(name), options.mib)
        board, context = ProcessCluster(Path(name)), zmq.Context()
        try:
            board.start()
            caller = RawClient(context, board.broker_endpoint, 2.0)
            catch_up(board, caller, options.away)
            board.stop()
            for server in board.servers:
                server.environment["BULLETIN_RETAIN_SECONDS"] = str(SHORT_RETAIN_SECONDS)
            board.start()
            catch_up(board, caller, SHORT_RETAIN_SECONDS + 35)
        finally:
            context.destroy(0)
            board.destroy()


if __name__ == "__main__":
    main()
