"""Grows a board from one machine to three while people write, and then loses each machine in turn.

Each machine is a network namespace that this program creates. The people sit in its own namespace, and are only
ever told the first machine's address::

    python -m tests.processes.machines

It prints the commands that the operator typed, and how long the people had to wait. It fails if an acknowledged
post is lost, or if a wait exceeds ``--limit`` seconds.
"""

import argparse
import asyncio
import json
import os
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from contextlib import contextmanager
from itertools import pairwise
from pathlib import Path
from threading import Event, Thread
from urllib.request import ProxyHandler, Request, build_opener

from bulletin.client import run
from tests.equipment.torture.network import NamespaceNetwork, ip
from tests.transport.namespaces import UNSHARE

BULLETIN = str(Path(sys.executable).with_name("bulletin"))
TIMEOUT_SECONDS = 90
TOLERANT = "tolerates the loss of any 1 machine"


def wait_for(condition, what):
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while not (result := condition()):
        assert time.monotonic() < deadline, f"timed out waiting for {what}"
        time.sleep(0.1)
    return result


def longest_pause(times):
    return max(later - earlier for earlier, later in pairwise(times))


def in_own_namespaces(module, *arguments):
    """Return the command that runs a module in new namespaces, which also end all processes with that one."""
    root = ["--map-root-user"] if os.geteuid() else []
    return [*UNSHARE, *root, sys.executable, "-m", module, *arguments]


def isolate_clients(directory):
    """Keep commands and `Board` from using the settings and the language of the user who runs the test."""
    os.environ |= {"XDG_CONFIG_HOME": str(directory), "XDG_STATE_HOME": str(directory), "BULLETIN_LANG": "en"}


class Machine:
    """A network namespace with a data directory, and perhaps a running supervisor.

    :param program: the command line that stands for ``bulletin``.
    """

    def __init__(self, site, name, program=(BULLETIN,)):
        self.site, self.name = site, name
        self.program = [*site.network.prefix(name), *program]
        self.home = site.directory / name
        self.home.mkdir()
        self.data = self.home / "bulletin-data"
        self.process = None

    @property
    def address(self):
        return self.site.network.address(self.name)

    @property
    def terminal(self):
        """What the supervisor has printed since its last start."""
        return (self.home / "terminal").read_text()

    def run(self, *words):
        return subprocess.run(
            [*self.program, *words],
            cwd=self.home,
            capture_output=True,
            text=True,
            timeout=TIMEOUT_SECONDS,
            check=False,
        )

    def command(self, *words, status=0):
        done = self.run(*words)
        assert status in {None, done.returncode}, (words, done.returncode, done.stdout, done.stderr)
        return done.stdout + done.stderr

    def start(self, *words):
        with (self.home / "terminal").open("w") as terminal:
            self.process = subprocess.Popen(
                [*self.program, "start", *words],
                cwd=self.home,
                stdout=terminal,
                stderr=terminal,
            )

    def wait_until_it_says(self, text):
        def has_said():
            is_running, output = self.process.poll() is None, self.terminal
            assert is_running or text in output, output
            return text in output

        wait_for(has_said, f"{self.name} to say {text!r}")

    def role_pids(self):
        children = Path(f"/proc/{self.process.pid}/task/{self.process.pid}/children")
        return [*map(int, children.read_text().split())]

    def pull_the_plug(self):
        """Kill all processes at once, so that none can say goodbye."""
        self.process.send_signal(signal.SIGSTOP)
        for pid in self.role_pids():
            os.kill(pid, signal.SIGKILL)
        self.process.kill()
        self.process.wait()

    def get(self, path, body=None, **headers):
        data = None if body is None else json.dumps(body).encode()
        url = f"http://{self.address}:5559{path}"
        request = Request(url, data, {"Content-Type": "application/json", **headers})
        with build_opener(ProxyHandler({})).open(request, timeout=TIMEOUT_SECONDS) as response:
            return json.load(response)

    def history(self, channel, query=""):
        """Return the number and the text of each post in a channel that has had no deletions."""
        posts = []
        path = f"/api/history?channel={channel}&limit=500{query}"
        while page := self.get(f"{path}&since={len(posts)}")["messages"]:
            posts += [(post["seq"], post["message"]) for post in page]
        return posts

    def has_synchronized_clocks(self, servers):
        clocks = self.get("/api/cluster")["clocks"]
        return servers <= {clock["name"] for clock in clocks if clock["state"] == "synchronized"}


class Site:
    """The machines, the operator and the people."""

    def __init__(self, directory, limit, post_interval):
        self.directory, self.limit, self.post_interval = directory, limit, post_interval
        self.network = NamespaceNetwork()
        self.machines = []
        self.typed = []
        self.acknowledged = {}
        """The text of each acknowledged post, by its number."""
        self.acknowledged_at = []
        """When the `Board` got each of its acknowledgements."""
        self.delivered = []
        self.waits = {}
        self.growth_pause = 0.0
        self.is_over = Event()

    def new_machine(self, name):
        self.machines.append(Machine(self, name))
        return self.machines[-1]

    @contextmanager
    def logs_on_failure(self):
        try:
            yield
        except BaseException:
            for log in sorted(self.directory.glob("*/bulletin-data/logs/*.log")):
                print(f"==> {log}", *log.read_text().splitlines()[-12:], sep="\n")
            raise

    def type(self, machine, *words):
        """Run a command as the operator."""
        self.typed.append(f"{machine.name}$ bulletin {shlex.join(words).partition(' --secret')[0]}")
        return machine.start(*words[1:]) if words[0] == "start" else machine.command(*words)

    def join(self, machine, inviter):
        (line,) = (line for line in self.type(inviter, "add-machine").splitlines() if "--secret" in line)
        words = shlex.split(line)[1:]
        self.type(machine, *words)
        inviter.wait_until_it_says(f"{machine.address} has caught up")
        machine.wait_until_it_says("All roles are ready")
        return words

    def person(self, *words):
        """Run a client command, and return its JSON output."""
        done = subprocess.run([BULLETIN, "--json", *words], capture_output=True, text=True, check=False)
        assert done.returncode == 0, (words, done.stdout, done.stderr)
        return [json.loads(line) for line in done.stdout.splitlines()]

    def set_cut(self, machine, is_cut):
        """Drop all of a machine's packets silently, including those to and from the people."""
        number = machine.address.split(".")[2]
        ip(f"rule {'add' if is_cut else 'delete'} iif host{number} blackhole priority 0")

    def measure(self, what, fault):
        """Inject a fault, and record how long a new command and the running `Board` take to post again."""
        first = len(self.acknowledged_at)
        fault()
        began = time.monotonic()
        began_wall = time.time()
        seq = self.person("post", "geral", what)[0]["seq"]
        command = time.monotonic() - began
        self.acknowledged[seq] = what
        wait_for(lambda: sum(at > began for at in self.acknowledged_at) >= 5, f"posts after: {what}")
        pause = longest_pause(self.acknowledged_at[first - 1 :])
        last = max(self.acknowledged)
        wait_for(lambda: len(self.delivered) >= last, f"delivery after: {what}")
        self.waits[what] = command, self.delivered[seq - 1].timestamp - began_wall, pause

    async def write_and_read(self, board):
        async def read():
            async for post in board.follow("geral", since=0):
                self.delivered.append(post)

        await board.create("geral")
        reading = asyncio.create_task(read())
        while not self.is_over.is_set():
            text = f"post {len(self.acknowledged_at)}"
            self.acknowledged[(await board.publish("geral", text)).seq] = text
            self.acknowledged_at.append(time.monotonic())
            await asyncio.sleep(self.post_interval)
        reading.cancel()


def votes_of(machine):
    rows = map(json.loads, machine.command("--json", "servers").splitlines())
    return sorted(row["address"].split("/")[2].partition(":")[0] for row in rows if row["votes"])


def operate(site, one, *, short):
    two, three, four = map(site.new_machine, ("two", "three", "four"))
    wait_for(lambda: site.acknowledged_at, "the first post")
    used = site.join(two, one)
    if not short:
        assert "tolerates no loss of a machine" in two.command("servers")
        assert "already been used" in three.command(*used, status=1)
        for place in (2, -2):  # in the board's key, and in the token
            secret = [*used[-1]]
            secret[place] = "b" if secret[place] == "a" else "a"
            assert "secret is wrong" in three.command(*used[:-1], "".join(secret), status=1)
        assert not three.data.exists()
    site.join(three, one)
    one.wait_until_it_says("server2 has retired")
    assert votes_of(three) == [one.address, two.address, three.address]

    if not short:
        wait_for(lambda: "All is well" in one.command("doctor", status=None), "a healthy board")
        token = one.get("/api/login", {"user": "eva", "password": "a long password"})["token"]
        for machine in (two, three):
            post = {"user": "eva", "channel": "geral", "message": machine.name}
            site.acknowledged[machine.get("/api/publish", post, Authorization=f"Bearer {token}")["seq"]] = (
                machine.name
            )
    site.growth_pause = longest_pause(site.acknowledged_at)
    site.person("connect", one.address, "--user", "ana")  # a command that runs now learns the new machines
    for machine in () if short else (one, two, three):
        site.measure(f"cut off {machine.name}", lambda machine=machine: site.set_cut(machine, is_cut=True))
        other = three if machine is one else one
        wait_for(
            lambda machine=machine, other=other: (
                f"remove-machine {machine.address}" in other.command("doctor", status=None)
            ),
            "the doctor to miss the machine",
        )
        site.set_cut(machine, is_cut=False)
        wait_for(
            lambda machine=machine: machine.command("doctor", status=None).startswith("All is well"),
            "recovery",
        )

    site.measure("destroy one", lambda: (site.set_cut(one, is_cut=True), one.pull_the_plug()))
    shutil.rmtree(one.data)
    site.join(four, three)
    output = site.type(two, "remove-machine", one.address)
    assert TOLERANT in output, output + two.command("servers", status=None)
    assert votes_of(four) == [two.address, three.address, four.address]
    wait_for(lambda: four.has_synchronized_clocks({"server4", "server5", "server6"}), "synchronized clocks")
    if not short:
        site.measure("power cut on two", two.pull_the_plug)
        two.start()
        two.wait_until_it_says("All roles are ready")
        wait_for(lambda: two.command("doctor", status=None).startswith("All is well"), "a healthy board")
        site.measure("remove three", lambda: three.command("remove-machine", three.address))
        assert three.process.wait(TIMEOUT_SECONDS) == 0
        assert "was removed" in three.command("start", status=1)
    return four


def scenario(site, *, short):
    one = site.new_machine("one")
    site.type(one, "start", "--open")
    one.wait_until_it_says("policy open")
    one.command("users", status=1)  # The board is closed.
    one.command("policy", "open")  # in place of the setup link
    outcome = []

    def operator():
        try:
            outcome.append(operate(site, one, short=short))
        finally:
            site.is_over.set()

    thread = Thread(target=operator, daemon=True)
    thread.start()
    run(site.write_and_read, "bia", broker=one.address, timeout=str(TIMEOUT_SECONDS))
    thread.join()
    assert outcome, "the operator failed"
    history = outcome[0].history("geral")
    assert history == sorted(site.acknowledged.items()), "the history differs from the acknowledged posts"
    delivered = [(post.seq, post.message) for post in site.delivered]
    assert delivered == history[: len(delivered)], "the reader saw other posts"


def report(site):
    print(*site.typed, f"The operator typed {len(site.typed)} commands.", sep="\n")
    print(f"growing to three machines: Board paused for {site.growth_pause:.2f} s")
    for what, (command, startup, board) in site.waits.items():
        print(
            f"{what}: a command took {command:.2f} s ({startup:.2f} s to start); Board paused {board:.2f} s"
        )
    print(f"All {len(site.acknowledged)} acknowledged posts were kept.")
    assert max(map(max, site.waits.values())) <= site.limit, f"a wait exceeded {site.limit} s"


def main():
    parser = argparse.ArgumentParser(description=__doc__.partition("\n")[0])
    parser.add_argument("--short", action="store_true", help="only grow, and replace the first machine")
    parser.add_argument("--limit", type=float, default=3.0, help="the longest acceptable wait, in seconds")
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    arguments = parser.parse_args()
    if not arguments.inside:
        sys.exit(subprocess.call(in_own_namespaces(__spec__.name, "--inside", *sys.argv[1:])))
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as directory:
        isolate_clients(directory)
        site = Site(Path(directory), arguments.limit, post_interval=0.4 if arguments.short else 0.1)
        # A cut must come before the rule that delivers packets to this namespace.
        ip("rule add lookup local priority 1", "rule delete lookup local priority 0")
        with site.logs_on_failure():
            scenario(site, short=arguments.short)
        report(site)


if __name__ == "__main__":
    main()
