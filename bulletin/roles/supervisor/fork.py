"""Roles as forks of the supervisor, which has imported the modules of all: they share its memory, and start without imports."""

import ctypes
import gc
import os
import signal
import sys
from collections.abc import Callable, Sequence
from importlib import import_module
from pathlib import Path
from typing import Any, Final

from twisted.application.app import startApplication
from twisted.logger import globalLogPublisher

from bulletin.roles.supervisor import logs

MODULES: Final = (
    "bulletin.roles.broker",
    "bulletin.roles.proxy",
    "bulletin.roles.reference",
    "bulletin.roles.server.control",
    "bulletin.roles.server.service",
    "bulletin.roles.web.service",
    "bulletin.transport.sockets",
    "bulletin.monitoring.site",
)


def import_all() -> None:
    """Import what the roles need."""
    for module in MODULES:
        import_module(module)
    gc.freeze()  # a collection writes to all objects, and what is written to is not shared any more


def run(release: Callable[[], object], reactor: Any, name: str, words: Sequence[str], log: Path) -> None:
    """Run a role in a new process, as twistd does.

    :param release: closes what only the supervisor may have open.
    :param reactor: the supervisor's.
    :param name: for ps and top.
    :param words: the role's command and options.
    """
    os.setpgid(0, 0)  # Ctrl-C is for the supervisor, which then stops the roles
    signal.signal(signal.SIGTERM, signal.SIG_DFL)  # until the role has a handler of its own
    libc = ctypes.CDLL(None)  # see prctl(2)
    libc.prctl(1, signal.SIGTERM)  # PR_SET_PDEATHSIG: this signal comes if the supervisor is killed
    libc.prctl(15, f"board-{name}".encode())  # PR_SET_NAME
    release()
    # Without options: BULLETIN_ADVERTISE, for example, would be the same for every server.
    for variable in [name for name in os.environ if name.startswith("BULLETIN_")]:
        del os.environ[variable]
    os.environ[logs.VARIABLE] = str(log)
    log.parent.mkdir(exist_ok=True)
    with log.open("ab") as file:
        os.dup2(file.fileno(), 1)
        os.dup2(file.fileno(), 2)
    sys.stdout, sys.stderr = sys.__stdout__, sys.__stderr__
    # All modules know the supervisor's reactor and log, so these objects begin anew.
    vars(reactor).clear()
    reactor.__init__()
    publisher: Any = globalLogPublisher
    publisher.__init__(logs.observer())
    command, *given = words
    role = import_module(command.replace("bulletin-", "bulletin.roles."))
    options = role.Options(called=f"twistd {command}")
    options.parseOptions(given)
    startApplication(role.makeService(options), save=False)
    reactor.run()
