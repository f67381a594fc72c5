"""Benchmarks, each run as ``python -m benchmarks.NAME``. ``README.md`` has their results.

::

    posting               publish, logs, instructions, functions_per_post, transport
    size and idle cost    storage, growth, memory, idle, idle_bots, wake_ups
    failures and load     outages, catch_up, overload, request_costs
    many people           campus, crowd, guests, readers, logins, page_load
    queries               search, mentions, reply_queries
    attachments           files, browser_upload, slow_uplink, slow_upload, shared_downloads
    Web Push              push, push_burst
    e-mail                mail_round
    administration        importing, erasure
    every interface       features
    helpers               crowd_pages, database_filler, plot_clocks
    aliases               path (functions_per_post), threads (reply_queries)
"""
