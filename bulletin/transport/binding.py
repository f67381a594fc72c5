"""Binds sockets to endpoints.

``ipc://`` needs care: libzmq replaces whatever is at the path, even a regular file or another process's
socket, and leaves its own socket file behind.
"""

import errno
import os
import socket
import stat
from pathlib import Path
from typing import Final

import zmq

from bulletin.transport.endpoints import IPC, TCP, EndpointError, has_host_name, host_of, with_bound_port

IN_USE: Final = "the address is already in use; stop the program that uses it, or choose another port"

_REASONS: Final = {
    errno.EADDRINUSE: IN_USE,
    errno.EADDRNOTAVAIL: "this machine has no such address; use one of its own, or * for all of them",
    errno.ENODEV: "this machine has no such address or interface; use one of its own, or * for all of them",
}


def bind_address(host: str) -> str:
    """Return the address that a plain socket, or Twisted's ``listenTCP``, must bind to serve a host.

    :param host: ``*``, a host name or an IP address. An IPv6 address is in brackets.
    """
    if host == "*":
        return "::" if _is_dual_stack() else ""
    if not has_host_name(f"{TCP}{host}:0"):
        return host.strip("[]")
    try:
        addresses = [
            str(address[0]) for *_, address in socket.getaddrinfo(host, None, type=socket.SOCK_STREAM)
        ]
    except OSError:
        return host  # the bind will report the error
    return min(addresses, key=lambda address: ":" in address)


def _is_dual_stack() -> bool:
    """Return whether a socket bound to ``::`` also accepts IPv4 connections."""
    try:
        with socket.socket(socket.AF_INET6) as probe:
            return not probe.getsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY)
    except OSError:  # this machine has no IPv6
        return False


def bind(listener: zmq.Socket[bytes], endpoint: str) -> str:
    """Bind a ZeroMQ socket to an endpoint.

    ``*`` means both IPv4 and IPv6, or only IPv4 on a machine without IPv6. A host name is bound by its IPv4
    address if it has one.

    :returns: the bound endpoint, with the actual port.
    :raises EndpointError: the socket cannot be bound.
    """
    _check_path(endpoint)
    listener.set(zmq.IPV6, int(host_of(endpoint) == "*" or "[" in endpoint))
    try:
        try:
            listener.bind(endpoint)
        except zmq.ZMQError as error:
            if error.errno != errno.ENODEV or not has_host_name(endpoint):
                raise
            listener.set(zmq.IPV6, 1)
            listener.bind(endpoint)
    except zmq.ZMQError as error:
        raise EndpointError(f"cannot listen on {endpoint}: {_reason(error)}") from None
    bound = listener.getsockopt_string(zmq.LAST_ENDPOINT).rstrip("\0")
    return with_bound_port(endpoint, bound) if host_of(endpoint) == "*" else bound


def _reason(error: zmq.ZMQError) -> str:
    return _REASONS.get(error.errno or 0) or error.strerror.lower()


def _ipc_path(endpoint: str) -> Path | None:
    if not endpoint.startswith(IPC) or endpoint.startswith(IPC + "@"):
        return None
    return Path(endpoint[len(IPC) :])


def _check_path(endpoint: str) -> None:
    """Refuse an ``ipc://`` path that another process listens on, or that is not a socket."""
    path = _ipc_path(endpoint)
    if path is None:
        return
    try:
        mode = path.stat().st_mode
    except FileNotFoundError:
        return
    except OSError as error:
        raise EndpointError(f"cannot listen on {endpoint}: {error.strerror}") from None
    if not stat.S_ISSOCK(mode):
        raise EndpointError(
            f"cannot listen on {endpoint}: the path is a file and not a socket; choose another path"
        )
    with socket.socket(socket.AF_UNIX, socket.SOCK_STREAM) as probe:
        probe.settimeout(1)
        try:
            probe.connect(os.fspath(path))
        except ConnectionRefusedError:
            return  # left behind by a process that is gone
        except OSError as error:
            raise EndpointError(f"cannot listen on {endpoint}: {error.strerror or error}") from None
    raise EndpointError(f"cannot listen on {endpoint}: the address is already in use; choose another path")
