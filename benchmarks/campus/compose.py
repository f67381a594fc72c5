"""Runs deploy/large as a temporary Compose project, with the data of a filled board."""

import json
import os
import secrets
import shutil
import sys
import tempfile
from contextlib import contextmanager
from pathlib import Path

from bulletin.storage.disk.server_directory import SEARCH_INDEX_FILE
from tests.deployment.docker_engine import ROOT, run
from tests.deployment.internet import eventually
from tests.equipment.torture.waiting import until

_ELECTION_SECONDS_MAX = 120
_INDEXING_SECONDS_MAX = 3600
_PRINT_METRICS = (
    "import urllib.request as r; print(r.urlopen('http://127.0.0.1:8080/metrics').read().decode())"
)

# The project takes no fixed port, and doesn't ask an outside resolver for a killed container's name.
_OVERRIDE = """
services:
  broker: {ports: !reset []}
  proxy: {ports: !reset []}
  balancer: {ports: !override ["127.0.0.1::5559"], dns: 127.0.0.1}
  servidor: {dns: 127.0.0.1}
networks:
  site: {internal: true}
"""


class ComposeProject:
    def __init__(self, folder: Path, web_roles: int) -> None:
        (folder / "override.yml").write_text(_OVERRIDE)
        # The operator's variables and .env might point to a site's real etcd and bucket.
        inherited = ("DOCKER_", "PATH", "HOME")
        self._environment = {name: value for name, value in os.environ.items() if name.startswith(inherited)}
        (folder / "env").write_text(
            f"AWS_ACCESS_KEY_ID=trial\nAWS_SECRET_ACCESS_KEY={secrets.token_hex(20)}\n"
            f"BULLETIN_BACKUPS='{folder}'\nBULLETIN_NO_PUSH=yes\nWEB_ROLES={web_roles}\n"
        )
        self._options = (
            f"--project-name=campus{secrets.token_hex(4)}",
            f"--env-file={folder}/env",
            f"--file={ROOT}/deploy/large/compose.yml",
            f"--file={folder}/override.yml",
        )

    def compose(self, *words: str) -> str:
        return run("docker", "compose", *self._options, *words, env=self._environment, input=b"")

    def port(self) -> int:
        return int(self.compose("port", "balancer", "5559").rpartition(":")[2])

    def containers(self, *services: str) -> list[str]:
        return self.compose("ps", "--format={{.Name}}", *services).split()

    def wait_until_healthy(self) -> None:
        doctor = ("exec", "servidor", "bulletin", "--data=/var/lib/bulletin", "doctor")
        eventually(lambda: self.compose(*doctor), "doctor finds no problem")

    def wait_until_indexed(self) -> None:
        """Wait until no server writes to its search index, which a backup doesn't contain."""
        find = ("find", "/var/lib/bulletin", "-name", f"{SEARCH_INDEX_FILE}*", "-newermt", "20 seconds ago")
        until(lambda: not self.compose("exec", "servidor", *find), "indexing", _INDEXING_SECONDS_MAX, every=5)

    def etcd_leader(self) -> str:
        def leads(container):
            (member,) = json.loads(
                run("docker", "exec", container, "etcdctl", "endpoint", "status", "-wjson")
            )
            return member["Status"].get("leader") == member["Status"]["header"]["member_id"]

        return _find_leader(self.containers("trial-etcd1", "trial-etcd2", "trial-etcd3"), leads)

    def board_leader(self) -> str:
        def leads(container):
            metrics = run("docker", "exec", container, "python", "-c", _PRINT_METRICS)
            return 'bulletin_log_role{role="leader"} 1' in metrics

        return _find_leader(self.containers("servidor"), leads)

    def oldest_web_role(self) -> str:
        """Return the web role that has run longest, since a restarted one has no pages."""
        started = ("docker", "inspect", "--format={{.State.StartedAt}}")
        return min(self.containers("web"), key=lambda container: run(*started, container))

    def memory(self) -> list[str]:
        """Return a line with the name and the memory use of each container."""
        lines = run("docker", "stats", "--no-stream", "--format={{.Name}} {{.MemUsage}}", *self.containers())
        return sorted(line.partition("-")[2].partition(" /")[0] for line in lines.splitlines())


def _find_leader(containers, leads):
    return until(lambda: next(filter(leads, containers), None), "a leader", _ELECTION_SECONDS_MAX, every=1)


@contextmanager
def start_project(filled: Path, web_roles: int):
    """Move a copy of a filled board into a new project by backup and restore, as the manual does."""
    with tempfile.TemporaryDirectory(prefix="run-", dir=filled.parent) as name:
        folder = Path(name)
        project = ComposeProject(folder, web_roles)
        shutil.copytree(filled, folder / "board")
        bulletin = Path(sys.executable).with_name("bulletin")
        run(bulletin, "--data", folder / "board", "backup", folder / "board.backup")
        try:
            print("building the image, restoring the board and starting it")
            project.compose("build")
            project.compose(
                "run", "--rm", "admin", "restore", "--into-pool", "/var/backups/bulletin/board.backup"
            )
            project.compose("up", "--detach", "--wait")
            project.wait_until_healthy()
            print("waiting for the search indexes")
            project.wait_until_indexed()
            yield project
        except Exception:
            with tempfile.NamedTemporaryFile("w", prefix="campus-", suffix=".log", delete=False) as log:
                log.write(project.compose("logs", "--no-color"))
            print(f"The containers' logs are in {log.name}.", file=sys.stderr)
            raise
        finally:
            project.compose("down", "--volumes", "--timeout=0")
