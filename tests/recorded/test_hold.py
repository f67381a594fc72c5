"""``--hold-upgrade`` is refused on data that must be converted, before anything is written."""

from pathlib import Path

from twisted.python import usage
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.levels import SERVED_LEVEL
from bulletin.roles.server.options import Options as ServerOptions
from bulletin.roles.supervisor.options import Options as BoardOptions
from bulletin.storage.disk.filesystem import SYSTEM_FILES
from bulletin.storage.disk.server_directory import DATABASE_FILE
from bulletin.storage.disk.upgrade_hold import HOLD_FILE
from bulletin.storage.offline.offline_reader import find_server_directories
from bulletin.storage.sql import database
from tests.recorded.archives import unpack

OLD = "2834dba", "format-18", f"format-{SERVED_LEVEL - 1}"


def contents(folder):
    """Return the data. A reader may create the lock and SQLite's empty journal, and updates its shared memory."""
    files = (path for path in folder.rglob("*") if path.is_file() and path.stat().st_size)
    return {path: path.read_bytes() for path in files if not path.name.endswith(("-shm", "lock"))}


class HoldTests(SynchronousTestCase):
    def unpack(self, version, name="board"):
        folder = Path(self.mktemp()).absolute()
        unpack(Path(__file__).parent / version / f"{name}.tar.xz", folder)
        return folder, find_server_directories(folder)[0]

    def hold(self, options, *words):
        self.addCleanup(options.release)
        options.parseOptions(["--hold-upgrade", *words])

    def hold_server(self, directory):
        self.hold(ServerOptions({}), f"--name={directory.name}", f"--data={directory}")

    def hold_board(self, folder):
        self.hold(BoardOptions({}), f"--data={folder}")

    def test_old_data_is_refused_and_unchanged(self):
        for recording in *((version, "board") for version in OLD), (OLD[-1], "etcd"):
            folder, server = self.unpack(*recording)
            before = contents(folder)
            for start, data in (self.hold_server, server), (self.hold_board, folder):
                self.assertIn("--hold-upgrade", str(self.assertRaises(usage.UsageError, start, data)))
            self.assertEqual(contents(folder), before)
            self.assertEqual([*folder.rglob(HOLD_FILE)], [])

    def test_previous_releases_data_may_be_held(self):
        self.hold_server(self.unpack(f"format-{SERVED_LEVEL}")[1])

    def test_empty_server_may_hold_although_its_database_has_the_first_format(self):
        directory = Path(self.mktemp()).absolute()
        directory.mkdir()
        self.hold_server(directory)
        database.create(directory / DATABASE_FILE, b"m" * 16, directory.name, SYSTEM_FILES)
        self.hold_server(directory)

    def test_server_that_joined_with_a_hold_restarts_while_it_catches_up(self):
        _, server = self.unpack(OLD[-1])
        (server / HOLD_FILE).touch()
        self.hold_server(server)
