"""Checks that a degraded cluster replies in time and with the right error code."""

from time import monotonic
from types import TracebackType
from typing import Final, Self

import zmq

from tests.equipment.torture.faults.base import FaultContext
from tests.equipment.torture.raw_client import RawClient, Reply
from tests.equipment.torture.recording import REPLY_DEADLINE_SECONDS, UNANSWERED, LateCall
from tests.equipment.torture.workload import CHANNELS

REPLY_TIMEOUT_SECONDS: Final = 8.0
"""How long to wait for a reply.

Whether a slow reply is a violation is decided at the end of the test run, when it is known whether the test
machine itself stalled at that time.
"""

NO_QUORUM_CODES: Final = {"sem_lider", "sem_servidores", "tempo_esgotado", UNANSWERED}
"""The error codes that are acceptable for a write while the cluster has no quorum.

`UNANSWERED` is included because a missing reply is already covered by the check for late replies.
"""


class Probe:
    """A client that sends requests during a fault and checks the replies. Use it as a context manager.

    :param context: where violations and late replies are recorded.
    """

    def __init__(self, context: FaultContext) -> None:
        self._context = context
        self._zmq_context: zmq.Context[zmq.Socket[bytes]] = zmq.Context()
        self._caller = RawClient(self._zmq_context, context.board.broker_endpoint, None)

    def write(self) -> str:
        """Send a write that would change nothing. Return its error code, or an empty string on success."""
        reply = self._call("cadastrar canal", {"canal": CHANNELS[0]})
        return UNANSWERED if reply is None else str(reply.get("erro", ""))

    def read(self) -> None:
        """Check a local read, which every running server must answer."""
        reply = self._call("listar historico", {"canal": CHANNELS[0], "leitura": "local"})
        if reply is not None and reply["status"] != "sucesso":
            self._context.violations.append(f"a local read was refused: {reply}")

    def _call(self, operation: str, fields: Reply) -> Reply | None:
        started = monotonic()
        reply = self._caller.call(operation, fields, REPLY_TIMEOUT_SECONDS)
        ended = monotonic()
        if ended - started > REPLY_DEADLINE_SECONDS:
            code = UNANSWERED if reply is None else reply.get("erro") or reply["status"]
            self._context.late.append(
                LateCall(f"a probe, {operation!r},", started, ended, code, repeats=False)
            )
        return reply

    def __enter__(self) -> Self:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self._caller.close()
        self._zmq_context.destroy(0)
