"""Hints for the operator when etcd can't be used, chosen by the error message from etcd or the system."""

from typing import Final

_TLS_HINT: Final = "If this etcd uses TLS, --log must begin with etcds://, otherwise with etcd://."
_PORT_HINT: Final = (
    "Start etcd there, or correct --log. Clients of etcd use port 2379, unless it was given another one."
)
_GATEWAY_HINT: Final = (
    "If etcd runs there, it has no JSON gateway: add the line 'enable-grpc-gateway: true' to its configuration file, or use etcd 3.5 or"
    " newer. If something else runs there, correct --log."
)
_FULL_HINT: Final = (
    "It is full. Compact and defragment it, then disarm its alarm. Start it with --auto-compaction-retention=1h, so that it doesn't"
    " fill up again."
)
_DEFAULT_HINT: Final = (
    "Check that most members of etcd run and reach each other, then the network, and --log."
)

_HINTS: Final = (
    ("refused", _PORT_HINT),
    ("404", _GATEWAY_HINT),
    ("HTTP request to an HTTPS server", _TLS_HINT),
    ("lost", _TLS_HINT),
    ("wrong version number", _TLS_HINT),
    ("bad certificate", "It wants a certificate of this server. Add it to --log: ?cert=FILE&key=FILE"),
    ("certificate required", "It wants a certificate of this server. Add it to --log: ?cert=FILE&key=FILE"),
    (
        "certificate",
        "The certificate of etcd must be for this address, and from an authority that --log names: ?ca=FILE",
    ),
    ("user name is empty", "This etcd has users. Add one to --log: USER:PASSWORD@HOST"),
    ("authentication failed", "Correct the user and the password in --log."),
    ("authentication is not enabled", "This etcd has no users. Remove USER:PASSWORD@ from --log."),
    ("permission denied", "Let the user in --log read and write all keys that begin with {prefix}/"),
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
