"""Runs a board of each version at the same time, and measures the CPU time of actions on them in turn."""

import argparse
import json
import subprocess
import sys
import tempfile
import time
import urllib.request
from contextlib import ExitStack, contextmanager
from pathlib import Path
from statistics import median

from benchmarks.idle import READY, activity, process_tree
from tests.equipment.torture.cluster import free_base_port

IDLE_SAMPLE_SECONDS = 2


class Board:
    """A board that ``bulletin start`` runs."""

    def __init__(self, command, folder, process, port):
        self.command, self.folder, self.process = command, folder, process
        self.address = f"http://127.0.0.1:{port + 4}"

    def request(self, method, path, body=None):
        request = urllib.request.Request(f"{self.address}{path}", body, method=method)
        with urllib.request.urlopen(request, timeout=60) as response:
            return response.read()

    def write(self, operation, **fields):
        return json.loads(self.request("POST", f"/api/{operation}", json.dumps(fields).encode()))

    def cpu_and_seconds(self, action):
        pids = process_tree(self.process.pid)
        before, started = sum(activity(pid)[0] for pid in pids), time.monotonic()
        action()
        return sum(activity(pid)[0] for pid in pids) - before, time.monotonic() - started

    def cpu_seconds(self, action):
        """Return the CPU time that all roles spend on an action, beyond idling."""
        idle, idle_seconds = self.cpu_and_seconds(lambda: time.sleep(IDLE_SAMPLE_SECONDS))
        used, seconds = self.cpu_and_seconds(action)
        return used - idle * seconds / idle_seconds


@contextmanager
def running(command):
    with tempfile.TemporaryDirectory(prefix="bulletin-versions-") as folder:
        port = free_base_port()
        start = [Path(command).absolute(), "start", f"--data={folder}/data", f"--base-port={port}"]
        process = subprocess.Popen(start, stdout=subprocess.PIPE, text=True, cwd=folder)
        try:
            if not any(READY in line for line in process.stdout):
                raise SystemExit(f"{command} ended before the board was ready.")
            yield Board(command, Path(folder), process, port)
        finally:
            process.terminate()
            process.communicate()


@contextmanager
def boards_of(commands):
    with ExitStack() as stack:
        yield [stack.enter_context(running(command)) for command in commands]


def make_parser(description):
    parser = argparse.ArgumentParser(description=description, formatter_class=argparse.RawTextHelpFormatter)
    default = [Path(sys.executable).with_name("bulletin")]
    parser.add_argument("commands", nargs="*", default=default, help="the command bulletin of each version")
    parser.add_argument("--rounds", type=int, default=15)
    return parser


def compare(label, boards, measure, rounds):
    """Print each board's median of ``measure(board)`` seconds, and its median ratio to the first board's."""
    runs = [[measure(board) for board in boards] for _ in range(rounds)]
    for column, board in enumerate(boards):
        seconds, ratio = median(run[column] for run in runs), median(run[column] / run[0] for run in runs)
        print(f"{label}: {1000 * seconds:.1f} ms, {ratio:.2f} of the first  {board.command}", flush=True)
