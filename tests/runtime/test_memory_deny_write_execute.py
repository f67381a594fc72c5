"""Tests for TLS where generating code at run time is forbidden, as by systemd's ``MemoryDenyWriteExecute``."""

import ctypes
import subprocess
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from tests.equipment.torture.cluster import TWISTD
from tests.support.optional import MEMORY_DENY_WRITE_EXECUTE, OPENSSL, TLS, skip_reason

skip = skip_reason(TLS, OPENSSL, MEMORY_DENY_WRITE_EXECUTE)

PR_SET_MDWE = 65
CERTIFICATE = "openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=board -keyout key -out certificate"
prctl = ctypes.CDLL(None).prctl


def deny_write_execute():
    """Forbid writable executable memory as systemd does, with the prctl that Linux 6.3 added."""
    if prctl(PR_SET_MDWE, 1, 0, 0, 0):
        raise OSError


class WriteExecuteTests(SynchronousTestCase):
    def startup_error(self, *arguments):
        """Start a role that is expected to fail, and return its stderr."""
        folder = Path(self.mktemp())
        folder.mkdir()
        subprocess.run(CERTIFICATE.split(), check=True, cwd=folder, capture_output=True)
        role = subprocess.run(
            [*TWISTD, *arguments],
            check=False,
            cwd=folder,
            capture_output=True,
            text=True,
            preexec_fn=deny_write_execute,
            timeout=60,
        )
        self.assertEqual(role.returncode, 1, role.stderr)
        return role.stderr

    def test_startup_error_for_https_says_which_systemd_unit_to_edit(self):
        stderr = self.startup_error("bulletin-web", "--certificate=certificate", "--key=key")
        self.assertIn("systemctl edit bulletin-web", stderr)
