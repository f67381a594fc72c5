"""The catalogue of refusals: every ``erro`` reply of the board is one of these codes.

A *definite* refusal says that the operation did not and will not take effect.  An indefinite one says that
it may have, or may yet: the same ``id``, sent again, settles it.
"""

from enum import Enum
from typing import Final, Self

import attrs

from bulletin.core.limits import (
    ID_BYTES_MAX,
    ITEMS_MAX,
    KIB,
    MESSAGE_BYTES_MAX,
    MIB,
    NAME_BYTES_MAX,
    NESTING_MAX,
    REQUEST_BYTES_MAX,
)

ENGLISH: Final = "en"
PORTUGUESE: Final = "pt"


def N_(sentence: str) -> str:  # noqa: N802 - gettext's own name for it
    """Mark a sentence for translation by `bulletin.language`."""
    return sentence


@attrs.frozen
class _Case:
    """What stands behind a code.

    :param code: the stable, machine-readable name on the wire.
    :param portuguese: a sentence for a person; ``{campo}`` is the field at fault.
    :param english: the same in English.
    :param definite: whether the operation is known not to take effect.
    :param retry_after: seconds after which asking again may help, or None.
    """

    code: str
    portuguese: str
    english: str
    definite: bool = True
    retry_after: float | None = None


class Code(Enum):
    """The codes, each with its sentences.  A refusal that has a reason says that instead: see `Reason`."""

    MALFORMED = _Case(
        "formato_invalido",
        "Não foi possível ler o pedido.",
        "The request could not be read.",
    )
    TOO_LARGE = _Case(
        "grande_demais",
        "O pedido é grande demais.",
        "The request is too large.",
    )
    UNKNOWN_OPERATION = _Case(
        "operacao_desconhecida",
        "O mural não conhece essa operação.",
        "The board does not know this operation.",
    )
    INVALID_FIELD = _Case(
        "campo_invalido",
        "O campo {campo} é inválido.",
        "The field {campo} is invalid.",
    )
    INVALID_CLOCK = _Case(
        "relogio_invalido",
        "O relógio lógico do pedido está fora do intervalo permitido.",
        "The logical clock of the request is out of range.",
    )
    REPLICATED_FORBIDDEN = _Case(
        "replicado_proibido",
        "Só servidores podem enviar o campo replicado.",
        "Only servers may send the field replicado.",
    )
    RESERVED_NAME = _Case(
        "nome_reservado",
        "Este nome é reservado. Escolha outro.",
        "This name is reserved. Choose another one.",
    )
    NAME_IN_USE = _Case(
        "nome_em_uso",
        "Já existe um usuário, um canal ou um webhook com este nome. Escolha outro.",
        "A user, a channel or a webhook already has this name. Choose another one.",
    )
    SIMILAR_NAME = _Case(
        "nome_parecido",
        "Já existe um nome quase igual a este.",
        "An almost identical name already exists.",
    )
    NO_SUCH_CHANNEL = _Case(
        "canal_inexistente",
        "O canal não existe.",
        "There is no such channel.",
    )
    NO_SUCH_USER = _Case(
        "usuario_inexistente",
        "O usuário não existe.",
        "There is no such user.",
    )
    ID_REUSED = _Case(
        "id_reutilizado",
        "Este id já foi usado em outro pedido. Use um id novo.",
        "Another request already used this id. Use a new one.",
    )
    ID_EXPIRED = _Case(
        "id_expirado",
        "Este id é antigo demais: o mural não sabe mais se atendeu o pedido. Confira no histórico.",
        "This id is too old: the board no longer knows whether it carried out the request. Check the history.",
        definite=False,
    )
    FULL = _Case(
        "cheio",
        "O mural atingiu o limite de usuários, de canais ou de ajustes.",
        "The board has reached its limit of users, channels or settings.",
    )
    NOT_AUTHORIZED = _Case(
        "nao_autorizado",
        "Este nome tem senha, ou aqui é preciso ter uma. Entre com a senha.",
        "This name has a password, or one is needed here. Log in with the password.",
    )
    WRONG_PASSWORD = _Case(
        "senha_errada",
        "A senha está errada. Se você a esqueceu, peça uma nova a quem administra o mural.",
        "The password is wrong. If you have forgotten it, ask the board's administrator for a new one.",
    )
    TOO_MANY_TRIES = _Case(
        "muitas_tentativas",
        "Senhas erradas demais para este nome. Espere um minuto.",
        "Too many wrong passwords for this name. Wait a minute.",
        retry_after=60.0,
    )
    WRONG_INVITE = _Case(
        "convite_errado",
        "Contas novas precisam do código de convite deste mural. Peça-o a quem administra o mural.",
        "New accounts need this board's invitation code. Ask the board's administrator for it.",
    )
    FORBIDDEN = _Case(
        "sem_permissao",
        "Você não tem permissão para isso. Peça a um moderador ou a quem administra o mural.",
        "You are not allowed to do this. Ask a moderator or the board's administrator.",
    )
    NO_PASSWORD = _Case(
        "sem_senha",
        "Este usuário ainda não tem senha. Peça que ele escolha uma antes.",
        "This user has no password yet. Ask them to choose one first.",
    )
    MUTED = _Case(
        "silenciado",
        "Um moderador não deixa você escrever aqui por enquanto.",
        "A moderator does not let you write here for now.",
    )
    NO_SUCH_POST = _Case(
        "mensagem_inexistente",
        "A mensagem não existe ou foi apagada.",
        "The message does not exist or was deleted.",
    )
    NO_SUCH_FILE = _Case(
        "arquivo_inexistente",
        "O arquivo não existe, não chegou inteiro ou já foi enviado em outra mensagem. Envie-o de novo.",
        "The file does not exist, is incomplete, or belongs to another post. Send it again.",
    )
    NO_SUCH_WEBHOOK = _Case(
        "gancho_inexistente",
        "O webhook não existe ou já foi revogado. Confira a lista de webhooks.",
        "The webhook does not exist or was already revoked. Check the list of webhooks.",
    )
    NO_SPACE = _Case(
        "sem_espaco",
        "O espaço para arquivos acabou. Apague mensagens com arquivos, ou fale com quem administra o mural.",
        "There is no space left for files. Delete posts with files, or ask the board's administrator.",
    )
    OVERLOADED = _Case(
        "sobrecarregado",
        "O mural está sobrecarregado. Tente de novo em instantes.",
        "The board is overloaded. Try again shortly.",
        retry_after=1.0,
    )
    NO_SERVERS = _Case(
        "sem_servidores",
        "Nenhum servidor está pronto. Tente de novo em instantes.",
        "No server is ready. Try again shortly.",
        retry_after=1.0,
    )
    NO_LEADER = _Case(
        "sem_lider",
        "A maioria dos servidores não responde. Tente de novo em instantes.",
        "A majority of the servers does not answer. Try again shortly.",
        retry_after=1.0,
    )
    DISK_FULL = _Case(
        "disco_cheio",
        "Os discos dos servidores estão cheios. Avise quem administra o mural.",
        "The disks of the servers are full. Tell the board's operator.",
        retry_after=5.0,
    )
    TIMED_OUT = _Case(
        "tempo_esgotado",
        "O resultado não chegou a tempo. Repita o pedido com o mesmo id.",
        "The outcome was not known in time. Send the request again with the same id.",
        definite=False,
        retry_after=1.0,
    )
    UNSPECIFIED = _Case(
        "recusado",
        "O pedido foi recusado.",
        "The request was refused.",
        definite=False,
    )
    """What our client makes of a code that it does not know: a newer board's."""


class Reason(Enum):
    """Why a field or a body is refused: (wire word, Portuguese, English).

    ``{campo}`` is the field's name, for programmers.  ``{coisa}`` is what a person calls it, with an article, ``{limite}`` how
    long it may be, and ``{onde}`` which character is wrong.
    """

    MISSING = ("ausente", "Falta o campo {campo}.", "The field {campo} is missing.")
    EMPTY = ("vazio", "{coisa} está vazio.", "{coisa} is empty.")
    TOO_LONG = ("longo", "{coisa} passa de {limite}.", "{coisa} is longer than {limite}.")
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
        "The board does not know the value of the field {campo}.",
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
    FRAMES = (
        "quadros",
        "O pedido deve ter exatamente um quadro de corpo.",
        "The request must have exactly one body frame.",
    )

    @property
    def word(self) -> str:
        """The stable word for the wire."""
        return self.value[0]


_NAME: Final = f"{NAME_BYTES_MAX} bytes"
_TEXT: Final = ("O texto", "The text", f"{MESSAGE_BYTES_MAX // KIB} KiB")
_USER: Final = ("O nome do usuário", "The user's name", _NAME)
_RECEIVER: Final = ("O nome do destinatário", "The receiver's name", _NAME)
_CHANNEL: Final = ("O nome do canal", "The channel's name", _NAME)

_THINGS: Final[dict[str | None, tuple[str, str, str]]] = {
    "id": ("O id", "The id", f"{ID_BYTES_MAX} bytes"),
    **dict.fromkeys(("message", "content"), _TEXT),
    **dict.fromkeys(("user", "src", "from", "com", "with"), _USER),
    **dict.fromkeys(("receptor", "dst", "to"), _RECEIVER),
    **dict.fromkeys(("canal", "channel", "name"), _CHANNEL),
}
"""What people call what is in a field, in Portuguese and in English, and how long it may be."""


@attrs.frozen
class Character:
    """A character that a text can't have.

    :param code: its code point.
    :param line: from 1.
    :param column: from 1.
    """

    code: int
    line: int
    column: int

    def where(self, *, english: bool) -> str:
        """For a person, who may not see the character."""
        place = (
            f"line {self.line}, column {self.column}"
            if english
            else f"linha {self.line}, coluna {self.column}"
        )
        return f" (U+{self.code:04X}, {place})"


@attrs.define(auto_exc=False, unsafe_hash=True)
class Refusal(Exception):
    """The one exception that decoding, validation and the board raise: a code of the catalogue, with its particulars.

    It is a value too: compared by its fields, and returned where raising would only be caught again.

    :param code: the catalogue's code.
    :param field: the request's field at fault, by the name on the wire, or None.  Never a value that a client sent.
    :param reason: why, or None.
    :param definite: overrides the catalogue where the same code can be either.
    :param similar: the name that exists, and that the one in the field was probably meant to be; or None.
    :param character: which one is refused, if that is known; not on the wire.
    """

    code: Code
    field: str | None = None
    reason: Reason | None = None
    definite: bool = attrs.field(
        default=attrs.Factory(lambda self: self.code.value.definite, takes_self=True)
    )
    similar: str | None = None
    character: Character | None = attrs.field(default=None, eq=False)

    @property
    def word(self) -> str:
        """The stable code for the wire, such as ``canal_inexistente``."""
        return self.code.value.code

    @property
    def retry_after(self) -> float | None:
        """Seconds after which asking again may help, or None."""
        return self.code.value.retry_after

    def sentence(self, language: str = PORTUGUESE) -> str:
        english = language == ENGLISH
        if self.reason is not None:
            template = self.reason.value[2 if english else 1]
        else:
            template = self.code.value.english if english else self.code.value.portuguese
        field = self.field or "?"
        unnamed = (f"O campo {field}", f"The field {field}", "seu limite" if not english else "its limit")
        portuguese_name, english_name, limit = _THINGS.get(self.field, unnamed)
        thing = english_name if english else portuguese_name
        where = "" if self.character is None else self.character.where(english=english)
        said = template.format(campo=field, coisa=thing, limite=limit, onde=where)
        if self.similar is None:
            return said
        name = self.similar if self.similar.isprintable() else ascii(self.similar)
        return f"{said} Did you mean {name}?" if english else f"{said} Você quis dizer {name}?"

    def as_value(self) -> Self:
        """This refusal without the traceback and the context that raising it left.

        They hold frames, and frames hold what a client sent: kept in a value, they would live until the garbage
        collector comes by.
        """
        self.__context__ = None
        return self.with_traceback(None)

    def __str__(self) -> str:
        return f"{self.word}: {self.sentence(ENGLISH)}"


BY_WORD: Final[dict[str, Code]] = {code.value.code: code for code in Code}
REASON_BY_WORD: Final[dict[str, Reason]] = {reason.word: reason for reason in Reason}
