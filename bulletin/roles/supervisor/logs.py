"""Rotating log files for the supervisor and its roles.

twistd uses them with ``--logger=bulletin.roles.supervisor.logs.observer``.
"""

import os
from pathlib import Path
from typing import Final, cast

from twisted.logger import ILogObserver, LogEvent, formatEventAsClassicLogText
from zope.interface import provider

from bulletin.roles import journald

PATH_VARIABLE: Final = "BULLETIN_LOG_FILE"
"""The environment variable that holds the path of this process's log file."""

FILE_BYTES_MAX: Final = 4 * 1024 * 1024

OLD_FILES_MAX: Final = 4
"""The number of rotated files to keep. ``NAME.log.1`` is the newest."""


def log_path(directory: Path, name: str) -> Path:
    """Return the path of a role's log file in a data directory. The supervisor's own name is ``board``."""
    return directory / "logs" / f"{name}.log"


def append(path: Path, text: str) -> None:
    """Append to a log file and rotate it when it is full.

    The file is reopened for each write, so it can be moved or removed at any time.

    :raises OSError: the file cannot be written.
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
    """Return the log observer for twistd's ``--logger``. Under systemd, warnings also go to the journal."""
    path = Path(os.environ[PATH_VARIABLE])
    forward = journald.WarningForwarder(path.stem) if journald.is_stdout() else None

    @provider(ILogObserver)
    def observe(event: LogEvent) -> None:
        if forward is not None:  # first, since the disk may be full
            forward(event)
        if text := formatEventAsClassicLogText(event):
            append(path, text)

    return cast("ILogObserver", observe)
