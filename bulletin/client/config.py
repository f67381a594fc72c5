"""Where the user's own files are, by the XDG rules."""

from collections.abc import Mapping
from pathlib import Path


def folder(environment: Mapping[str, str], variable: str, usual: str) -> Path:
    """Our folder for files of one kind; it need not be there yet.

    :param variable: the kind's, such as ``XDG_STATE_HOME``.
    :param usual: below the home, where the variable says nothing.
    """
    given = environment.get(variable, "")
    if given.startswith("/"):
        return Path(given) / "bulletin"
    try:
        home = Path.home()
    except RuntimeError:  # a user whom the system does not know has none
        home = Path("/")
    return home / usual / "bulletin"
