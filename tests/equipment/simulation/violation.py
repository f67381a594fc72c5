"""The exception that reports a violated invariant."""

import re
from typing import Final, Self

_NAMED: Final = re.compile(r"([SL]\d+): (.*)", re.DOTALL)
UNNAMED: Final = "invariant"
"""The name of a violation caused by a failed ``assert`` whose message names no invariant."""
CRASHED: Final = "crash"
"""The name of a violation caused by an exception other than a failed ``assert`` in the code under test."""


class Violation(AssertionError):
    """A run violated an invariant.

    :param name: the invariant as listed in the documentation (S for safety, L for liveness), or
        :data:`UNNAMED` or :data:`CRASHED`.
    :param message: what was observed.
    """

    def __init__(self, name: str, message: str) -> None:
        super().__init__(f"{name}: {message}")
        self.name = name
        self.message = message

    @classmethod
    def from_assertion(cls, error: AssertionError) -> Self:
        """Convert a failed assertion, whose message may start with an invariant's name and a colon."""
        text = str(error) or "an assertion failed without a message"
        named = _NAMED.fullmatch(text)
        return cls(*named.groups()) if named else cls(UNNAMED, text)
