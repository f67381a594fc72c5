"""Builds the command lines that messages suggest, so that they work when pasted into a terminal.

The board is usually installed in a virtual environment that another terminal has not activated. In a container
or under ``sudo``, the command also needs a prefix.
"""

import os
import shlex
import sys
import sysconfig
from collections.abc import Mapping
from pathlib import Path
from typing import Final

from bulletin.system import SYSTEM

ADMIN: Final = "bulletin-admin"
BOARD: Final = "bulletin-board"
CLIENT: Final = "bulletin-client"

TWISTD: Final = "twistd"
BULLETIN: Final = "bulletin"
PROGRAMS: Final = (TWISTD, BULLETIN)

PREFIX_VARIABLE: Final = "BULLETIN_PREFIX"
"""The environment variable that holds a prefix for every command, such as ``docker compose exec servidor``."""

RENAMED: Final = {"users": "user"}
"""The ``bulletin-admin`` commands that ``bulletin`` renames, because a client command has the same name."""


def program_path(name: str, argument: str, environment: Mapping[str, str], virtual: str | None) -> str:
    """Return the name or path that runs ``twistd`` or ``bulletin`` from any directory.

    :param name: the program. Both are installed in the same directory.
    :param argument: this process's ``sys.argv[0]``.
    :param environment: provides ``PATH``.
    :param virtual: the directory of the virtual environment, or None.
    """
    path = Path(argument)
    if _program_name(argument) not in PROGRAMS:  # such as ``python -m twisted``
        if virtual is None:
            return name
        return str(Path(sysconfig.get_path("scripts", "venv", {"base": virtual}), name))
    if virtual is None and str(path.parent) in environment.get("PATH", "").split(os.pathsep):
        return name
    return os.path.abspath(path.with_name(name))  # noqa: PTH100 - resolve() would follow the environment's links


def _program_name(path: str) -> str:
    return Path(path).name.removesuffix(".exe")


def installed_program(name: str | None = None) -> str:
    """Return the name or path of a program in this installation.

    :param name: the program; by default the one that started this process.
    """
    started = _program_name(sys.argv[0])
    virtual = None if sys.prefix == sys.base_prefix else sys.prefix
    name = name or (started if started in PROGRAMS else TWISTD)
    return program_path(name, sys.argv[0], os.environ, virtual)


def launch_arguments(name: str | None = None) -> list[str]:
    """Return the arguments that start a program, including a ``sudo`` or container prefix."""
    prefix = os.environ.get(PREFIX_VARIABLE) or ("sudo" if "SUDO_USER" in os.environ else "")
    return [*shlex.split(prefix), installed_program(name)]


def command(name: str, *arguments: str, data: Path | None = None, twistd_options: str = "") -> str:
    """Return a complete command line for a message.

    :param name: the twistd plugin.
    :param arguments: its arguments, already quoted for a shell.
    :param data: the value of ``--data``, if any.
    :param twistd_options: options for twistd itself.
    """
    launcher = launch_arguments()
    parts = [name, *([] if data is None else ["--data", SYSTEM.quote(str(data))]), *arguments]
    if Path(launcher[-1]).name == BULLETIN:
        parts = [*(["start"] if name == BOARD else []), *(RENAMED.get(part, part) for part in parts[1:])]
    elif name == BOARD and not twistd_options:
        twistd_options = "-n"
    return " ".join(filter(None, (SYSTEM.command_line(launcher), twistd_options, *parts)))


def role_command(role: str) -> str:
    """Return the command line that starts a single role, such as ``broker``, from this installation."""
    return SYSTEM.command_line([installed_program(TWISTD), f"bulletin-{role}"])


def usage_name(name: str) -> str:
    """Return the command that runs a twistd plugin, without a path or prefix, for use in a usage line."""
    return (
        f"{BULLETIN} start"
        if name == BOARD and _program_name(sys.argv[0]) == BULLETIN
        else f"{TWISTD} {name}"
    )


def ends_with_command(message: str) -> bool:
    """Return whether a message ends with a colon and a command line."""
    end = message.rpartition(": ")[2]
    return any(end.startswith(SYSTEM.command_line(launch_arguments(name))) for name in PROGRAMS)
