"""The query for what a removal ends, and what it leaves usable, with its result."""

from typing import Annotated

from bulletin.core.board.settings import ROLE, RULES
from bulletin.core.board.text import validation
from bulletin.core.operations import budgets
from bulletin.core.operations.people_replies import GUEST_TERMS, GuestTerms, objects_field
from bulletin.core.operations.replies import MORE, Reply, Webhook
from bulletin.core.operations.request_fields import OPTIONAL_CHANNEL, OPTIONAL_USER
from bulletin.core.operations.table import Query, operation
from bulletin.core.value_class import value
from bulletin.core.wire.fields import FLAG, Field, Real, list_of, string


@value
class UsableInvitation:
    """A link with which a removed person could return under another name.

    :param space: the space that it joins, or empty for an invitation to the board.
    :param title: the title or name of that space.
    :param guests: the terms of the guests that it creates, or None if it creates members.
    :param creator: the user who issued it; empty if it was issued on a server's machine.
    """

    id: Annotated[str, Field("id", string)]
    space: Annotated[str, Field("space", validation.name, "", always=True)]
    title: Annotated[str, Field("title", string, "", always=True)]
    expires: Annotated[float, Field("expires", Real(-1e18, 1e18))]
    guests: Annotated[GuestTerms | None, GUEST_TERMS] = None
    creator: Annotated[str, Field("creator", validation.name, "")] = ""


@value
class RemovalPreview(Reply):
    """The webhooks that a removal would revoke. The other fields concern only a removal from the board.

    :param invitations: those that stay valid.
    :param has_code: whether the board's invitation code stays valid too.
    :param more: whether a list was truncated.
    :param bots: the bots that would stop.
    :param ownerless_channels: the private channels outside spaces that would lose their last owner.
    :param ownerless_spaces: the titles or names of the spaces that would lose their last owner.
    """

    webhooks: Annotated[tuple[Webhook, ...], objects_field("webhooks", Webhook)]
    invitations: Annotated[tuple[UsableInvitation, ...], objects_field("invitations", UsableInvitation)] = ()
    has_code: Annotated[bool, Field("has_code", FLAG, default=False)] = False
    more: Annotated[bool, MORE] = False
    bots: Annotated[tuple[str, ...], Field("bots", list_of(validation.name), ())] = ()
    ownerless_channels: Annotated[
        tuple[str, ...], Field("ownerless_channels", list_of(validation.name), ())
    ] = ()
    ownerless_spaces: Annotated[tuple[str, ...], Field("ownerless_spaces", list_of(string), ())] = ()


@operation("prever remocao", "preview_removal", budget=budgets.NAMES)
@value
class PreviewRemoval(Query[RemovalPreview]):
    """A request for the effects of removing people from a channel or a space, or from the board if ``channel`` is empty.

    :param role: the role that they would get in ``channel`` instead of being removed. Without a channel, any role
        stands for the dismissal of administrators.
    """

    user: Annotated[str, OPTIONAL_USER]
    channel: Annotated[str, OPTIONAL_CHANNEL]
    members: Annotated[tuple[str, ...], Field("membros members", list_of(validation.name))]
    role: Annotated[str, Field("papel role", RULES[ROLE].values.check, "")] = ""
