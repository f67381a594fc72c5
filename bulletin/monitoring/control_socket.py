"""The Unix socket in a server's directory, by which administrators reach the server.

The path of a Unix socket is limited to 107 bytes, which a directory may exceed.  So both sides name the socket by a descriptor of the
directory.
"""

import os
from pathlib import Path
from typing import Final, Self

SOCKET: Final = "control"


class ShortPath:
    """The path of the socket in a directory.  Close it, or use it with ``with``.

    :raises OSError: the directory cannot be opened.
    """

    def __init__(self, directory: Path) -> None:
        self._descriptor = os.open(directory, os.O_PATH | os.O_DIRECTORY | os.O_CLOEXEC)

    def __str__(self) -> str:
        return f"/proc/self/fd/{self._descriptor}/{SOCKET}"

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def remove(self) -> None:
        """Remove the socket, if it is there."""
        Path(str(self)).unlink(missing_ok=True)

    def close(self) -> None:
        """Make the path invalid."""
        os.close(self._descriptor)
