"""``bulletin-server``: the sockets, the disk and the timers around :class:`bulletin.core.server.server.Server`.

After a failed disk, a broken invariant, or a state that differs from the majority's, the process sends nothing more, prints a sentence
and ends with status 1.
"""

import gc
import sys
from typing import TYPE_CHECKING

from bulletin.core import invocation
from bulletin.roles.server.options import Options

if TYPE_CHECKING:
    from bulletin.runtime.process import Process

__all__ = ["Options", "makeService"]


def makeService(options: Options) -> "Process":
    """The service of one server."""
    # Options are read without a reactor, and these import one.
    from bulletin.roles.server.control import Control  # noqa: PLC0415
    from bulletin.roles.server.service import Server  # noqa: PLC0415
    from bulletin.runtime.process import in_process  # noqa: PLC0415

    # With the default of 5 ms, the thread that writes waits longer for the reactor than for the disk.
    sys.setswitchinterval(0.0005)
    # A busy server has many new objects and hardly any cycles, so frequent collections only cost time.
    gc.set_threshold(20_000, 50, 100)
    invocation.server = options["data"]
    server = Server(options)
    process = in_process(server, options)
    Control(server, options["data"]).setServiceParent(process)
    return process
