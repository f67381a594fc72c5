"""Runs a command's ``main`` in this process and captures its output."""

from collections.abc import Callable
from contextlib import redirect_stderr, redirect_stdout
from io import StringIO


def capture_main(main: Callable[[list[str]], int], *words: str) -> tuple[int, str, str]:
    """Call ``main`` and return its exit status, standard output and standard error."""
    output, errors = StringIO(), StringIO()
    with redirect_stdout(output), redirect_stderr(errors):
        try:
            status = main(list(words))
        except SystemExit as error:
            status = error.code
    return status, output.getvalue(), errors.getvalue()
