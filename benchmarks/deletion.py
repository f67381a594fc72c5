"""Trash, restore and delete a large class on three real servers, while another client posts.

    python -m benchmarks.deletion --members 500 --threads 200

Every member has read every thread. A second class is deleted while its leader is killed. The run fails if a
turn of any server exceeds the goal, or if a deletion leaves anything behind.
"""

import argparse
import secrets
import sys
import tempfile
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from pathlib import Path
from statistics import median

import apsw
import zmq

from benchmarks.campus.filler import SERVERS, CampusFiller
from benchmarks.campus.population import ADMINISTRATOR, PUBLIC_CHANNELS, Population, channels_of
from benchmarks.campus.turns import ProbedBoard, start_probed
from benchmarks.database_filler import copy_server_directory
from bulletin.core.board.settings import DELETING, THREAD_READ
from bulletin.core.levels import NEWEST_LEVEL
from bulletin.core.operations.basics import Publish
from bulletin.core.operations.spaces import ROLES_PER_REQUEST_MAX, CreateSpace, SetRoles
from bulletin.core.operations.threads import MarkThread
from bulletin.core.server.request_steps import slices
from bulletin.storage.disk.server_directory import DATABASE_FILE
from bulletin.storage.sql.log_replay import load_state_machine
from tests.equipment.torture.raw_client import RawClient
from tests.equipment.torture.waiting import until

CLASSES = ("fisica", "quimica")
GOAL_MS = 100
RESTART_TURNS = "turns-after-restart"
ENTRIES_BEFORE_KILL = 20


class ClassFiller(CampusFiller):
    def add_classes(self, threads: int) -> None:
        members, roots = self._population.enrolled(1), range(1, threads + 1)
        for user in members:
            self._register(user)
        for space in CLASSES:
            forum = channels_of(space)[1]
            self._send(CreateSpace(ADMINISTRATOR, space))
            for batch in slices(members, ROLES_PER_REQUEST_MAX):
                self._send(SetRoles(ADMINISTRATOR, space, members=tuple(batch)))
            for root in roots:
                self._send(Publish(members[root % len(members)], forum, f"Pergunta {root}"))
            self._mark(MarkThread(user, forum, root, root) for user in members for root in roots)


def fill(folder: Path, members: int, threads: int) -> None:
    folder.mkdir(mode=0o700)
    population = Population(members, 1, secrets.token_urlsafe(12))
    filler = ClassFiller(folder / SERVERS[0], population, NEWEST_LEVEL)
    filler.set_up()
    filler.add_classes(threads)
    filler.finish()
    for member in filler.document.members[1:]:
        copy_server_directory(folder / SERVERS[0], folder / member.name, member.id)
    population.save(folder)


def post_until(board: ProbedBoard, is_done: Callable[[], bool]) -> list[float]:
    """Post as another client, at least once. Return the latencies in milliseconds."""
    context, latencies = zmq.Context(), []
    other = ProbedBoard(
        board.cluster, sys.executable, RawClient(context, board.cluster.broker_endpoint, 10.0)
    )
    while not (latencies and is_done()):
        sent = time.monotonic()
        other.ask("publish", channel=PUBLIC_CHANNELS[0], message="still here")
        latencies.append(1000 * (time.monotonic() - sent))
        time.sleep(0.1)
    context.destroy(0)
    return latencies


def measure(board: ProbedBoard, operation: str, space: str, *, kills_leader: bool = False) -> int:
    """Print the measurements of one request, and return its longest turn."""
    term, applied, leader = (
        max(board.metric("log_term")),
        max(board.metric("log_applied")),
        board.cluster.leader(),
    )
    started = time.monotonic()
    with ThreadPoolExecutor() as threads:
        request = threads.submit(board.ask, operation, channel=space, whole_space=True)
        if kills_leader:
            until(lambda: max(board.metric("log_applied")) > applied + ENTRIES_BEFORE_KILL, "batches", 60)
            assert not request.done(), "The class is too small."
            leader.kill()
        latencies = post_until(board, request.done)
        request.result()
    seconds = time.monotonic() - started
    if kills_leader:
        leader.command[leader.command.index("turns")] = RESTART_TURNS
        leader.start()
        leader.wait_ready()
    turn, elections = board.longest_turn(), max(board.metric("log_term")) - term
    if kills_leader:  # Its first turn loads the data. The later ones apply the batches that it has missed.
        _, *later = (board.cluster.folder / RESTART_TURNS).read_text().split()
        turn = max([turn, *map(int, later)])
    print(
        f"{operation}{', killing the leader' * kills_leader}: {seconds:.1f} s, longest turn {turn} ms, "
        f"{elections:.0f} elections, other posts {median(latencies):.0f} ms (worst {max(latencies):.0f} ms)"
    )
    return turn


def check_nothing_is_left(board: ProbedBoard) -> None:
    board.cluster.stop()
    for server in board.cluster.servers:
        with closing(apsw.Connection(str(board.cluster.data(server) / DATABASE_FILE))) as tables:
            settings = load_state_machine(tables).settings
        assert all(map(settings.channels.is_deleted, CLASSES)), server.name
        assert not any(map(settings.by_subject, (THREAD_READ, DELETING))), server.name


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--members", type=int, default=500)
    parser.add_argument("--threads", type=int, default=200, help="at most 250")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="bulletin-deletion-") as folder:
        fill(Path(folder) / "filled", options.members, options.threads)
        with start_probed(Path(folder) / "filled", sys.executable, "") as board:
            turns = [
                measure(board, each, CLASSES[0]) for each in ("trash", "restore", "trash", "delete_trashed")
            ]
            board.ask("trash", channel=CLASSES[1], whole_space=True)
            turns.append(measure(board, "delete_trashed", CLASSES[1], kills_leader=True))
            check_nothing_is_left(board)
    return max(turns) > GOAL_MS


if __name__ == "__main__":
    sys.exit(main())
