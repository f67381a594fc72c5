"""Web Push: notifies devices of posts while the web page is closed.

The server that proposed a post sends its pushes, so each post is pushed by one server, whatever the number of web
roles, and never in a replay of the log. Pending pushes are kept in memory only: a killed leader loses them.

::

    pusher            decides which devices are notified of which post, and when
    expired_logins    tells a device that its login has expired
    operations        executes the requests for the key, to subscribe, and for a test
    dispatcher        sends pushes and handles the services' answers
    outbox            queues pushes by service, and retries them
    services          the allow-list of push services
    contact           chooses how the board identifies itself to them
    payload           builds what a device shows
    gateway           the interface to encryption and HTTP, for ``roles/server/push_sender.py``
"""
