"""The command that raises the board's level (see :mod:`bulletin.core.levels`)."""

from typing import Final, Self

from bulletin.core.board.actor import Actor
from bulletin.core.board.command_rules import BOARD, Access, CommandRule
from bulletin.core.board.commands import AuthMethod, Command, Payload
from bulletin.core.board.gates import REVISION_OF_LEVEL, Gate
from bulletin.core.board.handlers.bot_membership import enforce_at_upgrade
from bulletin.core.board.handlers.read_receipts import update_receipts
from bulletin.core.board.handlers.saved_posts import save_marked_posts
from bulletin.core.board.settings import ANNOUNCEMENTS
from bulletin.core.board.staff_posts import RECORDED_FROM_LEVEL, record_current_staff
from bulletin.core.board.state import BoardState
from bulletin.core.levels import REPLAYABLE_LEVELS
from bulletin.core.value_class import value

_RECEIPTS_LEVEL: Final = 20
_SAVED_POSTS_LEVEL: Final = 26


@value
class NewLevel(Payload):
    """The payload of a command that raises the board's level."""

    level: int

    @classmethod
    def unpack(cls, data: bytes) -> Self:
        """Decode the payload, and raise ``ValueError`` if this version doesn't support the level."""
        new = super().unpack(data)
        if type(new.level) is not int or new.level not in REPLAYABLE_LEVELS:
            raise ValueError(f"unsupported level {new.level!r}")
        return new


def raise_level(board: BoardState, actor: Actor, level: int) -> None:
    """Convert the settings to a level, unless the board already has it or a higher one."""
    if board.level < _RECEIPTS_LEVEL <= level:
        update_receipts(board, board.settings.by_subject(ANNOUNCEMENTS))
    if REVISION_OF_LEVEL[board.level] < Gate.BOTS_FOLLOW_OWNERS <= REVISION_OF_LEVEL[level]:
        enforce_at_upgrade(board, actor)
    if board.level < RECORDED_FROM_LEVEL <= level:
        record_current_staff(board)
    if board.level < _SAVED_POSTS_LEVEL <= level:
        save_marked_posts(board)
    board.level = max(board.level, level)


def _raise_level(board: BoardState, actor: Actor, _command: Command, new: NewLevel) -> None:
    raise_level(board, actor, new.level)


RAISE_LEVEL: Final = CommandRule(
    kind=22, payload=NewLevel, handler=_raise_level, applies_to=BOARD, needs=Access.NONE, when_muted=True,
    who=lambda _settings, actor, *_: actor.auth is AuthMethod.ADMINISTRATOR,
)  # fmt: skip
