"""Fuzzes the servers with arbitrary peer messages that carry valid board and member ids.

The board guarantees nothing against forged messages (docs/reference/guarantees.md). Still, each one must be handled, be
dropped, or stop the server with an error message.
"""

from hypothesis import HealthCheck, Phase, strategies as st
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.raft.write_ahead_log import pack_record
from bulletin.core.wire import peers
from tests.support.memory_cluster import MemoryCluster, MemoryServer
from tests.support.properties import given, settings

NUMBERS = st.integers(0, 40) | st.integers(0, peers.NUMBER_MAX)
RECORDS = st.builds(pack_record, NUMBERS, NUMBERS, st.binary(max_size=40)) | st.binary(max_size=40)
REQUESTS = st.tuples(st.binary(max_size=16), NUMBERS, NUMBERS, st.binary(max_size=40))
FIELDS = {int: NUMBERS, bytes: st.binary(max_size=40)}


def _message(kind: str) -> st.SearchStrategy[peers.PeerMessage]:
    lists = st.lists(RECORDS if kind == "append" else REQUESTS, max_size=3)
    return st.builds(peers.KINDS[kind], *[FIELDS.get(type_, lists) for type_ in peers.FIELD_TYPES[kind]])


MESSAGES = st.sampled_from(sorted(peers.KINDS)).flatmap(_message)
STEPS = st.lists(
    st.tuples(st.integers(0, 2), st.lists(MESSAGES, min_size=1, max_size=3), st.booleans()),
    min_size=1,
    max_size=8,
)


class ForgedPeerMessageTests(SynchronousTestCase):
    @settings(
        max_examples=25,
        phases=[Phase.generate],
        suppress_health_check=list(HealthCheck),
    )
    @given(STEPS, st.integers(0, 5))
    def test_server_given_forged_peer_messages_keeps_running_or_reports_a_fatal_error(
        self, steps, seed
    ) -> None:
        self.patch(MemoryServer, "log_malformed", lambda server, sender: None)
        cluster = MemoryCluster(seed)
        cluster.form()
        document = cluster.servers[0].core.bootstrap.document
        ids = {member.name: member.id for member in document.members}
        for number, messages, waits in steps:
            server, other = cluster.servers[number], cluster.servers[(number + 1) % 3]
            frame = peers.Frame(
                document.cluster, ids[other.name], ids[server.name], 5, False, 0, b"", messages
            )
            server.input(server.core.from_peer, [peers.encode(frame)])
            cluster.run(0.05 if waits else 0.005)
        cluster.run(1.0)
        for server in cluster.servers:
            self.assertTrue(server.running or server.fatal, server.name)
