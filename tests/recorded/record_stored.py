"""Has a version of the board store everything that it can, and packs that for ``test_stored.py``.

    git worktree add --detach /tmp/earlier 2834dba
    python -m tests.recorded.record_stored /tmp/earlier tests/recorded/2834dba

Each recording is an archive with the stored files, and a JSON file with what the same version's users saw after it had opened them again:

``board``   three servers, one of which had replaced another, and their reference; all were killed while people wrote.
            Also the files of a user's sessions, with two messages that were not sent yet
``etcd``    one server, and an etcd that has its log; both were killed
``backup``  a file that ``bulletin-admin backup`` made
"""

import io
import json
import shutil
import signal
import tarfile
import tempfile
from argparse import ArgumentParser
from pathlib import Path

from bulletin.torture.cluster import Board
from bulletin.torture.etcd import EtcdMembers
from bulletin.torture.waiting import until
from tests.processes.terminal import PROMPT, Terminals
from tests.recorded.opening import NOTES, Opened
from tests.recorded.stored import (
    ACCOUNTS,
    ADMINISTRATOR,
    CHAT,
    GENERAL,
    LATEST,
    LATEST_POSTS,
    PATIENCE,
    READER,
    RUN_SHORT,
    UNSENT,
    People,
    command,
    of_checkout,
    session_environment,
)

MADE_ANEW = ("control", "lock", "ballast", "logs")
"""Files that a server makes at each start, and large ones without content."""


class Recorder:
    """Makes the recordings.

    :param checkout: the version that stores.
    :param target: where the recordings go.
    :param scratch: where the boards run.
    """

    def __init__(self, checkout, target, scratch):
        self.checkout, self.target, self.scratch = checkout, target, scratch

    def start(self, board):
        for role in board.roles:
            role.environment |= of_checkout(self.checkout)
        board.start()

    def record_board_and_backup(self):
        folder = self.scratch / "board"
        board = Board(folder)
        try:
            self.start(board)
            people = People(board)
            people.fill()
            self.admin(board, "users", ADMINISTRATOR, "admin")
            self.replace(board)
            backup = self.scratch / "backup"
            backup.mkdir()
            self.admin(board, "backup", backup / "backup")
            (backup / NOTES).write_text(json.dumps(people.notes))
            self.record_sessions(board, people)
        finally:
            board.destroy()
        self.check_killed_in_time(board)
        (folder / NOTES).write_text(json.dumps(people.notes))
        people.close()
        self.pack("board", folder)
        self.pack("backup", backup)

    def replace(self, board):
        """A new server takes the place of the first one."""
        old, new = board.servers[0], board.add_server()
        new.environment |= of_checkout(self.checkout)
        new.start()
        new.wait_ready()
        self.admin(board, "replace", old.name, new.name)
        old.stop()
        shutil.rmtree(board.data(old))

    def admin(self, board, *words):
        command("bulletin-admin", "--data", board.data(board.servers[-1]), *words, checkout=self.checkout)

    def record_sessions(self, board, people):
        """Somebody reads a channel; more posts come, and the board is killed.  What the user writes then is not sent."""
        environment = session_environment(board, self.checkout)
        password = f"{ACCOUNTS[READER]}\n"
        words = ("login", READER, "--password")
        command(*words, program=RUN_SHORT, input=password, checkout=self.checkout, environment=environment)
        terminals = Terminals(environment)
        try:
            pane = terminals.open(READER)
            pane.enter(CHAT)
            pane.prompts(f"{READER}>")
            pane.enter(f"/join {GENERAL}")
            pane.prompts(f"{READER}@{GENERAL}>")
            pane.enter("/quit")
            pane.prompts(PROMPT)
            people.burst()
            kill_at_once(board.servers)
            board.destroy()
            pane.enter(CHAT)
            pane.prompts(f"{READER}@{GENERAL}>")
            for line, text in UNSENT.items():
                pane.enter(line)
                until(
                    lambda text=text: holders(board.folder / "state", text), "the message is kept", PATIENCE
                )
        finally:
            terminals.end()

    def check_killed_in_time(self, board):
        """At least one server must have the last post in its log, and not in its tables yet."""
        places = holders(board.folder, f"{LATEST} {LATEST_POSTS - 1}")
        print(f"The last post is in {', '.join(places)}")
        tables = [place for place in places if "sqlite" in place]
        assert len(tables) < len(places) / 2, "all tables have it already: record again"

    def record_etcd(self):
        folder = self.scratch / "etcd"
        board = Board(folder, servers=1, log=EtcdMembers(folder, members=1))
        try:
            self.start(board)
            people = People(board)
            people.fill()
            self.admin(board, "users", ADMINISTRATOR, "admin")
            people.burst()
            kill_at_once(board.servers)
        finally:
            board.destroy()
        (folder / NOTES).write_text(json.dumps(people.notes))
        people.close()
        self.pack("etcd", folder)

    def pack(self, name, folder):
        """Pack what was stored, and write down what its users see in the packed files."""
        archive = self.target / f"{name}.tar.xz"
        with tarfile.open(archive, "w:xz", preset=9) as packed:
            for path in sorted(folder.rglob("*")):
                if path.is_file() and path.name not in MADE_ANEW and path.suffix not in (".log", ".tmp"):
                    add(packed, path, str(path.relative_to(folder)))
        print(f"{archive}: {archive.stat().st_size} bytes")
        opened = Opened(archive, self.scratch / f"{name} opened", self.checkout)
        try:
            seen = opened.look()
        finally:
            opened.close()
        (self.target / f"{name}.json").write_text(f"{lines_of(seen)}\n")


def lines_of(value, indent=""):
    """JSON with a post a line: what is short has no line breaks."""
    line = json.dumps(value, ensure_ascii=False, sort_keys=True)
    if len(line) < 600 or not isinstance(value, dict | list):
        return line
    deeper = f"{indent} "
    if isinstance(value, list):
        parts, ends = [lines_of(each, deeper) for each in value], "[]"
    else:
        parts, ends = [f"{json.dumps(name)}: {lines_of(value[name], deeper)}" for name in sorted(value)], "{}"
    return f"{ends[0]}\n{deeper}" + f",\n{deeper}".join(parts) + f"\n{indent}{ends[1]}"


def kill_at_once(roles):
    """Kill processes before they write more."""
    for role in roles:
        if role.alive:
            role.signal(signal.SIGKILL)


def holders(folder, text):
    """The files below a folder that have a text in them."""
    text = text.encode()
    paths = (path for path in sorted(folder.rglob("*")) if path.is_file() and path.suffix != ".log")
    return [str(path.relative_to(folder)) for path in paths if text in path.read_bytes()]


def add(packed, path, name):
    """Add a file without its owner and times."""
    content = path.read_bytes()
    entry = tarfile.TarInfo(name)
    entry.mode = path.stat().st_mode & 0o777
    entry.size = len(content)
    packed.addfile(entry, io.BytesIO(content))


def main():
    parser = ArgumentParser("python -m tests.recorded.record_stored")
    parser.add_argument("checkout", type=Path, help="a working tree of the version that stores")
    parser.add_argument("target", type=Path, help="where the recordings go")
    arguments = parser.parse_args()
    arguments.target.mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="bulletin-recorded-") as scratch:
        recorder = Recorder(arguments.checkout.resolve(), arguments.target, Path(scratch))
        recorder.record_board_and_backup()
        recorder.record_etcd()


if __name__ == "__main__":
    main()
