"""The log files of the supervisor and its roles: ``twistd --logger=bulletin.roles.supervisor.logs.observer``."""

import os
from pathlib import Path
from typing import Final, cast

from twisted.logger import ILogObserver, LogEvent, formatEventAsClassicLogText
from zope.interface import provider

VARIABLE: Final = "BULLETIN_LOG_FILE"
"""The environment variable with the path of this process's log."""

FILE_BYTES_MAX: Final = 4 * 1024 * 1024

OLD_FILES_MAX: Final = 4
"""Number of older files; ``NAME.log.1`` is the newest of them."""


def path_of(directory: Path, name: str) -> Path:
    """The log file of a role, or of the supervisor (``board``), in a board's data directory."""
    return directory / "logs" / f"{name}.log"


def append(path: Path, text: str) -> None:
    """Append to a log.  The file is opened each time, so that it may be moved or removed at any time.

    :raises OSError: it cannot be written.
    """
    path.parent.mkdir(exist_ok=True)
    with path.open("a", encoding="utf-8", errors="backslashreplace") as file:
        file.write(text)
        size = file.tell()
    if size >= FILE_BYTES_MAX:
        for number in reversed(range(OLD_FILES_MAX)):
            newer = path.with_name(f"{path.name}.{number}") if number else path
            if newer.exists():
                newer.replace(path.with_name(f"{path.name}.{number + 1}"))


def observer() -> ILogObserver:
    """The log observer for twistd."""
    path = Path(os.environ[VARIABLE])

    @provider(ILogObserver)
    def observe(event: LogEvent) -> None:
        if text := formatEventAsClassicLogText(event):
            append(path, text)

    return cast("ILogObserver", observe)
