"""The board in containers: docker-compose.yml and the commands of docs/operating/docker.md, with a real engine."""

import json
import os
import secrets
import sys
import tempfile
from pathlib import Path
from urllib.request import urlopen

from twisted.trial.unittest import SynchronousTestCase

from bulletin.torture.waiting import until
from tests.deployment.engine import ROOT, documented, need_engine, patiently, run

ADDRESS = "127.0.0.55"
"""For the published ports: another board of this machine may have those of 127.0.0.1."""

CONFINED = """
test $(id -u) = 10001
grep -Eq ^CapBnd:.0+$ /proc/self/status
grep -Eq ^NoNewPrivs:.1$ /proc/self/status
! touch /opt/bulletin/x 2> /dev/null
"""
"""Whether a container may do no more than it must, as a script without quotes."""


class ContainerCase(SynchronousTestCase):
    timeout = 900

    def setUp(self):
        need_engine()
        folder = tempfile.TemporaryDirectory(prefix="bulletin-containers-")
        self.addCleanup(folder.cleanup)
        self.folder = folder.name
        self.project = f"test{secrets.token_hex(4)}"
        self.environment = os.environ | {
            "COMPOSE_FILE": str(ROOT / "docker-compose.yml"),
            "COMPOSE_PROJECT_NAME": self.project,
            "BULLETIN_PUBLISH": ADDRESS,
            "BULLETIN_USER": "ana",
            "PATH": f"{Path(sys.executable).parent}:{os.environ['PATH']}",
        }

    def sh(self, line):
        """Run a line of a user; what it prints."""
        return run("sh", "-ec", line, env=self.environment, folder=self.folder)


class DefinitionTests(ContainerCase):
    def test_ports_are_open_to_this_machine_only_unless_told_otherwise(self):
        del self.environment["BULLETIN_PUBLISH"]
        services = json.loads(self.sh("docker compose --profile bot config --format json"))["services"]
        published = {
            (name, port["host_ip"], port["published"])
            for name, service in services.items()
            for port in service.get("ports", ())
        }
        self.assertEqual(
            published,
            {("broker", "127.0.0.1", "5555"), ("proxy", "127.0.0.1", "5558"), ("web", "127.0.0.1", "5559")},
        )


class BoardTests(ContainerCase):
    def history(self):
        """The texts of the channel, read from outside the containers."""
        line = f"twistd bulletin-client --broker tcp://{ADDRESS}:5555 --json history geral"
        return [json.loads(post)["message"] for post in self.sh(line).splitlines()]

    def page(self, path):
        """What a browser of this machine gets."""
        with urlopen(f"http://{ADDRESS}:5559/{path}", timeout=60) as answer:
            return answer.read()

    def post(self, text):
        self.sh(f"docker compose run --rm cliente publish geral {text}")

    def documented(self, words):
        """Run the commands of a block in the docs."""
        self.sh(documented("operating/docker.md", words).replace("bulletin_", f"{self.project}_"))

    def restarts(self):
        """How often the engine has started the first server again."""
        return int(self.sh("docker inspect --format '{{.RestartCount}}' $COMPOSE_PROJECT_NAME-servidor-1"))

    def test_a_board(self):
        self.addCleanup(self.sh, "docker compose --profile bot down --volumes --timeout 0")
        self.sh("docker compose up -d --build --wait")
        for service in ("broker", "servidor", "web", "cliente"):
            self.sh(f"docker compose exec -T {service} sh -ec '{CONFINED}'")
        self.sh("docker compose run --rm cliente create geral")
        self.post("um")
        self.assertEqual(
            [post["message"] for post in json.loads(self.page("api/history?channel=geral"))["messages"]],
            ["um"],
        )
        self.assertIn(b"<html", self.page(""))
        doctor = "docker compose exec -T servidor twistd bulletin-admin --data /var/lib/bulletin doctor"
        self.sh(patiently(doctor))  # the last heartbeats may be from before the election

        self.sh("docker compose up -d --wait --scale servidor=4")  # one more, which joins
        self.sh("docker compose up -d --wait --scale servidor=3")

        self.sh("docker compose exec -T servidor sh -c 'kill -9 -1'")
        self.post("dois")
        until(lambda: self.restarts() == 1, "the killed server runs again", every=0.5)
        self.documented("backup /to/board.backup")
        self.sh("docker compose down")
        self.sh("docker compose up -d --wait")
        self.post("tarde")
        self.assertEqual(self.history(), ["um", "dois", "tarde"])

        self.documented("restore --name")
        self.assertEqual(self.history(), ["um", "dois"])
        self.sh("docker compose --profile bot up -d --wait --scale bot=2")
