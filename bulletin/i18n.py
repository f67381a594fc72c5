"""Translation of messages with gettext. The code has the English texts, and ``locale`` all other languages.

::

    language.translate(N_("You left {channel}."), channel=name)
    language.count("{number} post", "{number} posts", number)

``python -m tools.translations`` updates and compiles the catalogues. A message that a catalogue lacks stays
English. Logs are in English only.
"""

import gettext
import re
from collections.abc import Iterable, Mapping
from functools import cache
from pathlib import Path
from typing import Final

import attrs

from bulletin.core.errors import N_, Refusal
from bulletin.core.languages import ENGLISH, PORTUGUESE, primary_subtag
from bulletin.system import SYSTEM

__all__ = ["DOMAIN", "LANGUAGES", "LOCALE_DIRECTORY", "N_", "WEEKDAYS", "Language", "UserError"]

DOMAIN: Final = "bulletin"

LOCALE_DIRECTORY: Final = Path(__file__).parent / "locale"

_LOCALES: Final = {ENGLISH: ENGLISH} | {
    primary_subtag(path.parts[-3]): path.parts[-3]
    for path in sorted(LOCALE_DIRECTORY.glob(f"*/LC_MESSAGES/{DOMAIN}.mo"))
}
"""The directory of each language's catalogue, such as ``pt_BR`` for ``pt``. English needs none."""

LANGUAGES: Final = tuple(_LOCALES)

WEEKDAYS: Final = (
    N_("Monday"), N_("Tuesday"), N_("Wednesday"), N_("Thursday"), N_("Friday"), N_("Saturday"), N_("Sunday"),
)  # fmt: skip

_LOCALE_VARIABLES: Final = ("LC_ALL", "LC_MESSAGES", "LANG")

_PLURAL_SAMPLES: Final = (*range(200), 1_000_000)
"""Enough numbers to reach every plural form. The rules look at the last two digits, or for whole millions."""


@cache
def _catalogue(code: str) -> gettext.NullTranslations:
    if code == ENGLISH:
        return gettext.NullTranslations()
    return gettext.translation(DOMAIN, LOCALE_DIRECTORY, [_LOCALES[code]])


@attrs.frozen
class Language:
    """Translates messages into one of `LANGUAGES`."""

    code: str = attrs.field(default=ENGLISH, validator=attrs.validators.in_(LANGUAGES))

    @classmethod
    def choose(cls, preferences: Iterable[str]) -> Language:
        """Return the first of the preferred languages that has a catalogue, or else English.

        :param preferences: language tags or locales, such as ``pt-BR`` or ``es_MX.UTF-8``.
        """
        return cls(next((code for code in map(primary_subtag, preferences) if code in LANGUAGES), ENGLISH))

    @classmethod
    def from_environment(cls, environment: Mapping[str, str]) -> Language:
        """Choose from the list in ``LANGUAGE``, such as ``ca:es``, and then the locale, as gettext does.

        The locale is that of the first locale variable that is set, or else that of the system.
        Under the C locale, ``LANGUAGE`` is ignored, so that scripts get English.
        """
        locale = next(filter(None, map(environment.get, _LOCALE_VARIABLES)), None) or SYSTEM.user_locale()
        if primary_subtag(locale) in {"c", "posix"}:
            return cls()
        return cls.choose([*environment.get("LANGUAGE", "").split(":"), locale])

    @property
    def tag(self) -> str:
        """The language and its catalogue's region, as HTML names them: ``pt-BR``."""
        return _LOCALES[self.code].replace("_", "-")

    @property
    def of_keywords(self) -> Language:
        """The language for printed words that a command may later parse, such as the headings of a list.

        The parsers know only English and Portuguese, so any other language uses English here.
        """
        return self if self.code == PORTUGUESE else Language()

    def translate(self, template: str, **values: object) -> str:
        """Translate a template marked with `N_` and fill in its values. Without values, braces are left alone."""
        return _format(self.look_up(template), values)

    def look_up(self, template: str, context: str = "") -> str:
        """Translate a template without filling in its placeholders. ``context`` is gettext's ``msgctxt``."""
        catalogue = _catalogue(self.code)
        return catalogue.pgettext(context, template) if context else catalogue.gettext(template)

    def count(self, one: str, many: str, number: int, **values: object) -> str:
        """Translate a message with singular and plural forms. Both must be literals, so that Babel finds them."""
        return _format(_catalogue(self.code).ngettext(one, many, number), {"number": number, **values})

    @property
    def plural_rule(self) -> str:
        """The C expression that gives the index of the plural form for a number ``n``."""
        rule = re.search("plural=([^;]+)", _catalogue(self.code).info().get("plural-forms", ""))
        return rule[1] if rule else "n != 1"

    def plural_forms(self, one: str, many: str) -> list[str]:
        """Return the templates that `plural_rule` chooses from. The list is empty without a translation."""
        index_of, translate = gettext.c2py(self.plural_rule), _catalogue(self.code).ngettext
        forms = {index_of(number): translate(one, many, number) for number in _PLURAL_SAMPLES}
        is_translated = bool({*forms.values()} - {one, many})
        return [forms.get(index, many) for index in range(max(forms) + 1)] if is_translated else []

    def translate_refusal(self, refusal: Refusal) -> str:
        return refusal.translated(self.look_up)

    def translate_error(self, error: UserError) -> str:
        """Return the translated message of an error."""
        return self.translate(error.template, **error.values)


class UserError(ValueError):
    """An error in a user's input, with a translatable message.

    ``str()`` returns the message in English; `Language.translate_error` translates it.
    """

    def __init__(self, template: str, **values: object) -> None:
        super().__init__(_format(template, values))
        self.template = template
        self.values = values


def _format(template: str, values: Mapping[str, object]) -> str:
    return template.format(**values) if values else template
