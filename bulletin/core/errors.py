"""The error codes of the protocol, with their messages. Every ``erro`` reply has one of these codes.

A *definite* refusal guarantees that the operation did not and will not take effect. After an indefinite
refusal the outcome is unknown, and a retry with the same ``id`` finds it out.
"""

from enum import Enum
from typing import Final, Self

import attrs

from bulletin.core.limits import (
    BOTS_PER_OWNER_MAX,
    ITEMS_MAX,
    MIB,
    NESTING_MAX,
    REQUEST_BYTES_MAX,
    SPACE_CHANNELS_MAX,
    SPACE_LINKS_MAX,
)

ENGLISH: Final = "en"
PORTUGUESE: Final = "pt"


def N_(message: str) -> str:  # noqa: N802 - gettext's conventional name
    """Mark a message for translation by `bulletin.i18n`."""
    return message


@attrs.frozen
class _Definition:
    """The definition of an error code.

    :param code: the stable, machine-readable name on the wire.
    :param portuguese: the message for users; ``{campo}`` stands for the field at fault.
    :param english: the same message in English.
    :param definite: whether the operation is guaranteed not to take effect.
    :param retry_after: the seconds after which a retry may succeed, or None if retrying is pointless.
    """

    code: str
    portuguese: str
    english: str
    definite: bool = True
    retry_after: float | None = None


class Code(Enum):
    """The error codes, each with its messages. If a refusal has a `Reason`, that message is used instead."""

    MALFORMED = _Definition(
        "formato_invalido",
        "Não foi possível ler o pedido.",
        "The request could not be read.",
    )
    TOO_LARGE = _Definition(
        "grande_demais",
        "O pedido é grande demais.",
        "The request is too large.",
    )
    UNKNOWN_OPERATION = _Definition(
        "operacao_desconhecida",
        "O mural não conhece essa operação.",
        "Unknown operation.",
    )
    INVALID_FIELD = _Definition(
        "campo_invalido",
        "O campo {campo} é inválido.",
        "The field {campo} is invalid.",
    )
    INVALID_CLOCK = _Definition(
        "relogio_invalido",
        "O relógio lógico do pedido está fora do intervalo permitido.",
        "The logical clock of the request is out of range.",
    )
    REPLICATED_FORBIDDEN = _Definition(
        "replicado_proibido",
        "Só servidores podem enviar o campo replicado.",
        "Only servers may send the field 'replicado'.",
    )
    RESERVED_NAME = _Definition(
        "nome_reservado",
        "Este nome é reservado. Escolha outro.",
        "This name is reserved. Choose another one.",
    )
    NAME_IN_USE = _Definition(
        "nome_em_uso",
        "Já existe um usuário, um canal ou um webhook com este nome. Escolha outro.",
        "A user, a channel or a webhook already has this name. Choose another one.",
    )
    SIMILAR_NAME = _Definition(
        "nome_parecido",
        "Já existe um nome quase igual a este.",
        "An almost identical name already exists.",
    )
    NO_SUCH_CHANNEL = _Definition(
        "canal_inexistente",
        "O canal não existe.",
        "There is no such channel.",
    )
    NO_SUCH_USER = _Definition(
        "usuario_inexistente",
        "O usuário não existe.",
        "There is no such user.",
    )
    ID_REUSED = _Definition(
        "id_reutilizado",
        "Este id já foi usado em outro pedido. Use um id novo.",
        "Another request already used this id. Use a new one.",
    )
    ID_EXPIRED = _Definition(
        "id_expirado",
        "Este id é antigo demais: o mural não sabe mais se atendeu o pedido. Confira no histórico.",
        "This id has expired, so the outcome of the request is unknown. Check the history.",
        definite=False,
    )
    FULL = _Definition(
        "cheio",
        "O mural atingiu o limite de usuários, de canais ou de ajustes.",
        "The board has reached its limit of users, channels or settings.",
    )
    SHARE_USED_UP = _Definition(
        "cota_esgotada",
        "A sua cota deste limite do mural acabou. Peça a quem administra o mural que a aumente.",
        "You have used up your share of this limit of the board. Ask the board's administrator to raise it.",
    )
    NOT_AUTHORIZED = _Definition(
        "nao_autorizado",
        "Este nome tem senha, ou aqui é preciso ter uma. Entre com a senha.",
        "A password is required. Log in with your password.",
    )
    WRONG_PASSWORD = _Definition(
        "senha_errada",
        "A senha está errada. Se você a esqueceu, peça uma nova a quem administra o mural.",
        "The password is wrong. If you have forgotten it, ask the board's administrator for a new one.",
    )
    TOO_MANY_TRIES = _Definition(
        "muitas_tentativas",
        "Senhas erradas demais para este nome. Espere um minuto.",
        "Too many wrong passwords for this name. Wait a minute.",
        retry_after=60.0,
    )
    WRONG_INVITE = _Definition(
        "convite_errado",
        "Se você já participa deste mural, digite o seu nome completo, como quando entrou. Se não, peça um novo link de convite.",
        "If you are a member of this board, type your full name, as you did when you joined. Otherwise ask for a new invitation link.",
    )
    FORBIDDEN = _Definition(
        "sem_permissao",
        "Você não tem permissão para isso. Peça a um moderador ou a quem administra o mural.",
        "You do not have permission to do this. Ask a moderator or the board's administrator.",
    )
    NO_PASSWORD = _Definition(
        "sem_senha",
        "Este usuário ainda não tem senha. Peça que ele escolha uma antes.",
        "This user has no password yet. Ask them to choose one first.",
    )
    MUTED = _Definition(
        "silenciado",
        "Um moderador não deixa você escrever aqui por enquanto.",
        "A moderator has muted you, so you cannot post here for now.",
    )
    USER_REMOVED = _Definition(
        "usuario_removido",
        "Este usuário foi removido do mural. Quem o administra pode restaurar a conta, para a mesma pessoa.",
        "This user was removed from the board. An administrator can restore the account for the same person.",
    )
    LAST_ADMINISTRATOR = _Definition(
        "ultimo_administrador",
        "O mural ficaria sem administrador. Nomeie outro antes.",
        "The board would have no administrator left. Appoint another one first.",
    )
    INVALID_LINK = _Definition(
        "link_invalido",
        "Este link expirou, foi revogado ou já foi usado. Peça um novo.",
        "This link has expired, was revoked, or was already used. Ask for a new one.",
    )
    NO_SUCH_POST = _Definition(
        "mensagem_inexistente",
        "A mensagem não existe ou foi apagada.",
        "The message does not exist or was deleted.",
    )
    NO_SUCH_FILE = _Definition(
        "arquivo_inexistente",
        "O arquivo não existe, não chegou inteiro ou já foi enviado em outra mensagem. Envie-o de novo.",
        "The file does not exist, is incomplete, or belongs to another post. Send it again.",
    )
    NO_SUCH_WEBHOOK = _Definition(
        "gancho_inexistente",
        "O webhook não existe ou já foi revogado. Confira a lista de webhooks.",
        "The webhook does not exist or was already revoked. Check the list of webhooks.",
    )
    NO_SPACE = _Definition(
        "sem_espaco",
        (
            "Não há espaço para este arquivo{cota}. Busque de:mim tem:arquivo e apague o que não precisar, "
            "ou fale com quem administra o mural."
        ),
        (
            "There is no space left for this file{cota}. Search for from:me has:file and delete what you "
            "don't need, or ask the board's administrator."
        ),
    )
    OVERLOADED = _Definition(
        "sobrecarregado",
        "O mural está sobrecarregado. Tente de novo em instantes.",
        "The board is overloaded. Try again shortly.",
        retry_after=1.0,
    )
    NO_SERVERS = _Definition(
        "sem_servidores",
        "Nenhum servidor está pronto. Tente de novo em instantes.",
        "No server is ready. Try again shortly.",
        retry_after=1.0,
    )
    NO_LEADER = _Definition(
        "sem_lider",
        "A maioria dos servidores não responde. Tente de novo em instantes.",
        "Most of the servers are unreachable. Try again shortly.",
        retry_after=1.0,
    )
    DISK_FULL = _Definition(
        "disco_cheio",
        "Os discos dos servidores estão cheios. Avise quem administra o mural.",
        "The servers' disks are full. Tell the board's administrator.",
        retry_after=5.0,
    )
    TIMED_OUT = _Definition(
        "tempo_esgotado",
        "O resultado não chegou a tempo. Repita o pedido com o mesmo id.",
        "The request timed out, and its outcome is unknown. Retry it with the same id.",
        definite=False,
        retry_after=1.0,
    )
    UNSPECIFIED = _Definition(
        "recusado",
        "O pedido foi recusado.",
        "The request was refused.",
        definite=False,
    )
    """The error code that a client uses in place of one it does not recognize, e.g. from a newer server."""


class Reason(Enum):
    """The reasons for refusing a field or a body. Each value is (wire name, Portuguese, English).

    In the messages, ``{campo}`` is the field's name on the wire, ``{coisa}`` is its `Subject`,
    ``{cabem}`` says how much of it fits, and ``{onde}`` locates the invalid character.
    """

    MISSING = ("ausente", "Falta o campo {campo}.", "The field {campo} is missing.")
    EMPTY = ("vazio", "{coisa} está em branco.", "{coisa} is empty.")
    TOO_LONG = (
        "longo",
        "{coisa} tem caracteres demais{cabem}. Use menos.",
        "{coisa} is too long{cabem}. Shorten it.",
    )
    WRONG_TYPE = ("tipo", "O campo {campo} tem o tipo errado.", "The field {campo} has the wrong type.")
    NOT_UNICODE = ("unicode", "{coisa} não é Unicode válido{onde}.", "{coisa} is not valid Unicode{onde}.")
    CONTROL_CHARACTER = (
        "controle",
        "{coisa} tem um caractere invisível que não é permitido{onde}. Apague-o.",
        "{coisa} has an invisible character that is not allowed{onde}. Delete it.",
    )
    OUT_OF_RANGE = (
        "intervalo",
        "O valor do campo {campo} está fora do intervalo permitido.",
        "The value of the field {campo} is out of range.",
    )
    UNKNOWN_VALUE = (
        "valor",
        "O mural não conhece o valor do campo {campo}.",
        "The field {campo} has an unknown value.",
    )
    NOT_A_FLAG = (
        "booleano",
        "O campo {campo} não é sim nem não. Envie true ou false.",
        "The field {campo} is neither yes nor no. Send true or false.",
    )
    NOT_DECODABLE = (
        "codificacao",
        "O pedido não é MessagePack nem um objeto JSON.",
        "The request is neither MessagePack nor a JSON object.",
    )
    NOT_A_MAP = ("mapa", "O pedido não é um mapa.", "The request is not a map.")
    TOO_DEEP = (
        "aninhamento",
        f"O pedido tem mapas ou listas aninhados demais. O limite para clientes é {NESTING_MAX}.",
        f"The request nests maps or lists too deeply. The limit for clients is {NESTING_MAX}.",
    )
    TOO_MANY_ITEMS = (
        "itens",
        f"O pedido tem valores demais. O limite para clientes é {ITEMS_MAX}.",
        f"The request has too many values. The limit for clients is {ITEMS_MAX}.",
    )
    TOO_MANY_BYTES = (
        "bytes",
        f"O pedido é grande demais. O limite para clientes é {REQUEST_BYTES_MAX // MIB} MiB.",
        f"The request is too large. The limit for clients is {REQUEST_BYTES_MAX // MIB} MiB.",
    )
    FILE_TOO_LARGE = (
        "arquivo",
        "O arquivo é maior do que este mural permite. Envie um menor, ou fale com quem administra o mural.",
        "The file is larger than this board allows. Send a smaller one, or ask the board's administrator.",
    )
    ARCHIVED = (
        "arquivado",
        "Este canal está arquivado e só pode ser lido. Peça a um dono que o desarquive.",
        "This channel is archived, so it is read-only. Ask an owner to unarchive it.",
    )
    NOT_A_SPACE = (
        "nao_e_espaco",
        "Não existe espaço com este nome. Confira o nome na lista de espaços.",
        "There is no space with this name. Check the name in the list of spaces.",
    )
    ROLE_OF_SPACE = (
        "papel_do_espaco",
        "Este canal usa a lista de membros do espaço{espaco}. Faça a mudança no espaço.",
        "This channel uses the roster of the space{espaco}. Make the change in the space.",
    )
    SPACE_IS_PRIVATE = (
        "espaco_privado",
        "Os canais do espaço{espaco} são sempre privados. Tire o canal do espaço primeiro.",
        "The channels of the space{espaco} are always private. Move the channel out first.",
    )
    SPACE_IN_USE = (
        "espaco_em_uso",
        "Este canal guarda os membros do espaço{espaco}. Apague ou tire os outros canais primeiro.",
        "This channel holds the roster of the space{espaco}. Delete or move the other channels first.",
    )
    IN_TRASH = (
        "na_lixeira",
        "Este espaço ou canal está na lixeira. Um dono ou administrador pode restaurá-lo ou apagá-lo.",
        "That space or channel is in the trash. An owner or administrator can restore or delete it.",
    )
    NOT_IN_TRASH = (
        "fora_da_lixeira",
        "Não há nada com este nome na lixeira. Confira o nome exato na lista da lixeira.",
        "Nothing with this name is in the trash. List the trash to find the exact name.",
    )
    SPACE_IN_TRASH = (
        "espaco_na_lixeira",
        "O espaço deste canal está na lixeira. Restaure o espaço primeiro.",
        "This channel's space is in the trash. Restore the space first.",
    )
    TRASHES_WHOLE_SPACE = (
        "lixeira_espaco_inteiro",
        "O primeiro canal de um espaço não vai sozinho para a lixeira. Mova o espaço inteiro.",
        "A space's first channel can't go to the trash alone. Move the whole space there.",
    )
    TRASHED_BY_ADMINISTRATOR = (
        "lixeira_administrador",
        "Um administrador moveu isto, ou um dos seus canais, para a lixeira. Fale com um administrador.",
        "An administrator moved this, or one of its channels, to the trash. Ask an administrator.",
    )
    BEING_DELETED = (
        "sendo_apagado",
        "Este espaço ou canal está sendo apagado definitivamente. Para reusar o nome, espere um pouco.",
        "This space or channel is being deleted permanently. To reuse its name, wait a moment.",
    )
    ARCHIVES_WHOLE_SPACE = (
        "espaco_inteiro",
        (
            "Este canal só é arquivado ou reaberto com todo o espaço{espaco}. Use os ajustes do espaço, ou o "
            "comando 'space'."
        ),
        (
            "This channel is archived or reopened only with the whole space{espaco}. Use the space's settings, "
            "or the 'space' command."
        ),
    )
    SPACE_ARCHIVED = (
        "espaco_arquivado",
        "O espaço{espaco} está arquivado. Um dono precisa desarquivá-lo primeiro.",
        "The space{espaco} is archived. An owner must unarchive it first.",
    )
    ONLY_PRIVATE_CHANNELS = (
        "so_privados",
        "Um espaço só tem canais privados. Torne o canal privado primeiro.",
        "A space has only private channels. Make the channel private first.",
    )
    TITLE_IN_USE = (
        "titulo_em_uso",
        "Outro canal já tem este título, ou um parecido. Mude o título de um deles.",
        "Another channel already has this title, or a similar one. Change the title of one of them.",
    )
    NAME_OF_REMOVED_USER = (
        "nome_de_removido",
        (
            "Este nome pertence a uma conta removida do mural. Se é a sua primeira vez, escolha outro nome: "
            "acrescente um sobrenome, por exemplo."
        ),
        (
            "This name is taken by an account that was removed from the board. If you are new here, choose "
            "another name: add a middle name, for example."
        ),
    )
    REMOVED_FROM_SPACE = (
        "removido_do_espaco",
        "Sua conta foi removida deste espaço e não volta por link. Peça a um moderador que a adicione.",
        "You were removed from this space, so you can't join by link. Ask a moderator to add you.",
    )
    LINK_NEEDS_ACCOUNT = (
        "link_sem_contas",
        "Este link não cria contas. Entre com a sua conta, ou peça um convite a um administrador.",
        "This link doesn't create accounts. Log in to yours, or ask an administrator for an invitation.",
    )
    TOO_MANY_SPACE_CHANNELS = (
        "canais_do_espaco",
        f"Um espaço tem no máximo {SPACE_CHANNELS_MAX} canais. Apague ou tire um deles.",
        f"A space has at most {SPACE_CHANNELS_MAX} channels. Delete one, or move it out.",
    )
    TOO_MANY_SPACE_LINKS = (
        "links_do_espaco",
        f"Um espaço tem no máximo {SPACE_LINKS_MAX} links. Revogue um deles.",
        f"A space has at most {SPACE_LINKS_MAX} links. Revoke one of them.",
    )
    ANNOUNCEMENTS = (
        "anuncios",
        "Só donos e moderadores publicam neste canal de anúncios. Você pode reagir às mensagens.",
        "Only owners and moderators can post in this announcement channel. You can react to its posts.",
    )
    NO_PUBLIC_CHANNELS = (
        "canais_publicos",
        "Neste mural, só administradores criam canais públicos ou mudam o tipo deles. Use um canal privado, ou peça a quem o administra.",
        "On this board, only administrators can create public channels or change their kind. Use a private channel, or ask an administrator.",
    )
    NO_ANNOUNCEMENT_CHANNELS = (
        "canais_de_anuncios",
        "Neste mural, só administradores criam canais públicos de anúncios. Use outro tipo de canal, ou peça a quem o administra.",
        "On this board, only administrators can create public announcement channels. Use another kind of channel, or ask an administrator.",
    )
    NOT_AN_EMOJI = (
        "emoji",
        "Uma reação é um único emoji. Escolha um.",
        "A reaction is a single emoji. Choose one.",
    )
    IMPORTING = (
        "importando",
        "O histórico deste canal está sendo importado. Publique quando a importação terminar.",
        "This channel's history is being imported. Post when the import has finished.",
    )
    ONLY_RECIPIENT_REACTS = (
        "so_o_receptor_reage",
        "Só quem recebeu uma mensagem privada pode reagir a ela.",
        "Only the recipient of a private message can react to it.",
    )
    ANONYMITY_OFF = (
        "sem_anonimas",
        "Este canal não aceita perguntas anônimas. Pergunte com seu nome, ou só à equipe.",
        "This channel does not take anonymous questions. Ask under your name, or ask only the staff.",
    )
    ANONYMITY_FOR_MEMBERS = (
        "anonimas_so_membros",
        "Equipe, administradores e bots não podem perguntar anonimamente. Publique com seu nome.",
        "Staff, administrators and bots cannot ask anonymously. Post under your name.",
    )
    NOT_THE_ASKER = (
        "nao_perguntou",
        "Só quem fez uma pergunta anônima pode responder a ela anonimamente. Responda com seu nome.",
        "Only the asker of an anonymous question can reply to it anonymously. Reply under your name.",
    )
    WOULD_REVEAL_ASKER = (
        "revelaria_autor",
        (
            "Sua pergunta é anônima, e esta resposta mostraria seu nome. "
            "Abra ou recarregue a página do mural e responda por lá."
        ),
        (
            "You asked anonymously, and this reply would show your name. "
            "Open or reload the board's page, and reply there."
        ),
    )
    NOT_ANONYMOUS = (
        "nao_anonima",
        "Não há mensagem anônima com este número. Confira o número.",
        "There is no anonymous post with this number. Check the number.",
    )
    PSEUDONYM_TAKEN = (
        "pseudonimo_em_uso",
        (
            "Este mural não pode ter perguntas anônimas, pois o nome (anonymous) já está em uso. "
            "Peça aos membros que perguntem só à equipe."
        ),
        (
            "This board cannot have anonymous questions, because the name (anonymous) is taken. "
            "Tell members to ask only the staff instead."
        ),
    )
    NOT_A_REPLY = (
        "nao_e_resposta",
        "Esta mensagem é a própria pergunta. Escolha uma das respostas.",
        "This post is the question itself. Choose one of its replies.",
    )
    OWN_POST = (
        "propria_mensagem",
        "Você não pode denunciar sua própria mensagem. Apague-a, se quiser.",
        "You cannot report your own post. Delete it instead.",
    )
    NO_REVIEWER = (
        "sem_revisor",
        "Este mural não tem outro administrador para analisar a denúncia. Fale com alguém de sua confiança.",
        "This board has no other administrator to review the report. Talk to somebody you trust.",
    )
    TOO_MANY_REPORTS = (
        "denuncias_demais",
        "Você atingiu o limite de denúncias abertas. Espere a análise delas, ou fale com um administrador.",
        "You have reached the limit of open reports. Wait for their review, or tell an administrator.",
    )
    REPORTS_FULL = (
        "denuncias_lotadas",
        "O mural atingiu o limite de denúncias abertas. Avise quem o administra.",
        "The board has reached its limit of open reports. Tell its administrator.",
    )
    NO_SUCH_REPORT = (
        "denuncia_inexistente",
        "Esta denúncia já foi fechada, ou não cabe a você. Consulte a lista de novo.",
        "This report is already closed, or is not yours to review. Check the list again.",
    )
    HAS_EVIDENCE = (
        "tem_provas",
        (
            "Uma denúncia aberta ou guardada envolve esta pessoa. "
            "Espere a análise ou o fim do prazo, ou use --discard-evidence."
        ),
        (
            "An open or kept report involves this person. "
            "Wait for its review or the end of its period, or add --discard-evidence."
        ),
    )
    TEACHERS_DISMISS = (
        "so_docentes_descartam",
        "Neste mural, só docentes encerram uma denúncia sem apagar a mensagem. Deixe-a para um docente.",
        "On this board, only teachers dismiss a report. Leave it open for a teacher.",
    )
    OTHER_DATE = (
        "outra_data",
        "O mural tem outra data. Se a sua está certa, acerte o relógio das máquinas e reinicie o mural todo.",
        "The board has another date. If yours is right, set the machines' clocks and restart the whole board.",
    )
    TOO_MANY_PINS = (
        "fixados",
        "Este canal já tem o máximo de mensagens fixadas. Desafixe uma antes.",
        "This channel already has the maximum number of pinned posts. Unpin one first.",
    )
    TOO_MANY_USERS = (
        "usuarios_demais",
        "O mural atingiu o limite de usuários. Avise quem o administra.",
        "The board has reached its limit of users. Tell its administrator.",
    )
    TOO_MANY_CHANNELS = (
        "canais_demais",
        (
            "O mural atingiu o limite de canais. Arquive um canal, ou peça a quem o opera que o aumente "
            "com 'limits --board-channels'."
        ),
        (
            "The board has reached its limit of channels. Archive a channel, or ask its operator to raise"
            " it with 'limits --board-channels'."
        ),
    )
    TOO_MANY_GROUPS = (
        "grupos_demais",
        (
            "O mural atingiu o limite de conversas em grupo. Peça a quem o opera que o aumente com "
            "'limits --board-groups'."
        ),
        (
            "The board has reached its limit of group conversations. Ask its operator to raise it with "
            "'limits --board-groups'."
        ),
    )
    TOO_MANY_FILES = (
        "arquivos_demais",
        (
            "O mural atingiu o limite de arquivos enviados. Peça a quem o opera que o aumente com "
            "'limits --board-files'."
        ),
        (
            "The board has reached its limit of uploaded files. Ask its operator to raise it with "
            "'limits --board-files'."
        ),
    )
    TOO_MANY_SETTINGS = (
        "ajustes_demais",
        (
            "O mural atingiu o limite de reações, papéis e outros itens. Peça a quem o opera que o "
            "aumente com 'limits --board-items'."
        ),
        (
            "The board has reached its limit of reactions, roles and other items. Ask its operator to "
            "raise it with 'limits --board-items'."
        ),
    )
    TOO_MANY_MEMBERS = (
        "membros_demais",
        "Este canal atingiu o limite de 5.000 membros. Remova alguém, ou use um canal público.",
        "This channel has reached the limit of 5,000 members. Remove somebody, or use a public channel.",
    )
    TOO_MANY_CONVERSATIONS = (
        "conversas_demais",
        (
            "Você atingiu o limite de 10.000 conversas com posição de leitura ou nível de avisos. Remova "
            "um desses ajustes."
        ),
        (
            "You have reached the limit of 10,000 conversations with a read position or a notification "
            "level. Remove one of those settings."
        ),
    )
    TOO_MANY_NAMES = (
        "nomes_demais",
        "Esta lista atingiu o limite de 1.000 nomes. Remova um antes.",
        "This list has reached its limit of 1,000 names. Remove one first.",
    )
    TOO_MANY_LINKS = (
        "links_demais",
        "O mural atingiu o limite de 1.000 links válidos. Revogue um antes.",
        "The board has reached its limit of 1,000 valid links. Revoke one first.",
    )
    TOO_MANY_WEBHOOKS = (
        "ganchos_demais",
        "Este canal atingiu o limite de 100 webhooks. Revogue um antes.",
        "This channel has reached the limit of 100 webhooks. Revoke one first.",
    )
    TOO_MANY_REACTIONS = (
        "reacoes_demais",
        (
            "Esta mensagem atingiu o limite de reações. Escolha um emoji que ela já tem, ou retire uma "
            "reação sua."
        ),
        (
            "This post has reached its limit of reactions. Choose an emoji that it already has, or remove"
            " one of yours."
        ),
    )
    TOO_MANY_VOTERS = (
        "votantes_demais",
        "Esta enquete atingiu o limite de 5.000 votantes para nomes sem senha. Escolha uma senha para votar.",
        (
            "This poll has reached the limit of 5,000 voters for names without a password. Choose a "
            "password to vote."
        ),
    )
    CHANNEL_SHARE = (
        "cota_canais",
        (
            "A sua cota de canais, conversas em grupo e webhooks acabou. Peça a quem opera o mural que a "
            "aumente com 'limits --account-channels'."
        ),
        (
            "You have used up your share of channels, group conversations and webhooks. Ask the board's "
            "operator to raise it with 'limits --account-channels'."
        ),
    )
    ITEM_SHARE = (
        "cota_itens",
        (
            "A sua cota de reações, anexos e outros itens acabou. Peça a quem opera o mural que a aumente"
            " com 'limits --account-items'."
        ),
        (
            "You have used up your share of reactions, attachments and other items. Ask the board's "
            "operator to raise it with 'limits --account-items'."
        ),
    )
    USER_SHARE = (
        "cota_usuarios",
        (
            "A cota de novas contas acabou. Peça a quem opera o mural que a aumente com 'limits "
            "--invitation-accounts'."
        ),
        (
            "The share of new accounts is used up. Ask the board's operator to raise it with "
            "'limits --invitation-accounts'."
        ),
    )
    POLL_OPTIONS = (
        "opcoes",
        "Uma enquete tem de 2 a 12 opções, todas diferentes. Corrija as opções.",
        "A poll has 2 to 12 options, which must all differ. Correct the options.",
    )
    THREADED = (
        "em_topicos",
        "Mensagens de um canal em tópicos não podem ser marcadas como não lidas. Anote o número para voltar a ela.",
        "Posts in a threaded channel can't be marked as unread. Note the number to return to it.",
    )
    NO_READ_RECEIPTS = (
        "sem_vistos",
        (
            "Só se vê quem leu uma mensagem em um canal privado de anúncios, e só desde que os membros foram "
            "avisados disso. Peça uma reação a eles."
        ),
        (
            "You can see who has read a post only in a private announcement channel, and only since its members "
            "were told so. Ask them for a reaction instead."
        ),
    )
    NOT_A_POLL = (
        "sem_enquete",
        "Esta mensagem não é uma enquete, ou foi apagada. Confira o número dela.",
        "This post is not a poll, or was deleted. Check its number.",
    )
    NO_SUCH_OPTION = (
        "opcao",
        "A enquete não tem esta opção. Escolha uma das que ela lista.",
        "The poll has no such option. Choose one that it lists.",
    )
    SINGLE_CHOICE = (
        "uma_opcao",
        "Esta enquete aceita só uma resposta. Escolha uma opção.",
        "This poll accepts only one answer. Choose one option.",
    )
    POLL_NOT_EDITABLE = (
        "enquete",
        "Uma enquete não pode ser editada. Apague-a e crie outra.",
        "A poll cannot be edited. Delete it and create another one.",
    )
    GROUP_SIZE = (
        "membros",
        "Uma conversa em grupo tem de 3 a 50 pessoas, contando com você. Para duas, use mensagens privadas; para mais, um canal privado.",
        "A group conversation has 3 to 50 people, including you. For two, use private messages; for more, a private channel.",
    )
    ONE_KIND = (
        "tipo_de_canal",
        "Um canal não pode ser de anúncios e de tópicos ao mesmo tempo. Escolha um tipo.",
        "A channel cannot be both for announcements and threaded. Choose one kind.",
    )
    UNKNOWN_PUSH_SERVICE = (
        "servico_push",
        "O mural não conhece o serviço de push deste navegador. Quem o opera pode permiti-lo com --push-origins.",
        "The board does not know this browser's push service. Its operator can allow it with --push-origins.",
    )
    TOO_MANY_GUESSES = (
        "tentativas",
        "Houve tentativas erradas demais para o campo {campo}. Espere um minuto.",
        "There were too many wrong guesses for the field {campo}. Wait a minute.",
    )
    PUSH_OFF = (
        "push_desligado",
        "As notificações push estão desligadas neste mural. Quem o opera pode ligá-las, iniciando-o sem --no-push.",
        "Push notifications are switched off on this board. Its operator can switch them on by starting it without --no-push.",
    )
    MAIL_OFF = (
        "correio_desligado",
        "Este mural não está enviando e-mails. Fale com um administrador.",
        "This board is not sending e-mail. Ask an administrator.",
    )
    NO_MAIL_SERVER = (
        "sem_smtp",
        "O líder não tem servidor de e-mail. Reinicie todos os servidores com --smtp e --mail-from.",
        "The leader has no mail server. Restart every server with --smtp and --mail-from.",
    )
    MAIL_NEEDS_PAGE = (
        "correio_sem_pagina",
        "Os links dos e-mails precisam do endereço da página. Defina-o com --address ou o comando 'page'.",
        "Links in mails need the URL of the web UI. Set it with --address or the command 'page'.",
    )
    MAIL_ROUND_OPEN = (
        "rodada_aberta",
        "Uma rodada de resumos já começou. Espere que ela termine.",
        "A round of summaries has already begun. Wait until it ends.",
    )
    INVALID_EMAIL = (
        "email_invalido",
        "Este endereço de e-mail é inválido. Digite um só, sem acentos, como ana@example.org.",
        "This e-mail address is invalid. Type a single one, without accents, like ana@example.org.",
    )
    NO_EMAIL = (
        "sem_email",
        "Sua conta não tem endereço de e-mail. Adicione um primeiro.",
        "Your account has no e-mail address. Add one first.",
    )
    NO_RESET_BY_MAIL = (
        "sem_redefinicao",
        "A senha desta conta não pode ser redefinida por e-mail. Se a esquecer, fale com um administrador.",
        "This account's password cannot be reset by mail. If you forget it, ask an administrator.",
    )
    WRONG_CODE = (
        "codigo_incorreto",
        "O código está incorreto. Confira o e-mail mais recente.",
        "The code is wrong. Check the latest mail.",
    )
    EXPIRED_CODE = (
        "codigo_expirado",
        "O código expirou ou foi pedido em outro dispositivo. Peça um novo.",
        "The code has expired, or was requested on another device. Ask for a new one.",
    )
    TOO_MANY_CODES = (
        "codigos_demais",
        "Foram pedidos códigos demais nas últimas 24 horas. Tente de novo amanhã.",
        "Too many codes were requested in the last 24 hours. Try again tomorrow.",
    )
    LIST_TOO_LONG = (
        "lista_longa",
        "A lista é longa demais. O limite é de 5.000 pessoas e 768 KiB. Divida-a, ou tire algumas colunas.",
        "The list is too long. The limit is 5,000 people and 768 KiB. Split it, or remove some columns.",
    )
    SLOW_LIST = (
        "lista_demorada",
        "O mural está ocupado, e não leu a lista a tempo. Tente de novo, ou envie-a em duas partes.",
        "The board is busy, and did not read the list in time. Try again, or send it in two parts.",
    )
    SLOW_SEARCH = (
        "busca_demorada",
        "A busca demorou demais. Use menos palavras ou palavras mais raras, ou busque em um só canal.",
        "The search took too long. Use fewer or rarer words, or search in one channel.",
    )
    INVALID_TOKEN = (
        "ficha_invalida",
        (
            "O token está errado, expirou, foi revogado ou é de outro usuário. Entre de novo, "
            "ou obtenha um novo."
        ),
        "The token is wrong, has expired, was revoked, or is another user's. Log in again, or get a new one.",
    )
    SSO_OFF = (
        "sso_desligado",
        "Este mural não tem login único. Entre com a senha.",
        "This board has no single sign-on. Log in with your password.",
    )
    SSO_REQUIRED = (
        "sso_obrigatorio",
        (
            "Aqui é preciso usar o login único, na página do mural. "
            "Lá, o menu Perfil dá um token para o terminal."
        ),
        (
            "Single sign-on is required. "
            "Log in on the board's page, whose Profile menu has a token for the terminal."
        ),
    )
    SSO_OPEN_POLICY = (
        "sso_mural_aberto",
        "Um mural aberto aceita nomes sem o login único. Escolha a política de contas ou de convite.",
        "An open board admits names without single sign-on. Choose the policy accounts or invite.",
    )
    SSO_UNAVAILABLE = (
        "sso_indisponivel",
        "O mural não alcança o provedor de login. Tente mais tarde, ou avise quem opera o mural.",
        "The board cannot reach the login provider. Try again later, or tell the board's operator.",
    )
    SSO_CLIENT_REJECTED = (
        "sso_cliente_recusado",
        "O provedor de login recusou o id ou o segredo do mural. Avise quem opera o mural.",
        "The login provider rejected the board's client id or secret. Tell the board's operator.",
    )
    SSO_INVALID_TOKEN = (
        "sso_invalido",
        "A resposta do provedor de login é inválida. Tente de novo em um minuto, ou avise quem opera o mural.",
        "The login provider's answer is invalid. Try again in a minute, or tell the board's operator.",
    )
    SSO_ALGORITHM = (
        "sso_algoritmo",
        "O provedor de login não assina com RS256 nem ES256. Quem o opera precisa configurar uma chave.",
        "The login provider does not sign with RS256 or ES256. Its operator must give it a signing key.",
    )
    SSO_EXPIRED = (
        "sso_expirado",
        "Esta tentativa de login expirou, já foi usada ou começou em outro lugar. Entre de novo.",
        "This login attempt has expired, was already used, or began elsewhere. Log in again.",
    )
    SSO_BEFORE_LOGOUT = (
        "sso_anterior_a_saida",
        "Este login data de antes de você sair ou trocar a senha. Entre de novo; se falhar, espere 5 min.",
        "This login is dated before your logout or new password. Log in again; if that fails, wait 5 min.",
    )
    SSO_IDENTITY_TAKEN = (
        "sso_identidade_em_uso",
        "Esta identidade pertence a outra conta do mural. Use essa conta, ou fale com um admin.",
        "This identity belongs to another account here. Use that one, or ask an administrator.",
    )
    SSO_ACCOUNT_TAKEN = (
        "sso_conta_em_uso",
        "Esta conta já está vinculada a outra identidade. Peça um link de redefinição a um admin.",
        "This account is already linked to another identity. Ask an administrator for a reset link.",
    )
    SSO_NOT_ADMITTED = (
        "sso_nao_admitido",
        "Esta identidade não é admitida. Use outra conta do provedor, ou peça um link de redefinição.",
        "This identity is not admitted. Switch accounts at the provider, or ask for a reset link.",
    )
    SSO_STALE_SESSION = (
        "sso_sessao_antiga",
        "O provedor de login reutilizou uma sessão que pode ser de outra pessoa. Saia dele e tente de novo.",
        "The login provider reused a session that may be somebody else's. Log out there, and try again.",
    )
    SSO_NO_LOGIN_TIME = (
        "sso_sem_hora",
        (
            "O provedor de login não informa quando você entrou (auth_time é 0), o que é preciso para usar "
            "um computador compartilhado ou vincular a conta. Saia do provedor, e avise quem opera o mural."
        ),
        (
            "The login provider does not report when you logged in (auth_time is 0), which is needed to use "
            "a shared computer or to link an account. Log out at the provider, and tell the board's operator."
        ),
    )
    SSO_OWN_RESET = (
        "sso_redefinicao_propria",
        "Com login único, você não cria o seu próprio link de redefinição. Peça a quem opera o mural.",
        "With single sign-on, you cannot create your own reset link. Ask the board's operator.",
    )
    SSO_NOT_BLOCKED = (
        "sso_sem_bloqueio",
        "Só se libera uma identidade desvinculada, ou a de um usuário removido. Confira o nome.",
        "Only an unlinked identity, or a removed user's, can be released. Check the name.",
    )
    NOT_FOR_BOTS = (
        "robo",
        "Um bot não pode votar, criar bots, ter senha nem ser administrador. Use a conta de uma pessoa.",
        "A bot cannot vote, add bots, have a password or be an administrator. Use a person's account.",
    )
    UNREACHABLE = (
        "inalcancavel",
        "Não é possível entregar isto a quem você escolheu.",
        "This can't be delivered to a person you chose.",
    )
    CONTACT_RESTRICTED = (
        "contato_restrito",
        (
            "Este mural não permite mensagens privadas entre estas pessoas. "
            "Escreva na turma ou em uma conversa entre um docente e um só aluno."
        ),
        (
            "This board doesn't allow private messages between these people. "
            "Write in the class, or in a conversation between a teacher and one pupil."
        ),
    )
    NEEDS_TEACHER = (
        "falta_professor",
        (
            "Este canal é só para leitura até que um docente participe dele e o aprove. "
            "Peça a um docente ou administrador."
        ),
        (
            "This channel is read-only until a teacher is in it and has approved it. "
            "Ask a teacher or an administrator."
        ),
    )
    TEACHERS_ONLY = (
        "so_professores",
        "Neste mural, só docentes criam canais e espaços e decidem quem entra neles. Peça a um docente.",
        "On this board, only teachers create channels and spaces, and decide who joins them. Ask a teacher.",
    )
    CONTACT_OPEN_POLICY = (
        "contato_aberto",
        (
            "Não é possível restringir mensagens privadas em um mural aberto a quem não tem senha. "
            "Exija contas ou deixe todos escreverem para todos."
        ),
        (
            "Private messages can't be restricted on a board that is open to people without a password. "
            "Require accounts, or let everybody write to everybody."
        ),
    )
    NEEDS_NO_APPROVAL = (
        "dispensa_aprovacao",
        "Um canal público não precisa de aprovação. Escolha um espaço ou um canal privado.",
        "A public channel needs no approval. Choose a space or a private channel.",
    )
    BLOCKS_SELF = (
        "proprio_nome",
        "Você não pode bloquear a própria conta. Escolha outra pessoa.",
        "You can't block yourself. Choose somebody else.",
    )
    INVALID_QUIET_HOURS = (
        "sossego_invalido",
        "Informe dois horários diferentes e um fuso horário, como 22:00-07:00 America/Sao_Paulo.",
        "Give two different times and a time zone, such as 22:00-07:00 America/Sao_Paulo.",
    )
    BOT_OWNER_OUTSIDE = (
        "dono_do_robo",
        "O dono de um bot pode ler tudo o que ele lê. Adicione o dono a este canal privado primeiro.",
        "A bot's owner can read whatever it reads. Add the owner to this private channel first.",
    )
    NOT_A_URL = (
        "nao_e_url",
        "Isso não é o endereço de uma página. Digite-o sem espaços, começando com https://.",
        "That is not the address of a web page. Type it without spaces, beginning with https://.",
    )
    BOTS_RESERVED = (
        "robos_reservados",
        "Neste mural, só administradores podem criar bots. Peça a um deles.",
        "Only administrators can add bots on this board. Ask one of them.",
    )
    BOT_EXISTS = (
        "robo_existente",
        "Você já tem um bot com este nome. Para obter um novo token, revogue-o e crie-o de novo.",
        "You already have a bot with this name. For a new token, revoke it, and add it again.",
    )
    TOO_MANY_BOTS = (
        "robos_demais",
        f"Você já criou {BOTS_PER_OWNER_MAX} bots. Revogue um deles e use o nome dele de novo.",
        f"You have already added {BOTS_PER_OWNER_MAX} bots. Revoke one of them, and use its name again.",
    )
    RATE_LIMITED = (
        "ritmo",
        "Você está enviando pedidos demais. Espere um pouco, e pare ou desacelere os seus scripts e bots.",
        "You are sending too many requests. Wait a moment, and stop or slow down your scripts and bots.",
    )
    NO_SUCH_BOT = (
        "robo_inexistente",
        "Não existe um bot com este nome. Confira a lista de bots.",
        "There is no bot with this name. Check the list of bots.",
    )
    UPGRADE_PENDING = (
        "atualizacao_pendente",
        "Isto só funciona depois que a atualização do mural terminar. Avise quem o administra.",
        "This works only once the board's upgrade is finished. Tell the board's administrator.",
    )
    COMMAND_CUT = (
        "comando_cortado",
        "Este pedido foi descartado quando o mural se recuperou de uma falha. Fale com quem o opera antes de repeti-lo.",
        "This request was dropped when the board recovered from a failure. Ask its operator before you repeat it.",
    )
    COMMAND_REFUSED = (
        "comando_desligado",
        "Quem opera o mural desligou esta ação até que um defeito seja corrigido. Tente de novo depois.",
        "The board's operator has switched this action off until a bug is fixed. Try again later.",
    )
    PROXY_NOT_FOUND = (
        "pagina_de_erro_do_proxy",
        "Um proxy respondeu com sua própria página 404. Confira os nomes, ou avise quem opera o mural.",
        "A proxy answered with its own 404 page. Check the names, or tell the board's operator.",
    )
    PROXY_BLOCKED = (
        "bloqueio_do_proxy",
        "Um firewall ou proxy bloqueou isto. Mude o conteúdo, ou avise quem opera o mural.",
        "A firewall or proxy has blocked this. Change its content, or tell the board's operator.",
    )
    """Like `PROXY_LIMIT`, it comes from the client's HTTP transport, and never from a server."""
    PROXY_LIMIT = (
        "limite_do_proxy",
        "Isto é grande demais para o proxy reverso do mural. Peça a quem o opera que aumente o limite.",
        "This is too large for the board's reverse proxy. Ask the board's operator to raise the limit.",
    )
    NO_REFERENCE = (
        "sem_referencia",
        "Os servidores esperam pelo serviço de referência (bulletin-reference).",
        "The servers are waiting for the reference service (bulletin-reference).",
    )
    TOO_FEW_SERVERS = (
        "poucos_servidores",
        "O novo mural espera por mais servidores: por padrão são três, todos com o mesmo --expect.",
        "The new board is waiting for more servers: three by default, all with the same --expect.",
    )
    ETCD_FULL = (
        "etcd_cheio",
        "O etcd do mural está cheio, e só leituras locais funcionam. Avise quem opera o mural.",
        "The board's etcd is full, so only local reads work. Tell the board's operator.",
    )
    ETCD_UNAVAILABLE = (
        "etcd_indisponivel",
        "Os servidores não conseguem eleger um líder no etcd. Se continuar, avise quem opera o mural.",
        "The servers cannot elect a leader in etcd. If this persists, tell the board's operator.",
    )
    EMPTY_SERVERS = (
        "servidores_vazios",
        (
            "Os servidores estão vazios, mas a referência pertence a um mural que já existe. Inicie os "
            "servidores dele, com os seus dados. Para descartá-lo, encerre todos os serviços e apague os "
            "diretórios bulletin-servers e bulletin-reference-data."
        ),
        (
            "The servers are empty, but the reference belongs to an existing board. Start that board's "
            "servers, with their data. To discard it instead, stop all roles, and delete the directories "
            "bulletin-servers and bulletin-reference-data."
        ),
    )
    FRAMES = (
        "quadros",
        "O pedido deve ter exatamente um quadro de corpo.",
        "The request must have exactly one body frame.",
    )

    @property
    def word(self) -> str:
        """The reason's stable name on the wire."""
        return self.value[0]


class Subject(Enum):
    """The user-facing name of a refused value. Each value is (wire name, Portuguese, English)."""

    ID = ("id", "O id", "The id")
    TEXT = ("texto", "O texto", "The text")
    NAME = ("nome", "O nome", "The name")
    USER = ("usuario", "O nome do usuário", "The user's name")
    RECEIVER = ("destinatario", "O nome do destinatário", "The recipient's name")
    CHANNEL = ("canal", "O nome do canal", "The channel's name")
    FILE = ("arquivo", "O nome do arquivo", "The file's name")
    DESCRIPTION = ("descricao", "A descrição do arquivo", "The file's description")
    DEVICE = ("aparelho", "O nome do aparelho", "The device's name")
    PASSWORD = ("senha", "A senha", "The password")
    INVITE = ("convite", "O código de convite", "The invitation code")
    TOPIC = ("topico", "O assunto", "The topic")
    TITLE = ("titulo", "O título", "The title")
    DISPLAY_NAME = ("apelido", "O nome de exibição", "The display name")
    BOARD = ("mural", "O nome do mural", "The board's name")
    QUESTION = ("pergunta", "A pergunta", "The question")
    OPTION = ("opcao", "Uma opção", "An option")
    PAGE = ("pagina", "O endereço da página", "The page's address")

    @property
    def word(self) -> str:
        """The subject's stable name on the wire."""
        return self.value[0]


_SUBJECT_BY_FIELD: Final[dict[str | None, Subject]] = {
    "id": Subject.ID,
    **dict.fromkeys(("message", "content", "texto", "text"), Subject.TEXT),
    **dict.fromkeys(("name", "nome", "qual", "which"), Subject.NAME),
    **dict.fromkeys(("user", "src", "from", "com", "with"), Subject.USER),
    **dict.fromkeys(("receptor", "dst", "to"), Subject.RECEIVER),
    **dict.fromkeys(("canal", "channel"), Subject.CHANNEL),
    **dict.fromkeys(("aparelho", "device"), Subject.DEVICE),
    **dict.fromkeys(("senha", "password", "nova", "new_password"), Subject.PASSWORD),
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

    def where(self, *, english: bool) -> str:
        """Format the code point and position for an error message, since the character may be invisible."""
        position = (
            f"line {self.line}, column {self.column}"
            if english
            else f"linha {self.line}, coluna {self.column}"
        )
        return f" (U+{self.code:04X}, {position})"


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
    def word(self) -> str:
        """The stable name of the code on the wire, such as ``canal_inexistente``."""
        return self.code.value.code

    @property
    def retry_after(self) -> float | None:
        """The seconds after which a retry may succeed, or None if retrying is pointless."""
        return self.code.value.retry_after

    def sentence(self, language: str = PORTUGUESE) -> str:
        """Return the error message for users."""
        english = language == ENGLISH
        if self.reason is not None:
            template = self.reason.value[2 if english else 1]
        else:
            template = self.code.value.english if english else self.code.value.portuguese
        field = self.field or "?"
        subject = self.subject or _SUBJECT_BY_FIELD.get(self.field)
        _, portuguese_name, english_name = (
            subject.value if subject else ("", f"O campo {field}", f"The field {field}")
        )
        where = "" if self.character is None else self.character.where(english=english)
        fits = (
            f": only its first {self.fits:,} characters fit"
            if english
            else f": só cabem os primeiros {self.fits:,}".replace(",", ".")
        )
        message = template.format(
            campo=field,
            coisa=english_name if english else portuguese_name,
            cabem=fits if self.fits > 1 else "",
            onde=where,
            cota=_describe_quota(*self.quota, self.quota_in_trash, english=english) if self.quota else "",
            espaco=f" {_printable(self.space)}" if self.space else "",
        )
        if self.similar is None:
            return message
        name = _printable(self.similar)
        return f"{message} Did you mean {name}?" if english else f"{message} Você quis dizer {name}?"

    def as_value(self) -> Self:
        """Strip the traceback and the exception context from this refusal, and return it.

        They reference stack frames, which reference the client's data. In a stored refusal, that data would
        stay alive until the next garbage collection.
        """
        self.__context__ = None
        return self.with_traceback(None)

    def __str__(self) -> str:
        return f"{self.word}: {self.sentence(ENGLISH)}"


def _describe_quota(used: int, limit: int, in_trash: int, *, english: bool) -> str:
    def mib(size: int) -> str:
        return f"{round(size / 2**20, 1):.10g}".replace(".", "." if english else ",")

    if english:
        usage = f": {mib(used)} of {mib(limit)} MiB are in use"
        trash = f". The trash holds {mib(in_trash)} MiB of them, until it is emptied"
    else:
        usage = f": {mib(used)} de {mib(limit)} MiB estão em uso"
        trash = f". A lixeira ocupa {mib(in_trash)} MiB deles, até ser esvaziada"
    return usage + trash if in_trash else usage


def _printable(name: str) -> str:
    return name if name.isprintable() else ascii(name)


CODE_BY_WIRE_NAME: Final[dict[str, Code]] = {code.value.code: code for code in Code}
REASON_BY_WIRE_NAME: Final[dict[str, Reason]] = {reason.word: reason for reason in Reason}
SUBJECT_BY_WIRE_NAME: Final[dict[str, Subject]] = {subject.word: subject for subject in Subject}
