"""Provides a minimal fake of a server's core, which commits commands at once and yields rows to store."""

from random import Random

import attrs

from bulletin.core.board.change_rules import SettingChange
from bulletin.core.board.commands import AuthMethod, Command, IdScope, encode
from bulletin.core.board.handlers.posts import PostEdit, PostExtras
from bulletin.core.board.handlers.uploads import UploadPiece
from bulletin.core.board.rows import WriteBatch
from bulletin.core.board.settings import PURGED
from bulletin.core.log.interface import EntryKind, encode_batch, position_of
from bulletin.core.log.membership import BootstrapDocument, Member
from bulletin.core.raft.write_ahead_log import pack_record
from bulletin.core.store.interface import OpenedStore
from tests.equipment.linearizability.command_kinds import CommandKind

CLUSTER = b"cluster-16-bytes"


def bootstrap_document(*members, users_max=100_000):
    members = members or (b"member--16-bytes",)
    return BootstrapDocument(
        CLUSTER,
        tuple(
            Member(member, f"server-{number}", f"tcp://127.0.0.1:{5560 + number}", number)
            for number, member in enumerate(members, 1)
        ),
        users_max=users_max,
    )


class FakeServerCore:
    """Builds commands, packs them into log entries, and applies them to produce rows for a store."""

    def __init__(self, opened: OpenedStore, seed: int = 0):
        self.board = opened.board
        self.random = Random(seed)
        self.term = max(1, opened.term)
        self.last_index = opened.board.applied_state().applied
        self.clock = opened.board.applied_state().clock
        self.unapplied = {}
        self.answers = []
        """This lists each applied command with its answer, in order."""

    def persist(self, commands=(), body=None, kind=EntryKind.OPERATIONS):
        """Return the encoded log record for a new entry that holds these commands, or the given raw body."""
        self.last_index += 1
        self.unapplied[self.last_index] = tuple(commands)
        packed = encode_batch(encode(command) for command in commands) if body is None else body
        return pack_record(self.last_index, self.term, bytes([kind]) + packed)

    def apply(self) -> WriteBatch:
        """Apply all pending entries, and return the rows to store."""
        outcomes = []
        for index, commands in self.unapplied.items():
            for offset, command in enumerate(commands, 1):
                outcomes.append(self.board.apply(position_of(index, offset), self.term, encode(command)))
                self.answers.append((command, outcomes[-1].answer))
            self.board.finish_entry(index)
        self.unapplied = {}
        return self.board.write_batch(outcomes)

    # Commands

    def _command(self, kind, user, target="", message="", id_=None, **fields):
        self.clock += 1
        return Command(
            kind=kind,
            scope=IdScope.USER,
            id=id_ or f"{self.random.getrandbits(64):016x}",
            user=user,
            auth=AuthMethod.UNAUTHENTICATED,
            target=target,
            message=message,
            timestamp=1_700_000_000.25 + self.clock,
            sent=fields.get("sent"),
            clock=self.clock,
            time=1_700_000_000.5 + self.clock,
            bound=fields.get("bound", 0.001),
            salt=self.random.randbytes(16),
        )

    def login(self, user):
        return self._command(CommandKind.LOGIN, user)

    def channel(self, name, user="ana"):
        return self._command(CommandKind.CREATE_CHANNEL, user, name)

    def post(self, channel, text, user="ana", **fields):
        return self._command(CommandKind.PUBLISH, user, channel, text, **fields)

    def send(self, receiver, text, user="ana", **fields):
        return self._command(CommandKind.SEND, user, receiver, text, **fields)

    def post_with_file(self, channel, text, file, name):
        """Return the two commands that upload an empty file and post it as an attachment."""
        piece = attrs.evolve(self._command(CommandKind.UPLOAD, "ana", file), payload=UploadPiece(1, 0).pack())
        extras = PostExtras(files=([file, name, "text/plain", 0, 0],))
        return piece, attrs.evolve(self.post(channel, text), payload=extras.pack())

    def edit(self, channel, seq, text, user="ana"):
        """Return a command that edits a channel post, or deletes it if the text is empty."""
        command = self._command(CommandKind.EDIT, user, channel, text)
        return attrs.evolve(command, auth=AuthMethod.TOKEN, payload=PostEdit(False, seq, user).pack())

    def remove(self, channel, last):
        """Return a command that removes a channel's posts up to and including ``last``."""
        return self.configure(SettingChange(PURGED, channel, "", last))

    def configure(self, change):
        """Return an operator's command that changes a setting."""
        command = self._command(CommandKind.SET, "")
        return attrs.evolve(
            command,
            scope=IdScope.BROKER,
            auth=AuthMethod.ADMINISTRATOR,
            payload=change.pack(),
        )
