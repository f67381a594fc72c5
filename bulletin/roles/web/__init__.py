"""``bulletin-web``: serves the board to browsers, and to scripts over HTTP.

The role is stateless. Several instances can run, and each can stop at any time: browsers reconnect and read
what they missed from the history.

- ``service.py`` starts the server, ``options.py`` has its options, and ``tls.py`` loads the certificate.
- ``routes.py`` maps paths to handlers, and ``api.py`` forwards operations to the board.
- ``openapi.py`` describes the API, with ``json_schemas.py``.
- ``http_channel.py`` parses requests, and ``body.py`` streams their bodies. ``twisted_check.py`` tests both at startup.
- ``uploads.py`` and ``downloads.py`` transfer attachments, and ``file_cache.py`` keeps recent ones.
- ``webhooks.py`` accepts incoming webhooks, and ``slack`` converts their messages.
- ``stream_routes.py`` opens event streams, and ``streams.py`` limits them. ``feed.py`` feeds those of the
  page, and through ``member_events.py`` and ``update_stream.py`` those of bots. ``events.py`` feeds scripts
  without a token, and ``presence.py`` says who is online.
- ``push.py`` is the HTTP side of Web Push, and ``qr_codes.py`` draws QR codes.
- ``origins.py`` checks ``Host`` and ``Origin`` (CORS), and ``cookies.py`` handles tokens and cookies.
- ``errors.py`` turns errors into HTTP responses.
- ``page`` contains the files that run in browsers. ``static_files.py`` serves them, ``bundles.py`` joins them, and
  ``compression.py`` compresses them.
"""

import socket
from typing import TYPE_CHECKING

from bulletin.roles.web.options import Options
from bulletin.runtime.allocator import reuse_large_buffers

if TYPE_CHECKING:
    from bulletin.runtime.process import Process

__all__ = ["Options", "makeService"]


def makeService(options: Options) -> "Process":
    """Create the twistd service for ``bulletin-web``."""
    from bulletin.client.connection import connection_settings  # noqa: PLC0415 - not needed to parse options
    from bulletin.roles.web.origins import OriginCheck, local_hostnames  # noqa: PLC0415 - not needed to parse options
    from bulletin.roles.web.service import REQUEST_TIMEOUT_SECONDS, Web  # noqa: PLC0415 - not needed to parse options
    from bulletin.runtime.process import make_process_service  # noqa: PLC0415 - not needed to parse options

    origin_check = OriginCheck(
        (*options["hostnames"], *local_hostnames(socket.gethostname())), options["origins"]
    )
    web = Web(
        connection_settings(options, REQUEST_TIMEOUT_SECONDS),
        options["listen"],
        origin_check,
        tls=options.tls,
        reference=options["reference"],
        keys=options["keys"],
        http=options["http"],
    )
    reuse_large_buffers()
    return make_process_service(web, options)
