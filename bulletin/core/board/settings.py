"""Declares all settings: passwords, tokens, the access policy, topics, roles, mutes and read positions.

All settings share one table of the replicated state (:mod:`bulletin.core.board.settings_store`). A value is addressed by the setting's
name, its ``subject`` and a key (``which``). :mod:`bulletin.core.board.setting_rules` explains the terms of a declaration.

Values are validated in requests, not when the log is applied. But a server stops at a setting in the log that it does not know, so a
declaration must never be removed.
"""

from collections.abc import Iterable, Sequence
from typing import Any, Final, cast

from bulletin.core.board.identity_provider import LinkedIdentity, Provider, merge_identities
from bulletin.core.board.mail_values import MailConfig, MailedLink, MailRound, StoredEmail, merge_emails
from bulletin.core.board.merges import Merge, MergeFunction, highest, lowest, strictest_first
from bulletin.core.board.setting_rules import (
    SECONDS,
    TRUE,
    Audit,
    Closure,
    Ends,
    Erasure,
    Key,
    Personal,
    Place,
    Reader,
    Scope,
    SettingRule,
    Values,
    Writer,
    count,
    internal,
    line,
    one_of,
    record,
    records,
    visible_name,
    web_url,
)
from bulletin.core.board.setting_values import (
    Arrival,
    Asker,
    AuditEntry,
    AuthoredTopic,
    Creation,
    Deletion,
    GuestInvitation,
    ImportedChannel,
    ImportedUser,
    Purge,
    PushTarget,
    ReactionTime,
    StoredEvidence,
    StoredFile,
    StoredJoinLink,
    StoredLink,
    StoredPoll,
    StoredProfile,
    StoredReport,
    StoredToken,
    StoredWebhook,
    ThreadMark,
    Trashed,
    TrustedDate,
    UsedNonce,
    VapidKey,
    WaitingPost,
    WebhookOrigin,
    merge_join_links,
    merge_profiles,
)
from bulletin.core.errors import Reason, Subject
from bulletin.core.levels import SERVED_LEVEL
from bulletin.core.limits import (
    CHANNELS_MAX,
    FILE_BYTES_MAX,
    FILE_LIMIT_DEFAULT,
    NAME_BYTES_MAX,
    SECRET_BYTES_MAX,
    SHARED_QUOTA_BYTES,
    TEACHER_QUOTA_BYTES,
    USER_QUOTA_BYTES,
)

AUDIT_ENTRY_FIELDS: Final = ("timestamp", "user", "ajuste", "canal", "qual", "valor")
"""The names under which the ``ajustes`` operation returns the fields of an `AuditEntry`."""

ENGLISH_NAMES: Final[dict[str, str]] = {}
"""The English name of each setting that has one, and of each other action in the audit log."""


def _register_names(names: str) -> str:
    """Split ``"WIRE_NAME ENGLISH_NAME"``, record the English name if there is one, and return the wire name."""
    name, _, english = names.partition(" ")
    if english:
        ENGLISH_NAMES[name] = english
    return name


# The audit log's actions, apart from changes of settings.
GRANTS_REVOKED: Final = _register_names("revogar_acessos revoke_grants")
DELETED: Final = _register_names("apagar delete")
EDITED: Final = _register_names("editar edit")
RECENT_DELETED: Final = _register_names("apagar_recentes delete_recent")
ALL_RECENT_DELETED: Final = _register_names("apagar_tudo_recente delete_all_recent")
ASKER_REVEALED: Final = _register_names("revelar reveal_asker")
EXPORTED: Final = _register_names("exportar export")
SPACE_CREATED: Final = _register_names("criar_espaco create_space")
SPACE_RESET: Final = _register_names("espaco_redefinido reset_space")
ROSTER_CHANGED: Final = _register_names("papeis set_roles")
SET_UP: Final = _register_names("configurar setup")
INVITATION_ACCEPTED: Final = _register_names("aceitar_convite accept_invitation")
PASSWORD_RESET: Final = _register_names("redefinir reset_password")

OPEN: Final = "aberto"
ACCOUNTS: Final = "contas"
INVITE_ONLY: Final = "convite"

SCHOOL: Final = "escola"
UNIVERSITY: Final = "universidade"
TEAM: Final = "equipe"
PURPOSES_WITH_TEACHERS: Final = frozenset({SCHOOL, UNIVERSITY})

PROFILES_ON: Final = "ligados"
PROFILES_OFF: Final = "desligados"

CHOSEN: Final = "escolhida"
GUESSED: Final = "detectada"

ANY_CHANNELS: Final = "todos"
NO_ANNOUNCEMENT_CHANNELS: Final = "sem_anuncios"
NO_PUBLIC_CHANNELS: Final = "nenhum"

CONTACT_EVERYBODY: Final = "todos"
CONTACT_CLASSMATES: Final = "colegas"
CONTACT_TEACHERS: Final = "professores"

OWNER: Final = "dono"
MODERATOR: Final = "moderador"
MEMBER: Final = "membro"

UPHELD: Final = "aceita"
DISMISSED: Final = "descartada"

NOTIFY_ALL: Final = "tudo"
NOTIFY_MENTIONS: Final = "mencoes"
NOTIFY_NONE: Final = "nada"

LEGACY_WEBHOOK_DEVICE: Final = "webhook"
"""The device name of *legacy tokens*: login tokens that earlier versions put into webhook URLs.

A legacy token can only post as a webhook.
"""

VALUES_PER_SETTING_MAX: Final = 1000
"""Maximum number of values that one setting can have for one channel or user, such as a user's tokens."""

ITEM_LIMIT_DEFAULT: Final = 2_000_000
"""Default for the maximum number of values of all settings together.

Beyond that, only administrators can add settings, but passwords and tokens still work. All values are kept in
memory; ``docs/reference/limits.md`` has the cost.
"""

TOPIC_BYTES_MAX: Final = 512

EVIDENCE_DAYS_MAX: Final = 3650
PRIVACY_URL_BYTES_MAX: Final = 512

RULES: Final[dict[str, SettingRule]] = {}
"""The declaration of each setting, by its name."""

DECLARED: Final = cast("Iterable[tuple[AnySetting, SettingRule]]", RULES.items())
"""All settings with their rules, in order of declaration."""

RESTRICTING: Final[set[str]] = set()
CLOSURES: Final[dict[AnySetting, Closure]] = {}
"""The settings that restrict anything, and those that close a channel. Every post looks them up."""

ANNOUNCING: Final[list[AnySetting]] = []
"""The settings that make a channel an announcement channel."""


class Readable[T](str):
    """The name of a setting that is only read. Unlike `Setting` it is covariant, which inference needs."""

    __slots__ = ()

    def decode(self, stored: Any) -> T | None:
        """Return the value whose stored form is in a `SettingRow` or a ``set`` command."""
        decode = RULES[self].values.decode
        value: T | None = stored if decode is None or stored is None else decode(stored)
        return value


class Setting[T](Readable[T]):
    """The name of a setting, which tells the type checker that its values are of type ``T``.

    mypy reports a wrong value as *Cannot infer value of type parameter "T"*. After ``and`` or ``or``, write
    ``settings.get(…) is not None``, or it infers ``T`` from the other operand.
    """

    __slots__ = ()


AnySetting = Setting[Any]
"""For code that treats all settings alike, such as the operations ``set`` and ``settings``."""


def any_setting(name: str) -> AnySetting:
    return Setting(name)


def declare[T](
    names: str, scope: Scope, key: Key, values: Values[T],
    writer: Writer, reader: Reader, audit: Audit, ends: Ends, *, restricts: bool | Closure,
    merge: Merge | MergeFunction[T], first_level: int = SERVED_LEVEL,
    personal: Sequence[Personal] | None = None, disposable: str = "",
) -> Setting[T]:  # fmt: skip
    """Add a setting to :data:`RULES`, and return its name.

    :param names: the name on the wire and in storage and, after a space, the name for HTTP and Python.
        A setting that no client, export or audit entry shows needs only the first.
    """
    name = _register_names(names)
    if name in RULES:
        raise ValueError(f"the setting {name!r} is already declared")
    setting: Setting[T] = Setting(name)
    RULES[setting] = SettingRule(
        scope, key, values, writer, reader, audit, ends, restricts, merge, first_level, personal, disposable
    )
    if restricts:
        RESTRICTING.add(name)
    if isinstance(restricts, Closure):
        CLOSURES[setting] = restricts
        if restricts.announces:
            ANNOUNCING.append(setting)
    return setting


# fmt: off

# The board

POLICY: Final = declare("politica policy", Scope.BOARD, Key.NONE,
    one_of({OPEN: "open", ACCOUNTS: "accounts", INVITE_ONLY: "invite"}, default=OPEN),
    Writer.ADMINISTRATOR, Reader.MEMBERS, Audit.VALUE, Ends.NEVER, restricts=True,
    merge=strictest_first(INVITE_ONLY, ACCOUNTS, None, OPEN))

CHANNEL_POLICY: Final = declare("criar_canais channel_policy", Scope.BOARD, Key.NONE,
    one_of({ANY_CHANNELS: "all", NO_ANNOUNCEMENT_CHANNELS: "no_announcements", NO_PUBLIC_CHANNELS: "none"},
        default=ANY_CHANNELS),
    Writer.ADMINISTRATOR, Reader.MEMBERS, Audit.VALUE, Ends.NEVER, restricts=True,
    merge=strictest_first(NO_PUBLIC_CHANNELS, NO_ANNOUNCEMENT_CHANNELS, None, ANY_CHANNELS))
"""The public channels that users other than administrators may create."""

CONTACT_RULE: Final = declare("contato contact", Scope.BOARD, Key.NONE,
    one_of({CONTACT_EVERYBODY: "everybody", CONTACT_CLASSMATES: "classmates", CONTACT_TEACHERS: "teachers"},
        default=CONTACT_EVERYBODY),
    Writer.ADMINISTRATOR, Reader.MEMBERS, Audit.VALUE, Ends.NEVER, restricts=True,
    merge=strictest_first(CONTACT_TEACHERS, CONTACT_CLASSMATES, None, CONTACT_EVERYBODY))
"""Limits private conversations; see :mod:`bulletin.core.board.access.contact`."""

RATE_LIMITED: Final = declare("limite_ritmo rate_limit", Scope.BOARD, Key.NONE, TRUE,
    Writer.ADMINISTRATOR, Reader.MEMBERS, Audit.VALUE, Ends.NEVER, restricts=False, merge=Merge.EITHER)
"""See :mod:`bulletin.core.server.admission.rate_limit`."""

RATE_EXEMPT: Final = declare("sem_limite rate_exempt", Scope.BOARD, Key.USER, TRUE,
    Writer.ADMINISTRATOR, Reader.MEMBERS, Audit.VALUE, Ends.WITH_ACCESS, restricts=False, merge=Merge.IF_BOTH)

BOTS_RESERVED: Final = declare("robos_reservados bots_reserved", Scope.BOARD, Key.NONE, TRUE,
    Writer.ADMINISTRATOR, Reader.MEMBERS, Audit.VALUE, Ends.NEVER, restricts=False, merge=Merge.EITHER)
"""Only administrators may add bots."""

MEMBERS_PIN_AND_CALL: Final = declare("fixar_e_chamar members_pin_and_call", Scope.BOARD, Key.NONE, TRUE,
    Writer.ADMINISTRATOR, Reader.MEMBERS, Audit.VALUE, Ends.NEVER, restricts=False, merge=Merge.IF_BOTH)
"""Everybody may pin posts and use ``@all`` in public channels, except those for announcements."""

JOINING: Final = declare("adesao joining", Scope.BOARD, Key.NONE, TRUE,
    Writer.ADMINISTRATOR, Reader.MEMBERS, Audit.VALUE, Ends.NEVER, restricts=False, merge=Merge.IF_BOTH,
    first_level=27)
"""People join the public channels that they care about; see :mod:`bulletin.core.board.access.joinable`."""

JOINING_USED: Final = declare("adesao_usada", Scope.BOARD, Key.NONE, TRUE,
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.NEVER, restricts=False, merge=Merge.EITHER,
    first_level=27)
"""Records that `JOINING` or `FOR_EVERYBODY` was once set.

From then on, people may have roles in public channels that no owner has approved.
"""

HANDLE: Final = declare("mencoes_coletivas handles", Scope.BOARD, Key.OTHER, TRUE,
    Writer.HANDLER, Reader.MEMBERS, Audit.BY_HANDLER, Ends.NEVER, restricts=False, merge=Merge.LATER,
    first_level=27, personal=[])
"""The keys are the names of the handles, such as ``oncall``. Guests can't read this setting."""

IN_HANDLE: Final = declare("na_mencao_coletiva in_handle", Scope.USER, Key.OTHER, TRUE,
    Writer.HANDLER, Reader.NOBODY, Audit.BY_HANDLER, Ends.WITH_ACCESS, restricts=False, merge=Merge.LATER,
    first_level=27, personal=[Personal(Place.SUBJECT, export=True, key_label="handle")])
"""The handles that reach the user.

A restore keeps the later list. Otherwise ``@oncall`` would notify those who were on duty at the time of the
backup.
"""

PROFILES: Final = declare("perfis profiles", Scope.BOARD, Key.NONE,
    one_of({PROFILES_ON: "on", PROFILES_OFF: "off"}),
    Writer.ADMINISTRATOR, Reader.MEMBERS, Audit.VALUE, Ends.NEVER, restricts=False,
    merge=strictest_first(PROFILES_OFF, None, PROFILES_ON), first_level=27)
"""Without a value, only a team has profiles; see :mod:`bulletin.core.board.access.profiles`."""

INVITE: Final = declare("convite invite", Scope.BOARD, Key.NONE, line(SECRET_BYTES_MAX, Subject.INVITE),
    Writer.ADMINISTRATOR, Reader.NOBODY, Audit.REDACTED, Ends.NEVER, restricts=True, merge=Merge.IF_SAME)
"""The hash of the code that a new account needs."""

ADMINISTRATOR: Final = declare("administrador administrator", Scope.BOARD, Key.USER, TRUE,
    Writer.ADMINISTRATOR, Reader.NOBODY, Audit.VALUE, Ends.WITH_ACCESS, restricts=True, merge=Merge.IF_BOTH)

BANNED: Final = declare("banido removed", Scope.BOARD, Key.USER, TRUE,
    Writer.ADMINISTRATOR, Reader.NOBODY, Audit.VALUE, Ends.NEVER, restricts=True, merge=Merge.EITHER,
    personal=[Personal(Place.KEY, export=True, erasure=Erasure.KEEPS)])
"""The user was removed from the board."""

ERASED: Final = declare("eliminado erased", Scope.BOARD, Key.USER, internal(bool),
    Writer.HANDLER, Reader.NOBODY, Audit.BY_HANDLER, Ends.NEVER, restricts=True, merge=Merge.BY_STEP,
    personal=[Personal(Place.KEY, export=False, erasure=Erasure.KEEPS)])
"""The user is removed for good, and in no list; see :mod:`bulletin.core.board.handlers.erasure`."""

REACTION_TIMES: Final = declare("horas_reacoes", Scope.BOARD, Key.NONE, records(ReactionTime),
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.NEVER, restricts=False,
    merge=Merge.BACKUP, personal=[], disposable="the times of recent reactions")
"""The time and Lamport clock of one reaction per hour, for the last day. Reactions store only their clock."""

BOARD_NAME: Final = declare("nome name", Scope.BOARD, Key.NONE, visible_name(Subject.BOARD),
    Writer.ADMINISTRATOR, Reader.MEMBERS, Audit.VALUE, Ends.NEVER, restricts=False, merge=Merge.BACKUP)

PAGE_URL: Final = declare("pagina page_url", Scope.BOARD, Key.NONE, line(SECRET_BYTES_MAX, Subject.PAGE),
    Writer.ADMINISTRATOR, Reader.MEMBERS, Audit.VALUE, Ends.NEVER, restricts=False, merge=Merge.BACKUP)
"""The base of the board's links. Like the board's name, ``about`` shows it to strangers too."""

PAGE_URL_SOURCE: Final = declare("pagina_origem page_url_source", Scope.BOARD, Key.NONE,
    one_of({CHOSEN: "chosen", GUESSED: "guessed"}),
    Writer.ADMINISTRATOR, Reader.NOBODY, Audit.NOTHING, Ends.NEVER, restricts=False, merge=Merge.BACKUP)
"""How `PAGE_URL` got its value. It is absent for a value from before level 23."""

GUESSED_PAGE_URL: Final = declare("pagina_detectada guessed_page_url", Scope.BOARD, Key.NONE,
    line(SECRET_BYTES_MAX, Subject.PAGE),
    Writer.ADMINISTRATOR, Reader.NOBODY, Audit.NOTHING, Ends.NEVER, restricts=False, merge=Merge.BACKUP)
"""The latest guess of a supervisor. Setting it also sets `PAGE_URL`, unless that was chosen."""

PURPOSE: Final = declare("finalidade purpose", Scope.BOARD, Key.NONE,
    one_of({SCHOOL: "school", UNIVERSITY: "university", TEAM: "team"}),
    Writer.ADMINISTRATOR, Reader.MEMBERS, Audit.VALUE, Ends.NEVER, restricts=False,
    merge=lambda backup, later: later if backup == TEAM else backup)
"""Decides whether teachers have a badge and a larger quota, and how the page presents the board.

A team's board also shows profiles, and lets every member change the handles. So a restore makes no board a
team's again.
"""

PRIVACY_URL: Final = declare("privacidade privacy_url", Scope.BOARD, Key.NONE, web_url(PRIVACY_URL_BYTES_MAX),
    Writer.ADMINISTRATOR, Reader.MEMBERS, Audit.VALUE, Ends.NEVER, restricts=False, merge=Merge.BACKUP)
"""The URL of the institution's privacy notice, which ``about`` shows to strangers too."""

FILE_SIZE_LIMIT: Final = declare("arquivo_max file_size_limit", Scope.BOARD, Key.NONE, count(FILE_BYTES_MAX),
    Writer.ADMINISTRATOR, Reader.MEMBERS, Audit.VALUE, Ends.NEVER, restricts=False, merge=Merge.BACKUP)

USER_QUOTA: Final = declare("espaco_conta user_quota", Scope.BOARD, Key.NONE, count(USER_QUOTA_BYTES),
    Writer.ADMINISTRATOR, Reader.MEMBERS, Audit.VALUE, Ends.NEVER, restricts=False, merge=Merge.BACKUP)

TEACHER_QUOTA: Final = declare("espaco_professor teacher_quota", Scope.BOARD, Key.NONE,
    count(TEACHER_QUOTA_BYTES),
    Writer.ADMINISTRATOR, Reader.MEMBERS, Audit.VALUE, Ends.NEVER, restricts=False, merge=Merge.BACKUP)
"""Read it with :func:`bulletin.core.board.access.quotas.teacher_quota`: the default doesn't always apply."""

SHARED_QUOTA: Final = declare("espaco_aberto shared_quota", Scope.BOARD, Key.NONE, count(SHARED_QUOTA_BYTES),
    Writer.ADMINISTRATOR, Reader.MEMBERS, Audit.VALUE, Ends.NEVER, restricts=False, merge=Merge.BACKUP)
"""The file quota that all users without a password share."""

CHANNEL_LIMIT: Final = declare("limite_canais channel_limit", Scope.BOARD, Key.NONE, count(CHANNELS_MAX),
    Writer.ADMINISTRATOR, Reader.MEMBERS, Audit.VALUE, Ends.NEVER, restricts=False, merge=Merge.BACKUP)
"""This and the next three are the board-wide limits; see :mod:`bulletin.core.board.capacity`."""

GROUP_LIMIT: Final = declare("limite_grupos group_limit", Scope.BOARD, Key.NONE, count(50_000),
    Writer.ADMINISTRATOR, Reader.MEMBERS, Audit.VALUE, Ends.NEVER, restricts=False, merge=Merge.BACKUP)

ITEM_LIMIT: Final = declare("limite_itens item_limit", Scope.BOARD, Key.NONE, count(ITEM_LIMIT_DEFAULT),
    Writer.ADMINISTRATOR, Reader.MEMBERS, Audit.VALUE, Ends.NEVER, restricts=False, merge=Merge.BACKUP)

FILE_LIMIT: Final = declare("limite_arquivos file_count_limit", Scope.BOARD, Key.NONE,
    count(FILE_LIMIT_DEFAULT),
    Writer.ADMINISTRATOR, Reader.MEMBERS, Audit.VALUE, Ends.NEVER, restricts=False, merge=Merge.BACKUP)

CHANNEL_SHARE: Final = declare("cota_canais channel_share", Scope.BOARD, Key.NONE, count(1000),
    Writer.ADMINISTRATOR, Reader.MEMBERS, Audit.VALUE, Ends.NEVER, restricts=False, merge=Merge.BACKUP)
"""How many channels and webhooks one account may ever create. Deleted channels count, since their names stay stored."""

ITEM_SHARE: Final = declare("cota_itens item_share", Scope.BOARD, Key.NONE, count(100_000),
    Writer.ADMINISTRATOR, Reader.MEMBERS, Audit.VALUE, Ends.NEVER, restricts=False, merge=Merge.BACKUP)
"""How many values of settings one account may add, such as reactions, attachments, pins and roles."""

USER_SHARE: Final = declare("cota_usuarios user_share", Scope.BOARD, Key.NONE, count(10_000),
    Writer.ADMINISTRATOR, Reader.MEMBERS, Audit.VALUE, Ends.NEVER, restricts=False, merge=Merge.BACKUP)
"""How many accounts one invitation may create."""

USAGE: Final = declare("uso", Scope.BOARD, Key.OTHER, internal(int),
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.NEVER, restricts=False, merge=Merge.BACKUP,
    personal=[Personal(Place.KEY_SUFFIX, export=False, erasure=Erasure.BY_HANDLER)])
"""How much of each share each holder has used; see :mod:`bulletin.core.board.access.shares`."""

LINK: Final = declare("link", Scope.BOARD, Key.OTHER, record(StoredLink),
    Writer.HANDLER, Reader.NOBODY, Audit.BY_HANDLER, Ends.NEVER, restricts=False, merge=Merge.IF_SAME,
    personal=[Personal("user", export={"kind": "kind", "expires_at": "expires"}),
        Personal("creator", export={"kind": "kind", "expires_at": "expires"})])
"""A `StoredLink` for the :func:`token_id` of each link's key."""

TEACHER_LINK: Final = declare("link_professor", Scope.BOARD, Key.OTHER, TRUE,
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.NEVER, restricts=False,
    merge=Merge.IF_BOTH, personal=[])
"""Marks a :data:`LINK` as a teacher's invitation. Released clients would reject a new kind of link."""

GUEST_LINK: Final = declare("link_visitante", Scope.BOARD, Key.OTHER, record(GuestInvitation),
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.NEVER, restricts=False,
    merge=Merge.IF_BOTH, personal=[])
"""Marks a :data:`LINK` as an invitation for guests."""

AUDIT_LOG: Final = declare("registro log", Scope.BOARD, Key.OTHER, record(AuditEntry),
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.NEVER, restricts=False, merge=Merge.BACKUP,
    personal=[Personal("by", export={"time": "time", "action": "action", "channel": "channel"},
            erasure=Erasure.BY_HANDLER),
        Personal("whom", export=False, erasure=Erasure.BY_HANDLER)])
"""The entries by their Lamport clocks."""

VAPID_KEY: Final = declare("vapid", Scope.BOARD, Key.NONE, record(VapidKey),
    Writer.SERVER, Reader.NOBODY, Audit.NOTHING, Ends.NEVER, restricts=False, merge=Merge.BACKUP, personal=[])

STORE_CLAIM: Final = declare("posse", Scope.BOARD, Key.NONE, internal(list[str]),
    Writer.SERVER, Reader.NOBODY, Audit.NOTHING, Ends.NEVER, restricts=False, merge=Merge.BACKUP, personal=[])
"""The latest tokens of the board's claim to the S3 store, newest first."""

TRUSTED_DATE: Final = declare("data_confiavel", Scope.BOARD, Key.NONE, record(TrustedDate),
    Writer.SERVER, Reader.NOBODY, Audit.NOTHING, Ends.NEVER, restricts=False, merge=Merge.BACKUP, personal=[],
    disposable="the last recorded date; check the machines' clocks before you start")
"""See :mod:`bulletin.core.board.handlers.dates`. A command's own time is stored, whatever its value."""

CONFIRMED_DATE: Final = declare("data_confirmada confirmed_date", Scope.BOARD, Key.NONE, SECONDS,
    Writer.ADMINISTRATOR, Reader.NOBODY, Audit.REDACTED, Ends.NEVER, restricts=False, merge=Merge.BACKUP)
"""Setting it to today's date renews `TRUSTED_DATE`, even after a long gap."""

PRIVATE_DAYS: Final = declare("prazo_privadas private_days", Scope.BOARD, Key.NONE, count(),
    Writer.HANDLER, Reader.MEMBERS, Audit.BY_HANDLER, Ends.NEVER, restricts=False, merge=Merge.LATER,
    first_level=27)
"""The days after which private messages expire; see :mod:`bulletin.core.board.handlers.periods`."""

PRIVATE_DAYS_FROM: Final = declare("prazo_privadas_desde private_days_from", Scope.BOARD, Key.NONE, SECONDS,
    Writer.HANDLER, Reader.MEMBERS, Audit.NOTHING, Ends.NEVER, restricts=False, merge=Merge.LATER,
    first_level=27)
"""When that period takes effect, in seconds since the epoch."""

CHANNEL_DAYS: Final = declare("prazo_canais channel_days", Scope.BOARD, Key.NONE, count(),
    Writer.HANDLER, Reader.MEMBERS, Audit.BY_HANDLER, Ends.NEVER, restricts=False, merge=Merge.LATER,
    first_level=27)
"""The days after which the posts of all channels expire. A channel's `KEEP_DAYS` can only shorten that."""

CHANNEL_DAYS_FROM: Final = declare("prazo_canais_desde channel_days_from", Scope.BOARD, Key.NONE, SECONDS,
    Writer.HANDLER, Reader.MEMBERS, Audit.NOTHING, Ends.NEVER, restricts=False, merge=Merge.LATER,
    first_level=27)
"""When that period takes effect, in seconds since the epoch."""

FROZEN_STREAMS: Final = declare("fluxos_congelados", Scope.BOARD, Key.NONE, internal(int),
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.NEVER, restricts=False,
    merge=Merge.BACKUP, personal=[])
"""The number of streams before the first command of revision 3 (see :mod:`bulletin.core.board.legacy_mentions`)."""

FROZEN_NAME: Final = declare("apelido_congelado earlier_display_name", Scope.USER, Key.NONE, internal(str),
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.NEVER, restricts=False, merge=Merge.BACKUP,
    personal=[Personal(Place.SUBJECT, export=True)])
"""A user's :data:`DISPLAY_NAME` before that command."""

FROZEN_REMOVAL: Final = declare("banido_congelado", Scope.BOARD, Key.USER, internal(bool),
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.NEVER, restricts=False, merge=Merge.BACKUP,
    personal=[Personal(Place.KEY, export=False, erasure=Erasure.KEEPS)])
"""The value of :data:`BANNED` before that command."""

# Channels

TOPIC: Final = declare("topico topic", Scope.CHANNEL, Key.NONE, line(TOPIC_BYTES_MAX, Subject.TOPIC),
    Writer.MODERATOR, Reader.MEMBERS, Audit.REDACTED, Ends.WITH_CHANNEL, restricts=False, merge=Merge.BACKUP,
    disposable="a channel's topic")

TOPIC_AUTHOR: Final = declare("autor_topico written_topic", Scope.CHANNEL, Key.NONE, record(AuthoredTopic),
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.WITH_CHANNEL, restricts=False, merge=Merge.BACKUP,
    personal=[Personal("author", export={"text": "topic"})], disposable="who wrote a channel's topic")
"""It exists for the author's export."""

PRIVATE: Final = declare("privado private", Scope.CHANNEL, Key.NONE, TRUE,
    Writer.OWNER, Reader.MEMBERS, Audit.VALUE, Ends.WITH_CHANNEL,
    restricts=Closure(roles=(OWNER, MODERATOR, MEMBER), webhooks=True, only_posts=False, announces=False),
    merge=Merge.EITHER)

ROLE: Final = declare("papel role", Scope.CHANNEL, Key.USER,
    one_of({OWNER: "owner", MODERATOR: "moderator", MEMBER: "member"}),
    Writer.OWNER, Reader.MEMBERS, Audit.VALUE, Ends.WITH_CHANNEL | Ends.WITH_ACCESS, restricts=True,
    merge=strictest_first(None, MEMBER, MODERATOR, OWNER))

APPROVED: Final = declare("aprovado approved", Scope.CHANNEL, Key.NONE, TRUE,
    Writer.ADMINISTRATOR, Reader.MEMBERS, Audit.VALUE, Ends.WITH_CHANNEL, restricts=False,
    merge=Merge.IF_BOTH)
"""A teacher has created or confirmed this space or private channel. Its teachers may change this too."""

OWNER_ERASED: Final = declare("dono_eliminado", Scope.CHANNEL, Key.NONE, internal(bool),
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.WITH_CHANNEL, restricts=False, merge=Merge.EITHER,
    personal=[])
"""The channel's last owner was erased. That gives its members no further permissions."""

CREATED: Final = declare("criado created_channel", Scope.CHANNEL, Key.NONE, record(Creation),
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.WITH_CHANNEL, restricts=False, merge=Merge.BACKUP,
    personal=[Personal("creator", export={"time": "time"})])
"""A channel's creator and creation time. They are removed once another account posts there."""

BULK_DELETED: Final = declare("apagadas_em_massa", Scope.CHANNEL, Key.NONE, internal(list[list[int]]),
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.WITH_CHANNEL, restricts=False, merge=Merge.BACKUP,
    personal=[], disposable="the record of deletions; the posts stay deleted")
"""The ranges of a channel's or an inbox's posts that ``delete_recent`` has deleted."""

LAST_DELETED: Final = declare("ultimas_apagadas", Scope.CHANNEL, Key.NONE, internal(list[int]),
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.WITH_CHANNEL, restricts=False, merge=Merge.BACKUP,
    personal=[], disposable="the record of deletions; the posts stay deleted")
"""The posts of a channel or an inbox that were deleted last, which a command's inspector may have missed."""

BOT_JOINED: Final = declare("entrada_robo", Scope.CHANNEL, Key.USER, internal(int),
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.WITH_CHANNEL, restricts=False, merge=Merge.BACKUP,
    personal=[Personal(Place.KEY, export=False)])
"""The Lamport clock at which a role last let a bot read a channel. Its updates omit earlier posts."""

ARRIVAL: Final = declare("chegada", Scope.CHANNEL, Key.USER, record(Arrival),
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.WITH_CHANNEL, restricts=False, merge=Merge.BACKUP,
    personal=[Personal(Place.KEY, export=False)])
"""The user's latest `Arrival` in a channel that had posts, and that they could not read or had not joined."""

RECEIPTS_FROM: Final = declare("vistos_desde read_receipts_from", Scope.CHANNEL, Key.NONE, count(),
    Writer.HANDLER, Reader.MEMBERS, Audit.NOTHING, Ends.WITH_CHANNEL, restricts=False, merge=Merge.BACKUP,
    personal=[])
"""From this post on, the moderators of a private announcement channel can see who has not read a post."""

MUTED: Final = declare("silenciado muted", Scope.CHANNEL_OR_BOARD, Key.USER, SECONDS,
    Writer.MODERATOR, Reader.MEMBERS, Audit.VALUE, Ends.WITH_CHANNEL, restricts=True, merge=highest)
"""A request gives the duration. The stored value is the end, in seconds since the epoch."""

KEEP_DAYS: Final = declare("guardar_dias keep_days", Scope.CHANNEL, Key.NONE, count(),
    Writer.OWNER, Reader.MEMBERS, Audit.VALUE, Ends.WITH_CHANNEL, restricts=False, merge=Merge.LATER)

KEEP_POSTS: Final = declare("guardar_posts keep_posts", Scope.CHANNEL, Key.NONE, count(),
    Writer.OWNER, Reader.MEMBERS, Audit.VALUE, Ends.WITH_CHANNEL, restricts=False, merge=Merge.LATER)

TITLE: Final = declare("titulo title", Scope.CHANNEL, Key.NONE, line(NAME_BYTES_MAX, Subject.TITLE),
    Writer.OWNER, Reader.MEMBERS, Audit.VALUE, Ends.WITH_CHANNEL, restricts=False, merge=Merge.BACKUP)
"""A text that is shown in place of the name."""

ARCHIVED: Final = declare("arquivado archived", Scope.CHANNEL, Key.NONE, TRUE,
    Writer.OWNER, Reader.MEMBERS, Audit.VALUE, Ends.WITH_CHANNEL,
    restricts=Closure(roles=(), webhooks=False, only_posts=False, announces=False, reason=Reason.ARCHIVED),
    merge=Merge.EITHER)

ANNOUNCEMENTS: Final = declare("anuncios announcements", Scope.CHANNEL, Key.NONE, TRUE,
    Writer.OWNER, Reader.MEMBERS, Audit.VALUE, Ends.WITH_CHANNEL,
    restricts=Closure(roles=(OWNER, MODERATOR), webhooks=True, only_posts=True, announces=True,
        reason=Reason.ANNOUNCEMENTS),
    merge=Merge.EITHER)

THREADED: Final = declare("fios threads", Scope.CHANNEL, Key.NONE, TRUE,
    Writer.OWNER, Reader.MEMBERS, Audit.VALUE, Ends.WITH_CHANNEL, restricts=False, merge=Merge.IF_BOTH)
"""Clients show only the first post of each thread. This setting and :data:`ANNOUNCEMENTS` replace each other."""

FOR_EVERYBODY: Final = declare("para_todos for_everybody", Scope.CHANNEL, Key.NONE, TRUE,
    Writer.ADMINISTRATOR, Reader.MEMBERS, Audit.VALUE, Ends.WITH_CHANNEL, restricts=False, merge=Merge.EITHER,
    first_level=27)
"""Under `JOINING`, all members of the board are in this public channel, and can't leave it."""

ALL_MAY_MENTION_ALL: Final = declare("mencao_todos mention_all", Scope.CHANNEL, Key.NONE, TRUE,
    Writer.OWNER, Reader.MEMBERS, Audit.VALUE, Ends.WITH_CHANNEL, restricts=False, merge=Merge.IF_BOTH)

ANONYMOUS_QUESTIONS: Final = declare("anonimas anonymous_questions", Scope.CHANNEL, Key.NONE, TRUE,
    Writer.OWNER, Reader.MEMBERS, Audit.VALUE, Ends.WITH_CHANNEL, restricts=False, merge=Merge.IF_BOTH)
"""Members may begin anonymous threads; see :mod:`bulletin.core.board.handlers.anonymous_posts`."""

HIDDEN_MUTES: Final = declare("silencio_oculto hidden_mutes", Scope.CHANNEL, Key.NONE, TRUE,
    Writer.HANDLER, Reader.MEMBERS, Audit.NOTHING, Ends.WITH_CHANNEL, restricts=False, merge=Merge.EITHER)
"""A channel with this roster has allowed anonymous questions, so members don't see each other's mutes."""

GROUP_CREATOR: Final = declare("criador_grupo created_group", Scope.CHANNEL, Key.NONE, internal(str),
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.WITH_CHANNEL, restricts=False, merge=Merge.BACKUP,
    personal=[Personal(Place.VALUE, export={}, erasure=Erasure.KEEPS)])
"""An erasure keeps it, so that the group stays exempt from the limits (`Groups.orphaned`)."""

GROUP: Final = declare("grupo group", Scope.CHANNEL, Key.NONE, TRUE,
    Writer.HANDLER, Reader.MEMBERS, Audit.NOTHING, Ends.NEVER, restricts=False, merge=Merge.BACKUP)
"""The channel is a group conversation, in which nobody has more than a member's permissions.

It outlasts the channel, so that the deletion is not announced and the name is not used again.
"""

REMOVED: Final = declare("removido deleted", Scope.CHANNEL, Key.NONE, TRUE,
    Writer.OWNER, Reader.NOBODY, Audit.VALUE, Ends.NEVER, restricts=False, merge=Merge.BY_STEP)
"""The channel was deleted."""

TRASHED: Final = declare("lixeira trash", Scope.CHANNEL, Key.NONE, record(Trashed),
    Writer.HANDLER, Reader.NOBODY, Audit.BY_HANDLER, Ends.WITH_CHANNEL, restricts=False, merge=Merge.BY_STEP,
    personal=[Personal("by", export={"time": "time"}, erasure=Erasure.KEEPS)])
"""The channel is in the trash. For a space's first channel, that applies to the whole space."""

DELETING: Final = declare("apagando", Scope.CHANNEL, Key.NONE, record(Deletion),
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.NEVER, restricts=False, merge=Merge.BY_STEP,
    personal=[Personal("by", export=False, erasure=Erasure.KEEPS)])
"""The channel's permanent deletion has begun. Its last batch replaces this with :data:`REMOVED`."""

PURGED: Final = declare("apagado_ate", Scope.CHANNEL, Key.NONE, record(Purge),
    Writer.SERVER, Reader.NOBODY, Audit.NOTHING, Ends.NEVER, restricts=False,
    merge=Merge.BY_STEP, personal=[])
"""A command gives only the last post to purge. Inboxes, and the streams of removed files, have values too."""

IMPORTED_CHANNEL: Final = declare("importado", Scope.CHANNEL, Key.NONE, record(ImportedChannel),
    Writer.HANDLER, Reader.NOBODY, Audit.BY_HANDLER, Ends.WITH_CHANNEL, restricts=False,
    merge=Merge.BACKUP, personal=[])

IMPORTING: Final = declare("importando", Scope.CHANNEL, Key.NONE, internal(int),
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.WITH_CHANNEL,
    restricts=Closure(roles=(), webhooks=False, only_posts=True, announces=False, reason=Reason.IMPORTING),
    merge=Merge.BACKUP, personal=[])
"""The number of posts imported so far, until the import is complete."""

WEBHOOK: Final = declare("gancho webhook", Scope.CHANNEL, Key.OTHER, record(StoredWebhook),
    Writer.HANDLER, Reader.NOBODY, Audit.BY_HANDLER, Ends.WITH_CHANNEL, restricts=True, merge=Merge.IF_SAME,
    personal=[Personal("creator", export={"name": "name", "created_at": "time"})])
"""A `StoredWebhook` for the :func:`token_id` of each webhook's key."""

WEBHOOK_CREATOR: Final = declare("criador_gancho created_webhook", Scope.CHANNEL, Key.OTHER,
    record(WebhookOrigin),
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.WITH_CHANNEL, restricts=False, merge=Merge.BACKUP,
    personal=[Personal("creator", export={"name": "name"})])
"""A webhook's name and creator. They outlast its revocation, so that a block still covers its posts."""

# Spaces. Apart from SPACE, these are stored for a space's first channel.

SPACE: Final = declare("espaco space", Scope.CHANNEL, Key.NONE, line(NAME_BYTES_MAX, Subject.NAME),
    Writer.OWNER, Reader.MEMBERS, Audit.VALUE, Ends.WITH_CHANNEL, restricts=True, merge=Merge.BY_STEP)
"""The channel whose roster this one shares. A space's first channel names itself."""

SPACE_TITLE: Final = declare("titulo_espaco space_title", Scope.CHANNEL, Key.NONE,
    visible_name(Subject.TITLE),
    Writer.OWNER, Reader.MEMBERS, Audit.REDACTED, Ends.WITH_CHANNEL, restricts=False, merge=Merge.BACKUP)

SPACE_CREATOR: Final = declare("criador_espaco created_space", Scope.CHANNEL, Key.NONE, internal(str),
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.WITH_CHANNEL, restricts=False, merge=Merge.BACKUP,
    personal=[Personal(Place.VALUE, export={})])

JOIN_LINK: Final = declare("link_espaco join_link", Scope.CHANNEL, Key.OTHER, record(StoredJoinLink),
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.WITH_CHANNEL, restricts=False,
    merge=merge_join_links, personal=[Personal("creator", export={"expires_at": "expires"})])
"""A `StoredJoinLink` for the :func:`token_id` of each link's key."""

ISSUED_LINK: Final = declare("link_emitido", Scope.CHANNEL, Key.OTHER, TRUE,
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.WITH_CHANNEL, restricts=False, merge=Merge.BACKUP,
    personal=[])
"""The id of every join link that the space has had, so that no other space can revive a printed link."""

INHERITED_LINK: Final = declare("link_herdado", Scope.CHANNEL, Key.OTHER, TRUE,
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.WITH_CHANNEL, restricts=False,
    merge=Merge.EITHER, personal=[])
"""The id of each join link that has passed to another owner. It never gets an administrator's powers."""

BARRED: Final = declare("barrado removed_from_space", Scope.CHANNEL, Key.USER, TRUE,
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.WITH_CHANNEL, restricts=False, merge=Merge.EITHER)
"""Somebody else removed the user from the space, so its links don't admit them."""

SHARED_IN_SPACE: Final = frozenset({ROLE, MUTED, HIDDEN_MUTES, ARCHIVED, SPACE_TITLE, APPROVED})
"""The settings of a space's first channel that apply to all its channels."""

# Users

MAY_INVITE: Final = declare("convida may_invite", Scope.USER, Key.NONE, TRUE,
    Writer.ADMINISTRATOR, Reader.MEMBERS, Audit.VALUE, Ends.WITH_ACCESS, restricts=False, merge=Merge.IF_BOTH)
"""The user is a teacher, whose join links create accounts on an invite-only board."""

GUEST: Final = declare("visitante guest", Scope.USER, Key.NONE, TRUE,
    Writer.ADMINISTRATOR, Reader.MEMBERS, Audit.VALUE, Ends.NEVER, restricts=True, merge=Merge.EITHER)
"""See :mod:`bulletin.core.board.access.guests`. It outlasts a removal, or undoing that would promote the guest."""

GUEST_UNTIL: Final = declare("visitante_ate guest_until", Scope.USER, Key.NONE, SECONDS,
    Writer.ADMINISTRATOR, Reader.MEMBERS, Audit.VALUE, Ends.NEVER, restricts=True, merge=lowest)
"""When a guest's access ends, in seconds since the epoch."""

PASSWORD: Final = declare("senha password", Scope.USER, Key.NONE, internal(bytes),
    Writer.ADMINISTRATOR, Reader.NOBODY, Audit.REDACTED, Ends.NEVER, restricts=True, merge=Merge.BY_STEP,
    personal=[Personal(Place.SUBJECT, export={}, erasure=Erasure.BY_HANDLER)])
"""The password's verifier."""

BOT: Final = declare("robo bot", Scope.USER, Key.NONE, internal(str),
    Writer.HANDLER, Reader.NOBODY, Audit.BY_HANDLER, Ends.NEVER, restricts=False, merge=Merge.BACKUP,
    personal=[Personal(Place.SUBJECT, export=True, erasure=Erasure.KEEPS)])
"""The owner of a bot; see :mod:`bulletin.core.board.handlers.bots`. A repeated erasure needs it."""

IMPORTED_USER: Final = declare("origem imported_account", Scope.USER, Key.NONE, record(ImportedUser),
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.WITH_PASSWORD, restricts=False, merge=Merge.BACKUP,
    personal=[Personal(Place.SUBJECT, export={})])

TOKEN: Final = declare("ficha token", Scope.OWN, Key.OTHER, record(StoredToken),
    Writer.SELF, Reader.NOBODY, Audit.NOTHING, Ends.WITH_ACCESS, restricts=True, merge=Merge.IF_BOTH,
    personal=[Personal(Place.SUBJECT, export={"device": "device", "issued_at": "time",
            "expires_at": "expires"})])
"""A `StoredToken` for the :func:`token_id` of each login."""

REMOVED_TOKEN: Final = declare("ficha_de_removido", Scope.USER, Key.OTHER, TRUE,
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.WITH_PASSWORD, restricts=False, merge=Merge.EITHER,
    personal=[Personal(Place.SUBJECT, export=False)])
"""The id of each token that a removal has ended. It opens nothing, but its holder is told of the removal."""

PUSH: Final = declare("push push", Scope.OWN, Key.OTHER, record(PushTarget),
    Writer.SERVER, Reader.NOBODY, Audit.NOTHING, Ends.NEVER, restricts=False, merge=Merge.IF_SAME,
    personal=[Personal(Place.SUBJECT, export={"page": "page", "language": "language"})],
    disposable="a push subscription")
"""The subscription of a login. It is removed with that login."""

DISPLAY_NAME: Final = declare("apelido display_name", Scope.OWN, Key.NONE, visible_name(Subject.DISPLAY_NAME),
    Writer.NAME, Reader.MEMBERS, Audit.BY_HANDLER, Ends.NEVER, restricts=False, merge=Merge.BACKUP)

PROFILE: Final = declare("perfil profile", Scope.USER, Key.NONE, record(StoredProfile),
    Writer.HANDLER, Reader.NOBODY, Audit.BY_HANDLER, Ends.WITH_ACCESS, restricts=False, merge=merge_profiles,
    first_level=27, personal=[Personal(Place.SUBJECT, export={name: name for name in StoredProfile._fields})],
    disposable="a person's profile")

READ_POSITION: Final = declare("lido read", Scope.OWN, Key.OTHER, count(minimum=0),
    Writer.SELF, Reader.SELF, Audit.NOTHING, Ends.WITH_PASSWORD, restricts=False, merge=Merge.BACKUP,
    personal=[Personal(Place.SUBJECT, export=True, key_label="conversation"),
        Personal(Place.KEY, export=False)],
    disposable="a read position")
"""The last post that the user has read, in each channel and private conversation."""

READ_GENERATION: Final = declare("lido_geracao", Scope.OWN, Key.OTHER, internal(int),
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.WITH_PASSWORD, restricts=False, merge=Merge.BACKUP,
    personal=[Personal(Place.SUBJECT, export=False), Personal(Place.KEY, export=False)])
"""The generation of a read position, unless 0; see :mod:`bulletin.core.board.handlers.read_positions`."""

NOTIFY: Final = declare("avisos notifications", Scope.OWN, Key.CHANNEL,
    one_of({NOTIFY_ALL: "all", NOTIFY_MENTIONS: "mentions", NOTIFY_NONE: "none"}),
    Writer.NAME, Reader.SELF, Audit.NOTHING, Ends.WITH_CHANNEL | Ends.WITH_PASSWORD, restricts=False,
    merge=Merge.BACKUP, disposable="a notification preference")

BLOCKED: Final = declare("bloqueado blocked", Scope.OWN, Key.USER, TRUE,
    Writer.SELF, Reader.SELF, Audit.NOTHING, Ends.WITH_PASSWORD, restricts=True, merge=Merge.EITHER,
    personal=[Personal(Place.SUBJECT, export=True), Personal(Place.KEY, export=False)])
"""See :mod:`bulletin.core.board.access.blocking`."""

MUTED_CONVERSATION: Final = declare("conversa_silenciada muted_conversation", Scope.OWN, Key.USER, TRUE,
    Writer.NAME, Reader.SELF, Audit.NOTHING, Ends.WITH_PASSWORD, restricts=False, merge=Merge.BACKUP,
    personal=[Personal(Place.SUBJECT, export=True), Personal(Place.KEY, export=False)])
"""Another user's private messages arrive, but don't notify."""

STARRED_CHANNEL: Final = declare("canal_favorito starred_channel", Scope.OWN, Key.CHANNEL, TRUE,
    Writer.NAME, Reader.SELF, Audit.NOTHING, Ends.WITH_CHANNEL | Ends.WITH_PASSWORD, restricts=False,
    merge=Merge.BACKUP, disposable="a star")
"""The sidebar lists this channel or group first."""

STARRED_CONVERSATION: Final = declare("conversa_favorita starred_conversation", Scope.OWN, Key.USER, TRUE,
    Writer.NAME, Reader.SELF, Audit.NOTHING, Ends.WITH_PASSWORD, restricts=False, merge=Merge.BACKUP,
    personal=[Personal(Place.SUBJECT, export=True), Personal(Place.KEY, export=False)], disposable="a star")
"""The sidebar lists the private conversation with this user first."""

QUIET_HOURS: Final = declare("sossego quiet_hours", Scope.OWN, Key.NONE, line(NAME_BYTES_MAX),
    Writer.NAME, Reader.SELF, Audit.NOTHING, Ends.WITH_PASSWORD, restricts=False, merge=Merge.BACKUP,
    personal=[Personal(Place.SUBJECT, export=True)], disposable="a notification preference")
"""See :mod:`bulletin.core.notifications.quiet_hours`."""

QUIET_DAYS: Final = declare("dias_de_sossego quiet_days", Scope.OWN, Key.NONE, line(NAME_BYTES_MAX),
    Writer.NAME, Reader.SELF, Audit.NOTHING, Ends.WITH_PASSWORD, restricts=False, merge=Merge.BACKUP,
    personal=[Personal(Place.SUBJECT, export=True)], disposable="a notification preference", first_level=27)
"""The days of the week on which the user gets no notifications.

They are not part of :data:`QUIET_HOURS`, because the terminal clients of earlier releases would fail to parse
that.
"""

PAUSE: Final = declare("pausa pause", Scope.OWN, Key.NONE, SECONDS,
    Writer.NAME, Reader.SELF, Audit.NOTHING, Ends.WITH_PASSWORD, restricts=False, merge=Merge.IF_BOTH,
    personal=[Personal(Place.SUBJECT, export=True)], disposable="a notification preference")
"""Pauses notifications. As with :data:`MUTED`, a request gives the duration, and the end is stored.

An absence in the user's `PROFILE` sets the pause too. So a restore keeps a pause, like an absence, only if
both boards have one.
"""

FOLLOWING: Final = declare("seguindo following", Scope.OWN, Key.POST, record(ThreadMark),
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.WITH_PASSWORD, restricts=False, merge=Merge.BACKUP,
    personal=[Personal(Place.SUBJECT, export={"seq": "after"})], disposable="following a thread")
"""The post after which a thread's replies notify; see :mod:`bulletin.core.board.handlers.threads`."""

THREAD_READ: Final = declare("lido_fios threads_read", Scope.OWN, Key.POST, record(ThreadMark),
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.WITH_PASSWORD, restricts=False, merge=Merge.BACKUP,
    personal=[Personal(Place.SUBJECT, export={"seq": "read"})], disposable="a read position in a thread")
"""The last post that the user has read in a thread. It counts where it is above :data:`READ_POSITION`."""

MARKED_UNREAD: Final = declare("fio_nao_lido marked_unread", Scope.OWN, Key.POST, record(ThreadMark),
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.WITH_PASSWORD | Ends.WITH_POST, restricts=False,
    merge=Merge.BACKUP, personal=[Personal(Place.SUBJECT, export={})], disposable="a thread's mark as unread")
"""The user has marked a thread as unread, so its first post counts whatever the read positions say.

The ``seq`` is that of the post at which the user did so.
"""

SAVED: Final = declare("salva saved_post", Scope.OWN, Key.POST, internal(int),
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.WITH_PASSWORD, restricts=False, merge=Merge.BACKUP,
    personal=[Personal(Place.SUBJECT, export={})], disposable="a saved post")
"""The Lamport clock at which the user saved a post. It outlasts the post."""

SCHEDULED: Final = declare("agendada scheduled_post", Scope.OWN, Key.OTHER, record(WaitingPost),
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.WITH_PASSWORD, restricts=False, merge=Merge.BACKUP,
    personal=[Personal(Place.SUBJECT, export={"stream": "conversation", "text": "text", "due": "time",
            "weekly": "weekly", "files": "files"}),
        Personal("stream", export=False, erasure=Erasure.BY_HANDLER)],
    disposable="a scheduled post")
"""Scheduled posts by their numbers; see :mod:`bulletin.core.board.handlers.scheduling`."""

# E-mail; see `bulletin.core.server.mail`

MAIL_ON: Final = declare("correio mail", Scope.BOARD, Key.NONE, TRUE,
    Writer.HANDLER, Reader.MEMBERS, Audit.NOTHING, Ends.NEVER, restricts=False, merge=Merge.BACKUP)
"""The operator has switched e-mail on, so pages offer it."""

MAIL_CONFIG: Final = declare("correio_config", Scope.BOARD, Key.NONE, record(MailConfig),
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.NEVER, restricts=False,
    merge=Merge.BACKUP, personal=[], disposable="the options of `mail on`")

MAIL_ROUND: Final = declare("correio_rodada", Scope.BOARD, Key.NONE, record(MailRound),
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.NEVER, restricts=False,
    merge=Merge.BACKUP, personal=[], disposable="the progress of summaries")

MAIL_FAILURE: Final = declare("correio_falha", Scope.BOARD, Key.NONE, line(64),
    Writer.SERVER, Reader.NOBODY, Audit.NOTHING, Ends.NEVER, restricts=False, merge=Merge.BACKUP,
    disposable="the cause of the latest failure to send mail")
"""The cause of the latest failure to send mail, until a mail is accepted. It outlasts an election."""

EMAIL: Final = declare("email email", Scope.USER, Key.NONE, record(StoredEmail),
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.WITH_ACCESS, restricts=False, merge=merge_emails,
    personal=[Personal(Place.SUBJECT, export={"address": "address", "is_confirmed": "confirmed",
            "language": "language", "summaries": "summaries", "resets": "resets"})],
    disposable="a person's e-mail address and choices")

MAIL_OWED: Final = declare("correio_devido", Scope.USER, Key.NONE, internal(int),
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.WITH_ACCESS, restricts=False, merge=Merge.BACKUP,
    personal=[Personal(Place.SUBJECT, export=False)], disposable="the progress of summaries")
"""Marks a user whose summary was refused: the Lamport clock after which posts have yet to be mailed."""

SUMMARIES_PAUSED: Final = declare("resumos_pausados summaries_paused", Scope.USER, Key.NONE, TRUE,
    Writer.HANDLER, Reader.SELF, Audit.NOTHING, Ends.WITH_ACCESS, restricts=False, merge=Merge.BACKUP,
    disposable="the note that summaries were switched off")
"""An administrator's reset has switched the summaries off, and the user has yet to decide about them."""

MAILED_LINK: Final = declare("link_email mailed_reset_link", Scope.USER, Key.OTHER, record(MailedLink),
    Writer.HANDLER, Reader.NOBODY, Audit.BY_HANDLER, Ends.WITH_ACCESS, restricts=False, merge=Merge.IF_BOTH,
    personal=[Personal(Place.SUBJECT, export={"issued_at": "time", "expires_at": "expires"})],
    disposable="a mailed reset link")
"""A `MailedLink` for the :func:`token_id` of each key."""

# Single sign-on; see `bulletin.core.board.access.identities`

PROVIDER: Final = declare("provedor provider", Scope.BOARD, Key.NONE, record(Provider),
    Writer.HANDLER, Reader.NOBODY, Audit.BY_HANDLER, Ends.NEVER, restricts=False,
    merge=Merge.LATER, personal=[])
"""The OpenID Connect `Provider`."""

LINKED_IDENTITY: Final = declare("vinculo linked_identity", Scope.USER, Key.NONE, record(LinkedIdentity),
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.WITH_PASSWORD, restricts=False, merge=merge_identities,
    personal=[Personal(Place.SUBJECT, export={"namespace": "issuer", "linked_at": "time",
            "name_claim": "claim", "claimed_name": "name", "revoked_at": "revoked"})])

IDENTITY_OWNER: Final = declare("identidade identity", Scope.BOARD, Key.OTHER, internal(str),
    Writer.HANDLER, Reader.NOBODY, Audit.BY_HANDLER, Ends.NEVER, restricts=False, merge=Merge.EITHER,
    personal=[Personal(Place.VALUE, export=False, erasure=Erasure.KEEPS)])
"""The user to whom each identity's hash was last linked."""

LOGIN_CUTOFF: Final = declare("corte_fichas", Scope.BOARD, Key.NONE, internal(float),
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.NEVER, restricts=False, merge=highest, personal=[])
"""Logins issued up to this time expired while single sign-on was required. No later change revives them."""

USED_NONCES: Final = declare("nonces", Scope.BOARD, Key.OTHER, records(UsedNonce),
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.NEVER, restricts=False, merge=Merge.LATER, personal=[])
"""The nonces of recent ID tokens, each with the time until which it must be kept, by their first digits."""

TERMINAL_TOKEN: Final = declare("ficha_terminal", Scope.OWN, Key.OTHER, internal(str),
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.NEVER, restricts=False, merge=Merge.BACKUP,
    personal=[Personal(Place.SUBJECT, export=False)])
"""The id of the token that a login has issued for the terminal. Both are removed with that login."""

# Posts and files

PINNED: Final = declare("fixado pin", Scope.CHANNEL, Key.SEQ, internal(int),
    Writer.HANDLER, Reader.NOBODY, Audit.BY_HANDLER, Ends.WITH_POST, restricts=False,
    merge=Merge.BACKUP, personal=[], disposable="a pin")
"""The Lamport clock at which the post was pinned."""

REACTION: Final = declare("reacao reaction", Scope.POST, Key.OTHER, internal(int),
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.WITH_POST, restricts=False, merge=Merge.BACKUP,
    personal=[Personal(Place.KEY_SUFFIX, export={}, key_label="emoji")], disposable="a reaction")
"""The Lamport clock of each `StoredReaction`."""

BY_STAFF: Final = "staff"
BY_ASKER: Final = "asker"

# Batches remove values in the order of declaration, and this one must not outlast RESOLVED.
ACCEPTED_BY: Final = declare("aceita_por", Scope.CHANNEL, Key.SEQ, internal(str),
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.WITH_POST, restricts=False, merge=Merge.BACKUP,
    personal=[], disposable="a question's state")
"""`BY_STAFF` or `BY_ASKER`, for this question's accepted answer. A name would reveal an anonymous asker."""

RESOLVED: Final = declare("resolvido resolve", Scope.CHANNEL, Key.SEQ, internal(int),
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.WITH_POST, restricts=False,
    merge=Merge.BACKUP, personal=[], disposable="a question's state")
"""The thread that begins with this post is resolved. The value is its accepted answer's ``seq``, or True."""

WAITING: Final = declare("em_espera", Scope.CHANNEL, Key.SEQ, internal(int),
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.WITH_POST, restricts=False, merge=Merge.BACKUP,
    personal=[], disposable="a question's state")
"""The channel's last ``seq`` when this question was kept waiting. Only a later staff reply answers it."""

QUESTION_STATE: Final[frozenset[str]] = frozenset({RESOLVED, WAITING, ACCEPTED_BY})

STAFF_POSTS: Final = declare("posts_equipe", Scope.CHANNEL, Key.USER, internal(list[int]),
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.WITH_CHANNEL, restricts=False, merge=Merge.BACKUP,
    personal=[Personal(Place.KEY, export=False)],
    disposable="who wrote as staff; the questions that this person answered wait again")
"""Each ``seq`` at which the user began or ceased to write as staff. It outlasts the user's removal."""

ASKER: Final = declare("autor_anonimo anonymous_post", Scope.CHANNEL, Key.SEQ, record(Asker),
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.WITH_CHANNEL, restricts=False, merge=Merge.BACKUP,
    personal=[Personal("user", export={}, erasure=Erasure.BY_HANDLER)])
"""The author of an anonymous post. The record outlasts the post's deletion, so that an abuser can't vanish."""

POLL: Final = declare("enquete", Scope.POST, Key.NONE, record(StoredPoll),
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.WITH_POST, restricts=False,
    merge=Merge.BACKUP, personal=[])

POLL_CLOSED: Final = declare("enquete_encerrada", Scope.POST, Key.NONE, TRUE,
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.WITH_POST, restricts=False, merge=Merge.BY_STEP)

POLL_LOCKED: Final = declare("enquete_travada poll_locked", Scope.POST, Key.NONE, TRUE,
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.WITH_POST, restricts=False, merge=Merge.BY_STEP,
    first_level=27)
"""Marks a closed poll that its author can't reopen, because the channel's staff have closed it."""

VOTE: Final = declare("voto vote", Scope.POST, Key.USER, internal(list[int]),
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.WITH_POST, restricts=False, merge=Merge.BACKUP,
    personal=[Personal(Place.KEY, export=True)], disposable="a vote")
"""The numbers of the options that a user has chosen."""

LEFTOVERS: Final = declare("sobras", Scope.BOARD, Key.OTHER, TRUE,
    Writer.SERVER, Reader.NOBODY, Audit.NOTHING, Ends.NEVER, restricts=False, merge=Merge.BACKUP, personal=[])
"""The `post_key` of each deleted post whose reactions and votes the leader is still removing."""

REPORT: Final = declare("denuncia report", Scope.CHANNEL_OR_BOARD, Key.OTHER,
    record(StoredReport, audited={UPHELD: "upheld", DISMISSED: "dismissed"}),
    Writer.HANDLER, Reader.NOBODY, Audit.NOTHING, Ends.NEVER, restricts=False, merge=Merge.BY_STEP,
    personal=[Personal("reporter", export={"time": "time", "reason": "reason", "stream": "conversation",
            "seq": "seq"}),
        Personal("author", export=False), Personal(Place.KEY_SUFFIX, export=False)])
"""Only its reporter's export has it, without the copy."""

EVIDENCE_DAYS: Final = declare("provas_dias evidence_days", Scope.BOARD, Key.NONE,
    count(maximum=EVIDENCE_DAYS_MAX),
    Writer.ADMINISTRATOR, Reader.MEMBERS, Audit.VALUE, Ends.NEVER, restricts=False, merge=Merge.LATER)
"""The days for which a report is kept after staff have deleted its post."""

KEPT_REPORT: Final = declare("prova kept_report", Scope.BOARD, Key.OTHER, record(StoredEvidence),
    Writer.SERVER, Reader.NOBODY, Audit.BY_HANDLER, Ends.NEVER, restricts=False, merge=Merge.BY_STEP,
    personal=[Personal("reporter", export={"time": "time", "reason": "reason", "stream": "conversation",
            "seq": "seq"}, erasure=Erasure.BY_HANDLER),
        Personal("author", export=False), Personal(Place.KEY_SUFFIX, export=False)])
"""A closed report that serves as evidence, under the key that it had in `REPORT`."""

FILE: Final = declare("arquivo", Scope.FILE, Key.NONE, record(StoredFile),
    Writer.SERVER, Reader.NOBODY, Audit.NOTHING, Ends.NEVER, restricts=False, merge=Merge.BACKUP,
    personal=[Personal("owner", export=False, erasure=Erasure.BY_HANDLER)])
"""A file is removed with its pieces."""

# fmt: on
