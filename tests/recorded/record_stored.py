"""Fill a board of any version with every kind of data, and archive it for ``test_stored.py``.

    git worktree add --detach /tmp/earlier 2834dba
    python -m tests.recorded.record_stored /tmp/earlier tests/recorded/2834dba

Each recording consists of an archive of the data and a JSON file of what users saw after the same version
reopened it:

- ``board``: the reference and three servers, one of which replaced another, all killed during writes. It
  includes a user's session files with two unsent messages.
- ``etcd``: one server and the etcd that holds its log, both killed.
- ``backup``: a file written by ``bulletin-admin backup``. From format 22, its contact rule is a restriction.
- ``incremental``: a directory after two runs of ``bulletin-admin backup --to``; only with ``--incremental``.
"""

import io
import json
import shutil
import signal
import tarfile
import tempfile
from argparse import ArgumentParser
from contextlib import nullcontext
from pathlib import Path

from tests.equipment.torture.cluster import ProcessCluster
from tests.equipment.torture.etcd import EtcdCluster
from tests.equipment.torture.waiting import until
from tests.processes.terminal import PROMPT, Terminals
from tests.recorded.guest_data import add_guest_data
from tests.recorded.handover_data import add_handover_data, add_subscriber
from tests.recorded.later_data import add_later_data
from tests.recorded.question_data import add_question_data
from tests.recorded.recorded_board import NOTES, RecordedBoard
from tests.recorded.safety_data import add_mail_data, add_safety_data, restricted_contact
from tests.recorded.sample_data import (
    ACCOUNTS,
    ADMINISTRATOR,
    CHAT,
    GENERAL,
    LATEST,
    LATEST_POSTS,
    READER,
    THREADED,
    TIMEOUT_SECONDS,
    UNSENT,
    SampleUsers,
    checkout_environment,
    command,
    log_reader_in,
    session_environment,
)
from tests.recorded.school_data import add_school_data
from tests.recorded.stored_settings import required_settings
from tests.recorded.team_data import PERIOD_DAYS, add_team_data
from tests.support.smtp_server import SmtpServer

EXCLUDED_FILES = ("control", "lock", "ballast", "logs")
"""Files left out of an archive: those recreated at each start, and large ones without content."""


class Recorder:
    """Creates the recordings.

    :param checkout: the working tree of the version to record.
    :param target: the output directory.
    :param scratch: a temporary directory for the boards.
    """

    def __init__(self, checkout, target, scratch):
        self.checkout, self.target, self.scratch = checkout, target, scratch

    def start(self, board):
        for role in board.roles:
            role.environment |= checkout_environment(self.checkout)
        board.start()

    def record_board_and_backup(self):
        folder = self.scratch / "board"
        board, smtp = ProcessCluster(folder), SmtpServer(self.scratch)
        for server in board.servers:
            server.environment |= smtp.environment
        try:
            self.start(board)
            people = SampleUsers(board)
            people.fill()
            self.admin(board, "users", ADMINISTRATOR, "admin")
            people.add_attachments()
            people.add_group_data()
            if people.supports("changes"):
                self.import_chat(board, is_private_by_default=people.supports("later"))
            if people.supports("bots"):
                self.admin(board, "users", people.add_user_to_erase(), "erase", "--yes")
            if people.supports("spaces"):
                add_school_data(people, ADMINISTRATOR, board.data(board.servers[0]) / "control")
            if people.supports("unanswered"):
                add_question_data(people)
            if people.supports("list_trash"):
                add_safety_data(people, ADMINISTRATOR)
                self.use_mail(board, people, smtp)
                people.notes["settings"] = required_settings()
            if people.supports("warnings"):
                add_handover_data(people, ADMINISTRATOR)
                self.interrupt_mail(board, people, smtp)
            level = people.call("ana", "unread", final=True).get("level", 0)
            if level >= 24:
                people.set(ADMINISTRATOR, "fixar_e_chamar", True)
            if level >= 25:
                people.write("eva", "mark_thread_unread", channel=THREADED, seq=3)  # a reply
                people.write_unnoted(READER, "email_options", language="es")
            if level >= 26:
                add_later_data(people)
                add_guest_data(people, ADMINISTRATOR)
            if level >= 27:
                add_team_data(people, ADMINISTRATOR)
                for kind in "private", "channels":
                    self.admin(board, "expire", kind, PERIOD_DAYS, "--yes")
            self.replace(board)
            backup = self.scratch / "backup"
            backup.mkdir()
            with restricted_contact(people, ADMINISTRATOR) if "safety" in people.notes else nullcontext():
                self.admin(board, "backup", backup / "backup")
            (backup / NOTES).write_text(json.dumps(people.notes))
            self.record_sessions(board, people)
        finally:
            board.destroy()
            smtp.stop()
        self.check_killed_in_time(board)
        (folder / NOTES).write_text(json.dumps(people.notes))
        people.close()
        self.pack("board", folder)
        self.pack("backup", backup)

    def record_incremental_backup(self):
        """Restore the recorded backup, and back that board up into a directory."""
        folder = self.scratch / "incremental"
        folder.mkdir()
        source = RecordedBoard(self.target / "backup.tar.xz", self.scratch / "restored", self.checkout)
        try:
            source.board.start()
            for _ in range(2):
                self.admin(source.board, "backup", "--to", folder / "backup")
        finally:
            source.close()
        shutil.copy(source.board.folder / NOTES, folder)
        self.pack("incremental", folder)

    def import_chat(self, board, is_private_by_default):
        chat = self.scratch / "chat.txt"
        chat.write_text("25/12/2024 19:02 - Gabi: Feliz Natal, @bia\n")
        options = ["--public"] if is_private_by_default else []
        self.admin(board, "import", chat, "--channel", "importado", "--yes", *options)

    def use_mail(self, board, people, smtp):
        people.set(ADMINISTRATOR, "politica", "aberto")  # A public URL closes a board that has no policy.
        people.set(ADMINISTRATOR, "pagina", "https://board.invalid")
        self.admin(board, "mail", "on", "--times", "07:00", "--zone", "America/Sao_Paulo")
        add_mail_data(people, READER, ACCOUNTS[READER], smtp.texts)

    def interrupt_mail(self, board, people, smtp):
        """Pause one user's summaries with a reset, and have the mail server refuse another's."""
        for user in "lia", "rui":
            add_subscriber(people, user, smtp.texts)
        self.admin(board, "users", "lia", "password")
        people.write_unnoted("eva", "message", dst="rui", message="Viu o aviso?")
        smtp.replies["RCPT"] = "550 No such mailbox"
        self.admin(board, "mail", "send")
        until(lambda: not json.loads(self.admin(board, "--json", "mail"))["sending"], "the round ends", 60)
        smtp.replies["RCPT"] = "421 Try again later"  # The board stores the cause of this failure.
        people.write_unnoted("rui", "set_email", email="rui@home.invalid", password="senha de rui")
        until(lambda: "mail_failing" in str(people.call(ADMINISTRATOR, "warnings")), "the mail fails", 60)

    def replace(self, board):
        """Replace the first server with a new one."""
        old, new = board.servers[0], board.add_server()
        new.environment |= checkout_environment(self.checkout)
        new.start()
        new.wait_ready()
        self.admin(board, "replace", old.name, new.name)
        old.stop()
        shutil.rmtree(board.data(old))

    def admin(self, board, *words):
        data = board.data(board.servers[-1])
        return command("bulletin-admin", "--data", data, *words, checkout=self.checkout)

    def record_sessions(self, board, people):
        """Join a channel in a chat session, kill the board after more posts, then queue unsent messages."""
        log_reader_in(board, self.checkout)
        terminals = Terminals(session_environment(board, self.checkout))
        try:
            pane = terminals.open(READER)
            pane.enter(CHAT)
            pane.wait_for_prompt(f"{READER}>")
            pane.enter(f"/join {GENERAL}")
            pane.wait_for_prompt(f"{READER}@{GENERAL}>")
            pane.enter("/quit")
            pane.wait_for_prompt(PROMPT)
            people.burst()
            kill_at_once(board.servers)
            board.destroy()
            pane.enter(CHAT)
            pane.wait_for_prompt(f"{READER}@{GENERAL}>")
            for line, text in UNSENT.items():
                pane.enter(line)
                until(
                    lambda text=text: files_containing(board.folder / "state", text),
                    "the message is kept",
                    TIMEOUT_SECONDS,
                )
        finally:
            terminals.end()

    def check_killed_in_time(self, board):
        """Assert that at least one server has the last post in its log but not yet in its database."""
        paths = files_containing(board.folder, f"{LATEST} {LATEST_POSTS - 1}")
        print(f"The last post is in {', '.join(paths)}")
        tables = [place for place in paths if "sqlite" in place]
        assert len(tables) < len(paths) / 2, "all tables have it already: record again"

    def record_etcd(self):
        folder = self.scratch / "etcd"
        board = ProcessCluster(folder, servers=1, log=EtcdCluster(folder, members=1))
        try:
            self.start(board)
            people = SampleUsers(board)
            people.fill()
            self.admin(board, "users", ADMINISTRATOR, "admin")
            people.add_attachments()
            people.burst()
            kill_at_once(board.servers)
        finally:
            board.destroy()
        (folder / NOTES).write_text(json.dumps(people.notes))
        people.close()
        self.pack("etcd", folder)

    def pack(self, name, folder):
        """Archive a folder, then reopen the archive and record what users see."""
        archive = self.target / f"{name}.tar.xz"
        with tarfile.open(archive, "w:xz", preset=9) as packed:
            for path in sorted(folder.rglob("*")):
                if path.is_file() and path.name not in EXCLUDED_FILES and path.suffix not in (".log", ".tmp"):
                    add_to_archive(packed, path, str(path.relative_to(folder)))
        print(f"{archive}: {archive.stat().st_size} bytes")
        opened = RecordedBoard(archive, self.scratch / f"{name} opened", self.checkout)
        try:
            seen = opened.observe()
        finally:
            opened.close()
        missing = [setting for setting, rows in seen.get("settings", {}).items() if not rows]
        assert not missing, f"add sample data for these settings: {missing}"
        (self.target / f"{name}.json").write_text(f"{format_json(seen)}\n")


def format_json(value, indent=""):
    """Format a value as JSON with about one post per line."""
    line = json.dumps(value, ensure_ascii=False, sort_keys=True)
    if len(line) < 600 or not isinstance(value, dict | list):
        return line
    deeper = f"{indent} "
    if isinstance(value, list):
        parts, ends = [format_json(each, deeper) for each in value], "[]"
    else:
        parts, ends = (
            [f"{json.dumps(name)}: {format_json(value[name], deeper)}" for name in sorted(value)],
            "{}",
        )
    return f"{ends[0]}\n{deeper}" + f",\n{deeper}".join(parts) + f"\n{indent}{ends[1]}"


def kill_at_once(roles):
    """Send SIGKILL to all roles without waiting, so that none writes any more."""
    for role in roles:
        if role.alive:
            role.signal(signal.SIGKILL)


def files_containing(folder, text):
    """Return the relative paths of the files under a folder that contain the text."""
    text = text.encode()
    paths = (path for path in sorted(folder.rglob("*")) if path.is_file() and path.suffix != ".log")
    return [str(path.relative_to(folder)) for path in paths if text in path.read_bytes()]


def add_to_archive(packed, path, name):
    """Add a file to the archive without its owner and timestamps."""
    content = path.read_bytes()
    entry = tarfile.TarInfo(name)
    entry.mode = path.stat().st_mode & 0o777
    entry.size = len(content)
    packed.addfile(entry, io.BytesIO(content))


def main():
    parser = ArgumentParser("python -m tests.recorded.record_stored")
    parser.add_argument("checkout", type=Path, help="a working tree of the version that stores")
    parser.add_argument("target", type=Path, help="where the recordings go")
    parser.add_argument("--incremental", action="store_true", help="also record an incremental backup")
    arguments = parser.parse_args()
    arguments.target.mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="bulletin-recorded-") as scratch:
        recorder = Recorder(arguments.checkout.resolve(), arguments.target, Path(scratch))
        recorder.record_board_and_backup()
        if arguments.incremental:
            recorder.record_incremental_backup()
        recorder.record_etcd()


if __name__ == "__main__":
    main()
