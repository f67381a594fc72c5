"""Examples of the reference's requests and replies."""

from bulletin.core.clocks import RoundResult, SyncState
from bulletin.core.wire.envelope import Dialect, Encoding
from bulletin.core.wire.reference import (
    Adjustment,
    ClockReply,
    ClockRequest,
    ClockRow,
    ClocksReply,
    ClocksRequest,
    HeartbeatReply,
    HeartbeatRequest,
    ListedServer,
    ListReply,
    ListRequest,
    LogState,
    MemberRow,
    MembersReply,
    MembersRequest,
    Probe,
    ProbeAnswer,
    RankReply,
    RankRequest,
    ReferenceMessage,
    RoundReply,
    RoundRequest,
    ServerHealth,
)

MEMBER = bytes(range(16))
CLUSTER = bytes(range(16, 32))

REQUESTS = [
    RankRequest("server1", "tcp://127.0.0.1:5561", MEMBER, b"document", 3),
    RankRequest("servidor é", "", None, None, None),
    ListRequest(),
    HeartbeatRequest("server1", MEMBER, CLUSTER),
    HeartbeatRequest("server1", None, None),
    HeartbeatRequest("server1", MEMBER, CLUSTER, LogState(3, 120, 119, "server2")),
    HeartbeatRequest("server1", MEMBER, CLUSTER, LogState(3, 120, 119)),
    HeartbeatRequest("server1", MEMBER, CLUSTER, None, ServerHealth("0.2", "The disk is full.", 0, 2**40)),
    MembersRequest(),
    ClockRequest(),
    ProbeAnswer("server1", 2**50, 64, 1.7e9, 0.001, -0.25, -200.0, SyncState.IN_STEP),
    ProbeAnswer("server1", 0, 1, 1.7e9, None, 0.0, 0.0, SyncState.NEVER),
    RoundRequest("server1"),
    ClocksRequest(),
]
REPLIES = [
    RankReply(7, None),
    RankReply(1, b"document"),
    ListReply(()),
    ListReply((ListedServer("a", 1, "tcp://127.0.0.1:1"), ListedServer("b", 2, ""))),
    HeartbeatReply(known=True, document=None),
    HeartbeatReply(known=False, document=b"\x00"),
    HeartbeatReply(True, None, (ListedServer("a", 1, "tcp://10.0.0.1:1", MEMBER),)),
    HeartbeatReply(True, None, (ListedServer("a", 1, "tcp://10.0.0.1:1", MEMBER, alive=False),)),
    ClockReply(1.5),
    Probe(2**50, 1),
    Adjustment(1.7e9 + 0.25, -3600.0, 0.0005, 2**48),
    MembersReply(()),
    MembersReply((MemberRow("a", 1, True, 0.25, 9, LogState(3, 120, 119, "a")), MemberRow("b", 2, False))),
    MembersReply((MemberRow("a", 1, True, 0.25, 9, condition=ServerHealth("0.2"), votes=False),)),
    RoundReply(known=True),
    RoundReply(known=False),
    ClocksReply(1.7e9, 0, ()),
    ClocksReply(
        1.7e9,
        12,
        (
            ClockRow("reference", 0, 0.0, 0.0, 0.0, 0.0, state=SyncState.IN_STEP),
            ClockRow(
                "a", 1, 0.001, 0.0002, 0.003, -0.01, 31.5, 0.0004, 1.2, SyncState.FREE, RoundResult.SLOW
            ),
            ClockRow("b", 2),
        ),
    ),
]
COMBINATIONS = [(dialect, encoding) for dialect in Dialect for encoding in Encoding]


def reference_message(body, dialect=Dialect.SERVICE, encoding=Encoding.MSGPACK, nonce=3, name=""):
    return ReferenceMessage(body, dialect, 12, 1.25, nonce, encoding, name)
