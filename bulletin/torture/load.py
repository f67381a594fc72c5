"""The load on a board: writers, readers of the history, registrars and followers, each in a thread that records what it sees."""

import threading
from time import monotonic
from typing import Final

import attrs
import zmq

from bulletin.core.board.outcome import StreamKind
from bulletin.core.client.streams import Stream
from bulletin.linearizability.streams import Stored
from bulletin.torture import registrar
from bulletin.torture.calls import Caller, Reply
from bulletin.torture.client import Client
from bulletin.torture.cluster import Board
from bulletin.torture.follower import Follower
from bulletin.torture.reader import HistoryReader
from bulletin.torture.record import Record
from bulletin.torture.registrar import Registrar, Words
from bulletin.torture.writer import Writer

CHANNELS: Final = ("geral", "noticias", "avisos")

SET_UP_AGAIN: Final = 1.0
"""Requests of the set-up are repeated after this many seconds."""

JOIN_SECONDS: Final = 30.0
"""A client that does not end within this time hangs."""


class LoadError(Exception):
    """The load could not be put on the board."""


class Load:
    """Clients on a board, from :meth:`start` to :meth:`finish`.

    :param writers: how many; their inboxes are followed and read as the channels are.
    :param owners: writers with passwords, who also edit and delete their posts; nobody else reads their inboxes.
    :param readers: of the history; every second one repeats requests after a second, the others never do.
    :param registrars: of users and channels.
    :param followers: of publications, with the shipped reader; every second one comes and goes.
    :param resend_after: seconds after which every second client repeats a request without an answer; None: no client does.
    :param patience: seconds that clients wait for an answer.
    :param rate: approximate number of posts a second of each writer.
    """

    def __init__(
        self,
        board: Board,
        *,
        writers: int,
        readers: int,
        owners: int = 0,
        registrars: int = 0,
        followers: int = 0,
        resend_after: float | None = None,
        patience: float = 5.0,
        rate: float = 1000.0,
    ) -> None:
        self.board = board
        self.context: zmq.Context[zmq.Socket[bytes]] = zmq.Context()
        self.record = Record()
        self.setup = Caller(self.context, board.broker_endpoint, SET_UP_AGAIN)
        users = tuple(f"w{number}" for number in range(writers)) if followers else ()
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
        self.clients: list[Client] = [
            *(
                Writer(
                    self.record,
                    self._caller(number, resend_after),
                    f"w{number}",
                    users=users,
                    channels=CHANNELS,
                    patience=patience,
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
                    patience=patience,
                    rate=rate,
                    token=token,
                )
                for number, (name, token) in enumerate(tokens.items())
            ),
            *(
                HistoryReader(self.record, self._caller(number, 1.0), f"r{number}", self.streams, patience)
                for number in range(readers)
            ),
            *(
                Registrar(self.record, self._caller(number, resend_after), f"n{number}", patience=patience)
                for number in range(registrars)
            ),
        ]
        self.followers = [
            Follower(
                self.record,
                self.context,
                (board.broker_endpoint, board.proxy_endpoint),
                f"f{number}",
                self.streams,
                restless=number % 2 == 1,
            )
            for number in range(followers)
        ]

    def _set_up(self, words: Words, name: str, **fields: str) -> Reply:
        invoked = monotonic()
        reply = self.setup.call(words.register, {words.field: name, **fields}, 20.0)
        if reply is None or reply["status"] == "erro":
            raise LoadError(f"{words.register} {name} came to {reply}")
        returned = monotonic()
        made = registrar.registration(name, invoked, returned, reply)
        if returned - invoked >= SET_UP_AGAIN:  # the second attempt may have found what the first one did
            made = attrs.evolve(made, existing=None)
        self.record.names[words.kind].registrations.append(made)
        return reply

    def _caller(self, number: int, resend_after: float | None) -> Caller:
        """Every second caller repeats requests."""
        again = resend_after if number % 2 == 0 else None
        return Caller(self.context, self.board.broker_endpoint, again)

    def start(self) -> None:
        """Begin."""
        for thread in (*self.clients, *self.followers):
            thread.start()

    def finish(self) -> None:
        """End all clients except for the followers.

        :raises LoadError: one of them hangs.
        """
        self.record.stop.set()
        self._join(self.clients)

    def follow_to(self, stored: list[Stored], patience: float) -> bool:
        """Wait until the followers were shown all of these posts, and end them.  Returns False if that took too long."""
        heads: dict[str, int] = {}
        for post in stored:
            heads[post.stream] = max(heads.get(post.stream, 0), post.seq)
        end = monotonic() + patience
        while monotonic() < end and not all(follower.is_at(heads) for follower in self.followers):
            threading.Event().wait(0.05)
        complete = all(follower.is_at(heads) for follower in self.followers)
        for follower in self.followers:
            follower.stop.set()
        self._join(self.followers)
        return complete

    def _join(self, threads: "list[Client] | list[Follower]") -> None:
        for thread in threads:
            thread.join(JOIN_SECONDS)
            if thread.is_alive():
                raise LoadError(f"the client {thread.name} hangs")

    def close(self) -> None:
        """Close all sockets."""
        self.record.stop.set()
        for follower in self.followers:
            follower.stop.set()
        for thread in (*self.clients, *self.followers):
            if thread.is_alive():
                thread.join(JOIN_SECONDS)
        self.setup.close()
        self.context.destroy(0)
