"""Shows the progress of a long command in one line, if standard error is a terminal."""

import math
import os
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from typing import Final, Self

from bulletin.cli.output import Console, Printer
from bulletin.client.attachments import format_size
from bulletin.runtime.escape import escape_controls

INTERVAL_SECONDS: Final = 0.1
"""The minimum time between two updates."""

BAR_COLUMNS: Final = 20

_DEFAULT_COLUMNS: Final = 80


class Progress:
    """A status line. As a context manager, it erases the line at the end."""

    def __init__(self, console: Console, monotonic: Callable[[], float] = time.monotonic) -> None:
        self._console: Final = console
        self._monotonic: Final = monotonic
        self._is_terminal: Final = console.err.isatty()
        self._shown_at = -math.inf

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self._console.clear_status()

    def update(self, label: str, suffix: str = "") -> None:
        """Show a text. On a narrow terminal, the label is shortened first."""
        now = self._monotonic()
        if self._is_terminal and now - self._shown_at >= INTERVAL_SECONDS:
            import wcwidth  # noqa: PLC0415 - slow to import, and most posts show no progress

            self._shown_at = now
            columns = self._columns() - 1  # A full line would wrap.
            label = wcwidth.clip(escape_controls(label), 0, max(0, columns - len(suffix)))
            self._console.show_status(label + suffix[-columns:])

    def bar(self, label: str, done: int, total: int, note: str = "") -> None:
        """Show a label with a bar and a percentage."""
        fraction = min(done / total, 1.0) if total else 0.0
        filled = "#" * int(fraction * BAR_COLUMNS)
        self.update(label, f" [{filled:-<{BAR_COLUMNS}}] {int(fraction * 100):3}% {note}".rstrip())

    def transfer(self, name: str, size: int, done: int) -> None:
        """Show how many bytes of a file have been uploaded or downloaded."""
        self.bar(name, done, size, f"{format_size(done)} / {format_size(size)}")

    def _columns(self) -> int:
        with suppress(OSError):
            return os.get_terminal_size(self._console.err.fileno()).columns or _DEFAULT_COLUMNS
        return _DEFAULT_COLUMNS


def with_progress[T](show: Printer, label: str, items: Sequence[T]) -> Iterator[T]:
    """Yield the items, and show a bar meanwhile. ``label`` is marked for translation."""
    with Progress(show.console) as progress:
        for done, item in enumerate(items):
            progress.bar(show.translate(label), done, len(items), f"{done} / {len(items)}")
            yield item
