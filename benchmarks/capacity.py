"""Measure the writes that consult a university's settings.

    python -m benchmarks.capacity [--semesters 2]

It runs the state machine alone. Times are CPU time. `benchmarks.campus` measures memory and startup.
"""

import argparse
import gc
import itertools
import random
import time

import attrs

from bulletin.core.board.actor import Actor
from bulletin.core.board.change_rules import SettingChange
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.gates import REVISION
from bulletin.core.board.handlers.group_conversations import OPEN_GROUP, GroupMembers
from bulletin.core.board.handlers.setting_changes import SET
from bulletin.core.board.model import StreamHead, StreamKind
from bulletin.core.board.rows import SettingRow, StoredState
from bulletin.core.board.state import BoardState
from tests.core.board.command_builders import login

USERS = [f"aluno{number}" for number in range(20_000)]
COURSES, GROUPS = 2000, 3000
"""Each semester adds this many."""


def settings_of(courses, groups, rng):
    yield from (("senha", user, "", bytes(48)) for user in USERS)
    for course in courses:
        members = rng.sample(USERS, 40)
        yield "privado", course, "", True
        for user in members:
            yield "papel", course, user, "membro"
            yield "lido", user, course, 1000
        for seq in range(40):
            yield from (("reacao", f"{course} {seq}", f"👍 {user}", 10**6) for user in rng.sample(members, 3))
    for group in groups:
        members = rng.sample(USERS, 4)
        yield from ((setting, group, "", True) for setting in ("grupo", "privado"))
        yield "criador_grupo", group, "", members[0]
        yield from (("papel", group, user, "membro") for user in members)


def load(semesters, rng):
    courses = [f"curso{number}" for number in range(semesters * COURSES)]
    groups = [f"grupo-{number:012x}" for number in range(semesters * GROUPS)]
    names = [(StreamKind.INBOX, name) for name in USERS]
    names += [(StreamKind.CHANNEL, name) for name in courses + groups]
    streams = [StreamHead(number, *each, number) for number, each in enumerate(names, 1)]
    rows = itertools.starmap(SettingRow, settings_of(courses, groups, rng))
    board = BoardState(attrs.evolve(StoredState.empty(10**6, 10**6), streams=streams, settings=rows))
    return board, courses


def main():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--semesters", type=int, default=2)
    gc.disable()
    rng, clocks = random.Random(1), itertools.count(1)
    board, courses = load(parser.parse_args().semesters, rng)
    board.settings.set("limite_itens", "", "", 10**9)

    def measure(name, rule, payloads):
        command, started = login("id", ""), time.process_time()
        for payload in payloads:
            actor = Actor(rng.choice(USERS[:COURSES]), AuthMethod.TOKEN, 0.0, next(clocks), REVISION)
            rule.handler(board, actor, attrs.evolve(command, salt=rng.randbytes(16)), payload)
        print(f"{name}: {(time.process_time() - started) / len(payloads) * 1000:.2f} ms")

    for name in ("a role, while the audit log fills", "a role, with a full audit log"):
        measure(
            name, SET, [SettingChange("papel", rng.choice(courses), user, "membro") for user in USERS[:1000]]
        )
    measure("a new group conversation", OPEN_GROUP, [GroupMembers(rng.sample(USERS, 3)) for _ in range(100)])
    measure("a removal", SET, [SettingChange("banido", "", user, True) for user in USERS[-100:]])


if __name__ == "__main__":
    main()
