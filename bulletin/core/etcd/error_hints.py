"""Hints for the operator when etcd can't be used, chosen by the error message from etcd or the system."""

from typing import Final

_TLS_HINT: Final = "If this etcd uses TLS, --log must begin with etcds://, otherwise with etcd://."
_PORT_HINT: Final = "Start etcd at that address, or correct --log. etcd's default client port is 2379."
_GATEWAY_HINT: Final = (
    "If this is etcd, its JSON gateway is disabled: add the line 'enable-grpc-gateway: true' to its "
    "configuration file, or use etcd 3.5 or newer. Otherwise, correct --log."
)
_FULL_HINT: Final = (
    "The etcd database is full. Compact and defragment it, then disarm its alarm. Start etcd with "
    "--auto-compaction-retention=1h, so that it doesn't fill up again."
)
_DEFAULT_HINT: Final = "Check that etcd has a quorum, that it is reachable, and that --log is correct."

_HINTS: Final = (
    ("refused", _PORT_HINT),
    ("404", _GATEWAY_HINT),
    ("HTTP request to an HTTPS server", _TLS_HINT),
    ("lost", _TLS_HINT),
    ("wrong version number", _TLS_HINT),
    ("bad certificate", "etcd requires a client certificate. Add one to --log: ?cert=FILE&key=FILE"),
    ("certificate required", "etcd requires a client certificate. Add one to --log: ?cert=FILE&key=FILE"),
    (
        "certificate",
        "The certificate of etcd must be valid for this address and signed by the CA in --log: ?ca=FILE",
    ),
    ("user name is empty", "etcd requires authentication. Add credentials to --log: USER:PASSWORD@HOST"),
    ("authentication failed", "Correct the user and the password in --log."),
    (
        "authentication is not enabled",
        "Authentication is disabled in etcd. Remove USER:PASSWORD@ from --log.",
    ),
    ("permission denied", "Grant the user in --log read and write permission for the key prefix {prefix}/"),
    ("space exceeded", _FULL_HINT),
)
"""Pairs of a substring of an error message and its hint. The first match wins."""


def hint_for(error: str, prefix: str) -> str:
    """Return one or two sentences that tell the operator what to do about an error.

    :param error: the error message from etcd or the system.
    :param prefix: the prefix of all keys of this board.
    """
    hint = next((hint for substring, hint in _HINTS if substring in error), _DEFAULT_HINT)
    return hint.format(prefix=prefix)
