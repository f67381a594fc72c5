"""The requests about the trash, and the list of its items."""

from collections.abc import Iterable, Sequence
from typing import Annotated, Final

from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.command_rules import Draft
from bulletin.core.board.handlers import trash
from bulletin.core.board.outcome import Outcome
from bulletin.core.board.state import BoardState
from bulletin.core.board.text import validation
from bulletin.core.limits import CLOCK_MAX
from bulletin.core.operations import budgets
from bulletin.core.operations.people_replies import objects_field
from bulletin.core.operations.replies import Noted, Reply
from bulletin.core.operations.request_fields import OPTIONAL_USER, is_true
from bulletin.core.operations.table import Query, Write, operation
from bulletin.core.value_class import value
from bulletin.core.wire.fields import FLAG, TIMESTAMP, Field, Integer, list_of

TRASHED_PER_PAGE: Final = 200

_COUNT: Final = Integer(0, CLOCK_MAX)


@value
class TrashWrite(Write[Noted]):
    """Base class of the requests about one space or channel, which must be given by its exact name."""

    user: Annotated[str, OPTIONAL_USER]
    channel: Annotated[str, Field("canal channel", validation.name)]

    def changed_channels(self, _outcome: Outcome, board: BoardState) -> Sequence[str]:
        return board.settings.trash.covered_by(self.channel)

    def cleanup_scope(self, _settings: BoardSettings) -> Iterable[str] | None:
        return [self.channel]


@operation("mover para a lixeira", "trash", budget=budgets.WRITE)
@value
class MoveToTrash(TrashWrite):
    """A request to move a channel or a space to the trash, where it stays for 30 days.

    :param whole_space: whether ``channel`` names a space. Its first channel can't be trashed alone.
    """

    whole_space: Annotated[bool, Field("espaco_inteiro whole_space", is_true, default=False)] = False

    def draft(self) -> Draft:
        return trash.TRASH.draft(self.channel, trash.TrashScope(self.whole_space))


@operation("restaurar", "restore", budget=budgets.WRITE)
@value
class RestoreFromTrash(TrashWrite):
    """A request to restore a channel or a space from the trash."""

    def draft(self) -> Draft:
        return trash.RESTORE.draft(self.channel, None)


@operation("apagar da lixeira", "delete_trashed", budget=budgets.ERASURE)
@value
class DeleteTrashed(TrashWrite):
    """A request to permanently delete a channel or a space that is in the trash."""

    def draft(self) -> Draft:
        return trash.DELETE_TRASHED.draft(self.channel, None)


@value
class TrashedItem:
    """A space or a channel in the trash.

    :param title: empty if it has none, or if it is a private channel's and the user was no member.
    :param space: the space of a channel that was trashed alone, or empty.
    :param posts: how many posts its channels store, including deleted ones.
    :param trashed_by: empty for a server's machine, and ``(erased)`` after an erasure.
    :param expires_at: the earliest time at which the board deletes it.
    :param may_restore: false for an owner if an administrator trashed it.
    :param deleting: whether its permanent deletion has begun.
    :param keep_days: the lowest age limit of its channels. Older posts expire once it is restored.
    :param postponed_days: the days that the board must still run after a gap in its date, if they end
        after ``expires_at``. Another gap restarts them.
    :param needs_teacher: whether it would return as an active class without a teacher.
    """

    name: Annotated[str, Field("name", validation.name)]
    title: Annotated[str, Field("title", validation.name, "", always=True)]
    is_space: Annotated[bool, Field("is_space", FLAG)]
    space: Annotated[str, Field("space", validation.name, "", always=True)]
    channels: Annotated[tuple[str, ...], Field("channels", list_of(validation.name))]
    member_count: Annotated[int, Field("member_count", _COUNT)]
    posts: Annotated[int, Field("posts", _COUNT)]
    file_bytes: Annotated[int, Field("file_bytes", _COUNT)]
    trashed_by: Annotated[str, Field("trashed_by", validation.name, "", always=True)]
    trashed_at: Annotated[float, Field("trashed_at", TIMESTAMP.check)]
    expires_at: Annotated[float, Field("expires_at", TIMESTAMP.check)]
    may_restore: Annotated[bool, Field("may_restore", FLAG)]
    deleting: Annotated[bool, Field("deleting", FLAG)]
    last_post_at: Annotated[float | None, Field("last_post_at", TIMESTAMP.check, None)] = None
    keep_days: Annotated[int | None, Field("keep_days", _COUNT, None)] = None
    postponed_days: Annotated[int | None, Field("postponed_days", _COUNT, None)] = None
    needs_teacher: Annotated[bool, Field("needs_teacher", FLAG, False)] = False


@value
class TrashList(Reply):
    """One page of the trash, in order of name."""

    items: Annotated[tuple[TrashedItem, ...], objects_field("items", TrashedItem)]
    more: Annotated[bool, Field("more", FLAG)] = False


@operation("listar lixeira", "list_trash", budget=budgets.NAMES)
@value
class ListTrash(Query[TrashList]):
    """A request for the user's own trashed items, after the name ``after``. Administrators get all."""

    user: Annotated[str, OPTIONAL_USER] = ""
    after: Annotated[str | None, Field("desde since", validation.name, None)] = None
