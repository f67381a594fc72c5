"""Runs one simulation of a whole board (servers, brokers and clients), with injected faults and checks."""

from random import Random
from unittest.mock import patch

from bulletin.core.client.streams import Stream
from bulletin.core.log.interface import Entry
from bulletin.core.log.membership import Membership
from bulletin.core.operations.files import Upload
from bulletin.core.server import replica
from bulletin.core.server.blobs import inventory
from bulletin.core.wire.publications import Published
from tests.equipment.simulation.board_tier.cluster import BoardCluster
from tests.equipment.simulation.board_tier.faults import BoardFaults
from tests.equipment.simulation.board_tier.files import FileChecks
from tests.equipment.simulation.board_tier.liveness import check_quorum, check_recovery
from tests.equipment.simulation.board_tier.options import BoardOptions
from tests.equipment.simulation.board_tier.roles import SimulatedServer
from tests.equipment.simulation.board_tier.safety import BoardSafety


class BoardRun(BoardCluster):
    """One simulation of a whole board. It injects faults, then checks recovery and every reply to a client."""

    faults: BoardFaults

    def __init__(self, seed: int, options: BoardOptions | None = None, *, trace: bool = False) -> None:
        super().__init__(seed, options, trace=trace)
        self.safety = BoardSafety(self)
        self.files = FileChecks(self)
        self.faults = BoardFaults(self, Random(self._seeds.random()))
        self.rng = Random(self._seeds.random())

    def _run(self) -> None:
        with patch.object(inventory, "PAUSE_SECONDS_MIN", 4.0), patch.object(inventory, "PAUSE_FACTOR", 0):
            self._run_and_check()

    def _run_and_check(self) -> None:
        for machine in self.machines:
            machine.start()
        self.wait_until(self.is_ready, 30.0, "L1: the cluster did not bootstrap")
        document = self.servers[0].core.bootstrap.document
        assert document is not None
        self.faults.begin()
        # Trim short logs often, so that a server that was down needs a snapshot.
        is_short = self.options.retained < 65_536
        with patch.object(replica, "TRIM_SECONDS", 0.5 if is_short else replica.TRIM_SECONDS):
            self.time.run_until(self.time.now + self.options.seconds)
        self.faults.stop()
        self.network.heal()
        has_quorum = check_quorum(self, Membership.initial(document))
        for server in self.servers:
            if server.log_files.is_corrupt:  # a restart reads the whole log, and finds the corruption
                server.crash(power=False)
        self.repair(self.machines)
        if has_quorum:
            check_recovery(self)
            self.files.check_repair()
            if self.options.favours_files:
                self.files.replace_all_servers()
        else:
            self.count_event("quorum_lost")
            self.time.run_until(self.time.now + 6.0)  # the cluster may be unavailable, but must lose nothing
        self.safety.check_history(document)

    def on_applied(self, entry: Entry) -> None:
        self.safety.check_applied(entry)

    def on_turn(self, server: SimulatedServer) -> None:
        self.safety.check_turn(server)
        self.files.on_turn(server)

    def on_uploaded(self, upload: Upload) -> None:
        self.files.on_acknowledged(upload)

    def on_blobs_removed(self) -> None:
        self.files.check_copies()

    def on_delivered(self, stream: Stream, post: Published) -> None:
        self.safety.check_delivered(stream, post)
