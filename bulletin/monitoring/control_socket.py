"""The path of the control socket: the Unix socket in a server's data directory that admin commands use.

A Unix socket's path is limited to 107 bytes, and a data directory's path may be longer. Both sides therefore
reach the socket through a file descriptor of the directory.
"""

import os
from pathlib import Path
from typing import Final, Self

CONTROL_SOCKET_NAME: Final = "control"


class ControlSocketPath:
    """A short path to the control socket in a directory. Close it, or use it as a context manager.

    :raises OSError: the directory cannot be opened.
    """

    def __init__(self, directory: Path) -> None:
        self._descriptor = os.open(directory, os.O_PATH | os.O_DIRECTORY | os.O_CLOEXEC)

    def __str__(self) -> str:
        return f"/proc/self/fd/{self._descriptor}/{CONTROL_SOCKET_NAME}"

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def remove(self) -> None:
        """Remove the socket file if it exists."""
        Path(str(self)).unlink(missing_ok=True)

    def close(self) -> None:
        """Close the directory's file descriptor, which invalidates the path."""
        os.close(self._descriptor)
