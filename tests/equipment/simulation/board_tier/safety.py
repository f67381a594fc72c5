"""The safety checks of the board tier.

Replies to clients are checked against a replay of the committed log (:mod:`tests.equipment.linearizability.log_order`).
"""

import math
from collections.abc import Iterable

import attrs

from bulletin.core.board.commands import IdScope, OperationId, decode
from bulletin.core.client.caller import Unreachable
from bulletin.core.client.streams import Stream
from bulletin.core.errors import Refusal
from bulletin.core.log.interface import Entry, EntryKind, decode_batch, index_of, position_of
from bulletin.core.log.membership import BootstrapDocument
from bulletin.core.operations.basics import Search
from bulletin.core.operations.channels import CountUnread
from bulletin.core.operations.feed import ListChanges
from bulletin.core.operations.settings import ShowSettings
from bulletin.core.operations.table import Query
from bulletin.core.wire.publications import Published
from tests.equipment.linearizability.board_model import BoardModel
from tests.equipment.linearizability.log_order import ReadCall, WriteCall, check_log_order, with_text
from tests.equipment.simulation.board_tier.clients import Call
from tests.equipment.simulation.board_tier.cluster import BoardCluster
from tests.equipment.simulation.board_tier.intruders import check_non_interference
from tests.equipment.simulation.board_tier.later_workload import check_each_appears_once
from tests.equipment.simulation.board_tier.roles import SimulatedServer
from tests.equipment.simulation.board_tier.space_workload import check_no_post_leaked


class BoardSafety:
    """Checks that servers agree with each other, and that clients get correct replies."""

    def __init__(self, cluster: BoardCluster) -> None:
        self._cluster = cluster
        self._entries: dict[int, Entry] = {}
        self._applied_at: dict[int, float] = {}
        self._digests: dict[int, bytes] = {}
        """The digest of the state machine after each log index."""
        self._delivered_ids: dict[tuple[Stream, int], str] = {}

    def check_applied(self, entry: Entry) -> None:
        known = self._entries.setdefault(entry.index, entry)
        self._applied_at.setdefault(entry.index, self._cluster.time.now)
        same = (known.term, known.kind, known.body) == (entry.term, entry.kind, entry.body)
        assert same, f"S4: servers applied different entries at index {entry.index}"

    def check_turn(self, server: SimulatedServer) -> None:
        core = server.core
        if core.replica is not None:
            digest = core.replica.board.applied_state().digest
            assert self._digests.setdefault(core.applied, digest) == digest, (
                f"S5: servers have different states at index {core.applied}"
            )

    def check_delivered(self, stream: Stream, post: Published) -> None:
        """Check that all readers get the same post for a sequence number."""
        assert self._delivered_ids.setdefault((stream, post.seq), post.id) == post.id, (
            "S14: readers got different posts for one sequence number"
        )
        self._cluster.count_event("delivered")

    def check_history(self, document: BootstrapDocument) -> None:
        """Check every reply that clients got against a replay of the committed log."""
        log = [
            (position_of(index, place), command)
            for index, entry in sorted(self._entries.items())
            if entry.kind is EntryKind.OPERATIONS
            for place, command in enumerate(decode_batch(entry.body), 1)
        ]
        reads = [
            ReadCall(
                call.request,
                call.invoked,
                call.returned,
                call.outcome,
                position_of(call.index + 1, 0),
                call.reader,
                call.token,
            )
            for call in self._cluster.calls
            if isinstance(call.request, Query)
            and _is_modelled(call.request)
            and call.index is not None
            and not isinstance(call.outcome, Unreachable | None)
        ]
        self._cluster.count_event("reads", len(reads))
        self._cluster.count_event("resent", sum(client.caller.resent for client in self._cluster.clients))
        check_non_interference(log, document)
        for intruder in self._cluster.intruders:
            intruder.check_replays(log, document)
            intruder.check_groups_are_hidden()
        if self._cluster.options.has_later:
            for fate, count in check_each_appears_once(log, document, self._cluster.calls).items():
                self._cluster.count_event(fate, count)
        writes = _merge_writes(self._cluster.calls)
        if self._cluster.options.has_spaces:
            timed = ((self._applied_at[index_of(at)], with_text(decode(each), writes)) for at, each in log)
            model = BoardModel(document.users_max, document.channels_max)
            check_no_post_leaked(model, timed, self._cluster.calls)
        anomalies = check_log_order(
            [(position, decode(command)) for position, command in log],
            writes,
            reads,
            users_max=document.users_max,
            channels_max=document.channels_max,
        )
        assert not anomalies, f"S9: {'; '.join(map(str, anomalies[:3]))}"


def _is_modelled(query: Query) -> bool:
    """Return whether the model can check a reply. The others are checked only for what they reveal (S19, S20)."""
    match query:
        case ListChanges() | CountUnread() | Search(channel=None) | ShowSettings(audit_log=True):
            return False
    return True


def _merge_writes(calls: Iterable[Call]) -> list[WriteCall]:
    """Return one record per write, by merging the calls that have the same user, id and request.

    Such duplicates occur because clients share some ids, and retry after a crash.
    """
    merged: dict[tuple[str, str, str], WriteCall] = {}
    for call in calls:
        request = call.request
        if isinstance(request, Query):
            continue
        key = request.user, call.id, repr(request)
        known = merged.get(key)
        outcome = None if isinstance(call.outcome, Unreachable) else call.outcome
        if isinstance(outcome, Refusal) and not outcome.definite:
            outcome = None
        new = WriteCall(
            OperationId(IdScope.USER, request.user, call.id),
            request,
            call.invoked,
            call.returned if outcome is not None else math.inf,
            outcome,
            call.auth_methods,
        )
        merged[key] = new if known is None else _merge(known, new)
    return list(merged.values())


def _merge(one: WriteCall, other: WriteCall) -> WriteCall:
    """Merge two calls with the same operation id into one.

    The result is a success if either call succeeded, and a refusal only if both were refused.
    """
    first, second = sorted((one, other), key=lambda call: (isinstance(call.answer, Refusal), call.returned))
    if first.answer is None and not isinstance(second.answer, Refusal):
        first = second
    return attrs.evolve(
        first, invoked=min(one.invoked, other.invoked), auth_methods=one.auth_methods | other.auth_methods
    )
