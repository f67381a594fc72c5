"""Change a board's membership under continuous writes, with real processes and the documented commands.

All three servers are replaced in turn. Then the board grows to five and shrinks again, and a backup is taken
and restored.

    python -m tests.processes.changes --rate 200

Exits with status 1 if a request failed or a post is missing or duplicated.
"""

import itertools
import sys
import tempfile
import threading
import time
from pathlib import Path

import zmq

from tests.equipment.simulation.cli_support import Parser, positive_number
from tests.equipment.torture.cluster import ExternalLog, ProcessCluster, RoleProcess
from tests.equipment.torture.forked import run
from tests.equipment.torture.raw_client import RawClient
from tests.equipment.torture.reader import channel_streams, read_full_history

WRITERS = 20
TIMEOUT_SECONDS = 60.0


class Writers:
    """Threads that each publish one post at a time.

    :param rate: total posts per second.
    """

    def __init__(self, context: zmq.Context, endpoint: str, rate: float) -> None:
        self.ack_times: list[float] = []
        """The monotonic time of each acknowledgement."""
        self.failures: list[object] = []
        self._stop = threading.Event()
        self._numbers = itertools.count(1)
        self._threads = [
            threading.Thread(target=self._write, args=(RawClient(context, endpoint, 1.0), WRITERS / rate))
            for _ in range(WRITERS)
        ]
        for thread in self._threads:
            thread.start()

    def _write(self, caller: RawClient, interval: float) -> None:
        due = time.monotonic()
        while not self._stop.is_set():
            fields = {"canal": "geral", "user": "ana", "message": f"post {next(self._numbers)}"}
            reply = caller.call("publicar mensagem", fields, TIMEOUT_SECONDS)
            if reply is None or reply["status"] != "sucesso":
                self.failures.append(reply)
            else:
                self.ack_times.append(time.monotonic())
            due = max(due + interval, time.monotonic() - 1)
            self._stop.wait(max(0.0, due - time.monotonic()))
        caller.close()

    def end(self) -> None:
        """Stop the writers and wait for them."""
        self._stop.set()
        for thread in self._threads:
            thread.join()

    @property
    def longest_pause(self) -> float:
        """The longest time between two acknowledgements, in seconds."""
        return max(later - earlier for earlier, later in itertools.pairwise(sorted(self.ack_times)))


class Operator:
    """Runs membership changes and restores on a board.

    :param folder: the directory for data and logs.
    :param servers: the initial number of servers.
    :param log: the board's external log, if it does not use Raft.
    :param restored_log: the external log of the board restored from a backup.
    """

    def __init__(
        self,
        folder: Path,
        servers: int = 3,
        log: ExternalLog | None = None,
        restored_log: ExternalLog | None = None,
    ) -> None:
        self.folder = folder
        self.context = zmq.Context()
        self.board = ProcessCluster(folder / "board", servers, log=log)
        self.restored = ProcessCluster(folder / "restored", servers=1, log=restored_log)

    def close(self) -> None:
        """Stop all processes."""
        self.board.destroy()
        self.restored.destroy()
        self.context.destroy(0)

    def begin(self, rate: float) -> Writers:
        """Start the board and the writers."""
        self.board.start()
        caller = RawClient(self.context, self.board.broker_endpoint, 2.0)
        reply = caller.call("cadastrar canal", {"canal": "geral"}, TIMEOUT_SECONDS)
        caller.close()
        assert reply is not None and reply["status"] == "sucesso", reply
        return Writers(self.context, self.board.broker_endpoint, rate)

    def run(self, server: RoleProcess, *words: str) -> None:
        """Run ``bulletin-admin`` on a server's data directory and check that it succeeds."""
        run("bulletin-admin", "--data", self.board.data(server), *words).check_returncode()

    def add(self) -> RoleProcess:
        """Start a new server and wait until it has joined."""
        server = self.board.add_server()
        server.start()
        server.wait_ready()
        return server

    def replace(self, old: RoleProcess) -> RoleProcess:
        """Replace a voter with a new server, stop the old one and return the new one."""
        new = self.add()
        self.run(new, "replace", old.name, new.name)
        assert old.stop() == 0
        return new

    def restore(self, backup: Path) -> None:
        """Start a second board from a backup."""
        (server,) = self.restored.servers
        data = self.restored.data(server)
        run("bulletin-admin", "--data", data, "restore", "--name", server.name, backup).check_returncode()
        self.restored.start()

    def texts(self, board: ProcessCluster) -> list[str]:
        """Return the text of every post in the test channel."""
        caller = RawClient(self.context, board.broker_endpoint, 2.0)
        try:
            return [
                post.text for post in read_full_history(caller, channel_streams("geral"), TIMEOUT_SECONDS)
            ]
        finally:
            caller.close()


def main() -> int:
    parser = Parser("python -m tests.processes.changes", __doc__)
    parser.add_argument("--rate", type=positive_number(), default=200.0, help="posts a second")
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="bulletin-changes-") as folder:
        operator = Operator(Path(folder))
        try:
            writers = operator.begin(arguments.rate)
            try:
                servers = [operator.replace(old) for old in tuple(operator.board.servers)]
                more = [operator.add() for _ in range(2)]
                for server in more:
                    operator.run(servers[0], "add", server.name)
                backup = Path(folder) / "backup"
                operator.run(servers[0], "backup", str(backup))
                for server in more:
                    operator.run(servers[0], "remove", server.name)
                    assert server.stop() == 0
            finally:
                writers.end()
            operator.restore(backup)
            texts, restored_texts = operator.texts(operator.board), operator.texts(operator.restored)
        finally:
            operator.close()
    passed = (
        not writers.failures
        and len(texts) == len(set(texts)) == len(writers.ack_times)
        and restored_texts == texts[: len(restored_texts)] != []
    )
    print(
        f"{len(writers.ack_times)} posts, {len(writers.failures)} failures, longest pause {writers.longest_pause:.2f} s"
    )
    print(f"{len(texts)} posts are there, {len(restored_texts)} of them in the backup")
    return 0 if passed else 1


if __name__ == "__main__":
    sys.exit(main())
