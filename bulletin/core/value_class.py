"""The ``value`` decorator, for plain data classes of which every post creates dozens.

Treat these classes as frozen, as mypy does: never assign to their fields. At run time they are ordinary
classes with slots that compare and hash by their fields, because instantiating a frozen attrs class takes
three times as long.
"""

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from attrs import frozen as value
else:
    from attrs import define, fields

    def _repr(self: object) -> str:
        parts = (f"{field.name}={getattr(self, field.name)!r}" for field in fields(type(self)) if field.repr)
        return f"{type(self).__qualname__}({', '.join(parts)})"

    def value(cls: type) -> type:
        """Turn ``cls`` into a hashable attrs class with slots."""
        repr_method = cls.__dict__.get("__repr__", _repr)
        cls = define(cls, unsafe_hash=True, repr=False)
        # Letting attrs compile a __repr__ for each class would take a third of the class's import time.
        cls.__repr__ = repr_method
        return cls


__all__ = ["value"]
