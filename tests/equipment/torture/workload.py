"""The workload: writers, history readers, registrars and subscribers, each in a thread that records what it sees."""

import threading
from time import monotonic
from typing import Final

import attrs
import zmq

from bulletin.core.board.model import StreamKind
from bulletin.core.client.streams import Stream
from tests.equipment.linearizability.streams import StoredPost
from tests.equipment.torture import registrar, scheduler
from tests.equipment.torture.cluster import ProcessCluster
from tests.equipment.torture.raw_client import RawClient, Reply
from tests.equipment.torture.reader import HistoryReader
from tests.equipment.torture.recording import Recording
from tests.equipment.torture.registrar import NameOperations, Registrar
from tests.equipment.torture.subscriber import Subscriber
from tests.equipment.torture.workload_client import WorkloadClient
from tests.equipment.torture.writer import Writer

CHANNELS: Final = ("geral", "geral 2", "Notícias")

SETUP_RETRY_SECONDS: Final = 1.0
"""The retry interval for setup requests."""

JOIN_TIMEOUT_SECONDS: Final = 30.0
"""A client thread that does not stop within this time counts as hung."""


class WorkloadError(Exception):
    """The workload could not be set up, or a client hung."""


class Workload:
    """A set of client threads that run against a cluster from :meth:`start` to :meth:`finish`.

    :param writers: the number of writers. Their inboxes are followed and read like channels.
    :param owners: the number of writers with passwords, who also edit and delete posts. Their inboxes are not
        read.
    :param readers: the number of history readers. Every second one retries after a second.
    :param registrars: the number of clients that create and list users and channels.
    :param subscribers: the number of subscribers. Every second one reconnects periodically.
    :param schedules: whether a client schedules posts.
    :param resend_after: the seconds after which every second client retries a request, or None for no
        retries.
    :param timeout: the seconds that clients wait for a reply.
    :param rate: the approximate number of posts per second of each writer.
    """

    def __init__(
        self,
        board: ProcessCluster,
        *,
        writers: int,
        readers: int,
        owners: int = 0,
        registrars: int = 0,
        subscribers: int = 0,
        schedules: bool = False,
        resend_after: float | None = None,
        timeout: float = 5.0,
        rate: float = 1000.0,
    ) -> None:
        self.board = board
        self.context: zmq.Context[zmq.Socket[bytes]] = zmq.Context()
        self.record = Recording()
        self.setup = RawClient(self.context, board.broker_endpoint, SETUP_RETRY_SECONDS)
        users = tuple(f"w{number}" for number in range(writers)) if subscribers else ()
        for channel in CHANNELS:
            self._set_up(registrar.CHANNELS, channel)
        for user in users:
            self._set_up(registrar.USERS, user)
        tokens = {
            name: self._set_up(registrar.USERS, name, senha=name)["ficha"]
            for name in (f"p{number}" for number in range(owners))
        }
        self.streams = tuple(
            Stream(kind, name)
            for kind, names in ((StreamKind.CHANNEL, CHANNELS), (StreamKind.INBOX, users))
            for name in names
        )
        self.clients: list[WorkloadClient] = [
            *(
                Writer(
                    self.record,
                    self._caller(number, resend_after),
                    f"w{number}",
                    users=users,
                    channels=CHANNELS,
                    timeout=timeout,
                    rate=rate,
                )
                for number in range(writers)
            ),
            *(
                Writer(
                    self.record,
                    self._caller(number, resend_after),
                    name,
                    users=users,
                    channels=CHANNELS,
                    timeout=timeout,
                    rate=rate,
                    token=token,
                )
                for number, (name, token) in enumerate(tokens.items())
            ),
            *(
                HistoryReader(self.record, self._caller(number, 1.0), f"r{number}", self.streams, timeout)
                for number in range(readers)
            ),
            *(
                Registrar(self.record, self._caller(number, resend_after), f"n{number}", timeout=timeout)
                for number in range(registrars)
            ),
        ]
        self.scheduler = self._add_scheduler(resend_after, timeout) if schedules else None
        self.subscribers = [
            Subscriber(
                self.record,
                self.context,
                (board.broker_endpoint, board.proxy_endpoint),
                f"f{number}",
                self.streams,
                reconnects=number % 2 == 1,
            )
            for number in range(subscribers)
        ]

    def _add_scheduler(self, resend_after: float | None, timeout: float) -> scheduler.Scheduler:
        login = self._set_up(registrar.USERS, scheduler.USER, senha=scheduler.USER)
        client = scheduler.Scheduler(self.record, self._caller(0, resend_after), login, timeout)
        self._set_up(registrar.CHANNELS, scheduler.CHANNEL, **client.credentials)
        self.clients.append(client)
        return client

    def _set_up(self, operations: NameOperations, name: str, **fields: str) -> Reply:
        invoked = monotonic()
        reply = self.setup.call(operations.register, {operations.field: name, **fields}, 20.0)
        if reply is None or reply["status"] == "erro":
            raise WorkloadError(f"{operations.register} {name} returned {reply}")
        returned = monotonic()
        registration = registrar.registration(name, invoked, returned, reply)
        if (
            returned - invoked >= SETUP_RETRY_SECONDS
        ):  # the retry may have seen the effect of the first attempt
            registration = attrs.evolve(registration, existing=None)
        self.record.names[operations.kind].registrations.append(registration)
        return reply

    def _caller(self, number: int, resend_after: float | None) -> RawClient:
        """Return a new connection for client ``number``. Only even-numbered clients resend unanswered requests."""
        retry_after = resend_after if number % 2 == 0 else None
        return RawClient(self.context, self.board.broker_endpoint, retry_after)

    def start(self) -> None:
        """Start all client threads."""
        for thread in (*self.clients, *self.subscribers):
            thread.start()

    def finish(self) -> None:
        """Stop all clients except the subscribers.

        :raises WorkloadError: a client hangs.
        """
        self.record.stop.set()
        self._join(self.clients)

    def wait_for_subscribers(self, stored: list[StoredPost], timeout: float) -> bool:
        """Wait until the subscribers have received all of these posts, and stop them. Return False on timeout."""
        heads: dict[str, int] = {}
        for post in stored:
            heads[post.stream] = max(heads.get(post.stream, 0), post.seq)
        deadline = monotonic() + timeout
        while monotonic() < deadline and not all(
            subscriber.has_reached(heads) for subscriber in self.subscribers
        ):
            threading.Event().wait(0.05)
        complete = all(subscriber.has_reached(heads) for subscriber in self.subscribers)
        for subscriber in self.subscribers:
            subscriber.stop.set()
        self._join(self.subscribers)
        return complete

    def _join(self, threads: list[WorkloadClient] | list[Subscriber]) -> None:
        for thread in threads:
            thread.join(JOIN_TIMEOUT_SECONDS)
            if thread.is_alive():
                raise WorkloadError(f"the client {thread.name} hangs")

    def close(self) -> None:
        """Stop all threads and close all sockets."""
        self.record.stop.set()
        for subscriber in self.subscribers:
            subscriber.stop.set()
        for thread in (*self.clients, *self.subscribers):
            if thread.is_alive():
                thread.join(JOIN_TIMEOUT_SECONDS)
        self.setup.close()
        self.context.destroy(0)
