"""Lets a short command load only the modules that it uses, because imports take most of its time."""

import sys
from collections.abc import Iterable
from typing import Final

from bulletin.cli.catalogue import ADMIN_ENTRIES, ENTRIES

_LONG_RUNNING: Final = [ENTRIES[name] for name in ("start", "chat", "tail", "clocks", "export")]
"""These commands import everything at their start, because the program may be upgraded while they run.

A lazy import would then load a module of the new version into the old process.
"""

_EAGER_NAMES: Final = frozenset(
    {
        *(name for entry in _LONG_RUNNING for name in (entry.name, entry.twistd_name) if name),
        *(entry.name for entry in ADMIN_ENTRIES),  # some of them apply the log
    }
)


def is_short_command(words: Iterable[str]) -> bool:
    """Return whether a command line surely runs a short command.

    Any word that is in `_EAGER_NAMES` rules that out, even if it is only an argument. Finding the command's
    real name among the options would take the parser, which loads the client.
    """
    return _EAGER_NAMES.isdisjoint(word.strip().lower() for word in words)


def make_imports_lazy() -> None:
    """Make the imports in modules that are loaded from now on lazy. Python 3.14 can't, and stays eager."""
    if sys.version_info >= (3, 15):
        sys.set_lazy_imports_filter(_may_be_lazy)
        sys.set_lazy_imports("all")


def _may_be_lazy(importer: str | None, imported: str, _names: tuple[str, ...] | None) -> bool:
    """Return whether an import may be lazy. A library's may not, because some rely on their side effects.

    The standard library is exempt, because Python also asks this filter about its ``lazy import`` statements.

    :param importer: None for code that belongs to no module, as in ``exec``.
    """
    package = (importer or "").partition(".")[0]
    if package == "bulletin":
        return not imported.startswith("encodings.")  # `bulletin.core.codec` loads a codec in advance
    return package in sys.stdlib_module_names
