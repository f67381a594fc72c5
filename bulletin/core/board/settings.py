"""The list of all settings: passwords and tokens, who may use the board, topics, roles, who is muted, what was read.

All of them are one table of the replicated state (:mod:`bulletin.core.board.state`)::

    what             whose         which      value
    politica         –             –          who may use the board: "aberto", "contas" or "convite"
    convite          –             –          hash of the code that a new account needs
    administrador    –             a user     true
    senha            a user        –          the password's verifier
    ficha            a user        a token    [device, when it was given, when it expires]
    lido             a user        a stream   the last post that the user has read
    topico           a channel     –          a text
    privado          a channel     –          true
    papel            a channel     a user     "dono", "moderador" or "membro"
    silenciado       a channel, –  a user     until when, in seconds since the epoch
    registro         –             a clock    who did what: see :mod:`bulletin.core.board.changes`
    guardar_dias     a channel     –          for how many days posts are kept
    guardar_posts    a channel     –          how many posts are kept
    apagado_ate      a stream      –          [the stream's number, the last post that is gone]
    titulo           a channel     –          a text that is shown in place of the name
    arquivado        a channel     –          true: the channel is read-only
    removido         a channel     –          true: it was deleted
    gancho           a channel     a webhook  [the name under which it posts, who created it, when]
    pagina           –             –          the address of the page
    arquivo_max      –             –          how many bytes a file may have
    espaco_conta     –             –          how many bytes all files of a name with a password may have
    espaco_aberto    –             –          how many bytes all files of all other names may have
    arquivo, reacao  a file, a post            see :mod:`bulletin.core.board.state`

:data:`RULES` says who may change each setting.  To add a setting, add a row there.  Settings without a rule are written by the board only.

Values are checked in requests, not when the log is applied.  But a server stops at a setting in the log that it does not know.  So a
setting must keep its rule for ever.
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
PASSWORD: Final = "senha"  # noqa: S105 - its name
TOKEN: Final = "ficha"  # noqa: S105 - its name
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
"""The fields of an act in :data:`ACTS`, as ``ajustes`` shows them; named like those of the request that did it.

For a deleted or edited post, ``ajuste`` is :data:`DELETED` or :data:`EDITED`, ``qual`` the post's author, ``valor`` its number.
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
"""The device of the login tokens that earlier versions put into webhook addresses.  Such a *legacy token* can only post as a webhook."""

ENTRIES_MAX: Final = 1000
"""How many values a setting may have for one channel or user."""

SETTINGS_MAX: Final = 2_000_000
"""How many values all settings may have together.  Beyond that, only administrators can add settings; passwords and tokens still work.

All values are in memory: a start with this many takes 10 seconds, and half a GiB.
"""

TOPIC_BYTES_MAX: Final = 512

SPACES: Final = {FILE_MAX: FILE_BYTES_MAX, OWN_SPACE: OWN_FILES_BYTES, OPEN_SPACE: OPEN_FILES_BYTES}
"""The limits of files, as long as administrators have set no others."""


class Place(Enum):
    """What a setting belongs to."""

    BOARD = 0
    CHANNEL = 1
    ANYWHERE = 2
    """A channel, or the whole board."""
    OWN = 3
    """The user who asks."""
    USER = 4


class Level(Enum):
    """Who may change a setting."""

    SELF = 0
    MODERATOR = 1
    OWNER = 2
    ADMINISTRATOR = 3
    SERVER = 4
    """Only servers change it."""


@attrs.frozen
class Rule:
    """The rule for a setting.

    :param place: what it belongs to.
    :param level: who may change it.
    :param takes: whether a value is valid.  None, which removes the setting, always is.
    :param names: whether ``which`` must be a user's name.
    """

    place: Place
    level: Level
    takes: Callable[[Any], bool]
    names: bool = False


def _is_true(given: Any) -> bool:
    return given is True


def _one_of(*words: str) -> Callable[[Any], bool]:
    return lambda given: type(given) is str and given in words


def _line(bytes_max: int) -> Callable[[Any], bool]:
    return lambda given: (
        type(given) is str
        and CONTROL.search(given) is None
        and len(given.encode()) <= bytes_max
        and given.strip() != ""
    )


def _is_duration(given: Any) -> bool:
    return type(given) in (int, float) and isfinite(given) and 0 < given <= 1e10


def _is_count(given: Any) -> bool:
    return type(given) is int and 0 < given <= CLOCK_MAX


RULES: Final[dict[str, Rule]] = {
    POLICY: Rule(Place.BOARD, Level.ADMINISTRATOR, _one_of(OPEN, ACCOUNTS, INVITED)),
    INVITE: Rule(Place.BOARD, Level.ADMINISTRATOR, _line(SECRET_BYTES_MAX)),
    ADMINISTRATOR: Rule(Place.BOARD, Level.ADMINISTRATOR, _is_true, names=True),
    PASSWORD: Rule(Place.USER, Level.ADMINISTRATOR, lambda _: False),
    TOKEN: Rule(Place.OWN, Level.SELF, lambda _: False),
    READ: Rule(Place.OWN, Level.SELF, lambda given: type(given) is int and 0 <= given <= CLOCK_MAX),
    TOPIC: Rule(Place.CHANNEL, Level.MODERATOR, _line(TOPIC_BYTES_MAX)),
    PRIVATE: Rule(Place.CHANNEL, Level.OWNER, _is_true),
    ROLE: Rule(Place.CHANNEL, Level.OWNER, _one_of(OWNER, MODERATOR, MEMBER), names=True),
    MUTED: Rule(Place.ANYWHERE, Level.MODERATOR, _is_duration, names=True),
    KEEP_DAYS: Rule(Place.CHANNEL, Level.OWNER, _is_count),
    KEEP_POSTS: Rule(Place.CHANNEL, Level.OWNER, _is_count),
    GONE: Rule(Place.CHANNEL, Level.SERVER, _is_count),
    TITLE: Rule(Place.CHANNEL, Level.OWNER, _line(NAME_BYTES_MAX)),
    ARCHIVED: Rule(Place.CHANNEL, Level.OWNER, _is_true),
    REMOVED: Rule(Place.CHANNEL, Level.OWNER, _is_true),
    PAGE: Rule(Place.BOARD, Level.ADMINISTRATOR, _line(SECRET_BYTES_MAX)),
    FILE: Rule(Place.BOARD, Level.SERVER, lambda _: False),
    **dict.fromkeys(SPACES, Rule(Place.BOARD, Level.ADMINISTRATOR, _is_count)),
}
