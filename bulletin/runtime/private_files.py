"""Locates and writes the small files that hold a user's settings, tokens and keys."""

import os
from collections.abc import Callable, Mapping
from pathlib import Path
from secrets import token_hex

from bulletin.system import SYSTEM


def _user_folder(environment: Mapping[str, str], xdg_variable: str, default: Callable[[], Path]) -> Path:
    """Return this program's folder in a base directory. It may not exist yet.

    :param xdg_variable: the variable that overrides the base directory on any system, if its path is absolute.
    :param default: returns the system's base directory.
    """
    base = Path(environment.get(xdg_variable, ""))
    return (base if base.is_absolute() else default()) / "bulletin"


def config_folder(environment: Mapping[str, str]) -> Path:
    """Return the folder for the client's saved settings."""
    return _user_folder(environment, "XDG_CONFIG_HOME", SYSTEM.config_home)


def state_folder(environment: Mapping[str, str]) -> Path:
    """Return the folder for tokens, the chat session's files, and the keys that this user's roles share."""
    return _user_folder(environment, "XDG_STATE_HOME", SYSTEM.state_home)


def replace_private(path: Path, data: bytes) -> None:
    """Replace a file atomically and durably with one that only its owner can read.

    On Windows, the file has the permissions of its directory instead.

    :raises OSError: the file has either the old or the new content.
    """
    draft = path.with_name(path.name + ".new")
    _write_draft(draft, data)
    draft.replace(path)
    SYSTEM.sync_directory(path.parent)


def create_private(path: Path, data: bytes) -> None:
    """Create a file atomically and durably, so that only its owner can read it.

    If several processes try at once, exactly one succeeds, and nobody ever sees a partial file.

    :raises FileExistsError: the file exists, and was left as it is.
    """
    draft = path.with_name(f"{path.name}.{token_hex(8)}.new")
    try:
        _write_draft(draft, data)
        path.hardlink_to(draft)  # unlike a rename, this never replaces a file
    finally:
        draft.unlink(missing_ok=True)
    SYSTEM.sync_directory(path.parent)


def _write_draft(draft: Path, data: bytes) -> None:
    with open(draft, "wb", opener=lambda name, flags: os.open(name, flags, 0o600)) as file:
        file.write(data)
        file.flush()
        os.fsync(file.fileno())
