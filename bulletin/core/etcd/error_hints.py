"""Hints for the operator when etcd can't be used, chosen by the error message from etcd or the system."""

from typing import Final

NO_SPACE: Final = "space exceeded"
"""Part of etcd's error message once it has exceeded its quota."""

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
_COMMON_NAME_HINT: Final = (
    "With authentication enabled, etcd's JSON gateway refuses client certificates that have a common name "
    "(CN). Use a certificate without one, and put the user into --log: USER:PASSWORD@HOST"
)
_CLIENT_CERTIFICATE_HINT: Final = (
    "etcd requires a client certificate in --log: ?cert=FILE&key=FILE. It must be unexpired, allow client "
    "authentication, and lead to etcd's --trusted-ca-file, with any intermediate CAs in the same file."
)
_GATEWAY_CERTIFICATE_HINT: Final = (
    "etcd's JSON gateway cannot connect to its own member. With TLS, it uses etcd's --cert-file as a client "
    "certificate, so that must allow client authentication (clientAuth), and lead to --trusted-ca-file."
)
_DEFAULT_HINT: Final = "Check that etcd has a quorum, that it is reachable, and that --log is correct."

_HINTS: Final = (
    ("CommonName", _COMMON_NAME_HINT),
    ("which --log names", "Put that file back, or correct its permissions."),
    ("refused", _PORT_HINT),
    # These are errors of the gateway's gRPC client. etcd 3.4 does not pass on the TLS alert.
    *(
        (error, _GATEWAY_CERTIFICATE_HINT)
        for error in ("connection error: desc", "connection closed", "write tcp", "remote error: tls")
    ),
    ("404", _GATEWAY_HINT),
    ("HTTP request to an HTTPS server", _TLS_HINT),
    ("lost", _TLS_HINT),
    ("closed cleanly", _TLS_HINT),
    ("wrong version number", _TLS_HINT),
    ("alert protocol version", "Allow TLS 1.2 or 1.3 in etcd."),
    ("alert", _CLIENT_CERTIFICATE_HINT),
    ("certificate has expired", "Renew the certificate of etcd or of its CA, or set this machine's clock."),
    ("too weak", "Give etcd and its CA certificates with SHA-256, and RSA keys of at least 2048 bits."),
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
    (NO_SPACE, _FULL_HINT),
)
"""Pairs of a substring of an error message and its hint. The first match wins."""


def hint_for(error: str, prefix: str) -> str:
    """Return one or two sentences that tell the operator what to do about an error.

    :param error: the error message from etcd or the system.
    :param prefix: the prefix of all keys of this board.
    """
    hint = next((hint for substring, hint in _HINTS if substring in error), _DEFAULT_HINT)
    return hint.format(prefix=prefix)


def configuration_hint(error: str) -> str | None:
    """Return the hint for an error, or None if the member is simply down."""
    hint = hint_for(error, "NAME")
    return None if hint in {_DEFAULT_HINT, _PORT_HINT} else hint
