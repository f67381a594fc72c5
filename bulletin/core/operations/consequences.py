"""The query for what a change of a channel's privacy or retention would do, with its result."""

from typing import Annotated, Final

from bulletin.core.board.settings import KEEP_DAYS, KEEP_POSTS, PRIVATE
from bulletin.core.board.text import validation
from bulletin.core.limits import CLOCK_MAX
from bulletin.core.operations import budgets
from bulletin.core.operations.channels import ChannelQuery
from bulletin.core.operations.replies import Reply
from bulletin.core.operations.request_fields import is_true, number_field
from bulletin.core.operations.table import operation
from bulletin.core.value_class import value
from bulletin.core.wire.fields import FLAG, Field, Integer, list_of

_NAMES: Final = list_of(validation.name)


@value
class Consequences(Reply):
    """The irreversible effects of a change. Clients ask their user to confirm a change that has any.

    :param publishes: whether earlier posts would become public.
    :param deletes: whether existing posts would be deleted.
    :param published_posts: how many would become public. It is absent if the user may not read them.
    :param deleted_posts: how many would be deleted. It is also absent if the user may not read them.
    :param dropped_guests: the guests who would lose the channel, unless ``set`` has them in ``keep_guests``.
    :param exposed_to_guests: the channel's guests, who would see every member of the board once it is public.
    :param staying_members: the other people who would stay in the channel once it is private. They are listed
        only if the board has let people join channels by themselves.
    """

    publishes: Annotated[bool, Field("publishes", FLAG, default=False, always=True)] = False
    deletes: Annotated[bool, Field("deletes", FLAG, default=False, always=True)] = False
    published_posts: Annotated[int | None, Field("published_posts", Integer(0, CLOCK_MAX), None)] = None
    deleted_posts: Annotated[int | None, Field("deleted_posts", Integer(0, CLOCK_MAX), None)] = None
    dropped_guests: Annotated[tuple[str, ...], Field("dropped_guests", _NAMES, (), always=True)] = ()
    exposed_to_guests: Annotated[tuple[str, ...], Field("exposed_to_guests", _NAMES, (), always=True)] = ()
    staying_members: Annotated[tuple[str, ...], Field("staying_members", _NAMES, ())] = ()


@operation("prever ajuste", "preview_change", budget=budgets.SCAN, first_level=27)
@value
class PreviewChange(ChannelQuery[Consequences]):
    """An owner's request for the consequences of giving a channel these settings. It changes nothing.

    :param private: whether the channel would be private, or None if that stays as it is.
    :param keep_days: the new limit in days, or 0 if there is none to examine.
    :param keep_posts: the new limit in posts, or 0 if there is none to examine.
    """

    private: Annotated[bool | None, Field(f"{PRIVATE} private", is_true, None)] = None
    keep_days: Annotated[int, number_field(f"{KEEP_DAYS} keep_days", 0, CLOCK_MAX, 0)] = 0
    keep_posts: Annotated[int, number_field(f"{KEEP_POSTS} keep_posts", 0, CLOCK_MAX, 0)] = 0
