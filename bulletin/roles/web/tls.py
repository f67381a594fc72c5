"""HTTPS.  Only those who use it install OpenSSL's binding: with it, Twisted takes more time and memory in every role."""

import sys
from pathlib import Path
from typing import Any

from bulletin.runtime.options import Mistake, needs_code


def context_factory(certificate: Path, key: Path) -> Any:
    """What ``listenSSL`` takes.

    :param certificate: PEM: the page's certificate, then those that lead to its authority (``fullchain.pem``).
    :param key: PEM: its private key, without a password.
    """
    try:
        from OpenSSL import SSL, crypto  # noqa: PLC0415 - see above
        from twisted.internet.ssl import CertificateOptions  # noqa: PLC0415 - see above
    except ImportError:
        raise Mistake(
            f"--certificate needs more packages. Install them: {sys.executable} -m pip install 'twisted[tls]'"
        ) from None
    try:
        private = crypto.load_privatekey(crypto.FILETYPE_PEM, key.read_bytes(), b"")
        beginning = b"-----BEGIN CERTIFICATE-----"
        first, *others = (
            crypto.load_certificate(crypto.FILETYPE_PEM, beginning + block)
            for block in certificate.read_bytes().split(beginning)[1:]
        )
        options = CertificateOptions(private, first, extraCertChain=others, acceptableProtocols=[b"http/1.1"])
        options.getContext()
    except MemoryError:
        raise Mistake(needs_code("--certificate", "bulletin-web")) from None
    except OSError as error:
        raise Mistake(f"cannot read {error.filename}: {error.strerror}") from None
    except (crypto.Error, SSL.Error, ValueError):
        raise Mistake(f"{certificate} and {key} are not a certificate and its key in PEM format") from None
    return options
