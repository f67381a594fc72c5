"""Cuts text to a limit in bytes."""


def decode_prefix(encoded: bytes, bytes_max: int) -> str:
    """Return the code points that lie wholly within the first ``bytes_max`` bytes of valid UTF-8."""
    return encoded[:bytes_max].decode(errors="ignore")
