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

    def test_no_failed_preparation_keeps_the_backup_from_telling_doctor_that_it_is_due(self):
        self.install()
        unit = (self.units / "bulletin-backup.service").read_text()
        self.assertEqual(set(re.findall(r"^ExecStartPre=(.)", unit, re.MULTILINE)), {"-"})

    def test_host_configures_a_closed_board_behind_caddy_and_keeps_other_settings(self):
        self.install()
        options, caddy = self.root / "etc/bulletin/board.env", self.root / "etc/caddy"
        options.write_text("BULLETIN_WEB_PORT=8080\nBULLETIN_NO_PUSH=yes")
        caddy.mkdir()
        (caddy / "Caddyfile").write_text("other.example.org {\n}")
        self.assertEqual(self.install("--host", "old.example.org"), 0)
        self.assertEqual(self.install("--host=https://Board.example.org/"), 0)
        self.assertEqual(
            sorted(options.read_text().splitlines()),
            [
                "BULLETIN_ADDRESS=https://board.example.org",
                "BULLETIN_CLOSED_UNTIL_SETUP=yes",
                "BULLETIN_NO_PUSH=yes",
                "BULLETIN_WEB_PORT=8080",
            ],
        )
        self.assertEqual(options.stat().st_mode & 0o077, 0)
        self.assertEqual(
            (caddy / "Caddyfile").read_text(),
            "{\n\timport bulletin-options.caddy\n}\n\nother.example.org {\n}\nimport bulletin.caddy\n",
        )
        self.assertNotIn("import", (caddy / "bulletin.caddy").read_text())
        self.assertIn(
            "\nboard.example.org {\n\treverse_proxy 127.0.0.1:8080 {", (caddy / "bulletin.caddy").read_text()
        )

    def test_host_adds_its_global_options_to_the_existing_block(self):
        file = self.root / "etc/caddy/Caddyfile"
        file.parent.mkdir(parents=True)
        file.write_text("# mine\n{\n\tdebug\n}\n")
        self.assertEqual(self.install("--host", "board.example.org"), 0)
        self.assertIn("# mine\n{\n\timport bulletin-options.caddy\n\tdebug\n}\n", file.read_text())

    def test_host_that_can_get_no_certificate_is_refused(self):
        for host in (
            "",
            "board",
            "10.0.0.1",
            "a.org:8443",
            "a.org/board",
            "http://a.org",
            "a.org\nb.org",
            "a .org",
        ):
            self.assertEqual(self.install("--host", host), 2, host)
        self.assertFalse(self.root.exists())

    def test_installer_rejects_arguments(self):
        """``--help`` must not install anything."""
        self.assertEqual(self.install("--help"), 2)
        self.assertFalse(self.root.exists())
