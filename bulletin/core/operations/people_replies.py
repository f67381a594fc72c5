"""The results of the operations in :mod:`bulletin.core.operations.people`."""

from typing import Annotated, Any, Final

from bulletin.core.board.access.guests import invited_channels, space_links_create_guests
from bulletin.core.board.access.links import LinkKind
from bulletin.core.board.gates import REVISION_OF_LEVEL
from bulletin.core.board.identity_provider import AS_MEMBERS
from bulletin.core.board.settings import GUEST_LINK, INVITE_ONLY, LINK, POLICY, RULES, TITLE
from bulletin.core.board.state import BoardState
from bulletin.core.board.text import validation
from bulletin.core.limits import CLOCK_MAX
from bulletin.core.operations.replies import Reply, Webhook
from bulletin.core.value_class import value
from bulletin.core.wire.fields import (
    FLAG,
    Field,
    Integer,
    OneOf,
    Real,
    list_of,
    object_of,
    string,
    to_fields,
)

_COUNT: Final = Integer(0, CLOCK_MAX)
_TIME: Final = Real(-1e18, 1e18)
_KIND: Final = Field("tipo kind", OneOf(LinkKind), pack=str)
_CREATES_ACCOUNTS: Final = Field("cria_contas creates_accounts", FLAG, default=False)
_FOR_TEACHER: Final = Field("professor teacher", FLAG, default=False)
_EXPIRES: Final = Field("ate expires", _TIME)
_GUEST: Final = Field("visitante guest", FLAG, default=False)
_GUEST_UNTIL: Final = Field("visitante_ate guest_until", _TIME, 0.0)


def _optional_name(names: str) -> Field:
    return Field(names, validation.name, "", always=True)


def objects_field(names: str, cls: type, **options: Any) -> Field:
    return Field(
        names,
        list_of(object_of(cls)),
        pack=lambda items: [to_fields(item, aliases=True) for item in items],
        **options,
    )


@value
class About(Reply):
    """The public metadata of a board. ``name`` is empty until an administrator sets it.

    :param sso: the name of its single sign-on provider, or empty.
    :param page_url: the URL of its web UI, or empty if that is not set.
    :param has_mail: whether e-mail is switched on.
    :param privacy_url: the URL of the institution's privacy notice, or empty.
    :param awaits_setup: whether it is invite-only, and has neither an administrator nor an invitation code.
    """

    name: Annotated[str, _optional_name("nome name")]
    policy: Annotated[str, Field("politica policy", validation.name)]
    has_administrator: Annotated[bool, Field("administrado has_administrator", FLAG)]
    sso: Annotated[str, Field("sso", validation.name, "")] = ""
    is_sso_required: Annotated[bool, Field("sso_required", FLAG, default=False)] = False
    page_url: Annotated[str, Field("pagina page_url", string, "")] = ""
    privacy_url: Annotated[str, Field("privacidade privacy_url", string, "")] = ""
    has_mail: Annotated[bool, Field("correio mail", FLAG, default=False)] = False
    awaits_setup: Annotated[bool, Field("awaits_setup", FLAG, default=False)] = False

    @property
    def access(self) -> str:
        """The policy in English: ``open``, ``accounts`` or ``invite``."""
        return RULES[POLICY].values.english.get(self.policy, self.policy)


@value
class Person:
    """One user in a list of people.

    :param display_name: empty if the user has not chosen one.
    :param muted_until: when the user's mute on the whole board ends, in seconds since the epoch; or 0.
    :param owner: the owner of a bot, or empty for a person.
    :param may_invite: whether an administrator has made the user a teacher, whose join links create accounts.
    :param guest_until: when a guest's access ends, in seconds since the epoch; or 0.
    """

    name: Annotated[str, Field("nome name", validation.name)]
    display_name: Annotated[str, _optional_name("apelido display_name")]
    has_password: Annotated[bool, Field("senha has_password", FLAG)]
    is_administrator: Annotated[bool, Field("administrador administrator", FLAG)]
    is_removed: Annotated[bool, Field("banido removed", FLAG)]
    muted_until: Annotated[float, Field("silenciado muted_until", _TIME)]
    owner: Annotated[str, Field("dono owner", validation.name, "")] = ""
    may_invite: Annotated[bool, Field("convida may_invite", FLAG, default=False)] = False
    is_guest: Annotated[bool, _GUEST] = False
    guest_until: Annotated[float, _GUEST_UNTIL] = 0.0


@value
class ClaimedName:
    """A user, and the value of their name claim at the identity provider."""

    user: Annotated[str, Field("user", validation.name)]
    name: Annotated[str, Field("name", validation.name)]


@value
class People(Reply):
    """One page of people, in order of registration.

    :param unverified: for administrators, those whom the provider's name claim does not identify.
    :param claimed: for administrators, those whom it identifies by another name than their user name.
    :param sso_only: for administrators, those who have no usable password despite ``has_password``.
    :param guest_channels: for administrators who ask about one guest, the channels that the guest can read.
        If they ask about a member, and ``joining`` has ever been on, these are the channels that the member
        would keep as a guest.
    """

    people: Annotated[tuple[Person, ...], objects_field("pessoas people", Person)]
    more: Annotated[bool, Field("mais more", FLAG)] = False
    unverified: Annotated[tuple[str, ...], Field("unverified", list_of(validation.name), ())] = ()
    claimed: Annotated[tuple[ClaimedName, ...], objects_field("claimed", ClaimedName, default=())] = ()
    sso_only: Annotated[tuple[str, ...], Field("sso_only", list_of(validation.name), ())] = ()
    guest_channels: Annotated[tuple[str, ...], Field("guest_channels", list_of(validation.name), ())] = ()


@value
class GroupOpened(Reply):
    """The channel of a group conversation, and whether it already existed."""

    channel: Annotated[str, Field("canal channel", validation.name)]
    existing: Annotated[bool, Field("existente", FLAG, english="existing")]


@value
class PostsDeleted(Reply):
    """The number of posts that a request has deleted, and whether to repeat it even if that is 0."""

    count: Annotated[int, Field("apagadas deleted", _COUNT)]
    more: Annotated[bool, Field("mais more", FLAG, default=False)] = False


@value
class GuestTerms:
    """The access of the guests that a link creates. A link without these terms creates members.

    :param channels: all that they can read.
    :param until: when their access ends, in seconds since the epoch; or 0.
    :param sso_members: whether those whom the provider's join rule admits become members instead.
    :param titles: what an invitation's ``channels`` are called now. It is empty if none was renamed.
    """

    channels: Annotated[tuple[str, ...], Field("channels", list_of(validation.name))]
    until: Annotated[float, Field("until", _TIME, 0.0)] = 0.0
    sso_members: Annotated[bool, Field("sso_members", FLAG, default=False)] = False
    titles: Annotated[tuple[str, ...], Field("titles", list_of(string), ())] = ()


GUEST_TERMS: Final = Field("guests", object_of(GuestTerms), None, pack=to_fields)


def guest_terms(board: BoardState, link_id: str) -> GuestTerms | None:
    """Return what a link would now give a new account, or None if that would be a member."""
    settings, provider = board.settings, board.settings.logins.provider
    sso_members = provider is not None and provider.join_as == AS_MEMBERS
    if (invitation := settings.get(GUEST_LINK, "", link_id)) and settings.policy == INVITE_ONLY:
        channels = tuple(invited_channels(settings, invitation))
        titles = tuple(settings.get(TITLE, channel) or channel for channel in channels)
        return GuestTerms(channels, invitation.until, sso_members, () if titles == channels else titles)
    space = settings.spaces.space_by_link.get(link_id)
    if space is None or link_id in settings.get_all(LINK):
        return None
    channels = tuple(sorted(settings.spaces.channels[space] - settings.trash.hidden))
    creates_guests = space_links_create_guests(settings, REVISION_OF_LEVEL[board.level])
    return GuestTerms(channels, 0.0, sso_members) if creates_guests else None


@value
class LinkCreated(Reply):
    """The result of creating a link: the id by which it is listed and revoked.

    :param days_behind: how far the board's date is behind that of its machines, after a jump of theirs.
        If the board adopts their date, the link expires this much earlier.
    """

    id: Annotated[str, Field("link", validation.name)]
    days_behind: Annotated[int, Field("days_behind", Integer(0, CLOCK_MAX), 0)] = 0
    guests: Annotated[GuestTerms | None, GUEST_TERMS] = None


@value
class LinkChecked(Reply):
    """What a valid link does.

    :param which: the user whose password it resets, the space that it joins, or empty.
    :param expires: when it expires, in seconds since the epoch.
    :param title: the title or name of that space.
    :param creates_accounts: whether a join link also works for somebody without an account.
    :param is_mailed: whether it is a reset link from a mail, which cannot link an identity.
    :param for_teacher: whether it is a teacher's invitation.
    :param webhooks: for a setup link, the board's webhooks and legacy tokens.
    :param takes_settings: true for every setup link. It tells clients that ``setup`` also stores settings.
    :param accounts: for the first setup, the oldest names of the ``account_count`` accounts and bots.
    """

    kind: Annotated[LinkKind, _KIND]
    which: Annotated[str, _optional_name("qual which")]
    expires: Annotated[float, _EXPIRES]
    title: Annotated[str, Field("titulo title", validation.name, "")] = ""
    creates_accounts: Annotated[bool, _CREATES_ACCOUNTS] = False
    for_teacher: Annotated[bool, _FOR_TEACHER] = False
    is_mailed: Annotated[bool, Field("mailed", FLAG, default=False)] = False
    webhooks: Annotated[tuple[Webhook, ...], objects_field("webhooks", Webhook, default=())] = ()
    takes_settings: Annotated[bool, Field("takes_settings", FLAG, default=False)] = False
    accounts: Annotated[tuple[str, ...], Field("accounts", list_of(validation.name), ())] = ()
    account_count: Annotated[int, Field("account_count", Integer(0, CLOCK_MAX), 0)] = 0
    guests: Annotated[GuestTerms | None, GUEST_TERMS] = None


@value
class Link:
    """One link in a list. Its key is not stored, so it cannot be listed.

    :param creator: the user who issued it; empty if it was issued on a server's machine.
    :param uses: how often somebody has joined a space with it.
    :param heir: who has this join link if its creator leaves the space by choice; empty if it ends then.
    """

    id: Annotated[str, Field("id", validation.name)]
    kind: Annotated[LinkKind, _KIND]
    which: Annotated[str, _optional_name("qual which")]
    creator: Annotated[str, _optional_name("criador creator")]
    expires: Annotated[float, _EXPIRES]
    uses: Annotated[int, Field("usos uses", _COUNT, 0)] = 0
    creates_accounts: Annotated[bool, _CREATES_ACCOUNTS] = False
    for_teacher: Annotated[bool, _FOR_TEACHER] = False
    guests: Annotated[GuestTerms | None, GUEST_TERMS] = None
    heir: Annotated[str, Field("heir", validation.name, "")] = ""


@value
class LinkList(Reply):
    """The valid links, in order of expiry."""

    links: Annotated[tuple[Link, ...], objects_field("links", Link)]
