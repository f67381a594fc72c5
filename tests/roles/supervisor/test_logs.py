import os
import shutil
from pathlib import Path

from twisted.logger import Logger, LogPublisher
from twisted.trial.unittest import SynchronousTestCase

from bulletin.roles.supervisor import logs


class LogsTests(SynchronousTestCase):
    def setUp(self):
        directory = Path(self.mktemp()).absolute()
        directory.mkdir()
        self.path = logs.log_path(directory, "server1")
        self.patch(os, "environ", os.environ | {logs.PATH_VARIABLE: str(self.path)})
        self.log = Logger(observer=LogPublisher(logs.observer()))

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
        self.patch(logs, "FILE_BYTES_MAX", 1)
        for number in range(7):
            self.log.info("line {number}", number=number)
        files = sorted(self.path.parent.iterdir())
        self.assertEqual([path.name for path in files], [f"server1.log.{n}" for n in range(1, 5)])
        self.assertEqual([path.read_text()[-2] for path in files], ["6", "5", "4", "3"])
