"""The keys in the reply of ``settings`` that the server computes, each annotated with its English name.

The reply also has the stored settings that their `Reader` allows, which need no entry here. If a key here has
the name of a setting, the computed value replaces the stored one, and the key uses that setting's English
name.
"""

from typing import Annotated, Any, NotRequired, TypedDict, get_args, get_origin


class OwnLogin(TypedDict):
    """One of the user's logins. Times are in seconds since the epoch."""

    aparelho: Annotated[str, "device"]
    desde: Annotated[float, "issued"]
    ate: Annotated[float, "expires"]
    este: Annotated[bool, "current"]
    renew_at: NotRequired[float | None]
    """For the current login: when to renew it, or None if its expiry is final."""


class OwnProvider(TypedDict):
    """The board's single sign-on, and how the user can log in."""

    label: str
    linked: bool
    password_login: bool


class LoggedAction(TypedDict):
    """An `AuditEntry`."""

    timestamp: float
    user: str
    """Empty for the operator."""
    ajuste: str
    """The setting that was changed, or the action."""
    canal: str
    qual: str
    valor: str | float | bool | None
    space_title: NotRequired[str]
    """Present if the entry is about a whole space, whose first channel is ``canal``."""
    channel_title: NotRequired[str]
    """Present if the entry is about one channel of a space. ``in_space`` is then the space's title."""
    in_space: NotRequired[str]


class ChannelSettings(TypedDict, total=False):
    """The reply for a channel.

    A ``channel`` event has the same keys, except those for the user's permissions.
    """

    fixados: Annotated[list[int], "pins"]
    total_membros: Annotated[int, "member_count"]
    """Present if ``papel`` omits the ordinary members of a large channel."""
    visitantes: Annotated[list[str], "guests"]
    total_visitantes: Annotated[int, "guest_count"]
    modera: Annotated[bool, "moderates"]
    pode_publicar: Annotated[bool, "may_post"]
    pode_fixar: Annotated[bool, "may_pin"]
    pode_todos: Annotated[bool, "may_mention_all"]
    pode_ganchos: Annotated[bool, "may_manage_webhooks"]


class AccountSettings(TypedDict, total=False):
    """The reply to a request without a channel. A ``board`` event has only the board's stored settings."""

    senha: bool
    administrador: bool
    visitante: bool
    visitante_ate: float
    privados: Annotated[list[str], "private_channels"]
    anuncios: list[str]
    fios: list[str]
    grupos: Annotated[dict[str, list[str]], "groups"]
    """The members of each of the user's group conversations."""
    grupos_recebido: Annotated[dict[str, float], "groups_received"]
    importados: Annotated[dict[str, int], "imported"]

    # For administrators
    sem_dono: Annotated[list[str], "ownerless"]
    registro: list[LoggedAction]

    # For the user, or for anybody if the user has no password
    seguindo: dict[str, int]
    lido_fios: dict[str, int]
    autores_bloqueados: Annotated[list[str], "blocked_authors"]
    """The blocked people, with their bots."""
    ganchos_bloqueados: Annotated[list[tuple[str, str]], "blocked_webhooks"]
    """The channel and the name of each webhook of the blocked people."""
    em_sossego: Annotated[bool, "is_quiet"]
    push: bool
    ficha: dict[str, OwnLogin]

    # Only with the user's token
    provedor: OwnProvider
    canais: Annotated[dict[str, int], "restricted_channels"]
    """The last post of each channel whose posts are not published."""
    aderidos: Annotated[list[str], "joined_channels"]
    """The public channels in which the user has a role. Present only if the user has to join channels."""
    para_todos: list[str]
    novos: Annotated[list[str], "new_channels"]
    fios_moderados: Annotated[list[str], "moderated_threads"]
    minhas_anonimas: Annotated[list[str], "own_anonymous_posts"]
    denuncias: Annotated[int, "open_reports"]
    provas: Annotated[int, "kept_reports"]
    depois: Annotated[bool, "has_later"]
    """The user has saved or scheduled posts. Otherwise a client needn't ask for them."""


def english_keys(declared: Any) -> dict[str, str]:
    """Return the English names with which a `TypedDict` annotates its keys."""
    names = {}
    for key, declared_type in declared.__annotations__.items():
        kind = get_args(declared_type)[0] if get_origin(declared_type) is NotRequired else declared_type
        if get_origin(kind) is Annotated and isinstance(name := get_args(kind)[1], str):
            names[key] = name
    return names
