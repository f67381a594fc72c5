"""Tells the modules that fill a table by importing others whether those imports run."""

import sys


def are_imports_lazy() -> bool:
    """Return whether an import at a module's top level waits until its name is used.

    A module that is imported only for its declarations is then never loaded.
    """
    if sys.version_info >= (3, 15):
        return sys.get_lazy_imports() == "all"
    return False
