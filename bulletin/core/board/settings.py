"""The definitions of all settings: passwords, tokens, the access policy, topics, roles, mutes and read markers.

All settings share one table of the replicated state (:mod:`bulletin.core.board.settings_store`). A value is addressed by the setting's
name (``what``), its subject (``whose``) and a key (``which``)::

    what             whose         which      value
    politica         –             –          who may use the board: "aberto", "contas" or "convite"
    convite          –             –          hash of the code that a new account needs
    administrador    –             a user     true
    senha            a user        –          the password's verifier
    ficha            a user        a token    [device, when it was issued, when it expires]
    lido             a user        a stream   the last post that the user has read
    topico           a channel     –          a text
    privado          a channel     –          true
    papel            a channel     a user     "dono", "moderador" or "membro"
    silenciado       a channel, –  a user     until when, in seconds since the epoch
    registro         –             a clock    an entry of the audit log
    guardar_dias     a channel     –          for how many days posts are kept
    guardar_posts    a channel     –          how many posts are kept
    apagado_ate      a stream      –          [the stream's number, the last purged post]
    titulo           a channel     –          a text that is shown in place of the name
    arquivado        a channel     –          true: the channel is read-only
    removido         a channel     –          true: it was deleted
    gancho           a channel     a webhook  [the name under which it posts, who created it, when]
    pagina           –             –          the URL of the web page
    arquivo_max      –             –          the maximum size of a file, in bytes
    espaco_conta     –             –          the file quota of each user with a password, in bytes
    espaco_aberto    –             –          the file quota shared by all other users, in bytes
    arquivo          a file        –          see :mod:`bulletin.core.board.attachments`
    reacao           a post        a reaction see :mod:`bulletin.core.board.reactions`

:data:`RULES` says who may change each setting. To add a setting, add a row there. Only the state machine writes settings without a rule.

Values are validated in requests, not when the log is applied. But a server stops at a setting in the log that it does not know, so a
rule must never be removed.
"""

from collections.abc import Callable
from enum import Enum
from math import isfinite
from typing import Any, Final

import attrs

from bulletin.core.board.validation import CONTROL
from bulletin.core.limits import (
    CLOCK_MAX,
    FILE_BYTES_MAX,
    NAME_BYTES_MAX,
    OPEN_FILES_BYTES,
    OWN_FILES_BYTES,
    SECRET_BYTES_MAX,
)

POLICY: Final = "politica"
INVITE: Final = "convite"
ADMINISTRATOR: Final = "administrador"
PASSWORD: Final = "senha"  # noqa: S105 - the setting's name, not a password
TOKEN: Final = "ficha"  # noqa: S105 - the setting's name, not a token
READ: Final = "lido"
TOPIC: Final = "topico"
PRIVATE: Final = "privado"
ROLE: Final = "papel"
MUTED: Final = "silenciado"
ACTS: Final = "registro"
KEEP_DAYS: Final = "guardar_dias"
KEEP_POSTS: Final = "guardar_posts"
GONE: Final = "apagado_ate"
TITLE: Final = "titulo"
ARCHIVED: Final = "arquivado"
REMOVED: Final = "removido"
PAGE: Final = "pagina"
WEBHOOK: Final = "gancho"
FILE: Final = "arquivo"
REACTION: Final = "reacao"
FILE_MAX: Final = "arquivo_max"
OWN_SPACE: Final = "espaco_conta"
OPEN_SPACE: Final = "espaco_aberto"

ACT_FIELDS: Final = ("timestamp", "user", "ajuste", "canal", "qual", "valor")
"""The fields of an audit log entry, as the ``ajustes`` operation returns them.

They are named after the fields of the audited request. For a deleted or edited post, ``ajuste`` is
:data:`DELETED` or :data:`EDITED`, ``qual`` is the post's author, and ``valor`` is its number.
"""
DELETED: Final = "apagar"
EDITED: Final = "editar"

OPEN: Final = "aberto"
ACCOUNTS: Final = "contas"
INVITED: Final = "convite"

OWNER: Final = "dono"
MODERATOR: Final = "moderador"
MEMBER: Final = "membro"

LEGACY_WEBHOOK_DEVICE: Final = "webhook"
"""The device name of *legacy tokens*: login tokens that earlier versions put into webhook URLs.

A legacy token can only post as a webhook.
"""

ENTRIES_MAX: Final = 1000
"""Maximum number of values of one setting for one channel or user."""

SETTINGS_MAX: Final = 2_000_000
"""Maximum number of values of all settings together.

Beyond that, only administrators can add settings, but passwords and tokens still work. All values are kept in
memory: this many take half a GiB, and 10 seconds to load.
"""

TOPIC_BYTES_MAX: Final = 512

SPACES: Final = {FILE_MAX: FILE_BYTES_MAX, OWN_SPACE: OWN_FILES_BYTES, OPEN_SPACE: OPEN_FILES_BYTES}
"""The default file size limit and quotas, which apply unless an administrator sets others."""


class Place(Enum):
    """The kind of subject that a setting belongs to."""

    BOARD = 0
    CHANNEL = 1
    ANYWHERE = 2
    """A channel, or the whole board."""
    OWN = 3
    """The requesting user."""
    USER = 4


class Level(Enum):
    """The permission level needed to change a setting."""

    SELF = 0
    MODERATOR = 1
    OWNER = 2
    ADMINISTRATOR = 3
    SERVER = 4
    """Only a server can change the setting, never a client."""


@attrs.frozen
class Rule:
    """The definition of a setting.

    :param place: the kind of subject that the setting belongs to.
    :param level: the permission level needed to change it.
    :param takes: returns whether a value is valid. None, which removes the setting, is always valid.
    :param names: whether ``which`` must be the name of a user.
    """

    place: Place
    level: Level
    takes: Callable[[Any], bool]
    names: bool = False


def _is_true(value: Any) -> bool:
    return value is True


def _one_of(*words: str) -> Callable[[Any], bool]:
    return lambda value: type(value) is str and value in words


def _single_line(bytes_max: int) -> Callable[[Any], bool]:
    return lambda value: (
        type(value) is str
        and CONTROL.search(value) is None
        and len(value.encode()) <= bytes_max
        and value.strip() != ""
    )


def _is_duration(value: Any) -> bool:
    return type(value) in (int, float) and isfinite(value) and 0 < value <= 1e10


def _is_count(value: Any) -> bool:
    return type(value) is int and 0 < value <= CLOCK_MAX


RULES: Final[dict[str, Rule]] = {
    POLICY: Rule(Place.BOARD, Level.ADMINISTRATOR, _one_of(OPEN, ACCOUNTS, INVITED)),
    INVITE: Rule(Place.BOARD, Level.ADMINISTRATOR, _single_line(SECRET_BYTES_MAX)),
    ADMINISTRATOR: Rule(Place.BOARD, Level.ADMINISTRATOR, _is_true, names=True),
    PASSWORD: Rule(Place.USER, Level.ADMINISTRATOR, lambda _: False),
    TOKEN: Rule(Place.OWN, Level.SELF, lambda _: False),
    READ: Rule(Place.OWN, Level.SELF, lambda value: type(value) is int and 0 <= value <= CLOCK_MAX),
    TOPIC: Rule(Place.CHANNEL, Level.MODERATOR, _single_line(TOPIC_BYTES_MAX)),
    PRIVATE: Rule(Place.CHANNEL, Level.OWNER, _is_true),
    ROLE: Rule(Place.CHANNEL, Level.OWNER, _one_of(OWNER, MODERATOR, MEMBER), names=True),
    MUTED: Rule(Place.ANYWHERE, Level.MODERATOR, _is_duration, names=True),
    KEEP_DAYS: Rule(Place.CHANNEL, Level.OWNER, _is_count),
    KEEP_POSTS: Rule(Place.CHANNEL, Level.OWNER, _is_count),
    GONE: Rule(Place.CHANNEL, Level.SERVER, _is_count),
    TITLE: Rule(Place.CHANNEL, Level.OWNER, _single_line(NAME_BYTES_MAX)),
    ARCHIVED: Rule(Place.CHANNEL, Level.OWNER, _is_true),
    REMOVED: Rule(Place.CHANNEL, Level.OWNER, _is_true),
    PAGE: Rule(Place.BOARD, Level.ADMINISTRATOR, _single_line(SECRET_BYTES_MAX)),
    FILE: Rule(Place.BOARD, Level.SERVER, lambda _: False),
    **dict.fromkeys(SPACES, Rule(Place.BOARD, Level.ADMINISTRATOR, _is_count)),
}
