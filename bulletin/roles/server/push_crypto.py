"""The cryptography of Web Push: message encryption (RFC 8291) and the sender's VAPID token (RFC 8292)."""

import os
import struct
from base64 import b64decode, urlsafe_b64encode
from typing import Final

from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.kdf.hkdf import HKDF
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat
from joserfc import jwt
from joserfc.jwk import ECKey

CURVE: Final = ec.SECP256R1()
SCALAR_BYTES: Final = 32
POINT_BYTES: Final = 65
AUTH_SECRET_BYTES: Final = 16
SALT_BYTES: Final = 16
TOPIC_BYTES: Final = 24
"""Gives the 32 characters of base64url that RFC 8030 allows."""
RECORD_BYTES: Final = 4096
LAST_RECORD_DELIMITER: Final = b"\2"


def to_base64url(data: bytes) -> str:
    return urlsafe_b64encode(data).rstrip(b"=").decode()


def from_base64url(text: str) -> bytes:
    """Decode base64url or plain base64, with or without padding.

    :raises ValueError: the text is neither.
    """
    text = text.rstrip("=")
    return b64decode(text + "=" * (-len(text) % 4), altchars=b"-_", validate=True)


def load_private_key(text: str) -> ec.EllipticCurvePrivateKey:
    return ec.derive_private_key(int.from_bytes(from_base64url(text)), CURVE)


def public_point(key: ec.EllipticCurvePrivateKey) -> bytes:
    return key.public_key().public_bytes(Encoding.X962, PublicFormat.UncompressedPoint)


def generate_key() -> tuple[str, str]:
    """Return a new private key and its public key, both in base64url."""
    key = ec.generate_private_key(CURVE)
    private = key.private_numbers().private_value.to_bytes(SCALAR_BYTES)
    return to_base64url(private), to_base64url(public_point(key))


def is_device_key(p256dh: str, auth: str) -> bool:
    """Return whether a subscription has an uncompressed point on the curve, and a secret of the right size."""
    try:
        point, secret = from_base64url(p256dh), from_base64url(auth)
        ec.EllipticCurvePublicKey.from_encoded_point(CURVE, point)
    except ValueError:
        return False
    return (len(point), len(secret)) == (POINT_BYTES, AUTH_SECRET_BYTES)


def hkdf(salt: bytes, secret: bytes, info: bytes, size: int) -> bytes:
    return HKDF(SHA256(), size, salt, info).derive(secret)


def encrypt(
    message: bytes,
    p256dh: str,
    auth: str,
    *,
    ephemeral: ec.EllipticCurvePrivateKey | None = None,
    salt: bytes | None = None,
) -> bytes:
    """Encrypt a message for a device, as one ``aes128gcm`` record without padding.

    :param ephemeral: like ``salt``, it is given only to reproduce a test vector. Both must be new for each message.
    """
    ephemeral, salt = ephemeral or ec.generate_private_key(CURVE), salt or os.urandom(SALT_BYTES)
    device_point, own_point = from_base64url(p256dh), public_point(ephemeral)
    shared = ephemeral.exchange(ec.ECDH(), ec.EllipticCurvePublicKey.from_encoded_point(CURVE, device_point))
    secret = hkdf(from_base64url(auth), shared, b"WebPush: info\0" + device_point + own_point, 32)
    key = hkdf(salt, secret, b"Content-Encoding: aes128gcm\0", 16)
    nonce = hkdf(salt, secret, b"Content-Encoding: nonce\0", 12)
    header = salt + struct.pack("!IB", RECORD_BYTES, len(own_point)) + own_point
    return header + AESGCM(key).encrypt(nonce, message + LAST_RECORD_DELIMITER, None)


def opaque_topic(topic: str, auth: str) -> str:
    """Return a ``Topic`` header. It is keyed with the device's secret, so its service can't guess or correlate it."""
    return to_base64url(hkdf(b"", from_base64url(auth), b"Topic\0" + topic.encode(), TOPIC_BYTES))


def vapid_authorization(private_key: str, audience: str, contact: str, expires_at: int) -> str:
    """Return the ``Authorization`` header that identifies the board to a push service.

    :param audience: the service's origin.
    :param expires_at: in seconds since the epoch.
    """
    key = load_private_key(private_key)
    claims = {"aud": audience, "exp": expires_at, "sub": contact}
    token = jwt.encode({"alg": "ES256"}, claims, ECKey.import_key(key))
    return f"vapid t={token}, k={to_base64url(public_point(key))}"
