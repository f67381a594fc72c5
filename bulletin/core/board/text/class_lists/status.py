"""Reads the columns of a school's export that say whether somebody is still enrolled."""

import re
from collections.abc import Mapping, Sequence
from enum import IntEnum
from typing import Final

from bulletin.core.board.text.class_lists.table import keyword


class Status(IntEnum):
    """The meaning of a row's status. Of a row's several columns, the highest counts."""

    ACTIVE = 0
    UNKNOWN = 1
    LEFT = 2


Vocabulary = Mapping[Status, str]
"""A regular expression for the keywords of each status."""

_YES: Final = "y|yes|s|sim|true|1"
_NO: Final = "n|no|nao|false|0"
STATUS_WORDS: Final[Vocabulary] = {
    Status.ACTIVE: (
        "active|enabled|enrolled|registered|current|add|cursando|regular|(ativ|matriculad|inscrit)(o|a|oa)"
    ),
    Status.LEFT: (
        "del|deleted|deletedlastcompleted|tobedeleted|inactive|completed|concluded|disabled|suspended|dropped"
        "|withdrawn|unenrolled|removed|graduated|desistente"
        "|(inativ|cancelad|trancad|transferid|suspens|excluid|removid|concluid|formad|desligad|evadid)(o|a|oa)"
    ),
}
_VOCABULARY_BY_HEADING: Final[Mapping[str, Vocabulary]] = {
    "(row|user|student|enroll?ment)status|(workflow|enroll?ment)state": STATUS_WORDS,
    "(situacao|status)([dn][aeo]a?)?(matricula|alunoa?|estudante|turma|disciplina|curso)?": STATUS_WORDS,
    "available(ind)?|availability|enabled(user)?|active|ativo": {Status.ACTIVE: _YES, Status.LEFT: _NO},
    r"suspended|deleted|enrolstatus\d*": {Status.ACTIVE: _NO, Status.LEFT: _YES},  # Moodle
}


def find_status_columns(header: Sequence[str]) -> dict[int, Vocabulary]:
    """Return the vocabulary of each status column, by its position."""
    return {
        index: vocabulary
        for index, title in enumerate(map(keyword, header))
        for heading, vocabulary in _VOCABULARY_BY_HEADING.items()
        if re.fullmatch(heading, title)
    }


def status_of(cells: Sequence[str], columns: Mapping[int, Vocabulary]) -> tuple[Status, str]:
    """Return a row's status, and the cell that decides it. An empty cell means active."""
    filled = [(cells[index], words) for index, words in columns.items() if any(cells[index : index + 1])]
    return max(((_meaning(cell, words), cell) for cell, words in filled), default=(Status.ACTIVE, ""))


def _meaning(cell: str, vocabulary: Vocabulary) -> Status:
    word = keyword(cell)
    return next((status for status, words in vocabulary.items() if re.fullmatch(words, word)), Status.UNKNOWN)
