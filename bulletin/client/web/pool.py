"""Carries a `Caller`'s requests over HTTP. Retries, failover and timeouts remain the caller's."""

import json
from collections.abc import Callable, Sequence
from queue import SimpleQueue
from threading import Thread
from typing import TYPE_CHECKING, Any, Final
from urllib.parse import urlencode

import msgpack

from bulletin.client.web.session import (
    CONNECTIONS_MAX,
    ERRORS_AFTER_SENDING,
    NETWORK_ERRORS,
    NO_ANSWER,
    WebSession,
)
from bulletin.core.client.caller import Caller
from bulletin.core.codec import pack, pack_json
from bulletin.core.levels import FIRST_LEVEL
from bulletin.core.limits import MIB
from bulletin.core.wire.english import NAMES_HEADER, WIRE_NAMES
from bulletin.core.wire.envelope import Dialect
from bulletin.core.wire.operations import OPERATIONS_BY_NAME, ReadLevel
from bulletin.core.wire.people_requests import ShowAbout
from bulletin.core.wire.replies import ERROR, SUCCESS, SUCCESS_SHORT
from bulletin.i18n import UserError
from bulletin.runtime.escape import escape_controls

if TYPE_CHECKING:
    from bulletin.runtime.service import Role

RESPONSE_BYTES_MAX: Final = 32 * MIB

_UNKNOWN_HOST_STATUS: Final = 421


class WebPool:
    """Stands in for a `BrokerPool`, with one URL for each broker.

    :param linked: called with an address's number when it starts or stops to answer.
    """

    has_wrong_key: Final = False

    def __init__(
        self, role: "Role", caller: Caller, addresses: Sequence[str], linked: Callable[[int, bool], object]
    ) -> None:
        self._role, self._caller, self._linked = role, caller, linked
        self._sessions: Final = [WebSession(address) for address in addresses]
        self._queues: Final[list[SimpleQueue[dict[str, Any] | None]]] = [SimpleQueue() for _ in addresses]
        self._in_flight: Final[list[set[str]]] = [set() for _ in addresses]
        self._workers: Final = [0] * len(addresses)
        self._answers: Final[dict[int, bool]] = {}
        self._has_sent = False
        self.problem = self._silence = UserError(NO_ANSWER, address=", ".join(addresses))
        """The likely reason for a timeout."""

    @property
    def is_connected(self) -> bool:
        return any(self._answers.values())

    @property
    def has_sent(self) -> bool:
        """Whether any request may have reached the board."""
        return self._has_sent or any(self._in_flight)

    def tick(self) -> None:
        """During an outage, keep one request going, because there is no connection to report its end."""
        if self._answers and not self.is_connected and not self._caller:
            self._caller.call(ShowAbout(ReadLevel.LOCAL), lambda _: None)

    def send(self, number: int, body: bytes) -> None:
        envelope, in_flight = msgpack.unpackb(body), self._in_flight[number]
        if (id_ := envelope["dados"]["id"]) in in_flight:
            return  # TCP retransmits, and the web role retries
        in_flight.add(id_)
        self._queues[number].put(envelope)
        if self._workers[number] < min(len(in_flight), CONNECTIONS_MAX):
            self._workers[number] += 1
            Thread(target=self._work, args=(number,), name="bulletin-http", daemon=True).start()

    def close(self) -> None:
        for queue, workers, session in zip(self._queues, self._workers, self._sessions, strict=True):
            for _ in range(workers):
                queue.put(None)
            session.close()

    def _work(self, number: int) -> None:
        session = self._sessions[number]
        for envelope in iter(self._queues[number].get, None):
            id_, outcome = envelope["dados"]["id"], None
            if self._caller.is_pending(id_):  # it may have timed out in the queue
                try:
                    outcome = _exchange(session, envelope["opcao"], envelope["dados"])
                    self._has_sent = True
                except NETWORK_ERRORS as error:
                    outcome = session.explain_error(error)
                    self._has_sent |= isinstance(error, ERRORS_AFTER_SENDING)
            self._role.reactor.callFromThread(self._finish, number, id_, outcome)

    def _finish(self, number: int, id_: str, outcome: bytes | UserError | None) -> None:
        self._in_flight[number].discard(id_)
        if outcome is None or self._caller.closed:
            return
        answers = isinstance(outcome, bytes)
        self.problem = outcome if isinstance(outcome, UserError) else self._silence
        if self._answers.get(number) != answers:
            self._answers[number] = answers
            self._linked(number, answers)
        if isinstance(outcome, bytes):
            self._caller.receive(number, [outcome])


def _exchange(session: WebSession, operation: str, fields: dict[str, Any]) -> bytes | UserError:
    """Send a request, and return its reply as a broker would send it, or else why there is none."""
    path = name = OPERATIONS_BY_NAME[operation].name_in(Dialect.SERVICE)
    token = fields.pop("ficha", None)
    fields.pop("binario", None)  # JSON has no bytes
    if isinstance(fields.get("dados"), bytes):
        body, media_type = fields.pop("dados"), "application/octet-stream"
        path += "?" + urlencode({key: fields[key] for key in fields.keys() - {"clock", "timestamp"}})
    else:
        body, media_type = pack_json(fields), "application/json"
    response = session.request(path, token, {"Content-Type": media_type, NAMES_HEADER: WIRE_NAMES}, body)
    try:
        reply = json.loads(response.read(RESPONSE_BYTES_MAX))
        if not isinstance(reply, dict) or reply.get("status") not in (SUCCESS, SUCCESS_SHORT, ERROR):
            return session.explain_response(response)
        if response.status == _UNKNOWN_HOST_STATUS:
            advice = escape_controls(str(reply.get("description")))
            return UserError(advice)
        is_unrouted = response.status == 404 and "id" not in reply
        if is_unrouted and OPERATIONS_BY_NAME[operation].first_level == FIRST_LEVEL:
            return session.explain_response(response)  # the URL has a wrong path
        return pack({"service": name, "data": reply | {"id": fields["id"]}})
    except (ValueError, OverflowError, RecursionError):
        return session.explain_response(response)
