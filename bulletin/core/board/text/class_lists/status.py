"""The words with which schools' systems say whether somebody is still enrolled.

The patterns match a cell's `keyword`. The Portuguese ones cover SIGAA's statuses of students and of
enrolments, and SUAP's of the course and of the class ("diário").
"""

import re
from collections import Counter
from collections.abc import Mapping
from enum import IntEnum
from typing import Final

from bulletin.core.board.text.class_lists.headings import Column


class Status(IntEnum):
    """The meaning of a row's status. Of a row's several columns, the highest counts."""

    ACTIVE = 0
    PENDING = 1
    """Neither in the class nor out of it, as on a waiting list."""
    UNKNOWN = 2
    LEFT = 3
    """Has left a class, or has left for a while."""
    LEFT_SCHOOL = 4


Vocabulary = Mapping[Status, str]
"""A regular expression for the keywords of each status. The first that matches counts."""

_GENDER: Final = "(o|a|oa)"
_ACTIVE: Final = (
    "active|enabled|enrolled|registered|current|add|cursando|emcurso|regular|(em)?provafinal|dependencia"
    f"|(ativ|matriculad|inscrit|formand|graduand|vinculad){_GENDER}|ativo(formando|graduando|dependencia)"
    f"|(aprovad|reprovad){_GENDER}((por|com|cdep|pelo|reprovado).*)?|rep(por)?(falta|media|nota).*"
    "|(matricula)?vinculoinstitucional|(estagiario)?concludente|aguardando(colacaodegrau|enade|seminario)"
)
_PENDING: Final = (
    "pending|invited|waitlisted|emespera|pendente(decadastro)?|intercambio|emhomologacao"
    f"|(afastad|(nao)?cadastrad|naoconcluid|defendid){_GENDER}"
)
_LEFT_CLASS_OR_PAUSED: Final = (
    "deletedlastcompleted|inactive|completed|concluded|disabled|suspended|dropped|unenrolled|cumpriu"
    f"|(inativ|suspens|dispensad|indeferid){_GENDER}|trancad{_GENDER}(voluntariamente)?|trancamento"
    f"|transferid{_GENDER}intern(o|a|amente)|cancelamentoporduplicidade"
    "|aproveitamento(de)?estudos?|certificacao(de)?conhecimentos?"
)
_LEFT_CLASS_OR_SCHOOL: Final = (
    f"withdrawn|desistente|desistencia|abandono|cancelamento|(cancelad|transferid|excluid){_GENDER}"
)
_USUALLY_LEFT_SCHOOL: Final = f"del|deleted|tobedeleted|removed|evasao|(removid|concluid|evadid){_GENDER}"
_LEFT_SCHOOL: Final = (
    f"graduated|(formad|desligad|jubilad|egress|falecid){_GENDER}|transferid{_GENDER}extern(o|a|amente)"
    f"|cancelamento(compulsorio|pordesligamento)|cancelad{_GENDER}(compulsoria|voluntaria)mente"
)
_EVERYDAY_WORDS: Final = re.compile(
    "add|del|current|regular|enabled|disabled|completed|pending|pendente|invited|intercambio|cumpriu"
    f"|((nao)?(concluid|cadastrad)|dispensad|indeferid){_GENDER}"
)
"""These also describe homework, fees or kinds of courses, so they alone don't make a column a status."""


def _vocabulary(*left_school: str) -> Vocabulary:
    return {
        Status.ACTIVE: _ACTIVE,
        Status.PENDING: _PENDING,
        Status.LEFT_SCHOOL: "|".join(left_school),
        Status.LEFT: f"{_LEFT_CLASS_OR_PAUSED}|{_LEFT_CLASS_OR_SCHOOL}|{_USUALLY_LEFT_SCHOOL}",
    }


WORDS: Final = _vocabulary(_LEFT_SCHOOL, _USUALLY_LEFT_SCHOOL)
CLASS_WORDS: Final = _vocabulary(_LEFT_SCHOOL)
SCHOOL_WORDS: Final = _vocabulary(_LEFT_SCHOOL, _USUALLY_LEFT_SCHOOL, _LEFT_CLASS_OR_SCHOOL)

_YES: Final = "y|yes|s|sim|true|verdadeiro|1"
_NO: Final = "n|no|nao|false|falso|0"
FLAG_WORDS: Final[Mapping[Column | None, Vocabulary]] = {
    Column.IS_ACTIVE: {Status.ACTIVE: _YES, Status.LEFT: _NO},
    Column.IS_SUSPENDED: {Status.ACTIVE: _NO, Status.LEFT: _YES},
    Column.IS_DELETED: {Status.ACTIVE: _NO, Status.LEFT_SCHOOL: _YES},
}


def words_under(heading: str, *, lists_classes: bool) -> Vocabulary:
    """Return a status column's vocabulary. "Cancelado" ends a class or a degree, depending on the heading."""
    if re.search("curso|user", heading):
        return SCHOOL_WORDS
    is_of_class = re.search("turma|disciplina|componente|diario|periodo|class|course|enrol", heading)
    return CLASS_WORDS if is_of_class or lists_classes else WORDS


def meaning(word: str, vocabulary: Vocabulary = WORDS) -> Status:
    return next((status for status, words in vocabulary.items() if re.fullmatch(words, word)), Status.UNKNOWN)


def looks_like_status(heading: str, words: Counter[str], *, is_wary: bool) -> bool:
    """Return whether a column with an unknown heading seems to be a status, given its keywords.

    :param is_wary: whether any hint is enough.
    """
    known = [word for word in words if meaning(word) is not Status.UNKNOWN]
    if re.search("status|situac|^sit$", heading):
        return bool(words if is_wary else known)
    has_telling_word = not all(map(_EVERYDAY_WORDS.fullmatch, known))
    if is_wary:  # "Regular" beside "Concluído", or "Sim" beside "Não" under "Formado"
        return has_telling_word or (
            len(words) > 1 and (bool(known) or meaning(heading) is not Status.UNKNOWN)
        )
    is_mostly_known = 2 * len(known) >= len(words) or 2 * sum(words[word] for word in known) >= words.total()
    return has_telling_word and is_mostly_known
