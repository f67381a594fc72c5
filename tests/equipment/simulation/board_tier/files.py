"""The checks of the board tier that concern the contents of files."""

from functools import partial
from typing import Final

from bulletin.core.board.content.attachments import blob_hash, file_id_of, split_pieces
from bulletin.core.board.model import StreamKind
from bulletin.core.board.settings import FILE
from bulletin.core.operations.files import Upload
from bulletin.core.server.cluster.membership_messages import ChangeVoter, VoterChangeOutcome, VoterChangeReply
from bulletin.core.store.blobs import FIRST_HASH
from bulletin.storage.sql.blob_tables import list_blobs
from tests.equipment.simulation.board_tier.cluster import BoardCluster
from tests.equipment.simulation.board_tier.roles import SimulatedServer

REPLACED_SERVERS_MIN: Final = 3
"""With fewer servers, the others are no quorum while one is replaced."""


class FileChecks:
    """Checks that acknowledged pieces keep their copies, and that all servers end with exactly the right blobs."""

    def __init__(self, cluster: BoardCluster) -> None:
        self._cluster: Final = cluster
        self._acknowledged: Final[dict[str, set[bytes]]] = {}
        """The blobs of the acknowledged pieces of each file that is not known to be deleted."""
        self._deleted: Final[set[str]] = set()
        self._applied = 0

    def on_acknowledged(self, upload: Upload) -> None:
        if upload.file not in self._deleted:
            hashes = set(map(blob_hash, split_pieces(upload.content())))
            self._acknowledged.setdefault(upload.file, set()).update(hashes)
            self._cluster.count_event("uploaded")
            self.check_copies()

    def on_turn(self, server: SimulatedServer) -> None:
        """Note the files that the log has deleted, as soon as the first server knows."""
        if server.core.applied > self._applied:
            self._applied, board = server.core.applied, server.replica.board
            for head in board.heads(StreamKind.FILE):
                file = file_id_of(head.name)
                if file not in self._deleted and board.settings.get(FILE, file) is None:
                    self._deleted.add(file)
                    self._acknowledged.pop(file, None)

    def check_copies(self) -> None:
        """Check that a quorum has each acknowledged piece. A disk that was lost may have had it."""
        servers = self._cluster.servers
        for file, hashes in self._acknowledged.items():
            for hash_ in hashes:
                copies = sum(
                    hash_ in server.disk.blobs.contents or server.has_lost_disk for server in servers
                )
                assert copies > len(servers) // 2, f"S16: a piece of file {file} has only {copies} copies"

    def check_repair(self) -> None:
        """Check that every server ends with an intact copy of each blob that a file has, and with no other blob."""
        cluster = self._cluster
        cluster.wait_until(
            lambda: not any(map(self._lacking, cluster.servers)), 30.0, "L7: a blob stays missing"
        )
        cluster.wait_until(
            lambda: not any(map(_surplus, cluster.servers)), 40.0, "L7: a blob was never removed"
        )

    def _lacking(self, server: SimulatedServer) -> set[bytes]:
        named = _named(server)
        if any(each.has_lost_disk for each in self._cluster.servers):
            named -= self._cluster.damaged_blobs  # Together, the two faults may have hit all copies.
        return named - server.disk.blobs.keep(sorted(named))

    def replace_all_servers(self) -> None:
        """Replace each server in turn with an empty one, as fast as the leader allows it."""
        cluster = self._cluster
        if len(cluster.servers) < REPLACED_SERVERS_MIN or any(each.has_lost_disk for each in cluster.servers):
            return
        for server in cluster.servers:
            old = server.disk.member
            server.crash(power=False)
            server.insert_new_disk()
            server.disk.blobs.is_full = True  # The log then arrives well before the files.
            cluster.time.after(3.0, partial(setattr, server.disk.blobs, "is_full", False))
            server.start()
            self._change_voter(ChangeVoter(server.disk.member, votes=True))
            assert not _named(server) - server.disk.blobs.contents.keys(), "S17: a new voter lacks a blob"
            self._change_voter(ChangeVoter(old, votes=False))
        cluster.count_event("all_replaced")
        self.check_repair()

    def _change_voter(self, change: ChangeVoter) -> None:
        answers: list[object] = []

        def is_done() -> bool:
            leader = self._cluster.leader()
            if leader is not None:
                leader.core.administer(change, answers.append)
            return VoterChangeReply(VoterChangeOutcome.DONE) in answers

        self._cluster.wait_until(is_done, 60.0, "L4: a server could not be replaced")


def _named(server: SimulatedServer) -> set[bytes]:
    return set(list_blobs(server.disk.database, FIRST_HASH, -1))


def _surplus(server: SimulatedServer) -> set[bytes]:
    return server.disk.blobs.contents.keys() - _named(server)
