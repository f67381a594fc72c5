"""Records logs of the generated test at each level, with what every command did under each revision.

``python -m tests.recorded.released_rules`` appends the newest level's run to ``released_rules.xz``. Run it only
for a release, never to make the test pass. The runs of earlier levels stay, because no board is served at them.
"""

import lzma
from pathlib import Path
from unittest.mock import patch
from zlib import crc32

import attrs
import msgpack

from bulletin.core.board import commands
from bulletin.core.board.gates import REVISION_OF_LEVEL
from bulletin.core.board.rows import EditRow, SettingRow
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.levels import NEWEST_LEVEL, SERVED_LEVEL
from bulletin.core.limits import CHANNELS_MAX, USERS_MAX

RECORDING = Path(__file__).with_suffix(".xz")


def load():
    """Return the runs. Each has a level, a log of positions and commands, and the effects by revision."""
    return msgpack.unpackb(lzma.decompress(RECORDING.read_bytes()), strict_map_key=False)


def replay(level, log, revision):
    """Apply a log to an empty board under the rules of a revision, and yield a checksum for each command."""
    board = StateMachine.empty(USERS_MAX, CHANNELS_MAX)
    board.level, is_as_recorded = level, revision == REVISION_OF_LEVEL[level]
    for position, encoded in log:
        outcome = board.apply(position, 1, encoded if is_as_recorded else _with_revision(encoded, revision))
        yield crc32(msgpack.packb(_effects(outcome))) & 0xFFFF


def _with_revision(encoded, revision):
    """No board runs at a revision older than the first level's, but its log may still have such commands."""
    return commands.encode(attrs.evolve(commands.decode(encoded), revision=revision))


def _effects(outcome):
    """Return what servers must agree on: the answer, and what is stored."""
    answer, post = outcome.answer, outcome.post
    settings = {
        (row.setting, row.subject, row.which): row.value for row in outcome.rows if type(row) is SettingRow
    }
    return (
        (answer.code, answer.field, answer.reason, answer.flag, answer.number, answer.chain, answer.clock),
        sorted(settings.items()),
        [(row.number, row.seq, row.by, row.mentions) for row in outcome.rows if type(row) is EditRow],
        post and (post.reply, post.thread, post.mentions, post.may_mention_all, post.by_administrator),
        len(outcome.rows),
    )


def record_log(level, rounds):
    """Run the generated test, and return the positions and commands that it has applied, with a level's revision."""
    from tests.generated import campaign  # noqa: PLC0415 - the replay needs none of its slow imports

    campaign.scripted_board()  # It is cached from here on, so its commands stay out of this log.
    with patch.object(StateMachine, "apply", autospec=True, side_effect=StateMachine.apply) as apply:
        campaign.run_at_level(max(level, SERVED_LEVEL), rounds)
    revision = REVISION_OF_LEVEL[level]
    return sorted({(call.args[1], _with_revision(call.args[3], revision)) for call in apply.call_args_list})


def main():
    log, revision = record_log(NEWEST_LEVEL, 40), REVISION_OF_LEVEL[NEWEST_LEVEL]
    runs = [run for run in load() if run[0] < NEWEST_LEVEL]
    runs.append((NEWEST_LEVEL, log, {revision: list(replay(NEWEST_LEVEL, log, revision))}))
    RECORDING.write_bytes(lzma.compress(msgpack.packb(runs)))


if __name__ == "__main__":
    main()
