"""The request that lists the public channels for browsing, with its result."""

from typing import Annotated

from bulletin.core.board.settings import RULES, TITLE, TOPIC
from bulletin.core.board.text import validation
from bulletin.core.limits import CLOCK_MAX
from bulletin.core.operations import budgets
from bulletin.core.operations.people_replies import objects_field
from bulletin.core.operations.replies import Reply
from bulletin.core.operations.request_fields import OPTIONAL_USER
from bulletin.core.operations.table import Query, operation
from bulletin.core.value_class import value
from bulletin.core.wire.fields import FLAG, Field, Integer


@value
class PublicChannel:
    """A public channel that is not archived.

    :param is_joinable: whether people join and leave it. Otherwise everybody is in it.
    :param has_joined: whether the user is in it.
    :param is_for_everybody: whether it has the setting ``for_everybody``, which matters only under ``joining``.
    :param member_count: how many are in a joinable channel.
    """

    name: Annotated[str, Field("name", validation.name)]
    is_joinable: Annotated[bool, Field("joinable", FLAG)]
    has_joined: Annotated[bool, Field("joined", FLAG)]
    is_for_everybody: Annotated[bool, Field("for_everybody", FLAG)]
    title: Annotated[str, Field("title", RULES[TITLE].values.check, "")] = ""
    topic: Annotated[str, Field("topic", RULES[TOPIC].values.check, "")] = ""
    member_count: Annotated[int | None, Field("member_count", Integer(0, CLOCK_MAX), None)] = None


@value
class PublicChannelList(Reply):
    """One page of public channels, in code point order of their names."""

    channels: Annotated[tuple[PublicChannel, ...], objects_field("channels", PublicChannel)]
    more: Annotated[bool, Field("more", FLAG)] = False


@operation("listar canais publicos", "public_channels", budget=budgets.NAMES, first_level=27)
@value
class ListPublicChannels(Query[PublicChannelList]):
    """A request for the public channels with their topics and member counts, after the name ``after``."""

    user: Annotated[str, OPTIONAL_USER] = ""
    after: Annotated[str, Field("desde since", validation.name, "")] = ""
