"""Follows docs/operating/internet.md in containers: set up, post, reboot, back up, lose the data, and restore.

    python -m tests.deployment.internet compose
    python -m tests.deployment.internet systemd

It needs a Docker engine, and takes several minutes. Pebble is the certificate authority, and the board's host name
exists only in the test's own Docker network.
"""

import argparse
import json
import os
import re
import secrets
import subprocess
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path
from urllib.parse import urlencode

from tests.deployment.docker_engine import (
    ROOT,
    SYSTEMD_CONTAINER_OPTIONS,
    build_systemd_image,
    clone_archive,
    documented_commands,
    run,
    with_global_options,
)
from tests.equipment.torture.waiting import until

PAGE = "operating/internet.md"
HOST = "board.example.test"
BACKUPS = "/var/backups/bulletin"
TIMEOUT_SECONDS = 180

TOOLS_IMAGE = b"""FROM python:3.15-slim-bookworm
RUN apt-get update -qq && apt-get install -y -qq --no-install-recommends caddy curl openssl pebble > /dev/null
ENV XDG_DATA_HOME=/data XDG_CONFIG_HOME=/config
"""
"""Runs pebble and the visitors' requests, and stands in for the image ``caddy:2``."""

START_PEBBLE = """
openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=pebble -addext subjectAltName=DNS:pebble \\
    -keyout pebble.key -out pebble.pem
echo '{"pebble": {"listenAddress": ":14000", "managementListenAddress": ":15000", "httpPort": 80, "tlsPort": 443,
    "certificate": "pebble.pem", "privateKey": "pebble.key"}}' > pebble.json
PEBBLE_VA_NOSLEEP=1 PEBBLE_WFE_NONCEREJECT=0 exec pebble -config pebble.json
"""

CADDY_OPTIONS = """{
    cert_issuer acme {
        dir https://pebble:14000/dir
        trusted_roots /etc/caddy/pebble.pem
    }
}
"""
"""Makes pebble Caddy's only issuer."""


def say(text):
    print(f"{time.strftime('%X')} {text}", flush=True)


def check(condition, problem):
    if not condition:
        raise AssertionError(problem)


def eventually(attempt, what):
    """Repeat a function until it no longer fails, and return its result."""
    outcome = []

    def succeeds():
        try:
            outcome[:] = [attempt()]
        except AssertionError as error:
            outcome[:] = [error]
            return False
        return True

    until(succeeds, lambda: f"{what}: {outcome[0]}", TIMEOUT_SECONDS, every=1)
    return outcome[0]


class Internet:
    """A Docker network with a certificate authority, from which people visit the board."""

    def __init__(self, cleanup):
        self.name = f"test{secrets.token_hex(4)}"
        self.image = run("docker", "build", "--quiet", "-", input=TOOLS_IMAGE).strip()
        run("docker", "network", "create", self.name)
        cleanup.callback(run, "docker", "network", "rm", self.name)
        options = ("--detach", "--restart=always", f"--network={self.name}", "--network-alias=pebble")
        self._container = run("docker", "run", *options, self.image, "sh", "-ec", START_PEBBLE).strip()
        cleanup.callback(run, "docker", "rm", "--force", self._container)
        root = ("--cacert", "pebble.pem", "--fail", "--output", "root.pem", "https://pebble:15000/roots/0")
        eventually(lambda: self._run("curl", *root), "pebble has started")
        self.pebble_certificate = self._run("cat", "pebble.pem")

    def _run(self, *command):
        return run("docker", "exec", self._container, *command)

    def call(self, visitor, operation, **fields):
        """Call the API as the web UI does, with a visitor's cookies. Return the status and the body."""
        is_query = operation in {"channels", "history"}
        data = ("--get", "--data", urlencode(fields)) if is_query else ("--json", json.dumps(fields))
        output = self._run(
            *("curl", "--silent", "--show-error", "--max-time", "30", "--cacert", "root.pem"),
            *("--cookie", visitor, "--cookie-jar", visitor, "--header", f"Origin: https://{HOST}"),
            *(*data, "--write-out", "%{http_code}", f"https://{HOST}/api/{operation}"),
        )
        return int(output[-3:]), output[:-3]

    def do(self, visitor, operation, **fields):
        status, body = self.call(visitor, operation, **fields)
        check(status == 200, f"{operation}: {status} {body}")
        return json.loads(body)


class Machine:
    """The server, on which the operator types the page's commands."""

    column: int
    """This way's column in the page's table of commands."""

    def sh(self, lines):
        raise NotImplementedError

    def type(self, lines):
        return self.sh(lines.replace("board.example.org", HOST))

    def type_block(self, words):
        return self.type(documented_commands(PAGE, words))

    def type_from_table(self, purpose):
        (row,) = [
            line
            for line in (ROOT / "docs" / PAGE).read_text().splitlines()
            if purpose in line and line[0] == "|"
        ]
        return self.type(row.split("|")[self.column].strip(" `"))


class ComposeMachine(Machine):
    """A clone beside the Docker engine. It publishes no port, and keeps its backups in a temporary directory."""

    column = 2

    def __init__(self, internet, cleanup):
        self._folder = Path(cleanup.enter_context(tempfile.TemporaryDirectory(prefix="bulletin-internet-")))
        self._clone, self._backups = self._folder / "clone", self._folder / "backups"
        self._clone.mkdir()
        run("tar", "--extract", folder=self._clone, input=clone_archive())
        caddy = self._clone / "deploy/caddy"
        (caddy / "pebble.pem").write_text(internet.pebble_certificate)
        (caddy / "Caddyfile").write_text(
            with_global_options((caddy / "Caddyfile").read_text(), CADDY_OPTIONS)
        )
        backups = f'{{volumes: ["{self._backups}:{BACKUPS}"]}}'
        (self._clone / "docker-compose.override.yml").write_text(
            f"""
services:
  broker: {{ports: !reset []}}
  proxy: {{ports: !reset []}}
  web: {{ports: !reset []}}
  backup: {backups}
  backup-directory: {backups}
  restore: {backups}
  caddy:
    image: "{internet.image}"
    pull_policy: never
    ports: !reset []
    networks: {{clients: {{}}, internet: {{aliases: [{HOST}]}}}}
networks:
  internet: {{external: true, name: {internet.name}}}
"""
        )
        self._environment = os.environ | {"COMPOSE_PROJECT_NAME": internet.name}
        cleanup.callback(self.sh, "docker compose down --volumes --timeout 0")

    def sh(self, lines):
        # sudo would drop the variables that select the engine and the project.
        lines = lines.replace("sudo ", "").replace(
            "bulletin_", f"{self._environment['COMPOSE_PROJECT_NAME']}_"
        )
        return run("sh", "-ec", lines, env=self._environment, folder=self._clone, stdin=subprocess.DEVNULL)

    def install(self):
        return self.type_block("COMPOSE_PROFILES")

    def reboot(self):
        """Kill all containers at once. As after a boot, the engine restarts them by their policy, in any order."""
        self.sh("for id in $(docker compose ps --quiet); do docker exec $id sh -c 'kill -9 -1' & done; wait")

    def schedule_backup(self, when):
        self.sh(f"echo BULLETIN_BACKUP_TIME={time.strftime('%X', time.gmtime(when))} >> .env")
        self.sh("docker compose up -d backup")

    def backups(self):
        return sorted(path.name for path in self._backups.glob("*.backup"))

    def lose_data(self):
        """Delete the data, and let an empty board start."""
        self.sh("echo BULLETIN_BACKUP_TIME=5h30 >> .env")  # a mistyped time must not end the backups
        self.sh("docker compose down --volumes && docker compose up -d --wait")

    def restore(self):
        run("chown", "-R", "0:0", self._backups)  # as if they were copied back
        self.type_block("run --rm restore")
        self.sh("docker compose exec servidor sh -c 'ls /var/lib/bulletin/servidor-1.old/board.sqlite'")


class SystemdMachine(Machine):
    """A container that runs Debian with systemd."""

    column = 3

    def __init__(self, internet, cleanup):
        self._internet = internet
        network = (f"--network={internet.name}", f"--network-alias={HOST}")
        self._container = run(
            "docker", "run", "--detach", *network, *SYSTEMD_CONTAINER_OPTIONS, build_systemd_image()
        ).strip()
        cleanup.callback(run, "docker", "rm", "--force", "--volumes", self._container)
        run("docker", "exec", self._container, "mkdir", "/clone")
        run("docker", "cp", "-", f"{self._container}:/clone", input=clone_archive())

    def sh(self, lines):
        return run("docker", "exec", "--workdir", "/clone", self._container, "sh", "-ec", lines)

    def install(self):
        packages, *rest = documented_commands(PAGE, "apt install caddy").splitlines()
        self.type(packages)
        self.sh(
            f"cd /etc/caddy && echo '{self._internet.pebble_certificate}' > pebble.pem\n"
            f"echo '{CADDY_OPTIONS}' | cat - Caddyfile > new && mv new Caddyfile"
        )
        self._check_failures("\n".join(rest))
        output = self.type("\n".join(rest))
        check(not self.sh("systemd-analyze verify bulletin-backup.timer 2>&1"), "the timer has problems")
        return output

    def _check_failures(self, install):
        """Check that an installation that fails leaves Caddy, and then the board, running."""
        self.sh(f"cd /etc/caddy && cp Caddyfile saved && printf '{HOST} {{\\n}}\\n' >> Caddyfile")
        self.type(f"! {install}")
        self.sh("systemctl restart caddy && mv /etc/caddy/saved /etc/caddy/Caddyfile")
        self.type(f"! {install.replace('sudo', 'PIP_NO_INDEX=1')}")
        self.sh("systemctl is-active bulletin-board && systemctl is-active bulletin-backup.timer")

    def reboot(self):
        run("docker", "restart", "--time", "60", self._container)

    def schedule_backup(self, when):
        self.sh(
            "mkdir -p /etc/systemd/system/bulletin-backup.timer.d\n"
            f"printf '[Timer]\\nOnCalendar=\\nOnCalendar={time.strftime('%X', time.gmtime(when))} UTC\\n' "
            "> /etc/systemd/system/bulletin-backup.timer.d/override.conf\n"
            "systemctl daemon-reload && systemctl restart bulletin-backup.timer"
        )

    def backups(self):
        return re.findall(r"^\S+\.backup$", self.sh(f"! test -d {BACKUPS} || ls {BACKUPS}"), re.MULTILINE)

    def lose_data(self):
        """Delete the data, and let an empty board start."""
        self.sh("systemctl stop 'bulletin*' && rm -r /var/lib/bulletin && systemctl start bulletin.target")
        eventually(lambda: self.type_from_table("check the board"), "the empty board is ready")
        self.sh("systemctl start bulletin-backup")

    def restore(self):
        self.sh(f"chown -R root: {BACKUPS}")  # as if they were copied back
        self.sh("umask 077\n" + documented_commands(PAGE, "board restore"))


def check_closed(internet):
    """Check that a stranger can do nothing, from the first request that HTTPS lets through."""
    for operation, fields in (
        ("login", {"user": "eve", "password": "a password"}),
        ("channel", {"channel": "spam", "user": "eve"}),
        ("publish", {"channel": "geral", "user": "eve", "message": "spam"}),
        ("channels", {}),
        ("history", {"channel": "geral"}),
    ):
        status, body = eventually(lambda: internet.call("eve", operation, **fields), "HTTPS works")  # noqa: B023 - called at once
        check(status in {401, 403, 404}, f"a stranger's {operation} was answered with {status} {body}")


def check_posts(internet, expected):
    history = eventually(
        lambda: internet.do("ana", "history", channel="geral", user="ana"), "the board answers"
    )
    texts = [post["message"] for post in history["messages"]]
    check(texts == expected, f"the channel has {texts} instead of {expected}")


def wait_for_doctor(machine, words):
    def attempt():
        report = machine.type_from_table("check the board")
        check(words in report, report)
        return report

    say(eventually(attempt, f"doctor says {words!r}").strip())


def follow_page(machine, internet):
    def post(text):
        internet.do("ana", "publish", channel="geral", user="ana", message=text)

    say("Installing")
    (key,) = re.findall(rf"https://{HOST}/#setup=(\S+)", machine.install())
    check_closed(internet)
    internet.do("ana", "setup", key=key, user="ana", password="a password", board_name="3A", policy="convite")
    post("before the reboot")

    say("Rebooting")
    earlier = machine.backups()
    machine.reboot()
    check_posts(internet, ["before the reboot"])
    until(lambda: machine.backups() != earlier, "a backup follows the boot", TIMEOUT_SECONDS, every=1)

    say("Waiting for the nightly backup")
    night = time.time() + 30
    machine.schedule_backup(night)
    post("in the evening")
    name = time.strftime("%Y-%m-%dT%H%M%SZ", time.gmtime(night))
    until(
        lambda: machine.backups()[-1].partition("-")[2] >= name, "the timer fires", TIMEOUT_SECONDS, every=1
    )
    nightly = machine.backups()
    wait_for_doctor(machine, nightly[-1])
    post("after the backup")

    say("Losing the data")
    machine.lose_data()
    check_closed(internet)
    wait_for_doctor(machine, "The last backup succeeded")

    say("Restoring")
    check(set(machine.backups()) > set(nightly), f"an empty backup should be the newest: {machine.backups()}")
    machine.restore()
    check_posts(internet, ["before the reboot", "in the evening"])
    check_closed(internet)
    post("after the restore")

    say("Backing up and upgrading")
    wait_for_doctor(machine, "the leader of 3 servers")
    wait_for_doctor(machine, "tolerates the loss of 1 server")
    eventually(lambda: machine.type_from_table("back up now"), "no other backup is running")
    machine.type_from_table("[upgrade]")
    check_posts(internet, ["before the reboot", "in the evening", "after the restore"])
    wait_for_doctor(machine, "The last backup succeeded")
    say("Passed")


def main():
    machines = {"compose": ComposeMachine, "systemd": SystemdMachine}
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("way", choices=machines)
    way = parser.parse_args().way
    with ExitStack() as cleanup:
        internet = Internet(cleanup)
        follow_page(machines[way](internet, cleanup), internet)


if __name__ == "__main__":
    main()
