"""Tests that passwords, permissions and settings are the same on every server, even after a restart."""

from collections import Counter
from random import Random

from attrs import evolve
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board import change_rules
from bulletin.core.board.access import audit_log
from bulletin.core.board.capacity import item_usage
from bulletin.core.board.change_rules import SettingChange
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.handlers import accounts
from bulletin.core.board.handlers.accounts import NewToken
from bulletin.core.board.handlers.posts import PostEdit
from bulletin.core.board.setting_rules import Key, Scope, Writer
from bulletin.core.board.settings import RULES
from bulletin.core.board.state_machine import StateMachine
from tests.core.board.command_builders import Driver, MemoryTables, create, login, publish
from tests.equipment.linearizability.command_kinds import CommandKind

USERS = ("ana", "bia", "caio")
CHANNELS = ("geral", "rust")
VALUES = (None, True, 1, 2, 5, "aberto", "contas", "convite", "dono", "moderador", "membro")
FIRST = (create("c1", "geral"), create("c2", "rust"), *(login(user, user) for user in USERS))
LENGTH = 300


class CommandGenerator:
    """Generates random commands from so few names, tokens and passwords that they often collide."""

    def __init__(self, seed):
        self.rng = Random(seed)
        self.time = 1000.0

    def next(self, number, board):
        """Return the next command. Most commands are built so that they can succeed."""
        pick = self.rng.choice
        user, channel = pick(USERS), pick(CHANNELS)
        kind = pick(
            (CommandKind.LOGIN, CommandKind.PUBLISH, CommandKind.EDIT, CommandKind.SET, CommandKind.SET)
        )
        command = publish(str(number), user, channel)
        if kind is CommandKind.LOGIN:
            known = board.settings.users.verifier_hash(user) if self.rng.random() < 0.9 else b"another"
            verifier = pick((b"", b"", b"one", b"two")) if known else b"one"
            entrance = NewToken(
                known, verifier, self.rng.randbytes(4).hex(), "", self.time + self.rng.uniform(0, 50), ""
            )
            command = evolve(login(str(number), user), payload=entrance.pack())
        elif kind is CommandKind.EDIT:
            command = evolve(
                command, kind=kind, payload=PostEdit(False, self.rng.randint(1, 5), pick(USERS)).pack()
            )
        elif kind is CommandKind.SET:
            command = evolve(login(str(number), user), kind=kind, payload=self.change(user, channel).pack())
        self.time += self.rng.uniform(-1, 3)
        auth = pick(
            (AuthMethod.UNAUTHENTICATED, AuthMethod.TOKEN, AuthMethod.TOKEN, AuthMethod.ADMINISTRATOR)
        )
        return evolve(command, auth=auth, time=self.time)

    def change(self, user, channel):
        pick = self.rng.choice
        what = pick([what for what, rule in RULES.items() if rule.writer is not Writer.HANDLER])
        rule = RULES[what]
        subject = {
            Scope.BOARD: "",
            Scope.FILE: "",
            Scope.CHANNEL: channel,
            Scope.CHANNEL_OR_BOARD: pick(("", channel)),
        }.get(rule.scope, user)
        which = pick(USERS) if rule.key is Key.USER else "" if rule.key is Key.NONE else pick(CHANNELS)
        value = pick([value for value in VALUES if value is None or rule.values.accepts(value)])
        return SettingChange(what, subject, which, value)


class SettingsTests(SynchronousTestCase):
    def setUp(self):
        self.patch(change_rules, "VALUES_PER_SETTING_MAX", 2)
        self.patch(change_rules, "item_usage", lambda settings: item_usage(settings)._replace(limit=20))
        self.patch(accounts, "TOKENS_MAX", 2)
        self.patch(audit_log, "AUDIT_LOG_ENTRIES_MAX", 3)

    def test_board_reloaded_from_storage_at_any_point_answers_later_commands_like_the_original(self):
        answers = Counter()
        for seed in range(20):
            generator = CommandGenerator(seed)
            original, tables = Driver(StateMachine.empty(9, 9)), MemoryTables(9, 9, 1000)
            for command in FIRST:
                tables.write(original.board.write_batch([original.apply(command)]))
            restored = None
            for number in range(LENGTH):
                if number % 50 == 0:
                    restored = Driver(StateMachine(tables.restored()), original.index)
                command = generator.next(number, original.board)
                outcome = original.apply(command)
                tables.write(original.board.write_batch([outcome]))
                self.assertEqual(comparable(restored.apply(command)), comparable(outcome))
                answers[command.kind, outcome.answer.code == ""] += 1
            self.assertEqual(restored.board.settings.size, original.board.settings.size)
            for what in RULES:
                self.assertEqual(
                    restored.board.settings.by_subject(what), original.board.settings.by_subject(what)
                )
        for kind in (CommandKind.LOGIN, CommandKind.PUBLISH, CommandKind.EDIT, CommandKind.SET):
            self.assertGreater(min(answers[kind, True], answers[kind, False]), 50, answers)


def comparable(outcome):
    """Return the outcome with its rows sorted, since their order within one operation is unspecified."""
    return evolve(outcome, rows=tuple(sorted(outcome.rows, key=repr)))
