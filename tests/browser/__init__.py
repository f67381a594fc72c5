"""Tests of the web page in a real browser, against a real board.

The modules ``test_*``, by subject::

    walkthroughs    chat, daily_use, running_a_class, busy_week, firefox_and_webkit, large_board
    posts           conversation, attachments, formatting, display, typed_input, unusual_text, voice
    drawing         rendering, restyling
    channels        channel, threads, threads_on_a_phone, group_conversation, import, retention, expiry
    classes         spaces, questions
    people          passwords, authority, bots, flood, sso, shared_computer, blocking, reports, erasure
    unread posts    unread, inbox, attention, devices, push
    connection      loading, early_reads, refresh, convergence, wandering, offline, storage, new_build, proxies
    other pages     cluster_page, laboratory, cross_origin
    the driver      clicking, shortcut
    no browser      javascript_units, which runs ``unit/`` with Node.js

``base``, ``driver``, ``clicking``, ``chromium``, ``shortcut`` and ``devtools`` drive the browser.
``relay`` and ``overload`` cause faults.
``firefox_push_service`` and ``laboratory_board`` run what some tests need, and ``unread_model`` decides what
must be unread.
"""
