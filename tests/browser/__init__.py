"""Tests of the web page in a real browser, against a real board.

The modules ``test_*``, by subject::

    walkthroughs    chat, daily_use, running_a_class, firefox_and_webkit
    posts           conversation, attachments, formatting, display, typed_input, unusual_text
    channels        channel, threads, threads_on_a_phone, group_conversation, import, retention
    people          passwords, authority, bots, flood
    unread posts    unread, inbox, devices, push
    connection      loading, refresh, convergence, offline, storage, new_build
    other pages     cluster_page, laboratory, cross_origin
    no browser      javascript_units, which runs ``unit/`` with Node.js

``base`` and ``driver`` drive the browser. ``relay`` and ``overload`` cause faults.
``firefox_push_service`` and ``laboratory_board`` run what some tests need, and ``unread_model`` decides what
must be unread.
"""
