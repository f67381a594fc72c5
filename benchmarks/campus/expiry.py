"""Measures the first scan under each of the operator's periods, in which all of the board's posts expire."""

import sys
import tempfile
import time
from contextlib import closing
from pathlib import Path
from statistics import median, quantiles

import apsw

from benchmarks.campus.later import cpu_seconds
from benchmarks.campus.population import PUBLIC_CHANNELS
from benchmarks.campus.turns import GOAL_MS, OBSERVED_SECONDS, PROBE, ProbedBoard, start_probed
from bulletin.storage.disk.server_directory import DATABASE_FILE

POST_INTERVAL_SECONDS = 0.1
TEXT = "Bom dia a todos"

IDLE_ROUNDS = 3
"""On a busy machine, a slice can time out. The pause that follows must not pass for the end of the scan."""

IMPATIENT_PROBE = f"""
import runpy
from bulletin.core.board.handlers import periods
from bulletin.core.server import dates, period_scans
from bulletin.core.server.reading import period_queries
periods.WAIT_SECONDS = dates.CLOCK_STABLE_SECONDS = 0.0
period_scans.DAY = period_queries.DAY = periods.DAY / 10
runpy.run_path({str(PROBE)!r}, run_name="__main__")
"""
"""Runs a server without the waits, and with days so short that the board's posts are older than 30 of them."""


def post_for_a_while(board: ProbedBoard) -> list[float]:
    """Return how many milliseconds each post took."""
    delays, end = [], time.monotonic() + OBSERVED_SECONDS
    while (started := time.monotonic()) < end:
        board.ask("publish", channel=PUBLIC_CHANNELS[0], message=TEXT)
        delays.append(1000 * (time.monotonic() - started))
        time.sleep(POST_INTERVAL_SECONDS)
    return delays


def post_until_idle(board: ProbedBoard) -> list[float]:
    """Keep posting until the log gets hardly anything else. Return the delays from before then."""
    delays: list[float] = []
    idle_rounds = 0
    while idle_rounds < IDLE_ROUNDS:
        before, latest = max(board.metric("log_applied")), post_for_a_while(board)
        if max(board.metric("log_applied")) - before > len(latest) + 2:
            delays, idle_rounds = delays + latest, 0
        else:
            idle_rounds += 1
    return delays


def report(board: ProbedBoard, label: str, delays: list[float]) -> int:
    turn, slow = board.longest_turn(), quantiles(delays, n=100, method="inclusive")[-1]
    print(f"{label}: longest turn {turn} ms; a post takes {median(delays):.0f} ms, or {slow:.0f} ms at p99")
    return turn


def count_old_posts(board: ProbedBoard) -> int:
    """Count the posts and private messages in a server's tables, apart from this benchmark's own."""
    path = board.cluster.data(board.cluster.servers[0]) / DATABASE_FILE
    with closing(apsw.Connection(str(path), flags=apsw.SQLITE_OPEN_READONLY)) as tables:
        return tables.execute("SELECT count(*) FROM posts WHERE NOT instr(body, ?)", (TEXT.encode(),)).get


def measure_expiry(filled: Path) -> None:
    """Print the figures, and exit with status 1 if a turn misses the goal, or an old post is left."""
    with tempfile.TemporaryDirectory() as folder:
        (probe := Path(folder, "probe.py")).write_text(IMPATIENT_PROBE)
        with start_probed(filled, sys.executable, {}, probe) as board:
            term, turns = max(board.metric("log_term")), []
            report(board, "without a period", post_for_a_while(board))
            for kind in "channels", "private":
                started, cpu = time.monotonic(), cpu_seconds(board)
                board.administer("--timeout", "60", "expire", kind, "30", "--yes").check_returncode()
                turns.append(report(board, kind, post_until_idle(board)))
                seconds, cpu = (
                    time.monotonic() - started - IDLE_ROUNDS * OBSERVED_SECONDS,
                    cpu_seconds(board) - cpu,
                )
                print(
                    f"The preview and the scan took {seconds:.0f} s, and {cpu:.0f} s of CPU time in all servers."
                )
                print(f"{(left := count_old_posts(board)):,} old posts and pieces of files are left.")
            print(f"{max(board.metric('log_term')) - term:.0f} elections")
    if max(turns) > GOAL_MS or left:
        sys.exit(f"Expected no turn above {GOAL_MS} ms, and no old post.")
