"""``bulletin-server``: connects :class:`bulletin.core.server.server.ServerCore` to sockets, a disk and timers.

If the disk fails, an invariant is violated or its state diverges from the majority's, the server stops
sending, prints an error message and exits with status 1.

::

    service, options, sockets            runs one server; its options; its connections to the other roles
    configured_settings                  stores the board's settings that come from options
    control                              the control socket, through which ``bulletin-admin`` reaches a server
    takeover                             lets a learner's process run a voter that has lost its own
    etcd_client, etcd_tls, etcd_admin    the client for etcd; its TLS; single requests for administration
    password_hashing, key_fetcher        derives keys from passwords; fetches the keys for single sign-on
    push_gateway, push_sender            loads Web Push on first use; posts the pushes from threads
    push_crypto                          encrypts and signs them
    metrics, summary                     the server's metrics; describes the board at the start
    probes, self_check                   try out what a server depends on; export the findings as metrics
    warning_checks                       the findings for the supervisor's terminal and for administrators
    leftovers                            finds the prefixes that a recovered board has left in etcd and S3
"""

import gc
import sys
from typing import TYPE_CHECKING

from bulletin.roles.server.options import Options
from bulletin.runtime.allocator import reuse_large_buffers
from bulletin.runtime.garbage_collector import limit_collection_pauses

if TYPE_CHECKING:
    from bulletin.runtime.process import Process

__all__ = ["Options", "makeService"]


def makeService(options: Options) -> Process:
    """Create the twistd service for ``bulletin-server``."""
    # These modules install a reactor, which must not happen before the options are parsed.
    from twisted.internet import reactor  # noqa: PLC0415

    from bulletin.roles.server.control import ControlService  # noqa: PLC0415
    from bulletin.roles.server.service import ServerRole  # noqa: PLC0415
    from bulletin.roles.server.takeover import VoterTakeover  # noqa: PLC0415
    from bulletin.runtime.process import make_process_service  # noqa: PLC0415

    # With the default of 5 ms, the writer thread waits longer for the GIL than for the disk.
    sys.setswitchinterval(0.0005)
    limit_collection_pauses()
    # The board is loaded by then. Otherwise the first large command would pay for scanning its last tables.
    reactor.callWhenRunning(gc.freeze)
    reuse_large_buffers()
    server = ServerRole(options)
    process = make_process_service(server, options)
    control = ControlService(server, options["data"])
    control.setServiceParent(process)
    if options.place is not None and options["log"] is None:  # with etcd, there are no voters
        VoterTakeover(process, server, control).setServiceParent(process)
    return process
