"""Forwards an interruption of the outer command to the campaign inside its PID namespace.

``unshare`` does not forward signals. The outer command therefore holds the write end of the campaign's
standard input, and closes it when it is interrupted or exits. The campaign runs in its own session, since
Ctrl-C would otherwise interrupt it twice.
"""

import os
import signal
import subprocess
import threading
from collections.abc import Mapping, Sequence
from types import FrameType
from typing import Final

SIGNALS: Final = (signal.SIGINT, signal.SIGTERM)


def run(command: Sequence[str], environment: Mapping[str, str]) -> int:
    """Run a command, and close its standard input when this process gets a signal.

    The command must call :func:`watch_parent`, which turns that into a ``KeyboardInterrupt``. Return the
    command's exit status as a shell would report it.
    """
    read_end, write_end = os.pipe()
    with os.fdopen(write_end, "wb", buffering=0) as pipe:
        for number in SIGNALS:
            signal.signal(number, lambda _number, _frame: pipe.close())
        process = subprocess.Popen(command, env=environment, stdin=read_end, start_new_session=True)
        os.close(read_end)
        status = process.wait()
    return status if status >= 0 else 128 - status


def watch_parent() -> None:
    """Raise ``KeyboardInterrupt`` in the main thread when the parent is interrupted or exits."""
    for number in SIGNALS:
        signal.signal(number, _interrupt)
    threading.Thread(target=_wait_for_eof, args=(threading.get_ident(),), daemon=True).start()


def _wait_for_eof(main: int) -> None:
    os.read(0, 1)
    signal.pthread_kill(main, signal.SIGINT)


def _interrupt(_number: int, _frame: FrameType | None) -> None:
    # A signal to all processes arrives twice, and the second one would abort the cleanup.
    for number in SIGNALS:
        signal.signal(number, lambda _number, _frame: None)
    raise KeyboardInterrupt
