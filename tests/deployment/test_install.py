"""Tests of ``deploy/systemd/install`` with ``DESTDIR``, as packagers use it."""

import re
import subprocess
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from tests.deployment.docker_engine import ROOT

INSTALL = ROOT / "deploy/systemd/install"


class InstallTests(SynchronousTestCase):
    def setUp(self):
        self.folder = Path(self.mktemp()).absolute()
        self.folder.mkdir(parents=True)
        self.root = self.folder / "root"
        self.units = self.root / "usr/local/lib/systemd/system"

    def install(self, *arguments):
        """Run the installer with a relative ``DESTDIR``, and return its exit status."""
        environment = {"DESTDIR": "root", "PATH": "/usr/bin:/bin"}
        result = subprocess.run(
            [INSTALL, *arguments], env=environment, cwd=self.folder, capture_output=True, check=False
        )
        return result.returncode

    def files(self):
        return {path for path in self.root.rglob("*") if path.is_file()}

    def test_reinstalling_updates_units_and_keeps_option_files(self):
        self.assertEqual(self.install(), 0)
        before = self.files()
        options, unit = self.root / "etc/bulletin/broker.env", self.units / "bulletin.target"
        options.write_text("BULLETIN_PENDING=1\n")
        unit.write_text("old")
        self.assertEqual(self.install(), 0)
        self.assertEqual(self.files(), before)
        self.assertEqual(options.read_text(), "BULLETIN_PENDING=1\n")
        self.assertIn("[Install]", unit.read_text())

    def test_only_root_can_read_the_file_for_the_join_secret(self):
        self.install()
        self.assertEqual((self.root / "etc/bulletin/board.env").stat().st_mode & 0o077, 0)

    def test_documentation_that_units_refer_to_is_installed(self):
        self.install()
        named = set()
        for unit in self.units.glob("bulletin*"):
            if unit.is_file():
                named |= set(re.findall(r"^Documentation=file:/(.+)$", unit.read_text(), re.MULTILINE))
        self.assertTrue(named)
        self.assertEqual([name for name in named if not (self.root / name).exists()], [])

    def test_installer_rejects_arguments(self):
        """``--help`` must not install anything."""
        self.assertEqual(self.install("--help"), 2)
        self.assertFalse(self.root.exists())
