"""Helpers for state machine tests: command builders, a driver, an in-memory store and Hypothesis strategies."""

from attrs import evolve
from hypothesis import strategies as st

from bulletin.core.board.commands import AuthMethod, Command, IdScope, OperationId, encode
from bulletin.core.board.dedup import (
    block_of,
    content_hash,
    last_evicted_block,
    operation_key,
    pack_operations,
    parse_session_id,
)
from bulletin.core.board.model import StreamHead, StreamKind
from bulletin.core.board.rows import OperationRow, PostRow, SessionsRow, SettingRow, StoredState, StreamRow
from bulletin.core.log.interface import position_of
from tests.equipment.linearizability.command_kinds import CommandKind

SALT = bytes(range(16))


def operation(id_, user):
    """Return an operation id in the user's scope, or in the broker's if it starts with ``@``."""
    return (
        OperationId(IdScope.BROKER, "", id_[1:])
        if id_.startswith("@")
        else OperationId(IdScope.USER, user, id_)
    )


def key_of(operation_id):
    return operation_key(operation_id.scope, operation_id.user, operation_id.id)


def session_of(operation_id):
    return parse_session_id(operation_id.scope, operation_id.user, operation_id.id)


content_of = content_hash


def login(id_, user, **fields):
    return _command(CommandKind.LOGIN, id_, user, "", "", fields)


def create(id_, channel, user="", **fields):
    return _command(CommandKind.CREATE_CHANNEL, id_, user, channel, "", fields)


def publish(id_, user, channel, message="text", **fields):
    return _command(CommandKind.PUBLISH, id_, user, channel, message, fields)


def send(id_, user, receiver, message="text", **fields):
    return _command(CommandKind.SEND, id_, user, receiver, message, fields)


def _command(kind, id_, user, target, message, fields):
    scope, _, own_id = operation(id_, user)
    stamp = 0, 1000.0, 0.5
    command = Command(
        kind, scope, own_id, user, AuthMethod.UNAUTHENTICATED, target, message, 999.0, None, *stamp, SALT
    )
    return evolve(command, **fields)


class Driver:
    """Applies commands to a state machine as log entries, and collects the outcomes."""

    def __init__(self, board, index=0):
        self.board = board
        self.index = index
        self.outcomes = []

    def apply_entry(self, *commands, term=7):
        """Apply one entry with these commands, and return their outcomes."""
        self.index += 1
        outcomes = [
            self.board.apply(position_of(self.index, offset), term, encode(command))
            for offset, command in enumerate(commands, 1)
        ]
        self.board.finish_entry(self.index)
        self.outcomes += outcomes
        return outcomes

    def apply(self, command, term=7):
        """Apply an entry with a single command, and return its outcome."""
        return self.apply_entry(command, term=term)[0]

    def answer(self, command):
        return self.apply(command).answer


class MemoryTables:
    """An in-memory store that keeps enough rows to restore the state machine.

    :param spare: the number of operations kept beyond the window, as in a store that deletes them late.
    """

    def __init__(self, users_max, channels_max, window, spare=0):
        self.empty = StoredState.empty(users_max, channels_max)
        self.kept = window + spare
        self.applied_state = self.empty.applied_state
        self.streams = {}
        self.posts = []
        self.operations = {}
        self.sessions = {}
        self.settings = {}

    def write(self, applied):
        for row in applied.rows:
            match row:
                case StreamRow(number=number, kind=kind, name=name, position=position):
                    assert number not in self.streams
                    self.streams[number] = StreamHead(number, kind, name, position, 0, b"", 0.0)
                case PostRow(number=number, post=post):
                    self.posts.append(post)
                    self.streams[number] = evolve(
                        self.streams[number], seq=post.seq, chain=post.chain, received=post.received
                    )
                case OperationRow(ordinal=ordinal):
                    number = block_of(ordinal)
                    (self.operations[number],) = pack_operations(self.operations.get(number), [row])
                    self.operations.pop(last_evicted_block(ordinal, self.kept), None)
                case SessionsRow(user=user):
                    self.sessions[user] = row
                case SettingRow(setting=setting, subject=subject, which=which):
                    self.settings[setting, subject, which] = row
        self.applied_state = applied.applied_state

    def restored(self):
        return evolve(
            self.empty,
            applied_state=self.applied_state,
            streams=tuple(self.streams[number] for number in sorted(self.streams)),
            operations=tuple(self.operations[number] for number in sorted(self.operations)),
            sessions=tuple(self.sessions.values()),
            settings=tuple(
                self.settings[key] for key in sorted(self.settings) if self.settings[key].value is not None
            ),
        )


NAMES = ("ana", "bia", "caio", "geral", "rust")
_names = st.sampled_from(NAMES)
_ids = st.one_of(
    st.builds("{}:{}".format, st.sampled_from(("a", "b", "c")), st.integers(0, 9)),
    st.sampled_from(("p", "q", "r", "@00", "@01", "@02")),
)
_common = {
    "clock": st.integers(0, 40),
    "time": st.floats(990.0, 1010.0, width=32),
    "bound": st.one_of(st.none(), st.floats(0.0, 2.0, width=32)),
    "salt": st.sampled_from((SALT, b"\xff" * 16)),
}
_messages = st.sampled_from(("one", "two"))

drawn_commands = st.one_of(
    st.builds(login, _ids, _names, **_common),
    st.builds(create, _ids, _names, st.one_of(st.just(""), _names), **_common),
    st.builds(publish, _ids, _names, _names, _messages, **_common),
    st.builds(publish, _ids, _names, _names, _messages, **_common),
    st.builds(send, _ids, _names, _names, _messages, **_common),
)
"""Generates commands from only five names, a few ids and two texts, so that they often collide."""

drawn_entries = st.lists(st.lists(drawn_commands, max_size=4), max_size=20)
"""Generates lists of log entries, each with zero to four commands."""

KINDS = (StreamKind.CHANNEL, StreamKind.INBOX)
