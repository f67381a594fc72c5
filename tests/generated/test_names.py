"""Names are opaque: with awkward ones, the script must have the same results as with its own short ones.

So a name that is cut at a blank, folded, or taken for a longer one shows here, without any model.
"""

import re
from functools import cache
from urllib.parse import unquote

import attrs
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.rows import SettingRow
from bulletin.core.board.subjects import reactions
from bulletin.core.operations.feed import NAME_PREFIX
from tests.generated.board import OPERATOR, AwkwardBoard, CheckedBoard, Request
from tests.generated.cast import with_awkward_names
from tests.generated.script import SCENES

_DERIVED = re.compile(r"bib_[\w-]+|[\w-]{32,}")
"""Tokens, keys and hashes, which may depend on a name's bytes."""

_IGNORED_FIELDS = {"size", "tamanho", "cursor"}

_ADVICE = (
    "The result depends on how a name is spelled. Look for a name that is split, folded or used as a prefix. "
    "Only a field that depends on the bytes of names, such as a size, belongs in _IGNORED_FIELDS."
)


@cache
def _comparable_text(text):
    return with_awkward_names(_DERIVED.sub("(derived)", unquote(text)))  # A reminder has a link.


def comparable(value):
    """Return a reply or a row with awkward names, and without what depends on their bytes or their order."""
    if isinstance(value, str):
        return _comparable_text(value)
    if isinstance(value, list | tuple):
        return sorted(map(comparable, value), key=repr)
    if isinstance(value, dict):
        return {
            comparable(key): comparable(item) for key, item in value.items() if key not in _IGNORED_FIELDS
        }
    return "(derived)" if isinstance(value, bytes) else value


def look_around(board):
    """Ask for what an open page would: the events since the last time, and the unread posts."""
    board.do("ana", "changes", cursor=board.cursors.get("changes"), attention=True)
    board.do("ana", "unread")
    board.send(Request("ana", "history", {"channel": "forum", "summary_for": "ana"}))


def transcript(board_class):
    """Play the script, and yield every reply and every change of a setting."""
    lines = []

    class RecordingBoard(board_class):
        def check(self):
            """Skip the reloads, which the other generated tests make."""

        def _receive(self, request, call):
            lines.append([request.operation, comparable(call.data)])
            super()._receive(request, call)

        def _check_outcome(self, outcome):
            rows = (row for row in outcome.rows if isinstance(row, SettingRow))
            lines.append(comparable([attrs.asdict(row, recurse=False) for row in rows]))

    with RecordingBoard().explaining_failure() as board:
        for scene in SCENES:
            scene(board)
            look_around(board)
            yield from lines
            lines.clear()
        for user in "ana", "bia", "caio":
            page = board.do(OPERATOR, "user_data", which=user)
            while page.get("entries"):
                page = board.do(OPERATOR, "user_data", which=user, cursor=page["cursor"])
        board.do("ana", "changes", listeners=f"{NAME_PREFIX}davi", cursor=board.cursors["changes"])
        board.set("root", "cota_canais", 1)
        board.set("root", "sem_limite", None, which="ana")
        board.send(Request("ana", "channel", {"channel": "excesso"}))
        board.erase("caio")
        look_around(board)
    yield from lines


class NameTests(SynchronousTestCase):
    def test_awkward_names_change_no_reply_and_no_stored_value(self):
        self.patch(reactions, "FEW_REACTIONS_MAX", 0)  # Any reaction makes a post popular.
        for short, awkward in zip(transcript(CheckedBoard), transcript(AwkwardBoard), strict=True):
            self.assertEqual(awkward, short, _ADVICE)
