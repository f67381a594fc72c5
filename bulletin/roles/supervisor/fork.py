"""Runs roles as forks of the supervisor.

The supervisor imports the modules of all roles first, so the children share that memory and start quickly.
A role that it restarts after an installation of another version therefore still runs the version of the rest.
Only large libraries load later, such as those for pushes, single sign-on and QR codes.
"""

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

from bulletin.core.board.text.confusables import load_prototypes
from bulletin.monitoring.health import Health
from bulletin.roles.mail.options import PASSWORD_VARIABLE
from bulletin.roles.supervisor import logs
from bulletin.roles.web.service import PAGE_DIRECTORY
from bulletin.roles.web.static_files import load_page
from bulletin.runtime.allocator import release_freed_memory

PRELOADED_MODULES: Final = (
    "bulletin.roles.broker",
    "bulletin.roles.machine.service",
    "bulletin.roles.proxy",
    "bulletin.roles.reference",
    "bulletin.roles.server.control",
    "bulletin.roles.server.service",
    "bulletin.roles.server.takeover",
    "bulletin.roles.web.service",
    "bulletin.transport.sockets",
    "bulletin.monitoring.site",
)


def import_all(*, uses_etcd: bool = False, has_laboratory: bool = False) -> None:
    """Load the modules of all roles, and the page, before forking."""
    # Load these first: they leave megabytes of gaps in the heap, which the imports then fill. Otherwise each
    # child would fill them, and so copy the shared pages.
    load_prototypes()  # so that the servers share the table
    load_page(PAGE_DIRECTORY, laboratory=has_laboratory)
    for module in PRELOADED_MODULES:
        import_module(module)
    if uses_etcd:
        import_module("bulletin.roles.server.etcd_admin")
    # Python's method cache refers to names all over the heap. A child would copy a page for each eviction.
    sys._clear_internal_caches()  # noqa: SLF001 - documented, despite its name
    release_freed_memory()
    gc.freeze()  # a collection writes to every object, which would defeat copy-on-write


def run_role(
    release: Callable[[], object],
    reactor: Any,
    name: str,
    argv: Sequence[str],
    log: Path,
    instrument: Callable[[str, Any], object] | None = None,
    report_health: Callable[[Health], object] | None = None,
) -> None:
    """Run a role in a freshly forked child process, the way twistd would.

    :param release: closes the locks and sockets that only the supervisor may hold.
    :param reactor: the reactor inherited from the supervisor.
    :param name: the process name to show in ps and top.
    :param argv: the role's command followed by its options.
    :param instrument: called with the role's name and service before it starts, with ``--laboratory``.
    :param report_health: called with the role's health every second.
    """
    os.setpgid(0, 0)  # only the supervisor gets Ctrl-C, and then stops the roles
    signal.signal(signal.SIGTERM, signal.SIG_DFL)  # until the role installs its own handler
    libc = ctypes.CDLL(None)  # see prctl(2)
    libc.prctl(1, signal.SIGTERM)  # PR_SET_PDEATHSIG: receive SIGTERM if the supervisor dies
    libc.prctl(15, f"board-{name}".encode())  # PR_SET_NAME
    release()
    # Do not inherit options from the environment: every server would get the same BULLETIN_ADVERTISE, for
    # example.
    for variable in [name for name in os.environ if name.startswith("BULLETIN_")]:
        if not (variable == PASSWORD_VARIABLE and name.startswith("server")):
            del os.environ[variable]
    observer = logs.BoardLog(log)  # while standard output may still be the journal
    descriptor = observer.open()
    os.dup2(descriptor, 1)
    os.dup2(descriptor, 2)
    sys.stdout, sys.stderr = sys.__stdout__, sys.__stderr__
    # Imported modules hold references to the reactor and the log publisher, so reset both in place.
    vars(reactor).clear()
    reactor.__init__()
    publisher: Any = globalLogPublisher
    publisher.__init__(observer)
    command, *arguments = argv
    role = import_module(command.replace("bulletin-", "bulletin.roles."))
    options = role.Options(called=f"twistd {command}")
    options.parseOptions(arguments)
    options.log_file = observer
    service = role.makeService(options)
    service.report_health = report_health
    if instrument is not None:
        instrument(name, service)
    startApplication(service, save=False)
    reactor.run()
