"""A table for a setting with very many subjects of few values each, such as the reactions by post."""

from collections.abc import Iterator, MutableMapping
from typing import Any, Final

import msgpack

PACKED_VALUES_MAX: Final = 8
"""A subject with more values keeps its dictionary, so that a lookup never unpacks much."""


class PackedTable(MutableMapping[str, MutableMapping[str, Any]]):
    """Keeps each subject's values as MessagePack: about 60 bytes, where the smallest dictionary takes 184.

    A lookup may return a copy, so assign it back after a change. The values must be in their stored form.
    """

    def __init__(self) -> None:
        self._subjects: Final[dict[str, Any]] = {}
        self._pack: Final = msgpack.Packer().pack

    def get(self, subject: str, default: Any = None) -> Any:
        # Most lookups miss, for which the inherited method would raise and catch an exception.
        values = self._subjects.get(subject)
        if values is None:
            return default
        return msgpack.unpackb(values) if type(values) is bytes else values

    def __getitem__(self, subject: str) -> Any:
        values = self._subjects[subject]
        return msgpack.unpackb(values) if type(values) is bytes else values

    def __setitem__(self, subject: str, values: MutableMapping[str, Any]) -> None:
        self._subjects[subject] = self._pack(values) if len(values) <= PACKED_VALUES_MAX else values

    def __delitem__(self, subject: str) -> None:
        del self._subjects[subject]

    def __contains__(self, subject: object) -> bool:
        return subject in self._subjects

    def __iter__(self) -> Iterator[str]:
        return iter(self._subjects)

    def __len__(self) -> int:
        return len(self._subjects)
