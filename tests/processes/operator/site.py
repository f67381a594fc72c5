"""The campaign's machines, the boards that run on them, and their clients."""

import time
from collections import Counter
from contextlib import ExitStack, contextmanager
from itertools import count

import attrs

from tests.equipment.torture.network import NamespaceNetwork
from tests.equipment.torture.waiting import until
from tests.processes.machines import TIMEOUT_SECONDS
from tests.processes.operator.host import Host
from tests.processes.operator.ledger import Ledger, Violation
from tests.processes.operator.writers import LibraryWriter, PageWriter

MACHINES = 6


@attrs.define
class Notes:
    """What the operator knows about a board.

    :param votes: the number of votes of each machine, or None if they may have changed in this round.
    :param to_remove: the addresses for which ``remove-machine`` is still to be run.
    :param rivals: the machines that left for a board that was rescued from this one.
    :param stale: the machines that were rolled back.
    :param backed_up: the posts that its directory of backups must have, or None if it has no good backup.
    """

    votes: dict[Host, int] | None = None
    to_remove: list[str] = attrs.Factory(list)
    rivals: list[Host] = attrs.Factory(list)
    stale: list[Host] = attrs.Factory(list)
    backed_up: dict[str, int] | None = None


class Site:
    """:param program: the command line that stands for ``bulletin``."""

    def __init__(self, directory, program):
        self.directory = directory
        self._began = time.monotonic()
        self.network = NamespaceNetwork()
        self.ledger = Ledger()
        self.notes = {}
        self.hosts = [Host(self, f"m{number}", program) for number in range(1, MACHINES + 1)]
        self.bench = Host(self, "bench", program)
        """A machine without clients, on which backups are restored to see what they contain."""
        self.pages = {host: PageWriter(self.ledger, host) for host in self.hosts}
        self._client_numbers = count(1)

    def elapsed(self):
        return time.monotonic() - self._began

    def say(self, text):
        print(f"{self.elapsed():6.1f}  {text}", flush=True)

    # Who is where

    @property
    def boards(self):
        return [board for board in self.ledger.boards if board.is_alive]

    @property
    def spares(self):
        return [host for host in self.hosts if host.board is None]

    def members(self, board):
        return [host for host in self.hosts if host.board is board and not host.is_retired]

    def is_whole(self, board):
        """Return whether nothing keeps any machine of a board from working."""
        notes = self.notes[board]
        is_intact = not notes.to_remove and not notes.stale
        return is_intact and all(host.is_running and not host.is_cut for host in self.members(board))

    def is_settled(self, board):
        return self.notes[board].votes is not None

    def is_dispensable(self, host):
        """Return whether the other machines of a settled board have a quorum."""
        votes = self.notes[host.board].votes
        return 2 * votes[host] < sum(votes.values())

    def count_votes(self, board):
        members = self.members(board)
        votes = Counter(address for _, address in members[0].voters())
        if len(members) == 1:  # its servers may know each other by the loopback address
            votes = Counter({members[0].address: votes.total()})
        self.notes[board].votes = {host: votes[host.address] for host in members}

    # Changes

    def found_board(self, host, inherited):
        """Record that a stopped machine holds a new board."""
        board = self.ledger.new_board(time.monotonic(), inherited)
        self.notes[board] = Notes(votes={host: 1})
        self.assign(host, board)
        return board

    def assign(self, host, board):
        self.say(f"{host} ({host.address}) now belongs to {board}")
        host.board, host.early_snapshot = board, None
        if host.client is None:
            self.replace_client(host)

    def replace_client(self, host):
        """Start a client that is told this machine's address. Every other one is also told a second machine's."""
        if host.client is not None:
            host.client.stop()
        number, others = (
            next(self._client_numbers),
            [each for each in self.members(host.board) if each is not host],
        )
        name, told = f"client{number}-{host}", [host, *others[: number % 2]]
        host.client = LibraryWriter(name, self.ledger, told, self.directory / name)
        self.say(f"{name} is told the address of {' and '.join(map(str, told))}")

    def release(self, *hosts):
        """Make machines spare ones. The clients that know them go too: they may rightly meet an earlier board there."""
        for host in hosts:
            if host.client is not None:
                host.client.stop()
            host.client = None
            host.erase()
            self.set_cut(host, is_cut=False)
            host.reset()
        for other in self.hosts:
            if other.client is not None and not {*hosts}.isdisjoint(other.client.told):
                self.replace_client(other)

    def end(self, board, heir=None):
        self.say(f"{board} has ended")
        board.ended, board.heir = time.monotonic(), heir

    def set_cut(self, host, *, is_cut):
        """Silently drop the packets between a machine and the others, or stop that. Clients still reach it."""
        if host.is_cut != is_cut:
            self.say(f"{host} is {'cut off' if is_cut else 'reconnected'}")
            links = [(host.name, other.name) for other in self.hosts if other is not host]
            (self.network.cut if is_cut else self.network.heal)([*links, *(link[::-1] for link in links)])
            host.is_cut = is_cut

    # Clients

    def wait_for_posts(self, hosts, quantifier=all):
        """Wait until new posts are acknowledged through the pages of all of these machines, or of any."""
        now = time.monotonic()

        def has_posted(host):
            if quantifier is all and not host.is_running:
                raise Violation(f"{host} has stopped by itself: {host.terminal[-300:]}")
            return self.pages[host].has_posted_since(now)

        until(
            lambda: quantifier(map(has_posted, hosts)),
            lambda: f"posts through {', '.join(str(host) for host in hosts if not has_posted(host))}",
            TIMEOUT_SECONDS,
        )

    @contextmanager
    def writers_paused(self):
        with ExitStack() as stack:
            for writer in (*self.pages.values(), *(host.client for host in self.hosts if host.client)):
                stack.enter_context(writer.paused())
            yield

    def check_histories(self, board):
        for host in self.members(board):
            self.ledger.check_history(board, host.read(), host)
