"""The operations that manage bots, and the durable stream of new posts that bots read."""

import re
from collections.abc import Iterable, Sequence
from typing import Annotated, Final

from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.command_rules import Draft
from bulletin.core.board.commands import token_id
from bulletin.core.board.handlers import bots
from bulletin.core.board.text import validation
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.input_checks.imitations import NameUse, UserName
from bulletin.core.limits import PAGE_POSTS_MAX
from bulletin.core.operations import budgets
from bulletin.core.operations.people_replies import objects_field
from bulletin.core.operations.replies import MORE, POSTS, Noted, Reply
from bulletin.core.operations.request_fields import OPTIONAL_USER, number_field
from bulletin.core.operations.table import Query, Write, operation
from bulletin.core.operations.webhooks import NEW_KEY
from bulletin.core.value_class import value
from bulletin.core.wire.fields import FLAG, Field, string
from bulletin.core.wire.publications import Published

_CURSOR: Final = re.compile("[0-9a-f]{1,32}-[0-9]{1,19}")


def make_cursor(board_id: str, clock: int) -> str:
    """Return the position after a Lamport clock. A restored board reuses clocks, but has another id."""
    return f"{board_id}-{clock}"


def split_cursor(cursor: str) -> tuple[str, int]:
    board_id, _, clock = cursor.partition("-")
    return board_id, int(clock)


def valid_cursor(raw: object, field: str) -> str:
    if _CURSOR.fullmatch(cursor := string(raw, field)) is None:
        raise Refusal(Code.INVALID_FIELD, field, Reason.UNKNOWN_VALUE)
    return cursor


@value
class Updates(Reply):
    """New posts, oldest first.

    :param cursor: the position after this page.
    :param more: whether to ask again at once. That may be so even if this page is empty.
    :param was_reset: whether the request's cursor doesn't fit this board. The new one is at its end.
    """

    posts: Annotated[tuple[Published, ...], POSTS]
    cursor: Annotated[str, Field("cursor", valid_cursor)]
    more: Annotated[bool, MORE] = False
    was_reset: Annotated[bool, Field("reset", FLAG)] = False

    def cursor_after(self, post: Published) -> str:
        return make_cursor(split_cursor(self.cursor)[0], post.clock)


@operation("novidades", "updates", budget=budgets.PAGE)
@value
class ListUpdates(Query[Updates]):
    """A request for the new posts that the user may read, in all channels and in their inbox.

    :param cursor: the position from an earlier reply. Without one, the reply has only the current position.
    """

    user: Annotated[str, OPTIONAL_USER] = ""
    cursor: Annotated[str, Field("cursor", valid_cursor, "")] = ""
    limit: Annotated[int, number_field("limite limit", 1, PAGE_POSTS_MAX, PAGE_POSTS_MAX)] = PAGE_POSTS_MAX


@operation("criar robo", "add_bot", budget=budgets.WRITE)
@value
class AddBot(Write[Noted]):
    """A request to add a bot, or to give a revoked one a new token.

    :param key: the bot's token. The client chooses it, so that a retry gives the same one.
    """

    user: Annotated[str, OPTIONAL_USER]
    name: Annotated[str, Field("nome name", validation.writable_name)]
    key: Annotated[str, NEW_KEY]

    def draft(self) -> Draft:
        return bots.ADD_BOT.draft(self.name, bots.BotToken(token_id(self.key)))

    def names(self) -> Sequence[NameUse]:
        return [UserName(self.name, "nome", may_create=True)]

    def is_careful(self) -> bool:
        return True


@operation("revogar robo", "revoke_bot", budget=budgets.WRITE)
@value
class RevokeBot(Write[Noted]):
    """A request to revoke a bot's token."""

    user: Annotated[str, OPTIONAL_USER]
    name: Annotated[str, Field("nome name", validation.name)]

    def draft(self) -> Draft:
        return bots.REVOKE_BOT.draft(self.name, None)

    def cleanup_scope(self, _settings: BoardSettings) -> Iterable[str] | None:
        return []


@value
class Bot:
    """One bot in a list."""

    name: Annotated[str, Field("nome name", validation.name)]
    owner: Annotated[str, Field("dono owner", validation.name)]
    is_revoked: Annotated[bool, Field("revogado revoked", FLAG)]


@value
class BotList(Reply):
    """One page of bots, sorted by name."""

    bots: Annotated[tuple[Bot, ...], objects_field("robos bots", Bot)]
    more: Annotated[bool, MORE] = False


@operation("listar robos", "bots", budget=budgets.NAMES)
@value
class ListBots(Query[BotList]):
    """A request for the user's bots, or for all bots if the user is an administrator.

    :param after: the name after which the page starts.
    """

    user: Annotated[str, OPTIONAL_USER] = ""
    after: Annotated[str, Field("desde since", validation.name, "")] = ""
