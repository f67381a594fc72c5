"""Advice for the operator when etcd can't be used, chosen by the error message of etcd or the system."""

from typing import Final

_TLS: Final = "If this etcd uses TLS, --log must begin with etcds://, otherwise with etcd://."
_PORT: Final = (
    "Start etcd there, or correct --log. Clients of etcd use port 2379, unless it was given another one."
)
_GATEWAY: Final = (
    "If etcd runs there, it has no JSON gateway: add the line 'enable-grpc-gateway: true' to its configuration file, or use etcd 3.5 or"
    " newer. If something else runs there, correct --log."
)
_FULL: Final = (
    "It is full. Compact and defragment it, then disarm its alarm. Start it with --auto-compaction-retention=1h, so that it doesn't"
    " fill up again."
)
_OTHERWISE: Final = "Check that most members of etcd run and reach each other, then the network, and --log."

_ADVICE: Final = (
    ("refused", _PORT),
    ("404", _GATEWAY),
    ("HTTP request to an HTTPS server", _TLS),
    ("lost", _TLS),
    ("wrong version number", _TLS),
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
    ("space exceeded", _FULL),
)
"""Parts of error messages, each with its advice.  The first match counts."""


def advice_for(said: str, prefix: str) -> str:
    """What to do, in one or two sentences.

    :param said: the error message of etcd or the system.
    :param prefix: what all keys of the board begin with.
    """
    found = next((advice for part, advice in _ADVICE if part in said), _OTHERWISE)
    return found.format(prefix=prefix)
