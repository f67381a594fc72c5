"""Lets a short command load only the modules that it uses, because imports take most of its time."""

import sys
from collections.abc import Iterable
from typing import Final

from bulletin.cli.catalogue import ADMIN_ENTRIES, ENTRIES

_LONG_RUNNING: Final = [ENTRIES[name] for name in ("start", "chat", "tail", "clocks", "export")]
"""After an upgrade, these would load the new version's modules into the old one."""

_EAGER_NAMES: Final = frozenset(
    {
        *(name for entry in _LONG_RUNNING for name in (entry.name, entry.twistd_name) if name),
        *(entry.name for entry in ADMIN_ENTRIES),  # some of them apply the log
    }
)


def is_short_command(words: Iterable[str]) -> bool:
    """Return whether a command line surely runs a short command.

    Every word counts, because finding the command's name among the options would load the client.
    """
    return _EAGER_NAMES.isdisjoint(word.strip().lower() for word in words)


def make_imports_lazy() -> None:
    """Make the imports in modules that are loaded from now on lazy. Python 3.14 can't, and stays eager."""
    if sys.version_info >= (3, 15):
        sys.set_lazy_imports_filter(_may_be_lazy)
        sys.set_lazy_imports("all")


def _may_be_lazy(importer: str | None, imported: str, _names: tuple[str, ...] | None) -> bool:
    """Leave the libraries as they are, because some rely on the side effects of their imports.

    Python also asks about ``lazy import`` statements, which the standard library uses.

    :param importer: None for code that belongs to no module, as in ``exec``.
    """
    package = (importer or "").partition(".")[0]
    if package == "bulletin":
        return not imported.startswith("encodings.")  # `bulletin.core.codec` loads a codec in advance
    return package in sys.stdlib_module_names
