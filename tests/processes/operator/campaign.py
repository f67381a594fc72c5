"""Runs rounds of actions and faults, and says when each action can be taken.

An action is called with the site, its target (a machine or a board) and a random generator. Each step has a
generator of its own, so an outcome that depends on timing doesn't shift the choices of later steps.
"""

from collections import Counter
from random import Random

from tests.processes.operator import (
    backups,
    copies,
    diagnosis,
    faults,
    membership,
    refusals,
    small_disk,
    strays,
    tolerance,
    wrong_date,
)
from tests.processes.operator.ledger import require
from tests.processes.operator.recovery import check_posts, recover
from tests.processes.operator.writers import CHANNEL, USER

BOARDS_MAX = 2
"""How many boards are kept for the next round."""

MEMBERS_MAX = 4


class State:
    """The facts about a machine and its board on which an action's precondition can depend."""

    def __init__(self, site, host):
        board = host.board
        self.size, self.spares = len(site.members(board)), len(site.spares)
        self.running = host.is_running and "--secret" not in host.start_options
        self.any_running = any(each.is_running for each in site.members(board))
        self.settled = site.is_settled(board)
        self.calm = self.settled and site.is_whole(board)
        self.dispensable = self.settled and site.is_dispensable(host)
        self.was_first = host.early_snapshot is not None
        self.backed_up = site.notes[board].backed_up is not None


def on_board(action):
    return lambda site, host, rng: action(site, host.board, rng)


ACTIONS = {
    "backup": (backups.back_up, lambda it: it.running),
    "backup-cut-off": (backups.back_up_cut_off, lambda it: it.calm and it.dispensable),
    "backup-no-room": (small_disk.back_up_without_room, lambda it: it.calm),
    "restore": (on_board(backups.restore), lambda it: it.backed_up and it.spares),
    "restore-in-place": (backups.restore_in_place, lambda it: it.backed_up and it.dispensable),
    "rescue": (backups.rescue, lambda it: it.settled),
    "rescue-minority": (backups.rescue, lambda it: it.dispensable),
    "rescue-copy": (backups.rescue_copy, lambda it: it.settled and it.spares),
    "join-copy": (copies.join_copy, lambda it: it.calm and it.spares),
    "start-copy": (copies.start_copy, lambda it: it.calm and it.spares),
    "move": (copies.move, lambda it: it.calm and it.spares and it.size > 1),
    "roll-back": (copies.roll_back, lambda it: it.calm and (it.size == 1 or it.dispensable)),
    "roll-back-first": (strays.roll_back_first, lambda it: it.calm and it.dispensable and it.was_first),
    "reinstall": (strays.reinstall, lambda it: it.calm and it.dispensable),
    "wrong-date": (on_board(wrong_date.post_under_wrong_date), lambda it: it.calm),
    "doctor": (diagnosis.lose_and_ask, lambda it: it.calm and it.size > 1),
    "join": (membership.join, lambda it: it.running and it.spares and it.size < MEMBERS_MAX),
    "join-two": (on_board(membership.join_two), lambda it: it.calm and it.spares > 1 and it.size < 3),
    "remove": (membership.remove, lambda it: it.settled and it.any_running and it.size > 1),
    "destroy": (membership.destroy, lambda it: it.dispensable),
    "new-address": (membership.new_address, lambda it: it.calm),
    "new-addresses": (on_board(membership.new_addresses), lambda it: it.calm and it.size > 1),
    "mistake": (refusals.mistake, lambda it: it.calm),
    "tolerance": (tolerance.try_tolerance, lambda it: it.running),
}
"""Each action's function, and its precondition."""

RECOVER = "recover"
"""Ends a round in a list of actions."""


class Campaign:
    def __init__(self, site, seed):
        self.site, self.seed = site, seed
        self.counts = Counter()
        self._repeats = Counter()
        """How often each action was taken, on a board's only machine and on one of several."""
        self._steps = 0

    def _next_generator(self):
        self._steps += 1
        return Random(f"{self.seed} {self._steps}")

    def begin(self):
        host, servers = self.site.hosts[0], self._next_generator().choice(("1", "3"))
        host.must_start("--open", "--servers", servers)
        host.wait_until_it_says("All roles are ready")
        host.must("policy", "open")
        host.get("/api/login", {"user": USER})
        host.get("/api/channel", {"user": USER, "channel": CHANNEL})
        self.site.found_board(host, {})
        self.site.wait_for_posts([host])

    def _targets(self, name):
        hosts = (host for board in self.site.boards for host in self.site.members(board))
        return [host for host in hosts if ACTIONS[name][1](State(self.site, host))]

    def _act(self, name, host, rng):
        self.site.say(f"== {name}: {host} of {host.board}")
        self.counts[name] += 1
        self._repeats[name, self._is_alone(host)] += 1
        ACTIONS[name][0](self.site, host, rng)

    def _is_alone(self, host):
        return len(self.site.members(host.board)) == 1

    def _act_at_random(self):
        """Take one of the possible actions that were taken least often. Boards of several machines come first."""

        def rank(choice):
            name, is_alone = choice[0], self._is_alone(choice[1])
            return self._repeats[name, is_alone] * (1 + is_alone), is_alone

        rng = self._next_generator()
        if possible := [(name, host) for name in ACTIONS for host in self._targets(name)]:
            self._act(*min(rng.sample(possible, len(possible)), key=rank), rng)

    def _end_round(self):
        site, rng = self.site, self._next_generator()
        recover(site, rng)
        boards = rng.sample(site.boards, len(site.boards))
        boards.sort(key=lambda board: -len(site.members(board)))
        check_posts(site, discard=boards[1 if len(site.spares) < 2 else BOARDS_MAX :])
        self.counts["rounds"] += 1

    def _grow(self):
        """Most actions need a board of three machines, so make one if there is none."""
        site = self.site
        largest = max(site.boards, key=lambda board: len(site.members(board)))
        missing, rng = 3 - len(site.members(largest)), self._next_generator()
        if missing > 0:
            site.say(f"== {largest} grows")
            for _ in range(missing):
                membership.join(site, rng.choice(site.members(largest)), rng)
            self._end_round()

    def run_for(self, seconds):
        while self.site.elapsed() < seconds:
            rng = self._next_generator()
            if rng.random() < 0.8:
                self._grow()
            for _ in range(rng.randint(3, 5)):
                for _ in range(rng.choice((0, 0, 0, 1, 2))):
                    faults.inject(self.site, self._next_generator())
                self._act_at_random()
            self._end_round()

    def run_actions(self, names):
        """Take these actions in order, without other faults."""
        for name in (*names, RECOVER):
            if name == RECOVER:
                self._end_round()
            else:
                require(self._targets(name), f"no machine is in a state for {name}; put {RECOVER} before it")
                rng = self._next_generator()
                self._act(name, rng.choice(self._targets(name)), rng)
