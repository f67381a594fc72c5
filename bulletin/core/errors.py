"""The error codes of the protocol, with their messages. Every ``erro`` reply has one of these codes.

A *definite* refusal guarantees that the operation did not and will not take effect. After an indefinite
refusal the outcome is unknown, and a retry with the same ``id`` finds it out.
"""

from collections.abc import Callable
from enum import Enum
from typing import Final, Self

import attrs

from bulletin.core.languages import ENGLISH, PORTUGUESE
from bulletin.core.limits import (
    AWAY_DAYS_MAX,
    BOTS_PER_OWNER_MAX,
    HANDLE_CHARACTERS_MAX,
    HANDLE_PEOPLE_MAX,
    HANDLES_MAX,
    ITEMS_MAX,
    KIB,
    MIB,
    NESTING_MAX,
    PHOTO_BYTES_MAX,
    REQUEST_BYTES_MAX,
    SPACE_CHANNELS_MAX,
    SPACE_LINKS_MAX,
)
from bulletin.core.wire_portuguese import WIRE_PORTUGUESE


def N_(message: str) -> str:  # noqa: N802 - gettext's conventional name
    """Mark a message for translation by `bulletin.i18n`."""
    return message


@attrs.frozen
class _Definition:
    """The definition of an error code.

    :param code: the stable, machine-readable name on the wire.
    :param message: the message for users; ``{field}`` stands for the field at fault.
    :param definite: whether the operation is guaranteed not to take effect.
    :param retry_after: the seconds after which a retry may succeed, or None if retrying is pointless.
    """

    code: str
    message: str
    definite: bool = True
    retry_after: float | None = None


class Code(Enum):
    """The error codes, each with its message. If a refusal has a `Reason`, that message is used instead."""

    MALFORMED = _Definition("formato_invalido", N_("The request could not be read."))
    TOO_LARGE = _Definition("grande_demais", N_("The request is too large."))
    UNKNOWN_OPERATION = _Definition("operacao_desconhecida", N_("Unknown operation."))
    INVALID_FIELD = _Definition("campo_invalido", N_("The field {field} is invalid."))
    INVALID_CLOCK = _Definition("relogio_invalido", N_("The logical clock of the request is out of range."))
    REPLICATED_FORBIDDEN = _Definition(
        "replicado_proibido", N_("Only servers may send the field 'replicado'.")
    )
    RESERVED_NAME = _Definition("nome_reservado", N_("This name is reserved. Choose another one."))
    NAME_IN_USE = _Definition(
        "nome_em_uso", N_("A user, a channel or a webhook already has this name. Choose another one.")
    )
    SIMILAR_NAME = _Definition("nome_parecido", N_("An almost identical name already exists."))
    NO_SUCH_CHANNEL = _Definition("canal_inexistente", N_("There is no such channel."))
    NO_SUCH_USER = _Definition("usuario_inexistente", N_("There is no such user."))
    ID_REUSED = _Definition("id_reutilizado", N_("Another request already used this id. Use a new one."))
    ID_EXPIRED = _Definition(
        "id_expirado",
        N_("This id has expired, so the outcome of the request is unknown. Check the history."),
        definite=False,
    )
    FULL = _Definition("cheio", N_("The board has reached its limit of users, channels or settings."))
    SHARE_USED_UP = _Definition(
        "cota_esgotada",
        N_(
            "You have used up your share of this limit of the board. Ask the board's administrator to raise "
            "it."
        ),
    )
    NOT_AUTHORIZED = _Definition("nao_autorizado", N_("A password is required. Log in with your password."))
    WRONG_PASSWORD = _Definition(
        "senha_errada",
        N_("The password is wrong. If you have forgotten it, ask the board's administrator for a new one."),
    )
    TOO_MANY_TRIES = _Definition(
        "muitas_tentativas", N_("Too many wrong passwords for this name. Wait a minute."), retry_after=60.0
    )
    WRONG_INVITE = _Definition(
        "convite_errado",
        N_(
            "If you are a member of this board, type your full name, as you did when you joined. Otherwise "
            "ask for a new invitation link."
        ),
    )
    FORBIDDEN = _Definition(
        "sem_permissao",
        N_("You do not have permission to do this. Ask a moderator or the board's administrator."),
    )
    NO_PASSWORD = _Definition("sem_senha", N_("This user has no password yet. Ask them to choose one first."))
    MUTED = _Definition("silenciado", N_("A moderator has muted you, so you cannot post here for now."))
    USER_REMOVED = _Definition(
        "usuario_removido",
        N_(
            "This user was removed from the board. An administrator can restore the account for the same "
            "person."
        ),
    )
    LAST_ADMINISTRATOR = _Definition(
        "ultimo_administrador", N_("The board would have no administrator left. Appoint another one first.")
    )
    INVALID_LINK = _Definition(
        "link_invalido", N_("This link has expired, was revoked, or was already used. Ask for a new one.")
    )
    NO_SUCH_POST = _Definition("mensagem_inexistente", N_("The message does not exist or was deleted."))
    NO_SUCH_FILE = _Definition(
        "arquivo_inexistente",
        N_("The file does not exist, is incomplete, or belongs to another post. Send it again."),
    )
    NO_SUCH_WEBHOOK = _Definition(
        "gancho_inexistente",
        N_("The webhook does not exist or was already revoked. Check the list of webhooks."),
    )
    NO_SPACE = _Definition(
        "sem_espaco",
        N_(
            "There is no space left for this file{quota}. Search for from:me has:file and delete what you "
            "don't need, or ask the board's administrator."
        ),
    )
    OVERLOADED = _Definition(
        "sobrecarregado", N_("The board is overloaded. Try again shortly."), retry_after=1.0
    )
    NO_SERVERS = _Definition("sem_servidores", N_("No server is ready. Try again shortly."), retry_after=1.0)
    NO_LEADER = _Definition(
        "sem_lider", N_("Most of the servers are unreachable. Try again shortly."), retry_after=1.0
    )
    DISK_FULL = _Definition(
        "disco_cheio", N_("The servers' disks are full. Tell the board's administrator."), retry_after=5.0
    )
    HASHING_FAILED = _Definition(
        "falha_ao_conferir_senha",
        N_("The server cannot check passwords now, probably for lack of memory. Tell the board's operator."),
    )
    TIMED_OUT = _Definition(
        "tempo_esgotado",
        N_("The request timed out, and its outcome is unknown. Retry it with the same id."),
        definite=False,
        retry_after=1.0,
    )
    UNSPECIFIED = _Definition("recusado", N_("The request was refused."), definite=False)
    """The error code that a client uses in place of one it does not recognize, e.g. from a newer server."""


class Reason(Enum):
    """The reasons for refusing a field or a body. Each value is (wire name, message).

    In the messages, ``{field}`` is the field's name on the wire, ``{subject}`` is its `Subject`,
    ``{fits}`` says how much of it fits, and ``{where}`` locates the invalid character.
    """

    MISSING = ("ausente", N_("The field {field} is missing."))
    EMPTY = ("vazio", N_("{subject} is empty."))
    TOO_LONG = ("longo", N_("{subject} is too long{fits}. Shorten it."))
    WRONG_TYPE = ("tipo", N_("The field {field} has the wrong type."))
    NOT_UNICODE = ("unicode", N_("{subject} is not valid Unicode{where}."))
    CONTROL_CHARACTER = (
        "controle",
        N_("{subject} has an invisible character that is not allowed{where}. Delete it."),
    )
    OUT_OF_RANGE = ("intervalo", N_("The value of the field {field} is out of range."))
    UNKNOWN_VALUE = ("valor", N_("The field {field} has an unknown value."))
    NOT_A_FLAG = ("booleano", N_("The field {field} is neither yes nor no. Send true or false."))
    NOT_DECODABLE = ("codificacao", N_("The request is neither MessagePack nor a JSON object."))
    NOT_A_MAP = ("mapa", N_("The request is not a map."))
    TOO_DEEP = (
        "aninhamento",
        N_("The request nests maps or lists too deeply. The limit for clients is {nesting_max}."),
    )
    TOO_MANY_ITEMS = ("itens", N_("The request has too many values. The limit for clients is {items_max}."))
    TOO_MANY_BYTES = (
        "bytes",
        N_("The request is too large. The limit for clients is {request_mib_max} MiB."),
    )
    FILE_TOO_LARGE = (
        "arquivo",
        N_(
            "The file is larger than this board allows. Send a smaller one, or ask the board's administrator."
        ),
    )
    ARCHIVED = (
        "arquivado",
        N_("This channel is archived, so it is read-only. Ask an owner to unarchive it."),
    )
    NOT_A_SPACE = (
        "nao_e_espaco",
        N_("There is no space with this name. Check the name in the list of spaces."),
    )
    ROLE_OF_SPACE = (
        "papel_do_espaco",
        N_("This channel uses the roster of the space{space}. Make the change in the space."),
    )
    SPACE_IS_PRIVATE = (
        "espaco_privado",
        N_("The channels of the space{space} are always private. Move the channel out first."),
    )
    SPACE_IN_USE = (
        "espaco_em_uso",
        N_("This channel holds the roster of the space{space}. Delete or move the other channels first."),
    )
    IN_TRASH = (
        "na_lixeira",
        N_("That space or channel is in the trash. An owner or administrator can restore or delete it."),
    )
    NOT_IN_TRASH = (
        "fora_da_lixeira",
        N_("Nothing with this name is in the trash. List the trash to find the exact name."),
    )
    SPACE_IN_TRASH = (
        "espaco_na_lixeira",
        N_("This channel's space is in the trash. Restore the space first."),
    )
    TRASHES_WHOLE_SPACE = (
        "lixeira_espaco_inteiro",
        N_("A space's first channel can't go to the trash alone. Move the whole space there."),
    )
    TRASHED_BY_ADMINISTRATOR = (
        "lixeira_administrador",
        N_("An administrator moved this, or one of its channels, to the trash. Ask an administrator."),
    )
    BEING_DELETED = (
        "sendo_apagado",
        N_("This space or channel is being deleted permanently. To reuse its name, wait a moment."),
    )
    ARCHIVES_WHOLE_SPACE = (
        "espaco_inteiro",
        N_(
            "This channel is archived or reopened only with the whole space{space}. Use the space's "
            "settings, or the 'space' command."
        ),
    )
    SPACE_ARCHIVED = (
        "espaco_arquivado",
        N_("The space{space} is archived. An owner must unarchive it first."),
    )
    ONLY_PRIVATE_CHANNELS = (
        "so_privados",
        N_("A space has only private channels. Make the channel private first."),
    )
    TITLE_IN_USE = (
        "titulo_em_uso",
        N_("Another channel already has this title, or a similar one. Change the title of one of them."),
    )
    NAME_OF_REMOVED_USER = (
        "nome_de_removido",
        N_(
            "This name is taken by an account that was removed from the board. If you are new here, choose "
            "another name: add a middle name, for example."
        ),
    )
    REMOVED_FROM_BOARD = (
        "removido_do_mural",
        N_("You were removed from this board. If that is a mistake, ask an administrator to restore you."),
    )
    NAME_NEEDS_RESET_LINK = (
        "nome_pede_link",
        N_(
            "This name is in use, but has no password. If it is yours, ask an administrator for a reset link. "
            "Otherwise choose another name."
        ),
    )
    NOT_LET_IN = (
        "nome_ou_senha",
        N_(
            "The name or the password is wrong. Type your full name, as you did when you joined. After five "
            "wrong tries, wait a minute. If you are new here, ask for an invitation link."
        ),
    )
    REMOVED_FROM_SPACE = (
        "removido_do_espaco",
        N_("You were removed from this space, so you can't join by link. Ask a moderator to add you."),
    )
    LINK_NEEDS_ACCOUNT = (
        "link_sem_contas",
        N_("This link doesn't create accounts. Log in to yours, or ask an administrator for an invitation."),
    )
    TOO_MANY_SPACE_CHANNELS = (
        "canais_do_espaco",
        N_("A space has at most {channels_max} channels. Delete one, or move it out."),
    )
    TOO_MANY_SPACE_LINKS = (
        "links_do_espaco",
        N_("A space has at most {links_max} links. Revoke one of them."),
    )
    ANNOUNCEMENTS = (
        "anuncios",
        N_("Only owners and moderators can post in this announcement channel. You can react to its posts."),
    )
    NO_PUBLIC_CHANNELS = (
        "canais_publicos",
        N_(
            "On this board, only administrators can create public channels or change their kind. Use a "
            "private channel, or ask an administrator."
        ),
    )
    NO_ANNOUNCEMENT_CHANNELS = (
        "canais_de_anuncios",
        N_(
            "On this board, only administrators can create public announcement channels. Use another kind "
            "of channel, or ask an administrator."
        ),
    )
    NOT_AN_EMOJI = ("emoji", N_("A reaction is a single emoji. Choose one."))
    IMPORTING = (
        "importando",
        N_("This channel's history is being imported. Post when the import has finished."),
    )
    ONLY_RECIPIENT_REACTS = (
        "so_o_receptor_reage",
        N_("Only the recipient of a private message can react to it."),
    )
    ANONYMITY_OFF = (
        "sem_anonimas",
        N_("This channel does not take anonymous questions. Ask under your name, or ask only the staff."),
    )
    ANONYMITY_FOR_MEMBERS = (
        "anonimas_so_membros",
        N_("Staff, administrators and bots cannot ask anonymously. Post under your name."),
    )
    NOT_THE_ASKER = (
        "nao_perguntou",
        N_("Only the asker of an anonymous question can reply to it anonymously. Reply under your name."),
    )
    WOULD_REVEAL_ASKER = (
        "revelaria_autor",
        N_(
            "You asked anonymously, and this reply would show your name. Open or reload the board's page, "
            "and reply there."
        ),
    )
    NOT_ANONYMOUS = ("nao_anonima", N_("There is no anonymous post with this number. Check the number."))
    PSEUDONYM_TAKEN = (
        "pseudonimo_em_uso",
        N_(
            "This board cannot have anonymous questions, because the name (anonymous) is taken. Tell "
            "members to ask only the staff instead."
        ),
    )
    NOT_A_REPLY = ("nao_e_resposta", N_("This post is the question itself. Choose one of its replies."))
    OWN_POST = ("propria_mensagem", N_("You cannot report your own post. Delete it instead."))
    NO_REVIEWER = (
        "sem_revisor",
        N_("This board has no other administrator to review the report. Talk to somebody you trust."),
    )
    TOO_MANY_REPORTS = (
        "denuncias_demais",
        N_("You have reached the limit of open reports. Wait for their review, or tell an administrator."),
    )
    REPORTS_FULL = (
        "denuncias_lotadas",
        N_("The board has reached its limit of open reports. Tell its administrator."),
    )
    NO_SUCH_REPORT = (
        "denuncia_inexistente",
        N_("This report is already closed, or is not yours to review. Check the list again."),
    )
    HAS_EVIDENCE = (
        "tem_provas",
        N_(
            "An open or kept report involves this person. Wait for its review or the end of its period, or "
            "add --discard-evidence."
        ),
    )
    WEBHOOK_OF_ANOTHER = (
        "gancho_alheio",
        N_("Somebody else created this webhook. Ask its creator or an administrator to revoke it."),
    )
    TEACHERS_DISMISS = (
        "so_docentes_descartam",
        N_("On this board, only teachers dismiss a report. Leave it open for a teacher."),
    )
    OTHER_DATE = (
        "outra_data",
        N_(
            "The board has another date. If yours is right, set the machines' clocks and restart the whole "
            "board."
        ),
    )
    TOO_MANY_PINS = (
        "fixados",
        N_("This channel already has the maximum number of pinned posts. Unpin one first."),
    )
    NOT_A_HANDLE = (
        "nome_coletiva",
        N_(
            "A handle’s name is one lowercase word of up to {handle_characters_max} characters, such as oncall. It can’t be a word for everybody."
        ),
    )
    HANDLE_HAS_NAMESAKE = (
        "coletiva_homonima",
        N_(
            "Somebody’s name begins with this word, so mentioning them would also call the handle. Choose another word."
        ),
    )
    NO_SUCH_HANDLE = (
        "coletiva_inexistente",
        N_("There is no handle with this name. Check its spelling, or ask an administrator to create it."),
    )
    TOO_MANY_HANDLES = (
        "coletivas_demais",
        N_("The board already has {handles_max} handles. Delete one first."),
    )
    HANDLE_TOO_LARGE = (
        "coletiva_grande",
        N_("A handle can have up to {handle_people_max} people. Use @all in a channel to reach more."),
    )
    NO_PROFILES = (
        "sem_perfis",
        N_("This board has no profiles. An administrator of an invite-only board can switch them on."),
    )
    PHOTO_TOO_LARGE = (
        "foto_grande",
        N_("A profile photo can have up to {photo_kib_max} KiB. Send a smaller one."),
    )
    AWAY_OUT_OF_RANGE = (
        "fim_ausencia",
        N_("An absence must end within the next {away_days_max} days. Choose another day."),
    )
    TOO_MANY_USERS = (
        "usuarios_demais",
        N_("The board has reached its limit of users. Tell its administrator."),
    )
    TOO_MANY_CHANNELS = (
        "canais_demais",
        N_(
            "The board has reached its limit of channels. Archive a channel, or ask its operator to raise "
            "it with 'limits --board-channels'."
        ),
    )
    TOO_MANY_GROUPS = (
        "grupos_demais",
        N_(
            "The board has reached its limit of group conversations. Ask its operator to raise it with "
            "'limits --board-groups'."
        ),
    )
    TOO_MANY_FILES = (
        "arquivos_demais",
        N_(
            "The board has reached its limit of uploaded files. Ask its operator to raise it with 'limits "
            "--board-files'."
        ),
    )
    TOO_MANY_SETTINGS = (
        "ajustes_demais",
        N_(
            "The board has reached its limit of reactions, roles and other items. Ask its operator to raise "
            "it with 'limits --board-items'."
        ),
    )
    TOO_MANY_MEMBERS = (
        "membros_demais",
        N_("This channel has reached the limit of 5,000 members. Remove somebody, or use a public channel."),
    )
    TOO_MANY_CONVERSATIONS = (
        "conversas_demais",
        N_(
            "You have reached the limit of 10,000 conversations with a read position or a notification "
            "level. Remove one of those settings."
        ),
    )
    TOO_MANY_NAMES = ("nomes_demais", N_("This list has reached its limit of 1,000 names. Remove one first."))
    TOO_MANY_LINKS = (
        "links_demais",
        N_("The board has reached its limit of 1,000 valid links. Revoke one first."),
    )
    TOO_MANY_WEBHOOKS = (
        "ganchos_demais",
        N_("This channel has reached the limit of 100 webhooks. Revoke one first."),
    )
    TOO_MANY_REACTIONS = (
        "reacoes_demais",
        N_(
            "This post has reached its limit of reactions. Choose an emoji that it already has, or remove "
            "one of yours."
        ),
    )
    TOO_MANY_VOTERS = (
        "votantes_demais",
        N_(
            "This poll has reached the limit of 5,000 voters for names without a password. Choose a "
            "password to vote."
        ),
    )
    CHANNEL_SHARE = (
        "cota_canais",
        N_(
            "You have used up your share of channels, group conversations and webhooks. Ask the board's "
            "operator to raise it with 'limits --account-channels'."
        ),
    )
    ITEM_SHARE = (
        "cota_itens",
        N_(
            "You have used up your share of reactions, attachments and other items. Ask the board's "
            "operator to raise it with 'limits --account-items'."
        ),
    )
    USER_SHARE = (
        "cota_usuarios",
        N_(
            "The share of new accounts is used up. Ask the board's operator to raise it with 'limits "
            "--invitation-accounts'."
        ),
    )
    POLL_OPTIONS = ("opcoes", N_("A poll has 2 to 12 options, which must all differ. Correct the options."))
    THREADED = (
        "em_topicos",
        N_("Posts in a threaded channel can't be marked as unread. Note the number to return to it."),
    )
    NO_READ_RECEIPTS = (
        "sem_vistos",
        N_(
            "You can see who has read a post only in a private announcement channel, and only since its "
            "members were told so. Ask them for a reaction instead."
        ),
    )
    NOT_A_POLL = ("sem_enquete", N_("This post is not a poll, or was deleted. Check its number."))
    NO_SUCH_OPTION = ("opcao", N_("The poll has no such option. Choose one that it lists."))
    SINGLE_CHOICE = ("uma_opcao", N_("This poll accepts only one answer. Choose one option."))
    POLL_CLOSED = (
        "enquete_encerrada",
        N_("This poll is closed. Whoever closed it, or a moderator, can reopen it."),
    )
    POLL_LOCKED = ("enquete_travada", N_("A moderator has closed this poll. Ask a moderator to reopen it."))
    POLL_NOT_EDITABLE = ("enquete", N_("A poll cannot be edited. Delete it and create another one."))
    TOO_MANY_SAVED = (
        "salvas_demais",
        N_("You have reached the limit of 1,000 saved posts. Remove one first."),
    )
    AMBIGUOUS_SAVED = (
        "salva_ambigua",
        N_(
            "You have saved several messages with this number to erased people. Remove one in the web UI's list."
        ),
    )
    TOO_MANY_SCHEDULED = (
        "agendadas_demais",
        N_("You have reached the limit of 100 scheduled posts and reminders, or 256 KiB. Cancel one first."),
    )
    SCHEDULE_FULL = (
        "agenda_lotada",
        N_("The board has no room for more scheduled posts. Send this one now, or try again another day."),
    )
    NOT_SCHEDULED = (
        "nao_agendada",
        N_("No post of yours waits under this number. It may have been sent or cancelled. Check the list."),
    )
    SCHEDULED_CHANGED = (
        "agendada_mudou",
        N_("This post was edited or sent a moment ago. Check the list before you send it again."),
    )
    POSTS_AT_ONCE = (
        "envio_imediato",
        N_("This operation posts at once, and accepts no time. To post later, use 'schedule'."),
    )
    POSTS_WITH_NAME = (
        "envio_com_nome",
        N_("This operation shows your name, so nothing was posted. To hide it, use 'ask_anonymously'."),
    )
    TIME_IS_PAST = ("hora_passada", N_("That time is past. Choose a later one."))
    TIME_IS_SKIPPED = (
        "hora_inexistente",
        N_("The clocks skip that time when summer time begins. Choose another one."),
    )
    TIME_TOO_FAR = ("hora_distante", N_("That time is more than a year away. Choose an earlier one."))
    TIME_AFTER_GUEST_END = (
        "hora_apos_visita",
        N_("Your access as a guest ends before that time. Choose an earlier one."),
    )
    UNKNOWN_TIME_ZONE = ("fuso", N_("This time zone is unknown. Give a name such as America/Sao_Paulo."))
    ONE_DESTINATION = ("um_destino", N_("The request names both a channel and a recipient. Give only one."))
    WEEKLY_ATTACHMENTS = (
        "semanal_com_arquivos",
        N_("A weekly post cannot have attachments. Remove them, or send it only once."),
    )
    ANONYMOUS_NOT_SCHEDULED = (
        "anonima_agendada",
        N_("An anonymous question, or your reply in its thread, cannot be sent later. Send it now."),
    )
    BOTS_NOT_SCHEDULED = (
        "robo_agendada",
        N_("A bot cannot schedule posts or reminders. Let its program post at that time."),
    )
    TOO_LATE = (
        "tarde_demais",
        N_("It was over an hour late, because the board was not running or had a wrong date."),
    )
    RESTORED = (
        "mural_restaurado",
        N_("The board was restored from a copy, so this post may already have been sent or cancelled."),
    )
    LOGINS_ENDED = (
        "logins_encerrados",
        N_("Your password was changed or your logins were ended, so check that you wrote this post."),
    )
    DATE_UNCONFIRMED = (
        "data_nao_confirmada",
        N_("The board sends nothing later until its operator has confirmed the date. Ask the administrator."),
    )
    CHANNEL_WAS_DELETED = (
        "canal_apagado",
        N_("Its channel was deleted. To post it elsewhere, copy the text."),
    )
    GROUP_SIZE = (
        "membros",
        N_(
            "A group conversation has 3 to 50 people, including you. For two, use private messages; for "
            "more, a private channel."
        ),
    )
    ONE_KIND = (
        "tipo_de_canal",
        N_("A channel cannot be both for announcements and threaded. Choose one kind."),
    )
    UNKNOWN_PUSH_SERVICE = (
        "servico_push",
        N_(
            "The board does not know this browser's push service. Its operator can allow it with "
            "--push-origins."
        ),
    )
    TOO_MANY_GUESSES = (
        "tentativas",
        N_("There were too many wrong guesses for the field {field}. Wait a minute."),
    )
    PUSH_OFF = (
        "push_desligado",
        N_(
            "Push notifications are switched off on this board. Its operator can switch them on by starting "
            "it without --no-push."
        ),
    )
    MAIL_OFF = ("correio_desligado", N_("This board is not sending e-mail. Ask an administrator."))
    NO_MAIL_SERVER = (
        "sem_smtp",
        N_("The leader has no mail server. Restart every server with --smtp and --mail-from."),
    )
    MAIL_NEEDS_PAGE = (
        "correio_sem_pagina",
        N_("Links in mails need the URL of the web UI. Set it with --address or the command 'page'."),
    )
    MAIL_ROUND_OPEN = ("rodada_aberta", N_("A round of summaries has already begun. Wait until it ends."))
    INVALID_EMAIL = (
        "email_invalido",
        N_("This e-mail address is invalid. Type a single one, without accents, like ana@example.org."),
    )
    NO_EMAIL = ("sem_email", N_("Your account has no e-mail address. Add one first."))
    NO_RESET_BY_MAIL = (
        "sem_redefinicao",
        N_("This account's password cannot be reset by mail. If you forget it, ask an administrator."),
    )
    WRONG_CODE = ("codigo_incorreto", N_("The code is wrong. Check the latest mail."))
    EXPIRED_CODE = (
        "codigo_expirado",
        N_("The code has expired, or was requested on another device. Ask for a new one."),
    )
    TOO_MANY_CODES = (
        "codigos_demais",
        N_("Too many codes were requested in the last 24 hours. Try again tomorrow."),
    )
    LIST_TOO_LONG = (
        "lista_longa",
        N_("The list is too long. The limit is 5,000 people and 768 KiB. Split it, or remove some columns."),
    )
    SLOW_LIST = (
        "lista_demorada",
        N_("The board is busy, and did not read the list in time. Try again, or send it in two parts."),
    )
    ONLY_EXCLUSIONS = (
        "so_exclusoes",
        N_(
            "This search only says what to leave out. Add a word to find, or put the text in quotation marks."
        ),
    )
    SLOW_SEARCH = (
        "busca_demorada",
        N_("The search took too long. Use fewer or rarer words, or search in one channel."),
    )
    INVALID_TOKEN = (
        "ficha_invalida",
        N_(
            "The token is wrong, has expired, was revoked, or is another user's. Log in again, or get a new "
            "one."
        ),
    )
    SSO_OFF = ("sso_desligado", N_("This board has no single sign-on. Log in with your password."))
    SSO_REQUIRED = (
        "sso_obrigatorio",
        N_(
            "Single sign-on is required. Log in on the board's page, whose Profile menu has a token for the "
            "terminal."
        ),
    )
    SSO_OPEN_POLICY = (
        "sso_mural_aberto",
        N_("An open board admits names without single sign-on. Choose the policy accounts or invite."),
    )
    SSO_UNAVAILABLE = (
        "sso_indisponivel",
        N_("The board cannot reach the login provider. Try again later, or tell the board's operator."),
    )
    SSO_CLIENT_REJECTED = (
        "sso_cliente_recusado",
        N_("The login provider rejected the board's client id or secret. Tell the board's operator."),
    )
    SSO_INVALID_TOKEN = (
        "sso_invalido",
        N_("The login provider's answer is invalid. Try again in a minute, or tell the board's operator."),
    )
    SSO_ALGORITHM = (
        "sso_algoritmo",
        N_("The login provider does not sign with RS256 or ES256. Its operator must give it a signing key."),
    )
    SSO_EXPIRED = (
        "sso_expirado",
        N_("This login attempt has expired, was already used, or began elsewhere. Log in again."),
    )
    SSO_BEFORE_LOGOUT = (
        "sso_anterior_a_saida",
        N_(
            "This login is dated before your logout or new password. Log in again; if that fails, wait 5 min."
        ),
    )
    SSO_IDENTITY_TAKEN = (
        "sso_identidade_em_uso",
        N_("This identity belongs to another account here. Use that one, or ask an administrator."),
    )
    SSO_ACCOUNT_TAKEN = (
        "sso_conta_em_uso",
        N_("This account is already linked to another identity. Ask an administrator for a reset link."),
    )
    SSO_NOT_ADMITTED = (
        "sso_nao_admitido",
        N_("This identity is not admitted. Switch accounts at the provider, or ask for a reset link."),
    )
    SSO_STALE_SESSION = (
        "sso_sessao_antiga",
        N_("The login provider reused a session that may be somebody else's. Log out there, and try again."),
    )
    SSO_NO_LOGIN_TIME = (
        "sso_sem_hora",
        N_(
            "The login provider does not report when you logged in (auth_time is 0), which is needed to use "
            "a shared computer or to link an account. Log out at the provider, and tell the board's "
            "operator."
        ),
    )
    SSO_OWN_RESET = (
        "sso_redefinicao_propria",
        N_("With single sign-on, you cannot create your own reset link. Ask the board's operator."),
    )
    SSO_NOT_BLOCKED = (
        "sso_sem_bloqueio",
        N_("Only an unlinked identity, or a removed user's, can be released. Check the name."),
    )
    NOT_FOR_BOTS = (
        "robo",
        N_("A bot cannot vote, add bots, have a password or be an administrator. Use a person's account."),
    )
    UNREACHABLE = ("inalcancavel", N_("This can't be delivered to a person you chose."))
    CONTACT_RESTRICTED = (
        "contato_restrito",
        N_(
            "This board doesn't allow private messages between these people. Write in the class, or in a "
            "conversation between a teacher and one pupil."
        ),
    )
    NEEDS_TEACHER = (
        "falta_professor",
        N_(
            "This channel is read-only until a teacher is in it and has approved it. Ask a teacher or an "
            "administrator."
        ),
    )
    TEACHERS_ONLY = (
        "so_professores",
        N_(
            "On this board, only teachers create channels and spaces, and decide who joins them. Ask a "
            "teacher."
        ),
    )
    CONTACT_OPEN_POLICY = (
        "contato_aberto",
        N_(
            "Private messages can't be restricted on a board that is open to people without a password. "
            "Require accounts, or let everybody write to everybody."
        ),
    )
    NOT_FOR_GUESTS = ("visitante", N_("Guests can't do this. Ask a member or an administrator."))
    RECIPIENT_ENDED = (
        "visitante_ausente",
        N_("This guest's access has ended, so they can't read messages. An administrator can extend it."),
    )
    GUEST_OUT_OF_REACH = (
        "fora_do_alcance",
        N_(
            "A guest is in touch only with administrators and the people in the guest's channels. Write there."
        ),
    )
    GUEST_ENDED = (
        "visita_encerrada",
        N_("Your access as a guest has ended. Ask an administrator to extend it."),
    )
    GUESTS_NEED_INVITE = (
        "visitante_sem_convite",
        N_(
            "Only an invite-only board has guests, since anybody can join this one. Change who may join first."
        ),
    )
    GUEST_WITH_POWERS = (
        "visitante_com_poderes",
        N_("A guest can't be an administrator or a teacher. Take the present role away first."),
    )
    NOT_A_GUEST = ("nao_e_visitante", N_("Only a guest has an end date. Make this person a guest first."))
    GUEST_END_PASSED = ("fim_no_passado", N_("The end date has already passed. Choose a later one."))
    GUEST_LINK_PRIVATE = (
        "visitante_canal_privado",
        N_("An invitation for guests names only public channels. A private channel's owner adds them later."),
    )
    GUEST_OPENS_CHANNEL = (
        "visitante_abre_canal",
        N_(
            "A guest can't make a channel public, or restore a public one, because it would show them every "
            "member. Ask an administrator."
        ),
    )
    KEPT_GUEST_OUTSIDE = (
        "visitante_fora_do_canal",
        N_("One of the guests to keep is not in this channel. Check the names, and try again."),
    )
    JOIN_RULE_UNDECIDED = (
        "regra_sem_escolha",
        N_(
            "On a team's board, a join rule must say whom it admits. Choose members, who read all public "
            "channels, or guests, with --admit-as."
        ),
    )
    NEEDS_NO_APPROVAL = (
        "dispensa_aprovacao",
        N_("A public channel needs no approval. Choose a space or a private channel."),
    )
    BLOCKS_SELF = ("proprio_nome", N_("You can't block yourself. Choose somebody else."))
    INVALID_QUIET_DAYS = (
        "dias_de_sossego_invalidos",
        N_(
            "Give the days, from 1 for Monday to 7 for Sunday, and a time zone, such as 67 America/Sao_Paulo."
        ),
    )
    INVALID_QUIET_HOURS = (
        "sossego_invalido",
        N_("Give two different times and a time zone, such as 22:00-07:00 America/Sao_Paulo."),
    )
    BOT_OWNER_OUTSIDE = (
        "dono_do_robo",
        N_("A bot's owner can read whatever it reads. Add the owner to this private channel first."),
    )
    NOT_A_URL = (
        "nao_e_url",
        N_("That is not the address of a web page. Type it without spaces, beginning with https://."),
    )
    BOTS_RESERVED = (
        "robos_reservados",
        N_("Only administrators can add bots on this board. Ask one of them."),
    )
    BOT_EXISTS = (
        "robo_existente",
        N_("You already have a bot with this name. For a new token, revoke it, and add it again."),
    )
    TOO_MANY_BOTS = (
        "robos_demais",
        N_("You have already added {bots_max} bots. Revoke one of them, and use its name again."),
    )
    RATE_LIMITED = (
        "ritmo",
        N_("You are sending too many requests. Wait a moment, and stop or slow down your scripts and bots."),
    )
    NO_SUCH_BOT = ("robo_inexistente", N_("There is no bot with this name. Check the list of bots."))
    UPGRADE_PENDING = (
        "atualizacao_pendente",
        N_("This works only once the board's upgrade is finished. Tell the board's administrator."),
    )
    COMMAND_CUT = (
        "comando_cortado",
        N_(
            "This request was dropped when the board recovered from a failure. Ask its operator before you "
            "repeat it."
        ),
    )
    COMMAND_REFUSED = (
        "comando_desligado",
        N_("The board's operator has switched this action off until a bug is fixed. Try again later."),
    )
    PROXY_NOT_FOUND = (
        "pagina_de_erro_do_proxy",
        N_("A proxy answered with its own 404 page. Check the names, or tell the board's operator."),
    )
    PROXY_BLOCKED = (
        "bloqueio_do_proxy",
        N_("A firewall or proxy has blocked this. Change its content, or tell the board's operator."),
    )
    """Like `PROXY_LIMIT`, it comes from the client's HTTP transport, and never from a server."""
    PROXY_LIMIT = (
        "limite_do_proxy",
        N_("This is too large for the board's reverse proxy. Ask the board's operator to raise the limit."),
    )
    NO_REFERENCE = (
        "sem_referencia",
        N_("The servers are waiting for the reference service (bulletin-reference)."),
    )
    TOO_FEW_SERVERS = (
        "poucos_servidores",
        N_("The new board is waiting for more servers: three by default, all with the same --expect."),
    )
    ETCD_FULL = (
        "etcd_cheio",
        N_("The board's etcd is full, so only local reads work. Tell the board's operator."),
    )
    ETCD_UNAVAILABLE = (
        "etcd_indisponivel",
        N_("The servers cannot elect a leader in etcd. If this persists, tell the board's operator."),
    )
    EMPTY_SERVERS = (
        "servidores_vazios",
        N_(
            "The servers are empty, but the reference belongs to an existing board. Start that board's "
            "servers, with their data. To discard it instead, stop all roles, and delete the directories "
            "bulletin-servers and bulletin-reference-data."
        ),
    )
    FRAMES = ("quadros", N_("The request must have exactly one body frame."))

    @property
    def word(self) -> str:
        """The reason's stable name on the wire."""
        return self.value[0]


class Subject(Enum):
    """The user-facing name of a refused value. Each value is (wire name, name for users)."""

    ID = ("id", N_("The id"))
    TEXT = ("texto", N_("The text"))
    NAME = ("nome", N_("The name"))
    USER = ("usuario", N_("The user's name"))
    RECEIVER = ("destinatario", N_("The recipient's name"))
    CHANNEL = ("canal", N_("The channel's name"))
    FILE = ("arquivo", N_("The file's name"))
    DESCRIPTION = ("descricao", N_("The file's description"))
    DEVICE = ("aparelho", N_("The device's name"))
    PASSWORD = ("senha", N_("The password"))
    INVITE = ("convite", N_("The invitation code"))
    TOPIC = ("topico", N_("The topic"))
    TITLE = ("titulo", N_("The title"))
    DISPLAY_NAME = ("apelido", N_("The display name"))
    ABOUT = ("sobre", N_("The line about you"))
    AWAY_NOTE = ("recado", N_("The note"))
    BOARD = ("mural", N_("The board's name"))
    QUESTION = ("pergunta", N_("The question"))
    OPTION = ("opcao", N_("An option"))
    PAGE = ("pagina", N_("The page's address"))

    @property
    def word(self) -> str:
        """The subject's stable name on the wire."""
        return self.value[0]


_LIMITS: Final = {
    "nesting_max": NESTING_MAX,
    "items_max": ITEMS_MAX,
    "request_mib_max": REQUEST_BYTES_MAX // MIB,
    "channels_max": SPACE_CHANNELS_MAX,
    "links_max": SPACE_LINKS_MAX,
    "bots_max": BOTS_PER_OWNER_MAX,
    "away_days_max": AWAY_DAYS_MAX,
    "photo_kib_max": PHOTO_BYTES_MAX // KIB,
    "handles_max": HANDLES_MAX,
    "handle_people_max": HANDLE_PEOPLE_MAX,
    "handle_characters_max": HANDLE_CHARACTERS_MAX,
}
"""The limits that messages state."""

_SUBJECT_BY_FIELD: Final[dict[str | None, Subject]] = {
    "id": Subject.ID,
    **dict.fromkeys(("message", "content", "texto", "text"), Subject.TEXT),
    **dict.fromkeys(("razao", "reason", "codigo", "code"), Subject.TEXT),
    **dict.fromkeys(("name", "nome", "qual", "which", "espaco", "space"), Subject.NAME),
    **dict.fromkeys(("titulo", "title"), Subject.TITLE),
    **dict.fromkeys(("user", "src", "from", "com", "with"), Subject.USER),
    **dict.fromkeys(("receptor", "dst", "to"), Subject.RECEIVER),
    **dict.fromkeys(("canal", "channel"), Subject.CHANNEL),
    **dict.fromkeys(("aparelho", "device"), Subject.DEVICE),
    **dict.fromkeys(("senha", "password", "nova", "new_password"), Subject.PASSWORD),
    **dict.fromkeys(("senha_desvincular", "unlink_password"), Subject.PASSWORD),
    **dict.fromkeys(("convite", "invite"), Subject.INVITE),
}


@attrs.frozen
class Character:
    """An invalid character and its position in a text.

    :param code: the character's code point.
    :param line: the line number, starting at 1.
    :param column: the column number, starting at 1.
    """

    code: int
    line: int
    column: int


@attrs.define(auto_exc=False, unsafe_hash=True)
class Refusal(Exception):
    """An error code with its details: the only exception that decoding, validation and the state machine raise.

    A refusal is also a value: it is compared by its fields, and often returned instead of raised.

    :param field: the wire name of the request's field at fault, or None. It is never a value that a client
        sent.
    :param reason: why the field or body was refused, or None.
    :param definite: whether the operation is guaranteed not to take effect; by default, as defined for the
        code.
    :param similar: an existing name that the client probably meant, or None.
    :param character: the invalid character, if known. It is not sent on the wire.
    :param subject: what the field holds, if its name doesn't tell.
    :param fits: of a text that is too long, the number of characters that fit, or 0 if unknown. Limits are in
        bytes, so the number depends on the text.
    :param space: the name of the space that the reason refers to, or None.
    :param member: the user at fault in a list of members, or None.
    :param quota: the bytes in use and the limit of the attachment quota that was exceeded, or None.
    :param quota_in_trash: how many of the bytes in use are in the trash.
    """

    code: Code
    field: str | None = None
    reason: Reason | None = None
    definite: bool = attrs.field(
        default=attrs.Factory(lambda self: self.code.value.definite, takes_self=True)
    )
    similar: str | None = None
    character: Character | None = attrs.field(default=None, eq=False)
    subject: Subject | None = attrs.field(default=None, eq=False)
    fits: int = attrs.field(default=0, eq=False)
    space: str | None = attrs.field(default=None, eq=False)
    member: str | None = attrs.field(default=None, eq=False)
    quota: tuple[int, int] | None = attrs.field(default=None, eq=False)
    quota_in_trash: int = attrs.field(default=0, eq=False)

    @property
    def says_access_ended(self) -> bool:
        """Whether the sender was removed, or is a guest past the end. Logging in again won't help."""
        return self.reason in (Reason.REMOVED_FROM_BOARD, Reason.GUEST_ENDED)

    @property
    def word(self) -> str:
        """The stable name of the code on the wire, such as ``canal_inexistente``."""
        return self.code.value.code

    @property
    def retry_after(self) -> float | None:
        """The seconds after which a retry may succeed, or None if retrying is pointless."""
        return self.code.value.retry_after

    def sentence(self, language: str = PORTUGUESE) -> str:
        """Return the error message as the wire has it, in Portuguese, or else in English."""
        return self.translated(WIRE_PORTUGUESE.__getitem__ if language == PORTUGUESE else N_)

    def translated(self, translate: Callable[[str], str]) -> str:
        """Return the error message for users.

        :param translate: returns the translation of an English template.
        """
        field = self.field or "?"
        subject = self.subject or _SUBJECT_BY_FIELD.get(self.field)
        subject_name = subject.value[1] if subject else N_("The field {field}")
        message = translate(self.reason.value[1] if self.reason else self.code.value.message).format(
            field=field,
            subject=translate(subject_name).format(field=field),
            fits=_describe_fit(self.fits, translate) if self.fits > 1 else "",
            where=_describe_position(self.character, translate) if self.character else "",
            quota=_describe_quota(*self.quota, self.quota_in_trash, translate) if self.quota else "",
            space=f" {_printable(self.space)}" if self.space else "",
            **_LIMITS,
        )
        if self.similar is None:
            return message
        suggestion = translate(N_("Did you mean {name}?")).format(name=_printable(self.similar))
        return f"{message} {suggestion}"

    def as_value(self) -> Self:
        """Strip the traceback and the exception context from this refusal, and return it.

        They reference stack frames, which reference the client's data. In a stored refusal, that data would
        stay alive until the next garbage collection.
        """
        self.__context__ = None
        return self.with_traceback(None)

    def __str__(self) -> str:
        return f"{self.word}: {self.sentence(ENGLISH)}"


def _describe_position(character: Character, translate: Callable[[str], str]) -> str:
    """Give the code point and the position, since the character may be invisible."""
    position = translate(N_("line {line}, column {column}")).format(
        line=character.line, column=character.column
    )
    return f" (U+{character.code:04X}, {position})"


def _describe_fit(characters: int, translate: Callable[[str], str]) -> str:
    # Translators: the sign between thousands, as in 32,768.
    separator = translate(N_(","))
    number = f"{characters:,}".replace(",", separator)
    return ": " + translate(N_("only its first {number} characters fit")).format(number=number)


def _describe_quota(used: int, limit: int, in_trash: int, translate: Callable[[str], str]) -> str:
    # Translators: the decimal mark, as in 1.5 MiB.
    decimal_mark = translate(N_("."))

    def mib(size: int) -> str:
        return f"{round(size / MIB, 1):.10g}".replace(".", decimal_mark)

    usage = translate(N_("{used} of {limit} MiB are in use")).format(used=mib(used), limit=mib(limit))
    trash = translate(N_("The trash holds {size} MiB of them, until it is emptied")).format(
        size=mib(in_trash)
    )
    return f": {usage}. {trash}" if in_trash else f": {usage}"


def _printable(name: str) -> str:
    return name if name.isprintable() else ascii(name)


CODE_BY_WIRE_NAME: Final[dict[str, Code]] = {code.value.code: code for code in Code}
REASON_BY_WIRE_NAME: Final[dict[str, Reason]] = {reason.word: reason for reason in Reason}
SUBJECT_BY_WIRE_NAME: Final[dict[str, Subject]] = {subject.word: subject for subject in Subject}
