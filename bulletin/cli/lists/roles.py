"""The words that schools' systems have for roles."""

import re
from functools import lru_cache
from typing import Final

from bulletin.core.board.settings import MEMBER, MODERATOR, OWNER

OUTSIDER: Final = "none"
"""Stands for the roles of people who are not in the class."""

ROLE_OF_MOODLE_TYPE: Final = {"1": "student", "2": "editingteacher", "3": "noneditingteacher"}

_WORDS: Final = {
    OWNER: "owner|(editing)?teacher|instructor|lecturer|faculty|don[oa]|professora?|docente(externo)?",
    MODERATOR: (
        "moderator|(teaching|teacher)?assistant|ta|noneditingteacher|grader|aide"
        "|moderadora?|monitora?|docenciaassistida"
    ),
    MEMBER: "member|student|membro|alun(o|a|oa)|estudante|discente",
    OUTSIDER: (
        "observer|parent|guardian|relative|guest|none|designer|coursebuilder|proctor|administrator|manager"
        "|staff|responsavel|observadora?|visitante"
    ),
}


@lru_cache
def role_of(word: str) -> str | None:
    """Return the role that a keyword means, or None if it is unknown."""
    word = word.removesuffix("enrollment")  # Canvas also writes StudentEnrollment.
    return next((role for role, words in _WORDS.items() if re.fullmatch(words, word)), None)
