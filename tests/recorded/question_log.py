"""Records a log in which questions are resolved, accepted and reopened, with the digest after each command.

Each line has a position, a term, a command and a digest. ``question_log.txt`` is from version 1.1.0. To record
another version, run this file as a script in its checkout, with ``PYTHONPATH=.``.
"""

from base64 import b64decode, b64encode
from unittest.mock import patch

from bulletin.core.board.state_machine import StateMachine
from bulletin.core.log.interface import index_of
from tests.core.server.questions_case import HERE, QuestionsTestCase


def replay(commands):
    """Apply the first three words of each line to an empty board, and yield the digests."""
    board = StateMachine.empty(100, 100)
    for position, term, command in commands:
        board.apply(int(position), int(term), b64decode(command))
        board.finish_entry(index_of(int(position)))
        yield board.applied_state().digest.hex()


def _play():
    case = QuestionsTestCase()
    case.setUp()
    case.ask_anonymously(case.bia)
    for who in case.rui, case.marta:
        case.write(who, reply=1)
    for who, operation, seq, remove in (
        (case.bia, "resolve", 1, False),
        (case.bia, "resolve", 1, True),
        (case.bia, "resolve", 1, True),
        (case.bia, "accept", 2, False),
        (case.marta, "accept", 2, False),
        (case.bia, "accept", 3, True),
        (case.marta, "accept", 2, True),
        (case.marta, "accept", 2, False),
        (case.rui, "edit", 2, False),
        (case.bia, "accept", 2, False),
        (case.rui, "delete", 2, False),
        (case.bia, "accept", 3, False),
        (case.bia, "delete", 1, False),
    ):
        case.done(operation, **who, **HERE, seq=seq, remove=remove, message="Outra")


def main():
    with patch.object(StateMachine, "apply", autospec=True, side_effect=StateMachine.apply) as apply:
        _play()
    applied = sorted({call.args[1:] for call in apply.call_args_list})
    commands = [(position, term, b64encode(command).decode()) for position, term, command in applied]
    for command, digest in zip(commands, replay(commands), strict=True):
        print(*command, digest)


if __name__ == "__main__":
    main()
