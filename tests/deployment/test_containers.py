"""Tests docker-compose.yml and the commands of docs/operating/docker.md on a real Docker engine."""

import json
import os
import secrets
import sys
import tempfile
from itertools import permutations
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from tests.deployment import push_probe, render_probe
from tests.deployment.docker_engine import ROOT, documented_commands, run, with_retries
from tests.deployment.fetching import fetch
from tests.deployment.scaling import ComposeBoard
from tests.equipment.torture.waiting import until
from tests.support.optional import DOCKER, require

ADDRESS = "127.0.0.55"
"""The address for published ports, since another board may be using those of 127.0.0.1."""

CHECK_CONFINEMENT = """
test $(id -u) = 10001
grep -Eq ^CapBnd:.0+$ /proc/self/status
grep -Eq ^NoNewPrivs:.1$ /proc/self/status
! touch /opt/bulletin/x 2> /dev/null
"""
"""A script that fails if the container has needless privileges. It must not contain quotes."""

ROLES_WITH_KEYS = {"broker", "proxy", "referencia", "servidor", "web"}


def services_with_keys(services):
    return {
        name
        for name, service in services.items()
        if any(volume["source"] == "keys" for volume in service.get("volumes", ()))
    }


class ContainerCase(SynchronousTestCase):
    timeout = 900

    def setUp(self):
        require(DOCKER)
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
        """Run a shell command as a user would, and return its output."""
        return run("sh", "-ec", line, env=self.environment, folder=self.folder)


class LargeDefinitionTests(ContainerCase):
    def services(self, variables):
        Path(self.folder, "variables").write_text(variables)
        self.environment = {
            name: value
            for name, value in self.environment.items()
            if not name.startswith(("AWS_", "BULLETIN_"))
        } | {"COMPOSE_FILE": str(ROOT / "deploy/large/compose.yml")}
        command = "docker compose --env-file variables --profile backup --profile admin config --format json"
        return json.loads(self.sh(command))["services"]

    def test_credentials_have_no_default(self):
        for given, missing in permutations(("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY")):
            self.assertIn(missing, str(self.assertRaises(AssertionError, self.services, f"{given}=x")))

    def test_clients_reach_only_the_boards_ports(self):
        services = self.services("AWS_ACCESS_KEY_ID=x\nAWS_SECRET_ACCESS_KEY=y")
        ports = [port for service in services.values() for port in service.get("ports", ())]
        self.assertEqual(sorted(port["published"] for port in ports), ["5555", "5558", "5559"])
        self.assertEqual({port["host_ip"] for port in ports}, {"127.0.0.1"})
        for name, service in services.items():
            self.assertFalse({"clients", "trial"} <= set(service.get("networks", ())), name)

    def test_only_the_boards_own_roles_and_its_administration_mount_the_keys(self):
        services = self.services("AWS_ACCESS_KEY_ID=x\nAWS_SECRET_ACCESS_KEY=y")
        self.assertEqual(services_with_keys(services), ROLES_WITH_KEYS | {"admin"})

    def test_documented_variables_replace_the_trials_stores(self):
        services = self.services(documented_commands("operating/large-deployment.md", "TRIAL_ETCD"))
        trial = [service for name, service in services.items() if name.startswith("trial-")]
        self.assertEqual([service["deploy"]["replicas"] for service in trial], [0] * 4)
        for name in ("servidor", "backup", "admin"):
            self.assertIn("10.0.1.1", services[name]["environment"]["BULLETIN_LOG"], name)
            self.assertIn("s3.example.org", services[name]["environment"]["BULLETIN_FILES"], name)
            self.assertIn("site", services[name]["networks"], name)


class DefinitionTests(ContainerCase):
    def test_ports_are_published_on_localhost_by_default(self):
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

    def test_servers_learn_where_the_ports_are_published(self):
        for published, reached_at in (("", "127.0.0.1"), ("10.0.0.1", "10.0.0.1")):
            self.environment["BULLETIN_PUBLISH"] = published
            services = json.loads(self.sh("docker compose config --format json"))["services"]
            self.assertEqual(services["servidor"]["environment"]["BULLETIN_REACHED_AT"], reached_at)

    def test_one_variable_gives_caddy_and_the_board_their_address(self):
        self.environment["BULLETIN_ADDRESS"] = "board.example.org"
        services = json.loads(self.sh("docker compose --profile https config --format json"))["services"]
        for name in ("caddy", "web", "servidor"):
            self.assertEqual(services[name]["environment"]["BULLETIN_ADDRESS"], "board.example.org", name)
        self.assertEqual({port["published"] for port in services["caddy"]["ports"]}, {"80", "443"})
        self.assertNotIn("servers", services["caddy"]["networks"])

    def test_the_internet_page_closes_the_board_and_keeps_backups_outside_the_volumes(self):
        self.sh(documented_commands("operating/internet.md", "COMPOSE_PROFILES").splitlines()[0])
        services = json.loads(self.sh("docker compose --env-file .env config --format json"))["services"]
        self.assertIn("caddy", services)
        self.assertEqual(services["servidor"]["environment"]["BULLETIN_REACHED_AT"], "board.example.org")
        mounts = {volume["target"]: volume["type"] for volume in services["backup"]["volumes"]}
        self.assertEqual(mounts["/var/backups/bulletin"], "bind")

    def test_only_the_course_file_takes_host_wide_names_and_traces(self):
        self.assertNotIn("container_name", self.sh("docker compose config"))
        self.environment["COMPOSE_FILE"] += f":{ROOT / 'docker-compose.course.yml'}"
        services = json.loads(self.sh("docker compose config --format json"))["services"]
        self.assertEqual(services["cliente"]["container_name"], "cliente")
        self.assertEqual(services["servidor"]["environment"]["BULLETIN_TRACE"], "1")

    def test_readmes_line_for_the_course_selects_a_separate_project(self):
        del self.environment["COMPOSE_FILE"], self.environment["COMPOSE_PROJECT_NAME"]
        self.sh(f"cp -r {ROOT}/docker-compose*.yml . && mkdir deploy && cp {ROOT}/deploy/*.yml deploy")
        for line, project in (
            ("cp docker-compose.course.yml docker-compose.override.yml", "bulletin"),
            (documented_commands("../README.md", "projeto_sd.yml"), "projeto_sd"),
        ):
            self.sh(line)
            definition = json.loads(self.sh("docker compose config --format json"))
            self.assertEqual(definition["volumes"]["servidor"]["name"], f"{project}_servidor")
            self.assertEqual(definition["services"]["cliente"]["container_name"], "cliente")
            self.assertEqual(definition["services"]["cliente"]["restart"], "unless-stopped")

    def test_only_the_boards_own_roles_mount_the_keys(self):
        services = json.loads(self.sh("docker compose --profile '*' config --format json"))["services"]
        self.assertEqual(services_with_keys(services), ROLES_WITH_KEYS)

    def test_servers_and_reference_are_only_on_an_internal_network(self):
        definition = json.loads(self.sh("docker compose config --format json"))
        for name in ("servidor", "referencia"):
            self.assertEqual(list(definition["services"][name]["networks"]), ["servers"])
        self.assertTrue(definition["networks"]["servers"]["internal"])


class BoardTests(ContainerCase):
    def history(self):
        """Return the channel's messages, read from outside the containers."""
        line = f"twistd bulletin-client --broker tcp://{ADDRESS}:5555 --json history geral"
        return [json.loads(post)["message"] for post in self.sh(line).splitlines()]

    def http_get(self, path):
        """Fetch a path from the web role's published port."""
        return fetch(f"http://{ADDRESS}:5559/{path}")

    def post(self, text):
        self.sh(f"docker compose run --rm cliente publish geral {text}")

    def run_documented(self, words):
        """Run the code block of the docs that contains ``words``."""
        self.sh(documented_commands("operating/docker.md", words).replace("bulletin_", f"{self.project}_"))

    def restarts(self):
        """Return how often Docker has restarted the first server."""
        return int(self.sh("docker inspect --format '{{.RestartCount}}' $COMPOSE_PROJECT_NAME-servidor-1"))

    def trust_mock_push_service(self):
        """Allow the probe's push service, and make the servers trust its certificate."""
        self.sh(push_probe.MAKE_CERTIFICATE)
        server = {
            "environment": {"SSL_CERT_FILE": "/push.pem"},
            "volumes": [f"{self.folder}/push.pem:/push.pem:ro"],
        }
        override = Path(self.folder, "trust.json")
        override.write_text(json.dumps({"services": {"servidor": server}}))
        self.environment["COMPOSE_FILE"] += f":{override}"
        self.environment["BULLETIN_PUSH_ORIGINS"] = push_probe.ORIGIN

    def check_push(self):
        """Check that a push reaches a service outside the servers' network."""
        self.sh(
            f"docker run --rm --user 0 --network {self.project}_clients --network-alias {push_probe.HOST} "
            f"-v {ROOT}/tests:/probe/tests:ro -v {self.folder}:/keys:ro --workdir /probe --entrypoint python "
            "bulletinboard -m tests.deployment.push_probe http://web:5559 /keys"
        )

    def check_internal_ports(self):
        """Check that the status page can use the reference's port, and a container without the keys can't."""
        self.assertTrue(json.loads(self.http_get("api/cluster"))["reference"])
        clocks = "bulletin-client --timeout 3 clocks --once --reference referencia"
        stranger = f"! docker run --rm --network {self.project}_servers bulletinboard {clocks} 2>&1"
        # A refused program learns the reason only if the port's greeting arrives before the connection closes.
        until(lambda: "--keys" in self.sh(stranger), "the refusal names the keys", timeout=120)

    def test_compose_board_survives_scaling_crashes_and_restore(self):
        self.addCleanup(self.sh, "docker compose --profile bot down --volumes --timeout 0")
        self.trust_mock_push_service()
        self.environment["BULLETIN_ADDRESS"] = "http://web:5559"
        self.environment["BULLETIN_TRACE"] = "1"
        self.sh("docker compose up -d --build --wait")
        for service in ("broker", "servidor", "web", "cliente"):
            self.sh(f"docker compose exec -T {service} sh -ec '{CHECK_CONFINEMENT}'")
        policy = "docker compose exec -T servidor bulletin --data /var/lib/bulletin --json policy"
        self.assertEqual(json.loads(self.sh(policy))["policy"], "invite")  # since it has an address
        self.sh(f"{policy} open")
        self.sh("docker compose run --rm cliente create geral")
        self.post("um")
        self.assertRegex(self.sh("docker compose logs servidor"), r"lamport=\d+ request: publish")
        self.assertEqual(
            [post["message"] for post in json.loads(self.http_get("api/history?channel=geral"))["messages"]],
            ["um"],
        )
        self.assertIn(b"<html", self.http_get(""))
        render_probe.check(f"http://{ADDRESS}:5559")
        link = self.sh(
            self.sh("docker compose logs web | grep -o 'docker compose exec.*'").strip() + " < /dev/null"
        )
        self.assertRegex(link, r"http://web:5559/#setup=\S+")
        doctor = "docker compose exec -T servidor twistd bulletin-admin --data /var/lib/bulletin doctor"
        self.sh(with_retries(doctor))  # the last heartbeats may be from before the election
        self.assertEqual(json.loads(self.http_get("api/settings"))["settings"]["pagina"], "http://web:5559")
        self.check_internal_ports()

        # Docker restarts a server that crashes.
        self.sh("docker compose exec -T servidor sh -c 'kill -9 -1'")
        self.post("dois")
        until(lambda: self.restarts() == 1, "the killed server runs again", every=0.5)

        # The doctor says how to start the container that was stopped.
        container = self.sh("docker ps -q -f name=$COMPOSE_PROJECT_NAME-servidor-2").strip()
        self.sh(f"docker kill {container}")
        advice = f"docker start {container}"
        until(lambda: advice in self.sh(f"{doctor} || true"), "the doctor names the container", every=0.5)
        self.sh(advice)
        self.sh(with_retries(doctor))

        # This must follow the doctor's checks. If the leader stalls, the broker repeats the test push.
        # The second push then finds the probe's service gone, which the doctor reports for an hour.
        self.check_push()

        board = ComposeBoard(self.sh)
        with board.posting():
            board.run_round(board.remove_two_voters)

        self.run_documented("backup /to/board.backup")
        self.sh("docker compose down")
        self.sh("docker compose up -d --wait")
        self.post("tarde")
        self.assertEqual(self.history(), ["um", "dois", "tarde"])

        self.run_documented("restore --into-pool")
        self.assertEqual(self.history(), ["um", "dois"])
        self.sh("docker compose --profile bot up -d --wait --scale bot=2")
