"""The requests that change and show a handle, such as ``@oncall``."""

from typing import Annotated, Final

import attrs

from bulletin.core.board.command_rules import Draft
from bulletin.core.board.handlers.handles import SET_HANDLE, HandleChange, person_error
from bulletin.core.board.state import BoardState
from bulletin.core.board.text import validation
from bulletin.core.board.text.mentions import has_namesake, is_handle_name
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import HANDLE_CHARACTERS_MAX, HANDLE_PEOPLE_MAX
from bulletin.core.operations import budgets
from bulletin.core.operations.replies import Noted, Reply
from bulletin.core.operations.request_fields import OPTIONAL_USER, is_true
from bulletin.core.operations.table import Query, Write, operation
from bulletin.core.value_class import value
from bulletin.core.wire.fields import FLAG, Field, list_of

_USERS: Final = list_of(validation.name)


def _handle_name(raw: object, field: str) -> str:
    name = validation.name(raw, field)
    if len(name) > HANDLE_CHARACTERS_MAX or not is_handle_name(name):
        raise Refusal(Code.INVALID_FIELD, field, Reason.NOT_A_HANDLE)
    return name


def _people(raw: object, field: str) -> tuple[str, ...]:
    people = tuple(dict.fromkeys(_USERS(raw, field)))
    if len(people) > HANDLE_PEOPLE_MAX:
        raise Refusal(Code.INVALID_FIELD, field, Reason.HANDLE_TOO_LARGE)
    return people


_NAME: Final = Field("nome name", _handle_name)


@operation("definir mencao coletiva", "set_handle", budget=budgets.ROSTER, first_level=27)
@value
class SetHandle(Write[Noted]):
    """A request to replace a handle's people. An administrator's request also creates or deletes the handle.

    :param name: one lowercase word, without the ``@``.
    :param people: up to 100 user names. Without this field, the people stay.
    :param removes: whether to delete the handle.
    """

    user: Annotated[str, OPTIONAL_USER]
    name: Annotated[str, _NAME]
    people: Annotated[tuple[str, ...] | None, Field("membros members", _people, None)] = None
    removes: Annotated[bool, Field("remover remove", is_true, default=False)] = False

    def draft(self) -> Draft:
        people = None if self.people is None else list(self.people)
        return SET_HANDLE.draft(self.name, HandleChange(people, self.removes))

    def check_texts(self, board: BoardState) -> Refusal | None:
        is_new = not (self.removes or board.settings.handles.exists(self.name))
        # This check skips guests. They are refused later anyway, and this refusal would reveal the name of a
        # person whom they may not see.
        if is_new and self.user not in board.settings.guests.names and has_namesake(self.name, board.names):
            return Refusal(Code.NAME_IN_USE, "nome", Reason.HANDLE_HAS_NAMESAKE)
        return None

    def explain(self, refusal: Refusal, board: BoardState) -> Refusal:
        for user in self.people or () if refusal.field == "membros" else ():
            if person_error(board, user) is refusal.code:
                return attrs.evolve(refusal, member=user)
        return refusal


@value
class HandleShown(Reply):
    """A handle's people.

    :param people: their user names, sorted.
    :param may_change: whether the user may replace them.
    """

    people: Annotated[tuple[str, ...], Field("members", _USERS)]
    may_change: Annotated[bool, Field("may_change", FLAG)]


@operation("mencao coletiva", "handle", budget=budgets.NAMES, first_level=27)
@value
class ShowHandle(Query[HandleShown]):
    """A request for a handle's people. The setting ``handles`` has the names of all handles."""

    user: Annotated[str, OPTIONAL_USER]
    name: Annotated[str, _NAME]
