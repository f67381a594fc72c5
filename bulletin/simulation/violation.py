"""A broken promise, by its name."""

import re
from typing import Final, Self

_NAMED: Final = re.compile(r"([SL]\d+): (.*)", re.DOTALL)
UNNAMED: Final = "invariant"
"""The name for a failed assertion of the core itself."""
CRASHED: Final = "crash"
"""The name for any other exception in the code under test."""


class Violation(AssertionError):
    """A run broke a promise.

    :param name: which one, as ``docs/internals/testing.md`` lists them: S for safety, L for liveness; or :data:`UNNAMED`, or :data:`CRASHED`.
    :param sentence: what was seen.
    """

    def __init__(self, name: str, sentence: str) -> None:
        super().__init__(f"{name}: {sentence}")
        self.name = name
        self.sentence = sentence

    @classmethod
    def of(cls, error: AssertionError) -> Self:
        """Convert a failed assertion, whose message may begin with the promise's name and a colon."""
        said = str(error) or "an assertion without words"
        named = _NAMED.fullmatch(said)
        return cls(*named.groups()) if named else cls(UNNAMED, said)
