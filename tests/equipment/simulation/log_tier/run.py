"""Runs one simulation of the replicated log alone, with injected faults and checks."""

from functools import partial
from random import Random
from unittest.mock import patch

from bulletin.core.log.interface import Entry
from bulletin.core.log.messages import LogMessage
from bulletin.core.raft import leader as leaders
from tests.equipment.simulation.log_tier.cluster import LogCluster
from tests.equipment.simulation.log_tier.faults import LogFaults
from tests.equipment.simulation.log_tier.liveness import check_quorum, check_recovery
from tests.equipment.simulation.log_tier.options import LogOptions
from tests.equipment.simulation.log_tier.safety import LogSafety
from tests.equipment.simulation.log_tier.server import RaftServer


class LogRun(LogCluster):
    """One simulation of the replicated log alone. It injects faults, then checks that the cluster recovers."""

    faults: LogFaults

    def __init__(self, seed: int, options: LogOptions | None = None, *, trace: bool = False) -> None:
        super().__init__(seed, options, trace=trace)
        self.safety = LogSafety(self)
        for _ in range(self.options.servers):
            self.add()
        self.rng = Random(self._seeds.random())
        self.faults = self.safety.faults = LogFaults(self, Random(self._seeds.random()))

    def _run(self) -> None:
        with patch.object(leaders, "MESSAGE_BYTES", self.options.message_bytes):
            for _ in range(self.options.clients):
                self.schedule_request()
            self.replace_lost_servers()
            self.time.run_until(self.options.seconds)
            self.faults.stop()
            self.wait_until(lambda: not self.is_restoring, 1.0, "a restore from backup did not finish")
        has_quorum = check_quorum(self)
        for server in self.servers:
            if server.files.is_corrupt:  # a restart reads the whole log, and finds the corruption
                server.crash(power=False)
        self.repair_all()
        if has_quorum:
            check_recovery(self, self.safety)
        else:
            self.count_event("quorum_lost")
            # The cluster may be unavailable, but must lose nothing.
            self.time.run_until(self.time.now + 4.0 / self.options.pace)

    def read(self, server: RaftServer) -> None:
        server.turn(partial(server.node.barrier, partial(self.safety.check_read, self.safety.committed[0])))

    def send(self, sender: RaftServer, receiver: bytes, message: LogMessage) -> None:
        self.safety.check_message(sender, receiver, message)
        super().send(sender, receiver, message)

    def on_started(self, server: RaftServer) -> None:
        self.safety.check_started(server)

    def on_turn(self, server: RaftServer) -> None:
        self.safety.check_turn(server)

    def on_applied(self, server: RaftServer, entry: Entry) -> None:
        self.safety.check_applied(server, entry)
        super().on_applied(server, entry)

    def on_restored(self, server: RaftServer) -> None:
        super().on_restored(server)
        self.safety.forget_votes(server)

    def on_snapshot_started(self, sender: RaftServer) -> None:
        self.faults.on_snapshot_started(sender)
