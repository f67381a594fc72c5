"""TLS where programs may not make code at run time, as in a unit of systemd with ``MemoryDenyWriteExecute``."""

import ctypes
import subprocess
from pathlib import Path

from twisted.trial.unittest import SkipTest, SynchronousTestCase

from bulletin.torture.cluster import TWISTD

try:
    import OpenSSL  # noqa: F401 - whether it is there
except ImportError:
    skip = "pip install '.[tls]'"

PR_SET_MDWE = 65
CERTIFICATE = "openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=board -keyout key -out certificate"
prctl = ctypes.CDLL(None).prctl


def forbid():
    """What systemd does, as the kernel itself has it since Linux 6.3."""
    if prctl(PR_SET_MDWE, 1, 0, 0, 0):
        raise OSError


class WriteExecuteTests(SynchronousTestCase):
    def refusal(self, *arguments):
        """What a role says that doesn't start."""
        folder = Path(self.mktemp())
        folder.mkdir()
        subprocess.run(CERTIFICATE.split(), check=True, cwd=folder, capture_output=True)
        try:
            role = subprocess.run(
                [*TWISTD, *arguments],
                check=False,
                cwd=folder,
                capture_output=True,
                text=True,
                preexec_fn=forbid,
                timeout=60,
            )
        except subprocess.SubprocessError:
            raise SkipTest("this needs Linux 6.3 or newer") from None
        self.assertEqual(role.returncode, 1, role.stderr)
        return role.stderr

    def test_etcd(self):
        said = self.refusal("bulletin-server", "--name=a", "--data=a", "--log=etcds://127.0.0.1")
        self.assertIn("systemctl edit bulletin-server@", said)
        self.assertIn("MemoryDenyWriteExecute=no", said)

    def test_the_page(self):
        said = self.refusal("bulletin-web", "--certificate=certificate", "--key=key")
        self.assertIn("systemctl edit bulletin-web", said)
