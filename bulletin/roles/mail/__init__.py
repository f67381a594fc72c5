"""Words the mails that :mod:`bulletin.core.server.mail` has decided on, and hands them to the mail server.

::

    options     the mail server's URL, the sender and the rate
    gateway     runs the other modules in a worker thread
    messages    the headers and texts, in the recipient's language
    smtp        the connection, and the meaning of the mail server's replies

This uses `smtplib`. Twisted's client needs pyOpenSSL, which fails under the systemd units.
"""
