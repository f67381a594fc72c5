"""Times a restore over a board that has erased 300 people since the backup, and the same with --exactly."""

import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
from collections import defaultdict
from concurrent.futures import ProcessPoolExecutor
from contextlib import closing
from multiprocessing import get_context
from pathlib import Path

import apsw

from benchmarks.campus.filler import SERVERS
from benchmarks.campus.population import Population
from bulletin.core.board.commands import AuthMethod, Command, IdScope, encode
from bulletin.core.board.gates import REVISION_OF_LEVEL
from bulletin.core.board.handlers.erasure import ERASE_USER, ErasedPosts
from bulletin.core.limits import DEDUP_WINDOW_OPERATIONS
from bulletin.core.log.interface import Entry, EntryKind, encode_batch
from bulletin.storage.disk.server_directory import DATABASE_FILE
from bulletin.storage.offline.backup_merge import StoredPosts
from bulletin.storage.sql.log_replay import apply_entry, load_state_machine
from bulletin.storage.sql.tables import read_last_applied, write_rows

ERASURES = 300


def _erase(server: Path, users: list[str]) -> None:
    """Apply the commands of each erasure to a stopped server's tables. One scan finds everybody's posts."""
    with closing(apsw.Connection(str(server / DATABASE_FILE))) as tables:
        board, stored, posts = load_state_machine(tables), StoredPosts(tables), defaultdict(list)
        for stream, seq in stored.written_by(frozenset(users)):
            posts[stored.find(board.streams.by_name[stream].number, seq).user].append((stream, seq))
        (index, term), outcomes = read_last_applied(tables), []
        for user in users:
            while board.settings.users.has_password(user):  # The last step removes it.
                index, now, step = index + 1, time.time(), ErasedPosts(posts.pop(user, []))
                command = Command(
                    ERASE_USER.kind, IdScope.BROKER, f"erase-{index}", "", AuthMethod.ADMINISTRATOR, user, "",
                    now, None, 0, now, 0.001, os.urandom(16), step.pack(), REVISION_OF_LEVEL[board.level],
                )  # fmt: skip
                entry = Entry(index, term, EntryKind.OPERATIONS, encode_batch([encode(command)]))
                outcomes += apply_entry(board, entry)
                assert not outcomes[-1].answer.code, outcomes[-1].answer
        write_rows(tables, [board.write_batch(outcomes)], term, DEDUP_WINDOW_OPERATIONS)


def _run(label: str, data: Path, *words: str | Path) -> None:
    command = [sys.executable, "-c", "from bulletin.cli.main import main; main()", "--data", data, *words]
    started = time.monotonic()
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
        output = process.stdout.read()
        _, status, usage = os.wait4(process.pid, 0)
    assert status == 0, output
    for line in re.findall(r"(?m)^- [^/(]*: \d+", output):  # what the restore has kept
        print(f"    {line}")
    print(
        f"{label}: {time.monotonic() - started:.0f} s, {usage.ru_utime + usage.ru_stime:.0f} s of CPU time, "
        f"{usage.ru_maxrss // 1024:,} MiB"
    )


def measure_restore(filled: Path) -> None:
    population = Population.load(filled)
    users = population.enrolled(population.semesters)[:: population.people // ERASURES][:ERASURES]
    with tempfile.TemporaryDirectory(prefix="run-", dir=filled.parent) as folder:
        later, file = Path(folder, "later"), Path(folder, "campus.backup")
        for server in SERVERS:
            shutil.copytree(filled / server, later / server)
        _run("backup", later, "backup", file)
        # A child's ru_maxrss is at least that of its parent, so this process must not load the board.
        with ProcessPoolExecutor(1, get_context("spawn")) as pool:
            pool.submit(_erase, later / SERVERS[0], users).result()
        for options in ["--exactly"], []:
            data = shutil.copytree(later, Path(folder, "data"))
            _run(" ".join(["restore", *options]), data, "restore", "--yes", *options, file)
            shutil.rmtree(data)
