"""The words that the readers of lists know, with one module for each language.

To add a language, fill in a `Vocabulary` in a new module, and add that to `LANGUAGES`.
All languages apply at once, so give a word that means something else in another the more cautious meaning.
An unknown word only costs the user a question, whereas a wrong one may admit or remove somebody.
"""

from collections.abc import Callable
from typing import Final

from bulletin.core.class_lists.languages.english import ENGLISH
from bulletin.core.class_lists.languages.portuguese import PORTUGUESE
from bulletin.core.class_lists.languages.spanish import SPANISH
from bulletin.core.class_lists.languages.vocabulary import Vocabulary

LANGUAGES: Final = ENGLISH, PORTUGUESE, SPANISH


def any_language(part: Callable[[Vocabulary], str]) -> str:
    """Return a pattern for one part of every vocabulary. If all lack that part, it matches nothing."""
    return f"(?:{'|'.join(filter(None, map(part, LANGUAGES))) or '(?!)'})"
