"""Parses language tags. Only `bulletin.i18n` knows which languages have a catalogue."""

import re
from typing import Final

ENGLISH: Final = "en"
PORTUGUESE: Final = "pt"


def primary_subtag(tag: str) -> str:
    """Return the language of a tag or a locale: ``pt`` for ``pt-BR`` or ``PT_br.UTF-8``."""
    return re.split("[-_.@]", tag.strip().lower())[0]
