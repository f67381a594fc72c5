"""The I/O and cryptography of OpenID Connect, for the servers and the web role.

::

    workers         runs blocking calls in threads
    provider_http   reads the discovery document, and exchanges a code
    id_tokens       downloads the signing keys, and verifies ID tokens

The last two load on first use, which saves a board without a provider the memory of their libraries.
"""
