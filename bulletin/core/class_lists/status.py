"""The words with which schools' systems say whether somebody is still enrolled.

The patterns match a cell's `keyword`. The Portuguese ones cover SIGAA's statuses of students and of
enrolments (also abbreviated, as in TRANC), and SUAP's of the course and of the class ("diário").
"""

import re
from collections import Counter
from collections.abc import Mapping
from enum import Enum, IntEnum, auto
from typing import Final

from bulletin.core.class_lists.headings import Column


class Status(IntEnum):
    """The meaning of a row's status. Of a row's several columns, the highest counts."""

    ACTIVE = 0
    PENDING = 1
    """Neither in the class nor out of it, as on a waiting list."""
    UNKNOWN = 2
    LEFT = 3
    """Has left a class, or has left for a while."""
    LEFT_SCHOOL = 4


class Scope(Enum):
    """The scope of a status column. "Cancelado" ends a class or a degree, depending on this."""

    CLASS = auto()
    SCHOOL = auto()
    UNSTATED = auto()
    LOGIN = auto()
    """A flag, such as Moodle's ``suspended``."""


Vocabulary = Mapping[Status, str]
"""A regular expression for the keywords of each status. The first that matches counts."""

_GENDER: Final = "(o|a|oa)"
_GRADE: Final = (
    f"(aprovad|reprovad){_GENDER}((por|com|cdep|pelo|reprovado).*)?|rep(por)?(falta|media|nota).*"
    "|(em)?(provafinal|recuperacao)|aprn?|rep[mn]?f?|rec"
)
_ACTIVE: Final = (
    f"{_GRADE}|active|enabled|enrolled|registered|current|add|cursando|emcurso|regular|dependencia|matr"
    f"|(ativ|matriculad|inscrit|formand|graduand|vinculad){_GENDER}|ativo(formando|graduando|dependencia)"
    "|vinculoinstitucional|(estagiario)?concludente|aguardando(colacaodegrau|enade|seminario)"
)
_PENDING: Final = (
    "pending|invited|waitlisted|emespera|pendente(decadastro)?|intercambio|emhomologacao"
    f"|(afastad|(nao)?cadastrad|naoconcluid|defendid){_GENDER}"
)
_LEFT_CLASS_OR_PAUSED: Final = (
    "del|deletedlastcompleted|inactive|completed|concluded|disabled|suspended|dropped|unenrolled|cumpriu"
    f"|(inativ|suspens|dispensad|indeferid){_GENDER}|trancad{_GENDER}(voluntariamente)?|trancamento"
    f"|transferid{_GENDER}intern(o|a|amente)|cancelamentoporduplicidade"
    "|aproveitamento(de)?estudos?|certificacao(de)?conhecimentos?|tranc|canc|disp|cump|incorp"
)
_LEFT_CLASS_OR_SCHOOL: Final = (
    f"withdrawn|desistente|desistencia|abandono|cancelamento|(cancelad|transferid|excluid){_GENDER}"
)
_USUALLY_LEFT_SCHOOL: Final = f"deleted|tobedeleted|removed|evasao|(removid|concluid|evadid){_GENDER}"
_LEFT_SCHOOL: Final = (
    f"graduated|(formad|desligad|jubilad|egress|falecid){_GENDER}|transferid{_GENDER}extern(o|a|amente)"
    f"|cancelamento(compulsorio|pordesligamento)|cancelad{_GENDER}(compulsoria|voluntaria)mente"
)
_HINT_IN_HEADING: Final = re.compile("status|situac|^sit$")
_EVERYDAY_WORDS: Final = re.compile(
    "add|current|regular|enabled|disabled|completed|pending|pendente|invited|intercambio|cumpriu"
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


WORDS_BY_SCOPE: Final = {
    Scope.CLASS: _vocabulary(_LEFT_SCHOOL),
    Scope.UNSTATED: _vocabulary(_LEFT_SCHOOL, _USUALLY_LEFT_SCHOOL),
    Scope.SCHOOL: _vocabulary(_LEFT_SCHOOL, _USUALLY_LEFT_SCHOOL, _LEFT_CLASS_OR_SCHOOL),
}

_YES: Final = "y|yes|s|sim|true|verdadeiro|1"
_NO: Final = "n|no|nao|false|falso|0"
FLAG_WORDS: Final[Mapping[Column | None, Vocabulary]] = {
    Column.IS_ACTIVE: {Status.ACTIVE: _YES, Status.LEFT: _NO},
    Column.IS_SUSPENDED: {Status.ACTIVE: _NO, Status.LEFT: _YES},
    Column.IS_DELETED: {Status.ACTIVE: _NO, Status.LEFT_SCHOOL: _YES},
    Column.OPERATION: WORDS_BY_SCOPE[Scope.CLASS],
}


def scope_of(heading: str) -> Scope:
    """Return what a status column is about, by its heading's keyword. A "curso" is a whole degree."""
    if re.search("curso|user", heading):
        return Scope.SCHOOL
    is_of_class = re.search("turma|disciplina|componente|diario|periodo|class|course|enrol", heading)
    return Scope.CLASS if is_of_class else Scope.UNSTATED


def meaning(word: str, vocabulary: Vocabulary = WORDS_BY_SCOPE[Scope.UNSTATED]) -> Status:
    """Return the status that a keyword means. "Matrícula trancada" is the same as "trancada"."""
    found = (status for status, words in vocabulary.items() if re.fullmatch(f"(matricula)?({words})", word))
    return next(found, Status.UNKNOWN)


def is_ordinary(word: str) -> bool:
    """Return whether a status, such as "regular", is as likely to name a kind of course."""
    return bool(_EVERYDAY_WORDS.fullmatch(word)) and meaning(word) is Status.ACTIVE


def _known(words: Counter[str]) -> list[str]:
    return [word for word in words if meaning(word) is not Status.UNKNOWN]


def is_likely_status(heading: str, words: Counter[str]) -> bool:
    """Return whether a column with an unknown heading is probably a status, given its cells' keywords."""
    known = _known(words)
    if all(_EVERYDAY_WORDS.fullmatch(word) or re.fullmatch(_GRADE, word) for word in known):
        return False
    is_mostly_known = 2 * len(known) >= len(words) or 2 * sum(words[word] for word in known) >= words.total()
    return is_mostly_known or bool(_HINT_IN_HEADING.search(heading))


def may_be_status(heading: str, words: Counter[str]) -> bool:
    """Like `is_likely_status`, but any hint is enough."""
    known = _known(words)
    if _HINT_IN_HEADING.search(heading) or not all(map(_EVERYDAY_WORDS.fullmatch, known)):
        return True
    # "Regular" beside "Concluído", or "Sim" beside "Não" under "Formado"
    return len(words) > 1 and (bool(known) or meaning(heading) is not Status.UNKNOWN)
