"""Measures the longest turn that each large action causes in any of three real servers.

A turn is one iteration of the reactor, in CPU time of its thread. Meanwhile a server sends no heartbeat.
"""

import os
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from queue import SimpleQueue

import zmq

from benchmarks.campus import extremes
from benchmarks.campus.extremes import ANNEX, BUSY_CHANNEL, FACULTY, NOTICES
from benchmarks.campus.population import ADMINISTRATOR, STUDENT, Population
from benchmarks.push_burst import start_service
from bulletin.core.operations.spaces import ROLES_PER_REQUEST_MAX
from bulletin.core.raft.node import TICK_SECONDS
from tests.equipment.torture.cluster import TWISTD, ProcessCluster, parse_metrics
from tests.equipment.torture.raw_client import RawClient

GOAL_MS = 150
PROBE = Path(__file__).with_name("turn_probe.py")
TIMEOUT_SECONDS = 600
PUSH_LATENCY_SECONDS = 0.15

PUSHES_AWAITED = 500
PUSH_SECONDS_MAX = 60
"""The announcement is deleted after that many pushes, or after this time if the servers stall."""

OBSERVED_SECONDS = 10
"""For how long background work is measured."""


def _wait_until(condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while not condition():
        assert time.monotonic() < deadline, "timed out"
        time.sleep(0.5)


class ProbedBoard:
    """A running board whose servers record their turns."""

    def __init__(self, cluster: ProcessCluster, python: str, client: RawClient) -> None:
        self.cluster, self._python, self._client = cluster, python, client
        self.population = Population.load(cluster.folder)
        self._turns_read = 0

    def ask(self, operation: str, user: str = ADMINISTRATOR, client: RawClient | None = None, **fields):
        """Send a request, and retry it through the elections that a stall may cause."""
        fields |= {"user": user, "token": self.population.token(user), "id": os.urandom(12).hex()}
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while "tente_em" in (reply := (client or self._client).call(operation, fields, TIMEOUT_SECONDS)):
            assert time.monotonic() < deadline, reply
            time.sleep(0.5)
        assert "erro" not in reply, (operation, reply)
        return reply

    def set(self, setting: str, channel: str, value=True, **fields) -> None:
        self.ask("set", setting=setting, channel=channel, value=value, **fields)

    def administer(self, *words) -> subprocess.CompletedProcess:
        command = [self._python, "-P", "-c", "from bulletin.cli.main import main; main()"]
        command += ["--data", self.cluster.data(self.cluster.servers[0]), *words]
        return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False)

    def metric(self, name: str) -> list[float]:
        pages = (server.get("/metrics", TIMEOUT_SECONDS)[1] for server in self.cluster.servers)
        return [parse_metrics(page)[f"bulletin_{name}"] for page in pages]

    def longest_turn(self) -> int:
        """Return the longest turn since the previous call, once all servers have stopped applying entries."""
        applied = []
        while len(set(applied)) != 1:
            applied = self.metric("log_applied")
            time.sleep(2 * TICK_SECONDS)  # A background job begins at the next tick.
            applied += self.metric("log_applied")
        turns = (self.cluster.folder / "turns").read_text().split()[self._turns_read :]
        self._turns_read += len(turns)
        return max(map(int, turns), default=0)


@contextmanager
def start_probed(
    prepared: Path, python: str, environment: dict[str, str], probe: Path = PROBE
) -> Iterator[ProbedBoard]:
    with tempfile.TemporaryDirectory(prefix="run-", dir=prepared.parent) as folder:
        shutil.copytree(prepared, folder, dirs_exist_ok=True)
        os.sync()  # Otherwise the servers' first fsync would wait for the copy.
        cluster, context = ProcessCluster(Path(folder)), zmq.Context()
        for server in cluster.servers:
            server.command[: TWISTD.index("-n")] = python, "-P", str(probe), "turns"
            server.environment |= environment
        try:
            for role in cluster.roles:
                role.start()
            for role in cluster.roles:
                role.wait_ready(TIMEOUT_SECONDS)
            board = ProbedBoard(cluster, python, RawClient(context, cluster.broker_endpoint, 10.0))
            board.administer("upgrade", "--finish").check_returncode()
            board.longest_turn()  # The start doesn't count.
            yield board
        finally:
            cluster.destroy()
            context.destroy(0)


# Each of these generators performs actions, and yields the name of each once it is done.


def read_lists(board: ProbedBoard) -> Iterator[str]:
    time.sleep(OBSERVED_SECONDS)
    yield "only scrape the metrics"
    for operation, fields in {
        "channels": {},
        "users": {},
        "people": {},
        "find_people": {"matching": "a"},
        "settings": {},
        "spaces": {"all": True},
        "webhooks": {},
        "space_members": {"space": FACULTY},
        "seen_by": {"channel": FACULTY, "seq": 1},
        "check_move": {"channel": ANNEX, "space": FACULTY},
        "check_mentions": {"channel": NOTICES, "text": "@todos"},
        "history": {"channel": NOTICES},
    }.items():
        board.ask(operation, **fields)
        yield f"ask for `{operation}`"
    for command in "doctor", "servers", "user":
        assert board.administer(command).stdout  # The lost file makes some of them fail.
        yield f"run `bulletin {command}`"


def change_rosters(board: ProbedBoard) -> Iterator[str]:
    population = board.population
    newcomers = population.enrolled(population.semesters)[-ROLES_PER_REQUEST_MAX:]
    cursor = board.ask("changes")["cursor"]
    course = next(iter(population.courses(population.semesters)))
    for space, label in (course, "a space of 3 channels"), (FACULTY, "a space of 49 channels"):
        board.ask("set_roles", space=space, members=newcomers)
        yield f"enrol 500 in {label}"
        board.ask("set_roles", space=space, remove=newcomers)
        yield f"remove 500 from {label}"
    board.set("espaco", ANNEX, FACULTY)
    yield "move a channel into a space of 4,500"
    board.set("espaco", ANNEX, None)
    yield "move a channel out of that space"
    board.ask("add_space_channel", space=FACULTY, title="Nova")
    yield "add a channel to that space"
    for is_archived in True, None:
        board.set("arquivado", FACULTY, is_archived, whole_space=True)
    yield "archive and reopen that space"
    listeners = "\n".join(map(population.token, population.enrolled(population.semesters)[:2000]))
    board.ask("changes", cursor=cursor, listeners=listeners, attention=True, caches_people=True)
    yield "tell 2,000 pages of those changes"


def handle_personal_data(board: ProbedBoard) -> Iterator[str]:
    user, other = board.population.enrolled(board.population.semesters)[:2]
    board.ask("set", setting="banido", which=other, value=True)
    yield "remove a person"
    board.administer("user", user, "export", board.cluster.folder / "export").check_returncode()
    yield "export a person's data"
    board.administer("user", user, "erase", "--yes").check_returncode()
    yield "erase a person"


def delete_content(board: ProbedBoard) -> Iterator[str]:
    board.ask("delete", channel=NOTICES, seq=1)
    yield "delete a poll with everybody's votes"
    board.ask("delete", channel=NOTICES, seq=2)
    yield "delete a post with a quarter's reactions"
    while board.ask("delete_recent", which=extremes.SPAMMER, everything=True).get("mais"):
        pass
    yield "delete a spammer's 1,000 posts and 50 channels"
    kept = extremes.BUSY_POSTS // 2
    board.set("guardar_posts", BUSY_CHANNEL, kept)
    _wait_until(lambda: not board.ask("history", channel=BUSY_CHANNEL, before=kept + 1, limit=1)["messages"])
    yield "expire 3,000 posts with 15,000 reactions"
    board.set("removido", BUSY_CHANNEL)
    yield "delete a channel of that size"
    channels = [name for name in board.ask("channels", mine=True)["channels"] if name.startswith(FACULTY)]
    for channel in reversed(channels):  # The first one stores the roster.
        board.set("removido", channel)
    yield "delete a space of 4,500 with 50 channels"


def push(board: ProbedBoard, origin: str, arrivals: SimpleQueue) -> Iterator[str]:
    subscription = {"endpoint": f"{origin}/{STUDENT}", "keys": extremes.DEVICE_KEYS}
    board.ask("subscribe_push", STUDENT, subscription=subscription)
    yield "subscribe to pushes"
    before, deadline = arrivals.qsize(), time.monotonic() + PUSH_SECONDS_MAX
    seq = board.ask("publish", channel=NOTICES, message="@todos " + "A **matrícula** abriu. " * 100)["seq"]
    _wait_until(lambda: arrivals.qsize() - before >= PUSHES_AWAITED or time.monotonic() > deadline)
    print(f"{arrivals.qsize() - before} pushes have arrived.")
    yield "push an announcement to everybody"
    board.ask("delete", channel=NOTICES, seq=seq)
    time.sleep(OBSERVED_SECONDS)
    yield "delete it while its pushes wait"


def measure(board: ProbedBoard, *groups: Iterator[str]) -> dict[str, int]:
    turns, term = {}, max(board.metric("log_term"))
    board.longest_turn()
    for actions in groups:
        for action in actions:
            turns[action] = board.longest_turn()
            print(f"{turns[action]:6} ms  {action}")
    print(f"{max(board.metric('log_term')) - term:.0f} elections")
    return turns


def measure_turns(filled: Path, baseline: str | None) -> None:
    """Print the ten longest turns, and exit with status 1 if one misses the goal.

    :param baseline: the Python of another installed version, which is measured first.
    """
    arrivals, runs = SimpleQueue(), []
    with (
        closing(start_service(PUSH_LATENCY_SECONDS, arrivals)) as service,
        tempfile.TemporaryDirectory(prefix="extremes-", dir=filled.parent) as folder,
    ):
        extremes.copy_with_extremes(filled, Path(folder), service.origin)
        for python in filter(None, (baseline, sys.executable)):
            print(python)
            with start_probed(Path(folder), python, {"BULLETIN_PUSH_ORIGINS": service.origin}) as board:
                groups = [
                    each(board) for each in (read_lists, change_rosters, handle_personal_data, delete_content)
                ]
                runs.append(measure(board, *groups, push(board, service.origin, arrivals)))
    print("The ten longest turns" + (", with the baseline first:" if baseline else ":"))
    turns = runs[-1]
    for action in sorted(turns, key=turns.get, reverse=True)[:10]:
        print(*(f"{run[action]:6} ms " for run in runs), action)
    if missed := [action for action, ms in turns.items() if ms > GOAL_MS]:
        sys.exit(f"Above {GOAL_MS} ms: {'; '.join(missed)}.")
