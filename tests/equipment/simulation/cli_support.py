"""Argument parsing and Ctrl-C handling shared by the simulation, torture and fuzzing commands."""

import argparse
import os
import signal
import sys
import tempfile
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Final, NoReturn

INTERRUPTED: Final = 130
"""The exit status after Ctrl-C, as in shells, or after standard output was closed."""


class Parser(argparse.ArgumentParser):
    """An argument parser that reports a usage error in one line and exits with status 2.

    :param program: the command name shown in help and messages.
    :param description: the help text, shown verbatim.
    """

    def __init__(self, program: str, description: str | None) -> None:
        super().__init__(
            prog=program,
            description=description,
            formatter_class=argparse.RawDescriptionHelpFormatter,
            allow_abbrev=False,
        )

    def error(self, message: str) -> NoReturn:
        self.exit(2, f"{self.prog}: {message}.\n")


def integer(least: int, most: int | None = None) -> Callable[[str], int]:
    """Return an argparse type that accepts an integer from ``least`` to ``most``."""
    bounds = f"of at least {least}" if most is None else f"from {least} to {most}"

    def parse(text: str) -> int:
        number = int(text) if text.isascii() and text.isdigit() and len(text) < 40 else least - 1
        if number < least or (most is not None and number > most):
            raise argparse.ArgumentTypeError(f"{text!r} is not a whole number {bounds}")
        return number

    return parse


def positive_number(most: float | None = None) -> Callable[[str], float]:
    """Return an argparse type that accepts a positive number up to ``most``."""
    bounds = "above 0" if most is None else f"above 0 and up to {most:g}"

    def parse(text: str) -> float:
        try:
            number = float(text)
        except ValueError:
            number = float("nan")
        if not 0 < number < float("inf") or (most is not None and number > most):
            raise argparse.ArgumentTypeError(f"{text!r} is not a number {bounds}")
        return number

    return parse


def seed_range(text: str) -> range:
    """Parse ``FIRST:AFTER``, such as ``0:20``, into a range.

    :raises argparse.ArgumentTypeError: the range is malformed or empty.
    """
    first, colon, after = text.partition(":")
    number = integer(0)
    try:
        seeds = range(number(first), number(after))
    except argparse.ArgumentTypeError:
        seeds = range(0)
    if not colon or not seeds:
        raise argparse.ArgumentTypeError(f"{text!r} is not a range such as 0:20")
    return seeds


def new_directory(text: str) -> Path:
    """Parse the path of a directory that must not exist yet.

    :raises argparse.ArgumentTypeError: the path already exists.
    """
    folder = Path(text)
    if folder.exists():
        raise argparse.ArgumentTypeError(f"{folder} already exists")
    return folder


def run_main(command: Callable[[], int]) -> int:
    """Run a command and return its exit status, or :data:`INTERRUPTED`.

    On Ctrl-C or SIGTERM, the command's ``finally`` blocks run, and "interrupted" is printed instead of a
    traceback.
    """
    # A shell starts background jobs with SIGINT ignored, so restore the handler.
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, signal.default_int_handler)
    try:
        status = command()
        sys.stdout.flush()
    except KeyboardInterrupt:
        print("interrupted", file=sys.stderr)
    except BrokenPipeError:
        # Discard buffered output, which the interpreter would try to flush at exit.
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
    else:
        return status
    return INTERRUPTED


@contextmanager
def sigint_blocked() -> Iterator[None]:
    """Block SIGINT while worker processes start.

    A worker that received it before :func:`init_worker` has run would print a traceback.
    """
    previous_mask = signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGINT})
    try:
        yield
    finally:
        signal.pthread_sigmask(signal.SIG_SETMASK, previous_mask)


def init_worker(folder: str) -> None:
    """Initialize a pool worker so that Ctrl-C ends it silently; the parent reports the interruption.

    :param folder: for the worker's temporary files. The parent removes it, since an interrupted worker
        cannot.
    """
    tempfile.tempdir = folder
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    signal.signal(signal.SIGTERM, signal.SIG_DFL)
    signal.pthread_sigmask(signal.SIG_UNBLOCK, {signal.SIGINT})
