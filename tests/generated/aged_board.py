"""Plays three school years that end now, and saves the board as a backup, to be restored and visited.

The first command prints the names and the password::

    python -m tests.generated.aged_board school.backup
    bulletin restore school.backup --data aged-data
    bulletin start --data aged-data
"""

import argparse
import time
from pathlib import Path
from tempfile import TemporaryDirectory
from unittest.mock import patch

from bulletin.roles.server.password_hashing import derive_key
from bulletin.storage.recovery.backup import back_up
from tests.generated.board import OPERATOR, PASSWORD, CheckedBoard
from tests.generated.restoring import save_disk
from tests.generated.school import ADMINISTRATOR, DURATION, SUBSTITUTE, TEACHER, School, scaled_down
from tests.storage.harness import ignore_progress

RUNNING_SECONDS_MAX = 3 * 3600
"""The simulated time that passes between the jumps of the clock."""


def save_aged_board(backup):
    """Write the backup, and return the people who can log in."""
    start = time.time() - DURATION - RUNNING_SECONDS_MAX
    with scaled_down(), patch("tests.support.memory_cluster.WALL", start), TemporaryDirectory() as folder:
        board = CheckedBoard()
        board.disk.blobs.is_shared = False
        school = School(board)
        for _ in school.weeks():
            pass
        people = ADMINISTRATOR, TEACHER, SUBSTITUTE, school.assistant, school.pupil
        # A real server doesn't accept the simulation's fast password hashes.
        board.cluster.derive = lambda password, salt, done: done(derive_key(password, salt))
        for user in people:
            board.do(OPERATOR, "login", user=user, new_password=PASSWORD)
        board.check()
        save_disk(board.disk, Path(folder, "board"))
        back_up(Path(folder, "board"), backup, ignore_progress)
    return people


if __name__ == "__main__":
    parser = argparse.ArgumentParser(prog="python -m tests.generated.aged_board", description=__doc__)
    parser.add_argument("backup", type=Path, help="the file to write")
    users = save_aged_board(parser.parse_args().backup)
    print(f"Restore it with 'bulletin restore'. The password of {', '.join(users)} is '{PASSWORD}'.")
