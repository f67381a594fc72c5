"""The components that a server shares with its replica and its request router."""

from collections.abc import Callable
from typing import TYPE_CHECKING, Any

import attrs

from bulletin.core.clocks import Instant, LamportClock
from bulletin.core.group_commit import CallLater
from bulletin.core.server.admission.disk_space import DiskSpace
from bulletin.core.server.cluster.addresses import Addresses
from bulletin.core.server.cluster.brokers import Brokers
from bulletin.core.server.config import ServerConfig
from bulletin.core.server.reporting.counters import ServerCounters
from bulletin.core.server.reporting.notices import Notices
from bulletin.core.server.reporting.trace import Trace
from bulletin.core.server.request_steps import Request
from bulletin.core.server.writing.proposals import Proposals
from bulletin.core.server.writing.publisher import Publisher
from bulletin.core.store.interface import Store

if TYPE_CHECKING:
    from random import Random


@attrs.frozen
class ServerContext:
    """The components that last for a server's whole life, whereas its replica is replaced when a snapshot is installed.

    :param member: the id of this server.
    :param clock: returns the current time.
    :param dispatch: calls a function with the given arguments as an input of the server.
    :param schedule_turn: schedules a reactor turn, unless one is already scheduled.
    :param later: calls a function from one of the reactor's timers.
    :param fail: stops the server with a message for the operator.
    :param finished: the requests whose current step has ended, each with the step's result. They resume at the end of the turn.
    :param trace: None unless the server runs with ``--trace``.
    """

    config: ServerConfig
    member: bytes
    store: Store
    rng: Random
    clock: Callable[[], Instant]
    dispatch: Callable[..., None]
    schedule_turn: Callable[[], None]
    later: CallLater
    fail: Callable[[str], None]
    lamport: LamportClock
    notices: Notices
    counters: ServerCounters
    addresses: Addresses
    brokers: Brokers
    publisher: Publisher
    disk: DiskSpace
    proposals: Proposals
    finished: list[tuple[Request, Any]]
    trace: Trace | None = None
