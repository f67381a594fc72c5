"""Spanish words."""

from typing import Final

from bulletin.core.class_lists.languages.vocabulary import (
    Headings,
    Hints,
    Renaming,
    Roles,
    Statuses,
    Vocabulary,
)

SPANISH: Final = Vocabulary(
    Headings(name="nombres?(completo)?", surname="apellido.*", login="nombredeusuario"),
    Hints(),
    Statuses(),
    Roles(),
    Renaming(),
)
