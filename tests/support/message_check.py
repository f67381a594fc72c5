"""Fails any test in which a message for users shows None, or a placeholder instead of its value."""

import re

from bulletin.i18n import Language

PLACEHOLDER = re.compile(r"(?<!\{)\{([a-z_]+)(?::\w+)?\}")


def check_messages() -> None:
    translate, count = Language.translate, Language.count

    def checked_translate(language, template, /, **values):
        missing = missing_values(template, values)
        # A text without a translation may be a user's, whose braces are no placeholders.
        is_complete = not missing or translate(Language("pt"), template) == template
        assert is_complete, f"no value for {missing} in {template!r}"
        return translate(language, template, **values)

    def checked_count(language, one, many, number, /, **values):
        missing = missing_values(one + many, {"number": number, **values})
        assert not missing, f"no value for {missing} in {many!r}"
        return count(language, one, many, number, **values)

    Language.translate, Language.count = checked_translate, checked_count


def missing_values(template, values):
    return [name for name in PLACEHOLDER.findall(template) if values.get(name) is None]
