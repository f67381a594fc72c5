"""The log files of the supervisor and its roles."""

from pathlib import Path

from twisted.logger import LogEvent

from bulletin.roles import journald
from bulletin.runtime.log_file import LogFile


def log_path(directory: Path, name: str) -> Path:
    """Return the path of a role's log file in a data directory. The supervisor's own name is ``board``."""
    return directory / "logs" / f"{name}.log"


class BoardLog(LogFile):
    """A log in the data directory. Under systemd, warnings also go to the journal.

    Create it while standard output is still the journal.
    """

    def __init__(self, path: Path) -> None:
        super().__init__(path, is_bounded=True)
        self._forward = journald.WarningForwarder(path.stem) if journald.is_stdout() else None

    def __call__(self, event: LogEvent) -> None:
        if self._forward is not None:  # first, since the disk may be full
            self._forward(event)
        super().__call__(event)
