"""Bugs that every server shares, for rehearsing a recovery on a real board.

    PATH=$PWD/tests/processes/planted:$PATH

From then on, ``bulletin`` has the bugs, and the installed ``bulletin`` stands for the corrected version. Users
trigger the bugs:

    a post with BOOM, or the reaction 💣    fails whenever it is applied
    a post with LATENT                      is acknowledged, but fails on replay. The servers stop writing
                                            their tables, accept posts for 15 more seconds, and are killed
    the reaction 🧨                         is a row that the loader refuses, and that may be dropped
    a display name with UNREADABLE          is such a row that may not be dropped. The word works in any
                                            setting that is a text, such as a topic
"""

import os
import signal
import threading
import time
from contextlib import ExitStack

from bulletin.cli.main import main
from bulletin.core.board.settings_store import SettingsStore
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.server.replica import Replica
from tests.equipment.simulation.mutants import Bug

SECONDS_UNTIL_KILL = 15


def _fail_after_handler(original, board, command, payload, actor):
    result = original(board, command, payload, actor)
    if "BOOM" in command.message or "💣".encode() in command.payload:
        raise KeyError(command.message)
    return result


def _refuse_marked_values(original, store, setting, groups, **options):
    def check(group):
        for which, value in group[2].items():
            if "🧨" in which or (isinstance(value, str) and "UNREADABLE" in value):
                raise ValueError(value)
        return group

    original(store, setting, map(check, groups), **options)


def _note_start(original, board, *arguments, **options):
    original(board, *arguments, **options)
    board.loaded_at, board.is_doomed = time.time(), False


def _fail_on_replay(original, board, command, payload, actor):
    if "LATENT" in command.message:
        if command.time < board.loaded_at:
            raise KeyError(command.message)
        board.is_doomed = True
        threading.Timer(SECONDS_UNTIL_KILL, os.kill, (os.getpid(), signal.SIGKILL)).start()
    return original(board, command, payload, actor)


def _let_tables_lag(original, replica, now):
    if not replica.board.is_doomed:
        original(replica, now)


FAILING_COMMAND = Bug("", "a handler raises", StateMachine, "_execute", _fail_after_handler)
UNREADABLE_ROW = Bug("", "the loader refuses a value", SettingsStore, "_load", _refuse_marked_values)
FAILING_REPLAY = (
    Bug("", "a board knows when it was loaded", StateMachine, "__init__", _note_start),
    Bug("", "a command from before that raises", StateMachine, "_execute", _fail_on_replay),
    Bug("", "the command never reaches the tables", Replica, "_write", _let_tables_lag),
)


def run_with_bugs():
    with ExitStack() as planted:
        for bug in (FAILING_COMMAND, UNREADABLE_ROW, *FAILING_REPLAY):
            planted.enter_context(bug.planted())
        main()
