"""Tests the units of deploy/systemd, installed as docs/operating/systemd.md says, in a container that runs systemd."""

import re

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.server.cluster.brokers import PAUSE_TIMEOUT_SECONDS
from tests.deployment import push_probe
from tests.deployment.docker_engine import (
    ROOT,
    SYSTEMD_CONTAINER_OPTIONS,
    build_systemd_image,
    clone_archive,
    documented_commands,
    run,
    with_retries,
)
from tests.equipment.torture.waiting import until
from tests.support.optional import DOCKER, require

SERVERS = ("one", "two", "node-3")
UNITS = (
    "bulletin-broker",
    "bulletin-proxy",
    "bulletin-reference",
    "bulletin-web",
    *(f"bulletin-server@{name}" for name in SERVERS),
)
EXPOSURE_MAX = 15
"""The highest exposure that ``systemd-analyze security`` may report, in tenths: 1.5 out of 10."""

READ_HISTORY = """/opt/bulletin/venv/bin/python -c '
from tests.deployment.fetching import fetch
print(fetch("http://127.0.0.1:5559/api/history?channel=geral").decode())'"""
"""A shell command that reads the channel's history over HTTP from inside the container."""

CLIENT = "/opt/bulletin/venv/bin/twistd bulletin-client --user ana --timeout 60"

PUBLIC_ADDRESS = "203.0.113.9"
"""Stands in for the internet. It is reserved for documentation, and assigned to the container's own loopback."""

CONNECT_TO_SERVER = """/opt/bulletin/venv/bin/python -c '
import socket
with socket.socket() as client:
    client.settimeout(1)
    client.bind(("{source}", 0))
    print(client.connect_ex(("127.0.0.1", 5561)) == 0)'"""


class SystemdUnitTests(SynchronousTestCase):
    timeout = 900

    def setUp(self):
        require(DOCKER)
        image = build_systemd_image()
        self.machine = run("docker", "run", "--detach", *SYSTEMD_CONTAINER_OPTIONS, image).strip()
        self.addCleanup(run, "docker", "rm", "--force", "--volumes", self.machine)
        # systemd needs shared mounts to pass credentials; outside containers they are the default.
        self.sh("mount --make-rshared / && mkdir /clone", folder="/")
        run("docker", "cp", "-", f"{self.machine}:/clone", input=clone_archive())

    def sh(self, lines, folder="/clone"):
        """Run shell commands in the container, and return their output."""
        return run("docker", "exec", "--workdir", folder, self.machine, "sh", "-ec", lines)

    def unit_property(self, unit, name):
        return self.sh(f"systemctl show --value --property {name} {unit}").strip()

    def configure(self):
        """Configure three servers on one machine."""
        for number, name in enumerate(SERVERS, 1):
            self.sh(
                f"cat > /etc/bulletin/server-{name}.env << END\n"
                f"BULLETIN_LISTEN=tcp://127.0.0.1:{5560 + number}\nBULLETIN_HTTP=127.0.0.1:{9110 + number}\nEND"
            )
        self.sh(
            f"ip address add {PUBLIC_ADDRESS} dev lo && echo {PUBLIC_ADDRESS} {push_probe.HOST} >> /etc/hosts\n"
            f"{push_probe.MAKE_CERTIFICATE}\n"
            f"cat >> server.env << END\nBULLETIN_PUSH_ORIGINS={push_probe.ORIGIN}\n"
            "SSL_CERT_FILE=/etc/bulletin/push.pem\nEND",
            folder="/etc/bulletin",
        )

    def check_push_and_guarded_ports(self):
        """Check that a push reaches a public address, from which the servers' ports can't be reached."""
        self.sh(
            "/opt/bulletin/venv/bin/python -m tests.deployment.push_probe http://127.0.0.1:5559 /etc/bulletin"
        )
        self.assertEqual(self.sh(CONNECT_TO_SERVER.format(source="127.0.0.1")), "True\n")
        self.assertEqual(self.sh(CONNECT_TO_SERVER.format(source=PUBLIC_ADDRESS)), "False\n")

    def check_keys(self):
        """Check that root and the status page can use the reference's port, and another user can't."""
        clocks = "/opt/bulletin/venv/bin/bulletin clocks --once --timeout"
        self.assertIn("node-3", self.sh(f"{clocks} 60"))
        stranger = f"! runuser -u nobody -- {clocks} 3 2>&1"
        until(lambda: "--keys" in self.sh(stranger, folder="/"), "the refusal names the keys", timeout=120)
        self.assertIn("node-3", self.sh(READ_HISTORY.replace("history?channel=geral", "cluster")))
        keys = self.sh("cat /etc/bulletin/internal-keys")
        self.assertEqual(self.sh("deploy/systemd/install && cat /etc/bulletin/internal-keys"), keys)

    def wait_for_restart(self, unit):
        """Wait until systemd has restarted the unit once and it is active again."""

        def state():
            return self.unit_property(unit, "NRestarts"), self.unit_property(unit, "ActiveState")

        def description():
            return f"one restart of {unit}, which has {state()}:\n" + self.sh(f"journalctl --unit {unit}")

        until(lambda: state() == ("1", "active"), description, timeout=120, every=0.5)

    def enable_tls(self):
        """Give the web role a certificate as the docs describe, and fetch a page over HTTPS."""
        self.sh(documented_commands("operating/https.md", "twisted[tls]"))
        drop_in = documented_commands("operating/https.md", "LoadCredential")
        folder = re.search(r"/etc/letsencrypt/live/[^/]+", drop_in)[0]
        self.sh(
            f"mkdir -p {folder} /etc/systemd/system/bulletin-web.service.d\n"
            f"openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=localhost -addext subjectAltName=DNS:localhost "
            f"-out {folder}/fullchain.pem -keyout {folder}/privkey.pem\n"
            f"cat > /etc/systemd/system/bulletin-web.service.d/override.conf << 'END'\n{drop_in}END\n"
            "systemctl daemon-reload && systemctl restart bulletin-web\n"
            f"export SSL_CERT_FILE={folder}/fullchain.pem\n"
            + READ_HISTORY.replace("http://127.0.0.1", "https://localhost")
        )

    def test_units_are_hardened_restart_failed_servers_and_stop_cleanly(self):
        self.sh("mkdir -p /etc/bulletin && echo BULLETIN_PENDING=1000 > /etc/bulletin/broker.env")
        self.sh(documented_commands("operating/systemd.md", "venv /opt/bulletin/venv"))
        self.assertEqual(self.sh("cat /etc/bulletin/broker.env"), "BULLETIN_PENDING=1000\n")

        services = " ".join(f"{unit}.service" for unit in UNITS)
        self.assertEqual(
            self.sh(f"systemd-analyze verify bulletin.target bulletin-backup.timer {services} 2>&1"), ""
        )
        self.sh(
            f"systemd-analyze security --threshold={EXPOSURE_MAX} {services} bulletin-push.service bulletin-backup.service"
        )

        self.configure()
        self.sh(f"systemctl enable bulletin.target {services}")
        self.sh("systemctl start bulletin-server@one")  # returns, though the server waits for the others
        self.sh("systemctl start bulletin.target")
        self.sh(f"{CLIENT} create geral && {CLIENT} publish geral um")
        self.assertIn('"um"', self.sh(READ_HISTORY))
        self.sh("/opt/bulletin/venv/bin/python -m tests.deployment.render_probe http://127.0.0.1:5559")
        administration = (ROOT / "docs/operating/administration.md").read_text()
        doctor = re.search(r"`(.*servers/one doctor)`", administration)[1]
        for line in (doctor, doctor.replace(" doctor", " servers")):
            self.sh(with_retries(line))  # the last heartbeats may be from before the election
        link = self.sh("/opt/bulletin/venv/bin/bulletin --data /var/lib/bulletin/servers/one setup")
        self.assertRegex(link, r"http\S+/#setup=\S+")

        self.sh("systemctl start bulletin-backup")
        self.assertIn("/var/backups/bulletin/0001-", self.sh(with_retries(doctor)))

        self.check_keys()
        self.check_push_and_guarded_ports()
        self.enable_tls()

        self.sh("systemctl kill --signal STOP bulletin-server@one")
        self.sh("systemctl kill --signal KILL bulletin-server@two")
        self.sh(f"{CLIENT} publish geral dois")
        self.wait_for_restart("bulletin-server@two")
        self.wait_for_restart("bulletin-server@one")
        self.assertIn("Fatal Python error: Aborted", self.sh("journalctl --unit bulletin-server@one"))

        # Another sandbox's role closes the board when it serves other machines.
        policy = "/opt/bulletin/venv/bin/bulletin --data /var/lib/bulletin/servers/node-3 --json policy"
        self.sh(with_retries(f"{policy} | grep -q open"))
        self.sh("echo 'BULLETIN_LISTEN=*:5559' >> /etc/bulletin/web.env && systemctl restart bulletin-web")
        self.sh(with_retries(f"{policy} | grep -q invite"))

        self.sh("systemctl stop 'bulletin*'")
        for unit in (*UNITS, "bulletin-push"):
            self.assertEqual(
                (self.unit_property(unit, "ActiveState"), self.unit_property(unit, "Result")),
                ("inactive", "success"),
                unit,
            )
        self.check_board_unit()

    def check_board_unit(self):
        """Check the metrics address and the journal's priorities of the unit that runs all roles."""
        journal = "journalctl --output cat --unit bulletin-board"
        self.sh("systemctl start bulletin-board")
        until(lambda: "#setup=" in self.sh(journal), "the setup link", every=0.5)
        metrics = self.sh(READ_HISTORY.replace("5559/api/history?channel=geral", "9110/metrics"))
        self.assertIn('bulletin_ready{process="server1"}', metrics)
        self.assertIn("127.0.0.1:9110", self.sh("ss -ltn"))
        server = re.search(r"server1 +(\d+)", self.sh(journal))[1]
        self.sh(f"kill -STOP {server}; sleep {2 * PAUSE_TIMEOUT_SECONDS}; kill -CONT {server}")
        logs = f"{journal}; cat /var/lib/bulletin/board/logs/server1.log"
        until(
            lambda: "server1: " in self.sh(f"{journal} -p warning"),
            lambda: f"the server's warning, with this journal and log:\n{self.sh(logs)}",
            every=0.5,
        )
        self.assertNotIn("#setup=", self.sh(f"{journal} -p warning"))
