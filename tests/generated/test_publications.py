"""Listens at the proxy as a stranger, while the script runs every operation."""

import msgpack
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.access.permissions import may_read
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.model import StreamKind
from bulletin.core.board.settings import INVITE_ONLY, OPEN, POLICY, RULES
from bulletin.core.operations.table import OPERATIONS_BY_NAME, WRITE_NAMES
from bulletin.core.wire import publications
from bulletin.core.wire.publications import (
    CHANGES_TOPIC,
    HEADS_TOPIC,
    WAKE_UP_NAME,
    ChangeNotice,
    Heads,
    Published,
)
from tests.generated.board import OPERATOR, AwkwardBoard, Refused, Request
from tests.generated.script import SCENES
from tests.support.id_tokens import PROVIDER

WRITES = {each.names[1] for name, each in OPERATIONS_BY_NAME.items() if name.encode() in WRITE_NAMES}
SETTINGS = {name for name, rule in RULES.items() if rule.is_settable}
KEYWORDS = {
    "service",
    "heads",
    "changes",
    "data",
    "timestamp",
    "clock",
    "channels",
    "users",
    "board",
    WAKE_UP_NAME,
}
"""All texts that a closed board may publish, apart from its elections."""


def texts_in(value):
    if isinstance(value, dict):
        value = [*value, *value.values()]
    if isinstance(value, list):
        return [text for item in value for text in texts_in(item)]
    return [value] if isinstance(value, str | bytes) else []


class OverheardBoard(AwkwardBoard):
    """Calls `overhear` at the moment of each publication."""

    def play(self):
        self.server.publish = lambda published: [self.overhear(*frames) for frames in published]
        with self.explaining_failure():
            for scene in SCENES:
                scene(self)
            self.cluster.run(6)  # the last beacons


class ClosedBoard(OverheardBoard):
    """An invite-only board. It opens for a moment when the script needs that, as for a name without a password."""

    def __init__(self):
        super().__init__()
        self.heard, self.done_while_closed = [], []
        self._set_policy(INVITE_ONLY)

    def overhear(self, topic, body):
        if self.state.settings.policy == INVITE_ONLY:
            self.heard.append((topic, body))

    def _set_policy(self, policy):
        super().do(OPERATOR, "set", setting=POLICY, value=policy)

    def do(self, sender, operation, /, **fields):
        if "policy" in fields:
            fields["policy"] = INVITE_ONLY
        elif fields.get("setting") == POLICY:
            fields["value"] = INVITE_ONLY
        try:
            reply = super().do(sender, operation, **fields)
        except Refused:
            self._set_policy(OPEN)
            reply = super().do(sender, operation, **fields)
            self._set_policy(INVITE_ONLY)
        else:
            self.done_while_closed.append(Request(sender, OPERATIONS_BY_NAME[operation].names[1], fields))
        return reply


class OpenBoard(OverheardBoard):
    def __init__(self):
        super().__init__()
        self.named, self.leaks = set(), []

    def overhear(self, topic, body):
        match publication := publications.read(topic, body):
            case Published(kind, name):
                streams = [(kind, name)]
            case Heads(heads):
                streams = [(head.kind, head.stream) for head in heads]
            case ChangeNotice(heads, settings=channels):
                streams = [(head.kind, head.stream) for head in heads]
                streams += [(StreamKind.CHANNEL, name) for name in channels]
            case _:
                streams = []
        for kind, name in streams:
            self.named.add(name)
            is_readable = self.state.head(kind, name) is not None and may_read(
                self.state.settings, "", AuthMethod.UNAUTHENTICATED, kind, name
            )
            if name != WAKE_UP_NAME and not is_readable:
                self.leaks.append((self.history[-1], publication))


class StrangerTests(SynchronousTestCase):
    def test_closed_board_names_no_person_channel_or_space(self):
        (board := ClosedBoard()).play()
        board.do(
            OPERATOR, "sso_set", **PROVIDER
        )  # The script's logins were sign-ups, which need a link here.
        board.do("gil", "sso_login", **board.id_token("gil"))
        done = board.done_while_closed
        self.assertEqual(WRITES - {request.operation for request in done}, set())
        self.assertEqual(SETTINGS - {request.fields.get("setting") for request in done}, set())
        self.assertGreater(len(board.heard), len(WRITES))
        self.assertEqual({topic for topic, _ in board.heard}, {HEADS_TOPIC, CHANGES_TOPIC})
        self.assertEqual(
            {text for _, body in board.heard for text in texts_in(msgpack.unpackb(body))}, KEYWORDS
        )

    def test_open_board_names_no_private_channel_or_protected_inbox(self):
        (board := OpenBoard()).play()
        self.assertEqual(WRITES - {request.operation for request in board.succeeded}, set())
        self.assertLessEqual({"geral", WAKE_UP_NAME}, board.named)
        self.assertEqual(board.leaks, [])
