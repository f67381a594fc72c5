"""Reads environment variables, and the language that the user has asked for."""

import re
from collections.abc import Iterable, Mapping

from bulletin.i18n import LANGUAGES, Language


def read_variable(environment: Mapping[str, str], name: str) -> str | None:
    """Return an environment variable without surrounding quotes, or None if it is unset or empty."""
    text = environment.get(name, "")
    if len(text) >= 2 and text[0] == text[-1] and text[0] in "\"'":
        text = text[1:-1]  # some programs that read env files keep the quotes
    return text or None


def requested_language(words: Iterable[str], environment: Mapping[str, str]) -> Language:
    """Find the user's language before the options are parsed, so that errors in them can be translated.

    :param words: the command line.
    """
    codes = re.findall("^--lang[=\n](.*)$", "\n".join(words), re.MULTILINE)
    code = codes[-1] if codes else read_variable(environment, "BULLETIN_LANG")
    return Language(code) if code in LANGUAGES else Language.from_environment(environment)
