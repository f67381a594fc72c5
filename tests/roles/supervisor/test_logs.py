import os
import shutil
import socket
from pathlib import Path

from twisted.logger import Logger, LogPublisher
from twisted.trial.unittest import SynchronousTestCase

from bulletin.roles.supervisor import logs
from bulletin.runtime import log_file


class LogsTests(SynchronousTestCase):
    def setUp(self):
        directory = Path(self.mktemp()).absolute()
        directory.mkdir()
        self.path = logs.log_path(directory, "server1")
        self.patch(os, "environ", os.environ.copy())
        self.log = Logger(observer=LogPublisher(self.open_log()))

    def open_log(self):
        log = logs.BoardLog(self.path)
        self.addCleanup(log.close)
        return log

    def test_logging_continues_after_the_file_is_moved_or_removed(self):
        self.log.info("the first line")
        self.path.unlink()
        self.log.info("the second line")
        self.assertIn("the second line", self.path.read_text())
        self.path.rename(f"{self.path}.old")
        self.log.info("the third line")
        self.assertNotIn("the second line", self.path.read_text())
        shutil.rmtree(self.path.parent)
        self.log.info("the fourth line")
        self.assertIn("the fourth line", self.path.read_text())

    def test_rotation_keeps_only_the_newest_files(self):
        self.patch(log_file, "FILE_BYTES_MAX", 1)
        for number in range(7):
            self.log.info("line {number}", number=number)
        files = sorted(self.path.parent.glob("*.log.*"))
        self.assertEqual([path.name for path in files], [f"server1.log.{n}" for n in range(1, 5)])
        self.assertEqual([path.read_text()[-2] for path in files], ["6", "5", "4", "3"])

    def log_with_socket_as_stdout(self, *, is_journal):
        """Return a logger, and the socket that receives its standard output."""
        journal, stream = map(self.enterContext, socket.socketpair())
        journal.setblocking(False)
        status = os.fstat((stream if is_journal else journal).fileno())
        os.environ["JOURNAL_STREAM"] = f"{status.st_dev}:{status.st_ino}"
        stdout = os.dup(1)
        os.dup2(stream.fileno(), 1)
        try:
            return Logger(observer=self.open_log()), journal
        finally:
            os.dup2(stdout, 1)
            os.close(stdout)

    def test_only_warnings_and_errors_reach_the_journal(self):
        source, journal = self.log_with_socket_as_stdout(is_journal=True)
        source.info("fine")
        source.warn("shown already", is_printed=True)
        source.warn("slow\n<0>disk")
        source.error("broken")
        self.assertEqual(journal.recv(999), b"<4>server1: slow\n<4>server1: <0>disk\n<3>server1: broken\n")

    def test_stalled_journal_does_not_block_the_log(self):
        source, _ = self.log_with_socket_as_stdout(is_journal=True)
        for _ in range(20):
            source.warn("{text}", text="x" * 100_000)
        self.assertEqual(len(self.path.read_text().splitlines()), 20)

    def test_inherited_journal_variable_is_ignored(self):
        source, other = self.log_with_socket_as_stdout(is_journal=False)
        source.warn("slow")
        self.assertRaises(BlockingIOError, other.recv, 999)
