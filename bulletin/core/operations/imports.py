"""Requests of ``bulletin import``, for control sockets only (:mod:`bulletin.core.board.handlers.imports`).

Importing this module adds them to the table of operations in :mod:`bulletin.core.operations.basics`.
"""

from typing import Annotated, Final

import attrs

from bulletin.core.board.command_rules import Draft
from bulletin.core.board.content.reactions import EMOJIS_MAX
from bulletin.core.board.handlers import imports
from bulletin.core.board.model import Reactions
from bulletin.core.board.settings import TOPIC_BYTES_MAX
from bulletin.core.board.text import validation
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.levels import SERVED_LEVEL
from bulletin.core.limits import CLOCK_MAX
from bulletin.core.operations import budgets
from bulletin.core.operations.basics import valid_emoji
from bulletin.core.operations.files import FILES, Attachment, WriteWithFiles
from bulletin.core.operations.profiles import ABOUT
from bulletin.core.operations.replies import Noted, Reply
from bulletin.core.operations.request_fields import (
    CHANNEL,
    MESSAGE,
    OPTIONAL_USER,
    USER,
    is_true,
    number_field,
)
from bulletin.core.operations.spaces import ROLES_PER_REQUEST_MAX
from bulletin.core.operations.table import Query, Write, operation
from bulletin.core.value_class import value
from bulletin.core.wire.fields import Field, Integer, list_of, of_type, string

_NAMES: Final = list_of(validation.name)
_MEMBERS: Final = Field("membros members", list_of(validation.name, ROLES_PER_REQUEST_MAX), ())
_SOURCE: Final = Field("origem source", validation.operation_id)


def _verifier(raw: object, field: str) -> bytes:
    try:
        verifier = bytes.fromhex(validation.secret(raw, field))
    except ValueError:
        verifier = b""
    if not verifier:
        raise Refusal(Code.INVALID_FIELD, field, Reason.WRONG_TYPE)
    return verifier


def _reactions(raw: object, field: str) -> Reactions:
    reactions = of_type(dict, raw, field)
    if len(reactions) > EMOJIS_MAX:
        raise Refusal(Code.INVALID_FIELD, field, Reason.OUT_OF_RANGE)
    return tuple((valid_emoji(emoji, field), _NAMES(users, field)) for emoji, users in reactions.items())


def _sources(raw: object, field: str) -> dict[str, str]:
    return {
        validation.name(name, field): string(source, field)
        for name, source in of_type(dict, raw, field).items()
    }


def _counts(raw: object, field: str) -> dict[str, int]:
    return {
        validation.name(name, field): Integer(0, CLOCK_MAX)(count, field)
        for name, count in of_type(dict, raw, field).items()
    }


@operation("importar usuario", "import_user", budget=budgets.WRITE)
@value
class ImportUser(Write[Noted]):
    """A request to register an author whose account is locked by a random ``verifier``, perhaps as a guest."""

    user: Annotated[str, USER]
    source: Annotated[str, _SOURCE]
    verifier: Annotated[bytes, Field("verificador verifier", _verifier, pack=bytes.hex)]
    is_guest: Annotated[bool, Field("visitante guest", is_true, default=False)] = False
    about: Annotated[str, ABOUT] = ""

    def first_level(self) -> int:
        return 27 if self.about else super().first_level()

    def draft(self) -> Draft:
        return imports.IMPORT_USER.draft(
            "", imports.NewUser(self.source, self.verifier, self.is_guest, self.about)
        )


@operation("importar canal", "import_channel", budget=budgets.WRITE)
@value
class ImportChannel(Write[Noted]):
    """A request to create a channel for ``total`` imported posts, with its members and ``owner``."""

    user: Annotated[str, OPTIONAL_USER]
    channel: Annotated[str, CHANNEL]
    source: Annotated[str, _SOURCE]
    total: Annotated[int, number_field("total", 0, CLOCK_MAX, required=True)]
    topic: Annotated[str, Field("topico topic", validation.Text(TOPIC_BYTES_MAX), "")] = ""
    is_private: Annotated[bool, Field("privado private", is_true, default=False)] = False
    is_archived: Annotated[bool, Field("arquivado archived", is_true, default=False)] = False
    owner: Annotated[str, Field("dono owner", validation.name, "")] = ""
    members: Annotated[tuple[str, ...], _MEMBERS] = ()

    def first_level(self) -> int:
        return 27 if self.owner or self.members else super().first_level()

    def draft(self) -> Draft:
        new = imports.NewChannel(
            self.source, self.total, self.topic, self.is_private, self.is_archived, self.owner, self.members
        )
        return imports.IMPORT_CHANNEL.draft(self.channel, new)


@operation("importar mensagem", "import_post", budget=budgets.WRITE)
@value
class ImportPost(WriteWithFiles[Noted]):
    """A request to add a channel's imported post ``number``. Its ``timestamp`` is the original time."""

    user: Annotated[str, USER]
    channel: Annotated[str, CHANNEL]
    source: Annotated[str, _SOURCE]
    number: Annotated[int, number_field("numero number", 1, CLOCK_MAX, required=True)]
    message: Annotated[str, MESSAGE]
    reply: Annotated[int, number_field("responde reply", 0, CLOCK_MAX, 0)] = 0
    files: Annotated[tuple[Attachment, ...], FILES] = ()
    reactions: Annotated[Reactions, Field("reacoes reactions", _reactions, (), pack=dict)] = ()
    is_pinned: Annotated[bool, Field("fixada pinned", is_true, default=False)] = False

    def first_level(self) -> int:
        return 27 if self.is_pinned else super().first_level()

    def draft(self) -> Draft:
        files = tuple(file.entry() for file in self.files)
        new = imports.NewPost(self.source, self.number, self.reply, files, self.reactions, self.is_pinned)
        return imports.IMPORT_POST.draft(self.channel, new, self.message)


@value
class ImportProgress(Reply):
    """The state of earlier imports.

    :param sources: the source of each imported channel.
    :param posts: the number of posts that each of them has got so far.
    :param users: the users that were imported from the source in the request.
    :param locked: the imported users, from any source, who have not chosen a password yet.
    :param erased: the erased users, whom an import must not bring back.
    :param unused: the existing channel that can take a public channel's history, if any.
    :param marks: by user name, the users' sources that begin with the request's source and a hyphen. What
        follows the hyphen identifies the person in that export, or marks a bot.
    :param private: the imported channels that are private now.
    :param deleted: the channels that were deleted permanently, imported or not.
    :param level: the board's level, which decides what an import can write.
    """

    sources: Annotated[dict[str, str], Field("origens sources", _sources)]
    posts: Annotated[dict[str, int], Field("totais posts", _counts)]
    users: Annotated[tuple[str, ...], Field("autores authors", _NAMES)]
    locked: Annotated[tuple[str, ...], Field("trancados locked", _NAMES)]
    erased: Annotated[tuple[str, ...], Field("eliminados erased", _NAMES, ())] = ()
    unused: Annotated[str, Field("sem_uso unused", validation.name, "")] = ""
    marks: Annotated[dict[str, str], Field("marcas marks", _sources, {})] = attrs.Factory(dict)
    private: Annotated[tuple[str, ...], Field("privados private", _NAMES, ())] = ()
    deleted: Annotated[tuple[str, ...], Field("removidos deleted", _NAMES, ())] = ()
    level: Annotated[int, number_field("nivel level", 0, CLOCK_MAX, SERVED_LEVEL)] = SERVED_LEVEL
    has_profiles: Annotated[bool, Field("perfis profiles", is_true, default=False)] = False


@operation("listar importacoes", "imports", budget=budgets.LOOKUP)
@value
class ListImports(Query[ImportProgress]):
    """A request for the imported channels, and for the users that were imported from ``source``."""

    source: Annotated[str, _SOURCE]
