"""Checks every operation, kind of caller and channel state against docs/operating/security.md and docs/reference/protocol.md."""

from collections.abc import Mapping
from typing import Any, NamedTuple

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.commands import token_id
from bulletin.core.board.setting_rules import Writer
from bulletin.core.board.settings import RULES
from bulletin.core.operations.table import OPERATIONS_BY_NAME, WRITE_NAMES
from tests.core.server.case import AccountsTestCase
from tests.core.server.push.push_case import KEYS, SERVICE, ScriptedGateway
from tests.support.id_tokens import ISSUER, PROVIDER
from tests.support.memory_cluster import MemoryCluster
from tests.support.preferences import PREFERENCES

CHANNEL, SPACE, JOIN_KEY = "sala", "turma", "j" * 22
TEXT, TITLE, TOPIC, FILE_NAME, LETTER = "cofre 4711", "Demissões", "Quem sai", "lista.txt", "só para você"
FILE, KEY, OTHER_KEY = "f" * 32, "bib_" + "k" * 32, "bib_" + "o" * 32
REASON = "me ofendeu"
LINK_KEY = "l" * 22
"""The key of a link that resets the password of a user who is not among the callers."""

# The kinds of callers. Each kind is also the name of its user.

STRANGER = {"stranger"}
"""A user without a password."""
ADMINISTRATOR = {"administrator"}
"""An administrator who has no role in the channel."""
OWNERS = {"owner"} | ADMINISTRATOR
MODERATORS = {"moderator"} | OWNERS
SILENCED = {"muted", "banned", "muted_everywhere"}
"""Members who must not write."""
MEMBERS = {"owner", "moderator", "member"} | SILENCED
ACCOUNTS = MEMBERS | ADMINISTRATOR | {"outsider", "former_member"}
PEOPLE = ACCOUNTS | STRANGER
WEBHOOK, LEGACY = {"webhook"}, {"legacy_webhook"}
"""Callers who use the key of the channel's webhook, or a member's token with the device ``webhook``."""
IMPOSTORS = {"no_token", "made_up_token", "revoked_token"}
"""Callers who claim the owner's name without a valid token."""
REMOVED = {"removed"}
"""A moderator and administrator who was removed from the board, and still sends their token."""
CALLERS = REMOVED | PEOPLE | WEBHOOK | LEGACY | IMPOSTORS
NOBODY: set[str] = set()

STATES = {
    "public": (),
    "ownerless": ({"setting": "papel", "which": "owner", "channel": CHANNEL, "keep_webhooks": True},),
    "private": ({"setting": "privado", "value": True, "channel": CHANNEL},),
    "archived": ({"setting": "arquivado", "value": True, "channel": CHANNEL},),
    "announcements": ({"setting": "anuncios", "value": True, "channel": CHANNEL},),
    "accounts": ({"setting": "politica", "value": "contas"},),
    "invite": ({"setting": "politica", "value": "convite"},),
}
"""The settings that produce each state. "accounts" and "invite" are a public channel on a board with that policy."""
STATES["private_archived"] = STATES["private"] + STATES["archived"]
STATES["ownerless_archived"] = STATES["ownerless"] + STATES["archived"]
STATES["deleted"] = (*STATES["private"], {"setting": "removido", "value": True, "channel": CHANNEL})
STATES["trashed"] = ({"service": "trash", "channel": CHANNEL},)
"""The operator has trashed the public channel."""

SPACE_STATES = {"space": "private", "space_archived": "private_archived"}
"""In these, the channel inherits roles, mutes and archiving. `TABLE` must hold as in the equivalent state."""

Allowed = Mapping[str, set[str]]


def allow(usually: set[str], **exceptions: set[str]) -> Allowed:
    """Return the allowed callers for each state: ``usually``, unless the state has an exception."""
    assert set(exceptions) <= set(STATES)
    return dict.fromkeys(STATES, usually) | exceptions


def in_channel(usually: set[str], **exceptions: set[str]) -> Allowed:
    """Return the allowed callers for an operation that needs the channel to exist."""
    return allow(usually, **{"deleted": NOBODY, "trashed": NOBODY} | exceptions)


def writing(usually: set[str], **exceptions: set[str]) -> Allowed:
    """Return the allowed callers for an operation that is refused in an archived channel."""
    return in_channel(
        usually, archived=NOBODY, private_archived=NOBODY, ownerless_archived=NOBODY, **exceptions
    )


def named(callers: set[str]) -> Allowed:
    """Return the allowed callers for a write that does not involve the channel."""
    return allow(callers, accounts=callers - STRANGER, invite=callers - STRANGER)


ANONYMOUS = {"no_token"}
"""A read without a token has a stranger's permissions, whatever name it claims."""
READERS = PEOPLE | ANONYMOUS
WRITERS = PEOPLE - SILENCED
INSIDERS = (MEMBERS | ADMINISTRATOR) - SILENCED

LIST = allow(READERS, invite=ACCOUNTS)
READ = in_channel(READERS, private=MEMBERS, private_archived=MEMBERS, invite=ACCOUNTS)
WRITE = writing(WRITERS, private=INSIDERS, accounts=WRITERS - STRANGER, invite=WRITERS - STRANGER)
POST = WRITE | {"announcements": MODERATORS}
HOOK = writing(
    WRITERS - STRANGER | WEBHOOK | LEGACY,
    private=INSIDERS | WEBHOOK | LEGACY,
    announcements=MODERATORS | WEBHOOK,
)
PIN = writing(MODERATORS, ownerless=WRITERS)
ANYBODY = allow(READERS)
OWN = in_channel(OWNERS, ownerless=ADMINISTRATOR, ownerless_archived=ADMINISTRATOR)
MODERATE = in_channel(MODERATORS, ownerless=MODERATORS - {"owner"}, ownerless_archived=MODERATORS - {"owner"})
ADMINISTER = allow(ADMINISTRATOR)
REVIEW = allow(
    {"owner", "moderator"},
    ownerless=MODERATORS - {"owner"},
    ownerless_archived=MODERATORS - {"owner"},
    deleted=ADMINISTRATOR,
    trashed=ADMINISTRATOR,
)
"""Only the caller has their role, so the administrator finds an ownerless channel without moderators."""


class Row(NamedTuple):
    """A request, and the callers for whom it must succeed.

    :param fields: the request's fields. ``...`` stands for a value that depends on the caller: see
        `PermissionTests.own`.
    :param shows: a text that the reply must contain to count as a success.
    """

    operation: str
    fields: dict[str, Any]
    allowed: Allowed
    shows: str = ""


def setting(name: str, value: object, allowed: Allowed, **fields: object) -> Row:
    return Row("set", {"setting": name, "value": value, **fields}, allowed)


HERE = {"channel": CHANNEL}
TABLE = (
    *(
        row
        for level in ({"leitura": "local"}, {"leitura": "linearizavel"})
        for row in (
            Row("history", HERE | level, READ, TEXT),
            Row("history", {"user": "member"} | level, allow({"member"}), LETTER),
            Row("history", {"user": "member", "with": "owner"} | level, allow({"member", "owner"}), LETTER),
            Row("search", {"text": "cofre"} | HERE | level, READ, TEXT),
            Row("search", {"text": "cofre"} | level, READ, TEXT),
            Row("search", {"text": "lista"} | level, READ, FILE_NAME),
            Row("search", {"text": "você"} | level, allow({"member", "owner"}), LETTER),
            Row("download", {"file": FILE} | level, READ, FILE_NAME),
            Row("settings", HERE | level, READ, TOPIC),
            Row("channels", level, READ, TITLE),
        )
    ),
    Row("search", {"text": f"in:{CHANNEL} from:bystander"}, READ, TEXT),
    Row("pins", HERE, READ, TEXT),
    Row("files", HERE, READ, FILE_NAME),
    Row("thread", {"seq": 1} | HERE, READ, TEXT),
    Row("reply_counts", HERE, READ),
    Row("seen_by", {"seq": 1} | HERE, allow(NOBODY)),  # test_arrivals.py has a post with read receipts
    Row("threads", HERE, READ, TEXT),
    Row("unanswered", HERE, READ, TEXT),
    Row("close_matches", {"text": "cofres"}, READ, TEXT),
    Row("check_mentions", {"text": "@owner"} | HERE, READ),
    Row("mentions", {}, {state: callers - ANONYMOUS for state, callers in READ.items()}, TEXT),
    Row("unread", {}, {state: callers - ANONYMOUS for state, callers in READ.items()}, CHANNEL),
    Row("mentions", {"user": "member"}, allow({"member"})),
    Row("unread", {"user": "member"}, allow({"member"})),
    Row("people", {}, LIST),
    Row("find_people", {"matching": "o"}, LIST),
    Row("read_class_list", {"text": "owner"}, LIST),
    Row("partners", {"user": "member"}, allow({"member"})),
    Row("changes", {}, {state: callers - ANONYMOUS for state, callers in LIST.items()}),
    Row("changes", {"user": "owner"}, allow({"owner"})),
    Row("updates", {}, {state: callers - ANONYMOUS for state, callers in LIST.items()}),
    Row("updates", {"cursor": ...}, {state: callers - ANONYMOUS for state, callers in READ.items()}, TEXT),
    Row("updates", {"cursor": ...}, allow({"member"}), LETTER),
    Row("add_bot", {"name": "meu_robo", "key": "bib_" + "m" * 32}, allow(ACCOUNTS - {"muted_everywhere"})),
    Row("public_channels", {}, LIST),
    Row("set_handle", {"name": "plantao"}, ADMINISTER),  # test_handles.py has a team's permissions
    Row("handle", {"name": "plantao"}, LIST),
    Row("set_profile", {"remove": ["about"]}, allow(ACCOUNTS)),  # test_profiles.py has who may write
    setting("perfis", "ligados", ADMINISTER),
    Row("home", {}, allow(ACCOUNTS)),
    Row("bots", {}, allow(OWNERS), "ajudante"),
    Row("revoke_bot", {"name": "ajudante"}, allow(OWNERS)),
    setting("robos_reservados", True, ADMINISTER),
    setting("fixar_e_chamar", True, ADMINISTER),
    setting("adesao", None, ADMINISTER),  # test_joining.py has the permissions that it gives
    setting("para_todos", None, in_channel(ADMINISTRATOR), **HERE),
    setting("provas_dias", 185, ADMINISTER),
    setting("data_confirmada", None, ADMINISTER),
    Row("sso", {}, ANYBODY),
    Row("sso_set", PROVIDER, allow(NOBODY)),
    Row("sso_check", {"issuer": ISSUER}, allow(NOBODY)),
    Row("sso_login", {"id_token": "a.b.c", "secret": KEY}, allow(NOBODY)),
    Row("sso_unlinked", {}, ADMINISTER),
    Row("sso_release", {"which": "member"}, allow(NOBODY)),  # test_sso.py has a removed user
    Row("terminal_token", {"key": "bib_" + "t" * 32}, allow(ACCOUNTS)),
    Row("preview_contact", {"contact": "colegas"}, ADMINISTER),
    Row("check_contact", HERE, {state: callers & ACCOUNTS for state, callers in READ.items()}),
    *(Row(name, {"remove": True}, allow(ACCOUNTS)) for name in ("email", "email_options")),
    # E-mail is off here. `tests.core.server.mail` switches it on, and has valid codes and keys.
    *(
        Row(name, {"email": "a@b.invalid", "code": "1", "which": "member", "key": KEY}, allow(NOBODY))
        for name in ("set_email", "confirm_email", "request_reset", "stop_summaries", "mail_test")
    ),
    *(Row(name, {}, allow(NOBODY)) for name in ("mail_status", "mail_set", "mail_send")),
    Row("warnings", {}, ADMINISTER),
    Row("busiest", {}, ADMINISTER),
    Row("lockouts", {}, ADMINISTER),
    *(Row(name, {}, allow(ACCOUNTS)) for name in ("grants", "extend_login", "end_logins")),
    Row("check_webhook", {"key": KEY} | HERE, in_channel(READERS, trashed=READERS)),
    setting("limite_ritmo", True, ADMINISTER),
    setting("sem_limite", True, ADMINISTER, which="bystander"),
    Row("about", {}, ANYBODY),
    Row("check_link", {"key": LINK_KEY}, ANYBODY),
    Row("links", {}, ADMINISTER, token_id(LINK_KEY)),
    Row("create_link", {"kind": "invite", "key": "i" * 22}, ADMINISTER),
    Row("create_link", {"kind": "invite", "key": "t" * 22, "teacher": True}, ADMINISTER),
    Row("accept_invitation", {"key": LINK_KEY}, allow(NOBODY)),
    Row("teachers", {}, ADMINISTER),
    Row("create_link", {"kind": "reset", "key": "r" * 22, "which": "bystander"}, ADMINISTER),
    Row("create_link", {"kind": "setup", "key": "s" * 22}, allow(NOBODY)),
    Row(
        "setup",
        {"key": LINK_KEY, "password": "segredo", "board_name": "Meu", "policy": "aberto"},
        allow(NOBODY),
    ),
    Row("reset_password", {"key": LINK_KEY, "password": "nova"}, allow(NOBODY)),
    Row("revoke_link", {"link": token_id(LINK_KEY)}, ADMINISTER),
    Row("import_user", {"source": "s", "verifier": "01"}, allow(NOBODY)),
    Row("import_channel", {"channel": "antiga", "source": "s", "total": 1}, allow(NOBODY)),
    Row("import_post", {"source": "s", "number": 1, "message": "oi"} | HERE, allow(NOBODY)),
    *(
        Row(name, {"which": "member"}, allow(NOBODY))
        for name in ("user_posts", "user_data", "accounts", "audit_export", "erase_user")
    ),
    *(Row(name, {"kind": "private", "days": 30}, allow(NOBODY)) for name in ("set_period", "preview_period")),
    Row("check_report", {"author": "bystander"} | HERE, READ),
    Row("reports", {}, allow(ACCOUNTS)),
    Row("reports", {}, REVIEW, REASON),
    Row("kept_reports", {}, allow(ACCOUNTS)),
    Row("keep_report", {"report": ..., "days": 0}, allow(set())),  # it is open; see test_kept_reports.py
    Row("close_report", {"report": ...}, REVIEW),
    Row("report", {"seq": 2} | HERE, {state: READ[state] & named(PEOPLE)[state] for state in STATES}),
    Row("list_trash", {}, allow(ACCOUNTS)),
    Row("list_trash", {}, allow(NOBODY, trashed=OWNERS), CHANNEL),
    Row("left_posts", {}, allow(ACCOUNTS)),
    Row("imports", {"source": "s"}, allow(NOBODY)),
    Row("push_key", {}, allow(CALLERS - LEGACY)),
    Row("subscribe_push", {"subscription": {"endpoint": f"{SERVICE}/phone", "keys": KEYS}}, allow(ACCOUNTS)),
    Row("test_push", {}, allow(ACCOUNTS)),
    Row("pin", {"seq": 1} | HERE, PIN),
    Row("pin", {"seq": 1, "remove": True} | HERE, PIN),
    Row("resolve", {"seq": 1} | HERE, writing(MODERATORS, ownerless=MODERATORS - {"owner"})),
    Row("resolve", {"seq": ...} | HERE, WRITE),
    Row("keep_waiting", {"seq": 1} | HERE, writing(MODERATORS, ownerless=MODERATORS - {"owner"})),
    Row("keep_waiting", {"seq": ...} | HERE, WRITE),
    Row("accept", {"seq": 4} | HERE, writing(MODERATORS, ownerless=MODERATORS - {"owner"})),
    *(
        Row(name, {"seq": 1} | HERE, {state: READ[state] & named(PEOPLE)[state] for state in STATES})
        for name in ("follow", "mark_thread_unread")
    ),
    Row(
        "ask_anonymously",
        {"message": "oi"} | HERE,
        {state: POST[state] - STRANGER - MODERATE[state] for state in STATES},
    ),
    Row("ask_anonymously", {"message": "oi", "reply": 3} | HERE, allow(NOBODY)),
    Row(
        "reveal_asker",
        {"seq": 3} | HERE,
        {state: READ[state] & MODERATE[state] for state in STATES},
        "bystander",
    ),
    Row("edit", {"seq": 3, "message": "oi"} | HERE, allow(NOBODY)),
    Row(
        "mark_thread",
        {"thread": 1, "seq": 1} | HERE,
        {state: callers & ACCOUNTS for state, callers in READ.items()},
    ),
    Row("mark_read", {"positions": "- 0 1 outro"}, allow(ACCOUNTS)),  # The own settings repeat any name.
    Row("poll", {"question": "Quando?", "options": ["hoje", "nunca"]} | HERE, POST),
    Row("vote", {"seq": 2, "options": [1]} | HERE, WRITE),
    Row(
        "close_poll",
        {"seq": 2, "reopen": True} | HERE,
        writing(MODERATORS, ownerless=MODERATORS - {"owner"}),
    ),
    *(
        Row(name, {"seq": 1, "at": ...} | HERE, {state: READ[state] & ACCOUNTS for state in STATES})
        for name in ("save", "remind")
    ),
    Row("saved", {}, {state: READ[state] & ACCOUNTS for state in STATES}, TEXT),
    Row("save", {"dst": "member", "seq": 1}, allow({"member", "owner"})),
    Row("save", {"seq": 1, "remove": True} | HERE, allow(ACCOUNTS)),
    Row("schedule", {"message": "oi", "at": ...} | HERE, {state: POST[state] - STRANGER for state in STATES}),
    Row("schedule", {"dst": "bystander", "message": "oi", "at": ...}, allow(ACCOUNTS - {"muted_everywhere"})),
    Row("later", {}, allow(ACCOUNTS)),
    Row("later", {}, allow(NOBODY), "só na segunda"),
    *(Row(name, {"number": ...}, allow(NOBODY)) for name in ("reschedule", "send_scheduled", "unschedule")),
    Row("group", {"members": ["bystander", "legacy_webhook"]}, allow(ACCOUNTS - {"muted_everywhere"})),
    Row("delete_recent", {"which": "nobody"}, ADMINISTER),
    Row("users", {}, LIST),
    Row("channels", {}, LIST),
    Row("settings", {}, LIST),
    Row("settings", {"log": True}, ADMINISTER),
    Row(
        "webhooks",
        HERE,
        in_channel(OWNERS, ownerless=READERS, ownerless_archived=READERS, trashed=ADMINISTRATOR),
        token_id(KEY),
    ),
    Row("webhooks", {}, ADMINISTER, "legacy_webhook"),
    Row("preview_removal", {"members": ["owner"]}, ADMINISTER),
    Row("preview_change", HERE | {"keep_posts": 1}, OWN),
    Row("login", {}, named(PEOPLE)),
    Row("present", {}, named(PEOPLE)),
    Row("channel", {"channel": "outra"}, named(PEOPLE - {"muted_everywhere"})),
    Row("message", {"to": "bystander", "message": "oi"}, named(PEOPLE - {"muted_everywhere"})),
    Row("upload", {"file": "e" * 32, "size": 0, "part": 1}, named(PEOPLE - {"muted_everywhere"})),
    Row("cancel_upload", {"file": "e" * 32}, named(PEOPLE)),
    Row("cancel_upload", {"file": FILE}, allow(NOBODY) | {"deleted": PEOPLE}),
    Row("publish", {"message": "oi"} | HERE, POST),
    Row("hook", {"message": "oi"} | HERE, HOOK),
    Row("hook", {"message": "oi", "channel": "geral"}, allow(ACCOUNTS - {"muted_everywhere"} | LEGACY)),
    Row("react", {"seq": 1, "emoji": "👍"} | HERE, WRITE),
    Row("edit", {"seq": ..., "message": "oi", "secret": "s"} | HERE, POST),
    Row("edit", {"seq": 1, "message": "oi", "secret": "s"} | HERE, allow(NOBODY)),
    Row("delete", {"seq": ..., "secret": "s"} | HERE, in_channel(PEOPLE, accounts=ACCOUNTS, invite=ACCOUNTS)),
    Row("delete", {"seq": 1} | HERE, writing(MODERATORS, ownerless=MODERATORS - {"owner"})),
    Row(
        "create_webhook",
        {"name": "novo", "key": "bib_" + "n" * 32} | HERE,
        writing(OWNERS, ownerless=WRITERS),
    ),
    Row(
        "revoke_webhook",
        {"webhook": token_id(OTHER_KEY)} | HERE,
        in_channel(OWNERS, ownerless=WRITERS, ownerless_archived=WRITERS, trashed=ADMINISTRATOR),
    ),
    Row("revoke_webhook", {"webhook": ...}, ADMINISTER),
    setting("topico", "outro", MODERATE | {"ownerless": WRITERS}, **HERE),
    setting("silenciado", 1, MODERATE, which="bystander", **HERE),
    setting("papel", "membro", OWN, which="bystander", **HERE),
    setting("titulo", "Outro", OWN, **HERE),
    setting("anonimas", None, OWN, **HERE),
    setting("mencao_todos", True, OWN, **HERE),
    setting("guardar_dias", 30, OWN, **HERE),
    setting("guardar_posts", 1000, OWN, **HERE),
    setting("lido", 1, allow(ACCOUNTS), which=CHANNEL),
    setting("avisos", "nada", named(PEOPLE), which="geral"),
    setting("bloqueado", True, allow(ACCOUNTS), which="bystander"),
    setting("conversa_silenciada", True, named(PEOPLE), which="bystander"),
    setting("canal_favorito", True, named(PEOPLE), which="geral"),
    setting("conversa_favorita", True, named(PEOPLE), which="bystander"),
    setting("sossego", "22:00-07:00 UTC", named(PEOPLE)),
    setting("pausa", 3600, named(PEOPLE)),
    *(
        setting(
            name, allowed=named(PEOPLE) if RULES[name].writer is Writer.NAME else allow(ACCOUNTS), **fields
        )
        for name, fields in PREFERENCES.items()
        if name not in ("avisos", "canal_favorito", "sossego", "pausa")  # These have their rows above.
    ),
    setting("apelido", "Outra Pessoa", named(PEOPLE - {"muted_everywhere"})),
    setting("apelido", None, ADMINISTER, which="bystander"),
    setting("nome", "Turma 5", ADMINISTER),
    setting("ficha", None, allow(ACCOUNTS), which="0" * 32),
    setting("silenciado", 1, ADMINISTER, which="bystander"),
    setting("administrador", True, ADMINISTER, which="bystander"),
    setting("senha", None, ADMINISTER, which="bystander"),
    setting("finalidade", "escola", ADMINISTER),
    setting("espaco_professor", 1 << 30, ADMINISTER),
    setting("pagina_origem", "detectada", ADMINISTER),
    setting("pagina_detectada", "http://10.0.0.2:5559", ADMINISTER),
    setting("privacidade", "https://example.org/privacy", ADMINISTER),
    setting("pagina", "https://board.example.org", ADMINISTER),
    setting("convite", "código", ADMINISTER),
    *(setting(limit, 1 << 30, ADMINISTER) for limit in ("arquivo_max", "espaco_conta", "espaco_aberto")),
    *(setting(f"limite_{name}", 1 << 30, ADMINISTER) for name in ("canais", "grupos", "itens", "arquivos")),
    *(setting(share, 1 << 30, ADMINISTER) for share in ("cota_canais", "cota_itens", "cota_usuarios")),
    # These change the state, so they are last.
    setting("banido", True, ADMINISTER, which="bystander"),
    setting("fios", True, OWN, **HERE),
    setting("anuncios", True, OWN, **HERE),
    setting("privado", True, OWN, **HERE),
    setting("arquivado", True, OWN, **HERE),
    Row("delete_trashed", HERE, allow(NOBODY, trashed=ADMINISTRATOR)),
    Row("trash", HERE, OWN),
    Row("restore", HERE, OWN),
    setting("removido", True, OWN, **HERE),
    setting("criar_canais", "todos", ADMINISTER),
    setting("contato", "todos", ADMINISTER),
    setting("visitante", None, ADMINISTER, which="bystander"),
    setting("visitante_ate", None, ADMINISTER, which="bystander"),
    setting("politica", "contas", ADMINISTER),
)


def in_space(active: set[str], archived: set[str] | None = None) -> Allowed:
    return {"private": active, "private_archived": active if archived is None else archived}


THERE, ROSTER = {"space": SPACE}, {"channel": SPACE}
SPACE_TABLE = (
    Row("spaces", {}, in_space(MEMBERS), SPACE),
    Row("spaces", {"names": [SPACE]}, in_space(MEMBERS | ADMINISTRATOR), "member_count"),
    Row("spaces", {"all": True}, in_space(ADMINISTRATOR), SPACE),
    Row("space_members", THERE, in_space(MEMBERS | ADMINISTRATOR)),
    Row("check_move", THERE | {"channel": "anexo"}, in_space(OWNERS, NOBODY)),
    setting("espaco", SPACE, in_space(OWNERS, NOBODY), channel="anexo"),
    setting("espaco", None, in_space(OWNERS, NOBODY), channel="turma-canal"),
    setting("titulo_espaco", "Turma 7", in_space(OWNERS), **ROSTER),
    setting("aprovado", True, in_space(ADMINISTRATOR), **ROSTER),
    setting("convida", True, in_space(ADMINISTRATOR), which="owner"),
    Row("create_space", {"space": "nova"}, in_space(ACCOUNTS - {"muted_everywhere"})),
    Row("create_space", {"space": "alheia", "without_me": True}, in_space(ADMINISTRATOR)),
    Row("add_space_channel", THERE | {"title": "Lab"}, in_space(OWNERS, NOBODY)),
    *(setting("papel", role, in_space(MODERATORS), which="pupil", **ROSTER) for role in ("membro", None)),
    *(Row("set_roles", THERE | {role: ["pupil"]}, in_space(MODERATORS)) for role in ("members", "remove")),
    *(Row("set_roles", THERE | {role: ["pupil"]}, in_space(OWNERS)) for role in ("moderators", "owners")),
    Row("set_roles", THERE | {"adopt": True}, in_space(ADMINISTRATOR)),
    Row("set_roles", THERE | {"reset": True}, in_space(ADMINISTRATOR)),
    setting("privado", None, in_space(NOBODY), **ROSTER),
    setting("removido", True, in_space(NOBODY), **ROSTER),
    Row("links", THERE, in_space(MODERATORS), token_id(JOIN_KEY)),
    Row("create_link", THERE | {"kind": "join", "key": "n" * 22}, in_space(MODERATORS, NOBODY)),
    Row("check_link", {"key": JOIN_KEY}, in_space(READERS, NOBODY)),
    Row("join_space", {"key": JOIN_KEY}, in_space(ACCOUNTS - {"former_member"}, NOBODY)),
    Row("revoke_link", THERE | {"link": token_id(JOIN_KEY)}, in_space(MODERATORS)),
    setting("arquivado", None, in_space(OWNERS), whole_space=True, **ROSTER),
    Row("trash", ROSTER, in_space(NOBODY)),
    Row("trash", ROSTER | {"whole_space": True}, in_space(OWNERS)),
    Row("delete_trashed", ROSTER, in_space(OWNERS)),
)
"""These follow `TABLE` in the `SPACE_STATES`."""


# Guests exist only on an invite-only board, so they have tests of their own, on the same table.

GUESTS = {"added_guest": "member", "outside_guest": "outsider"}
"""One has a role in the channel, and the other has none. Each may do no more than that member."""

OPEN_TO_GUESTS = {
    *("about", "sso", "check_link", "check_webhook", "push_key", "login", "present", "settings"),
    *("users", "channels", "people", "find_people", "partners", "check_contact", "spaces", "space_members"),
    *("history", "search", "close_matches", "download", "pins", "files", "thread", "threads", "unanswered"),
    *("reply_counts", "check_mentions", "mentions", "unread", "home", "changes", "updates", "left_posts"),
    *("bots", "grants", "list_trash", "terminal_token", "extend_login", "end_logins", "join_space"),
    *("email", "email_options", "subscribe_push", "test_push", "check_report", "report", "reports"),
    *("kept_reports", "publish", "hook", "poll", "vote", "react", "edit", "delete", "ask_anonymously"),
    *("resolve", "keep_waiting", "follow", "mark_thread", "mark_thread_unread", "upload", "cancel_upload"),
    *("message", "group", "lido", "avisos", "bloqueado", "conversa_silenciada", "sossego", "pausa"),
    *("save", "remind", "saved", "schedule", "later"),
    *("apelido", "ficha", "topico", "canal_favorito", "conversa_favorita", "mark_read", "set_profile"),
    *PREFERENCES,
}
"""The operations and settings that a guest may use. Before you add one, limit its reply to what a guest sees."""

HIDDEN_FROM_GUESTS = ("geral", "anexo", "far_guest")
HIDDEN_FROM_OUTSIDE_GUEST = (CHANNEL, SPACE, "owner", "bystander", "forgetful", "ajudante")

GUEST_STATES = ("public", "ownerless", "private", "archived", "announcements", "trashed", "space")


def is_allowed_to_guest(row, guest, state):
    """For the outside guest, a public channel is as closed as a private one."""
    fields, is_outside = row.fields, guest == "outside_guest"
    if fields.get("setting", row.operation) not in OPEN_TO_GUESTS or fields.get("channel") == "geral":
        return False
    if (
        row.operation in ("message", "group") or fields.get("dst") == "bystander"
    ):  # They name a member without a role.
        return not is_outside and state not in ("private", "trashed")
    is_personal = "user" in fields or "dst" in fields or row.shows == LETTER
    if is_outside and state != "trashed":
        state = "private"
    return GUESTS[guest] in row.allowed[state] and not is_personal


def involves_channel(row):
    """Any read does, since its reply must not reveal the channel."""
    is_write = row.operation.encode() in WRITE_NAMES
    return not is_write or CHANNEL in row.fields.values() or row.allowed["private"] != row.allowed["deleted"]


def table_for(state):
    """Return the rows to try. Writes that don't involve the channel are tried once for each policy."""
    changes_only_channel = STATES[state] and all("channel" in change for change in STATES[state])
    return filter(involves_channel, TABLE) if changes_only_channel else TABLE


TABLE_IN_SPACE = (
    *(
        row._replace(allowed=allow(NOBODY)) if row.fields.get("setting") == "papel" else row
        for row in TABLE
        if row.allowed["private"] != row.allowed["deleted"]  # The other rows don't involve the channel.
    ),
    *SPACE_TABLE,
)

REFUSALS = {
    "nao_autorizado",
    "sem_permissao",
    "silenciado",
    "canal_inexistente",
    "arquivo_inexistente",
    "usuario_removido",
    "link_invalido",
}


class TableTests(SynchronousTestCase):
    def test_permission_table_covers_every_operation(self):
        operations = {operation.names[1] for operation in OPERATIONS_BY_NAME.values()}
        self.assertEqual({row.operation for row in TABLE + SPACE_TABLE}, operations)

    def test_permission_table_covers_every_setting(self):
        settings = {name for name, rule in RULES.items() if rule.is_settable}
        self.assertEqual(
            {row.fields["setting"] for row in TABLE + SPACE_TABLE if row.operation == "set"}, settings
        )


class PermissionTests(AccountsTestCase):
    """Checks the whole table, in one generated test for each caller and state."""

    def setUp(self):
        self.cluster = MemoryCluster(7, size=1)
        self.cluster.push_gateway = ScriptedGateway(self.cluster)
        self.cluster.form()

    def prepare(self, caller, state):
        """Fill the board, and return the caller's credentials."""
        tokens = {
            user: self.token(user)
            for user in sorted({"owner", "member", "bystander"} | {caller} & (ACCOUNTS | REMOVED | {*GUESTS}))
        }
        tokens["legacy_webhook"] = self.token("legacy_webhook", device="webhook")
        self.spare_legacy_token = self.token("legacy_webhook", device="webhook")
        owner, bystander = ({"user": user, "token": tokens[user]} for user in ("owner", "bystander"))
        self.cursor = self.done("updates", **owner)["cursor"]
        self.done("add_bot", name="ajudante", key="bib_" + "a" * 32, **owner)
        self.done("channel", channel="geral")
        self.done("channel", threads=True, **HERE, **owner)
        self.done("set", setting="anonimas", value=True, **HERE, **owner)
        self.done("upload", file=FILE, size=0, part=1, **bystander)
        attached = [{"id": FILE, "name": FILE_NAME}]
        if caller in STRANGER:
            self.done("login", user=caller)  # only a registered name can be mentioned
        self.done("publish", message=f"{TEXT} @{caller}", files=attached, **HERE, **bystander)
        self.done("poll", question="Quando?", options=["hoje", "nunca"], **HERE, **bystander)
        waiting = {"message": "só na segunda", "at": self.cluster.now.wall + 86_400}
        self.waiting = self.done("schedule", **waiting, **HERE, **bystander)
        for reply in 0, 3:
            self.done("ask_anonymously", message="Quem sou?", reply=reply, **HERE, **bystander)
        self.done("report", seq=2, reason=REASON, **HERE, **owner)
        self.report_id = self.done("reports", **owner)["reports"][0]["id"]
        self.token("principal")
        self.administer("set", setting="administrador", which="principal", value=True)
        self.administer("set_handle", name="plantao", members=["bystander"])
        self.done("pin", seq=1, **HERE, **owner)
        self.done("login", user="forgetful")
        self.administer("create_link", kind="reset", key=LINK_KEY, which="forgetful")
        self.done("message", to="member", message=LETTER, **owner)
        for key in (KEY, OTHER_KEY):
            self.done("create_webhook", name="webhook", key=key, **HERE, **owner)

        if caller in IMPOSTORS:
            token = {"no_token": None, "made_up_token": "bib_made_up", "revoked_token": self.token("owner")}[
                caller
            ]
            self.done("set", setting="ficha", which=token_id(token or ""), **owner)
            credentials, author = {"user": "owner", "token": token}, owner
        else:
            credentials = author = {"user": caller, "token": (tokens | {"webhook": KEY}).get(caller)}
        operation = "hook" if caller in WEBHOOK | LEGACY else "publish"
        self.own_seq = self.done(operation, message="meu", secret="s", **HERE, **author)["seq"]
        self.done("history", **HERE)  # The tables now have the posts, but will lag behind the settings.

        member = {"setting": "papel", "which": caller, "value": "membro"} | HERE
        mute = {"setting": "silenciado", "which": caller, "value": 3600}
        own_settings = {
            "member": [member],
            "added_guest": [member],
            "legacy_webhook": [member],
            "former_member": [member, member | {"value": None}],
            "moderator": [member | {"value": "moderador"}],
            "muted": [member, mute | HERE],
            "banned": [member, mute | HERE | {"value": 1e10}],
            "muted_everywhere": [member, mute],
            "administrator": [{"setting": "administrador", "which": caller, "value": True}],
            "removed": [
                member | {"value": "moderador"},
                {"setting": "administrador", "which": caller, "value": True},
                {"setting": "banido", "which": caller, "value": True},
            ],
        }
        texts = {"setting": "titulo", "value": TITLE} | HERE, {"setting": "topico", "value": TOPIC} | HERE
        own = own_settings.get(caller, [])
        changes = self.prepare_space(owner, own, state) if state in SPACE_STATES else STATES[state]
        for fields in (*texts, *own, *changes):
            self.assertEqual(self.administer(**{"service": "set"} | fields)["status"], "sucesso")
        return credentials

    def prepare_space(self, owner, own_settings, state):
        """Return the changes that move the channel in. Its members are enrolled first, so posts stay unread."""
        self.token("pupil")
        self.done("channel", channel="anexo", private=True, **owner)
        self.done("create_space", channels=[{"title": title} for title in "abc"], **THERE, **owner)
        self.done("create_link", kind="join", key=JOIN_KEY, **THERE, **owner)
        for fields in own_settings:
            if "channel" in fields:
                self.assertEqual(self.administer("set", **fields | ROSTER)["status"], "sucesso")
        return [
            *STATES["private"],
            {"setting": "espaco", "value": SPACE} | HERE,
            *(fields | ROSTER | {"whole_space": True} for fields in STATES[SPACE_STATES[state]]),
        ]

    def own(self, field):
        """Return what a row's ``...`` stands for, such as the caller's own post."""
        return {
            "seq": self.own_seq,
            "cursor": self.cursor,
            "report": self.report_id,
            "at": self.waiting["at"],
            "number": self.waiting["number"],
            "webhook": token_id(self.spare_legacy_token),
        }[field]

    def check(self, caller, state):
        credentials, wrong = self.prepare(caller, state), []
        table, state = (
            (TABLE_IN_SPACE, SPACE_STATES[state]) if state in SPACE_STATES else (table_for(state), state)
        )
        for row in table:
            fields = {name: self.own(name) if value is ... else value for name, value in row.fields.items()}
            answer = self.ask(row.operation, **credentials | fields)
            shown = str(answer)
            succeeded = "erro" not in answer and row.shows in shown
            is_others_number = answer.get("motivo") == "nao_agendada"
            is_other_error = "erro" in answer and answer["erro"] not in REFUSALS and not is_others_number
            if succeeded != (caller in row.allowed[state]) or is_other_error:
                wrong.append((row.operation, row.fields, answer.get("erro", "success")))
            if caller not in READ[state] and row.fields != {"log": True}:
                wrong += [
                    (row.operation, "shows", text)
                    for text in (TEXT, TITLE, TOPIC, FILE_NAME)
                    if text in shown
                    and not (text == TITLE and row.operation == "list_trash" and caller in OWNERS)
                ]
        self.assertEqual(wrong, [])

    def prepare_guest(self, guest, state):
        credentials = self.prepare(guest, state)
        self.token("far_guest")
        for fields in (
            *STATES["invite"],
            *({"setting": "visitante", "which": each, "value": True} for each in (guest, "far_guest")),
            {"setting": "silenciado", "which": "far_guest", "value": 3600},
            {"setting": "sem_limite", "which": "far_guest", "value": True},
        ):
            self.assertEqual(self.administer("set", **fields)["status"], "sucesso")
        return credentials

    def refusals_of_outside_guest(self, state):
        self.setUp()
        credentials, refusals = self.prepare_guest("outside_guest", state), []
        others = (
            *(Row(operation, HERE, {}) for operation in ("channel", "trash", "restore", "delete_trashed")),
            *(Row(operation, {"space": CHANNEL}, {}) for operation in ("space_members", "links")),
            Row("channel", {"channel": TITLE}, {}),
            Row("set_roles", {"space": CHANNEL, "remove": ["outside_guest"]}, {}),
            setting("papel", None, {}, which="outside_guest", **HERE),
        )
        # Authors may delete their own posts in a channel that they have lost, but not in the trash.
        rows = (row for row in TABLE if CHANNEL in row.fields.values() and row.fields.get("seq") is not ...)
        for row in (*rows, *others):
            fields = {name: self.own(name) if value is ... else value for name, value in row.fields.items()}
            answer = self.ask(row.operation, **credentials | fields)
            refusals.append((row.operation, row.fields, *map(answer.get, ("erro", "motivo", "campo"))))
        return refusals

    def test_no_refusal_tells_a_guest_the_state_of_a_hidden_channel(self):
        expected = self.refusals_of_outside_guest("public")
        for state in "private_archived", "announcements", "trashed":
            found = self.refusals_of_outside_guest(state)
            self.assertEqual([pair for pair in zip(expected, found, strict=True) if pair[0] != pair[1]], [])

    def check_guest(self, guest, state):
        credentials, wrong = self.prepare_guest(guest, state), []
        is_outside = guest == "outside_guest" or state == "trashed"
        hidden = [*HIDDEN_FROM_GUESTS, *(HIDDEN_FROM_OUTSIDE_GUEST if is_outside else ())]
        hidden += (TEXT, TITLE, TOPIC, FILE_NAME) if is_outside else ()
        table, state = (TABLE_IN_SPACE, "private") if state == "space" else (table_for(state), state)
        for row in table:
            fields = {name: self.own(name) if value is ... else value for name, value in row.fields.items()}
            answer = self.ask(row.operation, **credentials | fields)
            succeeded = "erro" not in answer and row.shows in str(answer)
            if succeeded != is_allowed_to_guest(row, guest, state):
                wrong.append((row.operation, row.fields, answer.get("erro", "success")))
            if row.operation not in ("left_posts", "check_link", "join_space"):  # own posts; a link's holder
                shown, sent = str(list(_texts_in(answer))), str(fields)
                wrong += [
                    (row.operation, "shows", text) for text in hidden if text in shown and text not in sent
                ]
        self.assertEqual(wrong, [])


def _texts_in(value):
    """Yield a reply's texts, including the keys of the maps that a setting or a channel's name could be in."""
    if isinstance(value, dict):
        yield from value.keys() - {"owner", "owners"}
        value = list(value.values())
    if isinstance(value, list | tuple):
        for each in value:
            yield from _texts_in(each)
    else:
        yield value


for _guest in GUESTS:
    for _state in GUEST_STATES:
        setattr(
            PermissionTests,
            f"test_permissions_of_{_guest}_in_state_{_state}_match_the_table",
            lambda self, guest=_guest, state=_state: self.check_guest(guest, state),
        )

for _caller in sorted(CALLERS):
    for _state in (*STATES, *SPACE_STATES):
        setattr(
            PermissionTests,
            f"test_permissions_of_{_caller}_in_state_{_state}_match_the_table",
            lambda self, caller=_caller, state=_state: self.check(caller, state),
        )
