import os
from pathlib import Path

from twisted.scripts.twistd import ServerOptions
from twisted.trial.unittest import SynchronousTestCase

from bulletin.runtime.daemon import prepare_files


class FileChoiceTests(SynchronousTestCase):
    def setUp(self):
        folder = Path(self.mktemp())
        folder.mkdir()
        self.addCleanup(os.chdir, Path.cwd())
        os.chdir(folder)

    def files_of(self, name, *options):
        twistd = ServerOptions()
        twistd.update(option.split("=") for option in options)
        daemon, log = prepare_files(twistd, name)
        self.addCleanup(daemon.end_startup)
        return twistd["pidfile"], log.path.name

    def test_daemons_that_start_at_once_get_different_files(self):
        self.assertEqual(self.files_of("broker"), ("twistd.pid", "twistd.log"))
        self.assertEqual(self.files_of("web"), ("twistd-web.pid", "twistd-web.log"))
        self.assertEqual(self.files_of("web"), ("twistd-web-2.pid", "twistd-web-2.log"))
        self.assertEqual(self.files_of("a/b c"), ("twistd-a-b-c.pid", "twistd-a-b-c.log"))

    def test_explicit_files_are_kept(self):
        self.files_of("broker")
        self.assertEqual(self.files_of("web", "pidfile=twistd.pid"), ("twistd.pid", "twistd.log"))
        self.assertEqual(self.files_of("web", "logfile=own.log"), ("twistd-web.pid", "own.log"))

    def test_stale_pid_files_of_other_roles_are_removed(self):
        Path("twistd-proxy.pid").write_text("1\n")
        self.assertEqual(self.files_of("broker"), ("twistd.pid", "twistd.log"))
        self.assertFalse(Path("twistd-proxy.pid").exists())
