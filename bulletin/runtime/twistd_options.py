"""Checks twistd's own options for a role, and applies ``--uid`` early.

twistd evaluates its options after those of its plugin, which may have created a data directory by then.
"""

import os
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final

from twisted.python.reflect import namedAny

from bulletin.runtime.daemon import is_in_background, is_running
from bulletin.runtime.errors import UsageError

if TYPE_CHECKING:
    from pwd import struct_passwd

_APPLICATION_FILE_OPTIONS: Final = ("python", "file", "source", "encrypted")


def check_twistd_options(twistd: Any) -> None:
    """Refuse what would fail later, without writing anything.

    :raises UsageError: an option cannot work.
    """
    from twisted.application.app import AppProfiler  # noqa: PLC0415 - commands don't need it

    if twistd["chroot"] is not None:
        raise UsageError(
            "--chroot is not supported, because a role needs Python's files and /proc while it runs. "
            "Use a container or the systemd units instead"
        )
    for name in _APPLICATION_FILE_OPTIONS:
        if twistd[name] != twistd.defaults[name]:
            raise UsageError(f"--{name} is for an application file, which a role does not use. Leave it out")
    if twistd["profiler"].lower() not in AppProfiler.profilers:
        raise UsageError(f"--profiler must be one of {', '.join(AppProfiler.profilers)}")
    _check_user(twistd)
    _check_log(twistd)
    _check_pid_file(twistd)
    with as_service_user(twistd):
        for path in (__file__, os.__file__):
            if not os.access(path, os.R_OK, effective_ids=True):
                raise UsageError("the role's user cannot read {path}. Check --uid", path=path)
        if twistd["profile"]:
            _require_writable("--profile", Path(twistd["rundir"], twistd["profile"]))


@contextmanager
def as_service_user(twistd: Any) -> Iterator[None]:
    """Act as the user and the group that twistd will switch to, so that new files belong to them.

    The switch is temporary, because twistd writes the pid file and opens the log as root.

    :param twistd: the options of twistd or of twist, or None.
    """
    uid, gid = (twistd or {}).get("uid"), (twistd or {}).get("gid")
    with ExitStack() as undo:
        if uid is not None and uid != os.geteuid():
            account = _account(uid)
            gid = account.pw_gid if gid is None else gid
            undo.callback(os.setgroups, os.getgroups())
            os.initgroups(account.pw_name, gid)
        if gid is not None:
            undo.callback(os.setegid, os.getegid())
            os.setegid(gid)
        if uid is not None:
            undo.callback(os.seteuid, os.geteuid())
            os.seteuid(uid)
        yield


def _account(uid: int) -> struct_passwd:
    import pwd  # noqa: PLC0415 - commands import this module on Windows too

    try:
        return pwd.getpwuid(uid)
    except KeyError, OverflowError:
        raise UsageError(f"--uid: no user has the id {uid}. Create the user first") from None


def _check_user(twistd: Any) -> None:
    uid, gid = twistd["uid"], twistd["gid"]
    if uid is not None:
        account = _account(uid)
        gid = account.pw_gid if gid is None else gid
    if gid is not None and not 0 <= gid < 2**32 - 1:
        raise UsageError(f"--gid: {gid} is not a valid group id")
    if os.geteuid() != 0 and (uid not in {None, os.geteuid()} or gid not in {None, os.getegid()}):
        raise UsageError("only root can use --uid and --gid. Run the command as root, or leave them out")


def _check_log(twistd: Any) -> None:
    if twistd["logger"] is not None:
        try:
            namedAny(twistd["logger"])
        except (ImportError, AttributeError, ValueError) as error:
            raise UsageError("--logger cannot be imported: {error}", error=error) from None
    elif twistd["syslog"]:
        return
    elif twistd["logfile"] == "-":
        if is_in_background(twistd):
            raise UsageError("a daemon cannot log to standard output. Add -n, or give --logfile a file")
    elif twistd["logfile"]:
        _require_writable("--logfile", Path(twistd["logfile"]))


def _check_pid_file(twistd: Any) -> None:
    file = Path(twistd["pidfile"])
    if twistd["pidfile"] is twistd.defaults["pidfile"]:
        if is_in_background(twistd) and not os.access(".", os.W_OK):
            _require_writable("--pidfile", file)
    elif twistd["pidfile"]:
        _require_writable("--pidfile", file)
        if is_running(file):
            raise UsageError(
                "the process in {file} is still running. Stop it, or choose another --pidfile", file=file
            )


def _require_writable(option: str, file: Path) -> None:
    is_new = not os.path.exists(file)  # noqa: PTH110 - unlike Path.exists, it never raises
    target = file.parent if is_new else file
    if not os.access(target, os.W_OK, effective_ids=True) or target.is_dir() != is_new:
        raise UsageError(
            "cannot write {file}. Check its directory and the permissions, or choose another {option}",
            file=file.absolute(),
            option=option,
        )
