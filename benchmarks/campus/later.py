"""Measures 2,000 scheduled posts that are due in the same second, and what they cost while they wait."""

import sys
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from itertools import pairwise
from pathlib import Path

import zmq

from benchmarks.campus.turns import GOAL_MS, OBSERVED_SECONDS, TIMEOUT_SECONDS, ProbedBoard, start_probed
from tests.equipment.torture.cluster import parse_metrics
from tests.equipment.torture.raw_client import RawClient

POSTS = 2000
CLIENTS = 50
TEXT = "@todos A **lista** desta semana já está no mural. " * 4


def ask_all(board: ProbedBoard, operation: str, requests: Sequence[dict]) -> list[dict]:
    """Send the requests through several connections, and return the replies in order."""

    def ask_some(first: int) -> list[dict]:
        with closing(RawClient(zmq.Context.instance(), board.cluster.broker_endpoint, 10.0)) as client:
            return [board.ask(operation, client=client, **each) for each in requests[first::CLIENTS]]

    with ThreadPoolExecutor(CLIENTS) as pool:
        replies = list(pool.map(ask_some, range(CLIENTS)))
    return [replies[place % CLIENTS][place // CLIENTS] for place in range(len(requests))]


def cpu_seconds(board: ProbedBoard) -> float:
    pages = (server.get("/metrics", TIMEOUT_SECONDS)[1] for server in board.cluster.servers)
    return sum(parse_metrics(page)["process_cpu_seconds_total"] for page in pages)


def report_idle(board: ProbedBoard, label: str) -> None:
    """Print the least of six periods, since background work such as indexing fills some."""
    readings = [cpu_seconds(board)]
    for _ in range(6):
        time.sleep(OBSERVED_SECONDS)
        readings.append(cpu_seconds(board))
    least = min(after - before for before, after in pairwise(readings))
    print(f"{1000 * least / OBSERVED_SECONDS:6.1f} ms of CPU time a second in three idle servers, {label}")


def measure_later(filled: Path) -> None:
    """Print the figures, and exit with status 1 if a turn misses the goal, or a post doesn't appear once."""
    with start_probed(filled, sys.executable, {}) as board:
        members = board.population.current_chats()
        # Each teacher comes first, and then the other members.
        places = [(users[rank], chat) for rank in range(40) for chat, users in members.items()][:POSTS]
        report_idle(board, "without scheduled posts")
        started = time.time()
        new = [
            {"user": user, "channel": chat, "message": TEXT, "at": started + 86_400} for user, chat in places
        ]
        numbers = [reply["number"] for reply in ask_all(board, "schedule", new)]
        took = time.time() - started
        report_idle(board, f"with {POSTS:,} of them")

        due = time.time() + 1.5 * took + 5
        weekly = {"at": due, "weekly": True, "time_zone": "America/Sao_Paulo"}
        moved = [
            {"user": user, "number": number, **(weekly if place % 10 == 0 else {"at": due})}
            for place, ((user, _), number) in enumerate(zip(places, numbers, strict=True))
        ]
        ask_all(board, "reschedule", moved)
        board.longest_turn()
        before = cpu_seconds(board)
        time.sleep(max(0.0, due - time.time()) + 1)
        turn, cpu = board.longest_turn(), cpu_seconds(board) - before

        chats = [{"user": members[chat][0], "channel": chat} for chat in {chat for _, chat in places}]
        pages = ask_all(board, "history", chats)
        times = [post["recebido"] for page in pages for post in page["messages"] if post["message"] == TEXT]
    print(f"{len(times):,} posts appeared, the last {max(times, default=due) - due:.1f} s after its time")
    print(f"{turn:6} ms  the longest turn\n{cpu:6.1f} s   of CPU time in all servers")
    if turn > GOAL_MS or len(times) != POSTS:
        sys.exit(f"Expected {POSTS:,} posts, and no turn above {GOAL_MS} ms.")
