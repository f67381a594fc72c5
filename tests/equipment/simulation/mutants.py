"""Plant known bugs one at a time, and print which check finds each. Exit with status 1 if one survives.

python -m tests.equipment.simulation.mutants
python -m tests.equipment.simulation.mutants --only 6 B22 --seeds 1000 --jobs 2
"""

import argparse
import sys
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from functools import partial
from types import ModuleType
from typing import Any, Final

import attrs

from bulletin.core.board.access import permissions
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.commands import AuthMethod, Command, Findings
from bulletin.core.board.dedup import DedupWindow
from bulletin.core.board.handlers import joining, posts, scheduling
from bulletin.core.board.model import Post
from bulletin.core.board.retries import Retries
from bulletin.core.board.settings import OWNER, VOTE
from bulletin.core.board.settings_store import SettingsStore
from bulletin.core.board.subjects.groups import Groups
from bulletin.core.client.reader import Reader
from bulletin.core.log.compaction_holds import Holds
from bulletin.core.log.messages import AppendAccepted, AppendEntries, LogMessage, VoteGranted
from bulletin.core.raft import write_ahead_log
from bulletin.core.raft.election import Elector
from bulletin.core.raft.leader import Leader
from bulletin.core.raft.node import Node
from bulletin.core.raft.state import RaftState
from bulletin.core.raft.write_ahead_log import WriteAheadLog
from bulletin.core.server.blobs import uploads
from bulletin.core.server.blobs.collector import Collector
from bulletin.core.server.blobs.local import LocalBlobs
from bulletin.core.server.cluster.blob_census import Census
from bulletin.core.server.feed.audience import Audience, Listeners
from bulletin.core.server.reading.reads import Reads
from bulletin.core.server.request_steps import Read, Request
from bulletin.core.server.writing import post_inspection
from tests.equipment.simulation.campaign import process_pool, run_seed
from tests.equipment.simulation.cli_support import Parser, integer, run_main, sigint_blocked
from tests.equipment.simulation.tiers import TIERS, Tier

DEFAULT_SEEDS: Final = 600


@attrs.frozen
class Bug:
    """A known bug, planted by replacing one production function.

    :param number: the identifier shown in the table and accepted by ``--only``.
    :param name: a description of the bug.
    :param owner: the class or module that defines the function.
    :param function: the name of the function.
    :param mutation: the replacement. It receives the original function, followed by the arguments.
    """

    number: str
    name: str
    owner: type | ModuleType
    function: str
    mutation: Callable[..., Any]
    tier: str = "log"

    @contextmanager
    def planted(self) -> Iterator[None]:
        """Plant the bug for the duration of the context."""
        original = self.owner.__dict__[self.function]

        def replacement(*arguments: Any, **options: Any) -> Any:
            return self.mutation(original, *arguments, **options)

        setattr(self.owner, self.function, replacement)
        try:
            yield
        finally:
            setattr(self.owner, self.function, original)


# Bugs in the replicated log


def _send_before_sync(
    cls: type,
    original: Callable[..., None],
    node: Node,
    receiver: bytes,
    message: LogMessage,
    *,
    to_itself: bool = False,
) -> None:
    if isinstance(message, cls) and (receiver == node.member) is to_itself:
        node.send(receiver, message)
    else:
        original(node, receiver, message)


def _forget_vote(
    begin: Callable[..., None], node: Node, member: bytes, raft_log: WriteAheadLog, *others: Any
) -> None:
    raft_log.vote = b""
    begin(node, member, raft_log, *others)


def _vote_again(candidate: Callable[..., None], node: Node, *fields: Any) -> None:
    node.raft_log.vote = b""
    candidate(node, *fields)


def _compare_by_index(_: object, node: Node, last: int, last_term: int) -> bool:
    raft_log = node.raft_log
    return (last, last_term) >= (raft_log.last, raft_log.term_of(raft_log.last))


def _count_pre_vote_as_vote(original: Callable[..., None], node: Node, sender: bytes) -> None:
    original(node, sender)
    if node.raft_log.vote == node.member and node.leader is None:
        node._on_vote(sender)


def _commit_by_counting(appended: Callable[..., None], leader: Leader, *fields: Any) -> None:
    appended(leader, *fields)
    matches = sorted((each.match for each in leader._voters), reverse=True)
    leader._node.advance_commit(min(leader._own.match, matches[len(matches) // 2]))


def _drop_tail(append: Callable[..., None], node: Node, sender: bytes, message: AppendEntries) -> None:
    raft_log = node.raft_log
    for record in message.records:
        index, term = write_ahead_log.verify_record(record)
        if raft_log.first <= index <= raft_log.last and raft_log.term_of(index) == term:
            node.append_record(record)
    append(node, sender, message)


def _commit_unverified(learn: Callable[..., None], node: Node, committed: int) -> None:
    node._synced_match = node.raft_log.last
    learn(node, committed)


def _keep_stored(enter: Callable[..., None], node: Node, *fields: Any) -> None:
    stored = node._synced_match
    enter(node, *fields)
    node._synced_match = stored


def _without_checksum(_: object, record: bytes) -> tuple[int, int]:
    if len(record) < write_ahead_log.HEAD_BYTES:
        raise write_ahead_log.LogDamaged
    *_, index, term = write_ahead_log._HEAD.unpack_from(record)
    return index, term


def _forget_membership(original: Callable[..., None], node: Node, *fields: Any) -> None:
    if node._election_timeout:  # zero only during startup
        original(node, *fields)


def _as_if_committed_in_term(function: Callable[..., Any], leader: Leader, *fields: Any) -> Any:
    first, leader._first_of_term = leader._first_of_term, 0
    try:
        return function(leader, *fields)
    finally:
        leader._first_of_term = first


def _keep_truncated_membership(_: object, node: Node, record: bytes) -> None:
    index, _term = write_ahead_log.verify_record(record)
    node.raft_log.append(record)
    node._track_membership(index, write_ahead_log.record_data(record))


def _count_learners(configure: Callable[..., None], leader: Leader) -> None:
    configure(leader)
    majority = len(leader._voters) // 2
    leader._voters = sorted([leader._own, *leader.followers.values()], key=lambda each: -each.match)
    leader._voters = leader._voters[: 2 * majority + 1]


def _answer_unconfirmed(original: Callable[..., None], leader: Leader, *fields: Any) -> None:
    original(leader, *fields)
    for follower in leader.followers.values():
        follower.round = leader._round


def _confirm_by_read_request(
    original: Callable[..., None], leader: Leader, sender: bytes, number: int
) -> None:
    original(leader, sender, number)
    if sender in leader.followers:
        leader.followers[sender].round = leader._round


def _count_old_votes(vote: Callable[..., None], node: Node, sender: bytes) -> None:
    node._votes.add(node.member)
    vote(node, sender)


def _ignore_acknowledged_index(
    append: Callable[..., None], node: Node, sender: bytes, message: AppendEntries
) -> None:
    append(node, sender, attrs.evolve(message, acknowledged=0))


def _keep_votes(vote: Callable[..., None], node: Node, sender: bytes) -> None:
    votes = node._votes
    vote(node, sender)
    node._votes = votes


def _no_vote_during_snapshot(candidate: Callable[..., None], node: Node, *fields: Any) -> None:
    if node.snapshot_source is None:
        candidate(node, *fields)


def _renumber_retries(ask: Callable[..., None], node: Node) -> None:
    node._read_request_id += 1
    ask(node)


def _forget_loss(load: Callable[..., bool], raft_log: WriteAheadLog) -> bool:
    is_appendable = load(raft_log)
    raft_log.has_lost_entries = False
    return is_appendable


def _ignore_leader_hold(append: Callable[..., None], node: Node, *fields: Any) -> None:
    append(node, *fields)
    node.holds.clear()


def _raise_watermark_early(sync: Callable[..., None], raft_log: WriteAheadLog) -> None:
    raft_log._raise_watermark(raft_log._position())
    sync(raft_log)


LOG_BUGS: Final = (
    Bug(
        "1",
        "a vote is sent before its fsync",
        RaftState,
        "send_after_sync",
        partial(_send_before_sync, VoteGranted),
    ),
    Bug("2", "a server forgets its vote on restart", Node, "__init__", _forget_vote),
    Bug("3", "a server votes twice in a term", Elector, "_on_vote_request", _vote_again),
    Bug("4", "logs are compared by index before term", Elector, "_is_up_to_date", _compare_by_index),
    Bug("5", "a granted pre-vote counts as a vote", Elector, "_on_pre_vote", _count_pre_vote_as_vote),
    Bug(
        "6",
        "an entry of an earlier term is committed by counting replicas",
        Leader,
        "handle_ack",
        _commit_by_counting,
    ),
    Bug(
        "7",
        "a leader counts its own entry before its fsync",
        RaftState,
        "send_after_sync",
        partial(_send_before_sync, AppendAccepted, to_itself=True),
    ),
    Bug(
        "8",
        "a follower acknowledges before its fsync",
        RaftState,
        "send_after_sync",
        partial(_send_before_sync, AppendAccepted),
    ),
    Bug("9", "a follower truncates its log on every append", Node, "_on_append_entries", _drop_tail),
    Bug(
        "10",
        "a follower commits entries without matching them to the leader's log",
        RaftState,
        "advance_commit",
        _commit_unverified,
    ),
    Bug(
        "12",
        "the stored index of an earlier term carries over to the next",
        Elector,
        "_enter_term",
        _keep_stored,
    ),
    Bug("13", "a torn record is accepted as intact", write_ahead_log, "verify_record", _without_checksum),
    Bug(
        "15",
        "a server forgets the latest membership on restart",
        RaftState,
        "_track_membership",
        _forget_membership,
    ),
    Bug(
        "17",
        "a leader changes the membership before committing in its term",
        Leader,
        "change_membership",
        _as_if_committed_in_term,
    ),
    Bug(
        "18",
        "a membership stays in effect after its entry is truncated",
        RaftState,
        "append_record",
        _keep_truncated_membership,
    ),
    Bug("19", "learners count towards the quorum", Leader, "_adopt_membership", _count_learners),
    Bug(
        "20",
        "a leader serves a read before committing in its term",
        Leader,
        "_answer_read_requests",
        _as_if_committed_in_term,
    ),
    Bug("21", "a deposed leader serves a read", Leader, "handle_read_request", _answer_unconfirmed),
    Bug(
        "22",
        "a delayed read request confirms leadership for other servers' reads",
        Leader,
        "handle_read_request",
        _confirm_by_read_request,
    ),
    Bug("23", "votes from before a restart elect a server", Elector, "_on_vote", _count_old_votes),
    Bug(
        "24",
        "a server restored from a stale backup rejoins",
        Node,
        "_on_append_entries",
        _ignore_acknowledged_index,
    ),
    Bug("25", "a learner that is down is promoted to voter", Leader, "_is_reachable", lambda *_: True),
    Bug(
        "26",
        "a hole in synced data is mistaken for a torn write",
        WriteAheadLog,
        "_raise_watermark",
        lambda *_: None,
    ),
    Bug("27", "a late vote elects a leader that has stepped down", Elector, "_on_vote", _keep_votes),
    Bug(
        "28",
        "a server that waits for a snapshot does not vote",
        Elector,
        "_on_vote_request",
        _no_vote_during_snapshot,
    ),
    Bug("29", "retrying a read discards the reply in flight", Node, "_request_read_index", _renumber_retries),
    Bug("30", "a server forgets on restart that its data is stale", WriteAheadLog, "_load", _forget_loss),
    Bug("31", "the watermark is raised before the fsync", WriteAheadLog, "sync", _raise_watermark_early),
    Bug(
        "T1",
        "the log is trimmed before the tables are synced",
        Node,
        "trim",
        lambda trim, node, *_: trim(node, node.raft_log.last),
    ),
    Bug("T2", "the log is never trimmed", Holds, "limit", lambda *_: 0),
    Bug(
        "T3",
        "followers trim entries that an absent server lacks",
        Node,
        "_on_append_entries",
        _ignore_leader_hold,
    ),
)

# Bugs in the state machine, reads and clients


def _skip_deduplication(find: Callable[..., Any], window: DedupWindow, key: bytes, id_: str) -> Any:
    return None if ":" in id_ else find(window, key, id_)


def _deduplicate_first(
    look_up: Callable[..., Any], retries: Retries, command: Command, *arguments: Any
) -> Any:
    return look_up(retries, attrs.evolve(command, revision=2), *arguments)


def _read_without_waiting(begin: Callable[..., None], reads: Reads, request: Request, read: Read) -> None:
    begin(reads, request, read)
    if reads._waiting:
        reads._waiting[-1].applied = 0


def _deliver_again(
    deliver: Callable[..., None], reader: Reader, stream: Any, progress: Any, post: Any
) -> None:
    deliver(reader, stream, progress, post)
    if post.seq % 5 == 0:
        deliver(reader, stream, progress, post)


def _without_settings(
    begin: Callable[..., None], settings: BoardSettings, _setting_rows: object, *rest: Any
) -> None:
    begin(settings, (), *rest)


def _store_without_reserving(_: object, local: LocalBlobs, hashes: Iterable[bytes]) -> None:
    local._reserved_until.update(dict.fromkeys(hashes, 0.0))


def _collect_without_barrier(begin: Callable[..., None], collector: Collector, *arguments: Any) -> None:
    begin(collector, *arguments)
    assert collector._batch is not None
    collector._batch = attrs.evolve(collector._batch, barrier=0)


def _broadcast_spaces(of_channel: Callable[..., Audience], listeners: Listeners, channel: str) -> Audience:
    return None if listeners._settings.spaces.space_of(channel) else of_channel(listeners, channel)


def _administer_groups(
    role_of: Callable[..., str | None], settings: BoardSettings, user: str, auth: AuthMethod, channel: str
) -> str | None:
    return (
        OWNER
        if permissions.has_admin_rights(settings, user, auth)
        else role_of(settings, user, auth, channel)
    )


async def _take_parent_for_root(_: object, _request: Request, parent: Post) -> Findings:
    return Findings(thread=parent.seq, thread_authors=(parent.user,))


def _keep_first_vote(store: Callable[..., None], settings: SettingsStore, *row: Any) -> None:
    setting, post, user, choices = row
    if not (setting == VOTE and choices and settings.get(VOTE, post, user)):
        store(settings, *row)


BOARD_BUGS: Final = (
    Bug("B2", "a retried request is applied twice", DedupWindow, "find", _skip_deduplication, "board"),
    Bug("B11", "a reader delivers some posts twice", Reader, "_deliver", _deliver_again, "board"),
    Bug(
        "B13",
        "any user may edit or delete other users' posts",
        posts,
        "may_edit",
        lambda *_, **__: True,
        "board",
    ),
    Bug(
        "B22",
        "a read does not wait for previously acknowledged writes",
        Reads,
        "begin",
        _read_without_waiting,
        "board",
    ),
    Bug(
        "B23",
        "a server forgets all settings on restart",
        BoardSettings,
        "__init__",
        _without_settings,
        "board",
    ),
    Bug("B24", "a visitor can use up a user's ids", Retries, "look_up", _deduplicate_first, "board"),
    Bug(
        "C1",
        "an administrator owns every group conversation",
        permissions,
        "role_of",
        _administer_groups,
        "board",
    ),
    Bug(
        "C2",
        "others' group conversations are listed",
        Groups,
        "groups_without",
        lambda *_: [],
        "board",
    ),
    Bug(
        "C3",
        "a reply to a reply begins a thread",
        post_inspection,
        "_find_thread",
        _take_parent_for_root,
        "board",
    ),
    Bug("C4", "a changed vote is ignored", SettingsStore, "set", _keep_first_vote, "board"),
    Bug("SP1", "a space's events reach everybody", Listeners, "of_channel", _broadcast_spaces, "board"),
    Bug("SP2", "a removed member returns by link", joining, "check_admission", lambda *_: None, "board"),
    Bug("F1", "an upload is acknowledged with one copy", uploads, "is_quorum", lambda *_: True, "board"),
    Bug(
        "F2",
        "a blob is removed while its upload is in flight",
        LocalBlobs,
        "_reserve",
        _store_without_reserving,
        "board",
    ),
    Bug(
        "F3",
        "a lagging server removes a blob that a newer file has",
        Collector,
        "_begin_batch",
        _collect_without_barrier,
        "board",
    ),
    Bug("W1", "a scheduled post is lost when it is due", scheduling, "_send", lambda *_: None, "board"),
    Bug("F4", "a server gets a vote before it has the files", Census, "allows", lambda *_: True, "board"),
)

BUGS: Final = {bug.number: bug for bug in (*LOG_BUGS, *BOARD_BUGS)}


def seeds_until_found(seeds: int, number: str) -> tuple[int, str | None]:
    """Run the simulation with bug ``number`` planted, one seed after another, until a check fails.

    Return the number of seeds run and the name of the violated invariant, which is None if all seeds passed.
    """
    bug = BUGS[number]
    tier: Tier = TIERS[bug.tier]
    with bug.planted():
        for seed in range(seeds):
            failure = run_seed(tier, seed, tier.draw(seed)).failure
            if failure is not None:
                return seed + 1, failure.name
    return seeds, None


def _parse_arguments(argv: list[str] | None) -> argparse.Namespace:
    parser = Parser("python -m tests.equipment.simulation.mutants", __doc__)
    parser.add_argument("--only", nargs="+", metavar="NUMBER", help="plant only the bugs with these numbers")
    parser.add_argument(
        "--seeds",
        type=integer(1),
        default=DEFAULT_SEEDS,
        help=f"maximum number of seeds per bug ({DEFAULT_SEEDS})",
    )
    parser.add_argument("--jobs", type=integer(1), default=1, help="number of processes (1)")
    arguments = parser.parse_args(argv)
    unknown = [number for number in arguments.only or () if number not in BUGS]
    if unknown:
        parser.error(f"unknown bug: {unknown[0]}. Known bugs: {', '.join(BUGS)}")
    return arguments


def _run_bugs(numbers: list[str], seeds: int, jobs: int) -> Iterator[tuple[int, str | None]]:
    if jobs == 1:
        yield from map(partial(seeds_until_found, seeds), numbers)
        return
    with process_pool(jobs) as pool:
        with sigint_blocked():
            found = pool.map(partial(seeds_until_found, seeds), numbers)
        yield from found


def main(argv: list[str] | None = None) -> int:
    """Run the command. Return 0 if all bugs were found, 1 if one survived, and 2 on a usage error."""
    arguments = _parse_arguments(argv)
    if not __debug__:
        print("The simulation relies on assertions. Run Python without -O.", file=sys.stderr)
        return 2
    numbers = arguments.only or list(BUGS)
    survivors = []
    print("| number | bug | found by | seeds |\n|---|---|---|---|")
    for number, (seeds, violated) in zip(
        numbers, _run_bugs(numbers, arguments.seeds, arguments.jobs), strict=True
    ):
        if violated is None:
            survivors.append(number)
        print(f"| {number} | {BUGS[number].name} | {violated or '**nothing**'} | {seeds} |", flush=True)
    found = len(numbers) - len(survivors)
    print(
        f"{found} of {len(numbers)} were found" + (f"; survived: {', '.join(survivors)}" if survivors else "")
    )
    return 1 if survivors else 0


if __name__ == "__main__":
    sys.exit(run_main(main))
