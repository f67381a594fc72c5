"""The units of deploy/systemd, installed as docs/operating/systemd.md says, on a machine that is a container with systemd."""

import re
import subprocess
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from bulletin.torture.waiting import until
from tests.deployment.engine import ROOT, documented, need_engine, patiently, run

MACHINE = Path(__file__).with_name("systemd.Dockerfile")
AS_A_MACHINE = [
    "--cgroupns=host",
    "--volume=/sys/fs/cgroup:/sys/fs/cgroup:rw",
    "--tmpfs=/run:exec",
    "--tmpfs=/run/lock",
    "--tmpfs=/tmp:exec",
    "--cap-add=SYS_ADMIN",
    "--cap-add=NET_ADMIN",
    "--cap-add=SYS_PTRACE",
    "--cap-add=SYS_NICE",
    "--cap-add=DAC_READ_SEARCH",
    "--security-opt=seccomp=unconfined",
]

SERVERS = ("one", "two", "node-3")
UNITS = (
    "bulletin-broker",
    "bulletin-proxy",
    "bulletin-reference",
    "bulletin-web",
    *(f"bulletin-server@{name}" for name in SERVERS),
)
EXPOSURE_MAX = 15
"""Tenths, as ``systemd-analyze security`` has them: 1.5 of 10."""

READ = """/opt/bulletin/venv/bin/python -c '
from urllib.request import urlopen
print(urlopen("http://127.0.0.1:5559/api/history?channel=geral", timeout=60).read().decode())'"""
"""The channel as a browser on the machine gets it, as a script without quotes."""

CLIENT = "/opt/bulletin/venv/bin/twistd bulletin-client --user ana --timeout 60"


class UnitTests(SynchronousTestCase):
    timeout = 900

    def setUp(self):
        need_engine()
        with MACHINE.open("rb") as definition:
            image = run("docker", "build", "--quiet", "-", stdin=definition).strip()
        self.machine = run("docker", "run", "--detach", *AS_A_MACHINE, image).strip()
        self.addCleanup(run, "docker", "rm", "--force", "--volumes", self.machine)
        self.sh("mkdir /clone", folder="/")
        files = run("git", "ls-files", "-z", "--cached", "--others", "--exclude-standard").encode()
        clone = subprocess.run(
            ("tar", "--create", "--null", "--files-from=-", "--ignore-failed-read"),
            cwd=ROOT,
            input=files,
            capture_output=True,
            check=True,
        )
        run("docker", "cp", "-", f"{self.machine}:/clone", input=clone.stdout)

    def sh(self, lines, folder="/clone"):
        """Run lines of an operator on the machine; what they print."""
        return run("docker", "exec", "--workdir", folder, self.machine, "sh", "-ec", lines)

    def shown(self, unit, name):
        """A property of a unit."""
        return self.sh(f"systemctl show --value --property {name} {unit}").strip()

    def configure(self):
        """Three servers on one machine; the watchdog of the first has less patience."""
        for number, name in enumerate(SERVERS, 1):
            self.sh(
                f"cat > /etc/bulletin/server-{name}.env << END\n"
                f"BULLETIN_LISTEN=tcp://127.0.0.1:{5560 + number}\nBULLETIN_HTTP=127.0.0.1:{9110 + number}\nEND"
            )
        self.sh(
            "mkdir -p /etc/systemd/system/bulletin-server@one.service.d\n"
            "printf '[Service]\\nWatchdogSec=5s\\n' > /etc/systemd/system/bulletin-server@one.service.d/watchdog.conf\n"
            "systemctl daemon-reload"
        )

    def restarted(self, unit):
        """Wait until systemd has started a unit once more."""
        until(lambda: self.shown(unit, "NRestarts") == "1", f"{unit} is restarted", every=0.5)
        until(lambda: self.shown(unit, "ActiveState") == "active", f"{unit} is active", every=0.5)

    def encrypt(self):
        """Give the page a certificate as the manual says; a browser of the machine opens it."""
        self.sh(documented("operating/https.md", "twisted[tls]"))
        drop_in = documented("operating/https.md", "LoadCredential")
        folder = re.search(r"/etc/letsencrypt/live/[^/]+", drop_in)[0]
        self.sh(
            "mount --make-rshared /"
        )  # as on a machine that is no container: how systemd hands the files over
        self.sh(
            f"mkdir -p {folder} /etc/systemd/system/bulletin-web.service.d\n"
            f"openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=localhost -addext subjectAltName=DNS:localhost "
            f"-out {folder}/fullchain.pem -keyout {folder}/privkey.pem\n"
            f"cat > /etc/systemd/system/bulletin-web.service.d/override.conf << 'END'\n{drop_in}END\n"
            "systemctl daemon-reload && systemctl restart bulletin-web\n"
            f"export SSL_CERT_FILE={folder}/fullchain.pem\n"
            + READ.replace("http://127.0.0.1", "https://localhost")
        )

    def test_a_board(self):
        self.sh("mkdir -p /etc/bulletin && echo BULLETIN_PENDING=1000 > /etc/bulletin/broker.env")
        self.sh(documented("operating/systemd.md", "venv /opt/bulletin/venv"))
        self.assertEqual(self.sh("cat /etc/bulletin/broker.env"), "BULLETIN_PENDING=1000\n")

        services = " ".join(f"{unit}.service" for unit in UNITS)
        self.assertEqual(self.sh(f"systemd-analyze verify bulletin.target {services} 2>&1"), "")
        self.sh(f"systemd-analyze security --threshold={EXPOSURE_MAX} {services}")

        self.configure()
        self.sh(f"systemctl enable bulletin.target {services}")
        self.sh("systemctl start bulletin-server@one")  # returns, though the server waits for the others
        self.sh("systemctl start bulletin.target")
        self.sh(f"{CLIENT} create geral && {CLIENT} publish geral um")
        self.assertIn('"um"', self.sh(READ))
        for line in documented("operating/monitoring.md", "servers/two doctor").splitlines():
            self.sh(patiently(line))  # the last heartbeats may be from before the election

        self.encrypt()

        self.sh("systemctl kill --signal STOP bulletin-server@one")
        self.sh("systemctl kill --signal KILL bulletin-server@two")
        self.sh(f"{CLIENT} publish geral dois")
        self.restarted("bulletin-server@two")
        self.restarted("bulletin-server@one")
        self.assertIn("Fatal Python error: Aborted", self.sh("journalctl --unit bulletin-server@one"))

        self.sh("systemctl stop 'bulletin*'")
        for unit in UNITS:
            self.assertEqual(
                (self.shown(unit, "ActiveState"), self.shown(unit, "Result")), ("inactive", "success"), unit
            )
