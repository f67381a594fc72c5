"""Tests of the web role, without a browser.

The modules ``test_*``, by subject::

    the server       service, options, tls, twisted_check, bodies, errors, overload, bundles
    the API          api, openapi, conversations, qr_codes
    access           authentication, cookies, board_check
    event streams    events, feed, bot_streams
    attachments      chunks, downloads, file_cache
    webhooks         webhooks, slack, forges
    other pages      unsubscribe_and_reload
"""
