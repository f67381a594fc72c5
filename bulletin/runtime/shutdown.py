"""The end of a process: status 0 after a signal, status 1 with a message after a failure."""

import contextlib
import os
import signal
import sys
from typing import Any, Final, NoReturn

from twisted.internet.error import ReactorNotRunning
from twisted.logger import Logger

FAILED: Final = 1

PATIENCE: Final = 5
"""Seconds that a clean stop may take if ``overdue`` is given; see `stop_on_signals`."""


def stop_on_signals(reactor: Any, overdue: int | None = None) -> None:
    """Make SIGTERM, SIGINT and SIGHUP a clean stop with status 0.

    With twistd's own handlers, the process dies from the signal after a clean stop, which looks like a failure.

    :param overdue: the status if a blocked write prevents the end for `PATIENCE` seconds.  None: there is no time limit.
    """

    def told(*_: object) -> None:
        reactor.callFromThread(stop, reactor)
        # A second Ctrl-C is no reason to wait longer.
        if overdue is not None and not signal.getitimer(signal.ITIMER_REAL)[0]:
            signal.signal(signal.SIGALRM, lambda *_: os._exit(overdue))
            signal.alarm(PATIENCE)

    def install() -> None:
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            if number != signal.SIGHUP or signal.getsignal(number) != signal.SIG_IGN:  # nohup ignores it
                signal.signal(number, told)

    reactor.callWhenRunning(install)


def stop(reactor: Any) -> None:
    """Stop the reactor, unless it is already stopping."""
    with contextlib.suppress(ReactorNotRunning):
        reactor.stop()


def fail(reactor: Any, sentence: str) -> None:
    """Stop the reactor after a failure; the process says what happened, and ends with status 1."""

    def leave() -> NoReturn:
        say(sentence)
        os._exit(FAILED)  # twistd cannot return a status

    Logger().error("{sentence}", sentence=sentence)
    reactor.addSystemEventTrigger("after", "shutdown", leave)
    stop(reactor)


def say(sentence: str) -> None:
    """Write a line to the real stderr; twistd redirects ``sys.stderr`` to the log.  Errors are ignored: there is no other place."""
    if sys.__stderr__ is not None:
        with contextlib.suppress(OSError, ValueError):
            sys.__stderr__.write(sentence + "\n")
            sys.__stderr__.flush()
