"""Awkward names for the people and channels of the script, which itself uses short ones."""

import re

AWKWARD_NAMES = {
    # People. A name that is cut at a blank is mostly somebody else's.
    "eva": "João",
    "ana": "João Luís",
    "bia": "João Luís Sá",
    "rui": "Caio",
    "spam": "Caio d'Ávila",
    "caio": "Caio d'Ávila 2",
    "davi": "Érico Weiß",
    "gil": "Gil Araújo",
    "antiga": "Antiga Aluna",
    "ajudante": "Robô do João",
    "alertas": "Alertas do CPD",
    # Channels and spaces. One is named like the key of a post in another.
    "velho": "Fórum",
    "forum": "Fórum 1",
    "avisos": "Fórum 1 2",
    "extinta": "Turma 7º",
    "turma": "Turma 7º B",
    "anexo": "Turma 7º B Anexo",
    "acervo": "Acervo Histórico",
}
"""The other names, such as ``root`` and ``geral``, stay as they are."""

_SHORT_NAME = re.compile(rf"\b({'|'.join(AWKWARD_NAMES)})\b(?!@)")


def with_awkward_names(value):
    """Replace the short names in a text, or in all texts of a list or dictionary. Mail addresses keep theirs."""
    if isinstance(value, str):
        return _SHORT_NAME.sub(lambda match: AWKWARD_NAMES[match[0]], value)
    if isinstance(value, list):
        return [*map(with_awkward_names, value)]
    if isinstance(value, dict):
        return {with_awkward_names(key): with_awkward_names(item) for key, item in value.items()}
    return value
