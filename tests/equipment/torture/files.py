"""Attack the attachments of a real board, and check that every acknowledged file stays whole.

python -m tests.equipment.torture.files --seconds 60

Clients upload, post, download and delete files, many of which have equal pieces. Meanwhile servers are killed and
blobs are damaged, and then all servers are replaced one after another. Exits with status 1 on a violation.

The race between a deletion and an upload is too narrow for real processes. The simulation's mutants F2 and F3
cover it.
"""

import hashlib
import sys
import tempfile
import threading
import time
from base64 import b64encode
from collections import Counter
from collections.abc import Callable, Sequence
from contextlib import suppress
from pathlib import Path
from random import Random
from typing import Any, Final

import attrs
import zmq

from bulletin.core.limits import PIECE_BYTES
from bulletin.storage.blobs.blob_directory import BlobDirectory
from tests.equipment.simulation.cli_support import Parser, integer, positive_number, run_main
from tests.equipment.simulation.mutants import BUGS, Bug
from tests.equipment.torture.cluster import NotReadyError, ProcessCluster, RoleProcess
from tests.equipment.torture.forked import run
from tests.equipment.torture.raw_client import RawClient, Reply

CLIENTS: Final = 3
CALL_TIMEOUT_SECONDS: Final = 60.0
SETTLE_SECONDS: Final = 120.0
SHARED_PIECES: Final = 40
"""Half of all pieces come from a pool of this size, so that uploads race with the deletion of their blobs."""

DAMAGED_PER_FAULT: Final = 8


def _get_unverified(_: object, blobs: BlobDirectory, hashes: Sequence[bytes]) -> dict[bytes, bytes]:
    return {hash_: blobs.path_of(hash_).read_bytes() for hash_ in blobs.present(hashes)}


PLANTABLE: Final = {
    "one-copy": BUGS["F1"],
    "unverified": Bug("", "a blob is read without checking its hash", BlobDirectory, "get", _get_unverified),
}
_PLANT: Final = (
    "from tests.equipment.torture.files import PLANTABLE; bug = PLANTABLE[{!r}].planted(); bug.__enter__(); "
)


class Violation(Exception):
    """The board broke a guarantee."""


@attrs.frozen
class PostedFile:
    """An attachment whose post was acknowledged. Its contents follow from the seeds of its pieces."""

    id: str
    seq: int
    seeds: tuple[int, ...]


def piece_of(seed: int) -> bytes:
    return Random(seed).randbytes(PIECE_BYTES)


def path_of(directory: Path, seed: int) -> Path:
    name = hashlib.sha256(piece_of(seed)).hexdigest()
    return directory / "files" / name[:2] / name


class FileCampaign:
    """One run against a board of three servers.

    :param bug: the key of a bug to plant in the servers, or None.
    """

    def __init__(self, folder: Path, seed: int, bug: str | None) -> None:
        self.board: Final = ProcessCluster(folder)
        self.context: Final = zmq.Context()
        self.rng: Final = Random(seed)
        self.counts: Final[Counter[str]] = Counter()
        self.violations: Final[list[str]] = []
        self._bug: Final = bug
        self._voters = list(self.board.servers)
        self._files: Final[list[list[PostedFile]]] = [[] for _ in range(CLIENTS)]
        self._damaged: Final[set[int]] = set()
        self._stop: Final = threading.Event()

    def run(self, seconds: float) -> None:
        for server in self._voters:
            self._plant(server)
        self.board.start()
        caller = RawClient(self.context, self.board.broker_endpoint, 2.0)
        self._call(caller, "cadastrar canal", canal="geral")
        clients = [
            threading.Thread(target=self._client, args=(files, Random(self.rng.random())))
            for files in self._files
        ]
        for client in clients:
            client.start()
        try:
            end = time.monotonic() + seconds
            while time.monotonic() < end and not self.violations:
                self._inject_fault()
            for old in list(self._voters):
                if not self.violations:
                    self._replace(old)
        finally:
            self._stop.set()
            for client in clients:
                client.join()
        if not self.violations:
            for file in (file for files in self._files for file in files):
                self._verify(caller, file)
            self._check_disks()

    def _plant(self, server: RoleProcess) -> None:
        if self._bug is not None:
            program = server.command.index("-c") + 1
            server.command[program] = _PLANT.format(self._bug) + server.command[program]

    # Clients

    def _call(self, caller: RawClient, operation: str, **fields: Any) -> Reply:
        """Retry a request until it succeeds."""
        fields = {"user": "ana", "id": f"{time.monotonic_ns()}-{threading.get_ident()}", **fields}
        deadline, reply = time.monotonic() + CALL_TIMEOUT_SECONDS, None
        while time.monotonic() < deadline:
            reply = caller.call(operation, fields, 10.0)
            if reply is not None and reply["status"] == "sucesso":
                return reply
            if reply is not None and ("tente_em" not in reply or self.violations):
                break
            time.sleep(0.1)
        raise Violation(f"'{operation}' of {fields.get('arquivo', 'a post')} failed: {reply}")

    def _client(self, files: list[PostedFile], rng: Random) -> None:
        caller = RawClient(self.context, self.board.broker_endpoint, 2.0)
        try:
            while not self._stop.wait(rng.uniform(0, 0.2)):
                if len(files) > 5 and rng.random() < 0.45:
                    self._delete(caller, files.pop(rng.randrange(len(files))))
                else:
                    files.append(self._post(caller, rng))
                self._verify(caller, rng.choice(files))
        except Violation as violation:
            self.violations.append(str(violation))
        finally:
            caller.close()

    def _post(self, caller: RawClient, rng: Random) -> PostedFile:
        id_ = rng.randbytes(16).hex()
        seeds = [rng.randrange(rng.choice((SHARED_PIECES, 2**60))) for _ in range(rng.randint(1, 6))]
        sent = 0
        while sent < len(seeds):
            chunk = seeds[sent : sent + rng.randint(1, 4)]
            data = b"".join(map(piece_of, chunk))
            encoded = b64encode(data).decode() if len(chunk) == 1 else data
            size = len(seeds) * PIECE_BYTES
            self._call(caller, "guardar arquivo", arquivo=id_, tamanho=size, parte=sent + 1, dados=encoded)
            self._check_quorum(id_, chunk)
            sent += len(chunk)
        attachments = [{"id": id_, "nome": "f"}]
        reply = self._call(
            caller, "publicar mensagem", canal="geral", message="f", arquivos=attachments, segredo="s"
        )
        self.counts["posted"] += 1
        return PostedFile(id_, reply["seq"], tuple(seeds))

    def _check_quorum(self, id_: str, seeds: list[int]) -> None:
        for seed in seeds:
            copies = sum(path_of(self.board.data(server), seed).exists() for server in self.board.servers)
            if copies < 2:
                raise Violation(f"an acknowledged piece of {id_} has {copies} copies")

    def _delete(self, caller: RawClient, file: PostedFile) -> None:
        self._call(caller, "apagar", canal="geral", seq=file.seq, segredo="s")
        self.counts["deleted"] += 1

    def _verify(self, caller: RawClient, file: PostedFile) -> None:
        pieces: list[bytes] = []
        more = True
        while more:
            reply = self._call(caller, "ler arquivo", arquivo=file.id, desde=len(pieces), binario=True)
            pieces, more = pieces + reply["partes"], reply["mais"]
        if pieces != list(map(piece_of, file.seeds)):
            raise Violation(f"the file {file.id} has wrong contents")
        self.counts["verified"] += 1

    # Faults

    def _inject_fault(self) -> None:
        time.sleep(self.rng.uniform(0.5, 2.0))
        for _ in range(DAMAGED_PER_FAULT):
            self._damage_blob()
        victims = self.rng.choice(([self.rng.choice(self._voters)], [self.board.leader()], self._voters))
        for server in filter(None, victims):
            server.kill()
            self.counts["killed"] += 1
        time.sleep(self.rng.uniform(0.0, 3.0))
        for server in filter(None, victims):
            server.start()
        self.board.wait_ready()
        if self.rng.random() < 0.2:
            self._stop.wait(20.0)  # Servers remove blobs only once they have run for a while.

    def _damage_blob(self) -> None:
        """Overwrite part of one copy of a blob whose other copies were never damaged."""
        seeds = [
            seed
            for files in self._files
            for file in files[:]
            for seed in file.seeds
            if seed not in self._damaged
        ]
        if seeds:
            seed = self.rng.choice(seeds)
            path = path_of(self.board.data(self.rng.choice(self._voters)), seed)
            with suppress(FileNotFoundError), path.open("r+b") as blob:
                blob.write(b"damaged")
                self._damaged.add(seed)
                self.counts["damaged"] += 1

    def _replace(self, old: RoleProcess) -> None:
        new = self.board.add_server()
        self._plant(new)
        new.start()
        new.wait_ready()
        result = run("bulletin-admin", "--data", self.board.data(new), "replace", old.name, new.name)
        if result.returncode:
            raise Violation(f"{old.name} could not be replaced: {result.stderr}")
        old.kill()
        self._voters[self._voters.index(old)] = new
        self.board.roles.remove(old)
        self.counts["replaced"] += 1

    def _check_disks(self) -> None:
        """Check that each server ends with exactly the blobs of the remaining files, all of them intact."""
        seeds = {seed for files in self._files for file in files for seed in file.seeds}
        for server in self._voters:
            directory = self.board.data(server)
            expected = {path_of(directory, seed) for seed in seeds}
            if not _eventually(lambda: set(directory.glob("files/??/*")) == expected):  # noqa: B023 - called at once
                stored = set(directory.glob("files/??/*"))
                raise Violation(
                    f"{server.name} lacks {len(expected - stored)} blobs, and has {len(stored - expected)} too many"
                )
            if any(hashlib.sha256(path.read_bytes()).hexdigest() != path.name for path in expected):
                raise Violation(f"{server.name} has copied a damaged blob")

    def close(self) -> None:
        self.board.destroy()
        self.context.destroy(0)


def _eventually(condition: Callable[[], bool]) -> bool:
    deadline = time.monotonic() + SETTLE_SECONDS
    while not condition():
        if time.monotonic() > deadline:
            return False
        time.sleep(0.5)
    return True


def main(argv: list[str] | None = None) -> int:
    """Run the command. Return 0 if every check holds, and 1 otherwise."""
    parser = Parser("python -m tests.equipment.torture.files", __doc__)
    parser.add_argument("--seconds", type=positive_number(), default=60.0, help="duration of the kills (60)")
    parser.add_argument("--seed", type=integer(0), default=0, help="determines the faults (0)")
    bugs = "; ".join(f"{key}: {bug.name}" for key, bug in PLANTABLE.items())
    parser.add_argument("--plant", choices=PLANTABLE, help=f"plant a bug that the checks must find. {bugs}")
    options = parser.parse_args(argv)
    with tempfile.TemporaryDirectory(prefix="bulletin-files-") as folder:
        campaign = FileCampaign(Path(folder), options.seed, options.plant)
        try:
            campaign.run(options.seconds)
        except (Violation, NotReadyError) as violation:
            campaign.violations.append(str(violation))
        finally:
            campaign.close()
    print(", ".join(f"{count} {what}" for what, count in campaign.counts.items()))
    print(*campaign.violations or ["Every acknowledged file is whole."], sep="\n")
    return 1 if campaign.violations else 0


if __name__ == "__main__":
    sys.exit(run_main(main))
