"""Checks that a degraded cluster replies in time and with the right error code."""

from time import monotonic
from types import TracebackType
from typing import Final, Self

import zmq

from bulletin.torture.faults.base import FaultContext
from bulletin.torture.raw_client import RawClient, Reply
from bulletin.torture.recording import REPLY_DEADLINE_SECONDS, UNANSWERED, LateCall
from bulletin.torture.workload import CHANNELS

REPLY_TIMEOUT_SECONDS: Final = 8.0
"""How long to wait for a reply. Late replies are judged at the end, when machine stalls are known."""

NO_QUORUM_CODES: Final = {"sem_lider", "sem_servidores", "tempo_esgotado", UNANSWERED}
"""The acceptable results of a write without a quorum. A missing reply is judged separately, as a late one."""


class Probe:
    """A client, used as a context manager, that checks the replies of a degraded cluster.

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
