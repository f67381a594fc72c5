"""The requests that list the teachers and accept a teacher's invitation."""

from typing import Annotated

from bulletin.core.board.command_rules import Draft
from bulletin.core.board.commands import token_id
from bulletin.core.board.handlers.joining import UsedLink
from bulletin.core.board.handlers.teachers import ACCEPT_INVITATION
from bulletin.core.board.text import validation
from bulletin.core.operations import budgets
from bulletin.core.operations.people_replies import objects_field
from bulletin.core.operations.replies import Noted, Reply
from bulletin.core.operations.request_fields import OPTIONAL_USER
from bulletin.core.operations.table import Query, Write, operation
from bulletin.core.value_class import value
from bulletin.core.wire.fields import FLAG, Field, list_of


@operation("aceitar convite", "accept_invitation", budget=budgets.WRITE)
@value
class AcceptInvitation(Write[Noted]):
    """A request to become a teacher with the key of a teacher's invitation, which this uses up."""

    user: Annotated[str, OPTIONAL_USER]
    key: Annotated[str, Field("chave key", validation.secret)]

    def draft(self) -> Draft:
        return ACCEPT_INVITATION.draft("", UsedLink(token_id(self.key)))


@value
class TeacherOrOwner:
    """A person who has the teacher's role, or who owns a space and so may need it.

    :param spaces: the titles of up to three unarchived spaces that the person owns.
    """

    name: Annotated[str, Field("name", validation.name)]
    display_name: Annotated[str, Field("display_name", validation.name)]
    is_teacher: Annotated[bool, Field("teacher", FLAG)]
    spaces: Annotated[tuple[str, ...], Field("spaces", list_of(validation.name))]


@value
class TeacherList(Reply):
    """One page of teachers and owners of spaces, in code point order of their user names."""

    people: Annotated[tuple[TeacherOrOwner, ...], objects_field("people", TeacherOrOwner)]
    more: Annotated[bool, Field("more", FLAG)] = False


@operation("listar professores", "teachers", budget=budgets.NAMES)
@value
class ListTeachers(Query[TeacherList]):
    """A request for the teachers and the owners of spaces, after the name ``after``. For administrators."""

    user: Annotated[str, OPTIONAL_USER] = ""
    after: Annotated[str, Field("desde since", validation.name, "")] = ""
