"""An operator changes the servers of a board while people write all the time, with real processes and the documented commands.

All three servers are replaced, one after the other, then the board grows to five and shrinks again, and a backup is taken and restored.

    python -m tests.processes.changes --rate 200

Ends with status 1 if a request failed, or a post is missing or there twice.
"""

import itertools
import sys
import tempfile
import threading
import time
from pathlib import Path

import zmq

from bulletin.simulation.command_line import Parser, above_zero
from bulletin.torture.calls import Caller
from bulletin.torture.cluster import Board, Log, RoleProcess
from bulletin.torture.forked import run
from bulletin.torture.reader import channels, whole_history

WRITERS = 20
PATIENCE = 60.0


class Writers:
    """People who write, each one post after the other.

    :param rate: posts a second, of all together.
    """

    def __init__(self, context: zmq.Context, endpoint: str, rate: float) -> None:
        self.moments: list[float] = []
        """When posts were acknowledged."""
        self.failures: list[object] = []
        self._stop = threading.Event()
        self._numbers = itertools.count(1)
        self._threads = [
            threading.Thread(target=self._write, args=(Caller(context, endpoint, 1.0), WRITERS / rate))
            for _ in range(WRITERS)
        ]
        for thread in self._threads:
            thread.start()

    def _write(self, caller: Caller, every: float) -> None:
        due = time.monotonic()
        while not self._stop.is_set():
            fields = {"canal": "geral", "user": "ana", "message": f"post {next(self._numbers)}"}
            reply = caller.call("publicar mensagem", fields, PATIENCE)
            if reply is None or reply["status"] != "sucesso":
                self.failures.append(reply)
            else:
                self.moments.append(time.monotonic())
            due = max(due + every, time.monotonic() - 1)
            self._stop.wait(max(0.0, due - time.monotonic()))
        caller.close()

    def end(self) -> None:
        """Have them stop."""
        self._stop.set()
        for thread in self._threads:
            thread.join()

    @property
    def longest_pause(self) -> float:
        """Seconds without an acknowledgement."""
        return max(later - earlier for earlier, later in itertools.pairwise(sorted(self.moments)))


class Operator:
    """Changes the servers of a board.

    :param folder: where everything goes.
    :param servers: how many the board begins with.
    :param log: what has its log, if the servers don't;
    :param restored_log: and that of the board that is made from a backup.
    """

    def __init__(
        self, folder: Path, servers: int = 3, log: Log | None = None, restored_log: Log | None = None
    ) -> None:
        self.folder = folder
        self.context = zmq.Context()
        self.board = Board(folder / "board", servers, log=log)
        self.restored = Board(folder / "restored", servers=1, log=restored_log)

    def close(self) -> None:
        """End all processes."""
        self.board.destroy()
        self.restored.destroy()
        self.context.destroy(0)

    def begin(self, rate: float) -> Writers:
        """Start the board, and have people write."""
        self.board.start()
        caller = Caller(self.context, self.board.broker_endpoint, 2.0)
        reply = caller.call("cadastrar canal", {"canal": "geral"}, PATIENCE)
        caller.close()
        assert reply is not None and reply["status"] == "sucesso", reply
        return Writers(self.context, self.board.broker_endpoint, rate)

    def run(self, server: RoleProcess, *words: str) -> None:
        """A command on the machine of a server; it must succeed."""
        run("bulletin-admin", "--data", self.board.data(server), *words).check_returncode()

    def add(self) -> RoleProcess:
        """One more server, which has joined."""
        server = self.board.add_server()
        server.start()
        server.wait_ready()
        return server

    def replace(self, old: RoleProcess) -> RoleProcess:
        """A new server gets the vote of an old one, which is stopped."""
        new = self.add()
        self.run(new, "replace", old.name, new.name)
        assert old.stop() == 0
        return new

    def restore(self, backup: Path) -> None:
        """Start another board from a backup."""
        (server,) = self.restored.servers
        data = self.restored.data(server)
        run("bulletin-admin", "--data", data, "restore", "--name", server.name, backup).check_returncode()
        self.restored.start()

    def texts(self, board: Board) -> list[str]:
        """The texts of the whole channel."""
        caller = Caller(self.context, board.broker_endpoint, 2.0)
        try:
            return [post.text for post in whole_history(caller, channels("geral"), PATIENCE)]
        finally:
            caller.close()


def main() -> int:
    """All of it; the exit status."""
    parser = Parser("python -m tests.processes.changes", __doc__)
    parser.add_argument("--rate", type=above_zero(), default=200.0, help="posts a second")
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
            texts, kept = operator.texts(operator.board), operator.texts(operator.restored)
        finally:
            operator.close()
    sound = (
        not writers.failures
        and len(texts) == len(set(texts)) == len(writers.moments)
        and kept == texts[: len(kept)] != []
    )
    print(
        f"{len(writers.moments)} posts, {len(writers.failures)} failures, longest pause {writers.longest_pause:.2f} s"
    )
    print(f"{len(texts)} posts are there, {len(kept)} of them in the backup")
    return 0 if sound else 1


if __name__ == "__main__":
    sys.exit(main())
