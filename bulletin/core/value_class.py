"""The ``value`` decorator, for plain data classes of which every post creates dozens.

Treat these classes as frozen, as mypy does: never assign to their fields. At run time they are ordinary
classes with slots that compare and hash by their fields, because instantiating a frozen attrs class takes
three times as long.
"""

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from attrs import frozen as value
else:
    from operator import attrgetter

    from attrs import define, fields

    def _repr(self: object) -> str:
        parts = (f"{field.name}={getattr(self, field.name)!r}" for field in fields(type(self)) if field.repr)
        return f"{type(self).__qualname__}({', '.join(parts)})"

    def value(cls: type) -> type:
        """Turn ``cls`` into a hashable attrs class with slots."""
        repr_method = cls.__dict__.get("__repr__", _repr)
        # attrs would compile __eq__, __hash__ and __repr__ for each class, which doubles its import time.
        cls = define(cls, eq=False, repr=False)
        compared = [field for field in fields(cls) if field.eq]
        # Both keys begin with the class's name, so that a class without fields has one too.
        equality_key = attrgetter("__class__.__name__", *(field.name for field in compared))
        hash_key = attrgetter(
            "__class__.__name__", *(field.name for field in compared if field.hash is not False)
        )

        def equals(self: object, other: object) -> bool:
            if type(other) is not type(self):
                return NotImplemented
            return equality_key(self) == equality_key(other)

        cls.__eq__ = equals
        cls.__hash__ = lambda self: hash(hash_key(self))
        cls.__repr__ = repr_method
        return cls


__all__ = ["value"]
