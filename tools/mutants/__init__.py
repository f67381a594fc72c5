"""Plants one small mistake at a time in a copy of the checkout, and reports whether a test notices.

mutmut makes the mutants of Python code, and Stryker those of the page. Their own runners don't know trial, or
which of our tests run a line, so ``__main__`` runs the tests.

A mutant gets only the tests that run its line or check its changed message, and no browsers or campaigns. After
writing Python tests, record them with ``python -m tools.branch_coverage --add TESTS``.

For a survivor, ask what kind of mistake it is, and test that kind wherever it occurs. Don't pin a message's words
to catch one. For a command, add a line to ``tests/cli/text_output``.
"""

import sys

import attrs

TRIAL = sys.executable, "-m", "twisted.trial", "--exitfirst", "--reporter=text"


@attrs.frozen
class Mutant:
    """One change to a file.

    :param path: the file, relative to the checkout.
    :param line: the line on which the change begins.
    :param source: the file's whole text with the change.
    :param commands: the test commands that run the changed code, in the order in which to try them.
    :param seconds: how long one of them may take without the change.
    """

    path: str
    line: int
    source: str
    commands: tuple[tuple[str, ...], ...]
    seconds: float
