"""Tells whether imports are lazy, as they are in a short command of the terminal.

Some tables, such as that of the operations, are filled as a side effect of importing modules. With lazy
imports, such a table would stay incomplete.
"""

import sys


def are_imports_lazy() -> bool:
    """Return whether an import at a module's top level waits until its name is used.

    A module that is imported only for its declarations is then never loaded.
    """
    if sys.version_info >= (3, 15):
        return sys.get_lazy_imports() == "all"
    return False
