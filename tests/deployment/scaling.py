"""Scales a Compose board from three servers to five and back, with restarts, while a client posts.

    python -m tests.deployment.scaling [ROUNDS]

Every acknowledged post must be in the history once, and the three containers must end up running the voters.
``COMPOSE_FILE`` selects other Compose files.
"""

import json
import os
import re
import secrets
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from itertools import cycle, islice, pairwise
from pathlib import Path
from threading import Event

from tests.deployment.docker_engine import ROOT, run
from tests.deployment.fetching import fetch
from tests.equipment.torture.waiting import until

ADDRESS = "127.0.0.1"
CHANNEL = "escala"
TIMEOUT_SECONDS = 120
POST_INTERVAL_SECONDS = 0.2
VOTERS = ["servidor-1", "servidor-2", "servidor-3"]


class ComposeBoard:
    """A running Compose project.

    :param sh: runs a shell command for this project, and returns its output.
    """

    def __init__(self, sh):
        self.sh = sh
        self.url = "http://" + sh("docker compose port web 5559").strip()

    def names(self):
        """Return the names of the servers that each container has run, oldest first."""
        containers = self.sh("docker compose ps --quiet servidor").split()
        pattern = re.compile(r"The name of this server is (\S+)\.")
        return {each: pattern.findall(self.sh(f"docker logs {each}")) for each in containers}

    def servers(self):
        return {container: names[-1] for container, names in self.names().items() if names}

    def scale_up(self, options=""):
        self.sh(f"docker compose up -d --scale servidor=5 {options}")
        self.wait(lambda: len(self.servers()) == 5, "five servers run")

    def wait(self, condition, what):
        until(condition, what, TIMEOUT_SECONDS, every=2)

    def restart(self):
        before = self.names()
        self.sh("docker compose restart servidor")
        expected = {container: [*names, names[-1]] for container, names in before.items()}
        self.wait(lambda: self.names() == expected, lambda: f"no container swaps its server: {self.names()}")
        self.call("channels")

    def upgrade(self):
        self.scale_up("--force-recreate servidor")
        names = self.names()
        assert all(len(each) == 1 for each in names.values()), f"an upgrade caused a takeover: {names}"

    def remove_two_voters(self):
        """Make the worst choice that scaling down can make."""
        voters = " ".join([each for each, name in self.servers().items() if name in VOTERS][:2])
        self.sh(f"docker stop {voters} && docker rm {voters}")
        self.wait_for_voters()

    def run_round(self, *steps):
        self.scale_up()
        for step in steps:
            step()
        self.sh("docker compose up -d")
        self.wait_for_voters()

    def wait_for_voters(self):
        self.wait(lambda: sorted(self.servers().values()) == VOTERS, "the voters run")

    def call(self, path, **fields):
        """Return the reply of the HTTP API, waiting while the board is unavailable."""
        if fields:
            fields |= {"user": "ana", "channel": CHANNEL}
        return json.loads(fetch(f"{self.url}/api/{path}", **fields))

    def history(self):
        posts = []
        while page := self.call(f"history?channel={CHANNEL}&since={len(posts)}")["messages"]:
            posts += [post["message"] for post in page]
        return posts

    @contextmanager
    def posting(self):
        """Post until the block ends, and then check the history. Yield the times of the acknowledgements."""
        stopped, times = Event(), []

        def post():
            while not stopped.wait(POST_INTERVAL_SECONDS):
                self.call("publish", message=f"post {len(times)}", id=f"scaling-{len(times)}")
                times.append(time.monotonic())

        self.call("login", id="scaling-login")
        self.call("channel", id="scaling-channel")
        with ThreadPoolExecutor(1) as threads:
            client = threads.submit(post)
            try:
                yield times
            finally:
                stopped.set()
                client.result()
        assert times, "nothing was posted"
        assert self.history() == [f"post {number}" for number in range(len(times))]


def run_rounds(board, rounds):
    plans = [(board.restart, board.remove_two_voters), (board.restart,), (board.upgrade, board.restart)]
    with board.posting() as times:
        for number, steps in enumerate(islice(cycle(plans), rounds), 1):
            first = max(len(times) - 1, 0)
            board.run_round(*steps)
            end = time.monotonic()
            until(lambda end=end: times[-1] > end, "posting resumes", TIMEOUT_SECONDS)
            pause = max(later - earlier for earlier, later in pairwise(times[first:]))
            plan = ", ".join(step.__name__ for step in steps)
            print(f"Round {number} ({plan}): the longest pause was {pause:.1f} s", flush=True)
    print(f"Passed: all {len(times)} posts are in the history, once and in order")


def isolating_override(project):
    """Return a Compose file that gives a project its own image, and one free port."""
    ports = {"broker": "[]", "proxy": "[]", "web": f'["{ADDRESS}::5559"]'}
    return "services:\n" + "".join(
        f"  {service}: {{image: {project}, ports: !override {ports.get(service, '[]')}}}\n"
        for service in run("docker", "compose", "config", "--services").split()
    )


def main(rounds=10):
    project = f"scaling{secrets.token_hex(4)}"
    with tempfile.TemporaryDirectory() as folder:
        override = Path(folder, "override.yml")
        override.write_text(isolating_override(project))
        files = f"{os.environ.get('COMPOSE_FILE', ROOT / 'docker-compose.yml')}:{override}"
        environment = os.environ | {"COMPOSE_FILE": files, "COMPOSE_PROJECT_NAME": project}

        def sh(line):
            return run("sh", "-ec", line, env=environment)

        try:
            sh("docker compose up -d --build --wait")
            run_rounds(ComposeBoard(sh), rounds)
        except AssertionError:
            print(sh("docker compose logs --tail 30 servidor"))
            raise
        finally:
            sh("docker compose down --volumes --rmi all --timeout 0")


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
