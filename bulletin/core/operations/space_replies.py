"""The results of the operations in :mod:`bulletin.core.operations.spaces`."""

from typing import Annotated, Final

from bulletin.core.board.settings import MEMBER, MODERATOR, OWNER
from bulletin.core.board.text import validation
from bulletin.core.limits import CLOCK_MAX
from bulletin.core.operations.people_replies import objects_field
from bulletin.core.operations.replies import Reply, Webhook
from bulletin.core.value_class import value
from bulletin.core.wire.fields import FLAG, Field, Integer, OneOf, Real, list_of, of_type

_COUNT: Final = Integer(0, CLOCK_MAX)
_NAMES: Final = list_of(validation.name)
_LEFT_OUT: Final = Field("de_fora left_out", _NAMES, ())


def _names_by_name(raw: object, field: str) -> dict[str, str]:
    pairs = of_type(dict, raw, field).items()
    return {validation.name(key, field): validation.name(name, field) for key, name in pairs}


@value
class SpaceEntered(Reply):
    """A space that was created or joined, with its channels.

    :param existing: whether the user was a member already.
    :param left_out: the members whom this user can't add.
    """

    space: Annotated[str, Field("espaco space", validation.name)]
    channels: Annotated[tuple[str, ...], Field("canais channels", _NAMES)]
    existing: Annotated[bool, Field("existente", FLAG, english="existing")] = False
    left_out: Annotated[tuple[str, ...], _LEFT_OUT] = ()


@value
class SpaceChannelAdded(Reply):
    """The name of a space's new channel."""

    channel: Annotated[str, Field("canal channel", validation.name)]


@value
class RolesChanged(Reply):
    """The number of users whose role has changed, and the members whom this user can't add."""

    changed: Annotated[int, Field("alterados changed", _COUNT)]
    left_out: Annotated[tuple[str, ...], _LEFT_OUT] = ()


@value
class Space:
    """One space in a list.

    :param title: empty unless the space was renamed.
    :param role: the user's role (``owner``, ``moderator`` or ``member``), or empty.
    :param creator: who created or adopted it; empty for a server's machine, and ``(erased)`` after an erasure.
    :param titles: the title of each of the ``channels``.
    :param posts: how many posts its channels store, including deleted ones.
    :param file_bytes: the size of their attachments.
    :param last_post_at: the Unix time of the newest of those posts, or None.
    :param approval: ``stored``; ``creator`` if the space is approved only while its creator is a teacher; or
        ``none``, as for a pupil's space.
    :param teachers: up to ten of the teachers among its owners and moderators.
    :param lacks_teacher: whether it is an approved space without such a teacher, on a board with teachers.
    :param read_only: whether the contact rule keeps everybody from writing there.
    """

    name: Annotated[str, Field("name", validation.name)]
    title: Annotated[str, Field("title", validation.name, "", always=True)]
    channels: Annotated[tuple[str, ...], Field("channels", _NAMES)]
    archived: Annotated[bool, Field("archived", FLAG)]
    member_count: Annotated[int, Field("member_count", _COUNT)]
    role: Annotated[str, Field("role", validation.name, "", always=True)]
    creator: Annotated[str, Field("creator", validation.name, "", always=True)]
    titles: Annotated[tuple[str, ...], Field("titles", _NAMES, ())] = ()
    posts: Annotated[int, Field("posts", _COUNT, 0)] = 0
    file_bytes: Annotated[int, Field("file_bytes", _COUNT, 0)] = 0
    last_post_at: Annotated[float | None, Field("last_post_at", Real(-1e18, 1e18), None)] = None
    approval: Annotated[str, Field("approval", OneOf(("stored", "creator", "none")), "")] = ""
    teachers: Annotated[tuple[str, ...], Field("teachers", _NAMES, ())] = ()
    lacks_teacher: Annotated[bool, Field("lacks_teacher", FLAG)] = False
    read_only: Annotated[bool, Field("read_only", FLAG)] = False


@value
class SpaceList(Reply):
    """One page of spaces, in order of name.

    :param channel_room: for administrators, how many more active channels the board can have.
    :param unavailable: the requested names that were deleted, or are those of spaces that the user can't
        list. A client must not take them for a similar name.
    """

    spaces: Annotated[tuple[Space, ...], objects_field("spaces", Space)]
    more: Annotated[bool, Field("more", FLAG)] = False
    channel_room: Annotated[int | None, Field("channel_room", _COUNT, None)] = None
    unavailable: Annotated[tuple[str, ...], Field("unavailable", _NAMES, ())] = ()


@value
class SpaceMembers(Reply):
    """A space's whole roster. Each list is sorted by display name.

    :param bots: those in the first three lists that are bots.
    :param removed: for moderators, the users who can't join by link.
    """

    owners: Annotated[tuple[str, ...], Field("owners", _NAMES)]
    moderators: Annotated[tuple[str, ...], Field("moderators", _NAMES)]
    members: Annotated[tuple[str, ...], Field("members", _NAMES)]
    bots: Annotated[tuple[str, ...], Field("bots", _NAMES)]
    removed: Annotated[tuple[str, ...], Field("removed", _NAMES)]
    display_names: Annotated[dict[str, str], Field("display_names", _names_by_name)]

    @property
    def roles(self) -> dict[str, str]:
        """Each user's role, as the setting ``papel`` has it."""
        lists = {OWNER: self.owners, MODERATOR: self.moderators, MEMBER: self.members}
        return {user: role for role, users in lists.items() for user in users}


@value
class MovePreview(Reply):
    """The users who would gain and lose access to a channel, and those whose mute would extend to the space.

    :param webhooks: those that the move would revoke.
    """

    gain: Annotated[tuple[str, ...], Field("ganham gain", _NAMES)]
    lose: Annotated[tuple[str, ...], Field("perdem lose", _NAMES)]
    muted: Annotated[tuple[str, ...], Field("silenciados muted", _NAMES, ())] = ()
    webhooks: Annotated[tuple[Webhook, ...], objects_field("webhooks", Webhook, default=())] = ()
