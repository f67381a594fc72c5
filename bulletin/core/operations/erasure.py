"""Requests of ``bulletin user NAME export`` and ``erase``, which only a server's control socket accepts."""

from collections.abc import Iterable, Sequence
from functools import partial
from typing import Annotated, Any, Final

from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.command_rules import Draft
from bulletin.core.board.handlers import erasure
from bulletin.core.board.handlers.bulk_deletion import BATCH_POSTS
from bulletin.core.board.outcome import Answer, Outcome
from bulletin.core.board.results import Batch
from bulletin.core.board.state import BoardState
from bulletin.core.board.text import validation
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import CLOCK_MAX
from bulletin.core.operations import budgets
from bulletin.core.operations.people_replies import PostsDeleted
from bulletin.core.operations.replies import Noted, PublishedPage, Reply
from bulletin.core.operations.request_fields import OPTIONAL_USER, is_true, number_field
from bulletin.core.operations.table import Query, Write, operation
from bulletin.core.value_class import value
from bulletin.core.wire.fields import Field, Integer, list_of, of_type

AUTHORS_PER_SCAN_MAX: Final = 500

_AUTHOR: Final = Field("qual which", validation.name)
_CURSOR: Final = number_field("cursor", 0, 2**63 - 1, 0)


def _posts(raw: object, field: str) -> tuple[tuple[str, int], ...]:
    pairs = [of_type(list, pair, field) for pair in of_type(list, raw, field)]
    if len(pairs) > BATCH_POSTS or any(len(pair) != 2 for pair in pairs):
        raise Refusal(Code.INVALID_FIELD, field, Reason.OUT_OF_RANGE)
    return tuple((validation.name(name, field), Integer(1, CLOCK_MAX)(seq, field)) for name, seq in pairs)


@value
class UserPosts(PublishedPage):
    """A page of a scan, which may be empty although more follow. The next one begins at ``cursor``."""

    cursor: Annotated[int, _CURSOR] = 0


@operation("listar do usuario", "user_posts", budget=budgets.SCAN)
@value
class ListUserPosts(Query[UserPosts]):
    """A request for the undeleted posts and private messages by a user and their bots, stream by stream.

    :param others: further users, whose posts the same scan finds.
    """

    author: Annotated[str, _AUTHOR]
    cursor: Annotated[int, _CURSOR] = 0
    masks_erased: Annotated[bool, Field("mask_erased", is_true, default=False)] = False
    others: Annotated[
        tuple[str, ...], Field("others", list_of(validation.name, AUTHORS_PER_SCAN_MAX), ())
    ] = ()


def _address(raw: object, field: str) -> tuple[str, str, str]:
    parts = list_of(partial(of_type, str))(raw, field)
    if len(parts) != len(_START) or any(map(validation.CONTROL_IN_TEXT.search, parts)):
        raise Refusal(Code.INVALID_FIELD, field, Reason.OUT_OF_RANGE)
    setting, subject, which = parts
    return setting, subject, which


_START: Final = ("", "", "")
_ADDRESS: Final = Field("cursor", _address, _START)


@value
class UserData(Reply):
    """A page of a user's settings. The next one begins after ``cursor``, and the last one is empty."""

    entries: Annotated[tuple[dict[str, Any], ...], Field("entries", list_of(partial(of_type, dict)), ())] = ()
    cursor: Annotated[tuple[str, str, str], _ADDRESS] = _START


@operation("listar dados", "user_data", budget=budgets.NAMES)
@value
class ListUserData(Query[UserData]):
    """A request for what the settings hold about a user and their bots, without secrets."""

    author: Annotated[str, _AUTHOR]
    cursor: Annotated[tuple[str, str, str], _ADDRESS] = _START


@operation("registrar exportacao", "audit_export", budget=budgets.WRITE)
@value
class AuditExport(Write[Noted]):
    """A request to record in the audit log that a user's posts are exported."""

    user: Annotated[str, OPTIONAL_USER]
    author: Annotated[str, _AUTHOR]

    def draft(self) -> Draft:
        return erasure.AUDIT_EXPORT.draft(self.author, None)


@operation("eliminar usuario", "erase_user", budget=budgets.ERASURE)
@value
class EraseUser(Write[PostsDeleted]):
    """A request for the next step of a user's erasure; see :mod:`bulletin.core.board.handlers.erasure`."""

    user: Annotated[str, OPTIONAL_USER]
    author: Annotated[str, _AUTHOR]
    posts: Annotated[tuple[tuple[str, int], ...], Field("posts", _posts, ())] = ()
    discards_evidence: Annotated[bool, Field("discard_evidence", is_true, default=False)] = False

    def draft(self) -> Draft:
        return erasure.ERASE_USER.draft(self.author, erasure.ErasedPosts(self.posts, self.discards_evidence))

    def result(self, answer: Answer, _board: BoardState) -> PostsDeleted:
        batch = Batch.of(answer)
        return PostsDeleted(batch.count, batch.has_more)

    def changed_posts(self, outcome: Outcome, board: BoardState) -> Sequence[tuple[str, int]]:
        return board.edited_posts(outcome.rows)

    def cleanup_scope(self, _settings: BoardSettings) -> Iterable[str] | None:
        return []
