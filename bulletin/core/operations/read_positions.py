"""The operation that saves many read positions at once. ``set`` saves a single one."""

from typing import Annotated, Final

from bulletin.core.board.command_rules import Draft
from bulletin.core.board.handlers.read_positions import GENERATION_MAX, MARK_READ, PositionBatch
from bulletin.core.board.text import validation
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import CLOCK_MAX
from bulletin.core.operations import budgets
from bulletin.core.operations.channels import POSITION_LINE, POSITIONS
from bulletin.core.operations.replies import Noted
from bulletin.core.operations.request_fields import OPTIONAL_USER, is_true
from bulletin.core.operations.table import Write, operation
from bulletin.core.value_class import value
from bulletin.core.wire.fields import Field, Integer

POSITIONS_PER_WRITE_MAX: Final = 500
"""This keeps a request below the 64 KiB that a browser sends after its page has closed."""

_GENERATION: Final = Integer(0, GENERATION_MAX)
_SEQ: Final = Integer(0, CLOCK_MAX)


def _parse(text: str, field: str) -> list[tuple[str, int, int]]:
    """Return the name, the generation and the ``seq`` of each line."""
    lines = POSITION_LINE.findall(text)
    if len(lines) > POSITIONS_PER_WRITE_MAX:
        raise Refusal(Code.INVALID_FIELD, field, Reason.TOO_MANY_ITEMS)
    if any(thread != "-" for thread, *_ in lines):
        raise Refusal(Code.INVALID_FIELD, field, Reason.UNKNOWN_VALUE)
    return [
        (
            validation.name(name, field),
            _GENERATION(int(generation), field),
            _SEQ(int(seq), field),
        )
        for _, generation, seq, name in lines
    ]


def _positions(raw: object, field: str) -> str:
    text: str = POSITIONS.check(raw, field)
    _parse(text, field)
    return text


@operation("marcar lidas", "mark_read", budget=budgets.POSITIONS)
@value
class MarkRead(Write[Noted]):
    """A request to save up to 500 read positions, all or none. A higher stored position stays.

    :param positions: a line ``- GENERATION SEQ NAME`` for each conversation.
    :param unmarks: whether the threads of these conversations lose their marks as unread.
    """

    user: Annotated[str, OPTIONAL_USER]
    positions: Annotated[str, Field("posicoes positions", _positions)]
    unmarks: Annotated[bool, Field("desmarcar unmark", is_true, default=False)] = False

    def draft(self) -> Draft:
        return MARK_READ.draft("", PositionBatch(_parse(self.positions, "posicoes"), self.unmarks))
