"""Reads a delivery's fields. One that is missing, null or of another type counts as empty."""

from typing import Final

from bulletin.roles.web.slack.marks import clean

_TEXT_MAX: Final = 4096
"""A post shows only the beginning of a text, so the rest is not worth cleaning."""


class Fields:
    """A JSON value. Indexing it with a path such as ``repository.owner`` never fails."""

    def __init__(self, value: object) -> None:
        self.value = value

    def __getitem__(self, path: str) -> Fields:
        value = self.value
        for name in path.split("."):
            value = value.get(name) if isinstance(value, dict) else None
        return Fields(value)

    def __bool__(self) -> bool:
        return bool(self.value)

    def text(self, *paths: str) -> str:
        """Return the first of these fields that is a text or an integer, and is not empty."""
        values = (self[path].value for path in paths)
        texts = (clean(str(value)[:_TEXT_MAX]).strip() for value in values if type(value) in (str, int))
        return next(filter(None, texts), "")

    def count(self, path: str) -> int:
        value = self[path].value
        return max(0, value) if type(value) is int else 0

    def each(self, path: str) -> list[Fields]:
        value = self[path].value
        return [Fields(item) for item in value if isinstance(item, dict)] if isinstance(value, list) else []
