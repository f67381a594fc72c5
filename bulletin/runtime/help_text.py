"""Lays out ``--help`` text for the terminal's width, and prints it."""

import shutil
import sys
import textwrap
from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Final, NoReturn

from bulletin.core.errors import N_
from bulletin.i18n import Language
from bulletin.system import SYSTEM

if TYPE_CHECKING:  # it would load Twisted and ZeroMQ for ``bulletin --help``
    from bulletin.runtime.option_types import Option

WIDTH_MIN: Final = 50


def format_options(table: Sequence[Option], language: Language) -> list[str]:
    """Return the lines of the options section of ``--help``."""
    rows = _option_rows(table, language)
    rows.append(("--help", language.translate(N_("show this help"))))
    rows.append(("--version", language.translate(N_("show the version"))))
    return [language.translate(N_("Options:")), *format_columns(rows)]


def format_option_groups(groups: Mapping[str, Sequence[Option]], language: Language) -> list[str]:
    """Return the lines of further sections of options, given by their headings."""
    lines = []
    for heading, table in groups.items():
        lines += ["", f"{heading}:", *format_columns(_option_rows(table, language))]
    return lines


def _option_rows(table: Sequence[Option], language: Language) -> list[tuple[str, str]]:
    return [(f"--{each.name}" + ("" if each.kind.flag else "="), each.help(language)) for each in table]


def wrap_paragraph(text: str) -> list[str]:
    """Wrap a paragraph to the terminal's width."""
    return textwrap.wrap(text, max(shutil.get_terminal_size().columns, WIDTH_MIN), break_on_hyphens=False)


def format_columns(rows: Sequence[tuple[str, str]]) -> list[str]:
    """Format names and descriptions in two columns, wrapped to the terminal's width."""
    left = max(len(name) for name, _ in rows) + 4
    width = max(shutil.get_terminal_size().columns, WIDTH_MIN, left + 20)
    lines: list[str] = []
    for name, text in rows:
        first = f"  {name:{left - 2}}"
        lines += textwrap.wrap(text, width, initial_indent=first, subsequent_indent=left * " ")
    return lines


def print_and_exit(text: str) -> NoReturn:
    """Print a text to stdout and exit with status 0."""
    encoding = sys.stdout.encoding or "utf-8"
    try:
        print(text.encode(encoding, "backslashreplace").decode(encoding), flush=True)  # noqa: T201 - this is the program's output
    except OSError as error:
        if not SYSTEM.is_broken_pipe(error):  # ``--help | head`` is not an error
            raise
        sys.stdout = None
    sys.exit(0)
