"""Loads the certificate for HTTPS.

pyOpenSSL is an optional dependency, because Twisted takes more time and memory when it is installed.
"""

import sys
from pathlib import Path
from typing import Any

from bulletin.runtime.errors import UsageError, write_execute_error_message


def context_factory(certificate: Path, key: Path) -> Any:
    """Return the TLS context factory for ``listenSSL``.

    :param certificate: a PEM file with the server's certificate, followed by its chain (``fullchain.pem``).
    :param key: a PEM file with the unencrypted private key.
    """
    try:
        from OpenSSL import SSL, crypto  # noqa: PLC0415 - optional dependency
        from twisted.internet.ssl import CertificateOptions  # noqa: PLC0415 - optional dependency
    except ImportError:
        raise UsageError(
            f"--certificate needs more packages. Install them: {sys.executable} -m pip install 'twisted[tls]'"
        ) from None
    try:
        private = crypto.load_privatekey(crypto.FILETYPE_PEM, key.read_bytes(), b"")
        pem_header = b"-----BEGIN CERTIFICATE-----"
        leaf, *chain = (
            crypto.load_certificate(crypto.FILETYPE_PEM, pem_header + block)
            for block in certificate.read_bytes().split(pem_header)[1:]
        )
        options = CertificateOptions(private, leaf, extraCertChain=chain, acceptableProtocols=[b"http/1.1"])
        options.getContext()
    except MemoryError:
        raise UsageError(write_execute_error_message("--certificate", "bulletin-web")) from None
    except OSError as error:
        raise UsageError(f"cannot read {error.filename}: {error.strerror}") from None
    except crypto.Error, SSL.Error, ValueError:
        raise UsageError(f"{certificate} and {key} are not a certificate and its key in PEM format") from None
    return options
