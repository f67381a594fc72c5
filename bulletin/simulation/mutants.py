"""Plant known bugs, one at a time, and print how the simulation found each.  Exit status 1: one was not found.

python -m bulletin.simulation.mutants
python -m bulletin.simulation.mutants --only 6 B22 --seeds 1000 --jobs 2
"""

import argparse
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from types import ModuleType
from typing import Any, Final

import attrs

from bulletin.core.board import state_machine as boards
from bulletin.core.board.dedup import Remembered
from bulletin.core.board.state import Settings
from bulletin.core.client.reader import Reader
from bulletin.core.log.holds import Holds
from bulletin.core.raft import journal as journals
from bulletin.core.raft.journal import Journal
from bulletin.core.raft.leader import Leader
from bulletin.core.raft.node import Node
from bulletin.core.server.reads import Reads
from bulletin.core.server.steps import Read, Request
from bulletin.simulation.campaign import attempt, pool_of
from bulletin.simulation.command_line import Parser, carry_out, interrupts_held_back, whole
from bulletin.simulation.tier import Tier
from bulletin.simulation.tiers import TIERS

SEEDS: Final = 300


@attrs.frozen
class Bug:
    """A known bug: a function that stands in for one of the product.

    :param number: in the table.
    :param name: what is wrong, in words.
    :param owner: the class or module that has the function, and
    :param function: its name.
    :param wrong: is called in its place, with the original function before the arguments.
    """

    number: str
    name: str
    owner: type | ModuleType
    function: str
    wrong: Callable[..., Any]
    tier: str = "log"

    @contextmanager
    def planted(self) -> Iterator[None]:
        """Plant the bug for the duration of the context."""
        original = self.owner.__dict__[self.function]

        def replacement(*arguments: Any, **options: Any) -> Any:
            return self.wrong(original, *arguments, **options)

        setattr(self.owner, self.function, replacement)
        try:
            yield
        finally:
            setattr(self.owner, self.function, original)


# The log


def _vouch_at_once(
    kinds: str, vouch: Callable[..., None], node: Node, receiver: bytes, kind: str, *fields: Any
) -> None:
    if f"{kind} to {'itself' if receiver == node.member else 'others'}" in kinds:
        node.say(receiver, kind, node.term, *fields)
    else:
        vouch(node, receiver, kind, *fields)


def _forget_vote(
    begin: Callable[..., None], node: Node, member: bytes, journal: Journal, *others: Any
) -> None:
    journal.vote = b""
    begin(node, member, journal, *others)


def _vote_again(candidate: Callable[..., None], node: Node, *fields: Any) -> None:
    node.journal.vote = b""
    candidate(node, *fields)


def _compare_by_index(_: object, node: Node, last: int, last_term: int) -> bool:
    journal = node.journal
    return (last, last_term) >= (journal.last, journal.term_of(journal.last))


def _support_counts(support: Callable[..., None], node: Node, sender: bytes) -> None:
    support(node, sender)
    if node.journal.vote == node.member and node.leader is None:
        node._on_vote(sender)


def _commit_by_counting(appended: Callable[..., None], leader: Leader, *fields: Any) -> None:
    appended(leader, *fields)
    matches = sorted((each.match for each in leader._voters), reverse=True)
    leader._node.learn(min(leader._own.match, matches[len(matches) // 2]))


def _drop_tail(append: Callable[..., None], node: Node, sender: bytes, *fields: Any) -> None:
    journal = node.journal
    for record in fields[-1]:
        index, term = journals.check(record)
        if journal.first <= index <= journal.last and journal.term_of(index) == term:
            node.add(record)
    append(node, sender, *fields)


def _commit_unverified(learn: Callable[..., None], node: Node, committed: int) -> None:
    node._stored = node.journal.last
    learn(node, committed)


def _keep_stored(enter: Callable[..., None], node: Node, *fields: Any) -> None:
    stored = node._stored
    enter(node, *fields)
    node._stored = stored


def _without_checksum(_: object, record: bytes) -> tuple[int, int]:
    if len(record) < journals.HEAD_BYTES:
        raise journals.JournalDamaged
    *_, index, term = journals._HEAD.unpack_from(record)
    return index, term


def _forget_roster(note: Callable[..., None], node: Node, *fields: Any) -> None:
    if node._patience:  # else it starts
        note(node, *fields)


def _as_if_proven(function: Callable[..., Any], leader: Leader, *fields: Any) -> Any:
    first, leader._first_of_term = leader._first_of_term, 0
    try:
        return function(leader, *fields)
    finally:
        leader._first_of_term = first


def _keep_roster(_: object, node: Node, record: bytes) -> None:
    index, _term = journals.check(record)
    node.journal.append(record)
    node._note_roster(index, journals.data_in(record))


def _all_vote(configure: Callable[..., None], leader: Leader) -> None:
    configure(leader)
    majority = len(leader._voters) // 2
    leader._voters = sorted([leader._own, *leader.followers.values()], key=lambda each: -each.match)
    leader._voters = leader._voters[: 2 * majority + 1]


def _answer_unconfirmed(asked: Callable[..., None], leader: Leader, *fields: Any) -> None:
    asked(leader, *fields)
    for follower in leader.followers.values():
        follower.round = leader._round


def _question_confirms(asked: Callable[..., None], leader: Leader, sender: bytes, number: int) -> None:
    asked(leader, sender, number)
    if sender in leader.followers:
        leader.followers[sender].round = leader._round


def _count_old_votes(vote: Callable[..., None], node: Node, sender: bytes) -> None:
    node._votes.add(node.member)
    vote(node, sender)


def _no_acknowledged(append: Callable[..., None], node: Node, *fields: Any) -> None:
    *before, _acknowledged, unneeded, records = fields
    append(node, *before, 0, unneeded, records)


def _keep_votes(vote: Callable[..., None], node: Node, sender: bytes) -> None:
    votes = node._votes
    vote(node, sender)
    node._votes = votes


def _no_vote_during_snapshot(candidate: Callable[..., None], node: Node, *fields: Any) -> None:
    if node.source is None:
        candidate(node, *fields)


def _renumber_retries(ask: Callable[..., None], node: Node) -> None:
    node._question += 1
    ask(node)


def _forget_loss(load: Callable[..., bool], journal: Journal) -> bool:
    is_appendable = load(journal)
    journal.has_lost = False
    return is_appendable


def _ignore_leader_hold(append: Callable[..., None], node: Node, *fields: Any) -> None:
    append(node, *fields)
    node.holds.clear()


def _raise_watermark_early(sync: Callable[..., None], journal: Journal) -> None:
    journal._raise_watermark(journal._position())
    sync(journal)


LOG: Final = (
    Bug("1", "a vote leaves before it is synced", Node, "vouch", partial(_vouch_at_once, "vote to others")),
    Bug("2", "a server forgets its vote when it starts", Node, "__init__", _forget_vote),
    Bug("3", "a server votes twice in a term", Node, "_on_candidate", _vote_again),
    Bug("4", "logs are compared by index before term", Node, "_lacks_nothing", _compare_by_index),
    Bug("5", "an answer to a canvass counts as a vote", Node, "_on_support", _support_counts),
    Bug("6", "an entry of an earlier term is committed by counting", Leader, "appended", _commit_by_counting),
    Bug(
        "7",
        "a leader counts its own entry before its sync",
        Node,
        "vouch",
        partial(_vouch_at_once, "appended to itself"),
    ),
    Bug(
        "8",
        "a follower acknowledges before its sync",
        Node,
        "vouch",
        partial(_vouch_at_once, "appended to others"),
    ),
    Bug("9", "a follower drops its tail on every append", Node, "_on_append", _drop_tail),
    Bug(
        "10",
        "a follower commits up to its last entry, whoever that is from",
        Node,
        "learn",
        _commit_unverified,
    ),
    Bug("12", "what was synced in an earlier term counts in the next one", Node, "_enter_term", _keep_stored),
    Bug("13", "a torn record is taken for a whole one", journals, "check", _without_checksum),
    Bug(
        "15", "a server that starts forgets the latest list of servers", Node, "_note_roster", _forget_roster
    ),
    Bug("17", "the list of servers changes before a commit in the own term", Leader, "seat", _as_if_proven),
    Bug("18", "a list of servers counts although it was dropped from the log", Node, "add", _keep_roster),
    Bug("19", "answers of servers without a vote count", Leader, "_configure", _all_vote),
    Bug(
        "20", "a read is answered before a commit in the own term", Leader, "_answer_questions", _as_if_proven
    ),
    Bug("21", "a read is answered by a leader that was deposed", Leader, "asked", _answer_unconfirmed),
    Bug(
        "22",
        "a late question confirms the leader for the questions of others",
        Leader,
        "asked",
        _question_confirms,
    ),
    Bug("23", "votes for an earlier life of a server elect it", Node, "_on_vote", _count_old_votes),
    Bug("24", "a machine restored from an old copy takes part", Node, "_on_append", _no_acknowledged),
    Bug("25", "a server gets a vote that is not there", Leader, "_is_there", lambda *_: True),
    Bug(
        "26", "a hole in synced data is taken for a torn write", Journal, "_raise_watermark", lambda *_: None
    ),
    Bug("27", "a late vote elects a leader that has stepped down", Node, "_on_vote", _keep_votes),
    Bug(
        "28",
        "a server that waits for a snapshot does not vote",
        Node,
        "_on_candidate",
        _no_vote_during_snapshot,
    ),
    Bug("29", "the retry of a read discards the answer under way", Node, "_ask", _renumber_retries),
    Bug("30", "a server that starts forgets that it is an old copy", Journal, "_load", _forget_loss),
    Bug("31", "the watermark is raised before the sync", Journal, "sync", _raise_watermark_early),
    Bug(
        "T1",
        "the log is trimmed before the tables are synced",
        Node,
        "trim",
        lambda trim, node, *_: trim(node, node.journal.last),
    ),
    Bug("T2", "the log is never trimmed", Holds, "limit", lambda *_: 0),
    Bug("T3", "followers trim what an absent server lacks", Node, "_on_append", _ignore_leader_hold),
)

# The board


def _forget_once(find: Callable[..., Any], remembered: Remembered, key: bytes, id_: str) -> Any:
    return None if ":" in id_ else find(remembered, key, id_)


def _do_not_wait(begin: Callable[..., None], reads: Reads, request: Request, read: Read) -> None:
    begin(reads, request, read)
    if reads._waiting:
        reads._waiting[-1].applied = 0


def _deliver_again(
    deliver: Callable[..., None], reader: Reader, stream: Any, progress: Any, post: Any
) -> None:
    deliver(reader, stream, progress, post)
    if post.seq % 5 == 0:
        deliver(reader, stream, progress, post)


def _without_settings(begin: Callable[..., None], settings: Settings, _settled: object, rows: Any) -> None:
    begin(settings, (), rows)


BOARD: Final = (
    Bug("B2", "a request that is repeated takes effect again", Remembered, "find", _forget_once, "board"),
    Bug("B11", "a reader tells some posts twice", Reader, "_deliver", _deliver_again, "board"),
    Bug(
        "B13",
        "everybody may edit and delete the posts of others",
        boards,
        "may_amend",
        lambda *_, **__: True,
        "board",
    ),
    Bug(
        "B22",
        "a read does not wait for what was acknowledged before it",
        Reads,
        "begin",
        _do_not_wait,
        "board",
    ),
    Bug("B23", "a server that starts forgets all settings", Settings, "__init__", _without_settings, "board"),
)

BUGS: Final = {bug.number: bug for bug in (*LOG, *BOARD)}


def seeds_until_found(seeds: int, number: str) -> tuple[int, str | None]:
    """How many seeds were run with a bug, and the promise that the last of them broke."""
    bug = BUGS[number]
    tier: Tier = TIERS[bug.tier]
    with bug.planted():
        for seed in range(seeds):
            failure = attempt(tier, seed, tier.draw(seed)).failure
            if failure is not None:
                return seed + 1, failure.name
    return seeds, None


def _arguments(words: list[str] | None) -> argparse.Namespace:
    parser = Parser("python -m bulletin.simulation.mutants", __doc__)
    parser.add_argument(
        "--only", nargs="+", metavar="NUMBER", help="only these, by their numbers in the table"
    )
    parser.add_argument(
        "--seeds", type=whole(1), default=SEEDS, help=f"seeds in which each must be found ({SEEDS})"
    )
    parser.add_argument("--jobs", type=whole(1), default=1, help="number of processes (1)")
    arguments = parser.parse_args(words)
    unknown = [number for number in arguments.only or () if number not in BUGS]
    if unknown:
        parser.error(f"unknown bug: {unknown[0]}. Known bugs: {', '.join(BUGS)}")
    return arguments


def _found(numbers: list[str], seeds: int, jobs: int) -> Iterator[tuple[int, str | None]]:
    if jobs == 1:
        yield from map(partial(seeds_until_found, seeds), numbers)
        return
    with pool_of(jobs) as pool:
        with interrupts_held_back():
            found = pool.map(partial(seeds_until_found, seeds), numbers)
        yield from found


def main(words: list[str] | None = None) -> int:
    """Run the command; its exit status: 0 all were found, 1 one was not, 2 a mistake on the command line."""
    arguments = _arguments(words)
    if not __debug__:
        print("The simulation checks by assertions. Run Python without -O.", file=sys.stderr)
        return 2
    numbers = arguments.only or list(BUGS)
    survivors = []
    print("| number | bug | found by | seeds |\n|---|---|---|---|")
    for number, (seeds, broken) in zip(
        numbers, _found(numbers, arguments.seeds, arguments.jobs), strict=True
    ):
        if broken is None:
            survivors.append(number)
        print(f"| {number} | {BUGS[number].name} | {broken or '**nothing**'} | {seeds} |", flush=True)
    found = len(numbers) - len(survivors)
    print(f"{found} of {len(numbers)} were found" + (f"; not {', '.join(survivors)}" if survivors else ""))
    return 1 if survivors else 0


if __name__ == "__main__":
    sys.exit(carry_out(main))
