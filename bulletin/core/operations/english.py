"""English names for the protocol's fields, settings and values.

The HTTP API and the Python library add them next to the wire's names, so ZeroMQ messages don't grow. A value
is translated only under an English name that older versions did not send.
"""

from collections.abc import Mapping
from typing import Any, Final

from bulletin.core.board.reading.search import FilterProblem
from bulletin.core.errors import CODE_BY_WIRE_NAME, REASON_BY_WIRE_NAME, SUBJECT_BY_WIRE_NAME
from bulletin.core.operations.people_replies import ENGLISH_POLICIES
from bulletin.core.operations.table import OPERATIONS_BY_NAME
from bulletin.core.wire.fields import Field

NAMES_HEADER: Final = "Bulletin-Names"
WIRE_NAMES: Final = "wire"
"""The value of that HTTP header with which our own clients decline the English names."""

FIELDS: Final = {
    # requests
    "leitura": "consistency", "conferir": "careful",
    # replies
    "existente": "existing", "contas": "accounts", "administradores": "administrators", "recibo": "receipt",
    "indice": "index", "termo": "term", "apagado_ate": "purged_up_to", "importado_ate": "imported_up_to",
    "filtros": "filters", "filtro": "filter", "problema": "problem", "politica": "access",
    # posts
    "enviado": "sent", "recebido": "received", "incerteza": "uncertainty",
    "responde": "reply", "dono": "owner",
    "arquivos": "files", "reacoes": "reactions", "todos": "may_mention_all", "mencoes": "mentions",
    "contagens_reacoes": "reaction_counts", "nome": "name", "tipo": "type", "tamanho": "size",
    "largura": "width", "altura": "height", "enquete": "poll", "pergunta": "question", "opcoes": "options",
    "varias": "multiple", "contagens": "counts", "votantes": "voters", "votos": "votes",
    "em_massa": "bulk_deleted", "hora_corrigida": "corrected_time", "mencao_resposta": "reply_mention",
    "descricao": "description", "encerrada": "closed",
    # errors
    "erro": "error", "definitivo": "definite", "tente_em": "retry_after",
    "campo": "field", "motivo": "reason",
    "sobre": "subject", "cabem": "fits", "parecido": "similar", "espaco": "space",
}  # fmt: skip
"""The fields that have no English alias on the wire. ``politica`` has one, but with Portuguese values."""

SETTINGS: Final = {
    "politica": "policy", "criar_canais": "channel_policy", "robos_reservados": "bots_reserved",
    "contato": "contact", "aprovado": "approved", "fixar_e_chamar": "members_pin_and_call",
    "convite": "invite", "administrador": "administrator", "banido": "removed", "nome": "name",
    "pagina": "page_url", "arquivo_max": "file_size_limit", "espaco_conta": "user_quota",
    "limite_canais": "channel_limit", "limite_grupos": "group_limit", "limite_itens": "item_limit",
    "limite_arquivos": "file_count_limit", "espaco_professor": "teacher_quota",
    "espaco_aberto": "shared_quota", "cota_canais": "channel_share", "cota_itens": "item_share",
    "cota_usuarios": "user_share", "topico": "topic", "privado": "private", "papel": "role",
    "silenciado": "muted", "guardar_dias": "keep_days", "guardar_posts": "keep_posts", "titulo": "title",
    "arquivado": "archived", "anuncios": "announcements", "fios": "threads", "mencao_todos": "mention_all",
    "removido": "deleted", "senha": "password", "ficha": "token", "apelido": "display_name", "lido": "read",
    "canal_favorito": "starred_channel", "conversa_favorita": "starred_conversation",
    "avisos": "notifications", "limite_ritmo": "rate_limit", "sem_limite": "rate_exempt",
    "bloqueado": "blocked", "conversa_silenciada": "muted_conversation", "sossego": "quiet_hours",
    "pausa": "pause", "anonimas": "anonymous_questions",
    "espaco": "space", "titulo_espaco": "space_title", "convida": "may_invite",
    "finalidade": "purpose", "privacidade": "privacy_url",
    "pagina_origem": "page_url_source", "pagina_detectada": "guessed_page_url",
    "provas_dias": "evidence_days", "data_confirmada": "confirmed_date",
    "visitante": "guest", "visitante_ate": "guest_until",
    # read-only
    "autores_bloqueados": "blocked_authors", "ganchos_bloqueados": "blocked_webhooks",
    "em_sossego": "is_quiet",
    "total_membros": "member_count", "vistos_desde": "read_receipts_from",
    "grupo": "group", "fixados": "pins", "modera": "moderates", "pode_publicar": "may_post",
    "pode_fixar": "may_pin", "pode_todos": "may_mention_all", "pode_ganchos": "may_manage_webhooks",
    "privados": "private_channels", "grupos": "groups", "grupos_recebido": "groups_received",
    "sem_dono": "ownerless", "importados": "imported", "seguindo": "following", "lido_fios": "threads_read",
    "canais": "restricted_channels", "novos": "new_channels", "registro": "log", "push": "push",
    "fios_moderados": "moderated_threads", "minhas_anonimas": "own_anonymous_posts",
    "visitantes": "guests", "total_visitantes": "guest_count",
    "silencio_oculto": "hidden_mutes",
    "denuncias": "open_reports", "provas": "kept_reports", "depois": "has_later",
    "correio": "mail", "resumos_pausados": "summaries_paused",
    "provedor": "provider",
    # only in a personal export
    "vinculo": "linked_identity", "email": "email", "link_email": "mailed_reset_link",
    "criador_gancho": "created_webhook", "prova": "kept_report",
    "denuncia": "report", "autor_anonimo": "anonymous_post", "fio_nao_lido": "marked_unread",
    "apelido_congelado": "earlier_display_name", "autor_topico": "written_topic", "criado": "created_channel",
    "criador_grupo": "created_group", "origem": "imported_account", "reacao": "reaction", "voto": "vote",
    "criador_espaco": "created_space", "link_espaco": "join_link", "barrado": "removed_from_space",
    "salva": "saved_post", "agendada": "scheduled_post",
    # only in the audit log
    "lixeira": "trash",
    "revogar_acessos": "revoke_grants", "revelar": "reveal_asker",
    "identidade": "identity", "aceitar_convite": "accept_invitation",
    "criar_espaco": "create_space", "papeis": "set_roles", "espaco_redefinido": "reset_space",
    "apagar_tudo_recente": "delete_all_recent", "eliminado": "erased", "exportar": "export",
    "apagar": "delete", "editar": "edit", "apagar_recentes": "delete_recent", "configurar": "setup",
    "redefinir": "reset_password", "gancho": "webhook", "fixado": "pin",
    "robo": "bot", "resolvido": "resolve",
}  # fmt: skip

_TOKEN_FIELDS: Final = {"aparelho": "device", "desde": "issued", "ate": "expires", "este": "current"}
_ENGLISH_FIRST: Final = frozenset({"user", "message", "users", "channels"})
_NESTED: Final = frozenset({"recibo", "enquete", "post", "quoted", "question"})
"""The fields whose value is an object. Any other map has users' names or texts as keys."""


def english_name(field: Field) -> str:
    if field.aliases and field.name not in _ENGLISH_FIRST:
        return field.aliases[0]
    return FIELDS.get(field.name, field.name)


VALUES: Final[dict[str, dict[str, str]]] = {
    "leitura": {"linearizavel": "linearizable", "local": "local"},
    "politica": ENGLISH_POLICIES,
    "criar_canais": {"todos": "all", "sem_anuncios": "no_announcements", "nenhum": "none"},
    "contato": {"todos": "everybody", "colegas": "classmates", "professores": "teachers"},
    "finalidade": {"escola": "school", "universidade": "university", "equipe": "team"},
    "pagina_origem": {"escolhida": "chosen", "detectada": "guessed"},
    "papel": {"dono": "owner", "moderador": "moderator", "membro": "member"},
    "denuncia": {"aceita": "upheld", "descartada": "dismissed"},
    "avisos": {"tudo": "all", "mencoes": "mentions", "nada": "none"},
    "problema": {problem.value: problem.name.lower() for problem in FilterProblem},
    "erro": {word: code.name.lower() for word, code in CODE_BY_WIRE_NAME.items()},
    "motivo": {word: reason.name.lower() for word, reason in REASON_BY_WIRE_NAME.items()},
    "sobre": {word: subject.name.lower() for word, subject in SUBJECT_BY_WIRE_NAME.items()},
    "ajuste": SETTINGS,
    "campo": SETTINGS
    | {field.name: english_name(field) for each in OPERATIONS_BY_NAME.values() for _, field in each.fields}
    | FIELDS
    | {"politica": "policy"},
}
"""The English values of a field or a setting, by its wire name."""

_WIRE_VALUES: Final = {
    name: {english: wire for wire, english in reversed(values.items())} for name, values in VALUES.items()
}
"""The inverse of :data:`VALUES`. Of several wire values with one translation, the first wins."""


def _english_value(name: str, value: Any) -> Any:
    if name not in VALUES:
        return value
    if isinstance(value, dict):
        return {key: _english_value(name, each) for key, each in value.items()}
    return VALUES[name].get(value, value)


def wire_value(name: str, value: Any) -> Any:
    """Return the wire's form of a field's or a setting's value, which may be in either language."""
    return _WIRE_VALUES[name].get(value, value) if name in VALUES and isinstance(value, str) else value


def wire_setting(setting: str, value: Any) -> tuple[str, Any]:
    setting = wire_value("ajuste", setting)
    return setting, wire_value(setting, value)


def with_wire_names(fields: Mapping[str, Any]) -> dict[str, Any]:
    """Return a request's fields, with the names and values that servers don't know in English translated."""
    wire = {name: fields[FIELDS[name]] for name in ("leitura", "conferir") if FIELDS[name] in fields} | {
        **fields
    }
    setting = str(wire_value("ajuste", fields.get("ajuste") or fields.get("setting")))
    aliases = {"setting": "ajuste", "policy": "politica", "channel_policy": "criar_canais"}
    aliases |= {"contact": "contato", "purpose": "finalidade", "valor": setting, "value": setting}
    return {name: wire_value(aliases.get(name, name), value) for name, value in wire.items()}


def with_english_names(fields: Mapping[str, Any]) -> dict[str, Any]:
    """Return the fields of a reply or a post, with the English names added at every depth."""
    result = dict(fields)
    for name, raw in fields.items():
        if isinstance(raw, dict):
            if name in _NESTED:
                result[name] = with_english_names(raw)
            elif name == "settings":
                result[name] = english_settings(raw)
        elif isinstance(raw, list | tuple) and raw and isinstance(raw[0], dict):
            result[name] = list(map(with_english_names, raw))
        if name in FIELDS:
            result.setdefault(FIELDS[name], _english_value(name, result[name]))
    return result


def english_settings(settings: Mapping[str, Any]) -> dict[str, Any]:
    """Return settings with each repeated in English."""
    english = {SETTINGS.get(name, name): _english_value(name, value) for name, value in settings.items()}
    if "token" in english:
        english["token"] = {
            id_: {_TOKEN_FIELDS.get(name, name): value for name, value in token.items()}
            for id_, token in english["token"].items()
        }
    if "log" in english:
        english["log"] = list(map(_english_audit_entry, english["log"]))
    return {**settings, **english}


def _english_audit_entry(entry: Mapping[str, Any]) -> dict[str, Any]:
    setting = entry["ajuste"]
    value = _english_value("politica" if setting == "configurar" else setting, entry["valor"])
    english = {"setting": SETTINGS.get(setting, setting), "channel": entry["canal"], "which": entry["qual"]}
    return {**entry, **english, "value": value}


def english_export_entry(entry: Mapping[str, Any]) -> dict[str, Any]:
    """Return an entry of a personal export with the English names of settings and values."""
    tables = {"setting": "ajuste", "action": "ajuste", "value": entry["setting"]}
    return {label: _english_value(tables.get(label, ""), value) for label, value in entry.items()}
