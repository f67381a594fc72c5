"""``bulletin-web``: serves the board to browsers, and to scripts over HTTP.

The role is stateless. Several instances can run, and each can stop at any time: browsers reconnect and read
what they missed from the history.

::

    service, options, tls                   start the server; its options; its certificate
    certificate_expiry                      warns before that certificate expires
    http_channel, body, twisted_check       parse requests; stream their bodies; test both at startup
    eager_writes                            sends responses and events with fewer system calls
    routes, api, errors                     map paths to handlers; forward operations; answer errors
    batch                                   answers a page's opening reads in one request
    visitor_connection                      carries all visitors' requests
    origins, cookies                        check ``Host`` and ``Origin`` (CORS); tokens and cookies
    charsets                                the encoding of a body, a form or a query string
    page_origin                             learns the host name in the board's links
    board_check, readers                    refuse requests for an earlier board; guard the cluster's pages
    sso                                     the code flow of single sign-on
    openapi, json_schemas                   describe the API
    uploads, downloads, previews            transfer attachments; scale pictures down
    file_access, file_cache                 read a file with a visitor's permission; keep recent ones
    file_links                              opens a file's address as the page's current user, or says why not
    webhooks, slack/, forges/               accept incoming webhooks, and convert their messages
    webhook_turns                           shares memory, threads and the board between webhooks
    stream_routes, streams, stream_reads    open event streams; limit them, and their reads
    feed, events, update_stream             feed the streams of pages, and of scripts
    post_events                             encodes a post once for all scripts
    presence, board_watch                   who is online; whether the board answers, and admits strangers
    renderings                              formulas and highlighted code, from ``roles/rendering``
    unsubscribe                             the link that ends summaries by e-mail
    push, qr_codes, health                  Web Push; QR codes; ``/api/health``
    metrics                                 counts responses and their latency
    page/                                   the files that run in browsers
    static_files, bundles                   serve and join those files
    page_texts                              finds and translates their texts
    minify, compression                     shrink them
    page_builds                             decides whether an open page must reload
"""

import socket
from typing import TYPE_CHECKING

from bulletin.roles.web.options import Options
from bulletin.runtime.allocator import reuse_large_buffers

if TYPE_CHECKING:
    from bulletin.runtime.process import Process

__all__ = ["Options", "makeService"]


def makeService(options: Options) -> Process:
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
        reference_keys=options["keys"],
        sso_secret=options["sso-secret"] or "",
        file_cache_mib=options["file-cache"],
        makes_previews=not options["no-previews"],
        keys=options["board-key"],
        http=options["http"],
    )
    web.link.has_one_machine = bool(options["one-machine"])
    options.announce_exposure()
    reuse_large_buffers()
    return make_process_service(web, options)
