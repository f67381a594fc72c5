"""Count the instructions that each server executes for a post under load. It needs Linux and Valgrind.

    python -m benchmarks.instructions [--tree CHECKOUT]

Three real servers run under Callgrind, which counts all their threads, but not the kernel.
Callgrind slows them down so much that every timeout would expire. So the roles get a clock that only this
script advances: it sends 256 posts, and then lets 0.1 s pass. That is the rate of a board under full load.
The count therefore hardly depends on what else the machine does.

The board is new, so the count leaves out the eviction of old request ids.
"""

import argparse
import mmap
import os
import re
import signal
import struct
import subprocess
import tempfile
import time
from pathlib import Path

import msgpack
import zmq

from tests.equipment.torture.cluster import ProcessCluster

IN_FLIGHT = 256
STEP_SECONDS = 0.05
TIMEOUT_SECONDS = 900
TEXT = "A aula de hoje começa às dez, na sala 12. Tragam a lista de exercícios e as dúvidas da semana."

USE_SHARED_CLOCK = """
import mmap, queue, time
with open("clock", "r+b") as file:
    shared = memoryview(mmap.mmap(file.fileno(), 8)).cast("d")
time.time = time.monotonic = time.clock_gettime = lambda *_: shared[0]

# While the clock stands still, a short timeout would become a busy loop.
class SlowQueue(queue.SimpleQueue):
    def get(self, block=True, timeout=None):
        return super().get(block, timeout and max(timeout, 0.1))
queue.SimpleQueue = SlowQueue
from twisted.internet.base import ReactorBase
timeout = ReactorBase.timeout
ReactorBase.timeout = lambda self: timeout(self) and 0.05
"""


def is_busy(role):
    """Return whether one of a role's threads is running, or is waiting for the disk."""
    assert role.alive, role.log.read_text()
    try:
        stats = [each.read_text() for each in Path(f"/proc/{role.process.pid}/task").glob("*/stat")]
    except FileNotFoundError, ProcessLookupError:  # A thread has just ended.
        return True
    return any(stat.rpartition(") ")[2][0] in "RD" for stat in stats)


class SteppedBoard(ProcessCluster):
    """A board whose servers run under Callgrind, and whose time passes only in `step`."""

    def __init__(self, folder, tree):
        super().__init__(folder)
        (folder / "clock").write_bytes(struct.pack("d", time.time()))
        with (folder / "clock").open("r+b") as file:
            self.clock = memoryview(mmap.mmap(file.fileno(), 8)).cast("d")
        for role in self.roles:
            role.environment |= {"PYTHONPATH": str(tree), "PYTHONHASHSEED": "0"}
            role.command[2] = USE_SHARED_CLOCK + role.command[2]
        for server in self.servers:
            output = f"--callgrind-out-file={server.name}.counts"
            server.command[:0] = ["valgrind", "--tool=callgrind", "--instr-atstart=no", output]
        self.client = zmq.Context.instance().socket(zmq.DEALER)
        self.client.linger = 0
        self.client.connect(self.broker_endpoint)

    def wait_idle(self):
        """Wait until each role has been seen idle twice, with time in between for its timers to wake it."""
        for _ in range(2):
            busy = self.roles
            while busy:
                time.sleep(STEP_SECONDS)
                busy = [role for role in busy if is_busy(role)]

    def step(self, seconds=STEP_SECONDS):
        for _ in range(round(seconds / STEP_SECONDS)):
            self.clock[0] += STEP_SECONDS
            self.wait_idle()

    def wait_ready(self):
        deadline = time.monotonic() + TIMEOUT_SECONDS
        for role in self.roles:
            while role.get("/readyz", TIMEOUT_SECONDS)[0] != 200:
                assert time.monotonic() < deadline, role.log.read_text()
                self.step()
        self.step(0.5)

    def call(self, count, operation, **fields):
        """Send requests so that the broker finds them all at once, and wait for their success."""
        self.broker.signal(signal.SIGSTOP)
        for _ in range(count):
            data = {**fields, "id": os.urandom(10).hex(), "timestamp": self.clock[0], "clock": 0}
            self.client.send_multipart([b"", msgpack.packb({"opcao": operation, "dados": data})])
        self.wait_idle()
        self.broker.signal(signal.SIGCONT)
        for _ in range(count):
            assert self.client.poll(TIMEOUT_SECONDS * 1000), "a request was not answered"
            reply = msgpack.unpackb(self.client.recv_multipart()[-1])["dados"]
            assert reply["status"] == "sucesso", reply

    def post(self, rounds):
        """Post, and let the followers and the search index catch up."""
        for _ in range(rounds):
            self.call(IN_FLIGHT, "publicar mensagem", user="ana", canal="geral", message=TEXT)
            self.step(0.1)
        self.step(0.5)
        for _ in self.servers:  # Each gets one search from the broker, and first indexes the new posts.
            self.call(1, "buscar", user="ana", texto="feriado")

    def control(self, *command):
        """Send a monitor command to each server's Callgrind."""
        for server in self.servers:
            subprocess.run(["vgdb", f"--pid={server.process.pid}", *command], check=True, capture_output=True)

    def is_leader(self, server):
        return 'bulletin_log_role{role="leader"} 1.0' in server.get("/metrics", TIMEOUT_SECONDS)[1]


def measure(board, rounds):
    board.start()
    board.call(1, "cadastrar canal", canal="geral")
    board.post(1)  # Python specializes code during its first runs.
    board.control("instrumentation", "on")
    board.post(rounds)
    board.control("dump")
    board.control("instrumentation", "off")
    total = 0
    for server in board.servers:
        dump = (board.folder / f"{server.name}.counts.1").read_text()
        count = int(re.search(r"^totals: (\d+)", dump, re.MULTILINE)[1]) // (rounds * IN_FLIGHT)
        print(f"{server.name}, {'leader' if board.is_leader(server) else 'follower'}: {count:,}")
        total += count
    print(f"together: {total:,} instructions for a post")


def main():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--tree", type=Path, default=Path(), help="measure this checkout")
    parser.add_argument("--rounds", type=int, default=12, help="how often to send 256 posts")
    parser.add_argument("--keep", type=Path, help="a new directory for profiles, for callgrind_annotate")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="bulletin-instructions-") as folder:
        board = SteppedBoard(Path(options.keep or folder).resolve(), options.tree.resolve())
        try:
            measure(board, options.rounds)
        finally:
            board.destroy()


if __name__ == "__main__":
    main()
