"""Tests that passwords, permissions and settings are the same on every server, even after a restart."""

from collections import Counter
from random import Random

from attrs import evolve
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board import changes
from bulletin.core.board.commands import Amendment, Change, Entrance, Kind, Proof
from bulletin.core.board.settings import RULES, Place
from bulletin.core.board.state_machine import Board
from tests.core.board.scripts import Driver, Tables, create, login, publish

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
        kind = pick((Kind.LOGIN, Kind.PUBLISH, Kind.AMEND, Kind.SET, Kind.SET))
        command = publish(str(number), user, channel)
        if kind is Kind.LOGIN:
            known = board.settings.known_password(user) if self.rng.random() < 0.9 else b"another"
            verifier = pick((b"", b"", b"one", b"two")) if known else b"one"
            entrance = Entrance(
                known, verifier, self.rng.randbytes(4).hex(), "", self.time + self.rng.uniform(0, 50), ""
            )
            command = evolve(login(str(number), user), detail=entrance.pack())
        elif kind is Kind.AMEND:
            command = evolve(
                command, kind=kind, detail=Amendment(False, self.rng.randint(1, 5), pick(USERS)).pack()
            )
        elif kind is Kind.SET:
            command = evolve(login(str(number), user), kind=kind, detail=self.change(user, channel).pack())
        self.time += self.rng.uniform(-1, 3)
        proof = pick((Proof.OPEN, Proof.TOKEN, Proof.TOKEN, Proof.ADMINISTRATOR))
        return evolve(command, proof=proof, time=self.time)

    def change(self, user, channel):
        pick = self.rng.choice
        what = pick(tuple(RULES))
        rule = RULES[what]
        whose = {Place.BOARD: "", Place.CHANNEL: channel, Place.ANYWHERE: pick(("", channel))}.get(
            rule.place, user
        )
        which = pick(USERS) if rule.names else pick(CHANNELS) if rule.place is Place.OWN else ""
        value = pick([value for value in VALUES if value is None or rule.takes(value)])
        return Change(what, whose, which, value)


class SettingsTests(SynchronousTestCase):
    def setUp(self):
        self.patch(changes, "ENTRIES_MAX", 2)
        self.patch(changes, "SETTINGS_MAX", 20)
        self.patch(changes, "TOKENS_MAX", 2)
        self.patch(changes, "AUDIT_LOG_ENTRIES_MAX", 3)

    def test_settings_restored_at_any_point_give_the_same_outcomes(self):
        answers = Counter()
        for seed in range(20):
            generator = CommandGenerator(seed)
            original, tables = Driver(Board.empty(9, 9)), Tables(9, 9, 1000)
            for command in FIRST:
                tables.write(original.board.applied([original.one(command)]))
            restored = None
            for number in range(LENGTH):
                if number % 50 == 0:
                    restored = Driver(Board(tables.restored()), original.index)
                command = generator.next(number, original.board)
                outcome = original.one(command)
                tables.write(original.board.applied([outcome]))
                self.assertEqual(comparable(restored.one(command)), comparable(outcome))
                answers[command.kind, outcome.answer.code == ""] += 1
            self.assertEqual(restored.board.settings.size, original.board.settings.size)
            for what in RULES:
                self.assertEqual(restored.board.settings.places(what), original.board.settings.places(what))
        for kind in (Kind.LOGIN, Kind.PUBLISH, Kind.AMEND, Kind.SET):
            self.assertGreater(min(answers[kind, True], answers[kind, False]), 50, answers)


def comparable(outcome):
    """Return the outcome with its rows sorted, since their order within one operation is unspecified."""
    return evolve(outcome, rows=tuple(sorted(outcome.rows, key=repr)))
