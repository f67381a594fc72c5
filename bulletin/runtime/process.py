"""Runs one service as a process under twistd: signals, exit status, and notices to systemd."""

import os
import resource
import socket
from collections.abc import MutableMapping
from typing import Any

from twisted.application.service import MultiService
from twisted.internet.defer import Deferred, maybeDeferred
from twisted.internet.task import LoopingCall
from twisted.logger import Logger

from bulletin.runtime import shutdown
from bulletin.runtime.options import RoleOptions, version
from bulletin.runtime.service import StartError, take_reactor

_log = Logger()


class Notifier:
    """Sends notices to systemd, for units with ``Type=notify`` and ``WatchdogSec=``: see sd_notify(3).

    :param environment: systemd's variables are removed from it, so that child processes don't send notices.
    """

    def __init__(self, environment: MutableMapping[str, str]) -> None:
        # An abstract socket's name begins with a zero byte, which the variable shows as @.
        self._address = environment.pop("NOTIFY_SOCKET", "").replace("@", "\0", 1)
        watchdog = int(environment.pop("WATCHDOG_USEC", 0)) / 1e6
        self.seconds = min(1.0, watchdog / 2 or 1.0)

    def __bool__(self) -> bool:
        return bool(self._address)

    def send(self, **variables: object) -> None:
        """Send a notice; does nothing without systemd."""
        if not self._address:
            return
        lines = (f"{name}={' '.join(str(value).split())}" for name, value in variables.items())
        try:
            with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK) as sending:
                sending.sendto("\n".join(lines).encode(), self._address)
        except OSError as error:
            _log.debug("systemd was not notified: {why}", why=error.strerror)


class Process(MultiService):
    """Runs one service until SIGTERM or SIGINT, which are a clean stop with status 0.

    :param service: has the method ``health``.
    :param daemon: whether twistd goes into the background.
    :param reactor: replaces the global one in tests.
    """

    def __init__(self, service: Any, *, daemon: bool, reactor: Any = None) -> None:
        super().__init__()
        self._service = service
        self._daemon = daemon
        self._reactor = reactor
        service.setServiceParent(self)

    def startService(self) -> None:
        """Start the service.

        :raises SystemExit: it cannot start, and has printed why.
        :raises StartError: the same in the background, where twistd waits for an exception.
        """
        if self._reactor is None:
            self._reactor = take_reactor()
            # A shell sets 1,024, and each client needs one.  The systemd units have the same limit as this.
            soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
            resource.setrlimit(resource.RLIMIT_NOFILE, (max(soft, min(hard, 65_536)), hard))
        self._notifier = notifier = Notifier(os.environ)
        shutdown.stop_on_signals(self._reactor)
        _log.info("This is BulletInBoard {version}", version=version())
        notifier.send(EXTEND_TIMEOUT_USEC=3_600_000_000)  # a server may have a large disk to read
        try:
            super().startService()
        except StartError:
            if self._daemon:
                raise
            raise SystemExit(shutdown.FAILED) from None
        if notifier:
            loop = LoopingCall(lambda: notifier.send(WATCHDOG=1, STATUS=self._service.health().reason))
            loop.clock = self._reactor
            self._reactor.callWhenRunning(notifier.send, READY=1)
            self._reactor.callWhenRunning(loop.start, notifier.seconds)

    def stopService(self) -> Deferred[None]:
        if self.running:
            self._notifier.send(STOPPING=1)
        return maybeDeferred(super().stopService)


def in_process(service: Any, options: RoleOptions) -> Process:
    """The process of a command, for its ``makeService``."""
    return Process(service, daemon=options.parent is not None and not options.parent["nodaemon"])
