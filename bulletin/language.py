"""English, which stands in the code, and Portuguese, by gettext.

::

    language.say(N_("You left {channel}."), channel=name)
    language.count("{number} post", "{number} posts", number)

``python -m tools.translations`` brings ``locale/pt_BR/LC_MESSAGES/bulletin.po`` and its compiled form up to date.  Sentences without a
translation fail the tests.  The board's refusals are in ``core/errors``, in both languages.  Logs are in English only.
"""

import gettext
from collections.abc import Mapping
from functools import cache
from pathlib import Path
from typing import Final

import attrs

from bulletin.core.errors import ENGLISH, N_, PORTUGUESE

__all__ = ["DOMAIN", "LOCALE", "N_", "Complaint", "Language"]

DOMAIN: Final = "bulletin"

LOCALE: Final = Path(__file__).parent / "locale"

_CATALOGUES: Final = {PORTUGUESE: "pt_BR"}

_VARIABLES: Final = ("LC_ALL", "LC_MESSAGES", "LANG")


@cache
def _catalogue(code: str) -> gettext.NullTranslations:
    if code not in _CATALOGUES:
        return gettext.NullTranslations()
    return gettext.translation(DOMAIN, LOCALE, [_CATALOGUES[code]])


@attrs.frozen
class Language:
    """A language: ``en`` or ``pt``."""

    code: str = attrs.field(default=ENGLISH, validator=attrs.validators.in_((ENGLISH, PORTUGUESE)))

    @classmethod
    def of(cls, environment: Mapping[str, str]) -> "Language":
        """The language of the environment, by the first variable that has a value."""
        for variable in _VARIABLES:
            if environment.get(variable):
                return cls(PORTUGUESE if environment[variable].lower().startswith("pt") else ENGLISH)
        return cls(ENGLISH)

    def say(self, sentence: str, **values: object) -> str:
        """Translate a sentence that `N_` marks, and fill in its values.  Without values, braces stay as they are."""
        return _filled(_catalogue(self.code).gettext(sentence), values)

    def count(self, one: str, many: str, number: int, **values: object) -> str:
        """Translate a sentence about a number of things.  Both forms must be literals, for the extractor."""
        return _filled(_catalogue(self.code).ngettext(one, many, number), {"number": number, **values})

    def tell(self, complaint: "Complaint") -> str:
        """Translate a complaint."""
        return self.say(complaint.sentence, **complaint.values)


class Complaint(ValueError):
    """Something that a person gave is wrong.  ``str`` has the sentence in English, and `Language.tell` in any language."""

    def __init__(self, sentence: str, **values: object) -> None:
        super().__init__(_filled(sentence, values))
        self.sentence = sentence
        self.values = values


def _filled(sentence: str, values: Mapping[str, object]) -> str:
    return sentence.format(**values) if values else sentence
